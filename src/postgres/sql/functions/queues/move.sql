-- Moves live jobs to another queue.
--
-- A move takes its locks in the order of an enqueue: unique keys, then jobs, then concurrency keys.

-- Gives a locked job its unique key in the target, where that key must be free. The period of the
-- key and its first request go with the job.
CREATE OR REPLACE FUNCTION _skein_move_key(source TEXT, target TEXT, key_name TEXT, job_id BIGINT,
    now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    old skein_job_keys;
BEGIN
    SELECT * INTO old FROM skein_job_keys k
    WHERE k.queue = source AND k.key = key_name AND k.id = job_id;
    IF FOUND THEN
        UPDATE skein_job_keys k SET id = 0, first_id = 0, ends_at = NULL, requested_at = NULL
        WHERE k.queue = source AND k.key = key_name;
    END IF;
    PERFORM _skein_give_key(target, key_name, job_id, old.ends_at, now, old.requested_at);
    -- A later job with the same key must find this one in the target.
    UPDATE skein_jobs j SET queue = target WHERE j.id = job_id;
END $$;

-- Locks and returns those of the jobs that can still be claimed, and for which the target has room.
-- A job needs room for at least `min_bytes`. Those with a unique key are in the target already.
CREATE OR REPLACE FUNCTION _skein_choose_moves(source TEXT, target TEXT, ids BIGINT[], now BIGINT,
    min_bytes BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
DECLARE
    free_jobs BIGINT;
    free_bytes BIGINT;
    job RECORD;
    chosen_ids BIGINT[] := '{}';
BEGIN
    PERFORM _skein_lock_keys(now, array_agg(q.name), array_agg(j.unique_key))
    FROM skein_jobs j, (VALUES (source), (target)) AS q (name)
    WHERE j.id = ANY (ids) AND (j.queue = source AND j.unique_key IS NOT NULL) IS TRUE;
    SELECT c.max_jobs - u.jobs, c.max_bytes - u.bytes INTO free_jobs, free_bytes
    FROM skein_capacities c, _skein_usage_of(target) AS u WHERE c.queue = target;
    FOR job IN SELECT j.id, j.worker, j.unique_key, j.is_in_workflow,
            greatest(octet_length(j.payload), min_bytes) AS bytes
        FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.queue = source AND j.state < _skein_finished()) IS TRUE
            AND (j.state <> _skein_processing()
                OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now))
            AND j.attempts < j.max_attempts AND NOT _skein_has_expired(j.expires_at, now)
        ORDER BY j.id FOR UPDATE
    LOOP
        EXIT WHEN free_jobs <= 0;
        CONTINUE WHEN job.bytes > free_bytes
            OR job.is_in_workflow AND _skein_dependency_error(job.id) IS NOT NULL
            OR job.unique_key IS NOT NULL
                AND _skein_key_holder(target, job.unique_key, now) IS NOT NULL;
        IF job.worker IS NOT NULL THEN -- an empty change takes a lapsed job from its worker
            CONTINUE WHEN NOT _skein_change(source, job.id, now, NULL, NULL, NULL);
        END IF;
        IF job.unique_key IS NOT NULL THEN
            PERFORM _skein_move_key(source, target, job.unique_key, job.id, now);
        END IF;
        chosen_ids := chosen_ids || job.id;
        free_jobs := free_jobs - 1;
        free_bytes := free_bytes - job.bytes;
    END LOOP;
    RETURN chosen_ids;
END $$;

-- The producer's limit that a concurrency key gets in the target. If the key has jobs there, their
-- limit stays.
CREATE OR REPLACE FUNCTION _skein_limit_after_move(source TEXT, target TEXT, key_name TEXT,
    moved_ids BIGINT[])
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    RETURN coalesce(
        (SELECT l.slot_count FROM skein_job_limits l
        WHERE l.queue = target AND l.key = key_name AND EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = target AND j.limit_key = key_name AND j.state < _skein_finished()
                AND j.id <> ALL (moved_ids))),
        (SELECT l.slot_count FROM skein_job_limits l WHERE l.queue = source AND l.key = key_name),
        (SELECT max(r.slots) FROM skein_slot_requests r
        WHERE r.transaction_id = txid_current() AND NOT r.is_for_claims AND r.queue = source
            AND r.key = key_name),
        1);
END $$;

-- Passes on the slots that moved jobs had in the source, and lets them compete in the target.
CREATE OR REPLACE FUNCTION _skein_move_slots(source TEXT, target TEXT, ids BIGINT[],
    instant DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_assign_slots(array_agg(n.queue), array_agg(k.key), array_agg(n.id),
        array_agg(n.slots), instant)
    FROM (SELECT j.limit_key || '' AS key, array_agg(j.id) FILTER (WHERE j.state = _skein_held())
            AS held_ids
        FROM skein_jobs j WHERE j.id = ANY (ids) AND num_nonnulls(j.limit_key) = 1
        GROUP BY 1) AS k,
        _skein_limit_after_move(source, target, k.key, ids) AS l (slots),
        LATERAL (VALUES (source, NULL::bigint, NULL::bigint), (target, NULL, l.slots)
            UNION ALL SELECT target, unnest(k.held_ids), l.slots) AS n (queue, id, slots)
    HAVING count(*) > 0;
END $$;

-- Has the target's claims review a moved job of a workflow. A dependency that is ending right now
-- would still ask those of the source, so the live ones are watched again.
CREATE OR REPLACE FUNCTION _skein_move_dependencies(target TEXT, moved_id BIGINT,
    instant DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_dependencies d SET queue = target WHERE d.job_id = moved_id;
    IF FOUND THEN
        PERFORM _skein_watch_dependencies(instant, moved_id, ARRAY(
            SELECT d.dependency_id FROM skein_dependencies d
            WHERE d.job_id = moved_id AND NOT EXISTS (SELECT FROM skein_dependency_ends e
                WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)),
            _skein_commits_at_once());
        INSERT INTO skein_review_requests (queue, job_id) VALUES (target, moved_id);
    END IF;
END $$;

-- Moves those of the jobs that `_skein_choose_moves` allows, and returns their ids.
CREATE OR REPLACE FUNCTION _skein_move_jobs(source TEXT, target TEXT, ids BIGINT[],
    instant DOUBLE PRECISION, min_bytes BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
DECLARE
    first_time BIGINT;
    high BIGINT;
    low BIGINT;
BEGIN
    ids := _skein_choose_moves(source, target, ids, floor(instant)::bigint, min_bytes);
    IF ids = '{}' THEN
        RETURN ids;
    END IF;
    -- Most jobs keep their state, and so need no trigger to lower the watermark for each of them.
    WITH moved AS (
        UPDATE skein_jobs j SET queue = target, released_at = NULL, release_number = NULL,
            hold_attempt = NULL
        WHERE j.id = ANY (ids) RETURNING j.state, j.priority, j.run_at
    )
    SELECT min(m.run_at), max(m.priority), min(m.priority) INTO first_time, high, low
    FROM moved m WHERE m.state = _skein_pending();
    IF first_time IS NOT NULL THEN
        PERFORM _skein_lower_watermark('queue ' || target, range_merge(
            _skein_rest_of_priority(high, first_time, ids[1]),
            _skein_rest_of_priority(low, first_time, ids[1])));
    END IF;
    -- A job leaves its waiting list and its slot. The target's sweeps have passed its due time.
    UPDATE skein_jobs j SET due_at = NULL, run_at = coalesce(_skein_to_seconds(j.due_at), j.run_at),
        state = CASE WHEN j.limit_key IS NULL THEN _skein_pending() ELSE _skein_held() END
    WHERE j.id = ANY (ids) AND CASE j.state
        WHEN _skein_pending() THEN j.limit_key IS NOT NULL
        WHEN _skein_waiting() THEN j.hold_reason = 'rate_limit'
        WHEN _skein_scheduled() THEN _skein_falls_due_at(j.state, j.run_at, j.due_at)
            <= _skein_to_microseconds(instant) END;
    PERFORM _skein_move_dependencies(target, j.id, instant) FROM skein_jobs j
    WHERE j.id = ANY (ids) AND j.is_in_workflow;
    PERFORM _skein_move_slots(source, target, ids, instant),
        _skein_announce_ends(ARRAY[source], ids);
    -- A lifted capacity may have left rows of the source behind.
    PERFORM _skein_count_jobs(source, ids), _skein_count_jobs(target, ids)
    FROM skein_capacities c WHERE c.queue = target;
    PERFORM _skein_wake('queue ' || target);
    RETURN ids;
END $$;
