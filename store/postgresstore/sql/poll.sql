-- $1 names, $2 this client.
--
-- Adds the client to the waiters of each hold. The limit bounds the writes per grant.
WITH marked AS (
    UPDATE {locks} SET waiters = waiters || $2::bigint
    WHERE {asynchronous} AND name = ANY (ARRAY(
        SELECT name FROM {locks} AS l
        WHERE name = ANY ($1::bytea[]) AND {live}
            AND ($2::bigint = ANY (waiters) OR cardinality(waiters) >= 16) IS NOT TRUE
        FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING *, tableoid AS oid)
SELECT encode(name, 'hex'), state, token, {left}, true, owner, {write}, permits, oid FROM marked
UNION ALL
SELECT encode(name, 'hex'), state, token, {left}, waiters IS NOT NULL, owner, {write}, permits, tableoid FROM {locks}
WHERE name = ANY ($1::bytea[]) AND name NOT IN (SELECT name FROM marked)
