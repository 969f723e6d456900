-- Records which jobs depend on which, and how those have ended; reviews.sql acts on that.
--
-- The dependent job writes `skein_dependencies`, and the job that ends only inserts into
-- `skein_dependency_ends`. So a parent and its children never wait for each other's transactions.
--
-- A job that ends looks for its dependents only if it is watched, which takes a write to its row.
-- A transaction that may stay open does that in its commit, and nobody waits for a locked row.
-- Whatever is left stays in `skein_watch_requests` for the reviews of the dependent job.

-- Those of `ids` that are not yet dependencies of a job.
CREATE OR REPLACE FUNCTION _skein_new_dependencies(dependent_id BIGINT, ids BIGINT[])
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(SELECT unnest(ids) EXCEPT SELECT d.dependency_id FROM skein_dependencies d
        WHERE d.job_id = dependent_id AND d.dependency_id = ANY (ids));
END $$;

CREATE OR REPLACE FUNCTION _skein_absent_jobs(ids BIGINT[]) RETURNS SETOF BIGINT
LANGUAGE sql STABLE AS $$
    SELECT unnest(ids) EXCEPT SELECT j.id FROM skein_jobs j WHERE j.id = ANY (ids)
$$;

-- Locks those of the jobs that nobody else has locked, and returns their ids. It writes each row
-- once in a transaction, even if that changes nothing. Whoever ends such a job therefore waits for
-- this transaction and then sees the dependency, or fails because its snapshot is too old.
CREATE OR REPLACE FUNCTION _skein_watch_jobs(ids BIGINT[]) RETURNS BIGINT[] LANGUAGE plpgsql AS $$
DECLARE
    queues TEXT[];
BEGIN
    SELECT array_agg(l.id), array_agg(l.queue) FILTER (WHERE l.state = _skein_pending())
    INTO ids, queues
    FROM (SELECT j.id, j.queue, j.state FROM skein_jobs j WHERE j.id = ANY (ids)
        FOR NO KEY UPDATE SKIP LOCKED) AS l;
    UPDATE skein_jobs j SET is_in_workflow = true
    WHERE j.id = ANY (ids) AND NOT (j.is_in_workflow AND j.xmin = pg_current_xact_id()::xid);
    PERFORM _skein_wake_queues('queue ', queues); -- claims have skipped the locked rows
    RETURN ids;
END $$;

-- Records the ends of those dependencies that have already ended, and returns their ids. A dead
-- letter counts only if it is among `locked_ids`, since a redrive could not remove that record yet.
CREATE OR REPLACE FUNCTION _skein_copy_ends(clock DOUBLE PRECISION, dependent_id BIGINT,
    ids BIGINT[], locked_ids BIGINT[])
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
BEGIN
    WITH ended AS MATERIALIZED (
        SELECT * FROM _skein_ends_in_rows(ids) AS job WHERE job.outcome = _skein_outcome_finished()
            OR job.outcome IS NOT NULL AND job.id = ANY (locked_ids)
        UNION ALL
        SELECT absent_id, job.outcome, job.last_error, job.died_at
        FROM _skein_absent_jobs(ids) AS absent_id, _skein_find_end(clock, absent_id) AS job
        WHERE job.outcome IS NOT NULL
    ), recorded AS (
        INSERT INTO skein_dependency_ends (job_id, dependency_id, outcome, last_error, died_at,
            is_fatal, result)
        SELECT dependent_id, e.*, d.is_required AND e.outcome <> _skein_outcome_finished(),
            _skein_result_of(e.id, e.outcome, _skein_now(clock))
        FROM ended e CROSS JOIN LATERAL (SELECT own.is_required FROM skein_dependencies own
            WHERE own.job_id = dependent_id AND own.dependency_id = e.id OFFSET 0) AS d
        ON CONFLICT DO NOTHING
    )
    SELECT array_agg(e.id) INTO ids FROM ended e;
    RETURN ids;
END $$;

-- Makes sure that a locked job learns of the ends of `ids`, and of the jobs in its watch request.
-- Returns false if it has left some of them in a watch request. Without `may_lock`, it leaves most
-- live jobs there.
CREATE OR REPLACE FUNCTION _skein_watch_dependencies(clock DOUBLE PRECISION, dependent_id BIGINT,
    ids BIGINT[], may_lock BOOLEAN)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    earlier_ids BIGINT[];
    locked_ids BIGINT[];
BEGIN
    DELETE FROM skein_watch_requests r WHERE r.job_id = dependent_id
    RETURNING r.dependency_ids INTO earlier_ids;
    ids := ids || earlier_ids;
    IF ids = '{}' THEN
        RETURN true;
    ELSIF may_lock THEN
        locked_ids := _skein_watch_jobs(ids);
    ELSE -- after an ack of these, `_skein_find_end` could not tell that they have succeeded
        locked_ids := (SELECT _skein_watch_jobs(array_agg(id)) FROM unnest(ids) AS id
            WHERE id <= (SELECT greatest(_skein_last_old_drop(),
                    _skein_first_known_block() * 64 + 63))
                -- Even if this role is exempt, that of the review may not be.
                OR (SELECT c.relrowsecurity FROM pg_class c WHERE c.oid = 'skein_jobs'::regclass)
            HAVING count(*) > 0);
    END IF;
    ids := ARRAY(SELECT unnest(ids)
        EXCEPT SELECT unnest(locked_ids || _skein_copy_ends(clock, dependent_id, ids, locked_ids)));
    IF ids <> '{}' THEN
        SET CONSTRAINTS skein_watch_in_commit DEFERRED;
        INSERT INTO skein_watch_requests VALUES (dependent_id, ids, NOT may_lock
            AND _skein_can_defer() AND current_setting('transaction_isolation') = 'read committed');
    END IF;
    RETURN ids = '{}';
END $$;

CREATE OR REPLACE FUNCTION _skein_watch_in_commit() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    IF NOT _skein_is_fired_early() THEN
        PERFORM _skein_watch_dependencies(NULL, NEW.job_id, '{}', true);
    END IF;
    RETURN NULL;
END $$;

DO $$
BEGIN
    CREATE CONSTRAINT TRIGGER skein_watch_in_commit AFTER INSERT ON skein_watch_requests
    INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.is_for_commit)
    EXECUTE FUNCTION _skein_watch_in_commit();
EXCEPTION WHEN duplicate_object THEN
    NULL; -- such a trigger cannot be replaced
END $$;

-- The lowest of the ids that no committed job has had, or NULL. An id that only may be uncommitted
-- is accepted, and its dependents wait until that is settled.
CREATE OR REPLACE FUNCTION _skein_first_unknown_job(clock DOUBLE PRECISION, ids BIGINT[])
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    absent_id BIGINT;
    job RECORD;
BEGIN
    FOR absent_id IN SELECT * FROM _skein_absent_jobs(ids) ORDER BY 1 LOOP
        job := _skein_find_end(clock, absent_id);
        IF job.outcome = _skein_outcome_unknown()
            OR job.outcome IS NULL AND job.queue IS NULL
                AND _skein_is_locked_alone(_skein_new_job_lock(absent_id, false))
        THEN
            RETURN absent_id;
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

-- Gives a locked job a dependency like `model` on each of `ids`. One that exists only gains the
-- flags of `model`.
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
    -- Children and waits are never part of a user's transaction.
    PERFORM _skein_watch_dependencies(clock, model.job_id, new_ids,
        may_lock => NOT model.is_after OR _skein_commits_at_once());
END $$;

-- The result of a job if it has finished. Without `now`, it may be one that has expired.
CREATE OR REPLACE FUNCTION _skein_result_of(ended_id BIGINT, outcome BIGINT, now BIGINT)
RETURNS TEXT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT r.result FROM skein_job_results r
        WHERE r.id = ended_id AND outcome = _skein_outcome_finished()
            AND NOT _skein_has_expired(r.expires_at, now));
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
        SELECT removed_id, outcome_if_removed, NULL, NULL FROM _skein_absent_jobs(ids) AS removed_id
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
    ), watches AS (
        DELETE FROM skein_watch_requests r WHERE r.job_id = ANY (gone_ids)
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
