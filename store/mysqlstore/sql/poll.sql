SELECT name, state, owner, token, expires_at - $now, $write FROM $locks WHERE name IN ($names) $unlimited
