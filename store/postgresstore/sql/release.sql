-- $1 names, $2 owners, $3 this client.
--
-- A release that is lost in a crash only keeps the lock until it expires, so it need not
-- wait for the disk. Commits that notify run one at a time, so it notifies only waiters.
UPDATE {locks} SET state = 'free', expires_at = now()
WHERE {asynchronous} AND name = ANY ($1::bytea[]) AND owner = ($2::text[])[{index}]
    AND state IN ('held', 'revoked') AND expires_at > now()
RETURNING {index}, token, cardinality(array_remove(waiters, $3::bigint)), {notify}
