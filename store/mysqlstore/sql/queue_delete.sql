DELETE FROM $queue WHERE id IN ($ids) AND $writable ORDER BY id $unlimited
