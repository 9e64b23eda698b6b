-- Returns what the table lacks, or ''. Without the key or without transactions,
-- record.sql succeeds but lets stale tokens pass.
SELECT CASE
  WHEN NOT EXISTS (
    SELECT 1 FROM information_schema.tables
    WHERE table_schema = COALESCE(NULLIF('{schema}', ''), DATABASE()) AND table_name = '{name}' AND engine = 'InnoDB'
  ) THEN 'the InnoDB engine'
  WHEN NOT EXISTS (
    SELECT 1 FROM information_schema.statistics
    WHERE table_schema = COALESCE(NULLIF('{schema}', ''), DATABASE()) AND table_name = '{name}' AND non_unique = 0
    GROUP BY index_name HAVING COUNT(*) = SUM(column_name = 'name' AND sub_part IS NULL)
  ) THEN 'a unique key on the column name alone'
  ELSE ''
END
LIMIT 1
