-- $1 distinct names, $2 IDs. It precedes queue_leave.sql.
--
-- Waiters that leave together would each call only the other. So they take turns on the lock's
-- row, or else commit this before the next statement reads the line.
WITH locked AS (
    SELECT FROM {locks} WHERE {asynchronous} AND name = ANY ($1::bytea[]) ORDER BY name FOR NO KEY UPDATE
)
DELETE FROM {queue} WHERE (SELECT count(*) FROM locked) >= 0 AND id = ANY ($2::bigint[])
