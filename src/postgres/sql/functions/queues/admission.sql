-- Decides which pending jobs a claim may take from a queue with stored settings.
--
-- Other claims cannot see the permits that a claim has taken until it commits, so it locks the
-- bucket of the rate. It may be part of a long transaction, so the others do not wait for a locked
-- bucket. They go without the queue's jobs, and are woken by the commit.

-- The microseconds after which a claim looks again if another transaction was in its way, since a
-- rollback wakes nobody.
CREATE OR REPLACE FUNCTION _skein_locked_pause()
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS 'SELECT 250000';

-- The permits that the rate of a queue has at hand, and the microsecond at which it may have more.
-- If there are any, the bucket stays locked. `settings` need not be the newest version of its row.
CREATE OR REPLACE FUNCTION _skein_lock_queue_permits(settings skein_queue_settings,
    clock DOUBLE PRECISION, OUT permits BIGINT, OUT retry_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    now BIGINT := _skein_exact_now(clock);
    filling CONSTANT BIGINT := now - (settings.arrival - settings.spacing * settings.burst);
BEGIN
    IF filling BETWEEN 0 AND settings.spacing - 1 THEN
        SELECT 0, now + settings.spacing - filling INTO permits, retry_at;
        RETURN;
    END IF;
    SELECT * INTO settings FROM skein_queue_settings s
    WHERE s.ctid = (SELECT * FROM _skein_find_settings_tid(settings.queue))
    FOR NO KEY UPDATE SKIP LOCKED;
    now := _skein_exact_now(clock);
    IF NOT FOUND THEN
        SELECT 0, now + _skein_locked_pause() INTO permits, retry_at;
        RETURN;
    ELSIF filling < 0 THEN -- the clock has gone back
        UPDATE skein_queue_settings s
        SET arrival = _skein_arrival_after(0, s.arrival, s.spacing, s.burst, now)
        WHERE s.queue = settings.queue;
    END IF;
    SELECT * INTO permits, retry_at
    FROM _skein_bucket(settings.arrival, settings.spacing, settings.burst, now);
END $$;

-- How many more jobs of a key its limit allows to be processing, or NULL if the key has no row.
CREATE OR REPLACE FUNCTION _skein_key_places(queue_name TEXT, key_name TEXT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT coalesce(
            (SELECT s.concurrency FROM _skein_find_key_settings(queue_name, key_name) AS s),
            (SELECT s.key_concurrency FROM _skein_find_settings(queue_name) AS s),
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
        AND (j.state = _skein_pending() AND NOT _skein_has_expired(j.expires_at, now)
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

-- Narrows a search down to the jobs that the settings admit, one by one. `free_places` are
-- those of the queue, or NULL. `counts_keys` is NULL if the slots of all keys obey their limits.
-- Otherwise it says whether this is the one claim that may count and take their jobs.
CREATE OR REPLACE FUNCTION _skein_narrow_search(INOUT search skein_search, now BIGINT,
    free_places BIGINT, counts_keys BOOLEAN)
LANGUAGE plpgsql AS $$
DECLARE
    -- While keys are counted, any number of jobs may be refused.
    max_candidates CONSTANT BIGINT :=
        CASE WHEN counts_keys IS NOT NULL THEN search.max_jobs + _skein_sweep_size() END;
    candidates REFCURSOR;
    is_full BOOLEAN := false;
    job RECORD;
    ids BIGINT[] := '{}';
    started_keys TEXT[] := '{}'; -- of the admitted jobs that were not running before
BEGIN
    OPEN candidates FOR
        SELECT * FROM _skein_first_jobs(search.queue, search.ranges, max_candidates);
    search.ranges := '{}';
    WHILE cardinality(ids) < search.max_jobs LOOP
        IF NOT is_full AND cardinality(started_keys) >= free_places THEN
            is_full := true; -- only a job that occupies a place can still be taken
            CLOSE candidates;
            OPEN candidates FOR SELECT * FROM _skein_lapsed_jobs(search.queue) AS j
                ORDER BY j.job_position;
        END IF;
        FETCH candidates INTO job;
        EXIT WHEN NOT FOUND;
        CONTINUE WHEN _skein_has_expired(job.expires_at, now)
            OR search.max_suspects = 0 AND job.is_suspect OR job.id = ANY (ids);
        CONTINUE WHEN counts_keys IS NOT NULL AND job.limit_key IS NOT NULL AND NOT job.is_lapsed
            AND NOT (counts_keys AND _skein_key_has_room(search.queue, job.limit_key,
                cardinality(array_positions(started_keys, job.limit_key))));
        CONTINUE WHEN NOT
            _skein_lock_candidate(search.queue, job.id, job.job_position, job.is_lapsed, now);

        search.ranges :=
            search.ranges + skein_ranges(skein_range(job.job_position, job.job_position, '[]'));
        ids := ids || job.id;
        started_keys := started_keys || CASE WHEN NOT job.is_lapsed THEN ARRAY[job.limit_key] END;
    END LOOP;
    CLOSE candidates;
END $$;

-- Restricts a search to what the settings allow. Most often that is only a number of jobs.
CREATE OR REPLACE FUNCTION _skein_admit_jobs(INOUT search skein_search, clock DOUBLE PRECISION,
    now BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    settings skein_queue_settings;
    counts_keys BOOLEAN;
    free_places BIGINT;
    is_contended BOOLEAN;
    permits BIGINT;
    next_permit_at BIGINT;
BEGIN
    SELECT * INTO settings FROM _skein_find_settings(search.queue);
    IF settings.next_key IS NOT NULL THEN -- a new `key_concurrency` has not reached all keys
        counts_keys := EXISTS (SELECT FROM skein_queue_settings s WHERE s.queue = search.queue
            FOR NO KEY UPDATE SKIP LOCKED);
        IF counts_keys THEN
            search.is_unfinished :=
                _skein_apply_key_concurrency(search.queue, clock) OR search.is_unfinished;
            search.ranges := (_skein_read_watermark('queue ' || search.queue)).ranges;
        END IF;
    END IF;

    -- A claim must not keep places or permits from others unless it has jobs for them.
    search.max_jobs :=
        (SELECT count(*) FROM _skein_first_jobs(search.queue, search.ranges, search.max_jobs));
    IF search.max_jobs > 0 AND settings.concurrency IS NOT NULL THEN
        SELECT * INTO search.max_jobs, free_places, is_contended
        FROM _skein_reserve_places(search.queue, settings.concurrency, search.max_jobs);
    END IF;
    IF search.max_jobs > 0 AND settings.permits IS NOT NULL THEN
        SELECT * INTO permits, next_permit_at FROM _skein_lock_queue_permits(settings, clock);
        search.max_jobs := least(search.max_jobs, permits);
        search.is_paced := true;
    END IF;
    search.retry_at := least(search.retry_at, CASE WHEN permits = 0 THEN next_permit_at END, CASE
        WHEN is_contended OR counts_keys IS NOT NULL
        THEN _skein_exact_now(clock) + _skein_locked_pause() END);

    IF search.max_jobs = 0 THEN
        search.ranges := '{}';
    ELSIF free_places < search.max_jobs OR counts_keys IS NOT NULL THEN
        search := _skein_narrow_search(search, now, free_places, counts_keys);
    END IF;
END $$;
