-- Decides which pending jobs a claim may take from a queue with stored settings.
--
-- Other claims cannot see the jobs and permits that a claim has taken until it commits. So the
-- claims of a queue with a limit or a rate wait for each other, and a claim locks the bucket of
-- each key that has a rate. It may be part of a long transaction, so the others wait only briefly
-- for the queue, and not at all for a bucket. They then return without those jobs, and look again
-- after `_skein_locked_pause`.

-- In microseconds.
CREATE OR REPLACE FUNCTION _skein_locked_pause()
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS 'SELECT 1000000';

-- Whether a claim has to ask `_skein_admit_jobs`. The slots of keys already obey their limits.
CREATE OR REPLACE FUNCTION _skein_needs_admission(queue_name TEXT) RETURNS SETOF BOOLEAN
LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT FROM skein_queue_settings s
            WHERE s.queue = queue_name
                AND num_nonnulls(s.concurrency, s.permits, s.next_key) > 0 OFFSET 0)
        OR EXISTS (SELECT FROM skein_key_settings s
            WHERE s.queue COLLATE "POSIX" = queue_name AND s.permits IS NOT NULL OFFSET 0)
$$;

-- Does what the settings leave to claims. `checks_keys` says that a key may have more pending jobs
-- than a lowered `key_concurrency` allows, and `is_unfinished` that the next claim can go on.
CREATE OR REPLACE FUNCTION _skein_prepare_admission(queue_name TEXT, clock DOUBLE PRECISION,
    OUT checks_keys BOOLEAN, OUT is_unfinished BOOLEAN)
LANGUAGE plpgsql AS $$
BEGIN
    checks_keys := EXISTS (SELECT FROM skein_queue_settings s
        WHERE s.queue = queue_name AND s.next_key IS NOT NULL);
    is_unfinished := false;
    IF checks_keys AND pg_try_advisory_xact_lock(_skein_claims_lock(queue_name)) THEN
        is_unfinished := _skein_apply_key_concurrency(queue_name, clock);
    END IF;
    is_unfinished := _skein_wake_paced_keys(queue_name, clock) OR is_unfinished;
END $$;

-- Takes the lock of a queue's claims, and returns false if another transaction keeps it for too
-- long.
CREATE OR REPLACE FUNCTION _skein_lock_claims(queue_name TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql SET lock_timeout = '150ms' AS $$
BEGIN
    IF pg_try_advisory_xact_lock(_skein_claims_lock(queue_name)) THEN
        RETURN true;
    END IF;
    BEGIN
        PERFORM pg_advisory_xact_lock(_skein_claims_lock(queue_name));
        RETURN true;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
        RETURN false;
    END;
END $$;

-- What the settings of the queue itself allow: how many more jobs may be processing, and how many
-- may take a permit. NULL is no limit. `retry_at` is the microsecond at which there may be more
-- `permits`. A claim without permits may take jobs that have begun, but only if it `is_locked`.
--
-- It looks first without the lock, and takes that only if the claim may get a job. Otherwise a
-- claim that goes on to its next queue would keep the lock, and could wait for one that has the
-- opposite order.
CREATE OR REPLACE FUNCTION _skein_queue_allowance(queue_name TEXT, clock DOUBLE PRECISION,
    checks_keys BOOLEAN, OUT places BIGINT, OUT permits BIGINT, OUT retry_at BIGINT,
    OUT is_locked BOOLEAN)
LANGUAGE plpgsql AS $$
DECLARE
    settings skein_queue_settings;
    now BIGINT;
    has_clock_gone_back BOOLEAN;
BEGIN
    is_locked := false;
    LOOP
        SELECT * INTO settings FROM skein_queue_settings s WHERE s.queue = queue_name;
        now := _skein_exact_now(clock);
        has_clock_gone_back := (settings.arrival - settings.spacing * settings.burst > now) IS TRUE;
        SELECT * INTO permits, retry_at
        FROM _skein_bucket(settings.arrival, settings.spacing, settings.burst, now);
        places := CASE WHEN settings.concurrency IS NOT NULL THEN settings.concurrency - (
            SELECT count(*) FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_processing()) END;
        EXIT WHEN is_locked;

        IF settings.concurrency IS NULL AND settings.permits IS NULL AND NOT checks_keys
            OR NOT has_clock_gone_back AND (places <= 0
                OR permits <= 0 AND NOT EXISTS (SELECT FROM _skein_begun_jobs(queue_name, 1)))
        THEN
            RETURN;
        END IF;
        is_locked := _skein_lock_claims(queue_name);
        IF NOT is_locked THEN
            SELECT NULL, 0, _skein_exact_now(clock) + _skein_locked_pause()
            INTO places, permits, retry_at;
            RETURN;
        END IF;
    END LOOP;
    IF has_clock_gone_back THEN
        UPDATE skein_queue_settings s
        SET arrival = _skein_arrival_after(0, s.arrival, s.spacing, s.burst, now)
        WHERE s.queue = queue_name;
    END IF;
END $$;

-- Whether the rate of a key allows one more job after `taken` others. If it does, the bucket stays
-- locked. If it does not, `retry_at` is the microsecond at which it may.
CREATE OR REPLACE FUNCTION _skein_lock_key_permit(queue_name TEXT, key_name TEXT, taken BIGINT,
    clock DOUBLE PRECISION, OUT has_rate BOOLEAN, OUT retry_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    settings skein_key_settings;
    now BIGINT;
BEGIN
    has_rate := EXISTS (SELECT FROM skein_key_settings s
        WHERE s.queue = queue_name AND s.key = key_name AND (s.permits IS NOT NULL) IS TRUE);
    IF has_rate THEN
        SELECT * INTO settings FROM skein_key_settings s
        WHERE s.queue = queue_name AND s.key = key_name FOR NO KEY UPDATE SKIP LOCKED;
        now := _skein_exact_now(clock);
        retry_at := CASE WHEN NOT FOUND THEN now + _skein_locked_pause() ELSE (
            SELECT b.next_permit_at
            FROM _skein_bucket(settings.arrival, settings.spacing, settings.burst, now) AS b
            WHERE b.permits <= taken) END;
    END IF;
END $$;

-- How many more jobs of a key its limit allows to be processing, or NULL if the key has no row.
CREATE OR REPLACE FUNCTION _skein_key_places(queue_name TEXT, key_name TEXT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT coalesce(
            (SELECT s.concurrency FROM skein_key_settings s
                WHERE s.queue = queue_name AND s.key = key_name),
            (SELECT s.key_concurrency FROM skein_queue_settings s WHERE s.queue = queue_name),
            l.slot_count)
        - (SELECT count(*)
            FROM _skein_jobs_of_key(l.queue, l.key, l.first, _skein_processing(), NULL))
        FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name);
END $$;

-- Whether the limit of a key allows one more job to run, besides `taken` that this claim is taking.
CREATE OR REPLACE FUNCTION _skein_key_has_room(queue_name TEXT, key_name TEXT, taken BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (_skein_key_places(queue_name, key_name) <= taken
        + (SELECT count(*) FROM _skein_lapsed_jobs(queue_name) AS j
            WHERE (j.limit_key = key_name) IS TRUE))
        IS NOT TRUE;
END $$;

-- Locks a pending job that a claim wants. Returns false if it has changed, or if another
-- transaction has locked it.
CREATE OR REPLACE FUNCTION _skein_lock_candidate(queue_name TEXT, job_id BIGINT,
    job_position BIGINT[], is_lapsed BOOLEAN, now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM skein_jobs j
    WHERE j.id = job_id
        AND (j.state = _skein_pending() AND (j.expires_at IS NULL OR j.expires_at > now)
            AND _skein_ready_position(j) = job_position
            AND (j.worker IS NOT NULL) = is_lapsed) IS TRUE
    FOR UPDATE SKIP LOCKED;
    IF FOUND THEN
        RETURN true;
    END IF;
    PERFORM _skein_record_passed_jobs(queue_name,
        skein_ranges(skein_range(job_position, job_position, '[]')), job_position, now);
    RETURN false;
END $$;

-- Locks up to `max_jobs` of the jobs in `scanned` that the settings admit, and returns a range for
-- each, which begins with that job. `ids` and `paced_keys` are for `_skein_take_permits`.
-- `retry_at` is the microsecond at which time alone may admit another job, and `began_at` that in
-- which the claim began.
--
-- With `has_more_dead` or `checks_keys`, any number of jobs may be refused, so it stops after some.
CREATE OR REPLACE FUNCTION _skein_admit_jobs(queue_name TEXT, scanned skein_ranges,
    clock DOUBLE PRECISION, began_at BIGINT, max_jobs BIGINT, skips_suspects BOOLEAN,
    has_more_dead BOOLEAN, checks_keys BOOLEAN, OUT ranges skein_ranges, OUT ids BIGINT[],
    OUT paced_keys TEXT[], OUT retry_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_to_seconds(began_at);
    max_candidates CONSTANT BIGINT :=
        CASE WHEN has_more_dead OR checks_keys THEN max_jobs + _skein_sweep_size() END;
    allowance RECORD;
    unreserved_places BIGINT; -- those that no job with a lapsed lease keeps
    candidates REFCURSOR;
    is_full BOOLEAN := false;
    job RECORD;
    permit RECORD;
    started_keys TEXT[] := '{}'; -- of the admitted jobs that were not running before
BEGIN
    SELECT '{}', '{}', '{}', _skein_next_key_wake(queue_name, began_at)
    INTO ranges, ids, paced_keys, retry_at;
    IF NOT EXISTS (SELECT FROM _skein_first_jobs(queue_name, scanned, 1)) THEN
        RETURN; -- without the lock, which others would have to wait for
    END IF;
    allowance := _skein_queue_allowance(queue_name, clock, checks_keys);
    IF allowance.places IS NOT NULL THEN
        unreserved_places := allowance.places - (SELECT count(*)
            FROM _skein_lapsed_jobs(queue_name));
    END IF;
    OPEN candidates FOR SELECT * FROM _skein_first_jobs(queue_name, scanned, max_candidates);
    WHILE cardinality(ids) < least(max_jobs, allowance.places) LOOP
        IF NOT is_full AND cardinality(started_keys) >= unreserved_places THEN
            is_full := true; -- only a job that occupies a place can still be taken
            CLOSE candidates;
            OPEN candidates FOR SELECT * FROM _skein_lapsed_jobs(queue_name) AS j
                ORDER BY j.job_position;
        END IF;
        FETCH candidates INTO job;
        EXIT WHEN NOT FOUND;
        CONTINUE WHEN job.expires_at <= now OR skips_suspects AND job.is_suspect
            OR job.id = ANY (ids);
        IF allowance.permits <= 0 AND NOT (job.has_begun AND allowance.is_locked) THEN
            retry_at := least(retry_at, allowance.retry_at);
            EXIT WHEN NOT allowance.is_locked;
            CONTINUE WHEN is_full;
            CLOSE candidates;
            OPEN candidates FOR SELECT * FROM _skein_begun_jobs(queue_name, max_candidates);
            CONTINUE;
        END IF;
        CONTINUE WHEN checks_keys AND NOT job.is_lapsed AND NOT _skein_key_has_room(queue_name,
            job.limit_key, cardinality(array_positions(started_keys, job.limit_key)));
        permit := _skein_lock_key_permit(queue_name,
            CASE WHEN NOT job.has_begun THEN job.limit_key END,
            cardinality(array_positions(paced_keys, job.limit_key)), clock);
        retry_at := least(retry_at, permit.retry_at);
        CONTINUE WHEN permit.retry_at IS NOT NULL
            OR NOT _skein_lock_candidate(queue_name, job.id, job.job_position, job.is_lapsed, now);

        ranges := ranges + skein_ranges(skein_range(job.job_position, job.job_position, '[]'));
        ids := ids || job.id;
        allowance.permits := allowance.permits - (NOT job.has_begun)::int;
        paced_keys := array_append(paced_keys, CASE WHEN permit.has_rate THEN job.limit_key END);
        IF NOT job.is_lapsed THEN
            started_keys := array_append(started_keys, job.limit_key);
        END IF;
    END LOOP;
    CLOSE candidates;
END $$;
