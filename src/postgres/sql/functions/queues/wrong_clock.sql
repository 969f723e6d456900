-- Corrects the timestamps of jobs that a wrong clock wrote; see core/true_time.hpp.

-- Restarts the leases that begin in the future, because the clock was set back. Each keeps its
-- length, so a healthy holder loses no time.
CREATE OR REPLACE FUNCTION _skein_restart_future_leases(queue_name TEXT, now BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
BEGIN
    FOR job IN SELECT j.id, j.attempts, j.claimed_at - now AS step FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_processing()
            AND j.leased_until > now + _skein_max_clock_skew()
            AND j.leased_until < _skein_max_bigint()
            AND j.claimed_at BETWEEN now + _skein_max_clock_skew() + 1 AND j.leased_until
        ORDER BY j.leased_until FOR NO KEY UPDATE SKIP LOCKED
    LOOP
        UPDATE skein_jobs j SET claimed_at = now, leased_until = j.leased_until - job.step
        WHERE j.id = job.id;
        UPDATE skein_heartbeats h SET leased_until = h.leased_until - job.step
        WHERE h.id = job.id AND h.attempt = job.attempts
            AND (h.leased_until < _skein_max_bigint()) IS TRUE;
        PERFORM _skein_forget_extensions(_skein_job_fence(job.id, job.attempts));
    END LOOP;
END $$;

-- Restarts the lifetimes of jobs that were created before the clock was set. Returns whether
-- there were any.
CREATE OR REPLACE FUNCTION _skein_restart_lifetimes(queue_name TEXT, now BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    -- The current second may be nearly over, so the lifetime begins with the next one.
    UPDATE skein_jobs j SET expires_at = now + 1 + (j.expires_at - j.created_at)
    WHERE j.id = ANY (ARRAY(
        SELECT e.id FROM skein_jobs e
        WHERE e.queue = queue_name AND e.state < _skein_finished()
            AND e.expires_at < _skein_first_true_time(now) AND e.created_at < e.expires_at
        ORDER BY e.expires_at FOR NO KEY UPDATE SKIP LOCKED));
    RETURN FOUND;
END $$;
