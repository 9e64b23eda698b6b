-- ?1 name. Returns the waiters without tickets, such as those of v0.1.0; see schema_queue.sql.
SELECT w.owner, w.client,
       c.uuid, c.host, c.pid, c.program, c.label, c.started
FROM waiters w
JOIN clients c ON c.id = w.client
WHERE w.name = ?1 AND w.owner < '~';
