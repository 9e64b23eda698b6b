SELECT name, state, owner, token, expires_at - $now, $now - granted_at, client, permits
FROM $locks
WHERE name BETWEEN UNHEX(?) AND UNHEX(?) AND state <> 'free' AND expires_at > $now
ORDER BY name $unlimited
