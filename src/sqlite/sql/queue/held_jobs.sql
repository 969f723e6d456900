-- Pauses and concurrency limits. Triggers hold and release the jobs; see tables/held_jobs.sql.

-- name: find_due_time(id: int) -> one int
-- The real due time of a job that is held, or awaits its turn.
SELECT run_at FROM _skein_limited_jobs
WHERE id = :id AND (slot_state = :SLOT_BLOCKED OR turn IS NOT NULL)
UNION ALL
SELECT run_at FROM _skein_paused_jobs WHERE id = :id
UNION ALL
SELECT hold_run_at FROM _skein_jobs WHERE id = :id AND is_on_hold;

-- name: find_reasons(id: int, queue: text)
--     -> one (is_paused: bool, key: text?, list: text?)
-- What holds a held job. A pause that has ended still holds the jobs that it has yet to release.
SELECT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = :queue AND is_paused)
        OR EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = :id) AS is_paused,
    (SELECT key FROM _skein_limited_jobs WHERE id = :id AND slot_state = :SLOT_BLOCKED) AS key,
    (SELECT hold_subject FROM _skein_jobs
        WHERE id = :id AND is_on_hold AND hold_reason = 'rate_limit') AS list;

-- name: has_features(queue: text) -> exists
SELECT 1 FROM _skein_queues WHERE queue = :queue AND has_features;

-- name: add_features(queue: text)
INSERT INTO _skein_queues (queue, has_features) VALUES (:queue, 1)
ON CONFLICT (queue) DO UPDATE SET has_features = 1 WHERE NOT has_features;

-- ---- Pauses ------------------------------------------------------------------------------------

-- name: is_paused(queue: text) -> exists
SELECT 1 FROM _skein_queues WHERE queue = :queue AND is_paused;

-- name: list_paused() -> many text
-- The comparison with the empty BLOB excludes names that are not text.
SELECT queue FROM _skein_queues WHERE is_paused AND queue < x'';

-- name: find_former_key_rates(queue: text) -> one text
SELECT former_key_rates FROM _skein_queues
WHERE queue = :queue AND is_paused AND former_key_rates IS NOT NULL;

-- name: pause(queue: text)
INSERT INTO _skein_queues (queue, is_paused) VALUES (:queue, 1)
ON CONFLICT (queue) DO UPDATE SET is_paused = 1 WHERE NOT is_paused;

-- name: resume(queue: text)
UPDATE _skein_queues SET is_paused = 0, former_key_rates = NULL WHERE queue = :queue AND is_paused;

-- name: hold_pending(queue: text, limit: int)
INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
SELECT id, queue, state, run_at FROM _honker_live INDEXED BY _honker_live_ready
WHERE state = 'pending' AND queue = :queue AND run_at < :HELD_UNTIL
ORDER BY priority DESC, run_at, id LIMIT :limit;

-- name: hold_scheduled(queue: text, limit: int)
INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
SELECT id, queue, state, run_at FROM _honker_live INDEXED BY _honker_live_scheduled
WHERE state = 'scheduled' AND queue = :queue AND run_at < :HELD_UNTIL
ORDER BY run_at, id LIMIT :limit;

-- name: release_paused(queue: text, limit: int)
DELETE FROM _skein_paused_jobs
WHERE id IN (
    SELECT id FROM _skein_paused_jobs WHERE queue = :queue ORDER BY run_at, id LIMIT :limit);

-- ---- Concurrency limits ------------------------------------------------------------------------

-- name: set_limit(queue: text, key: text, slots: int)
INSERT INTO _skein_concurrency_keys (queue, key, slot_count) VALUES (:queue, :key, :slots)
ON CONFLICT (queue, key) DO UPDATE SET slot_count = excluded.slot_count, requested_limit = NULL
WHERE slot_count <> excluded.slot_count OR requested_limit IS NOT NULL;

-- name: set_limit_below_settings(queue: text, key: text, slots: int)
-- Changes no row unless stored settings apply to the key.
INSERT INTO _skein_concurrency_keys (queue, key, slot_count, requested_limit)
SELECT :queue, :key, coalesce(own.concurrency, common.key_concurrency) AS stored_limit, :slots
FROM _skein_queues AS common
LEFT JOIN _skein_concurrency_keys AS own ON own.queue = :queue AND own.key = :key
WHERE common.queue = :queue AND stored_limit IS NOT NULL
ON CONFLICT (queue, key) DO UPDATE SET requested_limit = excluded.requested_limit;

-- fragment: jobs_of_key
_skein_limited_jobs WHERE queue = :queue AND key = :key

-- name: has_jobs(queue: text, key: text) -> exists
SELECT 1 FROM {{jobs_of_key}} LIMIT 1;

-- name: find_slot(queue: text, key: text, slots: int, priority: int, run_at: int) -> one int
-- Where a new job that is due belongs, so that it can be inserted there. That costs a fraction of
-- what the triggers need to move it. It stays a candidate for them if a pause would hold it, or if
-- it may displace another job. There is no row unless the key has this limit.
--
-- A key cannot have more jobs than there are ids between the first and the last job of any key,
-- which saves counting them under a high limit.
SELECT CASE
    WHEN EXISTS (SELECT 1 FROM _skein_queues WHERE queue = :queue AND is_paused)
        THEN :SLOT_CANDIDATE
    WHEN NOT EXISTS (SELECT 1 FROM {{jobs_of_key}} AND slot_state = :SLOT_BLOCKED)
        AND ((SELECT max(id) FROM _skein_limited_jobs) - (SELECT min(id) FROM _skein_limited_jobs)
                < slot_count - 1
            OR (SELECT count(*) FROM {{jobs_of_key}} AND slot_state = :SLOT_GRANTED) < slot_count)
        THEN :SLOT_GRANTED
    WHEN (SELECT priority > :priority OR (priority = :priority AND run_at <= :run_at)
            FROM {{jobs_of_key}} AND slot_state = :SLOT_GRANTED
            ORDER BY priority, run_at DESC LIMIT 1)
        THEN :SLOT_BLOCKED
    ELSE :SLOT_CANDIDATE END
FROM _skein_concurrency_keys
WHERE queue = :queue AND key = :key AND coalesce(requested_limit, slot_count) = :slots;

-- name: add_new_job(id: int, queue: text, key: text, slot_state: int, priority: int, run_at: int)
INSERT INTO _skein_limited_jobs (id, queue, key, slot_state, priority, run_at)
VALUES (:id, :queue, :key, :slot_state, :priority, :run_at);

-- name: add_stored_job(id: int, key: text)
-- If a pause already holds the job, the state and due time that it had before apply.
INSERT INTO _skein_limited_jobs (id, queue, key, slot_state, priority, run_at)
SELECT live.id, live.queue, :key,
    iif(coalesce(paused.state, live.state) = 'pending', :SLOT_CANDIDATE, :SLOT_NONE),
    live.priority, coalesce(paused.run_at, live.run_at)
FROM _honker_live AS live LEFT JOIN _skein_paused_jobs AS paused ON paused.id = live.id
WHERE live.id = :id;

-- name: find_dead_job_limit(id: int) -> one (key: text, slots: int)
SELECT limit_key AS key, requested_limit AS slots
FROM _skein_jobs WHERE id = :id AND limit_key IS NOT NULL;
