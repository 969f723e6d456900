-- Moves a live job to another queue. Times are epoch seconds.

-- include: control.sql

-- A key or a waiting list holds only jobs that are due.
-- fragment: is_held_by_key
(limited.slot_state = :SLOT_BLOCKED OR limited.turn IS NOT NULL)

-- fragment: is_in_list
(side.is_on_hold AND side.hold_reason = 'rate_limit')

-- name: find_movable(id: int, queue: text, now: int)
--     -> one (bytes: int, has_worker: bool, has_side_row: bool, state: text, run_at: int?,
--     unique_key: text?, is_unique_running: bool, concurrency_key: text?, slots: int)
-- A job that a claim could still take. `state` and `run_at` are those that it has once its queue no
-- longer holds it; `run_at` is NULL if it stays. `slots` is the producer's limit of its key.
SELECT length(CAST(job.payload AS BLOB)) AS bytes, job.state = 'processing' AS has_worker,
    side.id IS NOT NULL AS has_side_row,
    iif(job.state = 'processing' OR {{is_held_by_key}} OR {{is_in_list}}, 'pending',
        coalesce(paused.state, job.state)) AS state,
    CASE WHEN {{is_held_by_key}} THEN limited.run_at WHEN {{is_in_list}} THEN side.hold_run_at
        ELSE paused.run_at END AS run_at,
    coalesce((SELECT key FROM _skein_job_keys WHERE id = job.id), side.earlier_unique_key)
        AS unique_key,
    coalesce((SELECT is_unique_running FROM _skein_job_keys WHERE id = job.id),
        side.is_unique_running, 0) AS is_unique_running,
    limited.key AS concurrency_key,
    (SELECT coalesce(requested_limit, slot_count) FROM _skein_concurrency_keys
        WHERE queue = :queue AND key = limited.key) AS slots
FROM (SELECT id, payload, state FROM _honker_live
    WHERE id = :id AND queue = :queue AND state IN ('pending', 'scheduled', 'processing')
        AND NOT {{is_leased}} AND {{is_runnable}}) AS job
LEFT JOIN _skein_jobs AS side ON side.id = job.id
LEFT JOIN _skein_limited_jobs AS limited ON limited.id = job.id
LEFT JOIN _skein_paused_jobs AS paused ON paused.id = job.id;

-- name: is_too_large(queue: text, bytes: int) -> exists
-- Whether the capacity of a queue has no room for one more job of this size.
SELECT 1 FROM _skein_queues
WHERE queue = :queue AND when_full IS NOT NULL AND (jobs >= max_jobs OR bytes + :bytes > max_bytes);

-- name: move_side_row(id: int, queue: text)
-- The job leaves its waiting list for good, but goes on waiting for other jobs.
UPDATE _skein_jobs SET queue = :queue, earlier_unique_key = NULL,
    is_on_hold = is_on_hold AND hold_reason <> 'rate_limit',
    hold_reason = nullif(hold_reason, 'rate_limit')
WHERE id = :id;

-- name: leave_concurrency_key(id: int)
DELETE FROM _skein_limited_jobs WHERE id = :id;

-- name: move_job(id: int, queue: text, state: text, run_at: int?)
-- Triggers replace the pause and the capacity of the old queue with those of the new one.
UPDATE _honker_live SET queue = :queue, state = :state, run_at = coalesce(:run_at, run_at),
    worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id = :id;
