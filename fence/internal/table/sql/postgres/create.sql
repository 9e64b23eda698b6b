DO '
-- This body is in plain quotes, because Spring splits scripts at semicolons between dollar quotes.
DECLARE
  is_new boolean := to_regclass(''{table}'') IS NULL;
  anybody name;
BEGIN
  IF is_new THEN
    CREATE TABLE {table} (
      name TEXT COLLATE "C" NOT NULL PRIMARY KEY,
      token BIGINT NOT NULL,
      read_token BIGINT NOT NULL DEFAULT 0
    );
    REVOKE ALL ON {table} FROM PUBLIC;
  END IF;
-- Supabase gives these roles to anybody, and by default all rights on a new table.
-- One that was later granted just the three rights of a fence belongs to a program.
  FOR anybody IN
    SELECT rolname FROM pg_class c, aclexplode(relacl) JOIN pg_roles r ON r.oid = grantee
    WHERE c.oid = to_regclass(''{table}'') AND pg_has_role(relowner, ''USAGE'') AND grantee <> relowner
      AND rolname IN (''anon'', ''authenticated'') AND rolname <> current_user
    GROUP BY rolname
    HAVING is_new OR string_agg(privilege_type, '' '' ORDER BY privilege_type) <> ''INSERT SELECT UPDATE''
  LOOP
    EXECUTE ''REVOKE ALL ON {table} FROM '' || anybody || '' CASCADE'';
  END LOOP;
END';
