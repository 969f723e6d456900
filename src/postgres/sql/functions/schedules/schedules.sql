-- Enqueues the jobs of schedules. The client computes their occurrences and passes them in.

-- The counterpart of `core::with_occurrence`.
CREATE OR REPLACE FUNCTION _skein_with_occurrence(headers TEXT, occurrence BIGINT) RETURNS TEXT
LANGUAGE sql STABLE AS $$
    SELECT concat(coalesce(nullif(left(headers, -1), '{') || ',', '{'), '"skein-occurrence":',
        to_json(to_char(to_timestamp(occurrence) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')),
        '}')
$$;

-- Enqueues one job of a schedule whose row the caller has locked. A schedule that avoids overlaps
-- skips it while its last job is running or can still run.
CREATE OR REPLACE FUNCTION _skein_enqueue_scheduled(clock DOUBLE PRECISION, schedule_name TEXT,
    occurrence BIGINT, OUT id BIGINT, OUT outcome TEXT)
LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    schedule skein_schedules;
BEGIN
    SELECT * INTO schedule FROM skein_schedules s WHERE s.name = schedule_name;
    IF schedule.overlap = 'skip' THEN
        PERFORM _skein_lock_unclaimed_job(schedule.last_job)
        WHERE NOT _skein_is_passed_over(schedule.last_job, now);
        IF EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = schedule.last_job AND j.state < _skein_finished()
                AND (j.state = _skein_processing()
                        AND _skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND NOT _skein_has_expired(j.expires_at, now)))
        THEN
            id := schedule.last_job;
            outcome := 'skipped';
            RETURN;
        END IF;
    END IF;
    SELECT e.id, e.outcome INTO id, outcome FROM _skein_enqueue_batch(
        clock => clock,
        queues => ARRAY[schedule.queue],
        payloads => ARRAY[schedule.payload],
        priorities => ARRAY[schedule.priority],
        run_ats => ARRAY[NULL::bigint],
        delays => ARRAY[NULL::bigint],
        all_max_attempts => ARRAY[schedule.max_attempts],
        lifetimes => ARRAY[schedule.expires_in],
        all_headers => ARRAY[_skein_with_occurrence(schedule.headers, occurrence)],
        unique_keys => ARRAY[schedule.unique_key],
        are_unique_running => ARRAY[schedule.is_unique_running],
        unique_periods => ARRAY[schedule.unique_period],
        on_conflicts => ARRAY[schedule.on_conflict],
        limit_keys => ARRAY[schedule.limit_key],
        limits => ARRAY[schedule.slot_count]) AS e;
    IF outcome IN ('created', 'dropped') THEN
        UPDATE skein_schedules s SET last_job = id, last_job_at = now WHERE s.name = schedule_name;
    END IF;
END $$;

-- A full queue must not keep other schedules from firing. The outcome is 'waiting' if the
-- occurrence must wait for room. One that is refused for good is skipped and counted.
CREATE OR REPLACE FUNCTION _skein_enqueue_if_room(clock DOUBLE PRECISION, schedule skein_schedules,
    occurrence BIGINT, OUT id BIGINT, OUT outcome TEXT)
LANGUAGE plpgsql AS $$
BEGIN
    SELECT e.id, e.outcome INTO id, outcome
    FROM _skein_enqueue_scheduled(clock, schedule.name, occurrence) AS e;
EXCEPTION WHEN SQLSTATE 'SK100' THEN
    IF EXISTS (SELECT FROM skein_capacities c WHERE c.queue = schedule.queue
        AND (c.when_full <> 'wait' OR octet_length(schedule.payload) > c.max_bytes))
    THEN
        PERFORM _skein_count_drops(schedule.queue, 1, _skein_now(clock));
        outcome := 'skipped';
    ELSE
        outcome := 'waiting';
    END IF;
END $$;

-- Enqueues a job for each of `occurrences`, and moves the schedule on to `next_time`. It does
-- nothing if the version has changed, because another process was faster. Returns the jobs that it
-- has created or changed.
--
-- If a job must wait for room, the schedule moves on only to its element of `resume_times`, and
-- gets a row with the outcome 'waiting'. If another transaction has locked the schedule, its key or
-- its last job, the other schedules must not wait. It stays due, and gets a row with the outcome
-- 'locked'.
CREATE OR REPLACE FUNCTION _skein_fire_schedule(clock DOUBLE PRECISION, schedule_name TEXT,
    read_version BIGINT, occurrences BIGINT[], resume_times BIGINT[], next_time BIGINT)
RETURNS TABLE (queue TEXT, id BIGINT, outcome TEXT, headers TEXT)
LANGUAGE plpgsql SET lock_timeout = '20ms' AS $$
DECLARE
    schedule skein_schedules;
BEGIN
    SELECT * INTO schedule FROM skein_schedules s
    WHERE s.name = schedule_name AND s.version = read_version FOR UPDATE;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    queue := schedule.queue;
    FOR n IN 1 .. coalesce(cardinality(occurrences), 0) LOOP
        EXIT WHEN schedule.runs_left <= 0;
        headers := _skein_with_occurrence(schedule.headers, occurrences[n]);
        -- Only a bounded queue pays for a subtransaction.
        IF EXISTS (SELECT FROM skein_capacities c WHERE c.queue = schedule.queue) THEN
            SELECT * INTO id, outcome FROM _skein_enqueue_if_room(clock, schedule, occurrences[n]);
        ELSE
            SELECT * INTO id, outcome
            FROM _skein_enqueue_scheduled(clock, schedule.name, occurrences[n]);
        END IF;
        CONTINUE WHEN outcome = 'skipped';
        RETURN NEXT;
        IF outcome = 'waiting' THEN
            next_time := resume_times[n];
            EXIT;
        ELSIF outcome <> 'changed' THEN
            schedule.runs_left := schedule.runs_left - 1;
        END IF;
    END LOOP;
    UPDATE skein_schedules s SET version = DEFAULT, runs_left = schedule.runs_left,
        next_at = CASE WHEN schedule.runs_left <= 0 THEN NULL ELSE next_time END
    WHERE s.name = schedule.name AND s.next_at IS DISTINCT FROM next_time;
EXCEPTION WHEN lock_not_available THEN
    outcome := 'locked';
    RETURN NEXT;
END $$;

-- Resumes a schedule, so that all it has missed yields one job; see `core::next_after_pause`.
-- Returns false if it was not paused.
CREATE OR REPLACE FUNCTION _skein_resume_schedule(schedule_name TEXT, now BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_schedules s SET version = DEFAULT, is_enabled = true, next_at = CASE
        WHEN s.missed = 'all'
            AND s.next_at BETWEEN greatest(_skein_first_true_time(now), 0) AND least(now, s.ends_at)
        THEN least(now, s.ends_at) - (least(now, s.ends_at) - s.next_at)
            % greatest(_skein_cron_interval(s.expression), 1)
        ELSE s.next_at END
    WHERE s.name = schedule_name AND NOT s.is_enabled;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;
