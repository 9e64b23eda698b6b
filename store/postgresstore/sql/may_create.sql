-- $1 schema, or '' for the search path, $2 whether a missing one is created, $3 and $4 the lock
-- and meta tables. If both exist, only the meta row is missing.
SELECT coalesce(
    (SELECT CASE
            WHEN NOT has_schema_privilege(oid, 'USAGE') THEN false
            WHEN to_regclass($3::text) IS NULL OR to_regclass($4::text) IS NULL THEN has_schema_privilege(oid, 'CREATE')
            ELSE has_table_privilege(to_regclass($4::text), 'INSERT')
        END
    FROM pg_namespace WHERE nspname = coalesce(nullif($1::text, ''), current_schema())),
    $2::boolean AND has_database_privilege(current_database(), 'CREATE'))
