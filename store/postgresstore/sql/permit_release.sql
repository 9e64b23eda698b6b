-- Removes the holds that {find} selects with $1, if they still meet {recheck}. As in
-- release.sql, it need not wait for the disk: a later grant writes it there first.
--
-- The covers are locked first, as in a grant or renewal. The locking read and the DELETE
-- both return the latest version of a row, so each hold is subtracted once.
WITH found AS (
    SELECT id, name FROM {shared} WHERE {find} AND permits > 0
), covers AS (
    SELECT name, state, shared_from FROM {locks}
    WHERE {asynchronous} AND name = ANY (ARRAY(SELECT name FROM found))
    ORDER BY name FOR NO KEY UPDATE
), deleted AS (
    DELETE FROM {shared} AS s
    WHERE (SELECT count(*) FROM covers) >= 0 AND id = ANY (ARRAY(SELECT id FROM found)) AND {recheck}
    RETURNING id, name, permits, {unexpired} AS unexpired,
        token >= (SELECT shared_from FROM covers WHERE name = s.name AND state = 'shared') AS counted
), subtracted AS (
    UPDATE {locks} AS l SET permits = permits - (SELECT sum(permits) FROM deleted WHERE counted AND name = l.name)
    WHERE name = ANY (ARRAY(SELECT name FROM deleted WHERE counted))
    RETURNING {notify}
)
SELECT id, counted AND unexpired FROM deleted
