-- ?1 client, ?2 name, ?3 owner. The column exists only once schema_permits.sql has run.
SELECT permits FROM tickets WHERE client = ?1 AND name = ?2 AND owner = ?3;
