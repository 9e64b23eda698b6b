-- LAST_INSERT_ID returns a positive number if any of the locks is contended.
UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ? + IF($contended, 0 * LAST_INSERT_ID(token), 0),
  expires_at = $now + $ttl,
  state = IF($ttl > 0, 'resting', 'free')
WHERE $holds AND state IN ('held', 'revoked') AND expires_at > $now AND $writable
