-- What a clock that was ahead has left: leases and delays that begin in the future. `check` counts
-- them, and only `check --repair` moves them.

-- Finds such jobs among the `examined` leases and delays that end last, or among all if that is
-- NULL. `lead` is how many seconds ahead one begins. What ends before it begins has been renewed
-- since. A wait without a limit ends in 100 years, and any number of those must not hide the
-- delays.
CREATE OR REPLACE FUNCTION _skein_future_jobs(queue_name TEXT, now BIGINT, examined BIGINT)
RETURNS TABLE (id BIGINT, lead BIGINT) LANGUAGE sql STABLE AS $$
    SELECT job.id, job.began_at - now FROM (
        (SELECT j.id, j.claimed_at AS began_at, j.leased_until AS ends_at FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_processing()
            AND j.leased_until > now + _skein_max_clock_skew()
            AND j.leased_until < _skein_max_bigint()
        ORDER BY j.leased_until DESC LIMIT examined)
        UNION ALL
        (SELECT j.id, coalesce((SELECT max(s.began_at) / 1000000 FROM skein_steps s
            WHERE s.job_id = j.id AND (s.ended_at IS NULL) IS TRUE), j.created_at), j.run_at
        FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_scheduled()
            AND j.run_at > now + _skein_max_clock_skew()
            AND j.run_at < now + 90::bigint * 365 * 86400
        ORDER BY j.run_at DESC LIMIT examined)) AS job
    WHERE job.began_at > now + _skein_max_clock_skew() AND job.began_at <= job.ends_at
$$;

-- Lets one slice of them begin now, and returns how many. It passes over locked jobs.
CREATE OR REPLACE FUNCTION _skein_repair_future_jobs(queue_name TEXT, now BIGINT,
    OUT repaired_count BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
BEGIN
    repaired_count := 0;
    FOR job IN SELECT j.id, j.state, j.attempts, f.lead
        FROM _skein_future_jobs(queue_name, now, NULL) AS f JOIN skein_jobs j ON j.id = f.id
        WHERE (greatest(j.run_at, j.leased_until) >= now + f.lead) IS TRUE
        LIMIT _skein_slice_size() FOR NO KEY UPDATE OF j SKIP LOCKED
    LOOP
        IF job.state = _skein_processing() THEN
            UPDATE skein_jobs j SET claimed_at = now, leased_until = j.leased_until - job.lead
            WHERE j.id = job.id;
            UPDATE skein_heartbeats h SET leased_until = h.leased_until - job.lead
            WHERE h.id = job.id AND h.attempt = job.attempts;
            PERFORM _skein_forget_extensions(_skein_job_fence(job.id, job.attempts));
        ELSE
            UPDATE skein_jobs j SET created_at = least(j.created_at, now),
                run_at = j.run_at - job.lead, due_at = j.due_at - job.lead * 1000000
            WHERE j.id = job.id;
            UPDATE skein_steps s SET began_at = s.began_at - job.lead * 1000000,
                deadline = s.deadline - job.lead * 1000000
            WHERE s.job_id = job.id AND (s.ended_at IS NULL) IS TRUE;
        END IF;
        repaired_count := repaired_count + 1;
    END LOOP;
    PERFORM _skein_wake('queue ' || queue_name);
END $$;
