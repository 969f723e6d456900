-- Gives a claim its turn at a job that it had to pass over.
--
-- An enqueue that is skipped in favour of a pending job locks that job until its commit, and claims
-- skip locked rows. Writers that follow each other would keep the job locked forever. So a claim
-- records the jobs that it passes over, and later enqueues treat them as if that claim had
-- succeeded: they neither lock nor change them. Nobody waits, and the next claim finds the job
-- unlocked.
--
-- A record counts for two poll intervals, so it ends if the worker goes away.

CREATE OR REPLACE FUNCTION _skein_is_passed_over(job_id BIGINT, now BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql STABLE AS $$
BEGIN
    -- A join might begin with the job, which has a version for each change in this transaction.
    RETURN EXISTS (SELECT FROM skein_passed_jobs p
        WHERE p.id = job_id AND (p.passed_at > now - 2 * _skein_poll_interval()) IS TRUE
            AND EXISTS (SELECT FROM skein_jobs j
                WHERE j.id = job_id
                    AND (j.state = _skein_pending() AND j.attempts = p.attempts) IS TRUE
                OFFSET 0));
END $$;

-- Records the first jobs that a claim has left pending before the position `stopped_at`, which is
-- NULL if the claim has searched all `ranges`. A job that another claim is taking needs no record;
-- only that claim's lock conflicts with the one here. Nor does a crash suspect that it has skipped.
CREATE OR REPLACE FUNCTION _skein_record_passed_jobs(queue_name TEXT, ranges skein_ranges,
    stopped_at BIGINT[], now BIGINT, skips_suspects BOOLEAN = false)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    max_jobs CONSTANT BIGINT := 32;
    job RECORD;
BEGIN
    FOR job IN SELECT * FROM _skein_first_jobs(queue_name, ranges, max_jobs) AS first WHERE CASE
        WHEN first.job_position > stopped_at THEN false
        WHEN _skein_has_expired(first.expires_at, now) THEN false
        -- Skip a job that was recorded within the last poll interval.
        WHEN _skein_is_passed_over(first.id, now + _skein_poll_interval()) THEN false
        ELSE EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = first.id AND (j.state = _skein_pending()) IS TRUE
                AND NOT (skips_suspects
                    AND _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
            FOR KEY SHARE SKIP LOCKED) END
    LOOP
        -- Others may have skipped it because of that lock.
        PERFORM _skein_wake('queue ' || queue_name);
        -- A job that nobody else has locked was committed only after the claim's search.
        CONTINUE WHEN EXISTS (SELECT FROM skein_jobs j WHERE j.id = job.id FOR UPDATE SKIP LOCKED);
        CONTINUE WHEN NOT _skein_may_create_row('skein_passed_jobs', job.id::text);
        DELETE FROM skein_passed_jobs WHERE ctid = ANY (ARRAY(
            SELECT p.ctid FROM skein_passed_jobs p
            WHERE p.passed_at <= now - 2 * _skein_poll_interval()
            ORDER BY p.passed_at DESC LIMIT 2 FOR UPDATE SKIP LOCKED));
        INSERT INTO skein_passed_jobs VALUES (job.id, job.attempts, now) ON CONFLICT DO NOTHING;
    END LOOP;
END $$;
