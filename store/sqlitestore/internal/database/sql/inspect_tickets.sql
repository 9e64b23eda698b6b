-- ?1 name, ?2 boot, ?3 now. Returns the unexpired tickets.
SELECT t.owner, t.kind, t.client, t.boot, t.since,
       c.uuid, c.host, c.pid, c.program, c.label, c.started
FROM tickets t
JOIN clients c ON c.id = t.client
WHERE t.name = ?1 AND (t.boot <> ?2 OR t.expires > ?3)
ORDER BY t.seq;
