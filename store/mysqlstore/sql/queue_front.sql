(SELECT name, id, owner, expires_at - $now, kind, arrival FROM $queue FORCE INDEX (by_name)
  WHERE name = $name AND shared = 0 AND expires_at > $now ORDER BY arrival LIMIT $front_size)
UNION ALL
(SELECT name, id, owner, expires_at - $now, kind, arrival FROM $queue FORCE INDEX (by_name)
  WHERE name = $name AND shared = 1 AND expires_at > $now ORDER BY arrival LIMIT $front_size)
$end
