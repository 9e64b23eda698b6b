-- As in read_back.sql, the lock keeps uncommitted rows and replicas out. It does not apply
-- to the subquery.
SELECT id, state, owner, token, expires_at - $now, permits FROM $shared s FORCE INDEX (PRIMARY)
WHERE id IN ($ids) AND expires_at > $now AND $covered AND $writable $unlimited FOR UPDATE
