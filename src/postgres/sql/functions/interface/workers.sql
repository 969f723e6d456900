-- What the workers of jobs and of messages have in common in the SQL interface: when they claim
-- again, and their reports. backend/worker_registry.cpp reads the JSON of those.

-- Remembers the pause of a claim in the session. NULL means that time alone brings no work soon.
CREATE OR REPLACE FUNCTION _skein_note_next_claim(pause DOUBLE PRECISION)
RETURNS TEXT LANGUAGE sql AS $$
    SELECT set_config('skein.next_claim_at',
        (_skein_instant(NULL) + least(pause, _skein_poll_interval()))::text, false)
$$;

CREATE OR REPLACE FUNCTION skein_next_claim_in(anchor REGCLASS = 'skein_parts')
RETURNS DOUBLE PRECISION LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    due_at CONSTANT DOUBLE PRECISION := nullif(current_setting('skein.next_claim_at', true), '');
BEGIN
    RETURN least(greatest(due_at - _skein_instant(NULL), 0), _skein_poll_interval());
END $$;

COMMENT ON FUNCTION skein_next_claim_in(REGCLASS) IS
    'Public: returns the seconds after which this session should claim again.';

-- What a report adds to the totals, or NULL. The buckets are those of `core::duration_bounds`.
CREATE OR REPLACE FUNCTION _skein_reported_counters(options JSONB)
RETURNS TEXT LANGUAGE plpgsql AS $$
DECLARE
    bounds_in_ms CONSTANT INTEGER[] := '{5,25,100,500,1000,5000,15000,60000,300000,900000,3600000}';
    durations CONSTANT NUMERIC[] := _skein_array_option(options, 'running_s', 'number');
BEGIN
    IF 0 > ANY (durations) OR 1e9 <= ANY (durations) THEN
        PERFORM _skein_refuse('running_s', options ->> 'running_s',
            'an array of seconds, each from 0 to below 1e9,');
    END IF;
    RETURN (SELECT jsonb_object_agg(counter.name, counter.value) FROM (
        SELECT name, _skein_number_option(options, name, 0)
        FROM unnest('{finished,retried,dead}'::text[]) AS name
        UNION ALL
        SELECT 'running_seconds', sum(seconds) FROM unnest(durations) AS seconds
        UNION ALL
        SELECT 'running_' || coalesce(bucket.bound || 'ms', 'longer'), count(*)
        FROM unnest(durations) AS seconds,
            LATERAL (SELECT min(ms) AS bound FROM unnest(bounds_in_ms) AS ms
                WHERE ms >= seconds * 1000) AS bucket
        GROUP BY bucket.bound) AS counter (name, value) WHERE counter.value > 0);
END $$;

-- The names in a report are read as percent-encoded.
CREATE OR REPLACE FUNCTION _skein_reported_name(name TEXT) RETURNS TEXT
LANGUAGE sql AS $$ SELECT _skein_escaped(replace(name, '%', '%25')) $$;

-- The kinds of a report's entries in the history, where the empty one is the total.
CREATE OR REPLACE FUNCTION _skein_reported_kinds(options JSONB, has_work BOOLEAN)
RETURNS TEXT[] LANGUAGE plpgsql AS $$
DECLARE
    kind CONSTANT TEXT := _skein_option(options, 'kind', 'string');
BEGIN
    RETURN CASE WHEN has_work AND octet_length(kind) BETWEEN 1 AND 100
        THEN ARRAY['', _skein_reported_name(kind)]
        WHEN has_work OR _skein_number_option(options, 'busy_slots', 0) > 0 THEN ARRAY['']
        ELSE '{}' END;
END $$;

CREATE OR REPLACE FUNCTION skein_report(worker TEXT, report ANYCOMPATIBLE,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(report::text,
        '{queue, prefix, host, pid, slots, busy_slots, finished, retried, dead, running_s, kind,
        has_stopped}');
    prefix CONSTANT TEXT :=
        CASE WHEN given ->> 'prefix' IS NOT NULL THEN _skein_prefix_option(given) END;
    source CONSTANT TEXT :=
        coalesce(prefix, _skein_required('queue', _skein_name_option(given, 'queue')));
    worker_id CONSTANT TEXT := concat_ws(' ', length(worker),
        _skein_required_name('worker', worker), prefix IS NULL, source);
    counters CONSTANT TEXT := _skein_reported_counters(given);
    size CONSTANT INTEGER[] := ARRAY[num_nonnulls(counters)];
    kinds CONSTANT TEXT[] := _skein_reported_kinds(given, counters IS NOT NULL);
    entries CONSTANT INTEGER[] := ARRAY[cardinality(kinds)];
    previous RECORD;
    description TEXT;
BEGIN
    PERFORM _skein_refuse_together(given, 'queue', 'prefix');
    SELECT * INTO previous FROM skein_workers w WHERE w.id = worker_id;
    description :=
        jsonb_strip_nulls(jsonb_build_object('name', _skein_reported_name(worker), 'version', 'SQL',
            'host', coalesce(_skein_reported_name(_skein_option(given, 'host', 'string')), ''),
            'pid', _skein_number_option(given, 'pid', 0), 'transport', prefix,
            'queues', array_remove(ARRAY[_skein_reported_name(given ->> 'queue')], NULL),
            'slots', coalesce(_skein_number_option(given, 'slots', 1), 1),
            'busy_slots', _skein_number_option(given, 'busy_slots', 0),
            'finished', (SELECT sum(n::numeric)
                FROM unnest(ARRAY[previous.description ->> 'finished', given ->> 'finished']) AS n),
            'failed', (SELECT sum(n::numeric)
                FROM unnest(ARRAY[previous.description ->> 'failed', given ->> 'retried',
                    given ->> 'dead']) AS n)));
    PERFORM _skein_report_worker(NULL, worker_id,
        CASE WHEN NOT _skein_flag_option(given, 'has_stopped') THEN description END,
        coalesce(_skein_now(NULL) - previous.started_at, 0), array_fill(prefix IS NOT NULL, size),
        array_fill(source, size), array_fill(counters, size),
        worker_retention => 3600, totals_retention => 30 * 86400); -- as in core/worker_report.hpp
    PERFORM _skein_record_history(NULL,
        array_fill(CASE WHEN prefix IS NULL THEN 'queue' ELSE 'transport' END, entries),
        array_fill(source, entries), kinds, array_fill(coalesce(counters, '{}'), entries),
        backlog_limit => 10000); -- as in core/history.hpp
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_report(TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: registers a worker, and adds to its counters.';
