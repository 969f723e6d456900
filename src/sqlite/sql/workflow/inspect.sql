-- What jobs wait for, and how they are related. These statements only read. Times are epoch
-- microseconds.

-- fragment: is_open
(is_awaited AND outcome IS NULL)

-- name: list_dependencies(job_id: int, limit: int)
--     -> many (id: int, is_child: bool, is_open: bool, outcome: text?)
SELECT dependency_id AS id, is_child, {{is_open}} AS is_open, outcome FROM _skein_dependencies
WHERE job_id = :job_id ORDER BY is_open DESC, dependency_id LIMIT :limit;

-- name: count_dependencies(job_id: int) -> one (count: int, open: int)
SELECT count(*) AS count, count(*) FILTER (WHERE {{is_open}}) AS open
FROM _skein_dependencies WHERE job_id = :job_id;

-- name: find_parent(id: int) -> one int
SELECT min(job_id) FROM _skein_dependencies WHERE dependency_id = :id AND is_child;

-- name: list_dependents(id: int, parent: int?, limit: int) -> many int
SELECT job_id FROM _skein_dependencies WHERE dependency_id = :id AND job_id IS NOT :parent
ORDER BY job_id LIMIT :limit;

-- name: count_waits(time: int)
--     -> many (queue: text, kind: text, count: int, oldest_job: int, since: int, signal: text,
--     awaited_job: int)
SELECT queue, kind, count, id AS oldest_job, since, signal,
    iif(kind = 'jobs',
        (SELECT min(dependency_id) FROM _skein_dependencies WHERE job_id = id AND {{is_open}}),
        0) AS awaited_job
FROM (
    SELECT *, count(*) OVER (PARTITION BY queue, kind) AS count,
        row_number() OVER (PARTITION BY queue, kind ORDER BY since, id) AS position
    FROM (
        SELECT queue, 'signal' AS kind, id, began_at AS since, name AS signal
        FROM _skein_steps INDEXED BY _skein_steps_by_signal
        CROSS JOIN _honker_live ON id = job_id AND attempts = suspended_attempt
        WHERE kind = 'signal' AND ended_at IS NULL AND (deadline IS NULL OR deadline > :time)
        UNION ALL
        SELECT queue, 'jobs', id, place, '' FROM _skein_holds
        WHERE reason = 'jobs' AND NOT is_released))
WHERE position = 1 ORDER BY queue, kind DESC;
