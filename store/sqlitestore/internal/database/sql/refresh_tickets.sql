-- ?1 client, ?2 a JSON array of owners, ?3 expires. Returns the owners that have tickets.
UPDATE tickets SET expires = ?3
WHERE client = ?1 AND owner IN (SELECT value FROM json_each(?2))
RETURNING owner;
