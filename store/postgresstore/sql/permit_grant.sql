-- $1 to $9 as in shared_acquire.sql, $10 permits, $11 the owners of the covers, $12 the
-- highest counts.
--
-- ON CONFLICT sees the latest version of a row, even if the statement's snapshot does not.
-- Both the count and the search for an existing hold rely on that. If a hold is counted
-- already, the division by zero rolls the statement back.
WITH r AS (
    SELECT * FROM unnest($1::bytea[], $2::text[], $3::interval[], $8::bigint[], $9::bigint[], $10::integer[], $11::text[])
        AS r (name, owner, ttl, spare, id, permits, cover)
), covers AS (
    INSERT INTO {locks} AS l (name, state, owner, token, granted_at, expires_at, client, shared_from, permits)
    SELECT r.name, 'shared', r.cover, first + $7::bigint, now(), now() + r.ttl, '', first, r.permits
    FROM (SELECT name, cover, max(ttl) AS ttl, sum(permits) AS permits FROM r GROUP BY name, cover ORDER BY name) AS r
        LEFT JOIN LATERAL (SELECT token FROM {locks} WHERE name = r.name OFFSET 0) AS seen ON true,
        LATERAL (SELECT greatest(coalesce(seen.token, (SELECT token_floor FROM {meta} WHERE id = 1)) + 1, $4::bigint + 1, {least})) AS t (first)
    WHERE {durable} AND {open} AND clock_timestamp() <= $5::timestamptz AND r.permits <= ($12::integer[])[width_bucket(r.name, $1::bytea[])]
    ON CONFLICT (name) DO UPDATE SET
        state = 'shared', owner = excluded.owner, client = '',
        token = greatest(l.token + 1 + $7, excluded.token),
        shared_from = CASE WHEN {live} THEN l.shared_from ELSE greatest(l.token + 1, excluded.shared_from) END,
        permits = CASE WHEN {live} THEN l.permits ELSE 0 END + excluded.permits,
        granted_at = CASE WHEN {live} THEN l.granted_at ELSE now() END,
        expires_at = greatest(CASE WHEN l.state <> 'free' THEN l.expires_at END, excluded.expires_at),
        waiters = CASE WHEN {live} THEN l.waiters END
    WHERE clock_timestamp() <= $5 AND (NOT {live} OR l.state = 'shared' AND l.owner = excluded.owner
        AND l.permits + excluded.permits <= ($12::integer[])[width_bucket(l.name, $1::bytea[])])
    RETURNING name, token * 1024 / 1024 AS token, shared_from
)
INSERT INTO {shared} AS s (id, name, state, owner, token, granted_at, expires_at, client, permits)
SELECT id, name, 'held', owner, token - spare, now(), now() + ttl, $6::text, permits FROM r JOIN covers USING (name) ORDER BY id
ON CONFLICT (id) DO UPDATE SET
    state = 'held', granted_at = now(), expires_at = excluded.expires_at, permits = excluded.permits,
    token = excluded.token / (SELECT (s.token < shared_from)::integer FROM covers WHERE name = s.name)
RETURNING id, state, token, {left}, owner, permits
