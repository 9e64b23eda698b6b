-- ?1 table. Returns a row if it exists.
SELECT 1 FROM sqlite_schema WHERE name = ?1;
