-- Claims, and what a claim does first: it applies the effects of time to its queue.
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

-- The job is runnable, and the claim does not skip it as a crash suspect; see core/attempts.hpp.
-- fragment: may_be_taken
({{is_runnable}} AND NOT (:skips_suspects AND attempts + 1 >= max_attempts AND attempts > 0
    AND (state = 'processing' OR EXISTS (SELECT 1 FROM _skein_job_lapses WHERE job_id = id))))

-- Programs without the state 'scheduled' store future jobs as 'pending', so run_at must be checked
-- here too. A job that is known to have no delay is due even if the clock has been set back; see
-- tables/due_times.sql.
-- fragment: is_due
(run_at <= :now OR run_at = created_at OR EXISTS (
    SELECT 1 FROM _skein_due_times AS due
    WHERE due.id = _honker_live.id AND due.run_at = _honker_live.run_at AND due.due_at IS NULL))

-- fragment: pending_jobs
_honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND {{is_due}}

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
        SELECT 1 FROM _skein_due_times INDEXED BY _skein_due_times_by_time
        WHERE queue = :queue AND due_at <= :exact_now),
    0)

-- fragment: lapsed_jobs
_honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at < :now

-- fragment: expiring_jobs
_honker_live INDEXED BY _honker_live_expiry WHERE queue = :queue

-- The ids of the jobs that expired without being claimed. The recursion steps from one second of
-- expiry to the next, not from job to job, because many jobs may have expired while leased.
-- fragment: expired_jobs
(WITH RECURSIVE seconds (at) AS (
    SELECT min(expires_at) FROM {{expiring_jobs}}
        AND expires_at BETWEEN {{first_true_time}} AND :now
    UNION ALL
    SELECT (SELECT min(expires_at) FROM {{expiring_jobs}} AND expires_at <= :now AND expires_at > at)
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

-- ---- Before a claim: the effects of time -------------------------------------------------------

-- name: find_sweep_work(queue: text, now: int, exact_now: int)
--     -> one (has_due: bool, has_expired: bool, has_lapsed: bool, has_features: bool)
SELECT
    {{has_due_jobs}} AS has_due,
    {{has_expired_jobs}} AS has_expired,
    EXISTS (SELECT 1 FROM {{lapsed_jobs}}) AS has_lapsed,
    EXISTS (SELECT 1 FROM _skein_queue_features WHERE queue = :queue) AS has_features;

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

-- name: has_limited_jobs() -> exists
SELECT 1 FROM _skein_limited_jobs LIMIT 1;

-- name: release_overtaken(queue: text, now: int) -> many int
-- A job whose lease has lapsed keeps the slot of its concurrency key, and its worker may still
-- finish it, until a blocked job precedes it in claim order. Then it becomes pending, and the
-- triggers of held jobs assign the slots again.
UPDATE _honker_live
SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id IN (
    SELECT id FROM {{lapsed_jobs}} AND {{is_runnable}}
        AND (-priority, run_at, id) > (
            SELECT -blocked.priority, blocked.run_at, blocked.id
            FROM _skein_limited_jobs AS blocked
            WHERE blocked.queue = :queue AND blocked.slot_state = :SLOT_BLOCKED
                AND blocked.key = (SELECT key FROM _skein_limited_jobs WHERE id = _honker_live.id)
            ORDER BY blocked.priority DESC, blocked.run_at, blocked.id
            LIMIT 1))
RETURNING id;

-- name: end_lapsed_leases(queue: text, now: int) -> many int
-- Makes the lapsed jobs of a paused queue pending, so that its triggers hold them.
UPDATE _honker_live
SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id IN (SELECT id FROM {{lapsed_jobs}} AND {{is_runnable}})
RETURNING id;

-- ---- The claim: select the jobs, then lease them by id -----------------------------------------
-- The two steps cost half as much as one UPDATE ... RETURNING.

-- fragment: claimable_job
id, payload, attempts + 1 AS attempt, max_attempts, run_at, state = 'processing' AS had_lapsed,
    EXISTS (SELECT 1 FROM _skein_job_notes AS notes WHERE notes.id = _honker_live.id)
        AS has_metadata

-- name: select_pending(queue: text, now: int, limit: int, skips_suspects: bool)
--     -> many (id: int, payload: text, attempt: int, max_attempts: int, run_at: int,
--     had_lapsed: bool, has_metadata: bool)
-- The usual case: no lease has lapsed, so the index has the claim order.
SELECT {{claimable_job}}
FROM {{pending_jobs}} AND {{may_be_taken}}
ORDER BY priority DESC, run_at, id LIMIT :limit;

-- name: select_pending_or_lapsed like select_pending
-- No index orders lapsed jobs by priority, so they are sorted. Only the selected jobs have their
-- payloads read.
SELECT {{claimable_job}} FROM _honker_live
WHERE id IN (
    SELECT id FROM (
        SELECT * FROM (
            SELECT id, priority, run_at FROM {{pending_jobs}} AND {{may_be_taken}}
            ORDER BY priority DESC, run_at, id LIMIT :limit)
        UNION ALL
        SELECT id, priority, run_at FROM {{lapsed_jobs}} AND {{may_be_taken}})
    ORDER BY priority DESC, run_at, id LIMIT :limit)
ORDER BY priority DESC, run_at, id LIMIT :limit;

-- name: select_in_turn like select_pending
-- Merges pending and lapsed jobs with those that await their turn; see tables/held_jobs/turns.sql.
-- A job that awaits its turn sorts directly after the pending job that it went behind.
SELECT {{claimable_job}}
FROM (
    SELECT * FROM (
        SELECT id AS job_id, priority AS job_priority, run_at AS at, id AS at_id, 0 AS turn
        FROM {{pending_jobs}} AND {{may_be_taken}}
        ORDER BY priority DESC, run_at, id LIMIT :limit)
    UNION ALL
    SELECT id, priority, run_at, id, 0 FROM {{lapsed_jobs}} AND {{may_be_taken}}
    UNION ALL
    SELECT * FROM (
        SELECT id, priority, behind_run_at, behind_id, turn
        FROM _skein_limited_jobs AS jobs INDEXED BY _skein_limited_jobs_by_turn
        WHERE queue = :queue AND turn IS NOT NULL AND EXISTS (
            SELECT 1 FROM _honker_live
            WHERE id = jobs.id AND run_at = :AWAITING_TURN AND {{may_be_taken}})
        ORDER BY priority DESC, turn LIMIT :limit)
    ORDER BY job_priority DESC, at, at_id, turn LIMIT :limit)
CROSS JOIN _honker_live ON id = job_id
ORDER BY job_priority DESC, at, at_id, turn;

-- name: select_bounded like select_pending
-- For a queue with more dead jobs than one sweep removes. Reads only the first pending and the
-- first lapsed jobs, so that the claim does not walk past all the dead ones. So that fresh jobs
-- need not wait for the sweeps, it also reads the pending jobs behind the one that has expired
-- last. That takes three ranges, because the columns of the index differ in their direction.
WITH last_expired AS (
    SELECT priority, run_at, id FROM _honker_live INDEXED BY _honker_live_expiry
    WHERE queue = :queue AND expires_at <= :now ORDER BY expires_at DESC LIMIT 1)
SELECT {{claimable_job}} FROM _honker_live
WHERE id IN (
    SELECT id FROM (
        SELECT DISTINCT id, priority, run_at FROM (
            SELECT * FROM (
                SELECT id, priority, run_at, state, attempts, max_attempts, expires_at
                FROM {{pending_jobs}} ORDER BY priority DESC, run_at, id LIMIT 2000)
            UNION ALL
            SELECT * FROM (
                SELECT id, priority, run_at, state, attempts, max_attempts, expires_at
                FROM {{pending_jobs}} AND priority = (SELECT priority FROM last_expired)
                    AND run_at = (SELECT run_at FROM last_expired)
                    AND id > (SELECT id FROM last_expired)
                ORDER BY id LIMIT 1000)
            UNION ALL
            SELECT * FROM (
                SELECT id, priority, run_at, state, attempts, max_attempts, expires_at
                FROM {{pending_jobs}} AND priority = (SELECT priority FROM last_expired)
                    AND run_at > (SELECT run_at FROM last_expired)
                ORDER BY run_at, id LIMIT 1000)
            UNION ALL
            SELECT * FROM (
                SELECT id, priority, run_at, state, attempts, max_attempts, expires_at
                FROM {{pending_jobs}} AND priority < (SELECT priority FROM last_expired)
                ORDER BY priority DESC, run_at, id LIMIT 1000)
            UNION ALL
            SELECT * FROM (
                SELECT id, priority, run_at, state, attempts, max_attempts, expires_at
                FROM {{lapsed_jobs}} ORDER BY claim_expires_at LIMIT 1000))
        WHERE {{may_be_taken}})
    ORDER BY priority DESC, run_at, id LIMIT :limit)
ORDER BY priority DESC, run_at, id LIMIT :limit;

-- name: lease(worker: text, lease_end: int, now: int, ids: int[])
UPDATE _honker_live
SET state = 'processing', worker_id = :worker, claim_expires_at = :lease_end, claimed_at = :now,
    attempts = attempts + 1
WHERE id IN :ids;
