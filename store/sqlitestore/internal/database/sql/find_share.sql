-- ?1 name, ?2 owner. The client is '' if it has closed.
SELECT owner, kind, state, token, iif(closed, '', client), boot, expires, life
FROM shares WHERE name = ?1 AND owner = ?2;
