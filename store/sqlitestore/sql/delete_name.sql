-- ?1 name. Only for the name that Ping writes, whose token is never granted.
DELETE FROM names WHERE name = ?1;
