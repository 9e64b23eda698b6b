-- $1 sorted IDs, $2 their TTLs, $3 names.
--
-- The covers are locked first. Each is written even if it expires later, so that it gets a
-- new version.
WITH covers AS (
    SELECT name, shared_from FROM {locks}
    WHERE {durable} AND name = ANY ($3::bytea[]) AND state = 'shared' AND expires_at > now()
    ORDER BY name FOR NO KEY UPDATE
), renewed AS (
    UPDATE {shared} AS s SET expires_at = greatest(expires_at, now() + ($2::interval[])[width_bucket(id, $1::bigint[])])
    WHERE (SELECT count(*) FROM covers) > 0 AND id = ANY ($1::bigint[]) AND state = 'held' AND {unexpired}
        AND token >= (SELECT shared_from FROM covers WHERE name = s.name)
    RETURNING *
), extended AS (
    UPDATE {locks} AS l SET expires_at = greatest(expires_at, (SELECT max(expires_at) FROM renewed WHERE name = l.name))
    WHERE name = ANY (ARRAY(SELECT name FROM renewed))
)
SELECT id, state, token, {left}, owner, permits FROM renewed
