-- Gives a file of 0.1, 0.2 or 0.3 the tables of 0.4 that the next migrations read. Those releases
-- created and recorded the tables of each feature at its first use.

-- ---- Names -------------------------------------------------------------------------------------
-- store/schema/long_names.cpp shortens names after this migration. These triggers would take that
-- for a removal.

SELECT 1 FROM origin WHERE first_migration <= 1;

DROP TRIGGER IF EXISTS _skein_event_moved;

DROP TRIGGER IF EXISTS _skein_notification_moved;

DELETE FROM _skein_meta WHERE name IN (
    'queue', 'streams', 'locks', 'rate_limits', 'schedules', 'scheduled_jobs', 'finished_jobs',
    'workers');

-- ---- Jobs --------------------------------------------------------------------------------------

SELECT 1 FROM origin WHERE first_migration <= 1 AND has_jobs;

DROP TRIGGER IF EXISTS _skein_forget_unique_job;

-- The third migration converts and drops these, so they need only their columns.
CREATE TABLE IF NOT EXISTS _skein_uncounted_attempts (id INTEGER PRIMARY KEY, attempts);

CREATE TABLE IF NOT EXISTS _skein_removed_jobs (id INTEGER PRIMARY KEY, outcome, died_at);

CREATE TABLE IF NOT EXISTS _skein_job_lapses (job_id INTEGER PRIMARY KEY, lapses);

CREATE TABLE IF NOT EXISTS _skein_stop_requests (id INTEGER PRIMARY KEY, attempts);

CREATE TABLE IF NOT EXISTS _skein_due_times (id INTEGER PRIMARY KEY, run_at, due_at);

CREATE TABLE IF NOT EXISTS _skein_job_notes (
    id INTEGER PRIMARY KEY, headers, errors, progress, progress_text, checkpoint);

CREATE TABLE IF NOT EXISTS _skein_message_letters (
    id INTEGER PRIMARY KEY, transport, group_id, priority, routing_key, payload, headers);

CREATE TABLE IF NOT EXISTS _skein_holds (
    id INTEGER PRIMARY KEY, queue, reason, subject, place, run_at, attempt, is_released);

CREATE TABLE IF NOT EXISTS _skein_unique_jobs (queue, key, id, while_running, ends_at);

ALTER TABLE _skein_unique_jobs ADD COLUMN taken_at;

ALTER TABLE _skein_unique_jobs ADD COLUMN requested_at;

CREATE TABLE IF NOT EXISTS _skein_earlier_unique_jobs (id INTEGER PRIMARY KEY, queue, key);

CREATE TABLE IF NOT EXISTS _skein_unique_letters (id INTEGER PRIMARY KEY, key, while_running);

CREATE TABLE IF NOT EXISTS _skein_job_limits (queue, key, most);

ALTER TABLE _skein_job_limits ADD COLUMN asked;

CREATE TABLE IF NOT EXISTS _skein_limited_letters (id INTEGER PRIMARY KEY, key, most);

CREATE TABLE IF NOT EXISTS _skein_paused_queues (queue);

CREATE TABLE IF NOT EXISTS _skein_queue_features (queue);

CREATE TABLE IF NOT EXISTS _skein_queue_settings (
    queue, concurrency, key_concurrency, permits, per, burst, arrival, next_key);

CREATE TABLE IF NOT EXISTS _skein_key_settings (queue, key, concurrency, permits, per, burst);

CREATE TABLE IF NOT EXISTS _skein_capacities (
    queue, max_jobs, max_bytes, when_full, max_dead_letters, jobs, bytes, dead_letters,
    dropped_jobs, dropped_dead_letters, has_unreported_drops, counted_through);

-- These stay.
CREATE TABLE IF NOT EXISTS _skein_steps (
    job_id INTEGER NOT NULL,
    number INTEGER NOT NULL,
    kind TEXT NOT NULL,
    name TEXT NOT NULL,
    began_at INTEGER NOT NULL,
    ended_at INTEGER,
    deadline INTEGER,
    suspended_attempt INTEGER,
    value BLOB,
    PRIMARY KEY (job_id, number)
);

CREATE TABLE IF NOT EXISTS _skein_dependencies (
    job_id INTEGER NOT NULL,
    dependency_id INTEGER NOT NULL,
    is_child INTEGER NOT NULL DEFAULT 0,
    is_after INTEGER NOT NULL DEFAULT 0,
    is_required INTEGER NOT NULL DEFAULT 0,
    is_awaited INTEGER NOT NULL DEFAULT 0,
    outcome TEXT,
    died_at INTEGER,
    error TEXT,
    PRIMARY KEY (job_id, dependency_id)
) WITHOUT ROWID;

ALTER TABLE _skein_limited_jobs ADD COLUMN turn INTEGER;

ALTER TABLE _skein_limited_jobs ADD COLUMN behind_run_at INTEGER;

ALTER TABLE _skein_limited_jobs ADD COLUMN behind_id INTEGER;
