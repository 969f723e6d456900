-- Listing and filtering live jobs. Times are epoch seconds. These statements only read.

-- ---- The order of a list -----------------------------------------------------------------------
-- time_order.sql walks the rows of the first three statements.

-- row: position_row(id: int, time: time)

-- name: scheduled_rows(queue: text) -> many position_row
SELECT id, run_at AS time FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue;

-- name: pending_rows(queue: text, priority: int) -> many position_row
SELECT id, run_at AS time FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND priority = :priority;

-- name: processing_rows like scheduled_rows
SELECT id, claim_expires_at AS time FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue;

-- name: select_irregular_priorities(queue: text, priority: int) -> many position_row
-- Other programs may store a priority that is not an integer. A fraction is listed with the integer
-- below it, and a value beyond all integers with the largest or the smallest. Without such jobs,
-- each part takes one step into the index.
SELECT id, run_at AS time FROM (
    SELECT id, run_at FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue = :queue
        AND priority > :priority AND priority < :priority + 1
    UNION ALL
    SELECT id, run_at FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue = :queue
        AND :priority = :MAX_INTEGER AND priority > :priority
    UNION ALL
    SELECT id, run_at FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue = :queue
        AND :priority = :MIN_INTEGER AND priority < :priority)
ORDER BY max(min(run_at, :MAX_INTEGER), :MIN_INTEGER), id;

-- name: next_priority(queue: text, priority: int) -> one int
-- The next lower priority, rounded down.
SELECT CAST(priority AS INTEGER) - (priority < CAST(priority AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND priority < :priority AND :priority > :MIN_INTEGER
ORDER BY priority DESC LIMIT 1;

-- ---- Filters -----------------------------------------------------------------------------------

-- name: match_filter(id: int, queue: text, min_priority: int?,
--     created_before: int?, created_since: int?, due_before: int?)
--     -> one (hides_due_time: bool, ended_attempts: int)
-- Returns a row if the job matches. A NULL parameter matches every job.
-- The caller compares the real due time of a job that is held, or awaits its turn.
SELECT state = 'scheduled' AND run_at IN (:HELD_UNTIL, :AWAITING_TURN) AS hides_due_time,
    attempts - (state = 'processing') AS ended_attempts
FROM _honker_live
WHERE id = :id AND queue = :queue AND state IN ('pending', 'scheduled', 'processing')
    AND (:min_priority IS NULL OR priority >= :min_priority)
    AND (:created_before IS NULL OR created_at < :created_before)
    AND (:created_since IS NULL OR created_at >= :created_since)
    AND (:due_before IS NULL OR run_at < :due_before
        OR (state = 'scheduled' AND run_at = :HELD_UNTIL));

-- name: select_payload(id: int) -> one text
SELECT payload FROM _honker_live WHERE id = :id;

-- name: has_unique_key(id: int, queue: text, key: text) -> exists
SELECT 1 FROM _skein_job_keys WHERE id = :id AND queue = :queue AND key = :key;

-- name: had_unique_key(id: int, queue: text, key: text) -> exists
SELECT 1 FROM _skein_jobs WHERE id = :id AND queue = :queue AND earlier_unique_key = :key;

-- name: has_concurrency_key(id: int, queue: text, key: text) -> exists
SELECT 1 FROM _skein_limited_jobs WHERE id = :id AND queue = :queue AND key = :key;

-- ---- Bulk operations walk the jobs of all queues by id -----------------------------------------

-- name: last_id() -> one int
SELECT max(id) FROM _honker_live;

-- name: scan_ids(queue: text, after_id: int, last_id: int, limit: int)
--     -> many (id: int, is_in_queue: bool)
SELECT id, queue = :queue AS is_in_queue FROM _honker_live WHERE id > :after_id AND id <= :last_id
ORDER BY id LIMIT :limit;
