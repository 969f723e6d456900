-- Bounded samples of a queue, for `job_vitals`. Times are epoch seconds.

-- name: pending_sizes(queue: text, limit: int) -> many int
SELECT length(CAST(payload AS BLOB)) FROM _honker_live
WHERE queue = :queue AND state = 'pending' ORDER BY priority LIMIT :limit;

-- name: scheduled_sizes like pending_sizes
SELECT length(CAST(payload AS BLOB)) FROM _honker_live
WHERE queue = :queue AND state = 'scheduled' ORDER BY run_at DESC LIMIT :limit;

-- name: processing_sizes like pending_sizes
SELECT length(CAST(payload AS BLOB)) FROM _honker_live
WHERE queue = :queue AND state = 'processing' ORDER BY claim_expires_at DESC LIMIT :limit;

-- name: finished_sizes like pending_sizes
SELECT length(CAST(payload AS BLOB)) FROM _skein_finished_jobs
WHERE queue = :queue ORDER BY finished_at DESC LIMIT :limit;

-- name: dead_sizes like pending_sizes
SELECT length(CAST(payload AS BLOB)) FROM _honker_dead
WHERE queue = :queue ORDER BY died_at DESC LIMIT :limit;

-- fragment: leases
(SELECT id, claimed_at, claim_expires_at FROM _honker_live
    WHERE queue = :queue AND state = 'processing' ORDER BY claim_expires_at DESC LIMIT :limit)

-- name: longest_running(queue: text, now: int, earliest: int, limit: int)
--     -> one (id: int, claimed_at: int)
SELECT id, CAST(claimed_at AS INTEGER) AS claimed_at FROM {{leases}}
WHERE (claim_expires_at < :now) IS NOT TRUE AND claimed_at BETWEEN :earliest AND :now
ORDER BY 2, 1 LIMIT 1;

-- name: most_lapses(queue: text, now: int, limit: int) -> one (id: int, lapses: int)
SELECT id, coalesce((SELECT lapses FROM _skein_job_lapses WHERE job_id = id), 0)
    + ((claim_expires_at < :now) IS TRUE) AS lapses
FROM {{leases}} ORDER BY 2 DESC, 1 LIMIT 1;

-- name: last_crashed(queue: text, since: int, error: text, limit: int) -> one int
SELECT id FROM (
    SELECT id, died_at, last_error FROM _honker_dead WHERE queue = :queue AND died_at >= :since
    ORDER BY died_at DESC, id DESC LIMIT :limit)
WHERE last_error = :error ORDER BY died_at DESC, id DESC LIMIT 1;
