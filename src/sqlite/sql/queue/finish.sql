-- What the holder of a claim can do with its job. Times are epoch seconds.
--
-- Every statement is guarded by a fence: the job's id, the worker and the attempt. Each claim
-- raises the attempt, so a worker that has lost its job changes nothing. A worker whose lease has
-- lapsed can still finish a job that nobody else has claimed.
--
-- The SQL functions also accept a fence without an attempt (:attempt is NULL). Such a fence holds
-- only until the lease lapses.

-- fragment: fence_holds
id = :id AND worker_id = :worker AND state = 'processing'
    AND (attempts = :attempt OR (:attempt IS NULL AND claim_expires_at >= :now))

-- For ending a job, the shared format does not check the state of a fence without an attempt.
-- fragment: fence_may_end_job
id = :id AND worker_id = :worker
    AND ((attempts = :attempt AND state = 'processing')
        OR (:attempt IS NULL AND claim_expires_at >= :now))

-- An attempt that does not count cannot be taken back, because the fence must never repeat. The
-- job is allowed one more instead. Adding to the largest integer would turn it into a real.
-- fragment: allow_one_more_attempt
max_attempts = min(max_attempts, :MAX_INTEGER - 1) + 1

-- ---- One job -----------------------------------------------------------------------------------

-- name: ack(id: int, worker: text, attempt: int?, now: int)
DELETE FROM _honker_live WHERE {{fence_may_end_job}};

-- name: requeue(id: int, worker: text, attempt: int?, now: int, state: text, run_at: int)
UPDATE _honker_live
SET worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL,
    run_at = :run_at, state = :state
WHERE {{fence_holds}} AND attempts < max_attempts;

-- name: is_exhausted(id: int, worker: text, attempt: int?, now: int) -> exists
SELECT 1 FROM _honker_live WHERE {{fence_holds}} AND attempts >= max_attempts;

-- name: copy_exhausted_to_dead(id: int, worker: text, attempt: int?, now: int, error: text)
INSERT INTO _honker_dead (
    id, queue, payload, priority, run_at, attempts, max_attempts, last_error, created_at, died_at)
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, :error, created_at, :now
FROM _honker_live WHERE {{fence_holds}} AND attempts >= max_attempts;

-- name: copy_to_dead like copy_exhausted_to_dead
INSERT INTO _honker_dead (
    id, queue, payload, priority, run_at, attempts, max_attempts, last_error, created_at, died_at)
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, :error, created_at, :now
FROM _honker_live WHERE {{fence_may_end_job}};

-- name: delete_copied(id: int)
DELETE FROM _honker_live WHERE id = :id;

-- name: extend(id: int, worker: text, attempt: int?, now: int, lease_end: int)
UPDATE _honker_live SET claim_expires_at = :lease_end
WHERE {{fence_holds}};

-- name: release(id: int, worker: text, attempt: int?, now: int)
UPDATE _honker_live
SET worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL, state = 'pending',
    {{allow_one_more_attempt}}
WHERE {{fence_holds}};

-- name: snooze(id: int, worker: text, attempt: int?, now: int, state: text, run_at: int)
UPDATE _honker_live
SET worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL,
    run_at = :run_at, state = :state, {{allow_one_more_attempt}}
WHERE {{fence_holds}};

-- name: find_queue(id: int, worker: text, attempt: int?) -> one text
SELECT queue FROM _honker_live
WHERE id = :id AND worker_id = :worker AND attempts = :attempt AND state = 'processing';

-- name: hold(id: int)
-- For a job whose fence holds, and whose side row has its hold.
UPDATE _honker_live
SET worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL,
    run_at = :HELD_UNTIL, state = 'scheduled', {{allow_one_more_attempt}}
WHERE id = :id;

-- name: give_up_slot(id: int)
UPDATE _skein_limited_jobs SET slot_state = :SLOT_NONE WHERE id = :id;

-- name: find_lease_end(id: int, worker: text, attempt: int?) -> one (lease_end: int)
-- Returns a row even for a claim without claim_expires_at, as some programs write it.
SELECT claim_expires_at AS lease_end FROM _honker_live
WHERE id = :id AND worker_id = :worker AND attempts = :attempt AND state = 'processing';

-- name: save_checkpoint(id: int, worker: text, attempt: int?, now: int, checkpoint: text)
INSERT INTO _skein_job_contents (id, checkpoint)
SELECT id, :checkpoint FROM _honker_live WHERE {{fence_holds}}
ON CONFLICT (id) DO UPDATE SET checkpoint = excluded.checkpoint;

-- ---- Several jobs of one worker ----------------------------------------------------------------

-- name: select_set(worker: text, attempt: int?, ids: int[]) -> many int
SELECT 1 FROM _honker_live
WHERE worker_id = :worker AND attempts = :attempt AND state = 'processing' AND id IN :ids;

-- name: ack_set(worker: text, attempt: int?, ids: int[])
DELETE FROM _honker_live
WHERE worker_id = :worker AND attempts = :attempt AND state = 'processing' AND id IN :ids;

-- name: requeue_set(worker: text, attempt: int?, run_at: int, state: text, ids: int[])
UPDATE _honker_live
SET worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL, run_at = :run_at, state = :state
WHERE worker_id = :worker AND attempts = :attempt AND state = 'processing'
    AND attempts < max_attempts AND id IN :ids;

-- name: extend_set(worker: text, attempt: int?, lease_end: int, ids: int[])
UPDATE _honker_live SET claim_expires_at = :lease_end
WHERE worker_id = :worker AND attempts = :attempt AND state = 'processing' AND id IN :ids;

-- Each element of :list is an id, or an array of an id and an attempt. The list is materialized so
-- that each job is found by its id. json_valid rejects JSON5, which SQLite 3.42 would accept.
-- fragment: listed
listed (id, attempt) AS MATERIALIZED (
    SELECT
        iif(type = 'array', json_extract(value, '$[0]'), atom),
        iif(type = 'array', json_extract(value, '$[1]'), NULL)
    FROM json_each(iif(json_valid(:list), :list, ''))
    WHERE type <> 'array' OR json_array_length(value) = 2)

-- fragment: listed_fence_may_end_job
id IN (SELECT id FROM listed) AND worker_id = :worker
    AND ((claim_expires_at >= :now AND id IN (SELECT id FROM listed WHERE attempt IS NULL))
        OR (state = 'processing' AND EXISTS (
            SELECT 1 FROM listed
            WHERE listed.id = _honker_live.id AND listed.attempt = _honker_live.attempts)))

-- name: ack_json_list(list: text, worker: text, now: int)
WITH {{listed}}
DELETE FROM _honker_live WHERE {{listed_fence_may_end_job}};

-- ---- Queues that keep finished jobs ------------------------------------------------------------

-- row: kept_row(id: int, attempts: int, keep_finished: int)

-- fragment: select_jobs_to_keep
SELECT id, attempts, keep_finished FROM _honker_live CROSS JOIN _skein_queues USING (queue)
WHERE keep_finished IS NOT NULL

-- name: find_to_keep(id: int, worker: text, attempt: int?, now: int) -> many kept_row
{{select_jobs_to_keep}} AND {{fence_may_end_job}};

-- name: find_listed_to_keep(list: text, worker: text, now: int) -> many kept_row
-- The limit spares reading the list if no queue keeps finished jobs.
WITH {{listed}}
{{select_jobs_to_keep}} AND {{listed_fence_may_end_job}}
LIMIT iif(EXISTS (SELECT 1 FROM _skein_queues WHERE keep_finished IS NOT NULL), -1, 0);

-- name: copy_to_finished(id: int, worker: text, attempt: int?, now: int, kept_until: int,
--     headers: text?, errors: text?, progress: real?, text: text, uncounted: int, lapses: int)
-- Runs before the ack.
INSERT OR REPLACE INTO _skein_finished_jobs (
    id, queue, payload, priority, run_at, attempts, max_attempts, created_at,
    finished_at, kept_until, headers, errors, progress, progress_text, uncounted, lapses)
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, created_at,
    :now, :kept_until, :headers, :errors, :progress, :text, :uncounted, :lapses
FROM _honker_live WHERE {{fence_may_end_job}};

-- name: remove_copy_of_live_job(id: int)
DELETE FROM _skein_finished_jobs
WHERE id = :id AND EXISTS (SELECT 1 FROM _honker_live WHERE id = :id);
