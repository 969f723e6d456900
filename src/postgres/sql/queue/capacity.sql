-- Reads the capacities of queues and their usage; see functions/queues/capacity.sql.

-- row: status_row(number: int, queue: text, max_jobs: int?, max_bytes: int?, when_full: text,
--     max_dead_letters: int?, jobs: int, bytes: int, dropped_jobs: int, dropped_dead_letters: int)

-- fragment: select_status
SELECT 1::bigint AS number, c.queue, c.max_jobs, c.max_bytes, c.when_full, c.max_dead_letters,
    u.jobs, u.bytes, u.dropped_jobs, u.dropped_dead_letters
FROM skein_capacities c, _skein_usage_of(c.queue) AS u

-- name: find(queue: text) -> one status_row
{{select_status}} WHERE c.queue = :queue;

-- name: list() -> many status_row
{{select_status}};

-- name: count_earlier_jobs(queue: text) -> exists
-- Returns a row if more follow.
SELECT 1 WHERE _skein_count_earlier_jobs(:queue);

-- name: count_excess(queue: text, drops_jobs: bool, max_jobs: int?, max_bytes: int?,
--     max_dead_letters: int?, clock: real?) -> one (jobs: int, dead_letters: int)
-- A job goes if the queue is still too full without those before it. The order is that of
-- `_skein_choose_drops`, whose table has no rows until the queue has a capacity.
SELECT count(*) AS jobs, (
    SELECT greatest(count(*) - :max_dead_letters::bigint, 0) FROM skein_jobs j
    WHERE j.queue = :queue AND j.state = _skein_dead() AND :max_dead_letters IS NOT NULL)
    AS dead_letters
FROM (
    SELECT is_droppable, count(*) OVER kept AS jobs, sum(bytes) OVER kept AS bytes
    FROM (SELECT j.id, j.priority, octet_length(j.payload) AS bytes,
            _skein_is_droppable(j, now) AS is_droppable
        FROM skein_jobs j, _skein_now(:clock) AS now
        WHERE :drops_jobs::bool AND j.queue = :queue AND j.state < _skein_finished()) AS live
    WINDOW kept AS (ORDER BY is_droppable, priority DESC, id DESC ROWS UNBOUNDED PRECEDING)) AS job
WHERE is_droppable AND (job.jobs > :max_jobs::bigint OR job.bytes > :max_bytes::bigint);
