-- This is a locking read for the same reasons as read_back.sql. The join returns a row even
-- without values, so that a session that is not writable cannot be mistaken for their absence.
SELECT $writable, name, COALESCE(version, 0), data, COALESCE($now - written_at, 0)
FROM (SELECT 1) one LEFT JOIN $values FORCE INDEX (PRIMARY) ON name IN ($names) AND expires_at > $now AND $writable
$unlimited FOR UPDATE
