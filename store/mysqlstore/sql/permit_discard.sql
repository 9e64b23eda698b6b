DELETE FROM $shared WHERE id IN ($ids) AND token = 0 AND $writable ORDER BY id $unlimited
