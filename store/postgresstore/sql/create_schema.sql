DO $$ DECLARE wanted name := convert_from(decode('{schema}', 'hex'), 'UTF8'); BEGIN
    IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = wanted) THEN
        EXECUTE format('CREATE SCHEMA %I', wanted);
    END IF;
END $$;
