INSERT INTO $shared (id, name, state, owner, token, granted_at, expires_at, request, client)
SELECT i, n, 'held', o, k, $now, $now + t, ?, UNHEX(?) FROM ($batch) batch WHERE $writable
-- A reader that exists then counts as two affected rows.
ON DUPLICATE KEY UPDATE request = VALUES(request)
