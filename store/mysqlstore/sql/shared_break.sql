DELETE FROM $shared WHERE id = ? AND token = ? AND permits = 0 AND expires_at > $now AND $writable
