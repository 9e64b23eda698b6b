UPDATE $locks
SET expires_at = IF(?, $now, expires_at), state = IF(?, 'free', IF(state = 'held', 'revoked', state))
WHERE name = UNHEX(?) AND owner = UNHEX(?) AND token = ? AND state <> 'free' AND expires_at > $now AND $writable
