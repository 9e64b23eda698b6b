-- The reader is void until downgrade.sql has run.
INSERT INTO $shared (id, name, state, owner, token, granted_at, expires_at, request, client)
SELECT ?, l.name, 'held', l.owner, l.token, l.granted_at, l.expires_at, ?, UNHEX(?) FROM $locks l
WHERE l.name = UNHEX(?) AND l.owner = UNHEX(?) AND l.state = 'held' AND l.expires_at > $now AND $writable
ON DUPLICATE KEY UPDATE $shared.request = VALUES(request), $shared.state = VALUES(state), $shared.token = VALUES(token),
  $shared.expires_at = GREATEST($shared.expires_at, VALUES(expires_at))
