-- ?1 name. The limit must match frontSize.
SELECT owner, client, kind, floor, block, boot, expires, permits, capacity
FROM tickets WHERE name = ?1 ORDER BY seq LIMIT 8;
