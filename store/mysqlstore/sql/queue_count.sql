SELECT q.name, COUNT(*) FROM $queue q LEFT JOIN $locks l ON l.name = q.name
WHERE q.name BETWEEN UNHEX(?) AND UNHEX(?) AND $waits
GROUP BY q.name $unlimited
