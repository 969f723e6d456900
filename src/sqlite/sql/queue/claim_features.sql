-- What a claim needs beyond claim.sql: for concurrency keys, for pauses, and for a queue in which
-- very many jobs have expired.

-- include: claim.sql

-- name: select_in_turn like claim::select_pending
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

-- name: select_bounded like claim::select_pending
-- For a queue with more dead jobs than one sweep removes. Reads only the first pending and the
-- first lapsed jobs, so that the claim does not walk past all the dead ones. So that fresh jobs
-- need not wait for the sweeps, it also reads the pending jobs behind the one that has expired
-- last. That takes three ranges, because the columns of the index differ in their direction.
-- The union has the table's name for the sake of the fragment that filters it.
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
                FROM {{lapsed_jobs}} ORDER BY claim_expires_at LIMIT 1000)) AS _honker_live
        WHERE {{may_be_taken}})
    ORDER BY priority DESC, run_at, id LIMIT :limit)
ORDER BY priority DESC, run_at, id LIMIT :limit;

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
