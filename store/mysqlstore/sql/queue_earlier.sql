SELECT id FROM $queue FORCE INDEX (by_name)
WHERE name = UNHEX(?) AND arrival < ? AND expires_at > $now + ?
ORDER BY arrival LIMIT $max_ahead
