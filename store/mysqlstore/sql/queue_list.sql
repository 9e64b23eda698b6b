SELECT q.owner, kind, $now - arrived_at, q.client, q.permits, arrival
FROM $queue q FORCE INDEX (by_name) LEFT JOIN $locks l ON l.name = q.name
WHERE q.name = UNHEX(?) AND $waits
ORDER BY arrival LIMIT ?
