-- ?1 client. Returns a row if it has a share, or a ticket that may become one.
SELECT 1 FROM shares WHERE client = ?1
UNION ALL
SELECT 1 FROM tickets WHERE client = ?1 AND kind <> 1;
