-- What store/schema/long_names checks before it upgrades a file of skein 0.2 or 0.3.

-- name: is_from_earlier_skein() -> exists
-- This version records the excluded names also in a file whose main schema it has not created.
SELECT 1 FROM _skein_meta
WHERE name NOT IN ('notifications', 'notification_headers', 'workers')
    AND name NOT LIKE 'transport %' AND name NOT LIKE 'message notes %'
    AND name NOT LIKE 'revision of %'
    AND NOT EXISTS (SELECT 1 FROM _skein_meta WHERE name = 'main');

-- name: longer_than(bytes: int) -> many (place: text, name: text)
-- The names in use. Locks, rate limits and the keys of jobs that are gone lapse by themselves, and
-- messages can be claimed whatever their group is called.
SELECT DISTINCT place, name FROM (
    SELECT '_honker_live.queue' AS place, queue AS name FROM _honker_live
    UNION ALL SELECT '_honker_dead.queue', queue FROM _honker_dead
    UNION ALL SELECT '_skein_finished_jobs.queue', queue FROM _skein_finished_jobs
    UNION ALL SELECT '_skein_paused_queues.queue', queue FROM _skein_paused_queues
    UNION ALL SELECT '_skein_unique_jobs.key', key FROM _skein_unique_jobs
        WHERE id IN (SELECT id FROM _honker_live)
    UNION ALL SELECT '_skein_unique_letters.key', key FROM _skein_unique_letters
    UNION ALL SELECT '_skein_limited_jobs.key', key FROM _skein_limited_jobs
    UNION ALL SELECT '_skein_limited_letters.key', key FROM _skein_limited_letters
    UNION ALL SELECT '_honker_scheduler_tasks.name', name FROM _honker_scheduler_tasks
    UNION ALL SELECT '_honker_scheduler_tasks.queue', queue FROM _honker_scheduler_tasks
    UNION ALL SELECT '_skein_schedules.name', name FROM _skein_schedules
    UNION ALL SELECT '_skein_schedules.queue', queue FROM _skein_schedules
    UNION ALL SELECT '_skein_scheduled_jobs.unique_key', unique_key FROM _skein_scheduled_jobs
    UNION ALL SELECT '_skein_scheduled_jobs.limit_key', limit_key FROM _skein_scheduled_jobs
    UNION ALL SELECT '_honker_stream.topic', topic FROM _honker_stream
    UNION ALL SELECT '_honker_stream_consumers.name', name FROM _honker_stream_consumers
    UNION ALL SELECT '_honker_stream_consumers.topic', topic FROM _honker_stream_consumers
    UNION ALL SELECT '_honker_notifications.channel', channel FROM _honker_notifications)
WHERE length(CAST(name AS BLOB)) > :bytes;
