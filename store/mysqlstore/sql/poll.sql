SELECT name, state, owner, token, expires_at - $now FROM $locks WHERE name IN ($names) $unlimited
