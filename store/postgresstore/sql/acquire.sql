-- $1 names, $2 owners, $3 TTLs, $4 token floor, $5 deadline, $6 client, $7 spare tokens.
--
-- The row and the table's floor come from one snapshot. A concurrent cleanup moves a
-- token from one to the other, so the snapshot has it either way. A lock that is held in
-- the snapshot costs no write.
--
-- A token of 2^53 overflows in the last line, which is cheaper than a CHECK constraint.
INSERT INTO {locks} AS l (name, state, owner, token, granted_at, expires_at, client)
SELECT r.name, 'held', r.owner,
    greatest(coalesce(seen.token, (SELECT token_floor FROM {meta} WHERE id = 1)) + 1, $4::bigint + 1, {clock}) + $7::bigint,
    now(), now() + r.ttl, $6::text
FROM unnest($1::bytea[], $2::text[], $3::interval[]) AS r (name, owner, ttl)
    LEFT JOIN LATERAL (SELECT * FROM {locks} WHERE name = r.name OFFSET 0) AS seen ON true
WHERE {durable} AND {open} AND clock_timestamp() <= $5::timestamptz
    AND (seen.state = 'free' OR seen.expires_at <= now() OR seen.state = 'held' AND seen.owner = r.owner) IS NOT FALSE
ON CONFLICT (name) DO UPDATE SET
    state = 'held', owner = excluded.owner, client = excluded.client,
    token = CASE WHEN {live} THEN l.token ELSE greatest(l.token + 1 + $7, excluded.token) END,
    granted_at = CASE WHEN {live} THEN l.granted_at ELSE now() END,
    expires_at = greatest(CASE WHEN l.state <> 'free' THEN l.expires_at END, excluded.expires_at),
    waiters = CASE WHEN {live} THEN l.waiters END
WHERE (NOT {live} OR l.state = 'held' AND l.owner = excluded.owner) AND clock_timestamp() <= $5
RETURNING {index}, token * 1024 / 1024, {left}, {clock}
