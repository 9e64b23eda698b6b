-- ?1 name. Returns the client of each waiter that has no ticket.
SELECT client FROM waiters WHERE name = ?1 AND owner < '~';
