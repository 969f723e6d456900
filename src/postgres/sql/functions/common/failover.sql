-- Keeps ids, offsets and fences unique when the database moves: in a failover, a restore from a
-- dump, or logical replication.
--
-- The sequences of the copy are behind, so they would repeat numbers that clients already know: a
-- reader of a stream would skip new events, and a late worker could finish a job that is not its
-- own. The first use of the copy therefore sets them to the microseconds of the clock. No server
-- hands out a million numbers a second, so those are new.
--
-- A restored copy of the server's folder looks like a restart. So offsets and fences jump at every
-- start. The ids of jobs do not, since a gap after a crash would hide that some jobs have finished.
--
-- `skein_home` gets a row for each start of a server, and for each recovery, which may have lost
-- commits that were not synced. Nobody changes or locks these rows, so the first use may be part of
-- a long transaction.

-- Identifies the server. It changes when a standby is promoted. Where a hosted service withholds
-- these functions, each restart counts as a move.
CREATE OR REPLACE FUNCTION _skein_place() RETURNS TEXT LANGUAGE plpgsql AS $$
BEGIN
    RETURN concat_ws(' ', (SELECT system_identifier FROM pg_control_system()),
        (SELECT oid FROM pg_database WHERE datname = current_database()),
        left(pg_walfile_name(pg_current_wal_lsn()), 8));
EXCEPTION WHEN OTHERS THEN
    RETURN extract(epoch FROM pg_postmaster_start_time())::text;
END $$;

-- Only its owner may set a sequence, so this runs as its definer. As a trigger it needs no EXECUTE
-- privilege. It resolves no name through its caller's search path, and reads no table of another
-- owner, except those of transports that skein has taken over. `_skein_harel_lower_mark` has the
-- same check of its table. They cannot share a function, since that check is what finds their
-- schema.
CREATE OR REPLACE FUNCTION _skein_raise_sequences() RETURNS TRIGGER LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    -- A standby knows a sequence only in steps of this size.
    prefetched CONSTANT BIGINT := 32;
    history RECORD;
    counter RECORD;
    highest BIGINT;
    last_value BIGINT;
    new_value BIGINT;
    own_table REGCLASS;
BEGIN
    SELECT to_regclass(p.pronamespace::regnamespace || '.skein_home') INTO own_table
    FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid
    WHERE t.tgrelid = TG_RELID AND t.tgname = TG_NAME AND p.proname = '_skein_raise_sequences'
        AND pg_get_userbyid(p.proowner) = current_user; -- an old snapshot may show another function
    IF NOT FOUND THEN -- the transaction's snapshot is older than the installation of this trigger
        RETURN NEW;
    ELSIF coalesce(pg_partition_root(TG_RELID), TG_RELID) IS DISTINCT FROM own_table THEN
        -- A role with EXECUTE has attached this function to a table of its own.
        RAISE insufficient_privilege USING MESSAGE = 'this trigger is only for skein_home';
    END IF;
    EXECUTE format('SELECT count(*) > 0 AS is_used, bool_or(table_oid = $1) AS is_same_table, '
        'bool_or(table_oid = $1 AND place = $2) AS is_restart, '
        'coalesce(max(upper(skipped_job_ids)) - 1, 0) AS last_jump FROM %s', TG_RELID::regclass)
    INTO history USING TG_RELID, NEW.place;

    -- One caller at a time, or a sequence could be set back. Each schema has its own lock, because
    -- some callers wait only briefly for a lock, and must not be delayed by another schema.
    PERFORM pg_advisory_xact_lock(hashtextextended('sequences', own_table::oid::bigint));
    FOR counter IN
        SELECT s.oid, s.relname, t.oid::regclass AS relation, a.attname,
            history.is_used AND s.relname ~ CASE WHEN history.is_restart
                THEN E'^skein_(\\w+_ids|fences)$'
                ELSE E'^skein_(jobs_id_seq|\\w+_ids|fences|\\w+_turns)$' END AS jumps
        FROM pg_class home
        JOIN pg_class s ON s.relnamespace = home.relnamespace
        LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid
            AND d.deptype IN ('a', 'i')
        LEFT JOIN pg_class t ON t.oid = d.refobjid
        LEFT JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = d.refobjsubid
        WHERE home.oid = TG_RELID AND s.relkind = 'S'
            AND (s.relname LIKE E'skein\\_%' AND s.relowner = home.relowner OR EXISTS (
                SELECT FROM pg_class turns
                WHERE turns.relnamespace = home.relnamespace AND turns.relowner = home.relowner
                    AND turns.relname = regexp_replace(t.relname, E'^(\\w+)_transport_messages$',
                        E'skein_\\1_turns') AND turns.relkind = 'S'))
    LOOP
        CONTINUE WHEN history.is_restart AND NOT counter.jumps
            OR NOT has_sequence_privilege(counter.oid, 'UPDATE');
        highest := NULL;
        IF counter.relation IS NOT NULL THEN
            EXECUTE format('SELECT %I FROM %s ORDER BY 1 DESC LIMIT 1', counter.attname,
                counter.relation) INTO highest;
        END IF;
        last_value := coalesce(pg_sequence_last_value(counter.oid), 0);
        new_value := greatest(highest,
            CASE WHEN counter.jumps THEN extract(epoch FROM clock_timestamp()) * 1000000 END);
        CONTINUE WHEN new_value IS NULL OR new_value <= last_value;
        PERFORM setval(counter.oid, new_value);
        IF counter.jumps AND counter.relname = 'skein_jobs_id_seq' THEN
            IF last_value > history.last_jump + 1e9 THEN -- the record of a jump was rolled back
                last_value := history.last_jump;
            ELSIF history.is_same_table
                AND last_value < extract(epoch FROM NEW.started_at) * 1000000
            THEN
                last_value := last_value - prefetched;
            END IF;
            NEW.skipped_job_ids := int8range(greatest(last_value, highest), new_value, '(]');
        END IF;
    END LOOP;
    RAISE no_data_found; -- releases the lock at once; sequences are not rolled back
EXCEPTION WHEN no_data_found THEN
    RETURN NEW;
END $$;

REVOKE ALL ON FUNCTION _skein_raise_sequences() FROM PUBLIC;

-- It fires under any `session_replication_role`, but not for the rows that a copy receives.
CREATE OR REPLACE TRIGGER skein_home_moved BEFORE INSERT ON skein_home
FOR EACH ROW
WHEN (NEW.started_at = pg_postmaster_start_time() AND NEW.table_oid = 'skein_home'::regclass)
EXECUTE FUNCTION _skein_raise_sequences();

ALTER TABLE skein_home ENABLE ALWAYS TRIGGER skein_home_moved;

-- Every function that uses a sequence calls this first.
CREATE OR REPLACE FUNCTION _skein_need_new_numbers() RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_starts s
        WHERE s.started_at = pg_postmaster_start_time() AND s.table_oid = s.tableoid)
    THEN
        INSERT INTO skein_home (place, table_oid, started_at)
        VALUES (_skein_place(), 'skein_home'::regclass, pg_postmaster_start_time());
        INSERT INTO skein_starts VALUES (pg_postmaster_start_time(), 'skein_starts'::regclass);
    END IF;
END $$;
