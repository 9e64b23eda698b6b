-- The floor is read again, because a failover may have lost its latest value.
DELETE FROM $locks
WHERE name IN ($names) AND token <= (SELECT token_floor FROM $meta WHERE id = 1)
  AND expires_at < $now - ? AND $writable
ORDER BY name $unlimited
