INSERT INTO $queue (id, name, owner, expires_at, kind, shared, arrived_at, client, permits, capacity)
SELECT i, n, o, $now + t, k, k = 'read', $now, UNHEX(?), p, c FROM ($batch) batch WHERE $writable
ON DUPLICATE KEY UPDATE expires_at = VALUES(expires_at)
