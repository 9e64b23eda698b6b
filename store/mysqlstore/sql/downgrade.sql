-- The reader's row must include the latest renewal.
UPDATE $locks SET request = ?, state = 'shared', owner = 'readers', client = X'', shared_from = token
WHERE name = UNHEX(?) AND owner = UNHEX(?) AND state = 'held' AND expires_at > $now AND $writable
  AND expires_at = (SELECT s.expires_at FROM $shared s WHERE s.id = ?)
