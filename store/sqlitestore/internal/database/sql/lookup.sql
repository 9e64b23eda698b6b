-- ?1 name. Returns one row, with the fields of lockRecord. The owner is '' if there is
-- no hold.
SELECT coalesce(n.token, 0), m.value, coalesce((SELECT min(used) FROM names), 1 << 62),
       EXISTS (SELECT 1 FROM tickets WHERE name = ?1),
       EXISTS (SELECT 1 FROM waiters WHERE name = ?1 AND owner < '~'),
       coalesce(s.capacity, 0), coalesce(s.used, 0),
       coalesce(h.owner, ''), coalesce(h.kind, 0), coalesce(h.state, 0), coalesce(h.token, 0),
       coalesce(h.client, ''), coalesce(h.boot, ''), coalesce(h.expires, 0), coalesce(h.life, 0)
FROM meta m
LEFT JOIN names n ON n.name = ?1
LEFT JOIN holds h ON h.name = ?1
LEFT JOIN semaphores s ON s.name = h.name AND h.owner = 'writer'
WHERE m.key = 'floor'
LIMIT 1;
