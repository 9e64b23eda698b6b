-- The request ID protects the row of a later attempt, in case this statement arrives late.
DELETE FROM $shared WHERE id IN ($ids) AND request = ? AND $writable ORDER BY id $unlimited
