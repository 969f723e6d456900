-- Predicts when a claim will find a job. Each search goes through an index, and gives up at the
-- 65th job that cannot run, which makes the prediction too early and never too late.

CREATE OR REPLACE FUNCTION _skein_is_runnable(job skein_jobs, now BIGINT) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT job.attempts < job.max_attempts AND NOT _skein_has_expired(job.expires_at, now)
$$;

-- The first second in which a pending or a scheduled job of a queue can run, or NULL.
CREATE OR REPLACE FUNCTION _skein_first_due_second(queue_name TEXT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce(
        (SELECT now FROM (SELECT job.is_runnable, row_number() OVER () AS number
            FROM _skein_ranges_to_scan('queue ' || queue_name) AS watermark,
                _skein_job_scans(watermark.ranges) AS scan CROSS JOIN LATERAL (
                SELECT _skein_is_runnable(j, now) AS is_runnable FROM skein_jobs j
                WHERE j.queue = queue_name AND j.state = _skein_pending()
                    AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
                ORDER BY _skein_ready_position(j) OFFSET 0) AS job) AS pending
        WHERE is_runnable OR number > _skein_max_skipped_jobs() LIMIT 1),
        (SELECT run_at FROM (SELECT job.*, row_number() OVER () AS number FROM (
                SELECT j.run_at, _skein_is_runnable(j, now) AS is_runnable FROM skein_jobs j
                WHERE j.queue = queue_name AND j.state = _skein_scheduled()
                ORDER BY j.run_at, j.id OFFSET 0) AS job) AS scheduled
        WHERE is_runnable OR number > _skein_max_skipped_jobs() LIMIT 1));
END $$;

-- The first second in which the lease of a job has lapsed, or NULL. Unless `counts_all`, only the
-- jobs that can run again count. The index lacks the heartbeats, so the search goes on past the
-- jobs that have had one.
CREATE OR REPLACE FUNCTION _skein_first_lapse(queue_name TEXT, now BIGINT, counts_all BOOLEAN)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
DECLARE
    job RECORD;
    first_end BIGINT;
    skipped_count INTEGER := 0;
BEGIN
    IF EXISTS (SELECT FROM skein_jobs j WHERE j.queue = queue_name
        AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE
        AND (counts_all OR _skein_is_runnable(j, now)))
    THEN
        RETURN now;
    END IF;
    FOR job IN SELECT j.id, j.attempts, j.leased_until, _skein_is_runnable(j, now) AS is_runnable
        FROM skein_jobs j WHERE j.queue = queue_name AND j.state = _skein_processing()
        ORDER BY j.leased_until, j.id
    LOOP
        EXIT WHEN job.leased_until >= first_end;
        IF counts_all OR job.is_runnable THEN
            first_end := least(first_end, _skein_lease_end(job.id, job.attempts, job.leased_until));
        ELSIF skipped_count = _skein_max_skipped_jobs() THEN
            first_end := job.leased_until;
        ELSE
            skipped_count := skipped_count + 1;
        END IF;
    END LOOP;
    RETURN _skein_add(first_end, 1);
END $$;

-- The second in which a waiting list of a queue next releases a job, or NULL.
CREATE OR REPLACE FUNCTION _skein_first_release(queue_name TEXT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT l.release_at / 1000000 FROM skein_waiting_lists l
        WHERE l.queue COLLATE "C" = queue_name AND EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue COLLATE "C" = queue_name AND j.state = _skein_waiting()
                AND j.hold_reason = 'rate_limit' AND j.hold_subject = l.name OFFSET 0)
        ORDER BY l.release_at LIMIT 1);
END $$;

-- The first second in which a job of a queue is claimable, or NULL. If jobs are held, each lapse of
-- a lease and each expiry counts too, since either may free a slot.
CREATE OR REPLACE FUNCTION _skein_first_claimable_second(queue_name TEXT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
DECLARE
    is_paused CONSTANT BOOLEAN :=
        EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name);
    first_second BIGINT := _skein_first_due_second(queue_name, now);
    has_held_jobs BOOLEAN;
BEGIN
    IF first_second <= now AND NOT is_paused THEN
        RETURN now;
    END IF;
    has_held_jobs := is_paused AND first_second IS NOT NULL OR EXISTS (SELECT FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state IN (_skein_held(), _skein_waiting())) IS TRUE);
    first_second := least(
        CASE WHEN NOT is_paused THEN least(first_second, _skein_first_release(queue_name)) END,
        _skein_first_lapse(queue_name, now, has_held_jobs));
    IF has_held_jobs THEN
        first_second := least(first_second, (SELECT j.expires_at FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state < _skein_finished() AND j.expires_at IS NOT NULL
                AND (j.expires_at > now
                    OR j.worker IS NULL AND _skein_has_expired(j.expires_at, now)) IS TRUE
            ORDER BY j.expires_at LIMIT 1));
    END IF;
    RETURN first_second;
END $$;
