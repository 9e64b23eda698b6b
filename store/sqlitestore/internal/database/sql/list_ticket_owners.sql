-- ?1 name
SELECT owner, client FROM tickets WHERE name = ?1 ORDER BY seq;
