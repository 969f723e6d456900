-- The jobs as users see them. The view adds these columns to those of `skein_jobs`:
--
--   is_claimed  Whether the job has a worker, even if its lease has lapsed.
--   is_held     Whether a concurrency key, a waiting list, other jobs or a pause keep the job back.
--   shown       Its public state, until `falls_due_at`. From then on, it is `shown_when_due`.
--   turn, turn_priority, turn_time  Its sort key in lists.
--   list_due_at  The second in which the waiting list that holds it next releases a job.
--
-- The end of the lease and the progress include the job's heartbeat; see leases.sql.

-- The condition of the index `skein_jobs_suspended`.
CREATE OR REPLACE FUNCTION _skein_may_be_suspended(job skein_jobs) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE job.state WHEN _skein_scheduled() THEN job.has_begun
        WHEN _skein_waiting() THEN job.hold_reason = 'other_jobs' END
$$;

-- The microsecond at which a job that is stored as scheduled falls due, although only the next
-- claim changes its row. NULL for other jobs. The bounds keep the product from overflowing.
-- The body is not quoted, so that the view works with any search path.
CREATE OR REPLACE FUNCTION _skein_falls_due_at(state SMALLINT, run_at BIGINT, due_at BIGINT)
RETURNS BIGINT LANGUAGE sql IMMUTABLE
RETURN CASE WHEN state = _skein_scheduled()
    THEN least(due_at, least(greatest(run_at, -4000000000000), 4000000000000) * 1000000) END;

-- Replacing a view resets its options, such as a `security_invoker` that its owner has set.
SELECT set_config('skein.view_options', coalesce((SELECT array_to_string(reloptions, ', ')
    FROM pg_class WHERE oid = to_regclass('skein_shown_jobs')), ''), true);

-- A new column must come last, or the view cannot be replaced.
CREATE OR REPLACE VIEW skein_shown_jobs AS
SELECT id, queue, state, payload, priority, run_at, attempts, max_attempts, created_at, expires_at,
    worker, leased_until, claimed_at, stopping_attempt, uncounted, unique_key, is_unique_running,
    limit_key, headers, errors, checkpoint, progress, progress_text, ended_at, kept_until,
    last_error, is_claimed, is_held, shown,
    CASE WHEN s.is_claimed THEN _skein_turn_processing()
        WHEN s.state = _skein_pending() THEN _skein_turn_pending()
        ELSE _skein_turn_scheduled() END AS turn,
    CASE WHEN s.state = _skein_pending() AND NOT s.is_claimed THEN s.priority
        WHEN s.state IN (_skein_held(), _skein_waiting()) THEN -1 ELSE 0 END AS turn_priority,
    CASE WHEN s.state IN (_skein_held(), _skein_waiting()) THEN 0
        WHEN s.is_claimed THEN s.leased_until
        WHEN s.state >= _skein_finished() THEN s.ended_at
        ELSE s.run_at END AS turn_time,
    (SELECT l.release_at / 1000000 FROM skein_waiting_lists l
        WHERE s.state = _skein_waiting() AND l.queue = s.queue AND l.name = s.hold_subject)
        AS list_due_at,
    lapses, origin_transport, origin_group, due_at, hold_reason, hold_subject, has_begun,
    _skein_falls_due_at(state, run_at, due_at) AS falls_due_at,
    CASE WHEN is_held THEN _skein_shown_held() ELSE _skein_shown_pending() END AS shown_when_due
FROM (
    SELECT h.*,
        CASE WHEN h.state = _skein_dead() THEN _skein_shown_dead()
            WHEN h.state = _skein_finished() THEN _skein_shown_finished()
            WHEN h.is_claimed THEN _skein_shown_processing()
            WHEN h.state = _skein_waiting() AND h.hold_reason = 'other_jobs'
                OR h.state = _skein_scheduled() AND h.has_begun AND (
                    SELECT true FROM skein_steps step
                    WHERE step.job_id = h.id AND step.suspended_attempt = h.attempts
                    ORDER BY step.number DESC LIMIT 1)
                THEN _skein_shown_suspended()
            WHEN h.is_held THEN _skein_shown_held()
            WHEN h.state = _skein_scheduled() THEN _skein_shown_scheduled()
            ELSE _skein_shown_pending() END AS shown
    FROM (
        SELECT c.*,
            NOT c.is_claimed AND c.state < _skein_finished()
                AND (c.state IN (_skein_held(), _skein_waiting())
                    OR EXISTS (SELECT FROM skein_paused_queues p
                        WHERE p.queue = c.queue)) AS is_held
        FROM (
            SELECT j.id, j.queue, j.state, j.payload, j.priority, j.run_at, j.attempts,
                j.max_attempts, j.created_at, j.expires_at, j.worker,
                CASE WHEN j.state <> _skein_processing() THEN j.leased_until
                    ELSE greatest(j.leased_until, (SELECT b.leased_until FROM skein_heartbeats b
                        WHERE b.id = j.id AND b.attempt = j.attempts)) END AS leased_until,
                j.claimed_at,
                j.stopping_attempt, j.uncounted, j.unique_key, j.is_unique_running, j.limit_key,
                j.headers, j.errors, j.checkpoint,
                coalesce((SELECT b.progress FROM skein_heartbeats b
                    WHERE j.state = _skein_processing() AND b.id = j.id AND b.attempt = j.attempts),
                    j.progress) AS progress,
                coalesce((SELECT coalesce(b.progress_text, '') FROM skein_heartbeats b
                    WHERE j.state = _skein_processing() AND b.id = j.id AND b.attempt = j.attempts
                        AND b.progress IS NOT NULL), j.progress_text) AS progress_text,
                j.ended_at, j.kept_until, j.last_error, j.lapses, j.origin_transport,
                j.origin_group, j.due_at, j.hold_reason, j.hold_subject, j.has_begun,
                j.state = _skein_processing()
                    OR j.state = _skein_pending() AND j.worker IS NOT NULL AS is_claimed
            FROM skein_jobs j
        ) AS c
    ) AS h
) AS s;

DO $$
BEGIN
    IF current_setting('skein.view_options') <> '' THEN
        EXECUTE 'ALTER VIEW skein_shown_jobs SET (' || current_setting('skein.view_options') || ')';
    END IF;
END $$;

COMMENT ON VIEW skein_shown_jobs IS 'Internal: jobs in the states that users see.';

-- All jobs, with the name of their public state. The planner inlines the function. The view would
-- cost lookups for each job, so this reads it only for those that may be suspended.
-- `is_timed` says whether the job will become pending at `run_at`.
CREATE OR REPLACE FUNCTION _skein_job_states(clock DOUBLE PRECISION)
RETURNS TABLE (id BIGINT, queue TEXT, run_at BIGINT, state TEXT, is_timed BOOLEAN)
LANGUAGE sql STABLE AS $$
    SELECT j.id, j.queue, j.run_at, CASE
        WHEN j.state = _skein_dead() THEN 'dead'
        WHEN j.state = _skein_finished() THEN 'finished'
        WHEN j.state = _skein_processing() OR j.state = _skein_pending() AND j.worker IS NOT NULL
            THEN 'processing'
        WHEN _skein_may_be_suspended(j) IS TRUE AND facts.is_later IS NOT FALSE
            AND (SELECT s.shown FROM skein_shown_jobs s WHERE s.id = j.id)
                = _skein_shown_suspended()
            THEN 'suspended'
        WHEN j.state IN (_skein_held(), _skein_waiting()) OR facts.is_paused THEN 'held'
        WHEN facts.is_later THEN 'scheduled'
        ELSE 'pending' END,
        facts.is_later AND NOT facts.is_paused
    FROM skein_jobs j, LATERAL (SELECT
        _skein_falls_due_at(j.state, j.run_at, j.due_at) > (SELECT _skein_exact_now(clock)),
        j.queue IN (SELECT p.queue FROM skein_paused_queues p)) AS facts (is_later, is_paused)
$$;

-- What a suspended job waits for; see `backend::wait_of`.
CREATE OR REPLACE FUNCTION _skein_wait_of(suspended_id BIGINT, attempt BIGINT,
    clock DOUBLE PRECISION, OUT wait_kind TEXT, OUT wait_name TEXT, OUT wait_deadline BIGINT,
    OUT awaited_job BIGINT, OUT is_wait_over BOOLEAN)
LANGUAGE plpgsql STABLE AS $$
DECLARE
    step skein_steps;
BEGIN
    SELECT * INTO step FROM skein_steps s
    WHERE s.job_id = suspended_id AND s.suspended_attempt = attempt ORDER BY s.number DESC LIMIT 1;
    wait_kind := step.kind;
    wait_name := step.name;
    wait_deadline := step.deadline;
    awaited_job := _skein_live_dependency(suspended_id);
    is_wait_over := CASE step.kind
        WHEN 'sleep' THEN false
        WHEN 'signal' THEN _skein_signal_for(step, _skein_exact_now(clock)) IS NOT NULL
        ELSE awaited_job IS NULL OR _skein_dependency_error(suspended_id) IS NOT NULL END;
END $$;

-- The first exact due time of a queue's scheduled jobs that is rounded up to `second`, or NULL. The
-- result and `after` are in microseconds.
CREATE OR REPLACE FUNCTION _skein_first_due_at(queue_name TEXT, second BIGINT, after BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
DECLARE
    -- No exact time lies beyond these bounds, which keep the product from overflowing.
    latest CONSTANT BIGINT := least(greatest(second, -4e12), 4e12) * 1000000;
BEGIN
    RETURN (SELECT j.due_at FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
            AND j.due_at > greatest(after, latest - 1000000) AND j.due_at <= latest
        ORDER BY j.due_at LIMIT 1);
END $$;

-- Finds the candidates for `core::json_contains`. Whatever else a payload escapes, it has the ASCII
-- letters and digits of the part in their order, unless it escapes even those.
CREATE OR REPLACE FUNCTION _skein_may_contain(payload TEXT, part TEXT) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT strpos(payload, part) > 0 OR strpos(payload, E'\\') > 0 AND (
        payload LIKE '%' || regexp_replace(left(part, 200), '[^A-Za-z0-9]+', '%', 'g') || '%'
        OR payload ~ E'\\\\u00(3[0-9]|[4-7])')
$$;

-- Whether a job is suspended in a wait of its handler.
CREATE OR REPLACE FUNCTION _skein_is_in_wait(job_id BIGINT, instant DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    PERFORM FROM skein_jobs j WHERE j.id = job_id AND j.has_begun;
    IF FOUND THEN
        PERFORM FROM _skein_job_states(instant) AS s WHERE s.id = job_id AND s.state = 'suspended';
    END IF;
    RETURN FOUND;
END $$;
