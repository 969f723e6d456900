-- Finds values of the wrong type, which other programs may have stored, among the rows that a SQL
-- function is about to return. Each query returns a text such as "text of run_at in _honker_live" for
-- the first one, or no row.

-- name: job(id: int) -> one text
SELECT mismatch FROM (
    SELECT CASE
        WHEN typeof(priority) NOT IN ('integer', 'null')
            THEN typeof(priority) || ' of priority in _honker_live'
        WHEN typeof(run_at) NOT IN ('integer', 'null')
            THEN typeof(run_at) || ' of run_at in _honker_live'
        WHEN typeof(claim_expires_at) NOT IN ('integer', 'null')
            THEN typeof(claim_expires_at) || ' of claim_expires_at in _honker_live'
        WHEN typeof(claimed_at) NOT IN ('integer', 'null')
            THEN typeof(claimed_at) || ' of claimed_at in _honker_live'
        WHEN typeof(attempts) NOT IN ('integer', 'null')
            THEN typeof(attempts) || ' of attempts in _honker_live'
        WHEN typeof(max_attempts) NOT IN ('integer', 'null')
            THEN typeof(max_attempts) || ' of max_attempts in _honker_live'
        WHEN typeof(created_at) NOT IN ('integer', 'null')
            THEN typeof(created_at) || ' of created_at in _honker_live'
        WHEN typeof(expires_at) NOT IN ('integer', 'null')
            THEN typeof(expires_at) || ' of expires_at in _honker_live'
        WHEN typeof(queue) NOT IN ('text', 'null')
            THEN typeof(queue) || ' of queue in _honker_live'
        WHEN typeof(payload) NOT IN ('text', 'null')
            THEN typeof(payload) || ' of payload in _honker_live'
        WHEN typeof(state) NOT IN ('text', 'null')
            THEN typeof(state) || ' of state in _honker_live'
        WHEN typeof(worker_id) NOT IN ('text', 'null')
            THEN typeof(worker_id) || ' of worker_id in _honker_live'
        END AS mismatch
    FROM _honker_live WHERE id = :id)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: due_times(queue: text) -> one text
-- Times that never come: SQLite sorts every TEXT and BLOB after all numbers.
SELECT typeof(run_at) || ' of run_at in _honker_live'
FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at > :MAX_INTEGER
UNION ALL
SELECT typeof(run_at) || ' of run_at in _honker_live'
FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND run_at > :MAX_INTEGER
UNION ALL
SELECT typeof(claim_expires_at) || ' of claim_expires_at in _honker_live'
FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at > :MAX_INTEGER
LIMIT 1;

-- name: dead_letters(queue: text, limit: int) -> one text
SELECT mismatch FROM (
    SELECT CASE
        WHEN typeof(priority) NOT IN ('integer', 'null')
            THEN typeof(priority) || ' of priority in _honker_dead'
        WHEN typeof(run_at) NOT IN ('integer', 'null')
            THEN typeof(run_at) || ' of run_at in _honker_dead'
        WHEN typeof(attempts) NOT IN ('integer', 'null')
            THEN typeof(attempts) || ' of attempts in _honker_dead'
        WHEN typeof(max_attempts) NOT IN ('integer', 'null')
            THEN typeof(max_attempts) || ' of max_attempts in _honker_dead'
        WHEN typeof(created_at) NOT IN ('integer', 'null')
            THEN typeof(created_at) || ' of created_at in _honker_dead'
        WHEN typeof(died_at) NOT IN ('integer', 'null')
            THEN typeof(died_at) || ' of died_at in _honker_dead'
        WHEN typeof(payload) NOT IN ('text', 'null')
            THEN typeof(payload) || ' of payload in _honker_dead'
        WHEN typeof(last_error) NOT IN ('text', 'null')
            THEN typeof(last_error) || ' of last_error in _honker_dead'
        END AS mismatch
    FROM _honker_dead WHERE queue = :queue ORDER BY died_at, id LIMIT :limit)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: events(topic: text, after: int, limit: int) -> one text
SELECT mismatch FROM (
    SELECT CASE
        WHEN typeof(created_at) NOT IN ('integer', 'null')
            THEN typeof(created_at) || ' of created_at in _honker_stream'
        WHEN typeof(key) NOT IN ('text', 'null')
            THEN typeof(key) || ' of key in _honker_stream'
        WHEN typeof(payload) NOT IN ('text', 'null')
            THEN typeof(payload) || ' of payload in _honker_stream'
        END AS mismatch
    FROM _honker_stream WHERE topic = :topic AND offset > :after ORDER BY offset LIMIT :limit)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: consumers(topic: text) -> one text
SELECT mismatch FROM (
    SELECT CASE
        WHEN typeof(offset) NOT IN ('integer', 'null')
            THEN typeof(offset) || ' of offset in _honker_stream_consumers'
        WHEN typeof(name) NOT IN ('text', 'null')
            THEN typeof(name) || ' of name in _honker_stream_consumers'
        END AS mismatch
    FROM _honker_stream_consumers WHERE topic = :topic)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: lock(name: text) -> one text
SELECT mismatch FROM (
    SELECT CASE
        WHEN typeof(expires_at) NOT IN ('integer', 'null')
            THEN typeof(expires_at) || ' of expires_at in _honker_locks'
        WHEN typeof(owner) NOT IN ('text', 'null')
            THEN typeof(owner) || ' of owner in _honker_locks'
        END AS mismatch
    FROM _honker_locks WHERE name = :name)
WHERE mismatch IS NOT NULL LIMIT 1;

-- fragment: schedule_mismatch
CASE
    WHEN typeof(priority) NOT IN ('integer', 'null')
        THEN typeof(priority) || ' of priority in _honker_scheduler_tasks'
    WHEN typeof(expires_s) NOT IN ('integer', 'null')
        THEN typeof(expires_s) || ' of expires_s in _honker_scheduler_tasks'
    WHEN typeof(max_attempts) NOT IN ('integer', 'null')
        THEN typeof(max_attempts) || ' of max_attempts in _honker_scheduler_tasks'
    WHEN typeof(enabled) NOT IN ('integer', 'null')
        THEN typeof(enabled) || ' of enabled in _honker_scheduler_tasks'
    WHEN typeof(next_fire_at) NOT IN ('integer', 'null')
        THEN typeof(next_fire_at) || ' of next_fire_at in _honker_scheduler_tasks'
    WHEN typeof(name) NOT IN ('text', 'null')
        THEN typeof(name) || ' of name in _honker_scheduler_tasks'
    WHEN typeof(queue) NOT IN ('text', 'null')
        THEN typeof(queue) || ' of queue in _honker_scheduler_tasks'
    WHEN typeof(cron_expr) NOT IN ('text', 'null')
        THEN typeof(cron_expr) || ' of cron_expr in _honker_scheduler_tasks'
    WHEN typeof(payload) NOT IN ('text', 'null')
        THEN typeof(payload) || ' of payload in _honker_scheduler_tasks'
    END AS mismatch

-- name: schedule(name: text) -> one text
SELECT mismatch FROM (
    SELECT {{schedule_mismatch}} FROM _honker_scheduler_tasks WHERE name = :name)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: schedules() -> one text
SELECT mismatch FROM (
    SELECT {{schedule_mismatch}} FROM _honker_scheduler_tasks)
WHERE mismatch IS NOT NULL LIMIT 1;

-- name: enabled_schedules() -> one text
SELECT mismatch FROM (
    SELECT {{schedule_mismatch}} FROM _honker_scheduler_tasks WHERE enabled IS NOT 0)
WHERE mismatch IS NOT NULL LIMIT 1;
