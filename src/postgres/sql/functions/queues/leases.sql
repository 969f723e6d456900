-- Extends the leases of jobs.
--
-- A heartbeat leaves the row of its job unchanged. Under REPEATABLE READ, a transaction cannot
-- change a row that has changed since its snapshot, so a handler's own heartbeat would make its ack
-- fail. The new end and the progress go to `skein_heartbeats` instead:
--
-- * A lease ends at the later of the times in the two tables, and the progress of a heartbeat takes
--   precedence. The view `skein_shown_jobs` has the combined values.
-- * Whoever ends a lease and keeps its job copies the heartbeat to the job's row.
-- * A sweep removes a heartbeat once its time has passed. So an ack need not know about heartbeats.
--
-- The lock of a job's row also guards its heartbeat: whoever takes a job whose lease has lapsed
-- checks the lease again once it has that lock. For a heartbeat that meets the lock of another
-- transaction, see common/lease_extensions.sql.

-- Identifies the lease of a job in `skein_lease_extensions`.
CREATE OR REPLACE FUNCTION _skein_job_fence(id BIGINT, attempt BIGINT) RETURNS TEXT
LANGUAGE sql IMMUTABLE AS $$
    SELECT id::text || '/' || attempt::text
$$;

-- The last second of a lease. `stored_end` is that in the job's row.
CREATE OR REPLACE FUNCTION _skein_lease_end(job_id BIGINT, job_attempt BIGINT, stored_end BIGINT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN greatest(stored_end, (SELECT h.leased_until FROM skein_heartbeats h
        WHERE h.id = job_id AND h.attempt = job_attempt));
END $$;

-- Whether the lease of a processing job holds, as far as the current snapshot shows.
CREATE OR REPLACE FUNCTION _skein_shows_lease(id BIGINT, attempt BIGINT,
    leased_until BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE sql STABLE AS $$
    SELECT leased_until >= now OR _skein_lease_end(id, attempt, leased_until) >= now
        OR _skein_is_extended(_skein_job_fence(id, attempt), now)
$$;

-- Whether the lease of a processing job must be respected. A transaction with a snapshot of its own
-- misses later heartbeats, so it can never tell that a lease has lapsed.
CREATE OR REPLACE FUNCTION _skein_is_leased(id BIGINT, attempt BIGINT,
    leased_until BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE sql STABLE AS $$
    SELECT _skein_shows_lease(id, attempt, leased_until, now)
        OR current_setting('transaction_isolation') IN ('repeatable read', 'serializable')
$$;

-- Checks the lease of a job again, after the calling statement has locked its row. A volatile
-- function takes a new snapshot, and so sees the heartbeat of a transaction that held the lock when
-- that statement began.
CREATE OR REPLACE FUNCTION _skein_is_still_leased(id BIGINT, attempt BIGINT, leased_until BIGINT,
    now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql VOLATILE AS $$
BEGIN
    RETURN _skein_is_leased(id, attempt, leased_until, now);
END $$;

-- Stores the heartbeat of a locked job. A progress of NULL keeps the earlier one.
CREATE OR REPLACE FUNCTION _skein_write_heartbeat(beat skein_heartbeats) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO skein_heartbeats AS h VALUES (beat.*)
    ON CONFLICT (id, attempt) DO UPDATE SET leased_until = beat.leased_until,
        progress = coalesce(beat.progress, h.progress),
        progress_text = CASE WHEN beat.progress IS NULL THEN h.progress_text
            ELSE beat.progress_text END;
END $$;

-- Stores the heartbeat of a locked job, or returns false if this transaction's snapshot is older
-- than the job's last heartbeat. Only a transaction with a snapshot of its own pays for the
-- subtransaction.
CREATE OR REPLACE FUNCTION _skein_try_write_heartbeat(beat skein_heartbeats) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        PERFORM _skein_write_heartbeat(beat);
        RETURN true;
    END IF;
    BEGIN
        PERFORM _skein_write_heartbeat(beat);
        RETURN true;
    EXCEPTION WHEN serialization_failure THEN
        RETURN false;
    END;
END $$;

-- Renews a lease if its fence holds, and saves the job's progress. Otherwise the results are NULL.
-- It passes over a job that another transaction has locked, unless the lease is so close to its end
-- that this may be a sweep. That close to the end it also writes the job's row, because a sweep
-- that has already begun would not see the heartbeat.
CREATE OR REPLACE FUNCTION _skein_extend_job(now BIGINT, job_id BIGINT, job_worker TEXT,
    attempt BIGINT, seconds BIGINT, new_progress DOUBLE PRECISION, new_progress_text TEXT,
    OUT lease_end BIGINT, OUT is_stopping BOOLEAN)
LANGUAGE plpgsql AS $$
DECLARE
    fence CONSTANT TEXT := _skein_job_fence(job_id, attempt);
    job RECORD;
BEGIN
    SELECT j.stopping_attempt,
        _skein_shows_lease(job_id, attempt, j.leased_until, now + 1) AS is_safe,
        NOT EXISTS (SELECT FROM skein_jobs l WHERE l.id = job_id FOR NO KEY UPDATE SKIP LOCKED)
            AS is_locked
    INTO job FROM skein_jobs j
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing());
    IF NOT FOUND THEN
        RETURN;
    ELSIF job.is_locked AND job.is_safe THEN
        lease_end := _skein_add(now, seconds);
        is_stopping := job.stopping_attempt = attempt;
        PERFORM _skein_record_extension(fence, lease_end, now);
        RETURN;
    END IF;

    SELECT j.queue, j.stopping_attempt,
        _skein_lease_end(job_id, attempt, j.leased_until) AS old_end,
        j.state = _skein_pending() OR NOT job.is_safe OR _skein_add(now, seconds) < j.leased_until
            AS must_change
    INTO job FROM skein_jobs j
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing())
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    lease_end := _skein_add(now, seconds);
    is_stopping := job.stopping_attempt = attempt;
    IF NOT _skein_try_write_heartbeat((job_id, attempt, job.queue, lease_end, new_progress,
        new_progress_text))
        OR job.must_change
    THEN
        UPDATE skein_jobs j SET state = _skein_processing(), leased_until = lease_end,
            progress = coalesce(new_progress, j.progress),
            progress_text = CASE WHEN new_progress IS NULL THEN j.progress_text
                ELSE new_progress_text END
        WHERE j.id = job_id;
    END IF;
    PERFORM _skein_forget_extensions(fence);
    IF lease_end < job.old_end THEN
        PERFORM _skein_wake('queue ' || job.queue);
    END IF;
    IF lease_end < job.old_end OR new_progress IS NOT NULL THEN
        PERFORM _skein_wake('jobs of ' || job.queue);
    END IF;
END $$;

-- Called after progress was written to the row of a job, which the progress of its heartbeat would
-- hide. A transaction with a snapshot of its own leaves that to the next heartbeat.
CREATE OR REPLACE FUNCTION _skein_announce_progress(queue_name TEXT, job_id BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        UPDATE skein_heartbeats h SET progress = NULL, progress_text = NULL WHERE h.id = job_id;
    END IF;
    PERFORM _skein_wake('jobs of ' || queue_name);
END $$;

-- Copies the heartbeats of jobs to their rows, if their leases end by `last_second`.
CREATE OR REPLACE FUNCTION _skein_apply_heartbeats(ids BIGINT[], last_second BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    beat skein_heartbeats;
BEGIN
    FOR beat IN SELECT * FROM skein_heartbeats h
        WHERE h.id = ANY (ids) AND (h.leased_until <= last_second) IS TRUE
    LOOP
        UPDATE skein_jobs j SET leased_until = greatest(j.leased_until, beat.leased_until),
            progress = coalesce(beat.progress, j.progress),
            progress_text = CASE WHEN beat.progress IS NULL THEN j.progress_text
                ELSE beat.progress_text END
        WHERE j.id = beat.id
            AND (j.attempts = beat.attempt AND j.state = _skein_processing()) IS TRUE;
    END LOOP;
END $$;

-- Removes one slice of the heartbeats whose time has passed after `since`. Those of leases that
-- have lapsed are copied first, so that the sweep finds the lapse in the job's row.
CREATE OR REPLACE FUNCTION _skein_sweep_heartbeats(queue_name TEXT, since BIGINT, now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    beat RECORD;
BEGIN
    FOR beat IN SELECT h.ctid AS tid, h.id, h.attempt FROM skein_heartbeats h
        WHERE h.queue = queue_name AND h.leased_until > since AND h.leased_until < now
        ORDER BY h.leased_until LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED
    LOOP
        IF EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = beat.id
                AND (j.attempts = beat.attempt AND j.state = _skein_processing()) IS TRUE)
        THEN
            CONTINUE WHEN NOT EXISTS (
                SELECT FROM skein_jobs j WHERE j.id = beat.id FOR NO KEY UPDATE SKIP LOCKED);
            PERFORM _skein_apply_heartbeats(ARRAY[beat.id], now - 1);
        END IF;
        DELETE FROM skein_heartbeats h WHERE h.ctid = beat.tid;
    END LOOP;
END $$;

-- Gives the holders of leases `length` seconds; see runtime/lease_grace.hpp. Returns the new end.
-- It passes over locked jobs, as claims do, and does nothing for a role that may only enqueue.
CREATE OR REPLACE FUNCTION _skein_renew_lapsed_jobs(clock DOUBLE PRECISION,
    look_back DOUBLE PRECISION, length DOUBLE PRECISION, step DOUBLE PRECISION)
RETURNS DOUBLE PRECISION LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    new_end CONSTANT BIGINT := ceil(now + length);
    first_end CONSTANT BIGINT := floor(now - look_back);
    job RECORD;
BEGIN
    IF NOT has_table_privilege('skein_jobs', 'UPDATE') THEN
        RETURN now + length;
    END IF;
    -- A heartbeat that reaches the end of a grace period was written after its start.
    FOR job IN SELECT l.id, grace.ends_at
        FROM skein_jobs l, _skein_grace_end(l.leased_until,
            CASE WHEN l.grace_end = l.leased_until
                AND NOT _skein_shows_lease(l.id, l.attempts, _skein_min_bigint(), l.grace_end)
                THEN l.lapsed_before_grace END,
            floor(now), new_end, round(step)) AS grace (ends_at)
        WHERE l.state = _skein_processing() AND l.leased_until < new_end
            AND _skein_shows_lease(l.id, l.attempts, l.leased_until, first_end)
            AND NOT _skein_shows_lease(l.id, l.attempts, l.leased_until, new_end)
            AND grace.ends_at IS NOT NULL
        FOR NO KEY UPDATE OF l SKIP LOCKED
    LOOP
        UPDATE skein_jobs j SET leased_until = job.ends_at, grace_end = job.ends_at,
            lapsed_before_grace =
                NOT _skein_shows_lease(j.id, j.attempts, j.leased_until, floor(now)::bigint)
        WHERE j.id = job.id;
    END LOOP;
    RETURN now + length;
END $$;

-- Whether a full queue may drop a job: it is live, has not begun, and no lease on it holds.
CREATE OR REPLACE FUNCTION _skein_is_droppable(job skein_jobs, now BIGINT)
RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT (job.state < _skein_finished() AND NOT job.has_begun
        AND (job.state <> _skein_processing()
            OR NOT _skein_is_leased(job.id, job.attempts, job.leased_until, now))) IS TRUE
$$;
