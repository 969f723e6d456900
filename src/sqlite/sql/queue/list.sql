-- Listing and filtering live jobs. Times are epoch seconds. These statements only read, and also
-- serve files that have not been upgraded: see legacy_view in upgrade.sql.

-- ---- The order of a list -----------------------------------------------------------------------
-- The first three statements are the <rows> of time_order.sql.

-- name: scheduled_rows(queue)
SELECT id, run_at AS time FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue;

-- name: pending_rows(queue, priority)
SELECT id, run_at AS time FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND priority = :priority;

-- name: processing_rows(queue)
SELECT id, claim_expires_at AS time FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue;

-- name: select_irregular_priorities(queue, priority)
-- columns: id, time
-- Other programs may store a priority that is not an integer. A fraction is listed with the integer
-- below it, and a value beyond all integers with the largest or the smallest. Without such jobs,
-- each part takes one step into the index.
SELECT id, run_at FROM (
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

-- name: next_priority(queue, priority)
-- The next lower priority, rounded down.
SELECT CAST(priority AS INTEGER) - (priority < CAST(priority AS INTEGER))
FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND priority < :priority AND :priority > :MIN_INTEGER
ORDER BY priority DESC LIMIT 1;

-- ---- Filters -----------------------------------------------------------------------------------

-- name: match_filter(id, queue, state, min_priority, created_before, due_before, payload_part, now)
-- columns: is_held, ended_attempts
-- Returns a row if the job matches. A NULL parameter matches every job.
-- The caller compares the real due time of a held job.
SELECT state = 'scheduled' AND run_at = :HELD_UNTIL, attempts - (state = 'processing')
FROM _honker_live
WHERE id = :id AND queue = :queue AND state IN ('pending', 'scheduled', 'processing')
    AND (:state IS NULL OR :state = iif(state = 'scheduled' AND run_at <= :now, 'pending', state))
    AND (:min_priority IS NULL OR priority >= :min_priority)
    AND (:created_before IS NULL OR created_at < :created_before)
    AND (:due_before IS NULL OR run_at < :due_before
        OR (state = 'scheduled' AND run_at = :HELD_UNTIL))
    AND (:payload_part IS NULL OR instr(payload, :payload_part));

-- name: select_payload(id)
SELECT payload FROM _honker_live WHERE id = :id;

-- name: has_unique_key(id, queue, key)
SELECT 1 FROM _skein_unique_jobs WHERE id = :id AND queue = :queue AND key = :key;

-- name: had_unique_key(id, queue, key)
SELECT 1 FROM _skein_earlier_unique_jobs WHERE id = :id AND queue = :queue AND key = :key;

-- name: has_concurrency_key(id, queue, key)
SELECT 1 FROM _skein_limited_jobs WHERE id = :id AND queue = :queue AND key = :key;

-- ---- Bulk operations walk the jobs of all queues by id -----------------------------------------

-- name: last_id()
SELECT max(id) FROM _honker_live;

-- name: scan_ids(queue, after_id, last_id, limit)
-- columns: id, is_in_queue
SELECT id, queue = :queue FROM _honker_live WHERE id > :after_id AND id <= :last_id
ORDER BY id LIMIT :limit;
