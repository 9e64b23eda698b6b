INSERT INTO $locks (name, owner, expires_at, token, request, client, state, granted_at)
SELECT $name, $owner, $now + $ttl, 0, 0, X'', 'free', $now FROM (SELECT 1) one $batch WHERE $writable
ON DUPLICATE KEY UPDATE expires_at = GREATEST(expires_at, VALUES(expires_at))
