-- What `database::maintain` needs beside the statements of single queues and streams. The recursive
-- queries find each distinct name with one index lookup, however many rows have it.

-- name: queues_with_ended_jobs() -> many text
-- The queues that have finished or dead jobs.
WITH RECURSIVE queues (name) AS (
    (SELECT queue FROM skein_jobs WHERE state >= _skein_finished() ORDER BY queue LIMIT 1)
    UNION ALL
    SELECT (SELECT queue FROM skein_jobs WHERE state >= _skein_finished() AND queue > q.name
        ORDER BY queue LIMIT 1)
    FROM queues q WHERE q.name IS NOT NULL
)
SELECT name FROM queues WHERE name IS NOT NULL;

-- name: queues_with_notices() -> many text
SELECT queue FROM skein_queue_settings WHERE on_death IS NOT NULL ORDER BY queue;

-- name: queues_with_keys() -> many text
-- The queues that have unique keys or concurrency keys.
WITH RECURSIVE with_unique_keys (name) AS (
    (SELECT queue FROM skein_job_keys ORDER BY queue LIMIT 1)
    UNION ALL
    SELECT (SELECT queue FROM skein_job_keys WHERE queue > q.name ORDER BY queue LIMIT 1)
    FROM with_unique_keys q WHERE q.name IS NOT NULL
), with_limits (name) AS (
    (SELECT queue FROM skein_job_limits ORDER BY queue LIMIT 1)
    UNION ALL
    SELECT (SELECT queue FROM skein_job_limits WHERE queue > q.name ORDER BY queue LIMIT 1)
    FROM with_limits q WHERE q.name IS NOT NULL
)
SELECT name FROM with_unique_keys WHERE name IS NOT NULL
UNION SELECT name FROM with_limits WHERE name IS NOT NULL;

-- name: topics() -> many text
WITH RECURSIVE topics (name) AS (
    (SELECT topic FROM skein_events ORDER BY topic LIMIT 1)
    UNION ALL
    SELECT (SELECT topic FROM skein_events WHERE topic > t.name ORDER BY topic LIMIT 1)
    FROM topics t WHERE t.name IS NOT NULL
)
SELECT name FROM topics WHERE name IS NOT NULL;

-- name: stop_cleanup(rows: text) -> exists
-- See `_skein_may_clean_up`.
INSERT INTO skein_cleanups VALUES ('own retention of ' || :rows::text, 0, 0)
ON CONFLICT DO NOTHING RETURNING 1;

-- name: prune_finished_jobs(clock: real?, max_count: int) -> one int
-- Removes finished jobs whose retention has ended, and returns how many. It also removes the
-- watermark and the record of sweeps of each queue that has had no claim for a day.
WITH idle_queues AS (
    DELETE FROM skein_sweeps WHERE queue = ANY (ARRAY(
        SELECT queue FROM skein_sweeps WHERE swept_at < (SELECT _skein_now(:clock) - 86400)
        LIMIT :max_count FOR UPDATE SKIP LOCKED))
    RETURNING queue
), idle_watermarks AS (
    DELETE FROM skein_watermarks WHERE list = ANY (ARRAY(SELECT 'queue ' || queue FROM idle_queues))
)
SELECT _skein_prune_finished(_skein_now(:clock), :max_count);

-- name: prune_keys(queue: text, clock: real?) -> one int
-- Checks the next keys of a queue, and removes those that no job uses. Returns how many unique
-- keys.
SELECT _skein_forget_keys(:queue, _skein_now(:clock));

-- name: last_job_id() -> one int
-- The highest id that `_skein_ids_to_repair` finds, or 0.
SELECT greatest(0, (SELECT max(id) FROM skein_jobs), (SELECT max(id) FROM skein_bounded_jobs),
    (SELECT max(id) FROM skein_children), (SELECT max(job_id) FROM skein_steps),
    (SELECT greatest(max(job_id), max(dependency_id + 0)) FROM skein_dependencies));

-- name: repair_queues(after_id: int, clock: real?) -> one (repairs: int, last_id: int?)
SELECT repairs, last_id FROM _skein_repair_slice(:after_id, :clock);
