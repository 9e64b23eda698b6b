UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ?, expires_at = GREATEST(expires_at, $now + $ttl)
WHERE $holds AND state = 'held' AND $writable
  -- Only SYSDATE advances while a statement waits for a row. It is in the session's time
  -- zone, so MOD removes a change to or from daylight saving time during the wait.
  AND expires_at > $now + MOD(TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) + 7260000000, 1800000000) - 60000000
