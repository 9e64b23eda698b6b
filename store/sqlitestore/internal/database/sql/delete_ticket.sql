-- ?1 client, ?2 name, ?3 owner
DELETE FROM tickets WHERE client = ?1 AND name = ?2 AND owner = ?3;
