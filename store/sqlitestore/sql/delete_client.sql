-- ?1 id. Cascades to the client's holds, tickets and waiters.
DELETE FROM clients WHERE id = ?1;
