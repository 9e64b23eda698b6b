-- Lists the other roles that were granted the right to write any of the tables $1, and whether
-- one of those has no row-level security.
SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee)::text END, bool_or(NOT relrowsecurity OR privilege_type = 'TRUNCATE')
FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner)))
WHERE oid IN (SELECT to_regclass(unnest($1::text[]))) AND privilege_type IN ('INSERT', 'UPDATE', 'DELETE', 'TRUNCATE')
    AND pg_get_userbyid(grantee) <> current_user
GROUP BY 1 ORDER BY 1
