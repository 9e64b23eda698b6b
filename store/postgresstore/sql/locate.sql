-- Lists the schemas that have a table named $1 or $2, and whether each is on the search path.
SELECT DISTINCT n.nspname::text, n.nspname = ANY (current_schemas(false))
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relname IN ($1::text::name, $2::text::name) AND c.relpersistence <> 't'
ORDER BY 1
