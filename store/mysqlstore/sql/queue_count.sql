SELECT name, COUNT(*) FROM $queue
WHERE name BETWEEN UNHEX(?) AND UNHEX(?) AND expires_at > $now
GROUP BY name $unlimited
