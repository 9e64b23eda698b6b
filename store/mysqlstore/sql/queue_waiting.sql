-- A scalar subquery cannot be turned into a scan of all holds.
SELECT name, id, owner, expires_at - $now AS remaining, kind, arrival, permits, capacity
FROM $queue q FORCE INDEX (by_name)
WHERE name = $name AND expires_at > $now
  AND (SELECT s.token > 0 AND s.expires_at > $now FROM $shared s WHERE s.id = q.id) IS NOT TRUE
ORDER BY arrival LIMIT ?
