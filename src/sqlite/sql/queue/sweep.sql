-- What a claim does first: it applies the effects of time to its queue.
--
--     scheduled  --- run_at has come ----------------------->  pending
--     pending    --- claim --------------------------------->  processing
--     processing --- lease has lapsed, and another claim --->  processing
--     processing --- lease has lapsed, not runnable -------->  dead letter
--     pending or scheduled --- expires_at has come --------->  dead letter
--
-- Nothing happens at the moment a lease lapses or a job expires: the row keeps its state until a
-- claim or a sweep finds it. A lease holds up to and including its last second.
--
-- Times are epoch seconds. A negative :limit means no limit.

-- include: claim.sql

-- fragment: due_scheduled_jobs
_honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at <= :now

-- Whether a job has fallen due. A queue without scheduled jobs pays for one lookup. :exact_now is
-- in microseconds.
-- fragment: has_due_jobs
iif(
    EXISTS (
        SELECT 1 FROM _honker_live INDEXED BY _honker_live_scheduled
        WHERE state = 'scheduled' AND queue = :queue),
    EXISTS (
        SELECT 1 FROM {{due_scheduled_jobs}}
        UNION ALL
        SELECT 1 FROM _skein_jobs INDEXED BY _skein_jobs_by_due_time
        WHERE queue = :queue AND due_at <= :exact_now),
    0)

-- fragment: expiring_jobs
_honker_live INDEXED BY _honker_live_expiry WHERE queue = :queue

-- The ids of the jobs that expired without being claimed. The recursion steps from one second of
-- expiry to the next, not from job to job, because many jobs may have expired while leased.
-- fragment: expired_jobs
(WITH RECURSIVE seconds (at) AS (
    SELECT min(expires_at) FROM {{expiring_jobs}}
        AND expires_at BETWEEN {{first_true_time}} AND :now
    UNION ALL
    SELECT (
        SELECT min(expires_at) FROM {{expiring_jobs}} AND expires_at <= :now AND expires_at > at)
    FROM seconds WHERE at IS NOT NULL)
SELECT id FROM {{expiring_jobs}} AND expires_at = 0 AND state IN ('pending', 'scheduled')
UNION ALL
SELECT id FROM seconds CROSS JOIN {{expiring_jobs}}
    AND expires_at = at AND at <> 0 AND state IN ('pending', 'scheduled'))

-- Skips the recursion if nothing has expired. With AND, SQLite would always evaluate both sides.
-- fragment: has_expired_jobs
iif(
    EXISTS (SELECT 1 FROM {{expiring_jobs}} AND expires_at <= :now),
    EXISTS (SELECT 1 FROM {{expired_jobs}}),
    0)

-- ---- Probes ------------------------------------------------------------------------------------

-- name: has_work(queue: text, now: int, exact_now: int) -> exists
-- Returns a row if a claim would change anything. The first test is the usual case and the
-- cheapest. The last one may walk past many expired jobs.
SELECT 1
WHERE EXISTS (
        SELECT 1 FROM (SELECT attempts, max_attempts, expires_at FROM {{pending_jobs}} LIMIT 1)
        WHERE {{is_runnable}})
    OR {{has_due_jobs}}
    OR EXISTS (SELECT 1 FROM {{lapsed_jobs}})
    OR {{has_expired_jobs}}
    OR EXISTS (SELECT 1 FROM {{pending_jobs}} AND {{is_runnable}});

-- name: has_dead_job(queue: text, now: int) -> exists
-- Whether a claim has jobs to sweep, even if the queue's settings let it take none.
SELECT 1 WHERE {{has_expired_jobs}}
    OR EXISTS (SELECT 1 FROM {{lapsed_jobs}} AND NOT {{is_runnable}});

-- name: has_pending_job(queue: text, now: int, skips_suspects: bool) -> exists
SELECT 1 FROM {{pending_jobs}} AND {{may_be_taken}} LIMIT 1;

-- name: has_expired_job(queue: text, now: int) -> exists
SELECT 1 WHERE {{has_expired_jobs}};

-- name: find_sweep_work(queue: text, now: int, exact_now: int)
--     -> one (has_due: bool, has_expired: bool, has_lapsed: bool, has_features: bool,
--     has_keys: bool)
SELECT
    {{has_due_jobs}} AS has_due,
    {{has_expired_jobs}} AS has_expired,
    EXISTS (SELECT 1 FROM {{lapsed_jobs}}) AS has_lapsed,
    EXISTS (SELECT 1 FROM _skein_queues WHERE queue = :queue AND has_features) AS has_features,
    EXISTS (SELECT 1 FROM _skein_job_keys WHERE queue = :queue)
        OR EXISTS (SELECT 1 FROM _skein_concurrency_keys WHERE queue = :queue) AS has_keys;

-- ---- The effects of time -----------------------------------------------------------------------

-- name: promote_due(queue: text, now: int, limit: int)
-- Jobs that await their turn stay scheduled. A range on each side of them avoids a walk past them.
UPDATE _honker_live SET state = 'pending'
WHERE id IN (
    SELECT id FROM _honker_live INDEXED BY _honker_live_scheduled
    WHERE state = 'scheduled' AND queue = :queue AND run_at <= min(:now, :AWAITING_TURN - 1)
    UNION ALL
    SELECT * FROM (
        SELECT id FROM {{due_scheduled_jobs}} AND run_at > :AWAITING_TURN
        ORDER BY run_at, id LIMIT :limit)
    LIMIT :limit);

-- name: select_expired(queue: text, now: int, limit: int)
--     -> many (id: int, lapsed_attempt: int, has_expired: bool)
-- This statement and the next three select jobs that must become dead letters.
SELECT id, 0 AS lapsed_attempt, 1 AS has_expired FROM {{expired_jobs}} LIMIT :limit;

-- name: select_lapsed_expired like select_expired
SELECT id, attempts AS lapsed_attempt, {{has_expired}} AS has_expired
FROM {{lapsed_jobs}} AND {{has_expired}}
ORDER BY claim_expires_at, id LIMIT :limit;

-- name: select_lapsed_dead like select_expired
-- Finds expired and exhausted jobs in one pass over the lapsed leases.
SELECT id, attempts AS lapsed_attempt, {{has_expired}} AS has_expired
FROM {{lapsed_jobs}} AND NOT {{is_runnable}}
ORDER BY claim_expires_at, id LIMIT :limit;

-- name: select_if_dead(id: int, now: int)
--     -> one (id: int, lapsed_attempt: int, has_expired: bool, queue: text)
-- The job, if it is neither leased nor runnable. A claim without claim_expires_at, as some
-- programs write it, never lapses.
SELECT id, iif(state = 'processing', attempts, 0) AS lapsed_attempt,
    {{has_expired}} AS has_expired, queue
FROM _honker_live
WHERE id = :id
    AND NOT ((state = 'processing' AND (claim_expires_at < :now) IS NOT TRUE) OR {{is_runnable}});
