-- Unique keys: which job holds a key. See tables/job_keys.sql for the table. Times are epoch
-- seconds.

-- A job whose lease has lapsed does not count as unclaimed. Its worker may still finish it, without
-- knowing of the request that found the key taken. Nor does one that has begun, for its steps may
-- have read what that request has changed.
-- fragment: is_unclaimed
(state IN ('pending', 'scheduled') AND {{is_runnable}}
    AND NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = live.id AND has_begun))

-- fragment: has_live_job
EXISTS (SELECT 1 FROM _honker_live WHERE id = _skein_job_keys.id)

-- A period that begins in the future was stored by a wrong clock, and would swallow jobs until
-- then.
-- fragment: is_in_period
(ends_at > :now AND (taken_at > :now + :MAX_CLOCK_SKEW) IS NOT TRUE)

-- The job was cancelled or dropped, or its dead letter was removed; see tables/job_ends.sql.
-- fragment: is_removed
(NOT {{has_live_job}} AND (
    (SELECT outcome FROM _skein_job_ends AS ends WHERE ends.id = _skein_job_keys.id) IS NOT NULL
    OR (SELECT bits FROM _skein_forgotten_jobs WHERE block = id >> 6) & (1 << (id & 63))
    OR (SELECT bits FROM _skein_dropped_jobs WHERE block = id >> 6) & (1 << (id & 63))) IS TRUE)

-- name: find_holder(queue: text, key: text, now: int) -> one int
-- The latest job of a key holds it while it is unclaimed, and during the key's period unless it was
-- removed. With is_unique_running, it also holds the key while it is leased or can be claimed
-- again.
SELECT id FROM _skein_job_keys
WHERE queue = :queue AND key = :key
    AND (({{is_in_period}} AND NOT {{is_removed}}) OR EXISTS (
        SELECT 1 FROM _honker_live AS live
        WHERE live.id = _skein_job_keys.id AND live.queue = :queue
            AND ({{is_unclaimed}} OR (is_unique_running AND (
                (state = 'processing' AND (claim_expires_at < :now) IS NOT TRUE)
                OR {{is_runnable}})))));

-- name: find_earlier_holder(queue: text, key: text, now: int) -> one int
SELECT earlier.id
FROM _skein_jobs AS earlier INDEXED BY _skein_jobs_by_earlier_key
CROSS JOIN _honker_live AS live ON live.id = earlier.id
WHERE earlier.queue = :queue AND earlier_unique_key = :key AND NOT has_begun
    AND live.queue = :queue AND {{is_unclaimed}}
ORDER BY earlier.id LIMIT 1;

-- name: add(queue: text, key: text, id: int, while_running: bool, now: int, ends_at: int?)
-- Changes no row if the key has one.
INSERT INTO _skein_job_keys (queue, key, id, is_unique_running, taken_at, ends_at)
VALUES (:queue, :key, :id, :while_running, :now, :ends_at)
ON CONFLICT (queue, key) DO NOTHING;

-- name: remember_earlier_holder(queue: text, key: text)
INSERT INTO _skein_jobs (id, queue, earlier_unique_key, is_unique_running)
SELECT id, queue, key, is_unique_running FROM _skein_job_keys
WHERE queue = :queue AND key = :key AND {{has_live_job}}
ON CONFLICT (id) DO UPDATE
SET queue = :queue, earlier_unique_key = :key, is_unique_running = excluded.is_unique_running;

-- name: take_over like add
UPDATE _skein_job_keys
SET id = :id, is_unique_running = :while_running, taken_at = :now, ends_at = :ends_at,
    requested_at = NULL
WHERE queue = :queue AND key = :key;

-- name: remove(queue: text, key: text)
DELETE FROM _skein_job_keys WHERE queue = :queue AND key = :key;

-- name: set_queue(id: int, queue: text)
UPDATE _skein_job_keys SET queue = :queue WHERE id = :id;

-- name: find_first_request(id: int) -> one int
-- In epoch microseconds.
SELECT coalesce((SELECT requested_at FROM _skein_job_keys WHERE id = :id), created_at * 1000000)
FROM _honker_live WHERE id = :id;

-- name: set_first_request(id: int, requested_at: int)
UPDATE _skein_job_keys SET requested_at = :requested_at WHERE id = :id;

-- name: find_dead_job_key(id: int) -> one (key: text, while_running: bool)
SELECT unique_key AS key, is_unique_running AS while_running
FROM _skein_jobs WHERE id = :id AND unique_key IS NOT NULL;

-- name: find_key_in_queue(id: int, queue: text) -> one text
SELECT unique_key FROM _skein_jobs WHERE id = :id AND unique_key IS NOT NULL
    AND EXISTS (SELECT 1 FROM _honker_dead WHERE id = :id AND queue = :queue);

-- name: is_held_while_running(id: int) -> exists
SELECT 1 FROM _skein_job_keys WHERE id = :id AND is_unique_running AND {{has_live_job}};

-- name: give_up(id: int)
-- A dead job still has a row if its period has ended, and was not pruned since.
DELETE FROM _skein_job_keys WHERE id = :id;

-- name: delete_ended(now: int, limit: int)
DELETE FROM _skein_job_keys
WHERE (queue, key) IN (
        SELECT queue, key FROM _skein_job_keys WHERE ends_at <= :now
        ORDER BY ends_at LIMIT :limit)
    AND NOT {{has_live_job}};

-- name: clear_ended_periods(now: int, limit: int)
-- The job is still live, so only the period ends. A trigger removes the row together with the job.
UPDATE _skein_job_keys SET ends_at = NULL
WHERE (queue, key) IN (
        SELECT queue, key FROM _skein_job_keys WHERE ends_at <= :now
        ORDER BY ends_at LIMIT :limit)
    AND {{has_live_job}};
