-- The upgrade from 1.0.0-rc.1, whose modules have the version 100. It runs after upgrade/checks.sql
-- has locked all tables.
--
-- The files in tables/ and functions/ run afterwards, and create every table, index and function
-- that is missing. So this file has only what they cannot do. No statement has an effect on a
-- schema that is empty or current.

-- Takes skein's functions from PUBLIC, and gives them to the roles that have a privilege on one of
-- its tables. Users may have functions of their own whose names begin with "skein_".
DO $$
DECLARE
    own_schema CONSTANT REGNAMESPACE := quote_ident(current_schema());
    functions TEXT;
    grantees TEXT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version = 100) THEN
        RETURN;
    END IF;
    SELECT string_agg(p.oid::regprocedure::text, ', ') INTO functions FROM pg_proc p
    WHERE p.pronamespace = own_schema AND has_function_privilege('public', p.oid, 'EXECUTE')
        AND (p.proname ~ '^_skein_'
            OR p.proname ~ '^skein_' AND obj_description(p.oid, 'pg_proc') ~ '^Public');
    SELECT string_agg(DISTINCT
        CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END, ', ') INTO grantees
    FROM pg_class c JOIN pg_attribute field ON field.attrelid = c.oid,
        aclexplode(coalesce(c.relacl, acldefault('r', c.relowner)) || field.attacl) AS a
    WHERE c.relnamespace = own_schema AND c.relkind IN ('r', 'v') AND c.relname ~ '^skein_';
    IF functions IS NOT NULL THEN
        EXECUTE format('REVOKE ALL ON FUNCTION %1$s FROM PUBLIC;'
            'GRANT EXECUTE ON FUNCTION %1$s TO %2$s', functions, grantees);
    END IF;
END $$;
