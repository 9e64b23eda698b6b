-- Returns whether the schema $1 exists, and another one that has lock tables of any name.
SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1::text::name), (
    SELECT min(nspname::text) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relname LIKE '%\_meta' AND relkind = 'r' AND relpersistence <> 't'
        AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'token_floor'))
