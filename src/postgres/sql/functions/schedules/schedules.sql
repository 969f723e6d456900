-- Enqueues the jobs of schedules. The client computes their occurrences and passes them in.

-- Enqueues one job of a schedule whose row the caller has locked. A schedule that avoids overlaps
-- skips it while its last job is running or can still run.
CREATE OR REPLACE FUNCTION _skein_enqueue_scheduled(clock DOUBLE PRECISION, schedule_name TEXT,
    OUT id BIGINT, OUT outcome TEXT)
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
                        AND (j.expires_at IS NULL OR j.expires_at > now)))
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
        all_headers => ARRAY[schedule.headers],
        unique_keys => ARRAY[schedule.unique_key],
        are_unique_running => ARRAY[schedule.is_unique_running],
        unique_periods => ARRAY[schedule.unique_period],
        on_conflicts => ARRAY[schedule.on_conflict],
        limit_keys => ARRAY[schedule.limit_key],
        limits => ARRAY[schedule.slot_count]) AS e;
    IF outcome = 'created' THEN
        UPDATE skein_schedules s SET last_job = id, last_job_at = now WHERE s.name = schedule_name;
    END IF;
END $$;

-- A full queue must not keep other schedules from firing, so its occurrence is skipped and counted.
CREATE OR REPLACE FUNCTION _skein_enqueue_if_room(clock DOUBLE PRECISION, schedule skein_schedules,
    OUT id BIGINT, OUT outcome TEXT)
LANGUAGE plpgsql AS $$
BEGIN
    SELECT e.id, e.outcome INTO id, outcome
    FROM _skein_enqueue_scheduled(clock, schedule.name) AS e;
EXCEPTION WHEN SQLSTATE 'SK100' THEN
    PERFORM _skein_count_drops(schedule.queue, 1);
    outcome := 'skipped';
END $$;

-- Enqueues `job_counts` jobs for each schedule, and moves it on to its element of `next_times`. It
-- skips schedules whose version has changed, because another process was faster. Returns the jobs
-- that it has created or changed.
--
-- If another transaction has locked a schedule, its key or its last job, the others must not wait.
-- That schedule stays due, and gets a row with the outcome 'locked'.
CREATE OR REPLACE FUNCTION _skein_fire_schedules(clock DOUBLE PRECISION, names TEXT[],
    versions BIGINT[], job_counts BIGINT[], next_times BIGINT[])
RETURNS TABLE (number BIGINT, queue TEXT, id BIGINT, outcome TEXT, headers TEXT)
LANGUAGE plpgsql SET lock_timeout = '20ms' AS $$
DECLARE
    schedule skein_schedules;
BEGIN
    number := 1; -- all rows answer the one tick that makes this call
    FOR n IN 1 .. cardinality(names) LOOP
        BEGIN
            SELECT * INTO schedule FROM skein_schedules s
            WHERE s.name = names[n] AND s.version = versions[n] FOR UPDATE;
            CONTINUE WHEN NOT FOUND;
            FOR occurrence IN 1 .. job_counts[n] LOOP
                EXIT WHEN schedule.runs_left <= 0;
                -- Only a bounded queue pays for a subtransaction.
                IF EXISTS (SELECT FROM skein_capacities c WHERE c.queue = schedule.queue) THEN
                    SELECT e.id, e.outcome INTO id, outcome
                    FROM _skein_enqueue_if_room(clock, schedule) AS e;
                ELSE
                    SELECT e.id, e.outcome INTO id, outcome
                    FROM _skein_enqueue_scheduled(clock, schedule.name) AS e;
                END IF;
                IF outcome <> 'skipped' THEN
                    queue := schedule.queue;
                    headers := schedule.headers;
                    RETURN NEXT;
                END IF;
                IF outcome = 'created' THEN
                    schedule.runs_left := schedule.runs_left - 1;
                END IF;
            END LOOP;
            UPDATE skein_schedules s SET version = DEFAULT, runs_left = schedule.runs_left,
                next_at = CASE WHEN schedule.runs_left <= 0 THEN NULL ELSE next_times[n] END
            WHERE s.name = schedule.name;
        EXCEPTION WHEN lock_not_available THEN
            outcome := 'locked';
            RETURN NEXT;
        END;
    END LOOP;
END $$;
