-- The upgrade from 1.0.0-rc.1, whose modules have the version 100. It runs after upgrade/checks.sql
-- has locked all tables.
--
-- The files in tables/ and functions/ run afterwards, and create every table, index and function
-- that is missing. So this file has only what they cannot do. No statement has an effect on a
-- schema that is empty or current.

-- Refuses what this version cannot continue, and says what to do.
DO $$
DECLARE
    advice TEXT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version = 100) THEN
        RETURN;
    END IF;
    SELECT format('keys no longer have stored rates; pace their jobs with skein::throttled, and'
        ' first run `skein configure %L --concurrency-key %L --rate none` with skein 1.0.0-rc.1,'
        ' and likewise for any other such key', queue, key)
    FROM skein_key_settings WHERE permits IS NOT NULL
    UNION ALL
    SELECT format('a burst must be saved up within 100,000 years; first run `skein configure %L'
        ' --burst COUNT` with skein 1.0.0-rc.1 and a lower count', queue)
    FROM skein_queue_settings
    WHERE burst > 1 AND burst > 3155760000000000000 / ((per - 1) / permits + 1)
    UNION ALL
    SELECT format('a wrong clock has restarted delays in the queue %L; set the clock, and first let'
        ' a worker claim from that queue with skein 1.0.0-rc.1', queue)
    FROM skein_jobs WHERE state = _skein_scheduled() AND true_start IS NOT NULL
        AND delayed_at < _skein_earliest_true_time() * 1000000
    UNION ALL
    SELECT format('a job can no longer have both steps and a checkpoint; with skein 1.0.0-rc.1,'
        ' first let these jobs end, or cancel them: %s%s',
        array_to_string((array_agg(id ORDER BY id))[:100], ', '),
        CASE WHEN count(*) > 100 THEN ' and others' END)
    FROM skein_jobs WHERE state < _skein_finished() AND has_begun AND checkpoint IS NOT NULL
    HAVING count(*) > 0
    LIMIT 1 INTO advice;
    IF FOUND THEN
        RAISE 'cannot upgrade: %', advice;
    END IF;
END $$;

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

-- Removes what is gone, and the functions that have other parameters or results now.
DO $$
DECLARE
    modules CONSTANT TEXT[] := ARRAY(SELECT name FROM skein_parts WHERE version = 100);
    prefix TEXT;
BEGIN
    IF 'common' = ANY (modules) THEN
        DROP FUNCTION _skein_corrected_start, _skein_renewed_claim_time;
    END IF;
    IF 'queues' = ANY (modules) THEN
        DROP FUNCTION _skein_restart_future_leases, _skein_restart_lifetimes, _skein_correct_delays,
            _skein_restart_delays, _skein_sweep_for_search, _skein_is_kept, _skein_due_time,
            _skein_limit_wait, _skein_first_request, _skein_change, _skein_enqueue_keyed,
            _skein_restart_workflow;
        ALTER TABLE skein_jobs DROP delayed_at, DROP true_start, DROP checkpoint_step;

        -- The jobs that have begun get other positions, which the watermarks may not cover.
        DROP INDEX skein_jobs_ready, skein_jobs_limited, skein_jobs_begun, skein_jobs_begun_by_key;
        DELETE FROM skein_watermarks WHERE list LIKE 'queue %';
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
        ALTER TABLE skein_job_limits DROP wakes_at;
        ALTER TABLE skein_key_settings
            DROP empty_second, DROP spacing, DROP permits, DROP per, DROP burst, DROP arrival;
        ALTER TABLE skein_queue_settings DROP spacing,
            ADD spacing BIGINT GENERATED ALWAYS AS (CASE WHEN permits > 0
                THEN least((per - 1) / permits + 1, 3155760000000000000) END) STORED;
    END IF;
    IF 'locks' = ANY (modules) THEN
        ALTER TABLE skein_locks DROP renewed_at;
    END IF;
    IF 'schedules' = ANY (modules) THEN
        ALTER TABLE skein_schedules DROP provisional_at, DROP true_next_at;
    END IF;
    FOR prefix IN SELECT substr(name, 11) FROM unnest(modules) AS name WHERE name ~ '^transport '
    LOOP
        EXECUTE format('DROP FUNCTION _skein_%1$scorrect_blocks, _skein_%1$scorrect_parks,'
            ' _skein_%1$snote_time, _skein_%1$snote_jump; DROP TABLE skein_%1$sclock;'
            ' ALTER TABLE %1$stransport_groups DROP true_start', prefix);
    END LOOP;
END $$;
