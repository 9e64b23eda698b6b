-- $1 names, $2 owners, $3 TTLs, $4 token floor, $5 deadline, $6 client, $7 the largest of
-- the spare tokens in $8, $9 IDs.
--
-- The first part is like acquire.sql. A reader is written only while its cover is locked,
-- and both see the latest version of their rows.
WITH r AS (
    SELECT * FROM unnest($1::bytea[], $2::text[], $3::interval[], $8::bigint[], $9::bigint[]) AS r (name, owner, ttl, spare, id)
), covers AS (
    INSERT INTO {locks} AS l (name, state, owner, token, granted_at, expires_at, client, shared_from)
    SELECT r.name, 'shared', 'readers', first + $7::bigint, now(), now() + r.ttl, '', first
    FROM (SELECT name, max(ttl) AS ttl FROM r GROUP BY name ORDER BY name) AS r
        LEFT JOIN LATERAL (SELECT * FROM {locks} WHERE name = r.name OFFSET 0) AS seen ON true,
        LATERAL (SELECT greatest(coalesce(seen.token, (SELECT token_floor FROM {meta} WHERE id = 1)) + 1, $4::bigint + 1, {least})) AS t (first)
    WHERE {durable} AND {open} AND clock_timestamp() <= $5::timestamptz
        AND (seen.state = 'free' OR seen.state = 'shared' AND seen.owner = 'readers' OR seen.expires_at <= now()) IS NOT FALSE
    ON CONFLICT (name) DO UPDATE SET
        state = 'shared', owner = 'readers', client = '',
        token = greatest(l.token + 1 + $7, excluded.token),
        shared_from = CASE WHEN {live} THEN l.shared_from ELSE greatest(l.token + 1, excluded.shared_from) END,
        granted_at = CASE WHEN {live} THEN l.granted_at ELSE now() END,
        expires_at = greatest(CASE WHEN l.state <> 'free' THEN l.expires_at END, excluded.expires_at),
        waiters = CASE WHEN {live} THEN l.waiters END
    WHERE (NOT {live} OR l.state = 'shared' AND l.owner = 'readers') AND clock_timestamp() <= $5
    RETURNING name, token * 1024 / 1024 AS token, shared_from
)
INSERT INTO {shared} AS s (id, name, state, owner, token, granted_at, expires_at, client)
SELECT id, name, 'held', owner, token - spare, now(), now() + ttl, $6::text FROM r JOIN covers USING (name) ORDER BY id
ON CONFLICT (id) DO UPDATE SET (state, token, granted_at, expires_at) = (
    SELECT CASE WHEN found THEN s.state ELSE 'held' END,
        CASE WHEN found THEN s.token ELSE excluded.token END,
        CASE WHEN found THEN s.granted_at ELSE now() END,
        CASE WHEN NOT found OR s.state = 'held' AND s.expires_at < excluded.expires_at THEN excluded.expires_at ELSE s.expires_at END
    FROM (SELECT s.expires_at > now() AND s.token >= shared_from FROM covers WHERE name = s.name) AS t (found))
RETURNING id, state, token, {left}, owner, permits, {clock}
