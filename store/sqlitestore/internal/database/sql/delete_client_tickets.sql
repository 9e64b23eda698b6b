-- ?1 client
DELETE FROM tickets WHERE client = ?1;
