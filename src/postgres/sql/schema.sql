-- Reads and records the state of the schema.

-- name: search_path() -> many (schema: text, has_installation: bool, rivals: text?)
-- The schemas of the session's search path that exist and that its role may use, in their order.
-- For a `public` that is not the whole path, `rivals` lists the other schemas that have skein.
-- session.sql says why functions are qualified.
SELECT nspname AS schema,
    to_regclass(pg_catalog.format('%I.skein_parts', nspname)) IS NOT NULL AS has_installation,
    (SELECT string_agg(relnamespace::regnamespace::text, ', ') FROM pg_catalog.pg_class
    WHERE relname = 'skein_parts' AND relnamespace::regnamespace::text <> 'public'
        AND nspname = 'public' AND current_setting('search_path') <> 'public') AS rivals
FROM pg_catalog.unnest(current_schemas(false)) WITH ORDINALITY AS path (nspname, number)
ORDER BY number;

-- name: leading_tables(schema: text) -> many text
-- The user's tables in skein's schema, unless the session's search path begins there anyway. An
-- earlier release has created them, when it put that schema first.
SELECT relname::text FROM pg_catalog.pg_class AS relation
WHERE relkind IN ('r', 'p', 'm', 'f', 'S') AND NOT relispartition
    AND relnamespace = (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname::text = :schema::text)
    AND current_schema()::text <> :schema
    AND relname::text !~ '^skein_|_transport_(messages|groups)$'
    AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_depend
        WHERE classid = 'pg_catalog.pg_class'::regclass AND objid = relation.oid
            AND deptype IN ('a', 'i', 'e'))
ORDER BY relname;

-- name: versions() -> many (name: text, version: int, min_version: int)
-- A schema of 0.2 lacks `min_version`, hence the `to_jsonb`.
SELECT name, version, coalesce((to_jsonb(p) ->> 'min_version')::bigint, version) AS min_version
FROM skein_parts p;

-- text: record_version
-- C++ fills in the values for one module, because `schema_text` prints this statement.
INSERT INTO skein_parts VALUES ('<modules>', <version>, <min_version>)
ON CONFLICT (name) DO UPDATE SET version = EXCLUDED.version, min_version = EXCLUDED.min_version;

-- text: grant_new_objects
SELECT _skein_grant_new_objects();

-- name: has_versions(schema: text) -> one bool
SELECT to_regclass(pg_catalog.concat(quote_ident(nullif(:schema::text, '')) || '.',
    'skein_parts')) IS NOT NULL;

-- name: has_schema() -> one bool
SELECT current_schema() IS NOT NULL;

-- text: refresh_schemas
-- A session remembers that a schema was missing until it locks a table. An advisory lock is not
-- enough, so `create_schema` would collide with the schema of the process that it has waited for.
SELECT FROM pg_catalog.pg_namespace LIMIT 0;

-- text: create_schema
-- C++ fills in <schema>. Even if it exists, this needs a privilege on the whole database.
CREATE SCHEMA IF NOT EXISTS <schema>;

-- name: has_table(table_name: text) -> one bool
SELECT to_regclass(:table_name::text) IS NOT NULL;

-- name: refresh_catalog()
-- An open transaction sees the tables that others have created only once it locks a table.
SELECT FROM skein_parts LIMIT 0;
