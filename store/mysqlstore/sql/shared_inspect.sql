SELECT name, state, owner, token, expires_at - $now, $now - granted_at, client, permits
FROM $shared s
WHERE name BETWEEN UNHEX(?) AND UNHEX(?) AND expires_at > $now AND $covered $unlimited
