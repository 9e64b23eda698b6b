DELETE FROM $shared WHERE id IN ($ids) AND expires_at < $now - ? AND $writable ORDER BY id $unlimited
