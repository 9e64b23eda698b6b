DELETE FROM $shared WHERE id = ? AND token = ? AND expires_at > $now AND $writable
