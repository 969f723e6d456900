-- The stored settings of queues and keys in the SQL interface.

CREATE OR REPLACE FUNCTION _skein_rate_options(options JSONB, OUT permits BIGINT, OUT per BIGINT,
    OUT burst BIGINT)
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_require_with(options, 'permits', '{per_s,burst}'),
        _skein_require_with(options, 'per_s', '{permits}');
    permits := _skein_number_option(options, 'permits', 1);
    per := _skein_period_of(_skein_seconds_option(options, 'per_s', 'more than zero'));
    burst := CASE WHEN permits IS NOT NULL
        THEN coalesce(_skein_number_option(options, 'burst', 1), 1) END;
    PERFORM _skein_checked_spacing(permits, per, burst);
END $$;

CREATE OR REPLACE FUNCTION skein_replace_settings(queue TEXT, options ANYCOMPATIBLE,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
    given CONSTANT JSONB := _skein_checked_options(options::text,
        '{concurrency,permits,per_s,burst,key_concurrency,max_jobs,max_bytes,when_full,'
        'max_dead_letters,keep_finished_s,on_death}');
    rate CONSTANT RECORD := _skein_rate_options(given);
    max_jobs CONSTANT BIGINT := _skein_number_option(given, 'max_jobs', 1);
    max_bytes CONSTANT BIGINT := _skein_number_option(given, 'max_bytes', 1);
    when_full CONSTANT TEXT :=
        _skein_choice_option(given, 'when_full', '{wait,refuse,drop_oldest}');
    has_new_capacity BOOLEAN;
BEGIN
    PERFORM _skein_require_read_committed();
    IF when_full <> 'wait' AND max_jobs IS NULL AND max_bytes IS NULL THEN
        PERFORM _skein_refuse('when_full', when_full, 'without max_jobs or max_bytes, only wait');
    END IF;
    -- The capacity comes first, so that the commit locks jobs before keys, as an ack does.
    has_new_capacity := _skein_set_capacity(stored_queue, max_jobs, max_bytes, when_full,
        _skein_number_option(given, 'max_dead_letters', 1));
    WHILE NOT (has_new_capacity AND _skein_can_defer()) OR _skein_commits_at_once() LOOP
        EXIT WHEN NOT _skein_count_earlier_jobs(stored_queue);
    END LOOP;
    RETURN greatest(has_new_capacity, -- unlike OR, it always calls the function
        _skein_set_queue_settings(NULL, stored_queue, _skein_number_option(given, 'concurrency', 1),
            _skein_number_option(given, 'key_concurrency', 1), rate.permits, rate.per, rate.burst,
            ceil(_skein_seconds_option(given, 'keep_finished_s', 'more than zero'))::bigint,
            _skein_name_option(given, 'on_death')));
END $$;

COMMENT ON FUNCTION skein_replace_settings(TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: replaces all settings of a queue.';

CREATE OR REPLACE FUNCTION skein_replace_key_settings(queue TEXT, key TEXT, options ANYCOMPATIBLE,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{concurrency}');
BEGIN
    PERFORM _skein_require_read_committed();
    RETURN _skein_set_key_settings(NULL, _skein_required_name('queue', queue),
        _skein_required_name('key', key), _skein_number_option(given, 'concurrency', 0));
END $$;

COMMENT ON FUNCTION skein_replace_key_settings(TEXT, TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: replaces all settings of a concurrency key.';

CREATE OR REPLACE FUNCTION skein_settings(queue TEXT, anchor REGCLASS = 'skein_parts')
RETURNS TABLE (concurrency BIGINT, permits BIGINT, per_s DOUBLE PRECISION, burst BIGINT,
    key_concurrency BIGINT, max_jobs BIGINT, max_bytes BIGINT, when_full TEXT,
    max_dead_letters BIGINT, keep_finished_s BIGINT, on_death TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    RETURN QUERY
    SELECT s.concurrency, s.permits, s.per / 1e6::float8, s.burst, s.key_concurrency, c.max_jobs,
        c.max_bytes, coalesce(c.when_full, 'wait'), c.max_dead_letters, s.keep_finished,
        _skein_unescaped(s.on_death)
    FROM (SELECT) AS one_row
    LEFT JOIN skein_queue_settings s ON s.queue = stored_queue LEFT JOIN skein_capacities c
        ON c.queue = stored_queue;
END $$;

COMMENT ON FUNCTION skein_settings(TEXT, REGCLASS) IS
    'Public: returns the settings of a queue.';

CREATE OR REPLACE FUNCTION skein_settings_of_key(queue TEXT, key TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (concurrency BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
    stored_key CONSTANT TEXT := _skein_required_name('key', key);
BEGIN
    RETURN QUERY SELECT s.concurrency
    FROM (SELECT) AS one_row LEFT JOIN skein_key_settings s ON s.queue = stored_queue
        AND s.key = stored_key;
END $$;

COMMENT ON FUNCTION skein_settings_of_key(TEXT, TEXT, REGCLASS) IS
    'Public: returns the settings of a concurrency key.';
