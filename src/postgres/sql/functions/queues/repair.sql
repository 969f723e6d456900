-- Finds and repairs what is left of jobs that were deleted by hand. A trigger could prevent that
-- damage, but every ack would pay for it.

-- Whether nothing will ever release the held jobs of a key: it is not paused, no job has a slot to
-- pass on, and no claim has a reason to assign one. A whole slice of requests may hide one for this
-- key.
CREATE OR REPLACE FUNCTION _skein_is_key_stalled(queue_name TEXT, key_name TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN NOT EXISTS (SELECT FROM skein_job_limits l
            WHERE l.queue = queue_name AND l.key = key_name AND EXISTS (
                SELECT FROM (VALUES (_skein_pending()), (_skein_processing())) AS s (state),
                    _skein_jobs_of_key(l.queue, l.key, l.first, s.state, 1)))
        AND NOT EXISTS (SELECT FROM skein_key_settings s
            WHERE s.queue = queue_name AND s.key = key_name AND s.concurrency = 0)
        AND (SELECT count(*) < _skein_slice_size() AND bool_or(request.key = key_name) IS NOT TRUE
            FROM (SELECT r.key FROM skein_slot_requests r
                WHERE r.queue = queue_name AND r.is_for_claims
                LIMIT _skein_slice_size()) AS request);
END $$;

-- The damage that concerns some ids. The function is STABLE, so that it sees all or nothing of
-- each commit.
--
--     kind            the job `id`
--     'capacity'      is missing, but counts towards the capacity of `queue`
--     'dependency'    is missing, but is live for a job of `queue` that depends on it
--     'key'           is held by `key`, which has stalled
CREATE OR REPLACE FUNCTION _skein_find_damage(ids BIGINT[])
RETURNS TABLE (kind TEXT, queue TEXT, id BIGINT, key TEXT) LANGUAGE plpgsql STABLE AS $$
DECLARE
    missing_ids CONSTANT BIGINT[] := ARRAY(SELECT * FROM _skein_absent_jobs(ids));
BEGIN
    IF row_security_active('skein_jobs') THEN -- a hidden job would look deleted
        RETURN;
    END IF;
    RETURN QUERY
    SELECT 'capacity', b.queue, b.id, NULL FROM skein_bounded_jobs b WHERE b.id = ANY (missing_ids)
    UNION ALL
    SELECT 'dependency', dependent.queue, missing.id, NULL
    FROM unnest(missing_ids) AS missing (id), LATERAL (
        SELECT d.queue FROM skein_dependencies d WHERE d.dependency_id + 0 = missing.id
            AND EXISTS (SELECT FROM skein_jobs j WHERE j.id = d.job_id OFFSET 0)
            AND NOT EXISTS (SELECT FROM skein_dependency_ends e
                WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)
            -- A job that is not watched yet may have finished, which a review will find out.
            AND NOT EXISTS (SELECT FROM skein_watch_requests r
                WHERE r.job_id = d.job_id AND d.dependency_id = ANY (r.dependency_ids) OFFSET 0)
        LIMIT 1) AS dependent
    UNION ALL
    SELECT 'key', held.* FROM (
        SELECT j.queue || '' AS queue, min(j.id), j.limit_key || '' AS key FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.state = _skein_held()) IS TRUE GROUP BY 1, 3 OFFSET 0) AS held
    WHERE _skein_is_key_stalled(held.queue, held.key);
END $$;

-- The ids of a queue that a check examines: the first and the last of its counted jobs and of its
-- held jobs, and the jobs that those wait for. Damage stays while healthy jobs leave, so it ends up
-- among the first.
CREATE OR REPLACE FUNCTION _skein_ids_to_check(queue_name TEXT) RETURNS BIGINT[]
LANGUAGE plpgsql STABLE SET enable_sort = off AS $$
DECLARE
    sample_size CONSTANT INTEGER := 200;
BEGIN
    RETURN ARRAY(
        WITH counted AS NOT MATERIALIZED (
            SELECT * FROM skein_bounded_jobs b WHERE b.queue = queue_name
        ), held AS NOT MATERIALIZED (
            SELECT * FROM skein_jobs j
            WHERE j.queue = queue_name AND (j.state IN (_skein_held(), _skein_waiting())) IS TRUE
        )
        SELECT job.id FROM (VALUES (false), (true)) AS part (is_dead), LATERAL (
            (SELECT id FROM counted WHERE is_dead = part.is_dead
                ORDER BY rank, id + 0 LIMIT sample_size)
            UNION ALL
            (SELECT id FROM counted WHERE is_dead = part.is_dead
                ORDER BY rank DESC, id + 0 DESC LIMIT sample_size)) AS job
        UNION ALL
        SELECT CASE WHEN _skein_is_held_for_jobs(job.state, job.hold_reason)
            THEN _skein_live_dependency(job.id, job.hold_place) ELSE job.id END
        FROM ((SELECT * FROM held ORDER BY id + 0 LIMIT sample_size)
            UNION ALL (SELECT * FROM held ORDER BY id + 0 DESC LIMIT sample_size)) AS job);
END $$;

-- The next slice of the ids that any table refers to.
CREATE OR REPLACE FUNCTION _skein_ids_to_repair(after_id BIGINT) RETURNS BIGINT[]
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(
        (SELECT id FROM skein_jobs WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT id FROM skein_bounded_jobs
            WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT id FROM skein_children
            WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT job_id FROM skein_steps
            WHERE job_id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT job_id FROM skein_dependencies
            WHERE job_id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT dependency_id + 0 FROM skein_dependencies
            WHERE dependency_id + 0 > after_id ORDER BY 1 LIMIT _skein_slice_size())
        ORDER BY 1 LIMIT _skein_slice_size());
END $$;

-- Repairs one slice, as if its missing jobs had been cancelled. `last_id` is NULL after the last.
-- It fails for a role under row security, which would remove the steps of the jobs it cannot see.
CREATE OR REPLACE FUNCTION _skein_repair_slice(after_id BIGINT, clock DOUBLE PRECISION,
    OUT repairs BIGINT, OUT last_id BIGINT)
LANGUAGE plpgsql SET row_security = off AS $$
DECLARE
    ids CONSTANT BIGINT[] := _skein_ids_to_repair(after_id);
    damage RECORD;
BEGIN
    -- A commit leaves its requests behind if its trigger is disabled.
    UPDATE skein_slot_requests r SET is_for_claims = true, transaction_id = DEFAULT
    WHERE NOT r.is_for_claims;
    GET DIAGNOSTICS repairs = ROW_COUNT;
    FOR damage IN
        SELECT d.kind, d.queue, array_agg(d.id) AS ids, array_agg(d.key) AS keys
        FROM _skein_find_damage(ids) AS d GROUP BY d.kind, d.queue ORDER BY d.kind, d.queue
    LOOP
        repairs := repairs + cardinality(damage.ids);
        CASE damage.kind
        WHEN 'capacity' THEN
            PERFORM _skein_count_jobs(damage.queue, damage.ids),
                _skein_wake('jobs of ' || damage.queue);
        WHEN 'dependency' THEN
            PERFORM _skein_pass_on_ends(damage.ids, _skein_outcome_cancelled());
        ELSE
            PERFORM _skein_serve_slot_requests(
                _skein_requests_for(damage.queue, damage.keys, has_new_settings => true), clock);
        END CASE;
    END LOOP;
    PERFORM _skein_forget_workflows(ids);
    last_id := ids[_skein_slice_size()];
END $$;
