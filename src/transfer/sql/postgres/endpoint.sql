-- What a transfer does to a server besides copying rows: it records its progress there, and closes
-- the schema to other programs.

-- text: configure
-- Only the connection of a transfer sets `skein.is_mover`, see `create_refusal`. Commits wait for
-- the disk and warn if they stop waiting for a standby, numbers are read with all their digits, and
-- a backslash in a literal is an ordinary character.
SELECT set_config('skein.is_mover', 'yes', false), set_config('lock_timeout', '10s', false),
    set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on'),
        false),
    set_config('client_min_messages', 'warning', false),
    set_config('extra_float_digits', '3', false), set_config('array_nulls', 'on', false),
    set_config('standard_conforming_strings', 'on', false);

-- text: lock(schema)
-- One transfer of a schema at a time: the server may still be committing what a killed one has
-- sent. The schema may not exist yet, so its name is the key. The number is arbitrary.
SELECT pg_advisory_lock(hashtextextended(:schema, 126905466577263));

-- text: use_schema(schema)
SELECT set_config('search_path', quote_ident(:schema), false);

-- text: begin
BEGIN;

-- text: find_table(table)
SELECT to_regclass(:table);

-- text: any_row
SELECT 1 FROM <table> LIMIT 1;

-- text: count_rows
SELECT count(*) FROM (<query>) AS all_rows;

-- text: create_record
-- Has one row, about the last transfer from or to this schema.
CREATE TABLE IF NOT EXISTS skein_transfer (
    id TEXT PRIMARY KEY, is_source INTEGER NOT NULL, moved BIGINT NOT NULL,
    is_over INTEGER NOT NULL);

-- text: read_record
-- Returns id, is_source, moved and is_over.
SELECT id, is_source, moved, is_over FROM skein_transfer;

-- text: clear_record
DELETE FROM skein_transfer;

-- text: insert_record(id, is_source, moved, is_over)
INSERT INTO skein_transfer VALUES (:id, :is_source, :moved, :is_over);

-- text: drop_record
DROP TABLE IF EXISTS skein_transfer;

-- text: count_leased_jobs
SELECT count(*) FROM skein_shown_jobs
WHERE state = _skein_processing() AND leased_until >= _skein_now(NULL);

-- text: count_leased_messages
-- Here and below, <prefix> is that of a transport.
SELECT count(*) FROM <prefix>_transport_groups
WHERE locked_by <> '__parked__' AND lock_expiry >= extract(epoch FROM clock_timestamp());

-- text: create_refusal
-- The function of the triggers below. Their argument, <reason>, is the error as a literal.
CREATE OR REPLACE FUNCTION _skein_refuse_moved() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    -- Any role can write the setting.
    IF current_setting('skein.is_mover', true) IS DISTINCT FROM 'yes' OR NOT has_schema_privilege(
        coalesce(nullif(current_setting('role'), 'none')::name, session_user),
        TG_TABLE_SCHEMA, 'CREATE')
    THEN
        RAISE EXCEPTION '%', TG_ARGV[0];
    END IF;
    RETURN NEW;
END $$;

-- text: revoke_refusal
REVOKE ALL ON FUNCTION _skein_refuse_moved() FROM PUBLIC;

-- text: refuse_job_claims
CREATE OR REPLACE TRIGGER skein_moved_claims BEFORE UPDATE OF state ON skein_jobs FOR EACH ROW
WHEN (NEW.state = _skein_processing() AND NEW.attempts > OLD.attempts)
EXECUTE FUNCTION _skein_refuse_moved(<reason>);

-- text: refuse_message_claims
CREATE OR REPLACE TRIGGER skein_moved_claims
BEFORE UPDATE OF locked_by ON <prefix>_transport_groups FOR EACH ROW
WHEN (NEW.locked_by <> '__parked__' AND NEW.locked_by IS DISTINCT FROM OLD.locked_by)
EXECUTE FUNCTION _skein_refuse_moved(<reason>);

-- text: list_tables
-- The tables that must be closed, except those that transports share with other programs.
SELECT quote_ident(relname) FROM pg_class
WHERE relkind = 'r' AND relname LIKE 'skein\_%'
    AND relname NOT IN ('skein_transfer', 'skein_parts', 'skein_wakes', 'skein_wake_secret')
    AND relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
ORDER BY relname;

-- text: list_other_tables
-- The tables of all schemas that the role may read. Those outside skein's schema are qualified.
SELECT concat(nullif(nspname, current_schema()) || '.', relname)
FROM pg_class AS relation JOIN pg_namespace ON pg_namespace.oid = relnamespace
WHERE relkind IN ('r', 'p') AND NOT relispartition AND relname NOT LIKE 'skein\_%'
    AND nspname NOT LIKE 'pg\_%' AND nspname <> 'information_schema'
    AND (nspname = current_schema() OR (relname !~ '_transport_(messages|groups)$'
        AND has_any_column_privilege(relation.oid, 'SELECT')))
    AND NOT EXISTS (SELECT FROM pg_depend
        WHERE classid = 'pg_class'::regclass AND objid = relation.oid AND deptype = 'e')
ORDER BY nspname <> current_schema(), nspname, relname;

-- text: refuse_changes
CREATE OR REPLACE TRIGGER skein_moved_changes BEFORE INSERT OR UPDATE OR DELETE ON <table>
FOR EACH STATEMENT EXECUTE FUNCTION _skein_refuse_moved(<reason>);

-- text: refuse_always
-- Otherwise the trigger would not fire under `session_replication_role = replica`.
ALTER TABLE <table> ENABLE ALWAYS TRIGGER skein_moved_changes;

-- text: serve_watch_requests
-- Records the ends of dependencies that no claim has looked up yet.
SELECT _skein_watch_dependencies(NULL, job_id, '{}', true) FROM skein_watch_requests;

-- text: drop_refusals
-- Drops the triggers with their function. It has the second name in a schema from before rc.1.
DROP FUNCTION IF EXISTS _skein_refuse_moved(), skein_refuse_moved() CASCADE;

-- text: current_schema
SELECT current_schema();
