-- Creators take turns, and each must see what the one before it has committed. Otherwise
-- two roles could each create the table in their own schema.
SET transaction_isolation = 'read committed';
SELECT pg_advisory_xact_lock(hashtext('holdfast'), hashtext('{table}'));
DO $$ BEGIN
    IF NOT {qualified} AND EXISTS (SELECT FROM pg_class WHERE relname = '{table}' AND relpersistence <> 't') THEN
        RAISE duplicate_table USING MESSAGE = 'another client has created {table}';
    END IF;
END $$;
