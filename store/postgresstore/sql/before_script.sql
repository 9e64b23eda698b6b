-- The administrator's search path may differ from the user's.
DO $$ BEGIN
    IF (SELECT bool_and(schemaname <> current_schema()) FROM pg_tables WHERE tablename = '{table}') THEN
        RAISE 'the table {table} is in another schema; add table=SCHEMA.{table} to the URL';
    END IF;
END $$;
