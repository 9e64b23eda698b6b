UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ?, expires_at = IF($excess = 0, $now, expires_at - $excess), state = IF($excess = 0, 'free', state)
WHERE name IN ($names) AND request = $version AND state = 'shared' AND $writable
