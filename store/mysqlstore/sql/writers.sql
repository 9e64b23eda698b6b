-- Lists the accounts that may write the tables. Only a user who can read the grant tables sees others.
SELECT DISTINCT grantee, CURRENT_USER() own FROM (
  SELECT grantee, privilege_type FROM information_schema.user_privileges
  UNION ALL SELECT grantee, privilege_type FROM information_schema.schema_privileges WHERE $database LIKE table_schema
  UNION ALL SELECT grantee, privilege_type FROM information_schema.table_privileges
    WHERE table_schema = $database AND table_name IN ('$table', '${table}_meta', '${table}_queue', '${table}_shared', '${table}_values')
) p
WHERE privilege_type IN ('INSERT', 'UPDATE', 'DELETE', 'DROP') $unlimited
