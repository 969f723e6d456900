-- Helps to create and upgrade the schema.

-- Gives a table of a transport its comment, and the settings for autovacuum that tables/jobs.sql
-- explains. Another program may have created the table, so whatever its owner has chosen stays.
CREATE OR REPLACE FUNCTION _skein_set_up_shared_table(target REGCLASS, description TEXT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_class c WHERE c.oid = target AND c.relkind = 'r'
        AND coalesce(c.reloptions::text, '') NOT LIKE '%vacuum%')
    THEN
        EXECUTE format('ALTER TABLE %s SET (autovacuum_vacuum_scale_factor = 0.02, '
            'vacuum_truncate = off)', target);
    END IF;
    IF obj_description(target, 'pg_class') IS NULL THEN
        EXECUTE format('COMMENT ON TABLE %s IS %L', target, description);
    END IF;
END $$;

-- Makes a new function like the oldest one. It gets the same owner even if a superuser has created
-- it, or that owner could not run the next upgrade. The same roles may call it, unless it runs as
-- its definer. A new installation has only new functions, and takes those roles from the privileges
-- of `skein_parts`. SECURITY.md says why PUBLIC loses its default privilege.
CREATE OR REPLACE FUNCTION _skein_align_function(target REGPROCEDURE) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    oldest CONSTANT REGPROCEDURE := '_skein_min_bigint()';
    owner CONSTANT NAME := (SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE oid = oldest);
    is_new_installation CONSTANT BOOLEAN :=
        oldest <> ALL (current_setting('skein.old_objects')::oid[]);
    callers TEXT;
BEGIN
    SELECT string_agg(CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END, ', ')
    INTO callers
    FROM aclexplode(CASE WHEN is_new_installation
        THEN (SELECT relacl FROM pg_class WHERE oid = 'skein_parts'::regclass)
        ELSE (SELECT proacl FROM pg_proc WHERE oid = oldest) END) AS a;
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', target);
    IF callers IS NOT NULL AND NOT (SELECT prosecdef FROM pg_proc WHERE oid = target) THEN
        EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', target, callers);
    END IF;
    IF owner <> current_user AND pg_has_role(owner, 'USAGE') THEN
        EXECUTE format('ALTER FUNCTION %s OWNER TO %I', target, owner);
    END IF;
END $$;

-- Gives new tables, views, types and sequences to the owner of the installation. Sequences come
-- last, because the sequence of a column can only follow its table.
CREATE OR REPLACE FUNCTION _skein_give_relations(relations OID[], owner REGROLE) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    target RECORD;
BEGIN
    FOR target IN
        SELECT CASE c.relkind WHEN 'c' THEN 'TYPE' ELSE 'TABLE' END AS kind, c.oid::regclass AS name
        FROM pg_class c WHERE c.oid = ANY (relations) ORDER BY c.relkind = 'S'
    LOOP
        EXECUTE format('ALTER %s %s OWNER TO %s', target.kind, target.name, owner);
    END LOOP;
END $$;

-- Gives what this transaction has created to the roles that use the installation, so that their
-- services can go on. `skein_parts`, its oldest table, shows who they are:
--
--     a new table       gets the privileges of `skein_parts`, and so does a new view
--     a new sequence    can be used by the roles that may insert there
--
-- Objects that upgrade/prepare.sql has seen keep the privileges that their owner has chosen. The
-- constructors of ranges stay public, because they belong to a superuser, who alone can grant them.
CREATE OR REPLACE FUNCTION _skein_grant_new_objects() RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    creator CONSTANT OID := quote_ident(current_user)::regrole;
    owner CONSTANT REGROLE := (SELECT relowner FROM pg_class WHERE oid = 'skein_parts'::regclass);
    new_objects CONSTANT OID[] := ARRAY(
        SELECT objid FROM pg_depend
        WHERE refclassid = 'pg_namespace'::regclass
            AND refobjid = quote_ident(current_schema())::regnamespace
        EXCEPT SELECT unnest(current_setting('skein.old_objects')::oid[]));
    -- The names and the owner exclude what other sessions have created meanwhile.
    new_functions CONSTANT OID[] := ARRAY(SELECT p.oid FROM pg_proc p
        WHERE p.oid = ANY (new_objects) AND p.proowner = creator AND p.proname ~ '^_?skein_'
            AND p.proname NOT IN ('skein_range', 'skein_ranges'));
    new_relations CONSTANT OID[] := ARRAY(SELECT c.oid FROM pg_class c
        WHERE c.oid = ANY (new_objects
                || ARRAY(SELECT t.typrelid FROM pg_type t WHERE t.oid = ANY (new_objects)))
            AND c.relowner = creator AND c.relname ~ '^skein_|_transport_(groups|messages)');
    model RECORD;
    target RECORD;
BEGIN
    PERFORM _skein_align_function(p.oid) FROM pg_proc p WHERE p.oid = ANY (new_functions);
    PERFORM _skein_give_relations(new_relations, owner)
    WHERE owner <> creator AND pg_has_role(owner, 'USAGE');
    FOR model IN
        SELECT a.privilege_type AS privilege,
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) AS a
        WHERE c.oid = 'skein_parts'::regclass AND a.grantee <> creator
    LOOP
        FOR target IN
            SELECT CASE c.relkind WHEN 'S' THEN 'USAGE' ELSE model.privilege END AS privilege,
                c.oid::regclass::text AS name
            FROM pg_class c
            WHERE c.oid = ANY (new_relations)
                AND (c.relkind IN ('r', 'v') OR c.relkind = 'S' AND model.privilege = 'INSERT')
        LOOP
            EXECUTE format('GRANT %s ON %s TO %s', target.privilege, target.name, model.grantee);
        END LOOP;
    END LOOP;
END $$;
