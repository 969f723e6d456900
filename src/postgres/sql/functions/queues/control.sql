-- Changes and cancels live jobs.

-- Whether a change makes a job start over. A new payload restarts only a job that has not begun.
CREATE OR REPLACE FUNCTION _skein_restarts(job skein_jobs, new_payload TEXT, starts_over BOOLEAN)
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT starts_over OR NOT job.has_begun AND (new_payload <> job.payload) IS TRUE
$$;

-- Changes a job that no worker holds and that can still run. Arguments that are NULL change
-- nothing. Returns whether there was such a job. `new_due_at` belongs to `new_run_at`; see
-- due_times.sql. `first_step` belongs to `starts_over`, and names the first step to remove.
CREATE OR REPLACE FUNCTION _skein_change(queue_name TEXT, job_id BIGINT, now BIGINT,
    new_payload TEXT, new_priority BIGINT, new_run_at BIGINT,
    new_due_at BIGINT = NULL, starts_over BOOLEAN = false, first_step TEXT = NULL,
    skips_begun BOOLEAN = false)
RETURNS BOOLEAN LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    due_second BIGINT := new_run_at;
    key_name TEXT;
    restarts_workflow BOOLEAN;
    first_number BIGINT := 0;
    keeps_steps BOOLEAN := NOT starts_over;
BEGIN
    IF first_step IS NOT NULL THEN
        SELECT max(s.number) FILTER (WHERE s.name = first_step),
            max(s.number) FILTER (WHERE s.name = first_step) > min(s.number)
        INTO first_number, keeps_steps FROM skein_steps s WHERE s.job_id = _skein_change.job_id;
        IF first_number IS NULL THEN
            RETURN false;
        END IF;
    END IF;
    -- Waits for a transaction that may be extending the lease, so that the next statements see
    -- that.
    PERFORM FROM skein_jobs j WHERE j.id = job_id
        AND (j.state = _skein_processing()
            AND NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now)) IS TRUE
    FOR NO KEY UPDATE;
    IF FOUND THEN
        PERFORM _skein_apply_heartbeats(ARRAY[job_id], now - 1);
    END IF;
    IF due_second IS NULL AND new_payload IS NOT NULL AND NOT skips_begun THEN
        -- The handler of a suspended job may wait for another signal with the new payload.
        SELECT now INTO due_second FROM skein_jobs j
        WHERE j.id = _skein_change.job_id AND j.payload <> new_payload AND EXISTS (
            SELECT FROM skein_steps s
            WHERE s.job_id = j.id AND s.suspended_attempt = j.attempts OFFSET 0);
    END IF;
    UPDATE skein_jobs j SET
        payload = coalesce(new_payload, j.payload),
        has_begun = j.has_begun AND keeps_steps,
        (checkpoint, progress, progress_text) = (
            SELECT j.checkpoint, j.progress, j.progress_text
            WHERE NOT _skein_restarts(j, new_payload, starts_over)),
        -- `attempts` is part of the fence and must not fall, so a job that starts over gets its
        -- attempts back through `max_attempts`.
        max_attempts = CASE WHEN _skein_restarts(j, new_payload, starts_over)
            THEN _skein_add(j.max_attempts, j.attempts - j.uncounted) ELSE j.max_attempts END,
        uncounted = CASE WHEN _skein_restarts(j, new_payload, starts_over)
            THEN j.attempts ELSE j.uncounted END,
        lapses = CASE WHEN _skein_restarts(j, new_payload, starts_over) THEN 0
            ELSE j.lapses + (j.worker IS NOT NULL)::int END,
        priority = coalesce(new_priority, j.priority),
        run_at = coalesce(due_second, j.run_at),
        due_at = CASE WHEN due_second IS NULL THEN j.due_at ELSE new_due_at END,
        state = CASE
            WHEN j.state = _skein_waiting() AND due_second IS NULL
                OR _skein_is_held_for_jobs(j.state, j.hold_reason) THEN j.state
            WHEN coalesce(due_second > now,
                    j.state = _skein_scheduled() AND (j.run_at > now OR j.due_at IS NOT NULL))
                THEN _skein_scheduled()
            WHEN j.state = _skein_held() OR j.limit_key IS NOT NULL THEN _skein_held()
            ELSE _skein_pending() END,
        worker = NULL, leased_until = NULL, claimed_at = NULL
    WHERE j.id = job_id AND (j.queue = queue_name AND j.state < _skein_finished()) IS TRUE
        AND (j.state <> _skein_processing()
            OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now))
        AND j.attempts < j.max_attempts AND NOT _skein_has_expired(j.expires_at, now)
        AND NOT (skips_begun AND j.has_begun)
    RETURNING j.limit_key, j.is_in_workflow AND starts_over INTO key_name, restarts_workflow;
    IF NOT FOUND THEN
        RETURN false;
    ELSIF restarts_workflow THEN
        PERFORM _skein_restart_workflow(job_id, first_number, now, due_second IS NOT NULL);
    END IF;
    IF key_name IS NOT NULL THEN
        PERFORM _skein_assign_slots(ARRAY[queue_name], ARRAY[key_name], ARRAY[job_id],
            instant => now);
    END IF;
    PERFORM _skein_enforce_capacity(c, ARRAY[job_id], now, is_change => true)
    FROM skein_capacities c WHERE c.queue = queue_name;
    PERFORM _skein_wake('queue ' || queue_name), _skein_wake('jobs of ' || queue_name);
    RETURN true;
END $$;

-- Removes those of the jobs that are live, and returns their ids.
CREATE OR REPLACE FUNCTION _skein_cancel(queue_name TEXT, ids BIGINT[], instant DOUBLE PRECISION,
    outcome BIGINT = _skein_outcome_cancelled())
RETURNS SETOF BIGINT LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    removed_ids BIGINT[];
    keys TEXT[];
    workflow_ids BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.queue = queue_name AND j.state < _skein_finished()) IS TRUE
        RETURNING j.id, j.limit_key, j.is_in_workflow
    )
    SELECT array_agg(r.id), array_agg(r.limit_key), array_agg(r.id) FILTER (WHERE r.is_in_workflow)
    INTO removed_ids, keys, workflow_ids FROM removed r;
    IF removed_ids IS NULL THEN
        RETURN;
    ELSIF workflow_ids IS NOT NULL THEN
        PERFORM _skein_pass_on_ends(workflow_ids, outcome);
    END IF;
    IF outcome = _skein_outcome_dropped() THEN
        PERFORM _skein_record_drops(removed_ids);
    ELSE
        PERFORM _skein_record_ends(removed_ids,
            array_fill(NULL::BIGINT, ARRAY[cardinality(removed_ids)]));
    END IF;
    PERFORM _skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys,
        instant => instant);
    PERFORM _skein_announce_ends(ARRAY[queue_name], removed_ids);
    RETURN QUERY SELECT unnest(removed_ids);
END $$;
