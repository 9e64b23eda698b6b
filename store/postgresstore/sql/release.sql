-- $1 names, $2 owners, $3 minimum holds, $4 this client.
--
-- A release that is lost in a crash only keeps the lock until it expires, so it need not
-- wait for the disk. Commits that notify run one at a time, so it notifies only waiters.
UPDATE {locks} SET
    state = CASE WHEN ($3::interval[])[{index}] > '0' THEN 'resting' ELSE 'free' END,
    expires_at = now() + ($3::interval[])[{index}]
WHERE {commit} AND name = ANY ($1::bytea[]) AND owner = ($2::text[])[{index}]
    AND state IN ('held', 'revoked') AND expires_at > now()
RETURNING {index}, token, cardinality(array_remove(waiters, $4::bigint)), {notify}
