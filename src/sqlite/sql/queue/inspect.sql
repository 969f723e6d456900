-- Finding and counting jobs. Times are epoch seconds. These statements only read, and also serve
-- files that have not been upgraded: see legacy_view in upgrade.sql.

-- name: find_live(id)
-- columns: id, queue, payload, state, priority, run_at, worker_id, claim_expires_at, claimed_at,
--     attempts, max_attempts, created_at, expires_at
SELECT id, queue, payload, state, priority, run_at, worker_id, claim_expires_at, claimed_at,
    attempts, max_attempts, created_at, expires_at
FROM _honker_live WHERE id = :id;

-- name: count_pending(queue, now)
-- columns: count, oldest_due
SELECT count(*), min(run_at) FILTER (WHERE run_at <= :now)
FROM _honker_live INDEXED BY _honker_live_ready WHERE state = 'pending' AND queue = :queue;

-- name: count_scheduled(queue, now)
-- columns: not_due, next_due, held, due, oldest_due
SELECT
    count(*) FILTER (WHERE run_at > :now),
    min(run_at) FILTER (WHERE run_at <> :HELD_UNTIL AND run_at > :now AND run_at <= :MAX_INTEGER),
    count(*) FILTER (WHERE run_at = :HELD_UNTIL),
    count(*) FILTER (WHERE run_at <= :now),
    min(run_at) FILTER (WHERE run_at <= :now)
FROM _honker_live INDEXED BY _honker_live_scheduled WHERE state = 'scheduled' AND queue = :queue;

-- name: count_processing(queue, now)
-- columns: count, lapsed
SELECT count(*), count(*) FILTER (WHERE claim_expires_at < :now)
FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue;

-- name: count_ahead(queue, priority, run_at, id, now)
-- For a job that is due. Three ranges of the index keep it from reading the jobs behind.
SELECT ({{count_ready}} AND priority > :priority AND run_at <= :now)
    + ({{count_ready}} AND priority = :priority AND run_at < :run_at)
    + ({{count_ready}} AND priority = :priority AND run_at = :run_at AND id < :id)
    + (SELECT count(*) FROM _honker_live INDEXED BY _honker_live_scheduled
        WHERE state = 'scheduled' AND queue = :queue AND run_at <= :now
            AND (:priority, run_at, id) < (priority, :run_at, :id));

-- fragment: count_ready
SELECT count(*) FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue

-- name: find_concurrency_key(id)
-- columns: key, slots
SELECT key, most FROM _skein_limited_jobs JOIN _skein_job_limits USING (queue, key) WHERE id = :id;

-- name: count_dead(queue)
SELECT count(*) FROM _honker_dead WHERE queue = :queue;

-- name: first_queue(name)
-- This statement and the next take one step into each index. The comparison with the empty BLOB
-- excludes names that are not text: no caller can name them, so a walk would never get past them.
SELECT min(name) FROM (
    SELECT min(queue) AS name FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue >= :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_scheduled
    WHERE state = 'scheduled' AND queue >= :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_processing_deadline
    WHERE state = 'processing' AND queue >= :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_dead WHERE queue >= :name AND queue < x'');

-- name: next_queue(name)
SELECT min(name) FROM (
    SELECT min(queue) AS name FROM _honker_live INDEXED BY _honker_live_ready
    WHERE state = 'pending' AND queue > :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_scheduled
    WHERE state = 'scheduled' AND queue > :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_live INDEXED BY _honker_live_processing_deadline
    WHERE state = 'processing' AND queue > :name AND queue < x''
    UNION ALL
    SELECT min(queue) FROM _honker_dead WHERE queue > :name AND queue < x'');
