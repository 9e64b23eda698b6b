-- ?1 name, ?2 owner, ?3 token, ?4 boot, ?5 expires, ?6 life
UPDATE holds SET owner = ?2, state = 1, token = ?3, boot = ?4, expires = ?5, life = ?6,
    client = (SELECT client FROM shares WHERE name = ?1 AND NOT closed
              ORDER BY boot DESC, expires DESC LIMIT 1)
WHERE name = ?1;
