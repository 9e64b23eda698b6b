-- LAST_INSERT_ID returns the token.
UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ?, owner = UNHEX(?), client = UNHEX(?), token = LAST_INSERT_ID(token), expires_at = GREATEST(expires_at, $now + ?)
WHERE name = UNHEX(?) AND owner IN (UNHEX(?), UNHEX(?)) AND state = 'held' AND expires_at > $clock AND $writable
