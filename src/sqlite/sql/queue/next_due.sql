-- When the passing of time next changes a queue, so that waiters can sleep until then.
--
-- Other programs may store anything in a time column. A fraction is due at the next full second. A
-- value that is not a number is never due: SQLite sorts it after all numbers, so the comparison
-- with :MAX_INTEGER excludes it.
--
-- Held jobs are skipped, because time does not release them and any number of them share the time
-- :HELD_UNTIL. Hence there is one statement for each side of that time: with two bounds on the same
-- side, SQLite might end the index scan at the wrong one.

-- name: has_held_job(queue: text) -> exists
SELECT 1 FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at = :HELD_UNTIL LIMIT 1;

-- name: first_expiry(queue: text, now: int) -> one int
SELECT expires_at + (expires_at > CAST(expires_at AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_expiry
WHERE queue = :queue AND expires_at > :now AND expires_at <= :MAX_INTEGER
ORDER BY expires_at LIMIT 1;

-- name: first_lapse(queue: text) -> one int
SELECT claim_expires_at + 1 FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE queue = :queue AND state = 'processing' AND claim_expires_at < :MAX_INTEGER
ORDER BY claim_expires_at LIMIT 1;

-- name: next_lapse(queue: text, now: int) -> one int
SELECT claim_expires_at + 1 FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE queue = :queue AND state = 'processing'
    AND claim_expires_at >= :now AND claim_expires_at < :MAX_INTEGER
ORDER BY claim_expires_at LIMIT 1;

-- name: first_scheduled(queue: text, earliest: int) -> one int
SELECT run_at + (run_at > CAST(run_at AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE queue = :queue AND state = 'scheduled' AND run_at >= :earliest AND run_at < :HELD_UNTIL
ORDER BY run_at LIMIT 1;

-- name: first_scheduled_after_held(queue: text) -> one int
SELECT run_at + (run_at > CAST(run_at AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE queue = :queue AND state = 'scheduled' AND run_at > :HELD_UNTIL AND run_at <= :MAX_INTEGER
ORDER BY run_at LIMIT 1;

-- name: first_pending(queue: text, now: int) -> one int
-- Programs without the state 'scheduled' store future jobs as 'pending'.
SELECT min(run_at) + (min(run_at) > CAST(min(run_at) AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND run_at > :now AND run_at <= :MAX_INTEGER
    AND {{is_runnable}};

-- name: scan_leases(queue: text, now: int) -> many (time: int, is_runnable: bool)
-- The caller of a scan stops at the first runnable job, or after a fixed number of rows.
SELECT claim_expires_at AS time, {{is_runnable}} AS is_runnable
FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at <= :MAX_INTEGER
ORDER BY claim_expires_at;

-- name: scan_scheduled like scan_leases
SELECT run_at + (run_at > CAST(run_at AS INTEGER)) AS time, {{is_runnable}} AS is_runnable
FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at < :HELD_UNTIL
ORDER BY run_at;

-- name: scan_scheduled_after_held like scan_leases
SELECT run_at + (run_at > CAST(run_at AS INTEGER)) AS time, {{is_runnable}} AS is_runnable
FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at > :HELD_UNTIL AND run_at <= :MAX_INTEGER
ORDER BY run_at;

-- name: next_queue_with_jobs(after: text) -> one (name: text?)
SELECT min(queue) AS name FROM (
    SELECT min(queue) AS queue FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue > :after
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_scheduled
    WHERE state = 'scheduled' AND queue > :after
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_processing_deadline
    WHERE state = 'processing' AND queue > :after);
