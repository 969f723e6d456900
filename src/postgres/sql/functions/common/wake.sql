-- Wakes those who wait for a source, such as 'queue emails'. src/postgres/README.md explains the
-- design, and examples/reference/postgresql.md its limits.
--
-- A waiter watches one channel: that of a source, or that of the whole schema. Writers and waiters
-- learn of each other through advisory locks, which no snapshot hides and which end with their
-- session:
--
--     key                             held by
--     hashtextextended(channel, 1)    the sessions that sleep until the channel is notified
--     hashtextextended(channel, 2)    the one commit that notifies it
--     _skein_commit_lock(...)          all commits under way that concern it
--     hashtextextended('skein', 3)    all commits under way that concern any channel of the
--                                     database
--
-- A writer takes the commit lock, and then checks for sleepers. A waiter becomes a sleeper, then
-- checks for commits, and then reads `skein_wakes`. So at least one of them notices the other.

-- The name of the schema's channel, or NULL for a snapshot from before the installation. The
-- table's id tells a schema from its copies.
CREATE OR REPLACE FUNCTION _skein_schema_channel() RETURNS TEXT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT 'skein_' || s.tableoid || '_' || s.secret FROM skein_wake_secret s
        ORDER BY s.secret LIMIT 1);
END $$;

-- In this function and the next, a `source` of NULL stands for the whole schema.
CREATE OR REPLACE FUNCTION _skein_wake_channel(schema_channel TEXT, source TEXT) RETURNS TEXT
LANGUAGE sql STABLE AS $$
    SELECT coalesce('skein_'
        || left(encode(sha256(convert_to(source || schema_channel, 'UTF8')), 'hex'), 32),
        schema_channel)
$$;

-- Sources share 256 locks, so that no transaction can fill the server's lock table.
CREATE OR REPLACE FUNCTION _skein_commit_lock(schema_channel TEXT, source TEXT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT hashtextextended(schema_channel, coalesce(256 + (hashtext(source) & 255), 0))
$$;

-- Whether another session holds an advisory lock. No cancellation can come between the two calls.
CREATE OR REPLACE FUNCTION _skein_is_lock_taken(key BIGINT) RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    RETURN CASE WHEN pg_try_advisory_lock(key) THEN NOT pg_advisory_unlock(key) ELSE true END;
END $$;

-- Whether another session holds an advisory lock in exclusive mode. Sessions that ask this at once
-- do not see each other.
CREATE OR REPLACE FUNCTION _skein_is_locked_alone(key BIGINT) RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    RETURN CASE WHEN pg_try_advisory_lock_shared(key) THEN NOT pg_advisory_unlock_shared(key)
        ELSE true END;
END $$;

-- Removes rows that were committed before the latest 2,000 were written. A caller that has written
-- or read `row_count` rows does so with a chance of one in 256 for each.
CREATE OR REPLACE FUNCTION _skein_prune_wakes(row_count BIGINT) RETURNS VOID LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    start BIGINT;
    next_start BIGINT;
BEGIN
    IF get_byte(uuid_send(gen_random_uuid()), 0) < row_count -- `random` belongs to the application
        AND current_setting('transaction_isolation') = 'read committed' -- others could fail
        AND current_setting('transaction_read_only') = 'off'
        AND has_table_privilege('skein_wakes', 'DELETE')
        AND has_table_privilege('skein_wakes', 'UPDATE')
        AND has_table_privilege('skein_cleanups', 'UPDATE')
    THEN
        start := greatest(_skein_cleanup_start('wakes', _skein_now(NULL)), 0);
        WITH removed AS (
            DELETE FROM skein_wakes WHERE ctid = ANY (ARRAY(
                SELECT w.ctid FROM skein_wakes w
                WHERE w.transaction_id >= start::text::xid8
                    AND w.transaction_id < (SELECT kept.horizon FROM skein_wakes kept
                        -- This excludes rows that were restored from a dump.
                        WHERE kept.transaction_id < pg_snapshot_xmax(pg_current_snapshot())
                        ORDER BY kept.transaction_id DESC OFFSET 2000 LIMIT 1)
                ORDER BY w.transaction_id LIMIT 1000 + row_count FOR UPDATE SKIP LOCKED))
            RETURNING transaction_id
        )
        SELECT max(transaction_id::text::bigint) INTO next_start FROM removed;
        PERFORM _skein_advance_cleanup('wakes', _skein_now(NULL), start, next_start);
    END IF;
END $$;

-- Wakes the waiters of a source once the transaction commits. The setting `skein.wakes` may be:
--
--   'client'  The source goes to the client as a notice. After the commit, the client wakes its own
--             waiters and calls `_skein_notify_waiters` for the others.
--   'off'     Waiters find the change with their next poll.
CREATE OR REPLACE FUNCTION _skein_wake(source TEXT) RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    CASE current_setting('skein.wakes', true)
        WHEN 'client' THEN RAISE INFO USING ERRCODE = 'SK002', MESSAGE = source;
        WHEN 'off' THEN NULL;
        ELSE PERFORM _skein_record_wake(_skein_schema_channel(), source);
    END CASE;
END $$;

-- Records a change for the trigger `_skein_wake_sleepers`. Both switch off `debug_print_plan`,
-- because any role can set it, and their plans contain the secret of the channels.
CREATE OR REPLACE FUNCTION _skein_record_wake(schema_channel TEXT, source TEXT) RETURNS VOID
LANGUAGE plpgsql STRICT SET debug_print_plan = off AS $$
DECLARE
    -- The trigger sees this setting only if the transaction has made its constraints immediate.
    is_recording TEXT := set_config('skein.is_recording_wake', 'on', true);
BEGIN
    INSERT INTO skein_wakes
    VALUES (pg_current_xact_id(), pg_snapshot_xmin(pg_current_snapshot()), source,
        ARRAY[schema_channel, _skein_wake_channel(schema_channel, source)],
        ARRAY[_skein_commit_lock(schema_channel, NULL), _skein_commit_lock(schema_channel, source)])
    ON CONFLICT DO NOTHING;
    is_recording := set_config('skein.is_recording_wake', '', true);
    IF FOUND THEN
        PERFORM _skein_prune_wakes(1);
    END IF;
END $$;

-- Decides in the commit whether to notify, so that nobody relies on a transaction that stays open
-- or rolls back. It uses nothing of the schema, because the role that commits may have no privilege
-- there.
CREATE OR REPLACE FUNCTION _skein_wake_sleepers() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET debug_print_plan = off AS $$
DECLARE
    channel TEXT;
BEGIN
    PERFORM pg_advisory_xact_lock_shared(NEW.commit_locks[1]),
        pg_advisory_xact_lock_shared(NEW.commit_locks[2]),
        pg_try_advisory_xact_lock_shared(hashtextextended('skein', 3));
    FOREACH channel IN ARRAY NEW.channels LOOP
        CONTINUE WHEN CASE WHEN pg_try_advisory_lock(hashtextextended(channel, 1))
            THEN pg_advisory_unlock(hashtextextended(channel, 1)) ELSE false END; -- nobody sleeps
        -- The server refuses to prepare a transaction that has notified.
        EXIT WHEN current_query() ~* E'(^|;|\\*/|\\n)\\s*prepare\\s+transaction\\M';
        IF current_setting('skein.is_recording_wake', true) = 'on'
            OR current_query() ~* E'set\\s+constraints'
        THEN
            -- The commit may be far off, so others must not rely on it.
            PERFORM pg_notify(channel, '');
        ELSIF pg_try_advisory_xact_lock(hashtextextended(channel, 2)) THEN
            PERFORM pg_notify(channel, '');
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_trigger
        WHERE tgrelid = 'skein_wakes'::regclass AND tgname = 'skein_wakes_commit')
    THEN
        CREATE CONSTRAINT TRIGGER skein_wakes_commit AFTER INSERT ON skein_wakes
        DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION _skein_wake_sleepers();
        ALTER TABLE skein_wakes ENABLE ALWAYS TRIGGER skein_wakes_commit;
    END IF;
END $$;

-- Announces committed changes. Call it in a transaction that writes nothing, and so does not wait
-- for the disk.
CREATE OR REPLACE FUNCTION _skein_notify_waiters(sources TEXT[]) RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    schema_channel CONSTANT TEXT := _skein_schema_channel();
BEGIN
    PERFORM pg_notify(schema_channel, source),
        pg_notify(_skein_wake_channel(schema_channel, source), '')
    FROM unnest(sources) AS source WHERE schema_channel IS NOT NULL;
END $$;

-- What this session watches. For each channel, it has the snapshot that it has `seen`, the time
-- until which it stays awake, and whether it `is_asleep`.
CREATE OR REPLACE FUNCTION _skein_watches() RETURNS JSONB LANGUAGE sql STABLE AS $$
    SELECT coalesce(nullif(current_setting('skein.watches', true), ''), '{}')::jsonb
$$;

CREATE OR REPLACE FUNCTION _skein_update_watch(channel TEXT, changes JSONB)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('skein.watches',
        jsonb_set(watches, ARRAY[channel], coalesce(watches -> channel, '{}') || changes)::text,
        false)
    FROM _skein_watches() AS watches;
END $$;

CREATE OR REPLACE FUNCTION _skein_set_asleep(channel TEXT, is_asleep BOOLEAN)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF is_asleep = coalesce((_skein_watches() -> channel -> 'is_asleep')::boolean, false) THEN
        RETURN;
    ELSIF is_asleep THEN
        PERFORM pg_advisory_lock_shared(hashtextextended(channel, 1));
    ELSE
        PERFORM pg_advisory_unlock_shared(hashtextextended(channel, 1));
    END IF;
    PERFORM _skein_update_watch(channel, jsonb_build_object('is_asleep', is_asleep));
END $$;

-- Listens for a source, or with NULL for all. Returns the `sources` that applications have changed
-- since the last call; if the watch `is_new`, any may have changed. Call it again after a
-- notification without a payload, and after `pause` seconds unless that is NULL.
CREATE OR REPLACE FUNCTION _skein_watch_wakes(watched TEXT, OUT is_new BOOLEAN, OUT sources TEXT[],
    OUT pause DOUBLE PRECISION)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    short_pause CONSTANT DOUBLE PRECISION := 0.01;
    awake_seconds CONSTANT DOUBLE PRECISION := 1;
    now CONSTANT DOUBLE PRECISION := extract(epoch FROM clock_timestamp());
    schema_channel CONSTANT TEXT := _skein_schema_channel();
    channel CONSTANT TEXT := _skein_wake_channel(schema_channel, watched);
    seen PG_SNAPSHOT := _skein_watches() -> channel ->> 'seen';
    awake_until DOUBLE PRECISION := _skein_watches() -> channel ->> 'awake_until';
    is_awake CONSTANT BOOLEAN := (awake_until - now BETWEEN 0 AND awake_seconds) IS TRUE;
    row_count BIGINT;
BEGIN
    IF channel IS NULL THEN
        RAISE 'skein_wake_secret is empty; insert a row with gen_random_uuid()';
    END IF;
    is_new := seen IS NULL OR channel NOT IN (SELECT pg_listening_channels());
    IF is_new THEN
        EXECUTE format('LISTEN %I', channel);
    END IF;
    PERFORM _skein_set_asleep(channel, NOT is_awake);
    -- LISTEN takes effect only in the commit, so a new watch may miss a notification.
    IF is_new OR is_awake OR _skein_is_lock_taken(_skein_commit_lock(schema_channel, watched)) THEN
        pause := short_pause;
    END IF;
    SELECT pg_current_snapshot(), array_agg(DISTINCT unseen.source), count(*)
    INTO seen, sources, row_count
    FROM (SELECT w.source FROM skein_wakes w WHERE w.transaction_id >= pg_snapshot_xmax(seen)
            AND w.transaction_id < pg_snapshot_xmax(pg_current_snapshot())
        UNION ALL
        SELECT w.source FROM skein_wakes w
        WHERE w.transaction_id = ANY (ARRAY(SELECT pg_snapshot_xip(seen)))
    ) AS unseen WHERE watched IS NULL OR unseen.source = watched;
    IF row_count > 0 THEN
        IF _skein_is_lock_taken(hashtextextended('skein', 3)) THEN
            awake_until := now + awake_seconds; -- commits overlap, so spare them the notifications
            pause := short_pause;
        END IF;
        PERFORM _skein_prune_wakes(row_count);
    END IF;
    PERFORM _skein_update_watch(channel,
        jsonb_build_object('seen', seen::text, 'awake_until', awake_until));
END $$;
