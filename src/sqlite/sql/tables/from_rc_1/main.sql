-- Converts the tables of 1.0.0-rc.1, and removes what only that release had.
--
-- Each INSERT fills a table that the upgrade has just created, before any trigger is on it. Until
-- then, its SELECT stands in for that table; see store/schema/stand_ins.hpp. SQLite looks a
-- single row up in a UNION ALL only if its parts have the same types, hence the casts of NULL.
--
-- The tables that stay keep their unused columns. DROP COLUMN would rewrite the quotes in the
-- application's own definitions, and fails if one of its views or triggers needs a module that is
-- not loaded.

-- ---- Queues and keys ---------------------------------------------------------------------------

INSERT INTO _skein_queues (
    queue, is_paused, has_features, concurrency, key_concurrency, next_key, keep_finished, permits,
    per, burst, arrival, when_full, max_jobs, max_bytes, max_dead_letters, jobs, bytes,
    dead_letters, counted_through, dropped_jobs, dropped_dead_letters, dropped_at,
    has_unreported_drops)
SELECT queue, queue IN (SELECT queue FROM _skein_paused_queues),
    queue IN (SELECT queue FROM _skein_queue_features), concurrency, key_concurrency, next_key,
    keep_finished, permits, per, burst, arrival, when_full, max_jobs, max_bytes, max_dead_letters,
    coalesce(jobs, 0), coalesce(bytes, 0), coalesce(dead_letters, 0), counted_through,
    coalesce(dropped_jobs, 0), coalesce(dropped_dead_letters, 0), dropped_at,
    coalesce(has_unreported_drops, 0)
FROM (
    SELECT queue FROM _skein_paused_queues UNION SELECT queue FROM _skein_queue_features
    UNION SELECT queue FROM _skein_queue_settings UNION SELECT queue FROM _skein_capacities)
LEFT JOIN _skein_queue_settings USING (queue)
LEFT JOIN _skein_capacities USING (queue);

INSERT INTO _skein_concurrency_keys (queue, key, slot_count, requested_limit, concurrency)
SELECT queue, key, slot_count, requested_limit, concurrency
FROM _skein_job_limits LEFT JOIN _skein_key_settings USING (queue, key)
UNION ALL
SELECT queue, key, concurrency, 0, concurrency FROM _skein_key_settings AS own
WHERE concurrency IS NOT NULL
    AND NOT EXISTS (SELECT 1 FROM _skein_job_limits WHERE queue = own.queue AND key = own.key);

DROP TABLE IF EXISTS _skein_paused_queues;

DROP TABLE IF EXISTS _skein_queue_features;

DROP TABLE IF EXISTS _skein_queue_settings;

DROP TABLE IF EXISTS _skein_capacities;

DROP TABLE IF EXISTS _skein_job_limits;

DROP TABLE IF EXISTS _skein_key_settings;

-- ---- Jobs --------------------------------------------------------------------------------------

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

INSERT INTO _skein_job_keys (queue, key, id, is_unique_running, ends_at, taken_at, requested_at)
SELECT queue, key, id, while_running, ends_at, taken_at, requested_at FROM _skein_unique_jobs;

INSERT INTO _skein_job_ends (id, outcome, died_at)
SELECT id, outcome, died_at FROM _skein_removed_jobs;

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

DELETE FROM _skein_meta WHERE name IN ('unique_jobs', 'stop_requests', 'job_notes', 'due_times');

-- ---- What has no successor ---------------------------------------------------------------------

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DROP INDEX IF EXISTS _skein_limited_jobs_in_order;

DROP INDEX IF EXISTS _skein_limited_jobs_begun;

DROP INDEX IF EXISTS _skein_limited_jobs_begun_by_turn;
