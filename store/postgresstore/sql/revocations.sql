-- Returns the statements that close those of the tables $2 that the user owns, and their sequence, to
-- the roles that Supabase gives to anybody. A role whose rights on the meta table $1 are exactly those
-- of grants.sql belongs to a program, which would otherwise be shut out again at each start of the
-- owner. PUBLIC is left to init, because any program may depend on its rights.
SELECT coalesce(string_agg(DISTINCT format('REVOKE ALL ON %s.%I FROM %I CASCADE;', relnamespace::regnamespace, relname, rolname), ''), '')
FROM (SELECT ARRAY(SELECT to_regclass(unnest($2::text[]))::oid) AS tables) ours,
    pg_class c, aclexplode(relacl) JOIN pg_roles r ON r.oid = grantee
WHERE c.oid = ANY (tables || ARRAY(
        SELECT objid FROM pg_depend
        WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = ANY (tables)))
    AND rolname IN ('anon', 'authenticated') AND rolname <> current_user
    AND grantee <> relowner AND grantor = relowner AND pg_has_role(relowner, 'USAGE')
    AND current_setting('transaction_read_only') = 'off'
    AND ARRAY(
        SELECT a.privilege_type FROM pg_class meta, aclexplode(meta.relacl) a
        WHERE meta.oid = to_regclass($1::text) AND a.grantee = r.oid ORDER BY 1
    ) <> '{INSERT,SELECT,UPDATE}'
