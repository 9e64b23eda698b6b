-- ?1 name, ?2 the number at which to stop
SELECT count(*) FROM (SELECT 1 FROM tickets WHERE name = ?1 LIMIT ?2);
