SELECT name, state, owner, token, expires_at - $now, $write, permits FROM $locks WHERE name IN ($names) $unlimited
