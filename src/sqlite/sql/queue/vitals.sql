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
SELECT id, coalesce((SELECT lapses FROM _skein_jobs WHERE id = leased.id), 0)
    + ((claim_expires_at < :now) IS TRUE) AS lapses
FROM {{leases}} AS leased ORDER BY 2 DESC, 1 LIMIT 1;

-- name: last_death(queue: text, since: int, error: text, limit: int) -> one int
SELECT id FROM (
    SELECT id, died_at, last_error FROM _honker_dead WHERE queue = :queue AND died_at >= :since
    ORDER BY died_at DESC, id DESC LIMIT :limit)
WHERE last_error = :error ORDER BY died_at DESC, id DESC LIMIT 1;

-- name: oldest_held(queue: text)
--     -> one (id: int, run_at: int, key: text?, list: text?, is_key_paused: bool)
SELECT * FROM (
    SELECT id, run_at, key, NULL AS list, EXISTS (SELECT 1 FROM _skein_concurrency_keys
        WHERE queue = :queue AND key = jobs.key AND concurrency = 0) AS is_key_paused
    FROM _skein_limited_jobs AS jobs
    WHERE queue = :queue AND slot_state = :SLOT_BLOCKED ORDER BY run_at, id LIMIT 1)
UNION ALL
SELECT * FROM (
    SELECT id, hold_run_at, NULL, hold_subject, 0 FROM _skein_jobs
    WHERE queue = :queue AND is_on_hold AND hold_reason = 'rate_limit'
    ORDER BY hold_run_at, id LIMIT 1)
ORDER BY run_at, id LIMIT 1;

-- name: ages(queue: text, now: int, earliest: int)
--     -> one (dead_since: int?, dropped_at: int?, paused_due_since: int?, lapsed_since: int?,
--     resumable_since: int?)
SELECT
    (SELECT min(died_at) FROM _honker_dead
        WHERE queue = :queue AND died_at BETWEEN :earliest AND :now) AS dead_since,
    (SELECT dropped_at FROM _skein_queues WHERE queue = :queue) AS dropped_at,
    (SELECT min(run_at) FROM (
        SELECT coalesce((SELECT run_at FROM _skein_limited_jobs
            WHERE id = paused.id AND turn IS NOT NULL), run_at) AS run_at
        FROM _skein_paused_jobs AS paused WHERE queue = :queue AND paused.run_at <= :now
        ORDER BY paused.run_at LIMIT 16)) AS paused_due_since,
    (SELECT min(claim_expires_at) FROM _honker_live
        WHERE queue = :queue AND state = 'processing' AND claim_expires_at < :now) AS lapsed_since,
    (SELECT hold_run_at FROM _skein_jobs WHERE queue = :queue AND is_on_hold
        AND hold_reason = 'failed_dependency' LIMIT 1) AS resumable_since;

-- name: find_unknown_state(limit: int) -> one (id: int, state: text)
-- No index covers unknown states. But no claim takes such a job, so it soon is among the oldest.
SELECT id, state FROM (SELECT id, state FROM _honker_live ORDER BY id LIMIT :limit)
WHERE state NOT IN ('pending', 'scheduled', 'processing') LIMIT 1;
