-- The row has the server in request, the start of the life in token, and the end of the pause in
-- granted_at. It expires in the year 2200.
INSERT INTO $locks (name, owner, expires_at, token, request, client, state, granted_at)
SELECT X'03', X'', 7258118400000000, $now, @@server_id, X'', 'free', IF(?, $now + ?, 0) FROM (SELECT 1) one WHERE $writable
ON DUPLICATE KEY UPDATE
  token = IF(request = VALUES(request), token, VALUES(token)),
  granted_at = IF(request = VALUES(request), granted_at, $now + ?),
  request = VALUES(request)
