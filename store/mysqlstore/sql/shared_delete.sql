DELETE FROM $shared WHERE id IN ($ids) AND $writable ORDER BY id $unlimited
