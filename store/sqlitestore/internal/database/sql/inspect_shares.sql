-- ?1 name. The columns are those of inspect.sql, without the waiters.
SELECT s.name, s.since,
       s.owner, s.kind, s.state, s.token, s.client, s.boot, s.expires, s.life,
       coalesce(c.uuid, ''), coalesce(c.host, ''), coalesce(c.pid, 0),
       coalesce(c.program, ''), coalesce(c.label, ''), coalesce(c.started, 0), 0
FROM shares s
LEFT JOIN clients c ON c.id = s.client
WHERE s.name = ?1
ORDER BY s.token;
