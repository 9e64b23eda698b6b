UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ?, expires_at = GREATEST(expires_at, $now + $ttl)
WHERE $holds AND state = 'held' AND $writable AND expires_at > $clock
