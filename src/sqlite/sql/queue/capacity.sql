-- Storing and reading the capacities of queues. The triggers of tables/capacities.sql enforce them.

-- name: find(queue: text)
--     -> one (max_jobs: int?, max_bytes: int?, when_full: text, max_dead_letters: int?, jobs: int,
--     bytes: int, dropped_jobs: int, dropped_dead_letters: int, counted_through: int?)
SELECT max_jobs, max_bytes, when_full, max_dead_letters, jobs, bytes, dropped_jobs,
    dropped_dead_letters, counted_through
FROM _skein_queues WHERE queue = :queue AND when_full IS NOT NULL;

-- name: list_queues() -> many text
SELECT queue FROM _skein_queues WHERE when_full IS NOT NULL;

-- name: add(queue: text)
INSERT INTO _skein_queues (queue, when_full, counted_through, dead_letters)
VALUES (:queue, 'wait', :MIN_INTEGER, (SELECT count(*) FROM _honker_dead WHERE queue = :queue))
ON CONFLICT (queue) DO UPDATE
SET when_full = excluded.when_full, counted_through = excluded.counted_through,
    dead_letters = excluded.dead_letters;

-- name: set_limits(queue: text, max_jobs: int?, max_bytes: int?, when_full: text,
--     max_dead_letters: int?)
UPDATE _skein_queues SET max_jobs = :max_jobs, max_bytes = :max_bytes, when_full = :when_full,
    max_dead_letters = :max_dead_letters
WHERE queue = :queue;

-- name: forget_jobs(queue: text)
-- A trigger lowers the queue's totals.
DELETE FROM _skein_bounded_jobs WHERE queue = :queue;

-- name: remove(queue: text)
UPDATE _skein_queues
SET when_full = NULL, max_jobs = NULL, max_bytes = NULL, max_dead_letters = NULL, dead_letters = 0,
    counted_through = NULL, dropped_jobs = 0, dropped_dead_letters = 0, dropped_at = NULL,
    has_unreported_drops = 0
WHERE queue = :queue;

-- name: forbid_drop(id: int)
-- For a job that begins.
UPDATE _skein_bounded_jobs SET priority = 'begun'
WHERE (queue, priority, id) = (SELECT queue, priority, id FROM _honker_live WHERE id = :id);

-- name: allow_drop(id: int)
-- For a job that had begun, and starts over.
UPDATE _skein_bounded_jobs SET priority = (SELECT priority FROM _honker_live WHERE id = :id)
WHERE queue = (SELECT queue FROM _honker_live WHERE id = :id) AND priority = 'begun' AND id = :id;

-- ---- What other limits would drop --------------------------------------------------------------

-- fragment: jobs_of_queue
SELECT id, priority, length(CAST(payload AS BLOB)) AS bytes,
    (state <> 'processing' OR claim_expires_at < :now)
        AND NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = live.id AND has_begun)
        AS may_be_dropped
FROM _honker_live AS live WHERE queue = :queue

-- name: count_excess_jobs(queue: text, max_jobs: int?, max_bytes: int?, now: int) -> one int
-- A job is dropped if the queue is still too full after the jobs before it were dropped. The order
-- and the conditions are those of _skein_enforce_capacity, whose table has no rows until the queue
-- has a capacity.
SELECT count(*) FROM (
    SELECT may_be_dropped, count(*) OVER kept AS jobs, sum(bytes) OVER kept AS bytes
    FROM ({{jobs_of_queue}})
    WINDOW kept AS (
        ORDER BY may_be_dropped IS TRUE, priority DESC, id DESC ROWS UNBOUNDED PRECEDING))
WHERE may_be_dropped AND (jobs > :max_jobs OR bytes > :max_bytes);

-- name: count_excess_letters(queue: text, max_dead_letters: int) -> one int
SELECT max(count(*) - :max_dead_letters, 0) FROM _honker_dead WHERE queue = :queue;

-- ---- The jobs from before the capacity ---------------------------------------------------------

-- name: find_nth_job(after: int, offset: int) -> one int
SELECT id FROM _honker_live WHERE id > :after ORDER BY id LIMIT 1 OFFSET :offset;

-- name: count_jobs(queue: text, after: int, last: int?)
INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
SELECT queue, iif((SELECT has_begun FROM _skein_jobs WHERE id = live.id), 'begun', priority), id,
    length(CAST(payload AS BLOB))
FROM _honker_live AS live
WHERE id > :after AND id <= coalesce(:last, :MAX_INTEGER) AND queue = :queue
ON CONFLICT (queue, priority, id) DO NOTHING;

-- name: set_counted_through(queue: text, id: int?)
UPDATE _skein_queues SET counted_through = :id WHERE queue = :queue;

-- ---- Adding jobs -------------------------------------------------------------------------------

-- name: can_defer(queue: text) -> exists
SELECT 1 FROM _skein_queues WHERE queue = :queue AND when_full IS NOT NULL AND NOT is_deferred;

-- name: defer(queue: text)
UPDATE _skein_queues SET is_deferred = 1, new_job = NULL WHERE queue = :queue;

-- name: enforce(queue: text, now: int)
-- A new job that has become a dead letter meanwhile needs no room.
UPDATE _skein_queues
SET is_deferred = 0, written_at = :now, new_job = (SELECT id FROM _honker_live WHERE id = new_job)
WHERE queue = :queue;

-- name: is_dropped(id: int) -> exists
SELECT 1 FROM _skein_dropped_jobs WHERE block = :id >> 6 AND bits & (1 << (:id & 63));

-- name: count_skipped_job(queue: text, now: int)
UPDATE _skein_queues SET dropped_jobs = dropped_jobs + 1, has_unreported_drops = 1,
    dropped_at = :now
WHERE queue = :queue AND when_full IS NOT NULL;

-- name: take_unreported_drops(queue: text)
UPDATE _skein_queues SET has_unreported_drops = 0 WHERE queue = :queue AND has_unreported_drops;
