-- Returns a schema in which another user's search path could find a different table, or ''.
SELECT coalesce(min(nspname::text), '') FROM (
  SELECT nspname, count(*) OVER () AS tables
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE relname = '{name}' AND relkind IN ('r', 'p') AND relpersistence <> 't'
) AS found
WHERE nspname <> ALL (current_schemas(false)) OR tables > 1 AND nspname <> current_schema()
