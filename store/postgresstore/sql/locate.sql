-- Lists the schemas that have a table named $1, and whether each is on the search path.
SELECT n.nspname::text, n.nspname = ANY (current_schemas(false))
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relname = $1::text::name AND c.relpersistence <> 't'
ORDER BY 1
