-- The floor is read again, because a failover may have lost its latest value.
DELETE l FROM $meta m STRAIGHT_JOIN $locks l FORCE INDEX (PRIMARY)
WHERE m.id = 1 AND l.name IN ($names) AND l.token <= m.token_floor AND l.expires_at < $now - ? AND $writable
