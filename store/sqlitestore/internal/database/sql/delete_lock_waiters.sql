-- ?1 name. Deletes the waiters that have no ticket.
DELETE FROM waiters WHERE name = ?1 AND owner < '~';
