UPDATE $shared FORCE INDEX (PRIMARY)
SET request = ?, expires_at = GREATEST(expires_at, $now + $ttl)
WHERE id IN ($ids) AND state = 'held' AND expires_at > $now AND $writable
