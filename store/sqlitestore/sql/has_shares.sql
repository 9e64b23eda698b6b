-- Returns a row if schema_shares.sql has run.
SELECT 1 FROM sqlite_schema WHERE name = 'shares';
