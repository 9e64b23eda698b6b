-- ?1 id. Cascades to the client's holds and waiters.
DELETE FROM clients WHERE id = ?1;
