-- Converts the modules of 1.0.0-rc.1, which have the version 100. A schema that comes from an
-- earlier release lacks some of what this drops.

-- Keys no longer have stored rates. So that their jobs do not all run at once, their queues are
-- paused. A burst must now be saved up within 100,000 years.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version BETWEEN 12 AND 100)
    THEN
        RETURN;
    END IF;
    ALTER TABLE skein_paused_queues ADD former_key_rates TEXT;
    INSERT INTO skein_paused_queues (queue, former_key_rates)
    SELECT queue, string_agg(format('''%s'' had %s in %s s with a burst of %s',
        replace(key, '''', ''''''), permits, trim_scale(per / 1e6), burst), ', ' ORDER BY key)
    FROM skein_key_settings WHERE permits IS NOT NULL GROUP BY queue
    ON CONFLICT (queue) DO UPDATE SET former_key_rates = EXCLUDED.former_key_rates;
    -- The next claim gives slots to the jobs that were waiting for a permit.
    INSERT INTO skein_slot_requests (queue, key, is_for_claims, has_new_settings)
    SELECT queue, key, true, true FROM skein_key_settings WHERE permits IS NOT NULL;
    DELETE FROM skein_key_settings WHERE concurrency IS NULL;
    UPDATE skein_queue_settings
    SET burst = greatest(1, 3155760000000000000 / ((per - 1) / permits + 1))
    WHERE burst > 1 AND burst > 3155760000000000000 / ((per - 1) / permits + 1);
END $$;

-- The delays that a clock from 1970 has restarted get their true starts back, and so do the sleeps
-- and waits for which their jobs are scheduled.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version = 100) THEN
        RETURN;
    END IF;
    WITH restarted AS (
        SELECT id, attempts, due_at, true_start - delayed_at AS shift FROM skein_jobs
        WHERE state = _skein_scheduled() AND true_start IS NOT NULL
            AND delayed_at < _skein_earliest_true_time() * 1000000
    ), steps AS (
        UPDATE skein_steps s SET began_at = s.began_at + r.shift, deadline = s.deadline + r.shift
        FROM restarted r
        WHERE s.job_id = r.id AND s.ended_at IS NULL AND s.suspended_attempt = r.attempts
            AND abs(s.deadline - r.due_at) <= _skein_max_clock_skew() * 1000000
    )
    UPDATE skein_jobs j SET due_at = r.due_at + r.shift,
        run_at = coalesce(_skein_to_seconds(r.due_at + r.shift + 999999), j.run_at)
    FROM restarted r WHERE j.id = r.id;
END $$;

-- Takes skein's functions from PUBLIC, and gives them to the roles that have a privilege on one of
-- its tables. Users may have functions of their own whose names begin with "skein_".
DO $$
DECLARE
    own_schema CONSTANT REGNAMESPACE := quote_ident(current_schema());
    functions TEXT;
    grantees TEXT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version <= 100) THEN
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

-- Removes the functions that are gone, or have other parameters or results now.
DO $$
DECLARE
    modules CONSTANT TEXT[] := ARRAY(SELECT name FROM skein_parts WHERE version = 100);
    prefix TEXT;
BEGIN
    IF 'common' = ANY (modules) THEN
        DROP FUNCTION _skein_corrected_start, _skein_renewed_claim_time;
    END IF;
    IF 'queues' = ANY (modules) THEN
        DROP INDEX skein_jobs_ready, skein_jobs_limited, skein_jobs_begun, skein_jobs_begun_by_key;
        DROP FUNCTION _skein_restart_future_leases, _skein_restart_lifetimes, _skein_correct_delays,
            _skein_restart_delays, _skein_sweep_for_search, _skein_is_kept, _skein_due_time,
            _skein_limit_wait, _skein_first_request, _skein_change, _skein_enqueue_keyed,
            _skein_restart_workflow;
        DROP FUNCTION _skein_sort_time, _skein_end_of_begun, _skein_begun_jobs, _skein_first_jobs,
            _skein_begun_jobs_of_key, _skein_jobs_of_key, _skein_lapsed_jobs, _skein_claim_jobs,
            _skein_choose_by_permits, _skein_grant_by_permits, _skein_paced_slots, _skein_chores,
            _skein_assign_paced_slots, _skein_wake_paced_keys, _skein_next_key_wake,
            _skein_take_permits, _skein_lock_key_permit, _skein_narrow_search, _skein_update_limit,
            _skein_slots_by_settings, _skein_set_key_settings,
            skein_settings_of_key(TEXT, TEXT, REGCLASS);
        DROP FUNCTION _skein_prepare_search, _skein_prepare_slots, _skein_serve_waits,
            _skein_admit_jobs, _skein_choose_jobs, _skein_end_search, _skein_pause_of_search;
        DROP TYPE skein_search;
    END IF;
    FOR prefix IN SELECT substr(name, 11) FROM unnest(modules) AS name WHERE name ~ '^transport '
    LOOP
        EXECUTE format('DROP FUNCTION _skein_%1$scorrect_blocks, _skein_%1$scorrect_parks,'
            ' _skein_%1$snote_time, _skein_%1$snote_jump;'
            ' ALTER TABLE %1$stransport_groups DROP true_start', prefix);
    END LOOP;
END $$;

-- Removes the tables and columns that are gone.
DO $$
DECLARE
    modules CONSTANT TEXT[] := ARRAY(SELECT name FROM skein_parts WHERE version <= 100);
    prefix TEXT;
BEGIN
    IF 'queues' = ANY (modules) THEN
        -- Jobs get other positions, which the watermarks may not cover.
        DROP INDEX IF EXISTS skein_jobs_ready, skein_jobs_limited;
        IF to_regclass('skein_watermarks') IS NOT NULL THEN
            DELETE FROM skein_watermarks WHERE list LIKE 'queue %';
        END IF;
        ALTER TABLE skein_jobs
            DROP IF EXISTS delayed_at, DROP IF EXISTS true_start, DROP IF EXISTS checkpoint_step;
        ALTER TABLE skein_job_limits DROP IF EXISTS wakes_at;
        ALTER TABLE IF EXISTS skein_key_settings DROP IF EXISTS empty_second,
            DROP spacing, DROP permits, DROP per, DROP burst, DROP arrival;
        ALTER TABLE IF EXISTS skein_queue_settings DROP spacing,
            ADD spacing BIGINT GENERATED ALWAYS AS (CASE WHEN permits > 0
                THEN least((per - 1) / permits + 1, 3155760000000000000) END) STORED;
    END IF;
    IF 'locks' = ANY (modules) THEN
        ALTER TABLE skein_locks DROP IF EXISTS renewed_at;
    END IF;
    IF 'schedules' = ANY (modules) THEN
        ALTER TABLE skein_schedules DROP IF EXISTS provisional_at, DROP IF EXISTS true_next_at;
    END IF;
    FOR prefix IN SELECT substr(name, 11) FROM unnest(modules) AS name WHERE name ~ '^transport '
    LOOP
        EXECUTE format('DROP TABLE IF EXISTS %I', 'skein_' || prefix || 'clock');
    END LOOP;
END $$;
