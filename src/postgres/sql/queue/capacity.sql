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
