-- Merges the many side tables of 1.0.0-rc.1 into a few.
--
-- Until this migration has run, the SELECT of each INSERT stands in for its table; see
-- store/schema/stand_ins.hpp. SQLite looks a single row up in a UNION ALL only if its parts have
-- the same types, hence the casts of NULL.
--
-- The tables that stay keep their unused columns. DROP COLUMN has the faults of a rename; see the
-- previous migration.

-- ---- Delays that a clock from 1970 has restarted ------------------------------------------------

SELECT 1 FROM origin WHERE first_migration = 3;

-- They get their true starts back. 1767225600 is 2026-01-01.
UPDATE _skein_steps SET began_at = began_at + shift, deadline = deadline + shift
FROM (SELECT id, due_at, true_start - delayed_at AS shift FROM _skein_due_times
    WHERE true_start IS NOT NULL AND delayed_at < 1767225600000000) AS restarted
WHERE job_id = restarted.id AND ended_at IS NULL AND abs(deadline - due_at) <= 300000000;

UPDATE _skein_paused_jobs SET run_at = true_run_at
FROM (SELECT id, run_at, (due_at + true_start - delayed_at + 999999) / 1000000 AS true_run_at
    FROM _skein_due_times WHERE due_at + true_start IS NOT NULL AND delayed_at < 1767225600000000
    ) AS restarted
WHERE _skein_paused_jobs.id = restarted.id AND _skein_paused_jobs.run_at = restarted.run_at;

UPDATE _skein_holds SET run_at = true_run_at
FROM (SELECT id, run_at, (due_at + true_start - delayed_at + 999999) / 1000000 AS true_run_at
    FROM _skein_due_times WHERE due_at + true_start IS NOT NULL AND delayed_at < 1767225600000000
    ) AS restarted
WHERE _skein_holds.id = restarted.id AND _skein_holds.run_at = restarted.run_at;

UPDATE _honker_live SET run_at = true_run_at
FROM (SELECT id, run_at, (due_at + true_start - delayed_at + 999999) / 1000000 AS true_run_at
    FROM _skein_due_times WHERE due_at + true_start IS NOT NULL AND delayed_at < 1767225600000000
    ) AS restarted
WHERE _honker_live.id = restarted.id AND _honker_live.run_at = restarted.run_at;

UPDATE _skein_due_times SET due_at = due_at + true_start - delayed_at,
    run_at = (due_at + true_start - delayed_at + 999999) / 1000000
WHERE due_at + true_start IS NOT NULL AND delayed_at < 1767225600000000;

-- ---- Whether the side rows need their triggers --------------------------------------------------

-- The old tables had optional triggers on the end of a job.
SELECT 1 FROM origin WHERE first_migration = 3 AND EXISTS (SELECT 1 FROM sqlite_schema
    WHERE type = 'trigger' AND tbl_name = '_honker_live' AND name GLOB '_skein_forget_*');

INSERT INTO _skein_meta (name, version) VALUES ('side_rows', 1) ON CONFLICT DO NOTHING;

-- These two had none.
SELECT 1 FROM _skein_uncounted_attempts;

INSERT INTO _skein_meta (name, version) VALUES ('side_rows', 1) ON CONFLICT DO NOTHING;

SELECT 1 FROM _skein_message_letters;

INSERT INTO _skein_meta (name, version) VALUES ('side_rows', 1) ON CONFLICT DO NOTHING;

-- ---- Queues, keys and jobs ----------------------------------------------------------------------

SELECT 1 FROM origin WHERE first_migration <= 3 AND has_jobs;

CREATE TABLE IF NOT EXISTS _skein_queues (
    queue TEXT PRIMARY KEY,
    is_paused INTEGER NOT NULL DEFAULT 0,
    has_features INTEGER NOT NULL DEFAULT 0,
    concurrency INTEGER,
    key_concurrency INTEGER,
    next_key TEXT,
    keep_finished INTEGER,
    permits INTEGER,
    per INTEGER,
    burst INTEGER,
    arrival INTEGER,
    when_full TEXT,
    max_jobs INTEGER,
    max_bytes INTEGER,
    max_dead_letters INTEGER,
    jobs INTEGER NOT NULL DEFAULT 0,
    bytes INTEGER NOT NULL DEFAULT 0,
    dead_letters INTEGER NOT NULL DEFAULT 0,
    counted_through INTEGER,
    dropped_jobs INTEGER NOT NULL DEFAULT 0,
    dropped_dead_letters INTEGER NOT NULL DEFAULT 0,
    dropped_at INTEGER,
    has_unreported_drops INTEGER NOT NULL DEFAULT 0,
    new_job INTEGER,
    new_letter INTEGER,
    is_deferred INTEGER NOT NULL DEFAULT 0,
    is_change INTEGER NOT NULL DEFAULT 0,
    written_at INTEGER,
    former_key_rates TEXT
) WITHOUT ROWID;

-- Keys no longer have stored rates. So that their jobs do not all run at once, their queues are
-- paused, and next_key makes a claim count the slots of the keys again. A burst must now be saved
-- up within 100,000 years.
INSERT INTO _skein_queues (
    queue, is_paused, has_features, concurrency, key_concurrency, next_key, keep_finished, permits,
    per, burst, arrival, when_full, max_jobs, max_bytes, max_dead_letters, jobs, bytes,
    dead_letters, counted_through, dropped_jobs, dropped_dead_letters, dropped_at,
    has_unreported_drops, former_key_rates)
SELECT queue, rates IS NOT NULL OR queue IN (SELECT queue FROM _skein_paused_queues),
    queue IN (SELECT queue FROM _skein_queue_features), concurrency, key_concurrency,
    iif(rates IS NULL, next_key, ''), keep_finished, permits, per,
    min(burst, max(1, coalesce(3155760000000000000 / ((per - 1) / permits + 1), burst))), arrival,
    when_full, max_jobs, max_bytes, max_dead_letters, coalesce(jobs, 0), coalesce(bytes, 0),
    coalesce(dead_letters, 0), counted_through, coalesce(dropped_jobs, 0),
    coalesce(dropped_dead_letters, 0), dropped_at, coalesce(has_unreported_drops, 0), rates
FROM (
    SELECT queue FROM _skein_paused_queues UNION SELECT queue FROM _skein_queue_features
    UNION SELECT queue FROM _skein_queue_settings UNION SELECT queue FROM _skein_capacities
    UNION SELECT queue FROM _skein_key_settings WHERE permits IS NOT NULL)
LEFT JOIN _skein_queue_settings USING (queue)
LEFT JOIN _skein_capacities USING (queue)
LEFT JOIN (
    SELECT queue, group_concat(printf('%s had %d in %.15g s with a burst of %d', quote(key),
        permits, per / 1e6, burst), ', ') AS rates
    FROM _skein_key_settings WHERE permits IS NOT NULL GROUP BY queue) USING (queue);

CREATE TABLE IF NOT EXISTS _skein_concurrency_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slot_count INTEGER NOT NULL,
    requested_limit INTEGER,
    concurrency INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

INSERT INTO _skein_concurrency_keys (queue, key, slot_count, requested_limit, concurrency)
SELECT queue, key, slot_count, requested_limit, concurrency
FROM _skein_job_limits LEFT JOIN _skein_key_settings USING (queue, key)
UNION ALL
SELECT queue, key, concurrency, 0, concurrency FROM _skein_key_settings AS own
WHERE concurrency IS NOT NULL
    AND NOT EXISTS (SELECT 1 FROM _skein_job_limits WHERE queue = own.queue AND key = own.key);

CREATE TABLE IF NOT EXISTS _skein_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    uncounted INTEGER NOT NULL DEFAULT 0,
    lapses INTEGER NOT NULL DEFAULT 0,
    has_begun INTEGER NOT NULL DEFAULT 0,
    parent_id INTEGER,
    root_id INTEGER,
    progress REAL,
    progress_text TEXT,
    due_run_at INTEGER,
    due_at INTEGER,
    wakes_at INTEGER,
    stopping_attempt INTEGER,
    earlier_unique_key TEXT,
    is_on_hold INTEGER NOT NULL DEFAULT 0,
    hold_reason TEXT,
    hold_subject TEXT,
    hold_place INTEGER,
    hold_run_at INTEGER,
    hold_attempt INTEGER,
    unique_key TEXT,
    is_unique_running INTEGER NOT NULL DEFAULT 0,
    limit_key TEXT,
    requested_limit INTEGER
);

INSERT INTO _skein_jobs (
    id, queue, uncounted, lapses, has_begun, parent_id, root_id, progress, progress_text,
    due_run_at, due_at, wakes_at, stopping_attempt, earlier_unique_key, is_on_hold, hold_reason,
    hold_subject, hold_place, hold_run_at, hold_attempt, unique_key, is_unique_running, limit_key,
    requested_limit)
SELECT job.id, coalesce(hold.queue, job.queue), coalesce(uncounted.attempts, 0),
    coalesce(lapsed.lapses, 0), EXISTS (SELECT 1 FROM _skein_steps WHERE job_id = job.id),
    child.parent_id, child.root_id, notes.progress, notes.progress_text, due.run_at, due.due_at,
    iif(begun.state = 'scheduled', begun.run_at, NULL), stop.attempts, earlier.key,
    hold.is_released IS 0, hold.reason, hold.subject, hold.place, hold.run_at, hold.attempt,
    keyed.key, coalesce(keyed.while_running, 0), limited.key, limited.requested_limit
FROM (
    SELECT id, queue, id AS live_id FROM _honker_live
    UNION ALL
    SELECT id, queue, CAST(NULL AS INTEGER) FROM _honker_dead
    WHERE id NOT IN (SELECT id FROM _honker_live)) AS job
LEFT JOIN _skein_uncounted_attempts AS uncounted ON uncounted.id = job.id
LEFT JOIN _skein_job_lapses AS lapsed ON lapsed.job_id = job.id
LEFT JOIN _skein_children AS child ON child.id = job.id
LEFT JOIN _skein_job_notes AS notes ON notes.id = job.id
LEFT JOIN _skein_due_times AS due ON due.id = live_id
LEFT JOIN _skein_begun_jobs AS begun ON begun.id = live_id
LEFT JOIN _skein_stop_requests AS stop ON stop.id = live_id
LEFT JOIN _skein_earlier_unique_jobs AS earlier ON earlier.id = live_id
LEFT JOIN _skein_holds AS hold ON hold.id = live_id
LEFT JOIN _skein_unique_letters AS keyed ON keyed.id = job.id
LEFT JOIN _skein_limited_letters AS limited ON limited.id = job.id
WHERE coalesce(uncounted.id, lapsed.job_id, child.id, notes.progress, due.id, stop.id, earlier.id,
        hold.id, keyed.id, limited.id) IS NOT NULL
    OR EXISTS (SELECT 1 FROM _skein_steps WHERE job_id = job.id)
    OR EXISTS (SELECT 1 FROM _skein_dependencies WHERE job_id = job.id);

CREATE TABLE IF NOT EXISTS _skein_job_contents (
    id INTEGER PRIMARY KEY,
    headers TEXT,
    errors TEXT,
    checkpoint TEXT,
    origin_transport TEXT,
    origin_group TEXT,
    origin_priority INTEGER,
    origin_routing_key TEXT,
    origin_payload TEXT,
    origin_headers TEXT
);

INSERT INTO _skein_job_contents (
    id, headers, errors, checkpoint, origin_transport, origin_group, origin_priority,
    origin_routing_key, origin_payload, origin_headers)
SELECT id, notes.headers, errors, checkpoint, transport, group_id, priority, routing_key, payload,
    message.headers
FROM _skein_job_notes AS notes LEFT JOIN _skein_message_letters AS message USING (id)
UNION ALL
SELECT id, CAST(NULL AS TEXT), CAST(NULL AS TEXT), CAST(NULL AS TEXT), transport, group_id,
    priority, routing_key, payload, headers
FROM _skein_message_letters WHERE id NOT IN (SELECT id FROM _skein_job_notes);

CREATE TABLE IF NOT EXISTS _skein_job_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    id INTEGER NOT NULL,
    is_unique_running INTEGER NOT NULL,
    ends_at INTEGER,
    taken_at INTEGER,
    requested_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

INSERT INTO _skein_job_keys (queue, key, id, is_unique_running, ends_at, taken_at, requested_at)
SELECT queue, key, id, while_running, ends_at, taken_at, requested_at FROM _skein_unique_jobs;

CREATE TABLE IF NOT EXISTS _skein_job_ends (
    id INTEGER PRIMARY KEY,
    outcome TEXT,
    died_at INTEGER
);

INSERT INTO _skein_job_ends (id, outcome, died_at)
SELECT id, outcome, died_at FROM _skein_removed_jobs;

-- ---- What only that release had -----------------------------------------------------------------

-- An earlier upgrade by the extension may have had to leave these in place.
SELECT 1 FROM origin
WHERE first_migration <= 3 AND has_jobs
    OR EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_holds');

DROP TRIGGER IF EXISTS _skein_begin_job;

DROP TRIGGER IF EXISTS _skein_count_uncounted;

DROP TRIGGER IF EXISTS _skein_forget_due_time;

DROP TRIGGER IF EXISTS _skein_forget_hold;

DROP TRIGGER IF EXISTS _skein_forget_unique_keys;

DROP TRIGGER IF EXISTS _skein_forget_job_notes;

DROP TRIGGER IF EXISTS _skein_forget_stop_request;

DROP TRIGGER IF EXISTS _skein_forget_job_steps;

DROP TRIGGER IF EXISTS _skein_forget_job_dependencies;

DROP TRIGGER IF EXISTS _skein_forget_child;

DROP TRIGGER IF EXISTS _skein_renumber_letter_attempts;

DROP TRIGGER IF EXISTS _skein_renumber_message_letter;

DROP TRIGGER IF EXISTS _skein_forget_message_letter;

DROP TRIGGER IF EXISTS _skein_bury_hold;

DROP TRIGGER IF EXISTS _skein_bury_held_job;

DROP TRIGGER IF EXISTS _skein_bury_limited_job;

DROP TRIGGER IF EXISTS _skein_bury_unique_job;

DROP TRIGGER IF EXISTS _skein_renumber_unique_letter;

DROP TRIGGER IF EXISTS _skein_forget_unique_letter;

DROP TRIGGER IF EXISTS _skein_forget_letter_notes;

DROP TRIGGER IF EXISTS _skein_renumber_letter_notes;

DROP TRIGGER IF EXISTS _skein_forget_letter_steps;

DROP TRIGGER IF EXISTS _skein_renumber_letter_steps;

DROP TRIGGER IF EXISTS _skein_forget_letter_dependencies;

DROP TRIGGER IF EXISTS _skein_renumber_letter_dependencies;

DROP TRIGGER IF EXISTS _skein_forget_dead_child;

DROP TRIGGER IF EXISTS _skein_renumber_dead_child;

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP INDEX IF EXISTS _skein_limited_jobs_in_order;

DROP INDEX IF EXISTS _skein_limited_jobs_begun;

DROP INDEX IF EXISTS _skein_limited_jobs_begun_by_turn;

DROP TABLE IF EXISTS _skein_paused_queues;

DROP TABLE IF EXISTS _skein_queue_features;

DROP TABLE IF EXISTS _skein_queue_settings;

DROP TABLE IF EXISTS _skein_capacities;

DROP TABLE IF EXISTS _skein_job_limits;

DROP TABLE IF EXISTS _skein_key_settings;

DROP TABLE IF EXISTS _skein_uncounted_attempts;

DROP TABLE IF EXISTS _skein_job_lapses;

DROP TABLE IF EXISTS _skein_checked_attempts;

DROP TABLE IF EXISTS _skein_stop_requests;

DROP TABLE IF EXISTS _skein_due_times;

DROP TABLE IF EXISTS _skein_begun_jobs;

DROP TABLE IF EXISTS _skein_children;

DROP TABLE IF EXISTS _skein_job_notes;

DROP TABLE IF EXISTS _skein_holds;

DROP TABLE IF EXISTS _skein_limited_letters;

DROP TABLE IF EXISTS _skein_unique_letters;

DROP TABLE IF EXISTS _skein_earlier_unique_jobs;

DROP TABLE IF EXISTS _skein_message_letters;

DROP TABLE IF EXISTS _skein_unique_jobs;

DROP TABLE IF EXISTS _skein_removed_jobs;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DELETE FROM _skein_meta WHERE name IN ('unique_jobs', 'stop_requests', 'job_notes', 'due_times');

-- ---- Streams and notifications ------------------------------------------------------------------

SELECT 1 FROM sqlite_schema
WHERE name IN ('_skein_removed_events', '_skein_removed_notifications', '_skein_event_headers',
        '_skein_notification_headers')
    AND NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_removed_entries');

CREATE TABLE IF NOT EXISTS _skein_removed_entries (
    log TEXT NOT NULL,
    name TEXT NOT NULL,
    last INTEGER NOT NULL,
    PRIMARY KEY (log, name)
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS _skein_entry_headers (
    log TEXT NOT NULL,
    id INTEGER NOT NULL,
    headers TEXT NOT NULL,
    PRIMARY KEY (log, id)
) WITHOUT ROWID;

SELECT 1 FROM _skein_removed_events
WHERE NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_removed_entries');

INSERT INTO _skein_removed_entries (log, name, last)
SELECT 'events', name, last FROM _skein_removed_events;

SELECT 1 FROM _skein_removed_notifications
WHERE NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_removed_entries');

INSERT INTO _skein_removed_entries (log, name, last)
SELECT 'notifications', name, last FROM _skein_removed_notifications;

SELECT 1 FROM _skein_event_headers
WHERE NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_removed_entries');

INSERT INTO _skein_entry_headers (log, id, headers)
SELECT 'events', id, headers FROM _skein_event_headers;

SELECT 1 FROM _skein_notification_headers
WHERE NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_removed_entries');

INSERT INTO _skein_entry_headers (log, id, headers)
SELECT 'notifications', id, headers FROM _skein_notification_headers;

SELECT 1 FROM sqlite_schema
WHERE name IN ('_skein_removed_events', '_skein_removed_notifications', '_skein_event_headers',
    '_skein_notification_headers');

DROP TRIGGER IF EXISTS _skein_forget_event_headers;

DROP TRIGGER IF EXISTS _skein_forget_notification_headers;

DROP TABLE IF EXISTS _skein_removed_events;

DROP TABLE IF EXISTS _skein_removed_notifications;

DROP TABLE IF EXISTS _skein_event_headers;

DROP TABLE IF EXISTS _skein_notification_headers;

DELETE FROM _skein_meta WHERE name IN ('event_headers', 'notification_headers');

-- ---- A size that was stored among the versions --------------------------------------------------

SELECT 1 FROM _skein_meta WHERE name = 'largest payload';

DELETE FROM _skein_meta WHERE name = 'largest payload';

-- ---- Transports ---------------------------------------------------------------------------------

SELECT 1 FROM sqlite_schema WHERE lower(name) = '_skein_harel_restarted_parks';

DROP INDEX IF EXISTS _skein_harel_restarted_parks;
