-- Finding and counting jobs. Times are epoch seconds. These statements only read.

-- name: find_live(id: int)
--     -> many (id: int, queue: text, payload: text, state: text, priority: int, run_at: time?,
--     worker_id: text?, claim_expires_at: time?, claimed_at: time?, attempts: int,
--     max_attempts: int, created_at: time?, expires_at: time?)
SELECT id, queue, payload, state, priority, run_at, worker_id, claim_expires_at, claimed_at,
    attempts, max_attempts, created_at, expires_at
FROM _honker_live WHERE id = :id;

-- name: count_pending(queue: text, now: int) -> one (count: int, oldest_due: int?)
SELECT count(*) AS count, min(run_at) FILTER (WHERE run_at <= :now) AS oldest_due
FROM _honker_live INDEXED BY _honker_live_ready WHERE state = 'pending' AND queue = :queue;

-- name: count_processing(queue: text, now: int) -> one (count: int, lapsed: int)
SELECT count(*) AS count, count(*) FILTER (WHERE claim_expires_at < :now) AS lapsed
FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue;

-- name: count_ahead(queue: text, priority: int, run_at: int, id: int, turn: int, now: int,
--     limit: int) -> one (ahead: int, checked: int)
-- Counts the jobs that claims take before a due job. Three ranges of the index avoid reading the
-- pending jobs behind it. If the job awaits its turn, `:id` is the pending job that it follows.
SELECT count(*) FILTER (WHERE is_ahead) AS ahead, count(*) AS checked FROM (
    {{select_ready}} AND priority > :priority
    UNION ALL
    {{select_ready}} AND priority = :priority AND run_at < :run_at
    UNION ALL
    {{select_ready}} AND priority = :priority AND run_at = :run_at AND id < :id + (:turn <> 0)
    UNION ALL
    SELECT (:priority, run_at, id) < (priority, :run_at, :id + (:turn <> 0))
        AND run_at <> :AWAITING_TURN
    FROM _honker_live INDEXED BY _honker_live_scheduled
    WHERE state = 'scheduled' AND queue = :queue AND run_at <= :now
    UNION ALL
    SELECT (:priority, behind_run_at, behind_id, turn) < (priority, :run_at, :id, :turn)
    FROM _skein_limited_jobs INDEXED BY _skein_limited_jobs_by_turn
    WHERE queue = :queue AND turn IS NOT NULL
    LIMIT :limit);

-- name: find_turn(id: int) -> one (turn: int, behind_run_at: int, behind_id: int)
SELECT turn, behind_run_at, behind_id FROM _skein_limited_jobs WHERE id = :id AND turn IS NOT NULL;

-- fragment: select_ready
SELECT priority = :priority OR run_at <= :now AS is_ahead
FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue

-- name: list_key_holders(queue: text, key: text, limit: int) -> many int
SELECT jobs.id FROM _skein_limited_jobs AS jobs CROSS JOIN _honker_live AS live ON live.id = jobs.id
WHERE jobs.queue = :queue AND jobs.key = :key AND jobs.slot_state = :SLOT_GRANTED
    AND live.run_at <> :HELD_UNTIL
ORDER BY live.state <> 'processing', jobs.id LIMIT :limit;

-- name: is_paused_with_delay(id: int) -> exists
-- Keys and waiting lists hold only jobs that are due.
SELECT 1 FROM _skein_paused_jobs
WHERE id = :id AND state = 'scheduled' AND run_at <> :AWAITING_TURN;

-- name: find_concurrency_key(id: int) -> one (key: text, slots: int)
-- The limit that applies, even if it has not reached the slots yet.
SELECT jobs.key,
    coalesce(limits.concurrency, common.key_concurrency, limits.requested_limit, limits.slot_count)
        AS slots
FROM _skein_limited_jobs AS jobs
JOIN _skein_concurrency_keys AS limits ON limits.queue = jobs.queue AND limits.key = jobs.key
LEFT JOIN _skein_queues AS common ON common.queue = jobs.queue
WHERE jobs.id = :id;

-- name: count_dead(queue: text) -> one int
SELECT count(*) FROM _honker_dead WHERE queue = :queue;

-- name: first_queue(name: text) -> one text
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

-- name: next_queue(name: text) -> one text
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
