-- ?1 client
DELETE FROM waiters WHERE client = ?1;
