SELECT owner, kind, $now - arrived_at, client, permits, arrival FROM $queue FORCE INDEX (by_name)
WHERE name = UNHEX(?) AND expires_at > $now
ORDER BY arrival LIMIT ?
