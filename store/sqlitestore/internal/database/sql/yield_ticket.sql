-- ?1 client, ?2 name, ?3 owner, ?4 yields
UPDATE tickets SET yields = ?4 WHERE client = ?1 AND name = ?2 AND owner = ?3;
