-- ?1 name, ?2 owner, ?3 boot, ?4 now, ?5 expires, ?6 life. Never shortens or creates a
-- hold, and skips a detached one. A RETURNING clause would make it several times slower.
UPDATE holds SET expires = ?5, life = ?6
WHERE name = ?1 AND owner = ?2 AND state = 1 AND boot = ?3 AND expires > ?4 AND expires <= ?5
  AND substr(client, 1, 9) <> 'detached-';
