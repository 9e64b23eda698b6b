-- ?1 name, ?2 boot, ?3 now
DELETE FROM shares INDEXED BY shares_expires WHERE name = ?1 AND boot = ?2 AND expires <= ?3;
