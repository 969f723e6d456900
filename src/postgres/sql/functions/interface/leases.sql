-- What a worker does in the SQL interface: it claims jobs, extends their leases, and ends them.

-- The length of a lease in whole seconds, which is the only option of its functions.
CREATE OR REPLACE FUNCTION skein_visibility_of(options TEXT) RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    given CONSTANT JSONB := skein_checked_options(options, '{visibility_s}');
BEGIN
    RETURN coalesce(ceil(skein_seconds_option(given, 'visibility_s', 'zero or more')), 300);
END $$;

CREATE OR REPLACE FUNCTION skein_claim(queue TEXT, worker TEXT, max_count BIGINT = 1,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, payload TEXT, claim_number BIGINT, max_claims BIGINT, headers TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    is_job BOOLEAN;
    pause DOUBLE PRECISION;
BEGIN
    PERFORM skein_require_read_committed();
    FOR is_job, pause, id, payload, claim_number, max_claims, headers IN
        SELECT job.number > 0, job.pause, job.id, skein_unescaped(job.payload), job.attempts, job.max_attempts,
            skein_unescaped(job.headers)
        FROM skein_claim_jobs(NULL, ARRAY[skein_required_name('queue', queue)],
            ARRAY[skein_visibility_of(options::text)], array_fill(skein_escaped(skein_required('worker', worker)),
                ARRAY[skein_checked_number('max_count', max_count, 1, 1000)::integer]), '{}') AS job
    LOOP
        CONTINUE WHEN NOT is_job;
        RETURN NEXT;
    END LOOP;
    PERFORM skein_note_next_claim(CASE WHEN is_job THEN 0 ELSE pause END);
END $$;

-- Calls `skein_finish` for one job. Both results are NULL if the fence is stale.
CREATE OR REPLACE FUNCTION skein_finish_one(id BIGINT, worker TEXT, claim_number BIGINT, action TEXT,
    seconds DOUBLE PRECISION = NULL, error TEXT = NULL, delay DOUBLE PRECISION = NULL,
    max_delay DOUBLE PRECISION = NULL, retention DOUBLE PRECISION = NULL, result TEXT = NULL,
    result_ttl DOUBLE PRECISION = NULL, OUT is_dead BOOLEAN, OUT is_stopping BOOLEAN)
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    SELECT f.is_dead, f.is_stopping INTO is_dead, is_stopping
    FROM skein_finish(NULL, ARRAY[skein_required('id', id)],
        ARRAY[skein_escaped(skein_required('worker', worker))],
        ARRAY[skein_required('claim_number', claim_number)], ARRAY[action], ARRAY[ceil(seconds)::bigint],
        ARRAY[coalesce(skein_storable_error(error), '')], ARRAY[delay], ARRAY[max_delay],
        ARRAY[CASE WHEN max_delay IS NOT NULL THEN random() END], ARRAY[ceil(retention)::bigint],
        ARRAY[result], ARRAY[ceil(result_ttl)::bigint], '{}', '{}') AS f;
END $$;

CREATE OR REPLACE FUNCTION skein_extend(id BIGINT, worker TEXT, claim_number BIGINT,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN CASE (skein_finish_one(id, worker, claim_number, 'extend',
            seconds => skein_visibility_of(options::text))).is_stopping
        WHEN true THEN 'stop_requested' WHEN false THEN 'extended' ELSE 'stale' END;
END $$;

CREATE OR REPLACE FUNCTION skein_ack(id BIGINT, worker TEXT, claim_number BIGINT,
    result ANYCOMPATIBLE = NULL, options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := skein_checked_options(options::text, '{result_ttl_s,keep_finished_s}');
BEGIN
    RETURN (skein_finish_one(id, worker, claim_number, 'ack',
        retention => skein_seconds_option(given, 'keep_finished_s', 'more than zero'),
        result => skein_checked_payload('result', result::text),
        result_ttl => skein_ttl_option(given, 'result_ttl_s'))).is_dead IS NOT NULL;
END $$;

CREATE OR REPLACE FUNCTION skein_retry(id BIGINT, worker TEXT, claim_number BIGINT, error TEXT = '',
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := skein_checked_options(options::text, '{delay_s}');
    delay CONSTANT DOUBLE PRECISION := skein_seconds_option(given, 'delay_s');
    -- The defaults of `skein::backoff`, in seconds.
    initial_backoff CONSTANT INTEGER := 5;
    max_backoff CONSTANT INTEGER := 3600;
BEGIN
    RETURN CASE (skein_finish_one(id, worker, claim_number, 'retry', error => error,
            delay => coalesce(delay, initial_backoff),
            max_delay => CASE WHEN delay IS NULL THEN max_backoff END)).is_dead
        WHEN true THEN 'dead' WHEN false THEN 'waiting' ELSE 'stale' END;
END $$;

CREATE OR REPLACE FUNCTION skein_fail(id BIGINT, worker TEXT, claim_number BIGINT, error TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, claim_number, 'fail',
        error => skein_required('error', error))).is_dead IS NOT NULL;
END $$;

CREATE OR REPLACE FUNCTION skein_release(id BIGINT, worker TEXT, claim_number BIGINT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, claim_number, 'release')).is_dead IS NOT NULL;
END $$;

CREATE OR REPLACE FUNCTION skein_snooze(id BIGINT, worker TEXT, claim_number BIGINT,
    options ANYCOMPATIBLE, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := skein_checked_options(options::text, '{delay_s}');
BEGIN
    RETURN (skein_finish_one(id, worker, claim_number, 'snooze',
        delay => coalesce(skein_seconds_option(given, 'delay_s'), 0))).is_dead IS NOT NULL;
END $$;
