-- Keeps roles with few privileges from steering code that runs with more.

-- Whether the session's own role has the privileges of the current one. Inside a SECURITY DEFINER
-- function it may not. Any role can write the settings `skein.*`, so they cannot be trusted there.
CREATE OR REPLACE FUNCTION _skein_is_own_role() RETURNS BOOLEAN LANGUAGE sql STABLE AS $$
    SELECT pg_has_role(coalesce(nullif(current_setting('role'), 'none')::name, session_user),
        current_user, 'USAGE')
$$;

-- Whether this call is one of the library's, which no other statement of its transaction follows.
-- Such a call may take locks that would delay others if the transaction stayed open.
CREATE OR REPLACE FUNCTION _skein_commits_at_once() RETURNS BOOLEAN LANGUAGE sql STABLE AS $$
    SELECT current_setting('skein.commits_at_once', true) IS NOT DISTINCT FROM 'on'
        AND _skein_is_own_role()
$$;

-- `skein_parts` decides which statements the owner runs in an upgrade. Privileges cannot protect
-- that table, because a grant on all tables of the schema includes it.
CREATE OR REPLACE FUNCTION _skein_guard_parts() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF NOT has_schema_privilege(TG_TABLE_SCHEMA, 'CREATE') THEN
        RAISE insufficient_privilege USING
            MESSAGE = 'only a role that may create objects in its schema can change skein_parts';
    END IF;
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER skein_parts_guard
BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON skein_parts
FOR EACH STATEMENT EXECUTE FUNCTION _skein_guard_parts();

ALTER TABLE skein_parts ENABLE ALWAYS TRIGGER skein_parts_guard;
