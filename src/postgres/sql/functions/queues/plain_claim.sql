-- The plain claim, which does no chores, and takes only plain jobs from a queue without settings.
--
-- Whoever leaves a chore wakes its queue, and a full claim says when time brings the next one. So a
-- client that listens sends plain claims until either happens. Whatever else must bind a claim at
-- once is checked here.

-- Whether no chore and no rule for crash suspects can concern a job.
CREATE OR REPLACE FUNCTION _skein_is_plain(job skein_jobs) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT job.limit_key IS NULL AND NOT job.is_in_workflow AND job.lapses = 0
        AND (job.worker IS NULL OR job.state = _skein_processing())
$$;

-- Leases the first jobs of a queue, one to each element of `workers`, and returns rows like those
-- of `_skein_claim_jobs`. It leases none if one of them is not plain. So only a full claim can tell
-- that a queue has no job to claim.
CREATE OR REPLACE FUNCTION _skein_claim_plain_jobs(clock DOUBLE PRECISION, queue_name TEXT,
    workers TEXT[], lease_lengths BIGINT[])
RETURNS TABLE (number BIGINT, id BIGINT, payload TEXT, attempts BIGINT, max_attempts BIGINT,
    leased_until BIGINT, run_at BIGINT, claimed_at BIGINT, headers TEXT, checkpoint TEXT,
    uncounted BIGINT, unique_key TEXT)
LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    max_jobs CONSTANT BIGINT := cardinality(workers);
    chosen RECORD;
BEGIN
    SELECT array_agg(job.id) AS ids, bool_and(job.is_plain) AS are_plain,
        max(job.priority) AS first_priority, min(job.priority) AS last_priority,
        bool_or(job.needs_merge) AS needs_merge
    INTO chosen FROM (
        SELECT locked.*, watermark.needs_merge
        FROM _skein_ranges_to_scan('queue ' || queue_name) AS watermark,
            _skein_job_scans(watermark.ranges) AS scan CROSS JOIN LATERAL (
            SELECT j.id, j.priority, _skein_is_plain(j) AS is_plain FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_pending()
                AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
                AND NOT _skein_has_expired(j.expires_at, now)
            ORDER BY _skein_ready_position(j) LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS locked
        WHERE NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)
            AND NOT EXISTS (SELECT FROM _skein_find_settings(queue_name))
        LIMIT max_jobs) AS job;
    IF NOT chosen.are_plain THEN
        PERFORM _skein_wake('queue ' || queue_name); -- others have skipped the locked rows
        RETURN;
    END IF;

    RETURN QUERY
    UPDATE skein_jobs j SET state = _skein_processing(), worker = request.worker,
        attempts = j.attempts + 1, claimed_at = now, claimed_in = txid_current(),
        leased_until = now + least(_skein_max_bigint() - abs(now), request.length),
        released_at = NULL, release_number = NULL
    FROM (SELECT generate_subscripts(chosen.ids, 1) AS number, unnest(chosen.ids) AS id,
        unnest(workers) AS worker, unnest(lease_lengths) AS length) AS request
    WHERE request.id IS NOT NULL AND j.id = ANY (ARRAY[request.id])
    RETURNING request.number::bigint, j.id, j.payload, j.attempts, j.max_attempts, j.leased_until,
        j.run_at, now, j.headers, j.checkpoint, j.uncounted, j.unique_key;

    IF chosen.needs_merge
        OR _skein_is_time_to_raise_jobs(chosen.ids[cardinality(chosen.ids)], chosen.ids)
    THEN
        PERFORM _skein_raise_job_watermark(queue_name, now, chosen.first_priority,
            chosen.last_priority, chosen.ids[cardinality(chosen.ids)]);
    END IF;
END $$;
