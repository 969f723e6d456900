-- Schedules: the shared table, which every program ticks, and our table for schedules that only
-- skein understands (those with a time zone, an end or a policy). Each has an index by due time.

CREATE TABLE IF NOT EXISTS _honker_scheduler_tasks (
    name TEXT PRIMARY KEY,
    queue TEXT NOT NULL,
    cron_expr TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL DEFAULT 0,
    expires_s INTEGER,
    next_fire_at INTEGER NOT NULL,
    enabled INTEGER NOT NULL DEFAULT 1,
    max_attempts INTEGER NOT NULL DEFAULT 3
);

CREATE INDEX IF NOT EXISTS _skein_scheduler_tasks_by_time
ON _honker_scheduler_tasks (next_fire_at) WHERE enabled;

-- `next_fire_at` is NULL once a schedule has ended.
CREATE TABLE IF NOT EXISTS _skein_schedules (
    name TEXT PRIMARY KEY,
    queue TEXT NOT NULL,
    cron_expr TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL,
    expires_s INTEGER,
    next_fire_at INTEGER,
    enabled INTEGER NOT NULL,
    max_attempts INTEGER NOT NULL,
    ends_at INTEGER,
    runs_left INTEGER,
    missed TEXT NOT NULL,
    grace_s INTEGER NOT NULL,
    overlap TEXT NOT NULL,
    last_job INTEGER
);

CREATE INDEX IF NOT EXISTS _skein_schedules_by_time
ON _skein_schedules (next_fire_at) WHERE enabled;

-- A name belongs to one schedule: another program that registers it replaces ours.
CREATE TRIGGER IF NOT EXISTS _skein_schedule_replaced
AFTER INSERT ON _honker_scheduler_tasks
BEGIN
    DELETE FROM _skein_schedules WHERE name = NEW.name;
END;

-- The last job of each schedule, and the keys and headers that its jobs get.
CREATE TABLE IF NOT EXISTS _skein_scheduled_jobs (
    name TEXT PRIMARY KEY,
    last_job INTEGER,
    enqueued_at INTEGER,
    unique_key TEXT,
    while_running INTEGER,
    period_s INTEGER,
    on_conflict TEXT,
    limit_key TEXT,
    most INTEGER,
    headers TEXT
) WITHOUT ROWID;

-- These triggers remove the row once its schedule is in neither table. A schedule that moves
-- between the tables is inserted into the new one first.
CREATE TRIGGER IF NOT EXISTS _skein_forget_scheduled_jobs
AFTER DELETE ON _honker_scheduler_tasks
WHEN NOT EXISTS (SELECT 1 FROM _skein_schedules WHERE name = OLD.name)
BEGIN
    DELETE FROM _skein_scheduled_jobs WHERE name = OLD.name;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_own_scheduled_jobs
AFTER DELETE ON _skein_schedules
WHEN NOT EXISTS (SELECT 1 FROM _honker_scheduler_tasks WHERE name = OLD.name)
BEGIN
    DELETE FROM _skein_scheduled_jobs WHERE name = OLD.name;
END;
