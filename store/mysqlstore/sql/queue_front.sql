SELECT name, id, owner, expires_at - $now AS remaining, kind, arrival, permits, capacity, $now - arrived_at AS age
FROM $queue FORCE INDEX (by_name)
WHERE name = $name AND expires_at > $now
ORDER BY arrival LIMIT $front_size
