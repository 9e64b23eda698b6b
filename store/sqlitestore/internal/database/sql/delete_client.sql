-- ?1 id. Cascades to the client's holds, shares, tickets and waiters.
DELETE FROM clients WHERE id = ?1;
