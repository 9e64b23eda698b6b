-- $1 is the lock table, $2 its meta table, and $3 and $4 its tables of shared holds and values.
SELECT bool_and(relpersistence = 'p'), has_table_privilege($1::text, 'DELETE') AND has_table_privilege($2::text, 'UPDATE')
FROM pg_class WHERE oid IN ($1::text::regclass, $2::text::regclass, to_regclass($3::text), to_regclass($4::text))
