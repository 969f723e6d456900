-- Runs first in every transaction that creates or upgrades modules.

-- One process migrates at a time. The key is arbitrary, but must be the same in all releases.
SELECT pg_advisory_xact_lock(126905466577262);

SELECT set_config('skein.user_path', current_setting('search_path'), true);

-- Limits the search path to its first schema, so that no statement finds an object of another
-- installation. Unless the path names the temporary schema, PostgreSQL searches that one first.
-- Also notes which objects exist, for functions/common/installation.sql. session.sql says why
-- functions are qualified.
DO $$
DECLARE
    own_schema CONSTANT TEXT := pg_catalog.quote_ident(current_schema());
    other_schemas CONSTANT TEXT := (
        SELECT string_agg(pg_catalog.quote_ident(nspname), ', ')
        FROM pg_catalog.unnest(current_schemas(false)) AS nspname
        WHERE nspname <> current_schema()
            AND to_regclass(pg_catalog.format('%I.skein_parts', nspname)) IS NOT NULL);
BEGIN
    IF own_schema IS NULL THEN
        RETURN; -- the next statement reports that
    ELSIF other_schemas IS NOT NULL AND to_regclass(own_schema || '.skein_parts') IS NULL THEN
        RAISE 'the search path begins with the schema %, but skein is installed in %',
            own_schema, other_schemas USING HINT = 'Set search_path to one schema.';
    ELSIF other_schemas IS NOT NULL THEN
        RAISE WARNING 'skein upgrades the installation in the schema %, and ignores the one in %',
            own_schema, other_schemas;
    END IF;
    PERFORM set_config('search_path', own_schema || ', pg_temp', true);
    PERFORM set_config('skein.old_objects', ARRAY(SELECT objid FROM pg_depend
        WHERE refclassid = 'pg_namespace'::regclass AND refobjid = own_schema::regnamespace)::text,
        true);
END $$;

CREATE TABLE IF NOT EXISTS skein_parts (
    name TEXT PRIMARY KEY, -- of a module, such as 'queues' or 'transport harel_'
    version BIGINT NOT NULL,
    min_version BIGINT -- the oldest version whose programs can use the module
);
