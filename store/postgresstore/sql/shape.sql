-- Reports whether the lock table $1 has Holdfast's columns. A column of another type could round
-- expiry times or merge names without any error.
--
-- The second column tells whether any of the tables $2 needs revocations.sql. Planning that
-- takes a new connection several milliseconds.
SELECT count(*) = 10, EXISTS (
    SELECT FROM pg_class WHERE oid = ANY (ARRAY(SELECT to_regclass(unnest($2::text[]))::oid))
        AND relacl::text LIKE ANY ('{%anon=%,%authenticated=%}'))
FROM pg_attribute
WHERE attrelid = $1::text::regclass AND attname || ' ' || format_type(atttypid, atttypmod) IN (
    'name bytea', 'state text', 'owner text', 'token bigint', 'client text', 'waiters bigint[]', 'shared_from bigint',
    'permits integer', 'granted_at timestamp with time zone', 'expires_at timestamp with time zone')
