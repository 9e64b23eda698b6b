-- ?1 name, ?2 owner. Unlike delete_hold.sql, it needs no temporary table.
DELETE FROM holds WHERE name = ?1 AND owner = ?2;
