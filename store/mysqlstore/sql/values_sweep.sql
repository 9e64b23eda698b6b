DELETE FROM $values WHERE expires_at <= $now AND $writable ORDER BY expires_at, name LIMIT 20000
