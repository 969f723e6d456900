-- Schedules in the SQL interface.

-- Checks the arguments of `skein_scheduler_add`, and returns the row of a new schedule.
CREATE OR REPLACE FUNCTION _skein_new_schedule(name TEXT, queue TEXT, expression TEXT, payload TEXT,
    options TEXT, OUT added skein_schedules)
LANGUAGE plpgsql AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options,
        '{priority, expires_s, max_attempts, ends_at, runs, missed, grace_s, overlap, unique_key,
        unique_holds_while_running, unique_period_s, unique_replaces_payload, unique_moves_due_time,
        concurrency_key, concurrency_limit, headers, match_both_days}');
BEGIN
    SELECT j.priority, j.max_attempts, ceil(j.lifetime), j.headers, j.unique_key,
        j.is_unique_running, ceil(j.unique_period), j.on_conflict, j.limit_key, j.slots
    INTO added.priority, added.max_attempts, added.expires_in, added.headers, added.unique_key,
        added.is_unique_running, added.unique_period, added.on_conflict, added.limit_key,
        added.slot_count
    FROM _skein_job_options(given) AS j;
    SELECT * INTO added.expression, added.next_at
    FROM _skein_read_cron(expression, _skein_now(NULL),
        _skein_flag_option(given, 'match_both_days'));
    added.name := _skein_required_name('name', name);
    added.queue := _skein_required_name('queue', queue);
    added.payload := _skein_checked_payload('payload', _skein_required('payload', payload));
    added.is_enabled := true;
    added.ends_at := floor(_skein_seconds_option(given, 'ends_at'));
    added.runs_left := _skein_number_option(given, 'runs', 1);
    added.missed := _skein_choice_option(given, 'missed', '{all,once,skip}');
    added.grace := coalesce(ceil(_skein_seconds_option(given, 'grace_s', 'zero or more')), 60);
    added.overlap := _skein_choice_option(given, 'overlap', '{allow,skip}');
    IF added.overlap = 'skip' THEN
        PERFORM _skein_refuse_together(given, 'overlap', 'unique_key');
    END IF;
END $$;

-- What is stored when `added` replaces `old`; see `core::added_schedule`.
CREATE OR REPLACE FUNCTION _skein_replacing_schedule(old skein_schedules,
    INOUT added skein_schedules)
LANGUAGE plpgsql AS $$
DECLARE
    -- A greater number of runs may be the one with which the schedule began.
    keeps_runs CONSTANT BOOLEAN :=
        coalesce(added.runs_left >= old.runs_left,
            num_nonnulls(added.runs_left, old.runs_left) = 0);
BEGIN
    IF old.expression = added.expression
        AND num_nonnulls(old.next_at, old.ends_at, old.runs_left) > 0
    THEN
        added.runs_left := CASE WHEN keeps_runs THEN old.runs_left ELSE added.runs_left END;
        IF old.next_at IS NOT NULL OR keeps_runs AND added.ends_at IS NOT DISTINCT FROM old.ends_at
        THEN
            added.next_at := old.next_at;
        END IF;
    END IF;
    IF added.next_at > added.ends_at THEN
        PERFORM _skein_refuse('expression', added.expression,
            'one with an occurrence before ends_at');
    ELSIF added.runs_left = 0 THEN
        added.next_at := NULL;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION _skein_store_schedule(added skein_schedules)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    old skein_schedules;
    is_new CONSTANT BOOLEAN := NOT EXISTS (SELECT FROM skein_schedules s
        WHERE s.name = added.name AND s.expression = added.expression);
BEGIN
    IF is_new AND _skein_cron_has_long_step(added.expression) THEN
        PERFORM _skein_refuse('expression',
            format('"%s", which has a step that is longer than its field,', added.expression),
            'a fixed interval such as "@every 90m"');
    END IF;
    IF is_new AND _skein_cron_lacks_zone(added.expression) THEN
        PERFORM _skein_refuse('expression',
            format('"%s", which names hours or days without a time zone,', added.expression),
            format('one with a zone, such as "CRON_TZ=UTC %s",', added.expression));
    END IF;
    -- This adds the schedule, or locks the one of its name.
    INSERT INTO skein_schedules AS s OVERRIDING USER VALUE SELECT added.*
    ON CONFLICT (name) DO UPDATE SET version = DEFAULT RETURNING s.* INTO old;
    added := _skein_replacing_schedule(old, added);
    UPDATE skein_schedules s SET queue = added.queue, expression = added.expression,
        payload = added.payload, priority = added.priority, expires_in = added.expires_in,
        max_attempts = added.max_attempts, next_at = added.next_at, ends_at = added.ends_at,
        runs_left = added.runs_left, missed = added.missed, grace = added.grace,
        overlap = added.overlap, unique_key = added.unique_key,
        is_unique_running = added.is_unique_running, unique_period = added.unique_period,
        on_conflict = added.on_conflict, limit_key = added.limit_key, slot_count = added.slot_count,
        headers = added.headers
    WHERE s.name = added.name;
    PERFORM _skein_wake('schedules');
END $$;

CREATE OR REPLACE FUNCTION skein_scheduler_add(name TEXT, queue TEXT, expression TEXT,
    payload ANYCOMPATIBLE, options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM _skein_store_schedule(_skein_new_schedule(name, queue, expression, payload::text,
        options::text));
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_scheduler_add(TEXT, TEXT, TEXT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: adds or replaces a schedule.';

CREATE OR REPLACE FUNCTION skein_scheduler_remove(name TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    DELETE FROM skein_schedules s WHERE s.name = stored_name;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;

COMMENT ON FUNCTION skein_scheduler_remove(TEXT, REGCLASS) IS
    'Public: removes a schedule; false if there is none.';

CREATE OR REPLACE FUNCTION skein_scheduler_pause(name TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    UPDATE skein_schedules s SET version = DEFAULT, is_enabled = false
    WHERE s.name = stored_name AND s.is_enabled;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;

COMMENT ON FUNCTION skein_scheduler_pause(TEXT, REGCLASS) IS
    'Public: pauses a schedule; false if it was not active.';

CREATE OR REPLACE FUNCTION skein_scheduler_resume(name TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    RETURN _skein_resume_schedule(stored_name, _skein_now(NULL));
END $$;

COMMENT ON FUNCTION skein_scheduler_resume(TEXT, REGCLASS) IS
    'Public: resumes a schedule; false if it was not paused.';

CREATE OR REPLACE FUNCTION skein_scheduler_next_due(name TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    RETURN (SELECT s.next_at FROM skein_schedules s WHERE s.name = stored_name);
END $$;

COMMENT ON FUNCTION skein_scheduler_next_due(TEXT, REGCLASS) IS
    'Public: returns the next occurrence of a schedule, in seconds since 1970.';
