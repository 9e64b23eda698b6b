-- Closes those of the tables that pass {filter}, with their sequence, to the roles that anybody can
-- use. The owner and the current role keep their rights. Only the owner can revoke a right, and only
-- one of its own grants, so the result is checked. Row-level security covers all but TRUNCATE.
DO $$ DECLARE
    tables oid[] := ARRAY(SELECT to_regclass(t) FROM unnest(ARRAY[{tables}]) t);
    r record;
BEGIN
    FOR r IN
        SELECT DISTINCT c.oid::regclass AS relation, relowner, grantee, coalesce(rolname, 'PUBLIC') AS who
        FROM pg_class c, aclexplode(relacl) LEFT JOIN pg_roles ON pg_roles.oid = grantee
        WHERE c.oid = ANY (tables || ARRAY(SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refobjid = ANY (tables)))
            AND coalesce(rolname, 'PUBLIC') IN ({anybody})
            AND rolname IS DISTINCT FROM current_user AND grantee <> relowner{filter}
    LOOP
        IF pg_has_role(r.relowner, 'USAGE') THEN
            EXECUTE format('REVOKE ALL ON %s FROM %s CASCADE', r.relation, r.who);
        END IF;
        IF EXISTS (
            SELECT FROM pg_class, aclexplode(relacl)
            WHERE oid = r.relation AND relkind = 'r' AND grantee = r.grantee
                AND (NOT relrowsecurity OR privilege_type = 'TRUNCATE')
        ) THEN
            RAISE insufficient_privilege USING MESSAGE = format('the table %s is open to %s, and this user cannot close it', r.relation, r.who);
        END IF;
    END LOOP;
END $$;
