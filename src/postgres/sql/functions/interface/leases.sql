-- What a worker does in the SQL interface: it claims jobs, extends their leases, and ends them.

-- The length of a lease in whole seconds, which is the only option of its functions.
CREATE OR REPLACE FUNCTION _skein_visibility_of(options TEXT) RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options, '{visibility_s}');
BEGIN
    RETURN coalesce(ceil(_skein_seconds_option(given, 'visibility_s', 'zero or more')), 300);
END $$;

CREATE OR REPLACE FUNCTION skein_claim(queue TEXT, worker TEXT, max_count BIGINT = 1,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, payload TEXT, claim_number BIGINT, max_claims BIGINT, headers TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_memoize = off SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    pause DOUBLE PRECISION;
BEGIN
    PERFORM _skein_require_read_committed();
    FOR pause, id, payload, claim_number, max_claims, headers IN
        SELECT job.pause, job.id, _skein_unescaped(job.payload), job.attempts,
            job.max_attempts, _skein_unescaped(job.headers)
        FROM _skein_claim_jobs(NULL, ARRAY[_skein_required_name('queue', queue)],
            ARRAY[_skein_visibility_of(options::text)], '{1}', ARRAY[max_count],
            array_fill(_skein_escaped(_skein_required('worker', worker)),
                ARRAY[_skein_checked_number('max_count', max_count, 1, 1000)::integer])) AS job
    LOOP
        CONTINUE WHEN id IS NULL;
        RETURN NEXT;
    END LOOP;
    PERFORM _skein_note_next_claim(pause);
END $$;

COMMENT ON FUNCTION skein_claim(TEXT, TEXT, BIGINT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: leases jobs that are due. Commit before you work on them.';

-- Calls `_skein_finish` for one job. Both results are NULL if the fence is stale.
CREATE OR REPLACE FUNCTION _skein_finish_one(job_id BIGINT, worker TEXT, claim_number BIGINT,
    action TEXT, seconds DOUBLE PRECISION = NULL, error TEXT = NULL, delay DOUBLE PRECISION = NULL,
    max_delay DOUBLE PRECISION = NULL, result TEXT = NULL,
    result_ttl DOUBLE PRECISION = NULL, OUT is_dead BOOLEAN, OUT is_stopping BOOLEAN)
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    queue_name CONSTANT TEXT := (SELECT j.queue FROM skein_jobs j WHERE j.id = job_id);
BEGIN
    SELECT f.is_dead, f.is_stopping INTO is_dead, is_stopping
    FROM _skein_finish(NULL, ARRAY[_skein_required('id', job_id)],
        ARRAY[_skein_escaped(_skein_required('worker', worker))],
        ARRAY[_skein_required('claim_number', claim_number)], ARRAY[action],
        ARRAY[ceil(seconds)::bigint],
        ARRAY[coalesce(_skein_storable_error(error), '')], ARRAY[delay], ARRAY[max_delay],
        ARRAY[CASE WHEN max_delay IS NOT NULL THEN random() END], ARRAY[queue_name],
        ARRAY[result], ARRAY[ceil(result_ttl)::bigint], '{}', '{}') AS f;
    IF FOUND AND action <> 'extend' THEN
        PERFORM _skein_wake('jobs of ' || queue_name);
    END IF;
END $$;

CREATE OR REPLACE FUNCTION skein_extend(id BIGINT, worker TEXT, claim_number BIGINT,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN CASE (_skein_finish_one(id, worker, claim_number, 'extend',
            seconds => _skein_visibility_of(options::text))).is_stopping
        WHEN true THEN 'stop_requested' WHEN false THEN 'extended' ELSE 'stale' END;
END $$;

COMMENT ON FUNCTION skein_extend(BIGINT, TEXT, BIGINT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: extends the lease of a claimed job; extended, stop_requested or stale.';

CREATE OR REPLACE FUNCTION skein_ack(id BIGINT, worker TEXT, claim_number BIGINT,
    result ANYCOMPATIBLE = NULL, options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{result_ttl_s}');
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'ack',
        result => _skein_checked_payload('result', result::text),
        result_ttl => _skein_ttl_option(given, 'result_ttl_s'))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_ack(BIGINT, TEXT, BIGINT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: finishes a claimed job; false if the fence is stale.';

CREATE OR REPLACE FUNCTION skein_retry(id BIGINT, worker TEXT, claim_number BIGINT, error TEXT = '',
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{delay_s}');
    delay CONSTANT DOUBLE PRECISION := _skein_seconds_option(given, 'delay_s');
    -- The defaults of `skein::backoff`, in seconds.
    initial_backoff CONSTANT INTEGER := 5;
    max_backoff CONSTANT INTEGER := 3600;
BEGIN
    RETURN CASE (_skein_finish_one(id, worker, claim_number, 'retry', error => error,
            delay => coalesce(delay, initial_backoff),
            max_delay => CASE WHEN delay IS NULL THEN max_backoff END)).is_dead
        WHEN true THEN 'dead' WHEN false THEN 'waiting' ELSE 'stale' END;
END $$;

COMMENT ON FUNCTION skein_retry(BIGINT, TEXT, BIGINT, TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: ends a failed attempt; waiting, dead or stale.';

CREATE OR REPLACE FUNCTION skein_fail(id BIGINT, worker TEXT, claim_number BIGINT, error TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'fail',
        error => _skein_required('error', error))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_fail(BIGINT, TEXT, BIGINT, TEXT, REGCLASS) IS
    'Public: makes a claimed job a dead letter; false if the fence is stale.';

CREATE OR REPLACE FUNCTION skein_release(id BIGINT, worker TEXT, claim_number BIGINT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'release')).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_release(BIGINT, TEXT, BIGINT, REGCLASS) IS
    'Public: gives a claimed job back, without using an attempt.';

CREATE OR REPLACE FUNCTION skein_snooze(id BIGINT, worker TEXT, claim_number BIGINT,
    options ANYCOMPATIBLE, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{delay_s}');
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'snooze',
        delay => coalesce(_skein_seconds_option(given, 'delay_s'), 0))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_snooze(BIGINT, TEXT, BIGINT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: postpones a claimed job, without using an attempt.';
