-- Converts the tables of 1.0.0-rc.1, and removes what only that release had.
--
-- Each INSERT fills a table that the upgrade has just created, before any trigger is on it. Until
-- then, its SELECT stands in for that table; see store/schema/stand_ins.hpp.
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
FROM _skein_job_limits LEFT JOIN _skein_key_settings USING (queue, key);

INSERT INTO _skein_concurrency_keys (queue, key, slot_count, requested_limit, concurrency)
SELECT queue, key, concurrency, 0, concurrency FROM _skein_key_settings AS own
WHERE concurrency IS NOT NULL
    AND NOT EXISTS (SELECT 1 FROM _skein_job_limits WHERE queue = own.queue AND key = own.key);

DROP TABLE IF EXISTS _skein_paused_queues;

DROP TABLE IF EXISTS _skein_queue_features;

DROP TABLE IF EXISTS _skein_queue_settings;

DROP TABLE IF EXISTS _skein_capacities;

DROP TABLE IF EXISTS _skein_job_limits;

DROP TABLE IF EXISTS _skein_key_settings;

-- ---- What has no successor ---------------------------------------------------------------------

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DROP INDEX IF EXISTS _skein_due_times_by_start;

DROP INDEX IF EXISTS _skein_due_times_by_true_start;

DROP INDEX IF EXISTS _skein_begun_jobs_ready;

DROP INDEX IF EXISTS _skein_limited_jobs_in_order;

DROP INDEX IF EXISTS _skein_limited_jobs_begun;

DROP INDEX IF EXISTS _skein_limited_jobs_begun_by_turn;
