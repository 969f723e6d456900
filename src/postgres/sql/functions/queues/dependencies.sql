-- Records which jobs depend on which, and how those have ended; reviews.sql acts on that.
--
-- The dependent job writes `skein_dependencies`, and the job that ends only inserts into
-- `skein_dependency_ends`. So a parent and its children never wait for each other's transactions.

-- Those of `ids` that are not yet dependencies of a job.
CREATE OR REPLACE FUNCTION _skein_new_dependencies(dependent_id BIGINT, ids BIGINT[])
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(SELECT unnest(ids) EXCEPT SELECT d.dependency_id FROM skein_dependencies d
        WHERE d.job_id = dependent_id AND d.dependency_id = ANY (ids));
END $$;

-- Locks jobs that are about to become dependencies, and returns the ids that have no row. It writes
-- each row, even if that changes nothing. Whoever ends such a job therefore waits for this
-- transaction and then sees the dependency, or fails because its snapshot is too old.
CREATE OR REPLACE FUNCTION _skein_watch_jobs(ids BIGINT[]) RETURNS BIGINT[] LANGUAGE plpgsql AS $$
DECLARE
    queues TEXT[];
BEGIN
    FOR pass IN 1..2 LOOP -- a redrive replaces the row for which the first pass has waited
        EXIT WHEN ids = '{}';
        WITH watched AS (
            UPDATE skein_jobs j SET is_in_workflow = true WHERE j.id = ANY (ARRAY(
                SELECT l.id FROM skein_jobs l WHERE l.id = ANY (ids)
                ORDER BY l.id FOR NO KEY UPDATE))
            RETURNING j.id, j.queue, j.state
        )
        SELECT ARRAY(SELECT unnest(ids) EXCEPT SELECT w.id FROM watched w),
            ARRAY(SELECT w.queue FROM watched w WHERE w.state = _skein_pending())
        INTO ids, queues;
        PERFORM _skein_wake_queues('queue ', queues); -- claims have skipped the locked rows
    END LOOP;
    RETURN ids;
END $$;

-- A job that was committed after this transaction's snapshot looks finished. This raises a
-- serialization failure for such a job, because a unique index sees all rows. The inserts are
-- undone.
CREATE OR REPLACE FUNCTION _skein_require_visible_end(absent_id BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, max_attempts, created_at)
    VALUES (absent_id, '', _skein_finished(), '', 0, 0, 0, 0) ON CONFLICT DO NOTHING;
    INSERT INTO skein_job_ends (number, id) OVERRIDING SYSTEM VALUE VALUES (-absent_id, absent_id)
    ON CONFLICT DO NOTHING;
    RAISE no_data_found;
EXCEPTION WHEN no_data_found THEN
    NULL;
END $$;

-- The lowest of the ids without a row that no committed job has had, or NULL. If only the lock of a
-- whole block says that a job may be uncommitted, it cannot tell, and the caller must try again.
CREATE OR REPLACE FUNCTION _skein_first_unknown_job(clock DOUBLE PRECISION, absent_ids BIGINT[])
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    absent_id BIGINT;
    job RECORD;
BEGIN
    FOR absent_id IN SELECT unnest(absent_ids) ORDER BY 1 LOOP
        job := _skein_find_end(clock, absent_id);
        IF job.outcome IS NULL AND job.queue IS NULL
            AND pg_try_advisory_xact_lock_shared(_skein_new_job_lock(absent_id, false))
        THEN
            RAISE lock_not_available
                USING MESSAGE = format('job %s may belong to an open transaction', absent_id);
        ELSIF job.outcome IS NULL OR job.outcome = _skein_outcome_unknown() THEN
            RETURN absent_id;
        ELSIF current_setting('transaction_isolation') <> 'read committed' THEN
            PERFORM _skein_require_visible_end(absent_id);
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

-- Gives a job a dependency like `model` on each of `ids`. One that exists only gains the flags of
-- `model`. The others must have been committed, and have gone through `_skein_watch_jobs`.
CREATE OR REPLACE FUNCTION _skein_add_dependencies(clock DOUBLE PRECISION, model skein_dependencies,
    ids BIGINT[])
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    new_ids CONSTANT BIGINT[] := _skein_new_dependencies(model.job_id, ids);
BEGIN
    INSERT INTO skein_dependencies AS d
        (job_id, dependency_id, queue, is_child, is_awaited, is_after, is_required)
    SELECT model.job_id, unnest(ids), model.queue, model.is_child, model.is_awaited, model.is_after,
        model.is_required
    ON CONFLICT (job_id, dependency_id) DO UPDATE
    SET is_child = d.is_child OR model.is_child, is_awaited = d.is_awaited OR model.is_awaited
    WHERE model.is_child > d.is_child OR model.is_awaited > d.is_awaited;

    DELETE FROM skein_dependency_ends e
    WHERE e.job_id = model.job_id AND e.dependency_id = ANY (new_ids);
    INSERT INTO skein_dependency_ends (job_id, dependency_id, outcome, last_error,
        died_at, is_fatal, result)
    SELECT model.job_id, ended.*, model.is_required AND ended.outcome <> _skein_outcome_finished(),
        _skein_result_of(ended.id, ended.outcome, _skein_now(clock))
    FROM (
        SELECT job.* FROM _skein_ends_in_rows(new_ids) AS job WHERE job.outcome IS NOT NULL
        UNION ALL
        SELECT absent.id, coalesce(job.outcome, _skein_outcome_finished()),
            job.last_error, job.died_at
        FROM (SELECT unnest(new_ids) EXCEPT SELECT j.id FROM skein_jobs j
            WHERE j.id = ANY (new_ids))
            AS absent (id), _skein_find_end(clock, absent.id) AS job) AS ended;
END $$;

-- The result of a job if it has finished. Without `now`, it may be one that has expired.
CREATE OR REPLACE FUNCTION _skein_result_of(ended_id BIGINT, outcome BIGINT, now BIGINT)
RETURNS TEXT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT r.result FROM skein_job_results r
        WHERE r.id = ended_id AND outcome = _skein_outcome_finished()
            AND (now IS NULL OR _skein_is_kept(r.created_at, r.expires_at, now)) IS TRUE);
END $$;

-- Gives the dependents of a job a result that was saved after its ack.
CREATE OR REPLACE FUNCTION _skein_pass_on_result(ended_id BIGINT, new_result TEXT) RETURNS VOID
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
BEGIN
    UPDATE skein_dependency_ends e SET result = new_result
    WHERE e.dependency_id = ended_id AND e.outcome = _skein_outcome_finished()
        AND e.job_id = ANY (ARRAY(
            SELECT d.job_id FROM skein_dependencies d WHERE d.dependency_id + 0 = ended_id));
END $$;

-- What the rows of jobs say about their ends. The outcome of a live job is NULL.
CREATE OR REPLACE FUNCTION _skein_ends_in_rows(ids BIGINT[])
RETURNS TABLE (id BIGINT, outcome BIGINT, last_error TEXT, died_at BIGINT) LANGUAGE sql STABLE AS $$
    SELECT j.id,
        CASE j.state WHEN _skein_finished() THEN _skein_outcome_finished()
            WHEN _skein_dead() THEN _skein_outcome_dead() END::bigint,
        CASE WHEN j.state = _skein_dead() THEN j.last_error END,
        CASE WHEN j.state = _skein_dead() THEN j.ended_at END
    FROM skein_jobs j WHERE j.id = ANY (ids)
$$;

-- Applies `enqueue_options::after` to new jobs. `after_numbers` says to which element of the first
-- two arrays each of `after_ids` belongs. An element that has added no job has no id.
CREATE OR REPLACE FUNCTION _skein_hold_new_jobs(clock DOUBLE PRECISION, ids BIGINT[],
    even_if_faileds BOOLEAN[], after_numbers BIGINT[], after_ids BIGINT[])
RETURNS VOID LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off AS $$
DECLARE
    job RECORD;
    queue_name TEXT;
BEGIN
    FOR job IN SELECT ids[a.number] AS id, even_if_faileds[a.number] IS NOT TRUE AS is_required,
            array_agg(a.id) AS dependency_ids
        FROM unnest(after_numbers, after_ids) AS a (number, id) GROUP BY a.number
    LOOP
        CONTINUE WHEN job.id IS NULL;
        UPDATE skein_jobs j SET is_in_workflow = true WHERE j.id = job.id RETURNING j.queue
        INTO queue_name;
        PERFORM _skein_add_dependencies(clock,
            ROW(job.id, NULL, queue_name, false, true, true, job.is_required), job.dependency_ids);
        PERFORM _skein_hold_for_jobs(job.id);
    END LOOP;
END $$;

-- Called for jobs in workflows that may just have ended. It tells their dependents, and removes the
-- workflows of those that have left no dead letter. A job without a row has `outcome_if_removed`.
CREATE OR REPLACE FUNCTION _skein_pass_on_ends(ids BIGINT[], outcome_if_removed BIGINT) RETURNS VOID
LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off AS $$
DECLARE
    queues TEXT[];
    doomed_queues TEXT[];
BEGIN
    WITH ended AS (
        SELECT job.* FROM _skein_ends_in_rows(ids) AS job WHERE job.outcome IS NOT NULL
        UNION ALL
        SELECT removed.id, outcome_if_removed, NULL, NULL
        FROM (SELECT unnest(ids) EXCEPT SELECT j.id FROM skein_jobs j
            WHERE j.id = ANY (ids)) AS removed (id)
    ), told AS MATERIALIZED (
        SELECT d.job_id, d.queue, e.*, d.is_required
            AND e.outcome <> _skein_outcome_finished() AS is_fatal
        FROM ended e CROSS JOIN LATERAL (
            SELECT * FROM skein_dependencies own WHERE own.dependency_id + 0 = e.id OFFSET 0) AS d
    ), recorded AS (
        INSERT INTO skein_dependency_ends (job_id, dependency_id, outcome, last_error,
            died_at, is_fatal, result)
        SELECT t.job_id, t.id, t.outcome, t.last_error, t.died_at, t.is_fatal,
            _skein_result_of(t.id, t.outcome, NULL)
        FROM told t
        ON CONFLICT DO NOTHING
    ), requested AS (
        INSERT INTO skein_review_requests (queue, job_id)
        SELECT DISTINCT t.queue, t.job_id FROM told t
    )
    SELECT ARRAY(SELECT DISTINCT t.queue FROM told t),
        ARRAY(SELECT DISTINCT t.queue FROM told t WHERE t.is_fatal)
    INTO queues, doomed_queues;
    PERFORM _skein_wake_queues('queue ', queues), _skein_wake_queues('jobs of ', doomed_queues);
    PERFORM _skein_forget_workflows(ids);
END $$;

-- Removes the steps and the dependencies of those of the jobs that are neither live nor dead
-- letters. A dependency that looks live may be recording its end right now, so a review removes
-- that later.
CREATE OR REPLACE FUNCTION _skein_forget_workflows(ids BIGINT[]) RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    gone_ids CONSTANT BIGINT[] := ARRAY(SELECT unnest(ids) EXCEPT SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.state <> _skein_finished()) IS TRUE);
BEGIN
    IF gone_ids = '{}' THEN
        RETURN;
    END IF;
    WITH steps AS (
        DELETE FROM skein_steps s WHERE s.job_id = ANY (gone_ids)
    ), lineage AS (
        DELETE FROM skein_children c WHERE c.id = ANY (gone_ids)
    ), ends AS (
        DELETE FROM skein_dependency_ends e WHERE e.job_id = ANY (gone_ids)
    ), removed AS (
        DELETE FROM skein_dependencies d WHERE d.job_id = ANY (gone_ids) RETURNING d.*
    )
    INSERT INTO skein_review_requests (queue, job_id)
    SELECT DISTINCT d.queue, d.job_id FROM removed d WHERE NOT EXISTS (
        SELECT FROM skein_dependency_ends e
        WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0);
END $$;

-- Called for a job in a workflow that has just been redriven. If its last wait for jobs has a
-- deadline, it is not held: its handler suspends it again for the time that is left.
CREATE OR REPLACE FUNCTION _skein_reopen_workflow(revived_id BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM skein_dependency_ends e
    WHERE e.dependency_id = revived_id AND e.job_id = ANY (ARRAY(
        SELECT d.job_id FROM skein_dependencies d WHERE d.dependency_id + 0 = revived_id));
    UPDATE skein_steps s SET suspended_attempt = NULL
    WHERE s.job_id = revived_id AND s.suspended_attempt IS NOT NULL;
    PERFORM _skein_hold_for_jobs(revived_id)
    WHERE (SELECT s.deadline FROM skein_steps s WHERE s.job_id = revived_id AND s.kind = 'jobs'
        ORDER BY s.number DESC LIMIT 1) IS NULL;
END $$;
