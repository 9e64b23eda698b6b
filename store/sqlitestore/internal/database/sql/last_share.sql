-- ?1 name. Returns the owner of the share that expires last.
SELECT owner FROM shares WHERE name = ?1 ORDER BY boot DESC, expires DESC LIMIT 1;
