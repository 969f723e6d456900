-- The steps and waits of jobs; backend/workflows.hpp has the rules. Only a transaction that has
-- locked the row of a job writes its steps.

-- Called for locked jobs that have got a new step. They have begun, and the current claim becomes
-- their first attempt; see backend/workflows.hpp.
CREATE OR REPLACE FUNCTION _skein_note_new_steps(ids BIGINT[]) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_jobs j SET has_begun = true, expires_at = NULL, lapses = 0,
        uncounted = j.attempts - 1,
        max_attempts = _skein_add(j.max_attempts, j.attempts - 1 - j.uncounted)
    WHERE j.id = ANY (ids) AND (NOT j.has_begun OR j.uncounted < j.attempts - 1);
    IF FOUND THEN
        UPDATE skein_bounded_jobs b SET rank = NULL
        WHERE b.id = ANY (ids) AND (b.rank IS NOT NULL) IS TRUE;
    END IF;
END $$;

-- Locks a job if the fence holds, and returns its queue; otherwise NULL. It always writes the row,
-- so that a transaction with an older snapshot cannot remove the job and miss its steps.
CREATE OR REPLACE FUNCTION _skein_lock_for_step(leased_id BIGINT, job_worker TEXT, attempt BIGINT)
RETURNS TEXT LANGUAGE plpgsql AS $$
DECLARE
    queue_name TEXT;
BEGIN
    UPDATE skein_jobs j SET is_in_workflow = true
    WHERE j.id = leased_id AND (j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing())) IS TRUE
    RETURNING j.queue INTO queue_name;
    RETURN queue_name;
END $$;

-- Makes jobs the children of a locked job. Those that are not among `created_children` existed
-- already, and hold a unique key that the parent has asked for.
CREATE OR REPLACE FUNCTION _skein_add_children(clock DOUBLE PRECISION, leased_id BIGINT,
    children BIGINT[], created_children BIGINT[])
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    queue_name CONSTANT TEXT := (SELECT j.queue FROM skein_jobs j WHERE j.id = leased_id);
BEGIN
    PERFORM _skein_add_dependencies(clock,
        ROW(leased_id, NULL, queue_name, true, false, false, false), children);
    -- A full queue may have dropped a child already.
    INSERT INTO skein_children (id, parent_id, root_id)
    SELECT j.id, leased_id,
        coalesce((SELECT c.root_id FROM skein_children c WHERE c.id = leased_id), leased_id)
    FROM skein_jobs j WHERE j.id = ANY (created_children);
END $$;

-- Stores steps that have taken `durations` microseconds, and locks their jobs as
-- `_skein_lock_for_step` does. `parent_numbers` says to which step each of `child_ids` belongs.
-- Returns the index of each step whose fence holds, unless another handle of its claim has used
-- its number.
CREATE OR REPLACE FUNCTION _skein_save_steps(clock DOUBLE PRECISION, ids BIGINT[], workers TEXT[],
    all_attempts BIGINT[], step_numbers BIGINT[], kinds TEXT[], names TEXT[], new_values TEXT[],
    durations BIGINT[], new_errors TEXT[], are_repeated BOOLEAN[], parent_numbers BIGINT[],
    child_ids BIGINT[], are_created BOOLEAN[], earlier_steps BIGINT[] DEFAULT NULL)
RETURNS SETOF BIGINT LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    accepted BIGINT[]; -- the indexes of the steps whose fences hold
    saved BIGINT[];
    begun_ids BIGINT[];
BEGIN
    -- IS TRUE makes each IN a lookup in a hash table, instead of a join.
    WITH locked AS (
        UPDATE skein_jobs j SET is_in_workflow = true
        WHERE j.id = ANY (ids) AND (j.state IN (_skein_pending(), _skein_processing())
            AND (j.id, j.worker, j.attempts) IN (SELECT * FROM unnest(ids, workers, all_attempts))
        ) IS TRUE
        RETURNING j.id, j.worker, j.attempts
    ), steps AS (
        SELECT * FROM unnest(ids, workers, all_attempts, step_numbers, kinds, names, new_values,
                durations, new_errors, earlier_steps) WITH ORDINALITY
            AS s (id, worker, attempt, number, kind, name, value, duration, error, follows, n)
        WHERE ((id, worker, attempt) IN (SELECT * FROM locked)) IS TRUE
    ), inserted AS (
        INSERT INTO skein_steps (job_id, number, kind, name, began_at, ended_at, value, error,
            follows)
        SELECT id, number, kind, name, now - duration, now, value, error, follows FROM steps
        ON CONFLICT DO NOTHING RETURNING job_id, number
    )
    SELECT ARRAY(SELECT n FROM steps), ARRAY(SELECT job_id FROM inserted),
        ARRAY(SELECT min(n) FROM steps WHERE ((id, number) IN (SELECT * FROM inserted)) IS TRUE
            GROUP BY id, number)
    INTO accepted, begun_ids, saved;
    PERFORM _skein_note_new_steps(begun_ids);

    IF cardinality(child_ids) > 0 THEN
        PERFORM _skein_add_children(clock, ids[n], array_agg(id),
            array_agg(id) FILTER (WHERE is_created))
        FROM unnest(parent_numbers, child_ids, are_created) AS child (n, id, is_created)
        WHERE n = ANY (saved) GROUP BY n;
    END IF;
    IF cardinality(saved) < cardinality(accepted) THEN
        WITH ended AS (
            UPDATE skein_steps s SET ended_at = now, value = new_values[n]
            FROM (SELECT unnest(accepted) EXCEPT SELECT unnest(saved)) AS existing (n)
            WHERE s.job_id = ANY (ARRAY[ids[n]]) AND s.number = step_numbers[n]
                AND (s.kind = kinds[n] AND s.name = names[n]
                    AND (s.kind = 'jobs' OR are_repeated[n] AND s.value = new_values[n])) IS TRUE
            RETURNING n
        )
        SELECT saved || ARRAY(SELECT n FROM ended) INTO saved;
    END IF;
    RETURN QUERY SELECT unnest(saved) ORDER BY 1;
END $$;

-- Begins a wait of a locked job unless its step exists, and returns that step. Times are in
-- microseconds.
CREATE OR REPLACE FUNCTION _skein_begin_wait(leased_id BIGINT, step_number BIGINT, step_kind TEXT,
    step_name TEXT, max_wait BIGINT, now BIGINT, earlier_step BIGINT)
RETURNS skein_steps LANGUAGE plpgsql AS $$
DECLARE
    step skein_steps;
BEGIN
    SELECT * INTO step FROM skein_steps s WHERE s.job_id = leased_id AND s.number = step_number;
    IF NOT FOUND THEN
        INSERT INTO skein_steps (job_id, number, kind, name, began_at, deadline, follows)
        VALUES (leased_id, step_number, step_kind, step_name, now, now + max_wait, earlier_step)
        RETURNING * INTO step;
        PERFORM _skein_note_new_steps(ARRAY[leased_id]);
    END IF;
    RETURN step;
END $$;

-- Begins a sleep or a wait for a signal unless its step exists, and ends it if it is over.
-- `max_wait` and `time_left` are in microseconds. Returns no row if the fence is stale.
CREATE OR REPLACE FUNCTION _skein_poll_wait(clock DOUBLE PRECISION, leased_id BIGINT,
    job_worker TEXT, attempt BIGINT, step_number BIGINT, step_kind TEXT, step_name TEXT,
    max_wait BIGINT, earlier_step BIGINT DEFAULT NULL)
RETURNS TABLE (has_ended BOOLEAN, value TEXT, time_left BIGINT) LANGUAGE plpgsql AS $$
DECLARE
    queue_name CONSTANT TEXT := _skein_lock_for_step(leased_id, job_worker, attempt);
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    IF queue_name IS NULL THEN
        RETURN;
    END IF;
    step := _skein_begin_wait(leased_id, step_number, step_kind, step_name, max_wait, now,
        earlier_step);
    has_ended := step.ended_at IS NOT NULL;
    value := step.value;
    IF NOT has_ended THEN
        value := CASE WHEN step.kind = 'signal' THEN _skein_signal_for(step, now) END;
        has_ended := value IS NOT NULL OR (step.deadline <= now) IS TRUE;
        UPDATE skein_steps s SET ended_at = now, value = _skein_poll_wait.value
        WHERE has_ended AND s.job_id = leased_id AND s.number = step_number;
    END IF;
    time_left := CASE WHEN NOT has_ended THEN step.deadline - now END;
    RETURN NEXT;
END $$;

-- Reopens a wait for a signal whose value the job could not decode. Returns whether the fence
-- holds.
CREATE OR REPLACE FUNCTION _skein_reopen_wait(leased_id BIGINT, job_worker TEXT, attempt BIGINT,
    step_number BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    IF _skein_lock_for_step(leased_id, job_worker, attempt) IS NULL THEN
        RETURN false;
    END IF;
    UPDATE skein_steps s SET ended_at = NULL, value = NULL, refused_value = s.value,
        suspended_attempt = NULL
    WHERE s.job_id = leased_id AND s.number = step_number AND s.kind = 'signal'
        AND s.value IS NOT NULL;
    RETURN true;
END $$;

-- Makes `ids` the awaited dependencies of a job, and begins its step. Once the wait is over, it
-- returns how each has ended, in their order, and no outcome for a live one. Until then, or if one
-- is unknown, it returns a single row; if the fence is stale, none.
CREATE OR REPLACE FUNCTION _skein_await_jobs(clock DOUBLE PRECISION, leased_id BIGINT,
    job_worker TEXT, attempt BIGINT, step_number BIGINT, step_name TEXT, max_wait BIGINT,
    ids BIGINT[], earlier_step BIGINT DEFAULT NULL)
RETURNS TABLE (is_over BOOLEAN, unknown_id BIGINT, time_left BIGINT, outcome BIGINT, result TEXT,
    last_error TEXT, died_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    queue_name CONSTANT TEXT := _skein_lock_for_step(leased_id, job_worker, attempt);
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    IF queue_name IS NULL THEN
        RETURN;
    END IF;
    is_over := false;
    unknown_id := _skein_first_unknown_job(clock, _skein_new_dependencies(leased_id, ids));
    IF unknown_id IS NOT NULL THEN
        RETURN NEXT;
        RETURN;
    END IF;
    UPDATE skein_dependencies d SET is_awaited = false
    WHERE d.job_id = leased_id AND d.dependency_id = ANY (ARRAY(
        SELECT a.dependency_id FROM skein_dependencies a
        WHERE ~a.job_id = ~leased_id AND a.is_awaited
        EXCEPT SELECT unnest(ids)));
    PERFORM _skein_add_dependencies(clock,
        ROW(leased_id, NULL, queue_name, false, true, false, false), ids);

    step := _skein_begin_wait(leased_id, step_number, 'jobs', step_name, max_wait, now,
        earlier_step);
    -- One statement decides and reads, since a redrive may remove an end at any time.
    RETURN QUERY
    SELECT true, NULL::BIGINT, NULL::BIGINT, e.outcome,
        coalesce(e.result, _skein_result_of(n.id, e.outcome, _skein_to_seconds(now))),
        e.last_error, e.died_at
    FROM unnest(ids) AS n (id) LEFT JOIN LATERAL (SELECT * FROM skein_dependency_ends own
        WHERE own.job_id = leased_id AND own.dependency_id = n.id OFFSET 0) AS e ON true
    WHERE step.deadline <= now OR (SELECT _skein_live_dependency(leased_id)) IS NULL ORDER BY n.id;
    IF NOT FOUND THEN
        UPDATE skein_steps s SET ended_at = NULL, value = NULL
        WHERE s.job_id = leased_id AND s.number = step_number AND s.ended_at IS NOT NULL;
        time_left := step.deadline - now;
        RETURN NEXT;
    ELSIF step.deadline <= now THEN
        UPDATE skein_dependencies d SET is_awaited = false
        WHERE ~d.job_id = ~leased_id AND d.is_awaited;
    END IF;
END $$;

-- Suspends a job that `_skein_finish` has just given back: with the action 'hold' in a wait for
-- jobs, and otherwise with 'snooze'. What it waits for may have happened since its handler looked.
-- Returns true.
CREATE OR REPLACE FUNCTION _skein_suspend(clock DOUBLE PRECISION, leased_id BIGINT, attempt BIGINT,
    step_number BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    UPDATE skein_steps s SET suspended_attempt = attempt
    WHERE s.job_id = leased_id AND s.number = step_number RETURNING * INTO step;
    IF step.kind = 'signal'
        AND (step.ended_at IS NOT NULL OR _skein_signal_for(step, now) IS NOT NULL) THEN
        PERFORM _skein_end_signal_waits(ARRAY[step], clock);
    -- The delay of a snooze is out of date if the clock has been set since the handler looked. A
    -- second or two are not worth another version of the row.
    ELSIF step.kind = 'jobs' OR _skein_to_seconds(step.deadline) + 2
        < (SELECT j.run_at FROM skein_jobs j WHERE j.id = leased_id) THEN
        IF step.deadline <= now OR (step.kind = 'jobs' AND NOT _skein_hold_for_jobs(leased_id)) THEN
            PERFORM _skein_resume_jobs(ARRAY[leased_id], _skein_instant(clock), true);
        ELSIF step.deadline IS NOT NULL THEN
            UPDATE skein_jobs j SET state = _skein_scheduled(), hold_reason = NULL,
                run_at = _skein_to_seconds(step.deadline + 999999), due_at = step.deadline
            WHERE j.id = leased_id;
        END IF;
    END IF;
    RETURN true;
END $$;

-- Ends the suspension or the hold of locked jobs. They keep their due times unless `are_due` is
-- set. Only a delay of more than 30,000 years has no exact end; see `_skein_due_time`.
CREATE OR REPLACE FUNCTION _skein_resume_jobs(ids BIGINT[], instant DOUBLE PRECISION,
    are_due BOOLEAN)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    exact_now CONSTANT BIGINT := _skein_to_microseconds(instant);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    resumed RECORD;
BEGIN
    UPDATE skein_steps s SET suspended_attempt = NULL
    WHERE s.job_id = ANY (ids) AND s.suspended_attempt IS NOT NULL;
    WITH changed AS (
        UPDATE skein_jobs j SET hold_reason = NULL, hold_place = NULL, hold_subject = NULL,
            (state, run_at, due_at) = (
                SELECT CASE WHEN is_later THEN _skein_scheduled()
                        WHEN j.limit_key IS NULL THEN _skein_pending() ELSE _skein_held() END,
                    CASE WHEN is_later THEN j.run_at
                        ELSE least(j.run_at, _skein_to_seconds(j.due_at), now) END,
                    CASE WHEN is_later THEN j.due_at END
                FROM (SELECT NOT are_due AND coalesce(j.due_at > exact_now, j.run_at > now + 1e11))
                    AS due (is_later))
        WHERE j.id = ANY (ids) AND (j.state IN (_skein_scheduled(), _skein_waiting())) IS TRUE
        RETURNING j.id, j.queue, j.limit_key
    )
    SELECT array_agg(c.id) AS ids, array_agg(c.queue) AS queues, array_agg(c.limit_key) AS keys
    INTO resumed FROM changed c;
    IF num_nonnulls(VARIADIC resumed.keys) > 0 THEN
        PERFORM _skein_assign_slots(resumed.queues, resumed.keys, resumed.ids, instant => instant);
    END IF;
    PERFORM _skein_wake_queues('queue ', resumed.queues) WHERE resumed.ids IS NOT NULL;
END $$;

-- Moves the deadline of the wait in which a job is suspended to now. Returns whether there is one.
CREATE OR REPLACE FUNCTION _skein_end_wait(clock DOUBLE PRECISION, suspended_id BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
BEGIN
    SELECT j.queue, j.attempts INTO job FROM skein_jobs j
    WHERE j.id = suspended_id AND (j.state < _skein_finished() AND j.worker IS NULL) IS TRUE
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_wake('queue ' || job.queue); -- claims have skipped its locked row
    UPDATE skein_steps s SET deadline = least(_skein_exact_now(clock), s.deadline)
    WHERE s.job_id = suspended_id AND s.suspended_attempt = job.attempts;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_resume_jobs(ARRAY[suspended_id], _skein_instant(clock), true);
    RETURN true;
END $$;

-- Removes the steps of a locked job that starts over, from `first_number` on. If none is left, it
-- also removes the dependencies that the job has not been enqueued with. `has_due_time` says
-- whether the same change has given it one.
CREATE OR REPLACE FUNCTION _skein_restart_workflow(changed_id BIGINT, first_number BIGINT,
    now BIGINT, has_due_time BOOLEAN)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
    was_suspended BOOLEAN;
BEGIN
    SELECT j.attempts, j.has_begun, _skein_is_held_for_jobs(j.state, j.hold_reason) AS is_held
    INTO job FROM skein_jobs j WHERE j.id = changed_id;
    was_suspended := EXISTS (SELECT FROM skein_steps s
        WHERE s.job_id = changed_id AND s.suspended_attempt = job.attempts);
    DELETE FROM skein_steps s WHERE s.job_id = changed_id AND s.number >= first_number;

    WITH removed AS (
        DELETE FROM skein_dependencies d
        WHERE d.job_id = changed_id AND NOT d.is_after AND NOT job.has_begun
        RETURNING d.dependency_id
    )
    DELETE FROM skein_dependency_ends e
    WHERE e.job_id = changed_id
        AND e.dependency_id = ANY (ARRAY(SELECT dependency_id FROM removed));
    UPDATE skein_dependencies d SET is_child = d.is_child AND job.has_begun,
        is_awaited = d.is_awaited AND d.is_after AND NOT was_suspended
    WHERE d.job_id = changed_id;

    IF was_suspended THEN
        PERFORM _skein_resume_jobs(ARRAY[changed_id], now, NOT has_due_time);
    ELSIF job.is_held AND NOT _skein_must_wait(changed_id) THEN
        PERFORM _skein_resume_jobs(ARRAY[changed_id], now, false);
    END IF;
END $$;
