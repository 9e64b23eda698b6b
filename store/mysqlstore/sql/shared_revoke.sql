UPDATE $shared SET state = 'revoked', request = ? WHERE id = ? AND token = ? AND expires_at > $now AND $writable
