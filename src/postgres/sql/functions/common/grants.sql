-- Gives what a migration has created to the roles that use the installation, so that their services
-- can go on. `skein_parts`, its oldest table, shows who they are:
--
--     a new table       gets the privileges of `skein_parts`, and so does a new view
--     a new sequence    can be used by the roles that may insert there
--     a new function    can be called by those that may select there, unless it runs as its definer
--
-- Objects that prepare_migration.sql has seen keep the privileges that their owner has chosen.
CREATE OR REPLACE FUNCTION skein_grant_new_objects() RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    creator CONSTANT OID := quote_ident(current_user)::regrole;
    new_objects CONSTANT OID[] := ARRAY(
        SELECT objid FROM pg_depend
        WHERE refclassid = 'pg_namespace'::regclass
            AND refobjid = quote_ident(current_schema())::regnamespace
        EXCEPT SELECT unnest(current_setting('skein.old_objects')::oid[]));
    model RECORD;
    target RECORD;
BEGIN
    FOR model IN
        SELECT a.privilege_type AS privilege,
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) AS a
        WHERE c.oid = 'skein_parts'::regclass AND a.grantee <> creator
    LOOP
        -- The names and the owner exclude what other sessions have created meanwhile.
        FOR target IN
            SELECT CASE c.relkind WHEN 'S' THEN 'USAGE' ELSE model.privilege END AS privilege,
                c.oid::regclass::text AS name
            FROM pg_class c
            WHERE c.oid = ANY (new_objects) AND c.relowner = creator
                AND c.relname ~ '^skein_|_transport_(groups|messages)'
                AND (c.relkind IN ('r', 'v') OR c.relkind = 'S' AND model.privilege = 'INSERT')
            UNION ALL
            SELECT 'EXECUTE', 'FUNCTION ' || p.oid::regprocedure FROM pg_proc p
            WHERE p.oid = ANY (new_objects) AND p.proowner = creator AND p.proname ~ '^skein_'
                AND model.privilege = 'SELECT' AND NOT p.prosecdef
                AND NOT has_function_privilege('public', p.oid, 'EXECUTE')
        LOOP
            EXECUTE format('GRANT %s ON %s TO %s', target.privilege, target.name, model.grantee);
        END LOOP;
    END LOOP;
END $$;
