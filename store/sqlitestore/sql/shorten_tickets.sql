-- ?1 client, ?2 name, ?3 owner, ?4 boot, ?5 expires. Shortens the tickets ahead of the
-- owner. The limit keeps an overloaded machine from waking all its waiters.
UPDATE tickets SET expires = ?5
WHERE name = ?2 AND boot = ?4 AND expires > ?5
  AND seq IN (SELECT seq FROM tickets WHERE name = ?2 ORDER BY seq LIMIT 64)
  AND seq < coalesce((SELECT seq FROM tickets WHERE client = ?1 AND name = ?2 AND owner = ?3), seq + 1)
RETURNING client, owner;
