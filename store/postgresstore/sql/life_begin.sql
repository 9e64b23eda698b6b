-- $1 the table, $2 the server, $3 its timeline, $4 whether it started without a recovery, $5 the
-- pause, $6 whether a missing row begins with one.
--
-- The row has the server in owner, the timeline in client, the start of the life in token, and the
-- end of the pause in granted_at. A restore gives the table another OID.
INSERT INTO {locks} AS l (name, state, owner, token, granted_at, expires_at, client)
SELECT {life}, 'free', concat($2::text, ' ', oid), {clock}, CASE WHEN $6::boolean THEN now() + $5::interval ELSE 'epoch' END,
    now() + interval '100 years', concat($3::text, ' ', oid)
FROM (SELECT $1::text::regclass::oid) AS t (oid)
WHERE {durable} AND {server} = $2::text::bigint
ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, client = excluded.client, token = excluded.token,
    granted_at = CASE WHEN $4::boolean AND l.client = excluded.client THEN l.granted_at ELSE now() + $5::interval END
WHERE l.owner <> excluded.owner
