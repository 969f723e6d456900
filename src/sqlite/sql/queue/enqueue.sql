-- Adding jobs. Keys and headers are stored afterwards, by unique_keys.sql, held_jobs.sql and
-- metadata.sql.

-- name: insert(queue: text, state: text, priority: int, run_at: int, max_attempts: int,
--     created_at: int, expires_at: int?, payload: text)
INSERT INTO _honker_live (
    queue, state, priority, run_at, max_attempts, created_at, expires_at, payload)
VALUES (:queue, :state, :priority, :run_at, :max_attempts, :created_at, :expires_at, :payload);
