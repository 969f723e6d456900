-- The rows that honker's functions are about to return. extension/type_checks.hpp compares each
-- value with the type in the query's signature, which must be `int` or `text`.

-- name: job(id: int)
--     -> many (priority: int, run_at: int, claim_expires_at: int, claimed_at: int, attempts: int,
--     max_attempts: int, created_at: int, expires_at: int, queue: text, payload: text, state: text,
--     worker_id: text)
SELECT priority, run_at, claim_expires_at, claimed_at, attempts, max_attempts, created_at,
    expires_at, queue, payload, state, worker_id
FROM _honker_live WHERE id = :id;

-- name: due_times(queue: text) -> many (run_at: int, claim_expires_at: int)
-- Times that never come: SQLite sorts every TEXT and BLOB after all numbers.
SELECT run_at, NULL AS claim_expires_at FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at > :MAX_INTEGER
UNION ALL
SELECT run_at, NULL FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND run_at > :MAX_INTEGER
UNION ALL
SELECT NULL, claim_expires_at FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at > :MAX_INTEGER;

-- name: events(topic: text, after: int, limit: int)
--     -> many (created_at: int, key: text, payload: text)
SELECT created_at, key, payload FROM _honker_stream
WHERE topic = :topic AND offset > :after ORDER BY offset LIMIT :limit;

-- name: schedules(only_enabled: bool)
--     -> many (priority: int, expires_s: int, max_attempts: int, enabled: int, next_fire_at: int,
--     name: text, queue: text, cron_expr: text, payload: text)
SELECT priority, expires_s, max_attempts, enabled, next_fire_at, name, queue, cron_expr, payload
FROM _honker_scheduler_tasks WHERE enabled IS NOT 0 OR NOT :only_enabled;
