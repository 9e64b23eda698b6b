INSERT INTO $queue (id, name, owner, expires_at)
SELECT i, n, o, $now + t FROM ($batch) batch WHERE $writable
ON DUPLICATE KEY UPDATE expires_at = VALUES(expires_at)
