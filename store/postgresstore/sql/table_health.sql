-- $1 is the lock table and $2 its meta table.
SELECT bool_and(relpersistence = 'p'), has_table_privilege($1::text, 'DELETE') AND has_table_privilege($2::text, 'UPDATE')
FROM pg_class WHERE oid IN ($1::text::regclass, $2::text::regclass)
