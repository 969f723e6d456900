-- The SQL interface for jobs, which README.md describes. These functions check their arguments, and
-- leave all rules to the functions that C++ calls.

CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload JSON, priority BIGINT = 0,
    delay INTERVAL = NULL, run_at TIMESTAMPTZ = NULL, max_attempts BIGINT = 3,
    expires_in INTERVAL = NULL, headers JSON = NULL, unique_key TEXT = NULL,
    unique_while_running BOOLEAN = NULL, unique_period INTERVAL = NULL, on_conflict TEXT = NULL,
    concurrency_key TEXT = NULL, concurrency_limit BIGINT = NULL, unique_max_wait INTERVAL = NULL,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := skein_checked_name('queue', skein_required('queue', queue));
    stored_payload CONSTANT TEXT := skein_checked_json('payload', skein_required('payload', payload));
    stored_headers CONSTANT TEXT := skein_checked_headers(headers);
BEGIN
    priority := skein_required('priority', priority);
    max_attempts := skein_checked_number('max_attempts', max_attempts, 1);
    IF num_nonnulls(delay, run_at, expires_in, unique_key, unique_while_running, unique_period,
        on_conflict, concurrency_key, concurrency_limit, unique_max_wait) = 0
    THEN
        RETURN skein_enqueue_plain(NULL, stored_queue, stored_payload, priority, max_attempts,
            stored_headers);
    ELSIF num_nonnulls(delay, run_at) = 2 THEN
        PERFORM skein_refuse('run_at', 'a time together with a delay', 'one of the two');
    ELSIF NOT isfinite(run_at) THEN
        PERFORM skein_refuse('run_at', run_at::text, 'a finite time');
    ELSIF on_conflict NOT IN ('skip', 'replace_payload', 'move_due_time', 'replace_and_move') THEN
        PERFORM skein_refuse('on_conflict', on_conflict,
            'skip, replace_payload, move_due_time or replace_and_move');
    ELSIF unique_key IS NULL AND num_nonnulls(unique_while_running, unique_period, on_conflict) > 0 THEN
        PERFORM skein_refuse('unique_key', NULL, 'with the options of a unique key, only a text');
    ELSIF unique_max_wait IS NOT NULL AND coalesce(on_conflict, 'skip') NOT LIKE '%move%' THEN
        PERFORM skein_refuse('on_conflict', on_conflict,
            'with a unique_max_wait, only move_due_time or replace_and_move');
    ELSIF concurrency_key IS NULL AND concurrency_limit IS NOT NULL THEN
        PERFORM skein_refuse('concurrency_key', NULL, 'with a concurrency_limit, only a text');
    END IF;
    RETURN (SELECT job.id FROM skein_enqueue_batch(clock => NULL,
        queues => ARRAY[stored_queue], payloads => ARRAY[stored_payload],
        priorities => ARRAY[priority], all_max_attempts => ARRAY[max_attempts],
        all_headers => ARRAY[stored_headers],
        run_ats => ARRAY[ceil(extract(epoch FROM run_at))::bigint],
        exact_run_ats => ARRAY[CASE WHEN run_at < '100000-01-01'
            THEN (extract(epoch FROM run_at) * 1000000)::bigint END],
        max_waits => ARRAY[skein_checked_length('unique_max_wait', unique_max_wait)],
        delays => '{}', exact_delays => ARRAY[skein_checked_length('delay', delay, false)],
        lifetimes => '{}',
        exact_lifetimes => ARRAY[skein_checked_length('expires_in', expires_in, false)],
        unique_keys => ARRAY[skein_checked_name('unique_key', unique_key)],
        are_unique_running => ARRAY[unique_while_running], unique_periods => '{}',
        exact_unique_periods => ARRAY[skein_checked_length('unique_period', unique_period)],
        on_conflicts => ARRAY[coalesce(on_conflict, 'skip')],
        limit_keys => ARRAY[skein_checked_name('concurrency_key', concurrency_key)],
        limits => ARRAY[skein_checked_number('concurrency_limit', coalesce(concurrency_limit, 1), 1)]
    ) AS job);
END $$;

CREATE OR REPLACE FUNCTION skein_claim(queue TEXT, worker TEXT, max_count BIGINT = 1,
    visibility INTERVAL = '5 minutes', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, payload TEXT, attempt BIGINT, max_attempts BIGINT, headers TEXT,
    leased_until TIMESTAMPTZ)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM skein_require_read_committed();
    RETURN QUERY
    SELECT job.id, skein_unescaped(job.payload), job.attempts, job.max_attempts,
        skein_unescaped(job.headers), to_timestamp(job.leased_until)
    FROM skein_claim_jobs(NULL, ARRAY[skein_checked_name('queue', skein_required('queue', queue))],
        ARRAY[ceil(skein_checked_visibility(visibility))::bigint],
        array_fill(skein_escaped(skein_required('worker', worker)),
            ARRAY[skein_checked_number('max_count', max_count, 1, 1000)::integer]), '{}') AS job
    WHERE job.number > 0;
END $$;

-- Calls `skein_finish` for one job. Both results are NULL if the fence is stale.
CREATE OR REPLACE FUNCTION skein_finish_one(id BIGINT, worker TEXT, attempt BIGINT, action TEXT,
    seconds DOUBLE PRECISION = NULL, error TEXT = NULL, delay DOUBLE PRECISION = NULL,
    max_delay DOUBLE PRECISION = NULL, retention DOUBLE PRECISION = NULL, result TEXT = NULL,
    result_ttl DOUBLE PRECISION = NULL, OUT is_dead BOOLEAN, OUT is_stopping BOOLEAN)
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    SELECT f.is_dead, f.is_stopping INTO is_dead, is_stopping
    FROM skein_finish(NULL, ARRAY[skein_required('id', id)],
        ARRAY[skein_escaped(skein_required('worker', worker))],
        ARRAY[skein_required('attempt', attempt)], ARRAY[action], ARRAY[ceil(seconds)::bigint],
        ARRAY[skein_escaped(left(coalesce(error, ''), 4096))], ARRAY[delay], ARRAY[max_delay],
        ARRAY[CASE WHEN max_delay IS NOT NULL THEN random() END], ARRAY[ceil(retention)::bigint],
        ARRAY[result], ARRAY[ceil(result_ttl)::bigint], '{}', '{}') AS f;
END $$;

CREATE OR REPLACE FUNCTION skein_ack(id BIGINT, worker TEXT, attempt BIGINT, result JSON = NULL,
    result_ttl INTERVAL = '7 days', keep_finished INTERVAL = NULL, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, attempt, 'ack',
        retention => skein_checked_length('keep_finished', keep_finished),
        result => skein_checked_json('result', result),
        result_ttl => skein_checked_length('result_ttl', result_ttl))).is_dead IS NOT NULL;
END $$;

CREATE OR REPLACE FUNCTION skein_retry(id BIGINT, worker TEXT, attempt BIGINT, error TEXT = '',
    delay INTERVAL = NULL, anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    -- The defaults of `skein::backoff`, in seconds.
    initial_backoff CONSTANT INTEGER := 5;
    max_backoff CONSTANT INTEGER := 3600;
BEGIN
    RETURN CASE (skein_finish_one(id, worker, attempt, 'retry', error => error,
            delay => coalesce(skein_checked_length('delay', delay, false), initial_backoff),
            max_delay => CASE WHEN delay IS NULL THEN max_backoff END)).is_dead
        WHEN true THEN 'dead' WHEN false THEN 'waiting' ELSE 'stale' END;
END $$;

CREATE OR REPLACE FUNCTION skein_fail(id BIGINT, worker TEXT, attempt BIGINT, error TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, attempt, 'fail',
        error => skein_required('error', error))).is_dead IS NOT NULL;
END $$;

CREATE OR REPLACE FUNCTION skein_heartbeat(id BIGINT, worker TEXT, attempt BIGINT,
    visibility INTERVAL = '5 minutes', anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN CASE (skein_finish_one(id, worker, attempt, 'extend',
            seconds => skein_checked_visibility(visibility))).is_stopping
        WHEN true THEN 'stop_requested' WHEN false THEN 'extended' ELSE 'stale' END;
END $$;

CREATE OR REPLACE FUNCTION skein_result(id BIGINT, anchor REGCLASS = 'skein_parts',
    OUT outcome TEXT, OUT result TEXT, OUT error TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM skein_require_read_committed();
    SELECT CASE job.outcome
            WHEN skein_outcome_finished() THEN 'finished'
            WHEN skein_outcome_dead() THEN 'dead'
            WHEN skein_outcome_cancelled() THEN 'cancelled'
            WHEN skein_outcome_dropped() THEN 'dropped'
            WHEN skein_outcome_gone() THEN 'gone'
            WHEN skein_outcome_unknown() THEN 'unknown' END,
        skein_unescaped(job.result), skein_unescaped(job.last_error)
    INTO outcome, result, error FROM skein_find_end(NULL, skein_required('id', id)) AS job;
END $$;
