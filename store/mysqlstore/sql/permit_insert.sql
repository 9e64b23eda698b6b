-- The holds are void until permit_update.sql gives them their tokens.
INSERT INTO $shared (id, name, state, owner, token, granted_at, expires_at, request, client, permits)
SELECT i, n, 'free', o, 0, $now, $now + t, ?, UNHEX(?), p FROM ($batch) batch WHERE $writable
ON DUPLICATE KEY UPDATE request = VALUES(request)
