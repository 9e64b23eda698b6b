DO $$
DECLARE
  anybody name;
BEGIN
  CREATE TABLE {table} (
    name TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    token BIGINT NOT NULL,
    read_token BIGINT NOT NULL DEFAULT 0
  );
  REVOKE ALL ON {table} FROM PUBLIC;
  FOR anybody IN
    SELECT rolname FROM pg_roles WHERE rolname IN ('anon', 'authenticated') AND rolname <> current_user
  LOOP
    EXECUTE 'REVOKE ALL ON {table} FROM ' || anybody;
  END LOOP;
EXCEPTION WHEN duplicate_table THEN
  NULL;
END $$;
