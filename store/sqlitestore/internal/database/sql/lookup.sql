-- ?1 name. Returns the fields of lockRecord as one text, because the driver
-- takes longer to return 13 columns than SQLite takes to find them. printf turns NULL into
-- 0 or ''. The owner is '' if there is no hold.
SELECT printf('%d,%d,%d,%d,%d,%d,%d,%d,%d,%d,%s,',
    (SELECT max(token) FROM names), m.value,
    EXISTS (SELECT 1 FROM tickets WHERE name = ?1),
    s.capacity, s.used,
    h.kind, h.state, h.token, h.expires, h.life, h.client)
    || coalesce(h.owner, '') AS record, -- printf would stop at a NUL
    coalesce(h.boot, '') AS boot -- arbitrary bytes on FreeBSD
FROM meta m
LEFT JOIN holds h ON h.name = ?1
LEFT JOIN semaphores s ON s.name = h.name AND h.owner = 'writer'
WHERE m.key = 'floor'
LIMIT 1;
