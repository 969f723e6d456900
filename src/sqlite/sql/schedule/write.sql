-- Changes schedules. Most statements exist twice: for the shared table and for our own.

-- name: put_shared(name: text, queue: text, expression: text, payload: text, priority: int,
--     expires_in: int?, max_attempts: int, is_enabled: bool, next_fire_at: int?)
INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, priority, expires_s,
    max_attempts, enabled, next_fire_at)
VALUES (:name, :queue, :expression, :payload, :priority, :expires_in,
    :max_attempts, :is_enabled, :next_fire_at)
ON CONFLICT (name) DO UPDATE SET {{replace_common_columns}};

-- name: put_own(name: text, queue: text, expression: text, payload: text, priority: int,
--     expires_in: int?, max_attempts: int, is_enabled: bool, next_fire_at: int?, ends_at: int?,
--     runs_left: int?, missed: text, grace: int, overlap: text, last_job: int?)
INSERT INTO _skein_schedules (name, queue, cron_expr, payload, priority, expires_s,
    max_attempts, enabled, next_fire_at, ends_at, runs_left, missed, grace_s, overlap, last_job)
VALUES (:name, :queue, :expression, :payload, :priority, :expires_in, :max_attempts,
    :is_enabled, :next_fire_at, :ends_at, :runs_left, :missed, :grace, :overlap, :last_job)
ON CONFLICT (name) DO UPDATE SET {{replace_common_columns}},
    ends_at = excluded.ends_at, runs_left = excluded.runs_left, missed = excluded.missed,
    grace_s = excluded.grace_s, overlap = excluded.overlap, last_job = excluded.last_job;

-- fragment: replace_common_columns
queue = excluded.queue, cron_expr = excluded.cron_expr, payload = excluded.payload,
    priority = excluded.priority, expires_s = excluded.expires_s,
    max_attempts = excluded.max_attempts, enabled = excluded.enabled,
    next_fire_at = excluded.next_fire_at

-- name: advance_shared(rowid: int, next_fire_at: int?)
UPDATE _honker_scheduler_tasks SET next_fire_at = :next_fire_at WHERE rowid = :rowid;

-- name: postpone_own like advance_shared
UPDATE _skein_schedules SET next_fire_at = :next_fire_at WHERE rowid = :rowid;

-- name: advance_own(rowid: int, next_fire_at: int?, runs_left: int?, last_job: int?)
UPDATE _skein_schedules
SET next_fire_at = :next_fire_at, runs_left = :runs_left, last_job = :last_job
WHERE rowid = :rowid;

-- name: set_last_job(name: text, job: int)
UPDATE _skein_schedules SET last_job = :job WHERE name = :name;

-- name: take_write_lock()
-- Changes no row, since a trigger that ignores changes would hide the row that is due.
UPDATE _honker_scheduler_tasks SET queue = queue WHERE rowid = NULL;

-- name: remove_shared(name: text)
DELETE FROM _honker_scheduler_tasks WHERE name = :name;

-- name: remove_own like remove_shared
DELETE FROM _skein_schedules WHERE name = :name;

-- name: exists_shared(name: text) -> exists
SELECT 1 FROM _honker_scheduler_tasks WHERE name = :name;

-- name: exists_own like exists_shared
SELECT 1 FROM _skein_schedules WHERE name = :name;

-- name: pause_shared(name: text)
UPDATE _honker_scheduler_tasks SET enabled = 0 WHERE name = :name AND enabled;

-- name: pause_own like pause_shared
UPDATE _skein_schedules SET enabled = 0 WHERE name = :name AND enabled;

-- name: resume_shared(name: text)
UPDATE _honker_scheduler_tasks SET enabled = 1 WHERE name = :name AND NOT enabled;

-- name: resume_own like resume_shared
UPDATE _skein_schedules SET enabled = 1 WHERE name = :name AND NOT enabled;
