-- A column of another type could round expiry times or merge names without any error.
SELECT count(*) = 10
FROM pg_attribute
WHERE attrelid = $1::text::regclass AND attname || ' ' || format_type(atttypid, atttypmod) IN (
    'name bytea', 'state text', 'owner text', 'token bigint', 'client text', 'waiters bigint[]', 'shared_from bigint',
    'permits integer', 'granted_at timestamp with time zone', 'expires_at timestamp with time zone')
