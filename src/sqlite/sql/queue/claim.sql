-- The plain claim: select the first jobs in claim order, then lease them by id. The two steps cost
-- half as much as one UPDATE ... RETURNING. sweep.sql runs before them, and claim_features.sql has
-- the selects that replace these in special cases.
--
-- Times are epoch seconds. A negative :limit means no limit.

-- Programs without the state 'scheduled' store future jobs as 'pending', so run_at must be checked
-- here too. A job that is known to have no delay is due even if the clock has been set back; see
-- tables/side_rows.sql.
-- fragment: is_due
(run_at <= :now OR run_at = created_at OR EXISTS (
    SELECT 1 FROM _skein_jobs AS side
    WHERE side.id = _honker_live.id AND due_run_at = _honker_live.run_at AND due_at IS NULL))

-- fragment: pending_jobs
_honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND {{is_due}}

-- fragment: lapsed_jobs
_honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at < :now

-- The job is runnable, and the claim does not skip it as a crash suspect; see core/attempts.hpp.
-- fragment: may_be_taken
({{is_runnable}} AND NOT (:skips_suspects AND attempts + 1 >= max_attempts AND attempts > 0
    AND (state = 'processing' OR EXISTS (
        SELECT 1 FROM _skein_jobs AS side WHERE side.id = _honker_live.id AND lapses > 0))))

-- Only a job that was claimed before can have left its unique key to a newer job.
-- fragment: claimable_job
id, payload, attempts + 1 AS attempt, max_attempts, run_at, state = 'processing' AS had_lapsed,
    iif(attempts > 0 AND EXISTS (SELECT 1 FROM _skein_jobs AS side
            WHERE side.id = _honker_live.id AND earlier_unique_key IS NOT NULL), 1,
        EXISTS (SELECT 1 FROM _skein_job_contents AS contents WHERE contents.id = _honker_live.id))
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

-- name: lease(worker: text, lease_end: int, now: int, ids: int[])
UPDATE _honker_live
SET state = 'processing', worker_id = :worker, claim_expires_at = :lease_end, claimed_at = :now,
    attempts = attempts + 1
WHERE id IN :ids;
