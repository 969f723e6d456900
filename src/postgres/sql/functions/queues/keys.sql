-- Unique keys, and the removal of keys of both kinds. slots.sql has the concurrency keys.
--
-- A unique key belongs to at most one job at a time; an enqueue that meets that job adds none.

-- Locks the keys of new jobs in the order of their names. Calls that locked the same keys in
-- different orders would deadlock. Returns how many of the keys are new, and so have no job.
CREATE OR REPLACE FUNCTION _skein_lock_keys(now BIGINT, queues TEXT[], keys TEXT[]) RETURNS BIGINT
LANGUAGE plpgsql AS $$
DECLARE
    new_count BIGINT;
BEGIN
    INSERT INTO skein_job_keys AS k (queue, key, id, look_at)
    SELECT DISTINCT n.queue, n.key, 0, now + _skein_key_lifetime()
    FROM unnest(queues, keys) AS n (queue, key)
    WHERE n.key IS NOT NULL ORDER BY n.queue, n.key
    ON CONFLICT (queue, key) DO UPDATE SET id = k.id WHERE false; -- locks the row without writing
    GET DIAGNOSTICS new_count = ROW_COUNT;
    RETURN new_count;
END $$;

-- Keeps claims away from a job until this transaction ends. Returns false if the job is processing,
-- has begun or has ended.
--
-- When an enqueue is skipped in favour of an existing job, that job must not start before the
-- enqueue commits, or it would miss the other changes of that transaction. Claims skip locked rows.
-- The lock is the weakest one, so the job can still become pending or held.
CREATE OR REPLACE FUNCTION _skein_lock_unclaimed_job(job_id BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM skein_jobs j
    WHERE j.id = job_id AND NOT j.has_begun
        AND (j.state IN (_skein_pending(), _skein_scheduled(), _skein_held(),
            _skein_waiting())) IS TRUE
    FOR KEY SHARE;
    RETURN FOUND;
END $$;

-- Whether the period of a unique key is still running. A period that begins in the future was
-- stored by a wrong clock, and would swallow jobs until then.
CREATE OR REPLACE FUNCTION _skein_is_in_period(taken_at BIGINT, ends_at BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT ends_at > now AND (taken_at > now + _skein_max_clock_skew()) IS NOT TRUE
$$;

-- The live jobs with a unique key. The comparison of rows keeps a plan from using the primary key.
CREATE OR REPLACE FUNCTION _skein_jobs_of_unique_key(queue_name TEXT, key_name TEXT,
    first_id BIGINT)
RETURNS SETOF skein_jobs LANGUAGE sql STABLE AS $$
    SELECT * FROM skein_jobs j WHERE j.queue = queue_name AND j.state < _skein_finished()
        AND (j.unique_key, j.id) >= (key_name, first_id) AND j.unique_key <= key_name
$$;

-- Locks a unique key, and returns the id of the job that holds it, or NULL. If that job is not
-- claimed yet, it stays unclaimed until this transaction ends. A job that a claim has passed over
-- counts as claimed; see passed_jobs.sql. So does a job that has begun.
CREATE OR REPLACE FUNCTION _skein_key_holder(queue_name TEXT, key_name TEXT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    key_row skein_job_keys;
    holder_id BIGINT;
    locked_id BIGINT;
    is_processing BOOLEAN;
BEGIN
    LOOP
        SELECT * INTO key_row FROM skein_job_keys k
        WHERE k.queue = queue_name AND k.key BETWEEN key_name AND key_name
        ORDER BY k.key DESC LIMIT 1 FOR NO KEY UPDATE; -- as in newest_rows.sql
        EXIT WHEN FOUND;
        PERFORM _skein_lock_keys(now, ARRAY[queue_name], ARRAY[key_name]);
    END LOOP;
    IF _skein_is_in_period(key_row.taken_at, key_row.ends_at, now) THEN
        PERFORM _skein_lock_unclaimed_job(key_row.id)
        WHERE NOT _skein_is_passed_over(key_row.id, now);
        -- A removal ends the period. It does not write that, because it would have to lock the key.
        IF NOT _skein_was_removed(key_row.id) THEN
            RETURN key_row.id;
        END IF;
    END IF;
    LOOP -- search again after the lock, since a claim may come between the two
        SELECT j.id,
            j.state = _skein_processing() OR j.has_begun OR _skein_is_passed_over(j.id, now)
        INTO holder_id, is_processing
        FROM _skein_jobs_of_unique_key(queue_name, key_name, key_row.first_id) AS j
        WHERE (j.state <> _skein_processing() AND j.worker IS NULL AND j.attempts < j.max_attempts
                    AND NOT _skein_has_expired(j.expires_at, now)
                    AND NOT j.has_begun AND NOT _skein_is_passed_over(j.id, now)
                OR j.id = key_row.id AND j.is_unique_running AND (j.state = _skein_processing()
                        AND _skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND NOT _skein_has_expired(j.expires_at, now)))
            AND CASE WHEN _skein_is_held_for_jobs(j.state, j.hold_reason)
                THEN _skein_dependency_error(j.id) IS NULL ELSE true END
        ORDER BY j.id <> key_row.id, j.id LIMIT 1;
        IF holder_id IS NULL OR is_processing OR holder_id = locked_id THEN
            RETURN holder_id;
        END IF;
        locked_id := CASE WHEN _skein_lock_unclaimed_job(holder_id) THEN holder_id END;
    END LOOP;
END $$;

-- Whether a live job holds a locked key while it runs. Only the key's latest job does. An earlier
-- one keeps `is_unique_running`, since a redrive or a move may make it the latest again.
CREATE OR REPLACE FUNCTION _skein_keeps_key_running(queue_name TEXT, key_name TEXT, job_id BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_jobs j WHERE j.id = job_id
            AND (j.is_unique_running AND j.state < _skein_finished()) IS TRUE)
        AND EXISTS (SELECT FROM _skein_find_unique_key(queue_name, key_name) AS k
            WHERE k.id = job_id);
END $$;

-- Whether the job that holds a locked key would still hold it after its claim.
CREATE OR REPLACE FUNCTION _skein_key_outlasts_claim(queue_name TEXT, key_name TEXT, job_id BIGINT,
    now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN _skein_keeps_key_running(queue_name, key_name, job_id)
        OR EXISTS (SELECT FROM skein_job_keys k
            WHERE k.queue = queue_name AND k.key = key_name
                AND _skein_is_in_period(k.taken_at, k.ends_at, now));
END $$;

-- Gives a locked key to a new job. `first_request` is in microseconds.
CREATE OR REPLACE FUNCTION _skein_give_key(queue_name TEXT, key_name TEXT, job_id BIGINT,
    period_end BIGINT, now BIGINT, first_request BIGINT = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_job_keys k
    SET id = job_id, taken_at = now, ends_at = period_end, requested_at = first_request,
        look_at = greatest(now + _skein_key_lifetime(), period_end),
        -- A redriven job has an old id, and is not inserted yet. A new key skips the search.
        first_id = CASE WHEN k.id = 0 THEN k.first_id ELSE least(job_id, (
            SELECT j.id FROM _skein_jobs_of_unique_key(queue_name, key_name, k.first_id) AS j
            ORDER BY j.unique_key, j.id LIMIT 1)) END
    WHERE k.ctid = (SELECT tid FROM _skein_find_unique_key(queue_name, key_name));
END $$;

-- Removes the rows of keys that have no jobs, and returns the number of unique keys removed. Most
-- sweeps have found no key that is due, and pass a `first_look_at` of NULL.
--
-- An enqueue moves `look_at` into the future before it adds a job. So a row that is due here has no
-- job that this transaction cannot see.
CREATE OR REPLACE FUNCTION _skein_forget_keys(queue_name TEXT, now BIGINT,
    first_look_at BIGINT = _skein_min_bigint())
RETURNS BIGINT LANGUAGE plpgsql STRICT AS $$
DECLARE
    recheck_interval CONSTANT BIGINT := 3600; -- for keys that are still in use
    may_stay_open CONSTANT BOOLEAN := NOT (_skein_can_defer() OR _skein_commits_at_once());
    removed_count BIGINT;
BEGIN
    WITH due AS (
        SELECT k.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.unique_key = k.key AND j.state < _skein_finished()
            OFFSET 0) AS is_used
        FROM skein_job_keys k
        WHERE k.queue COLLATE "C" = queue_name AND k.look_at BETWEEN first_look_at AND now
        ORDER BY k.look_at LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_keys k SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND k.ctid = d.tid
    )
    DELETE FROM skein_job_keys k USING due d WHERE NOT d.is_used AND k.ctid = d.tid;
    GET DIAGNOSTICS removed_count = ROW_COUNT;

    WITH due AS (
        SELECT l.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.limit_key = l.key OFFSET 0) AS is_used
        FROM skein_job_limits l
        WHERE l.queue COLLATE "C" = queue_name AND l.look_at BETWEEN first_look_at AND now
            AND _skein_may_lock_key(l.queue, l.key, may_stay_open)
        ORDER BY l.look_at LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_limits l SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND l.ctid = d.tid
    )
    DELETE FROM skein_job_limits l USING due d WHERE NOT d.is_used AND l.ctid = d.tid;
    RETURN removed_count;
END $$;
