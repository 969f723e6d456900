-- Cancelling and changing live jobs, and asking their workers to stop. Times are epoch seconds.

-- A worker holds the job. A claim without claim_expires_at, as some programs write it, never
-- lapses.
-- fragment: is_leased
(state = 'processing' AND (claim_expires_at < :now) IS NOT TRUE)

-- name: cancel(id: int)
DELETE FROM _honker_live WHERE id = :id AND state IN ('pending', 'scheduled', 'processing');

-- name: cancel_in_queue(id: int, queue: text)
DELETE FROM _honker_live
WHERE id = :id AND state IN ('pending', 'scheduled', 'processing') AND queue = :queue;

-- name: record_cancelled(id: int)
-- The table does not cover ids below its smallest.
INSERT OR REPLACE INTO _skein_job_ends (id, outcome)
SELECT :id, 'cancelled' WHERE :id >= (SELECT min(id) FROM _skein_job_ends);

-- name: change(id: int, queue: text, payload: text?, priority: int?, now: int)
-- Changes a job that a claim could still take. A job whose lease has lapsed is taken from its
-- worker, which would otherwise finish the old version.
UPDATE _honker_live
SET payload = coalesce(:payload, payload), priority = coalesce(:priority, priority),
    state = iif(state = 'processing', 'pending', state),
    worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id = :id AND queue = :queue
    AND state IN ('pending', 'scheduled', 'processing') AND NOT {{is_leased}}
    AND {{is_runnable}};

-- name: reschedule(id: int, run_at: int, state: text)
-- Separate from change: run_at also marks a held job, and writing it makes the triggers of held
-- jobs decide again. A job that waits for others stays held; the next statement is for that.
UPDATE _honker_live SET run_at = :run_at, state = :state
WHERE id = :id
    AND NOT EXISTS (SELECT 1 FROM _skein_jobs
        WHERE id = :id AND is_on_hold AND hold_reason = 'jobs');

-- name: reschedule_hold(id: int, run_at: int)
UPDATE _skein_jobs SET hold_run_at = :run_at WHERE id = :id;

-- name: is_processing(id: int) -> exists
SELECT 1 FROM _honker_live WHERE id = :id AND state = 'processing';

-- name: has_other_payload(id: int, payload: text) -> exists
SELECT 1 FROM _honker_live WHERE id = :id AND payload <> :payload;

-- name: find_attempts(id: int) -> one (attempts: int, max_attempts: int)
SELECT attempts, max_attempts FROM _honker_live WHERE id = :id;

-- name: set_max_attempts(id: int, max_attempts: int)
UPDATE _honker_live SET max_attempts = :max_attempts WHERE id = :id;

-- name: set_expiry(id: int, expires_at: int?)
UPDATE _honker_live SET expires_at = :expires_at WHERE id = :id;

-- name: request_stop(id: int, queue: text, now: int)
INSERT INTO _skein_jobs (id, queue, stopping_attempt)
SELECT id, queue, attempts FROM _honker_live WHERE id = :id AND queue = :queue AND {{is_leased}}
ON CONFLICT (id) DO UPDATE SET stopping_attempt = excluded.stopping_attempt;

-- name: is_stop_requested(id: int, attempt: int) -> exists
SELECT 1 FROM _skein_jobs WHERE id = :id AND stopping_attempt = :attempt;
