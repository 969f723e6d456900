-- What a producer does in the SQL interface, which examples/sql/README.md describes. These functions check
-- their arguments, and leave all rules to the functions that C++ calls.

-- The options that a job has in common with the jobs of a schedule.
CREATE OR REPLACE FUNCTION skein_job_options(options JSONB, OUT priority BIGINT, OUT max_attempts BIGINT,
    OUT lifetime DOUBLE PRECISION, OUT headers TEXT, OUT unique_key TEXT, OUT is_unique_running BOOLEAN,
    OUT unique_period DOUBLE PRECISION, OUT on_conflict TEXT, OUT limit_key TEXT, OUT slots BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    replaces_payload CONSTANT BOOLEAN := skein_flag_option(options, 'unique_replaces_payload');
    moves_due_time CONSTANT BOOLEAN := skein_flag_option(options, 'unique_moves_due_time');
BEGIN
    PERFORM skein_require_with(options, 'unique_key', '{unique_holds_while_running, unique_period_s,
            unique_replaces_payload, unique_moves_due_time, unique_max_wait_s}'),
        skein_require_with(options, 'concurrency_key', '{concurrency_limit}');
    priority := coalesce(skein_number_option(options, 'priority'), 0);
    max_attempts := coalesce(skein_number_option(options, 'max_attempts', 1), 3);
    lifetime := skein_seconds_option(options, 'expires_s');
    headers := skein_stored_headers(options -> 'headers');
    unique_key := skein_name_option(options, 'unique_key');
    is_unique_running := skein_flag_option(options, 'unique_holds_while_running');
    unique_period := skein_seconds_option(options, 'unique_period_s', 'more than zero');
    on_conflict := CASE WHEN replaces_payload AND moves_due_time THEN 'replace_and_move'
        WHEN replaces_payload THEN 'replace_payload'
        WHEN moves_due_time THEN 'move_due_time' ELSE 'skip' END;
    limit_key := skein_name_option(options, 'concurrency_key');
    slots := coalesce(skein_number_option(options, 'concurrency_limit', 1), 1);
END $$;

-- Enqueues payloads that have been checked, all with the same options.
CREATE OR REPLACE FUNCTION skein_enqueue_checked(queue TEXT, payloads TEXT[], options TEXT)
RETURNS TABLE (id BIGINT, outcome TEXT) LANGUAGE plpgsql AS $$
DECLARE
    stored_queue CONSTANT TEXT := skein_required_name('queue', queue);
    given CONSTANT JSONB := skein_checked_options(options, '{run_at, delay_s, priority, max_attempts, expires_s,
        unique_key, unique_holds_while_running, unique_period_s, unique_replaces_payload,
        unique_moves_due_time, unique_max_wait_s, concurrency_key,
        concurrency_limit, headers, after, even_if_failed}');
    job CONSTANT RECORD := skein_job_options(given);
    run_at CONSTANT DOUBLE PRECISION := skein_seconds_option(given, 'run_at');
    max_wait CONSTANT DOUBLE PRECISION := skein_seconds_option(given, 'unique_max_wait_s', 'more than zero');
    size CONSTANT INTEGER[] := ARRAY[cardinality(payloads)];
    job_numbers BIGINT[];
    dependencies BIGINT[];
BEGIN
    PERFORM skein_refuse_together(given, 'run_at', 'delay_s');
    IF max_wait IS NOT NULL AND job.on_conflict NOT LIKE '%move%' THEN
        PERFORM skein_refuse('unique_moves_due_time', 'false', 'with unique_max_wait_s, only true');
    END IF;
    SELECT array_agg(n ORDER BY n, d.id), array_agg(d.id ORDER BY n, d.id) INTO job_numbers, dependencies
    FROM generate_series(1, size[1]) AS n, (SELECT DISTINCT skein_whole_number('after', element::numeric) AS id
        FROM unnest(skein_array_option(given, 'after', 'number')) AS element) AS d;
    FOR id, outcome IN SELECT added.id, added.outcome FROM skein_enqueue_batch(clock => NULL,
        queues => array_fill(stored_queue, size), payloads => payloads,
        priorities => array_fill(job.priority, size), all_max_attempts => array_fill(job.max_attempts, size),
        all_headers => array_fill(job.headers, size), run_ats => array_fill(ceil(run_at)::bigint, size),
        exact_run_ats => array_fill(CASE WHEN abs(run_at) < 4e12 THEN (run_at * 1e6)::bigint END, size),
        delays => '{}', exact_delays => array_fill(skein_seconds_option(given, 'delay_s'), size),
        lifetimes => '{}', exact_lifetimes => array_fill(job.lifetime, size),
        unique_keys => array_fill(job.unique_key, size), are_unique_running => array_fill(job.is_unique_running, size),
        unique_periods => '{}', exact_unique_periods => array_fill(job.unique_period, size),
        on_conflicts => array_fill(job.on_conflict, size), max_waits => array_fill(max_wait, size),
        limit_keys => array_fill(job.limit_key, size), limits => array_fill(job.slots, size),
        after_numbers => job_numbers, after_ids => dependencies,
        even_if_faileds => array_fill(skein_flag_option(given, 'even_if_failed'), size)) AS added
    LOOP
        IF outcome = 'unknown' THEN
            PERFORM skein_refuse('after', id::text, 'the id of a committed job, or of a job of this transaction,');
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Without a form for each type of `options`, a call would be ambiguous with the one that has a `priority`.
CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT job.id FROM skein_enqueue_checked(queue,
        ARRAY[skein_checked_payload('payload', skein_required('payload', payload::text))],
        options) AS job);
END $$;

CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options JSON,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options JSONB,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

-- The form without options, or with named arguments in their place.
CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, priority BIGINT = 0,
    delay INTERVAL = NULL, run_at TIMESTAMPTZ = NULL, max_attempts BIGINT = 3,
    expires_in INTERVAL = NULL, headers ANYCOMPATIBLE = NULL, unique_key TEXT = NULL,
    unique_holds_while_running BOOLEAN = NULL, unique_period INTERVAL = NULL,
    unique_replaces_payload BOOLEAN = NULL, concurrency_key TEXT = NULL,
    concurrency_limit BIGINT = NULL, unique_max_wait INTERVAL = NULL,
    unique_moves_due_time BOOLEAN = NULL, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_payload CONSTANT TEXT := skein_checked_payload('payload', skein_required('payload', payload::text));
    given_headers CONSTANT JSONB := skein_parsed_json('headers', headers::text);
BEGIN
    priority := skein_required('priority', priority);
    max_attempts := skein_checked_number('max_attempts', max_attempts, 1);
    IF num_nonnulls(delay, run_at, expires_in, unique_key, unique_holds_while_running,
        unique_period, unique_replaces_payload, unique_moves_due_time, unique_max_wait,
        concurrency_key, concurrency_limit) = 0
    THEN
        RETURN skein_enqueue_plain(NULL, skein_required_name('queue', queue), stored_payload, priority,
            max_attempts, skein_stored_headers(given_headers));
    END IF;
    RETURN (SELECT job.id FROM skein_enqueue_checked(queue, ARRAY[stored_payload], json_build_object(
        'priority', priority, 'max_attempts', max_attempts, 'headers', given_headers,
        'delay_s', extract(epoch FROM delay), 'run_at', extract(epoch FROM run_at),
        'expires_s', extract(epoch FROM expires_in), 'unique_key', unique_key,
        'unique_holds_while_running', nullif(unique_holds_while_running, false),
        'unique_replaces_payload', nullif(unique_replaces_payload, false),
        'unique_moves_due_time', nullif(unique_moves_due_time, false),
        'unique_period_s', extract(epoch FROM unique_period), 'unique_max_wait_s', extract(epoch FROM unique_max_wait),
        'concurrency_key', concurrency_key, 'concurrency_limit', concurrency_limit)::text) AS job);
END $$;

CREATE OR REPLACE FUNCTION skein_enqueue_many(queue TEXT, payloads ANYCOMPATIBLE,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, outcome TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    IF skein_checked_payload('payloads', skein_required('payloads', payloads::text)) !~ E'^\\s*\\[' THEN
        PERFORM skein_refuse('payloads', payloads::text, 'a JSON array');
    END IF;
    RETURN QUERY SELECT * FROM skein_enqueue_checked(queue,
        ARRAY(SELECT skein_escaped(json_array_elements(payloads::text::json)::text)), options::text);
END $$;

CREATE OR REPLACE FUNCTION skein_cancel_job(id BIGINT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    job_id CONSTANT BIGINT := skein_required('id', id);
BEGIN
    RETURN EXISTS (SELECT FROM skein_jobs j, skein_cancel(j.queue, ARRAY[j.id], skein_instant(NULL))
        WHERE j.id = job_id);
END $$;

CREATE OR REPLACE FUNCTION skein_signal(name TEXT, value ANYCOMPATIBLE = 'null',
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := skein_checked_options(options::text, '{ttl_s}');
BEGIN
    IF name = '' THEN
        PERFORM skein_refuse('name', 'an empty string', 'a length of 1 to 1000 bytes');
    END IF;
    RETURN skein_send_signal(NULL, skein_required_name('name', name),
        skein_checked_payload('value', skein_required('value', value::text)),
        coalesce(skein_ttl_option(given, 'ttl_s'), 0));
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
