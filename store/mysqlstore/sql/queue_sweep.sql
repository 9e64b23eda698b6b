DELETE FROM $queue WHERE expires_at < $now - ? AND $writable ORDER BY id LIMIT 20000
