-- ?1 name, ?2 owner, ?3 client, ?4 boot, ?5 expires, ?6 life. The instant of a grant
-- in another boot becomes unknown.
UPDATE holds SET owner = ?2, client = ?3, boot = ?4, expires = ?5, life = ?6,
    since = iif(boot = ?4, since, 0)
WHERE name = ?1;
