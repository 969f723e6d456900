-- What a producer does in the SQL interface, which examples/reference/sql.md describes. These
-- functions check their arguments, and leave all rules to the functions that C++ calls.

-- The options that a job has in common with the jobs of a schedule.
CREATE OR REPLACE FUNCTION _skein_job_options(options JSONB, OUT priority BIGINT,
    OUT max_attempts BIGINT, OUT lifetime DOUBLE PRECISION, OUT headers TEXT, OUT unique_key TEXT,
    OUT is_unique_running BOOLEAN, OUT unique_period DOUBLE PRECISION, OUT on_conflict TEXT,
    OUT limit_key TEXT, OUT slots BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    replaces_payload CONSTANT BOOLEAN := _skein_flag_option(options, 'unique_replaces_payload');
    moves_due_time CONSTANT BOOLEAN := _skein_flag_option(options, 'unique_moves_due_time');
BEGIN
    PERFORM _skein_require_with(options, 'unique_key', '{unique_holds_while_running,
            unique_period_s, unique_replaces_payload, unique_moves_due_time, unique_max_wait_s}'),
        _skein_require_with(options, 'concurrency_key', '{concurrency_limit}');
    priority := coalesce(_skein_number_option(options, 'priority'), 0);
    max_attempts := coalesce(_skein_number_option(options, 'max_attempts', 1), 10);
    lifetime := _skein_seconds_option(options, 'expires_s');
    headers := _skein_stored_headers(options -> 'headers');
    unique_key := _skein_name_option(options, 'unique_key');
    is_unique_running := _skein_flag_option(options, 'unique_holds_while_running');
    unique_period := _skein_seconds_option(options, 'unique_period_s', 'more than zero');
    on_conflict := CASE WHEN replaces_payload AND moves_due_time THEN 'replace_and_move'
        WHEN replaces_payload THEN 'replace_payload'
        WHEN moves_due_time THEN 'move_due_time' ELSE 'skip' END;
    limit_key := _skein_name_option(options, 'concurrency_key');
    slots := coalesce(_skein_number_option(options, 'concurrency_limit', 1), 1);
END $$;

-- The options of an enqueue that `_skein_job_options` does not read. `given` has all options.
CREATE OR REPLACE FUNCTION _skein_enqueue_options(options TEXT, OUT given JSONB,
    OUT run_at DOUBLE PRECISION, OUT delay DOUBLE PRECISION, OUT max_wait DOUBLE PRECISION,
    OUT after_ids BIGINT[], OUT even_if_failed BOOLEAN)
LANGUAGE plpgsql AS $$
BEGIN
    given := _skein_checked_options(options,
        '{run_at, delay_s, priority, max_attempts, expires_s, unique_key,
        unique_holds_while_running, unique_period_s, unique_replaces_payload, unique_moves_due_time,
        unique_max_wait_s, concurrency_key, concurrency_limit, headers, after, even_if_failed}');
    run_at := _skein_seconds_option(given, 'run_at');
    delay := _skein_seconds_option(given, 'delay_s');
    PERFORM _skein_refuse_together(given, 'run_at', 'delay_s');
    max_wait := _skein_seconds_option(given, 'unique_max_wait_s', 'more than zero');
    IF max_wait IS NOT NULL AND given ->> 'unique_key' IS NOT NULL
        AND NOT _skein_flag_option(given, 'unique_moves_due_time')
    THEN
        PERFORM _skein_refuse('unique_moves_due_time', 'false',
            'with unique_max_wait_s, only true');
    END IF;
    after_ids := ARRAY(SELECT DISTINCT _skein_whole_number('after', element::numeric)
        FROM unnest(_skein_array_option(given, 'after', 'number')) AS element);
    even_if_failed := _skein_flag_option(given, 'even_if_failed');
END $$;

-- Enqueues payloads that have been checked. `all_options` has one element for each, or one for all.
CREATE OR REPLACE FUNCTION _skein_enqueue_checked(queue TEXT, payloads TEXT[],
    VARIADIC all_options TEXT[])
RETURNS TABLE (id BIGINT, outcome TEXT) LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET jit = off AS $$
DECLARE
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    FOR id, outcome IN WITH jobs AS (
        SELECT generate_series(n, n + cardinality(payloads) - cardinality(all_options)) AS number,
            own.run_at, own.delay, own.max_wait, own.after_ids, own.even_if_failed, common.*
        FROM unnest(all_options) WITH ORDINALITY AS o (options, n),
            _skein_enqueue_options(options) AS own, _skein_job_options(own.given) AS common
    ), dependencies AS (
        SELECT number, unnest(after_ids) AS after_id FROM jobs
    )
    SELECT (added).id, (added).outcome FROM (SELECT _skein_enqueue_batch(clock => NULL,
        queues => array_agg(stored_queue), payloads => payloads, priorities => array_agg(priority),
        all_max_attempts => array_agg(max_attempts), all_headers => array_agg(headers),
        run_ats => array_agg(ceil(run_at)::bigint),
        exact_run_ats => array_agg(CASE WHEN abs(run_at) < 4e12 THEN (run_at * 1e6)::bigint END),
        delays => '{}', exact_delays => array_agg(delay),
        lifetimes => '{}', exact_lifetimes => array_agg(lifetime),
        unique_keys => array_agg(unique_key), are_unique_running => array_agg(is_unique_running),
        unique_periods => '{}', exact_unique_periods => array_agg(unique_period),
        on_conflicts => array_agg(on_conflict), max_waits => array_agg(max_wait),
        limit_keys => array_agg(limit_key), limits => array_agg(slots),
        after_numbers => (SELECT array_agg(d.number) FROM dependencies d),
        after_ids => (SELECT array_agg(d.after_id) FROM dependencies d),
        even_if_faileds => array_agg(even_if_failed)) AS added
        FROM jobs HAVING count(*) > 0) AS batch
    LOOP
        IF outcome = 'unknown' THEN
            PERFORM _skein_refuse('after', id::text,
                'the id of a committed job, or of a job of this transaction,');
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Without a form for each type of `options`, a call would be ambiguous with the one that has a
-- `priority`.
CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT job.id FROM _skein_enqueue_checked(queue,
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        options) AS job);
END $$;

COMMENT ON FUNCTION skein_enqueue(TEXT, ANYCOMPATIBLE, TEXT, REGCLASS) IS
    'Public: adds a job, and returns its id.';

CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options JSON,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

COMMENT ON FUNCTION skein_enqueue(TEXT, ANYCOMPATIBLE, JSON, REGCLASS) IS
    'Public: adds a job, and returns its id.';

CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, options JSONB,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

COMMENT ON FUNCTION skein_enqueue(TEXT, ANYCOMPATIBLE, JSONB, REGCLASS) IS
    'Public: adds a job, and returns its id.';

-- The form without options, or with named arguments in their place.
CREATE OR REPLACE FUNCTION skein_enqueue(queue TEXT, payload ANYCOMPATIBLE, priority BIGINT = 0,
    delay INTERVAL = NULL, run_at TIMESTAMPTZ = NULL, max_attempts BIGINT = 10,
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
    stored_payload CONSTANT TEXT :=
        _skein_checked_payload('payload', _skein_required('payload', payload::text));
    given_headers CONSTANT JSONB := _skein_parsed_json('headers', headers::text);
BEGIN
    priority := _skein_required('priority', priority);
    max_attempts := _skein_checked_number('max_attempts', max_attempts, 1);
    IF num_nonnulls(delay, run_at, expires_in, unique_key, unique_holds_while_running,
        unique_period, unique_replaces_payload, unique_moves_due_time, unique_max_wait,
        concurrency_key, concurrency_limit) = 0
    THEN
        RETURN (_skein_enqueue_plain(NULL, _skein_required_name('queue', queue), stored_payload,
            priority, max_attempts, _skein_stored_headers(given_headers))).id;
    END IF;
    RETURN (SELECT job.id
        FROM _skein_enqueue_checked(queue, ARRAY[stored_payload], json_build_object(
            'priority', priority, 'max_attempts', max_attempts, 'headers', given_headers,
            'delay_s', extract(epoch FROM delay), 'run_at', extract(epoch FROM run_at),
            'expires_s', extract(epoch FROM expires_in), 'unique_key', unique_key,
            'unique_holds_while_running', nullif(unique_holds_while_running, false),
            'unique_replaces_payload', nullif(unique_replaces_payload, false),
            'unique_moves_due_time', nullif(unique_moves_due_time, false),
            'unique_period_s', extract(epoch FROM unique_period), 'unique_max_wait_s',
            extract(epoch FROM unique_max_wait), 'concurrency_key', concurrency_key,
            'concurrency_limit', concurrency_limit)::text) AS job);
END $$;

COMMENT ON FUNCTION skein_enqueue(TEXT, ANYCOMPATIBLE, BIGINT, INTERVAL, TIMESTAMPTZ, BIGINT,
    INTERVAL, ANYCOMPATIBLE, TEXT, BOOLEAN, INTERVAL, BOOLEAN, TEXT, BIGINT, INTERVAL, BOOLEAN,
    REGCLASS) IS
    'Public: adds a job, and returns its id.';

CREATE OR REPLACE FUNCTION skein_enqueue_many(queue TEXT, payloads ANYCOMPATIBLE,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, outcome TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_payloads TEXT[];
    all_options TEXT[] := ARRAY[options::text];
BEGIN
    IF _skein_checked_payload('payloads',
        _skein_required('payloads', payloads::text)) !~ E'^\\s*\\['
    THEN
        PERFORM _skein_refuse('payloads', 'this text', 'a JSON array');
    END IF;
    stored_payloads :=
        ARRAY(SELECT _skein_escaped(json_array_elements(payloads::text::json)::text));
    IF jsonb_typeof(_skein_parsed_json('options', options::text)) = 'array' THEN
        all_options := ARRAY(SELECT json_array_elements(options::text::json)::text);
        IF cardinality(all_options) <> cardinality(stored_payloads) THEN
            PERFORM _skein_refuse('options', options::text,
                'a JSON object, or an array with one for each payload,');
        END IF;
    END IF;
    RETURN QUERY SELECT * FROM _skein_enqueue_checked(queue, stored_payloads, VARIADIC all_options);
END $$;

COMMENT ON FUNCTION skein_enqueue_many(TEXT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: adds all jobs or none, and returns the id and the outcome of each.';

CREATE OR REPLACE FUNCTION skein_cancel_job(id BIGINT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    job_id CONSTANT BIGINT := _skein_required('id', id);
BEGIN
    RETURN EXISTS (
        SELECT FROM skein_jobs j, _skein_cancel(j.queue, ARRAY[j.id], _skein_instant(NULL))
        WHERE j.id = job_id);
END $$;

COMMENT ON FUNCTION skein_cancel_job(BIGINT, REGCLASS) IS
    'Public: removes a live job; false if there is none.';

CREATE OR REPLACE FUNCTION skein_signal(name TEXT, value ANYCOMPATIBLE = 'null',
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{ttl_s}');
BEGIN
    IF name = '' THEN
        PERFORM _skein_refuse('name', 'an empty string', 'a length of 1 to 1000 bytes');
    END IF;
    RETURN _skein_send_signal(NULL, _skein_required_name('name', name),
        _skein_checked_payload('value', _skein_required('value', value::text)),
        CASE WHEN given ->> 'ttl_s' IS NULL THEN _skein_default_signal_ttl()
            ELSE coalesce(_skein_ttl_option(given, 'ttl_s'), 0) END);
END $$;

COMMENT ON FUNCTION skein_signal(TEXT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: sends a signal to workflows; false if one of this name is still kept.';

CREATE OR REPLACE FUNCTION skein_result(id BIGINT, anchor REGCLASS = 'skein_parts',
    OUT outcome TEXT, OUT result TEXT, OUT error TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM _skein_require_read_committed();
    SELECT CASE job.outcome
            WHEN _skein_outcome_finished() THEN 'finished'
            WHEN _skein_outcome_dead() THEN 'dead'
            WHEN _skein_outcome_cancelled() THEN 'cancelled'
            WHEN _skein_outcome_dropped() THEN 'dropped'
            WHEN _skein_outcome_gone() THEN 'gone'
            WHEN _skein_outcome_unknown() THEN 'unknown' END,
        _skein_unescaped(job.result), _skein_unescaped(job.last_error)
    INTO outcome, result, error FROM _skein_find_end(NULL, _skein_required('id', id)) AS job;
END $$;

COMMENT ON FUNCTION skein_result(BIGINT, REGCLASS) IS
    'Public: returns the outcome of a job, with its result or its error.';
