-- Holds jobs for their dependencies, and releases them.
--
-- A job that is being held and a dependency that is ending cannot see each other's transactions. So
-- each inserts a request, and a claim reviews the job after the commit. The review of whichever
-- request is committed last sees both.

CREATE OR REPLACE FUNCTION _skein_is_held_for_jobs(state SMALLINT, hold_reason TEXT) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT (state = _skein_waiting() AND hold_reason = 'other_jobs') IS TRUE
$$;

-- Whether a job is held for other jobs, or scheduled for the deadline of its wait for them.
CREATE OR REPLACE FUNCTION _skein_awaits_jobs(dependent_id BIGINT, attempts BIGINT, state SMALLINT,
    hold_reason TEXT)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF state <> _skein_scheduled() THEN
        RETURN _skein_is_held_for_jobs(state, hold_reason);
    END IF;
    RETURN EXISTS (SELECT FROM skein_steps s
        WHERE s.job_id = dependent_id AND s.kind = 'jobs' AND s.suspended_attempt = attempts);
END $$;

-- The highest of a job's awaited dependencies that is live, or NULL. It looks only up to
-- `highest_id`, unless that is NULL. Jobs tend to end in the order of their ids, so the first one
-- usually is live.
CREATE OR REPLACE FUNCTION _skein_live_dependency(dependent_id BIGINT, highest_id BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT d.dependency_id FROM skein_dependencies d
        WHERE ~d.job_id = ~dependent_id AND d.is_awaited
            AND ~d.dependency_id >= ~coalesce(highest_id, _skein_max_bigint())
            AND NOT EXISTS (SELECT FROM skein_dependency_ends e
                WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)
        ORDER BY ~d.job_id, ~d.dependency_id LIMIT 1);
END $$;

-- The text of `core::dependency_error` if a job that this one requires has failed; otherwise NULL.
CREATE OR REPLACE FUNCTION _skein_dependency_error(dependent_id BIGINT) RETURNS TEXT
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT 'dependency failed: job ' || e.dependency_id || CASE e.outcome
            WHEN _skein_outcome_dead() THEN ' has died'
            WHEN _skein_outcome_cancelled() THEN ' was cancelled'
            WHEN _skein_outcome_dropped() THEN ' was dropped'
            ELSE ' has ended, and the database no longer knows how' END
        FROM skein_dependency_ends e WHERE ~e.job_id = ~dependent_id AND e.is_fatal
        ORDER BY e.dependency_id + 0 LIMIT 1);
END $$;

CREATE OR REPLACE FUNCTION _skein_must_wait(dependent_id BIGINT) RETURNS BOOLEAN
LANGUAGE sql STABLE AS $$
    SELECT _skein_live_dependency(dependent_id) IS NOT NULL
        OR _skein_dependency_error(dependent_id) IS NOT NULL
$$;

-- Holds a locked job that has no slot, if its dependencies keep it from running. Returns whether
-- they do. The caller wakes its queue.
CREATE OR REPLACE FUNCTION _skein_hold_for_jobs(dependent_id BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    IF NOT _skein_must_wait(dependent_id) THEN
        RETURN false;
    END IF;
    WITH held AS (
        UPDATE skein_jobs j SET state = _skein_waiting(), hold_reason = 'other_jobs',
            hold_subject = NULL, hold_place = NULL, hold_attempt = NULL
        WHERE j.id = dependent_id RETURNING j.queue
    )
    INSERT INTO skein_review_requests (queue, job_id) SELECT h.queue, dependent_id FROM held h;
    RETURN true;
END $$;

-- Releases those of the held jobs whose wait is over, and makes dead letters of those that can
-- never run. It passes over locked jobs. Each search for a live dependency continues from the last
-- one, so all reviews of a job together read its dependencies about twice.
-- A job with dependencies that are still not watched is not among `reviewed_ids`.
CREATE OR REPLACE FUNCTION _skein_review_jobs(queue_name TEXT, ids BIGINT[], clock DOUBLE PRECISION,
    OUT reviewed_ids BIGINT[], OUT dead_ids BIGINT[])
LANGUAGE plpgsql AS $$
DECLARE
    may_lock CONSTANT BOOLEAN := _skein_commits_at_once() OR NOT _skein_can_defer();
    job RECORD;
    failure TEXT;
    live_id BIGINT;
    released_ids BIGINT[] := '{}';
    early_ids BIGINT[] := '{}'; -- of the jobs whose wait is over before its deadline
BEGIN
    reviewed_ids := '{}';
    dead_ids := '{}';
    FOR job IN SELECT j.id, j.state, j.hold_place FROM skein_jobs j
        WHERE j.id = ANY (ids) AND _skein_awaits_jobs(j.id, j.attempts, j.state, j.hold_reason)
        ORDER BY j.id FOR NO KEY UPDATE SKIP LOCKED
    LOOP
        IF _skein_watch_dependencies(clock, job.id, '{}', may_lock) THEN
            reviewed_ids := reviewed_ids || job.id;
        END IF;
        failure := _skein_dependency_error(job.id);
        IF failure IS NOT NULL THEN
            UPDATE skein_jobs j SET state = _skein_dead(), ended_at = _skein_now(clock),
                last_error = failure
            WHERE j.id = job.id;
            dead_ids := dead_ids || job.id;
            CONTINUE;
        END IF;
        live_id := _skein_live_dependency(job.id, job.hold_place);
        -- A dependency with a higher id may have been redriven since the last review.
        IF live_id IS NULL AND job.hold_place IS NOT NULL THEN
            live_id := _skein_live_dependency(job.id);
        END IF;
        IF live_id IS NULL AND job.state = _skein_scheduled() THEN
            early_ids := early_ids || job.id;
        ELSIF live_id IS NULL THEN
            released_ids := released_ids || job.id;
        ELSIF live_id IS DISTINCT FROM job.hold_place THEN
            UPDATE skein_jobs j SET hold_place = live_id WHERE j.id = job.id;
        END IF;
    END LOOP;
    IF released_ids <> '{}' THEN
        PERFORM _skein_resume_jobs(released_ids, _skein_instant(clock), false);
    END IF;
    IF early_ids <> '{}' THEN
        PERFORM _skein_resume_jobs(early_ids, _skein_instant(clock), true);
    END IF;
    IF dead_ids <> '{}' THEN
        PERFORM _skein_pass_on_ends(dead_ids, NULL),
            _skein_announce_ends(ARRAY[queue_name], dead_ids),
            _skein_enqueue_notices(ARRAY[queue_name], dead_ids, _skein_now(clock));
    END IF;
    IF reviewed_ids <> '{}' THEN
        PERFORM _skein_wake('queue ' || queue_name); -- other claims have skipped the locked rows
    END IF;
END $$;

-- Serves one slice of a queue's requests. A job that is not held needs no review, since whoever
-- holds it asks for one. A locked job keeps one of its requests, and `has_locked_jobs` says so.
-- `has_more` is set only after progress, so that locked rows cannot make a claim spin.
CREATE OR REPLACE FUNCTION _skein_serve_reviews(queue_name TEXT, clock DOUBLE PRECISION,
    OUT dead_ids BIGINT[], OUT has_more BOOLEAN, OUT has_locked_jobs BOOLEAN)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
DECLARE
    request_rows TID[];
    ids BIGINT[];
    transaction_ids BIGINT[];
    held_ids BIGINT[];
    review RECORD;
    served_rows TID[];
BEGIN
    SELECT coalesce(array_agg(r.ctid), '{}'), coalesce(array_agg(r.job_id), '{}'),
        array_agg(r.transaction_id)
    INTO request_rows, ids, transaction_ids
    FROM (SELECT own.ctid, own.job_id, own.transaction_id FROM skein_review_requests own
        WHERE own.queue = queue_name AND own.transaction_id >= _skein_request_horizon(queue_name)
        LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED) AS r;
    held_ids := ARRAY(SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (ids) AND _skein_awaits_jobs(j.id, j.attempts, j.state, j.hold_reason));
    review := _skein_review_jobs(queue_name, held_ids, clock);
    PERFORM _skein_forget_workflows(ids);

    -- A job that is not locked here may be held and reviewed before this transaction commits. That
    -- review would miss what this transaction has done, so its own requests for such a job stay.
    served_rows := ARRAY(
        SELECT r.tid FROM unnest(request_rows, ids, transaction_ids) AS r (tid, id, transaction_id)
        WHERE r.transaction_id <> txid_current_if_assigned() OR r.id = ANY (review.reviewed_ids)
        EXCEPT
        SELECT request_rows[array_position(ids, locked.id)]
        FROM (SELECT unnest(held_ids) EXCEPT SELECT unnest(review.reviewed_ids)) AS locked (id));
    DELETE FROM skein_review_requests r WHERE r.ctid = ANY (served_rows);
    -- Unserved requests go to the back, or a slice of them would hide all later ones.
    IF cardinality(request_rows) = _skein_slice_size() THEN
        UPDATE skein_review_requests r SET transaction_id = DEFAULT
        WHERE r.ctid = ANY (request_rows);
    END IF;
    dead_ids := review.dead_ids;
    has_locked_jobs := cardinality(served_rows) < cardinality(request_rows);
    has_more := dead_ids <> '{}' OR cardinality(request_rows) = _skein_slice_size()
        AND served_rows <> '{}';
END $$;

-- Serves the requests of a queue until none is left or `max_jobs` have died, and returns those
-- jobs.
CREATE OR REPLACE FUNCTION _skein_serve_all_reviews(queue_name TEXT, clock DOUBLE PRECISION,
    max_jobs BIGINT)
RETURNS TABLE (id BIGINT, last_error TEXT) LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    slice RECORD;
BEGIN
    LOOP
        slice := _skein_serve_reviews(queue_name, clock);
        RETURN QUERY
        SELECT j.id, j.last_error FROM skein_jobs j WHERE j.id = ANY (slice.dead_ids) ORDER BY j.id;
        PERFORM _skein_drop_dead_letters(ARRAY[queue_name], cardinality(slice.dead_ids))
        WHERE slice.dead_ids <> '{}';
        max_jobs := max_jobs - cardinality(slice.dead_ids);
        EXIT WHEN NOT slice.has_more OR max_jobs <= 0;
    END LOOP;
END $$;
