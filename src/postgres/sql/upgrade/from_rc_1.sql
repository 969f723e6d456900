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
            _skein_limit_wait, _skein_first_request, _skein_change, _skein_enqueue_keyed;
        ALTER TABLE skein_jobs DROP delayed_at, DROP true_start;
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
