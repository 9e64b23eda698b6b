-- Returns whether the table's database exists, and another one with lock tables of any name.
SELECT (SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name = $database) found,
  (SELECT COALESCE(MIN(table_schema), '') FROM information_schema.columns
    WHERE table_name LIKE '%meta' AND column_name = 'token_floor') other
