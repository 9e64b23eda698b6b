-- ?1 name
DELETE FROM shares WHERE name = ?1;
