-- When jobs are due; `core::job_due` has the same rules. A job has two columns for that:
--
--   run_at  The whole second. It is rounded up while the job is scheduled, and rounded down once
--           the job is due.
--   due_at  The exact time of a scheduled job, in microseconds. NULL means `run_at`.
--
-- A pending job is due whatever the clock says.

CREATE OR REPLACE FUNCTION _skein_to_microseconds(seconds DOUBLE PRECISION) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT round(seconds * 1000000)::bigint
$$;

-- The current microsecond.
CREATE OR REPLACE FUNCTION _skein_exact_now(clock DOUBLE PRECISION)
RETURNS BIGINT LANGUAGE sql AS $$
    SELECT _skein_to_microseconds(_skein_instant(clock))
$$;

-- Rounds down.
CREATE OR REPLACE FUNCTION _skein_to_seconds(microseconds BIGINT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT microseconds / 1000000 - (microseconds % 1000000 < 0)::int
$$;

-- Computes `run_at` and `due_at` for a job that is due after `delay` seconds, or else at `moment`,
-- which is in microseconds. Both are NULL without either. A delay of over 30,000 years has no exact
-- end.
CREATE OR REPLACE FUNCTION _skein_due_time(instant DOUBLE PRECISION, delay DOUBLE PRECISION,
    moment BIGINT)
RETURNS TABLE (run_at BIGINT, due_at BIGINT) LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN due.at > exact.now THEN _skein_to_seconds(due.at + 999999)
            ELSE coalesce(_skein_end_of(instant, delay), _skein_to_seconds(moment)) END,
        CASE WHEN due.at > exact.now THEN due.at END
    FROM (SELECT _skein_to_microseconds(instant)) AS exact (now),
        LATERAL (SELECT CASE WHEN delay IS NULL THEN moment
            WHEN delay > 0 AND delay < 1e12
                THEN exact.now
                    + greatest(_skein_to_microseconds(least(greatest(delay, 0), 1e12)), 1)
            END) AS due (at)
$$;

-- Makes a due time earlier if it is more than `max_wait` seconds after the first request, which is
-- in microseconds.
CREATE OR REPLACE FUNCTION _skein_limit_wait(instant DOUBLE PRECISION, first_request BIGINT,
    max_wait DOUBLE PRECISION, INOUT run_at BIGINT, INOUT due_at BIGINT)
LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    latest CONSTANT BIGINT :=
        first_request + greatest(_skein_to_microseconds(least(max_wait, 1e12)), 1);
BEGIN
    IF max_wait < 1e12 AND coalesce(due_at > latest, run_at > _skein_to_seconds(latest)) THEN
        SELECT d.run_at, d.due_at INTO run_at, due_at
        FROM _skein_due_time(instant, NULL, latest) AS d;
    END IF;
END $$;

-- When the holder of a locked unique key was first requested, in microseconds.
CREATE OR REPLACE FUNCTION _skein_first_request(queue_name TEXT, key_name TEXT, job_id BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    RETURN coalesce(
        (SELECT k.requested_at FROM skein_job_keys k
        WHERE k.queue = queue_name AND k.key = key_name AND k.id = job_id),
        (SELECT j.created_at * 1000000 FROM skein_jobs j WHERE j.id = job_id));
END $$;

-- Makes claimable the jobs that have fallen due since the sweep of this second, or that were
-- committed too late for it. `now` is in microseconds. Returns whether it has stopped at its limit.
CREATE OR REPLACE FUNCTION _skein_promote_between_sweeps(queue_name TEXT, now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    promoted_count BIGINT;
BEGIN
    promoted_count :=
        _skein_promote_due(queue_name, _skein_to_seconds(now), _skein_to_seconds(now), now);
    IF promoted_count > 1 THEN
        -- Other claims may have skipped the locked rows.
        PERFORM _skein_wake('queue ' || queue_name);
    END IF;
    RETURN promoted_count >= _skein_sweep_size();
END $$;

-- The microsecond at which time alone changes a queue, or NULL. `now` is in microseconds, too.
CREATE OR REPLACE FUNCTION _skein_next_change_at(queue_name TEXT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    RETURN least(_skein_next_change(queue_name, _skein_to_seconds(now)) * 1000000,
        (SELECT min(j.due_at) FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
            AND j.due_at > now AND j.due_at <= now + _skein_poll_interval() * 1000000
            AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)));
END $$;
