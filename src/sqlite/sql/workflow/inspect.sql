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
SELECT parent_id FROM _skein_jobs WHERE id = :id;

-- name: list_descendants(id: int) -> many (id: int, queue: text)
SELECT child.id, coalesce(live.queue, dead.queue) AS queue
FROM (
    SELECT id FROM _skein_jobs WHERE parent_id = :id
    UNION ALL
    SELECT id FROM _skein_jobs WHERE root_id = :id AND root_id <> parent_id) AS child
LEFT JOIN _honker_live AS live ON live.id = child.id
LEFT JOIN _honker_dead AS dead ON dead.id = child.id
WHERE coalesce(live.id, dead.id) IS NOT NULL;

-- name: list_stakes(id: int) -> many (is_live: bool, steps: int, dependent: int?)
SELECT is_live, (SELECT count(*) FROM _skein_steps WHERE job_id = :id) AS steps,
    dependency.job_id AS dependent
FROM (SELECT EXISTS (SELECT 1 FROM _honker_live WHERE id = :id) AS is_live)
LEFT JOIN _skein_dependencies AS dependency ON dependency_id = :id AND is_required
WHERE is_live OR EXISTS (SELECT 1 FROM _honker_dead WHERE id = :id);

-- name: list_dependents(id: int, parent: int?, limit: int) -> many int
SELECT job_id FROM _skein_dependencies WHERE dependency_id = :id AND job_id IS NOT :parent
ORDER BY job_id LIMIT :limit;

-- name: count_out_of_order(limit: int) -> many (queue: text, count: int, first_job: int)
SELECT queue, count(*) AS count, min(id) AS first_job
FROM (SELECT queue, id FROM _skein_steps CROSS JOIN _honker_live
    WHERE bypassed_attempt IS NOT NULL AND id = job_id AND attempts = bypassed_attempt
    LIMIT :limit)
GROUP BY queue ORDER BY queue;

-- name: count_waits(time: int, limit: int)
--     -> many (queue: text, kind: text, count: int, oldest_job: int, since: int, signal: text,
--     awaited_job: int, is_partial: bool, has_deadline: bool)
-- Reads at most `:limit` waits for signals, and as many waits for jobs that have a deadline. The
-- queues share as many of the other waits for jobs.
WITH RECURSIVE names (name) AS MATERIALIZED (
    SELECT min(queue) FROM _skein_jobs WHERE is_on_hold
    UNION
    SELECT (SELECT min(queue) FROM _skein_jobs WHERE is_on_hold AND queue > name)
    FROM names WHERE name IS NOT NULL
), share (size) AS MATERIALIZED (
    SELECT :limit / max(count(name), 1) + 1 FROM names
), signals AS MATERIALIZED (
    SELECT job_id, name, began_at, deadline, suspended_attempt
    FROM _skein_steps INDEXED BY _skein_steps_by_signal
    WHERE kind = 'signal' AND ended_at IS NULL LIMIT :limit
), timed_waits AS MATERIALIZED (
    SELECT job_id, began_at, deadline, suspended_attempt
    FROM _skein_steps INDEXED BY _skein_steps_timed_waits
    WHERE kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL LIMIT :limit
)
SELECT queue, kind, count, id AS oldest_job, since, signal,
    iif(kind = 'jobs',
        (SELECT min(dependency_id) FROM _skein_dependencies WHERE job_id = id AND {{is_open}}),
        0) AS awaited_job,
    iif(kind = 'jobs',
        count >= (SELECT size FROM share) OR (SELECT count(*) FROM timed_waits) = :limit,
        (SELECT count(*) FROM signals) = :limit) AS is_partial, has_deadline
FROM (
    SELECT *, count(*) OVER (PARTITION BY queue, kind) AS count,
        row_number() OVER (PARTITION BY queue, kind ORDER BY has_deadline, since, id) AS position
    FROM (
        SELECT queue, 'signal' AS kind, id, began_at AS since, name AS signal,
            deadline IS NOT NULL AS has_deadline
        FROM signals CROSS JOIN _honker_live ON id = job_id AND attempts = suspended_attempt
        WHERE deadline IS NULL OR deadline > :time
        UNION ALL
        SELECT queue, 'jobs', id, began_at, '', true
        FROM timed_waits CROSS JOIN _honker_live ON id = job_id AND attempts = suspended_attempt
        WHERE deadline > :time AND EXISTS (
            SELECT 1 FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
            WHERE job_id = id AND {{is_open}})
        UNION ALL
        SELECT queue, 'jobs', id, hold_place, '', false FROM names CROSS JOIN _skein_jobs ON id IN (
            SELECT id FROM _skein_jobs WHERE queue = name AND is_on_hold AND hold_reason = 'jobs'
            ORDER BY hold_subject, hold_place LIMIT (SELECT size FROM share))))
WHERE position = 1 ORDER BY queue, kind DESC;
