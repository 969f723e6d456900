-- Unique keys: which job holds a key. See tables/unique_jobs.sql for the tables. Times are epoch
-- seconds.

-- A job whose lease has lapsed does not count as unclaimed. Its worker may still finish it, without
-- knowing of the request that found the key taken. Nor does one that has begun, for its steps may
-- have read what that request has changed.
-- fragment: is_unclaimed
(state IN ('pending', 'scheduled') AND {{is_runnable}}
    AND NOT EXISTS (SELECT 1 FROM _skein_begun_jobs WHERE id = live.id))

-- fragment: has_live_job
EXISTS (SELECT 1 FROM _honker_live WHERE id = _skein_unique_jobs.id)

-- A period that begins in the future was stored by a wrong clock, and would swallow jobs until
-- then.
-- fragment: is_in_period
(ends_at > :now AND (taken_at > :now + :MAX_CLOCK_SKEW) IS NOT TRUE)

-- name: find_holder(queue: text, key: text, now: int) -> one int
-- The latest job of a key holds it during the key's period and while it is unclaimed. With
-- while_running, it also holds the key while it is leased or can be claimed again.
SELECT id FROM _skein_unique_jobs
WHERE queue = :queue AND key = :key
    AND ({{is_in_period}} OR EXISTS (
        SELECT 1 FROM _honker_live AS live
        WHERE live.id = _skein_unique_jobs.id AND live.queue = :queue
            AND ({{is_unclaimed}} OR (while_running AND (
                (state = 'processing' AND (claim_expires_at < :now) IS NOT TRUE)
                OR {{is_runnable}})))));

-- name: find_earlier_holder(queue: text, key: text, now: int) -> one int
SELECT earlier.id
FROM _skein_earlier_unique_jobs AS earlier INDEXED BY _skein_earlier_unique_jobs_not_begun
CROSS JOIN _honker_live AS live ON live.id = earlier.id
WHERE earlier.queue = :queue AND earlier.key = :key AND NOT has_begun
    AND live.queue = :queue AND {{is_unclaimed}}
ORDER BY earlier.id LIMIT 1;

-- name: remember_earlier_holder(queue: text, key: text)
INSERT INTO _skein_earlier_unique_jobs (id, queue, key, has_begun)
SELECT id, queue, key, id IN (SELECT id FROM _skein_begun_jobs) FROM _skein_unique_jobs
WHERE queue = :queue AND key = :key AND {{has_live_job}}
ON CONFLICT DO NOTHING;

-- name: acquire(queue: text, key: text, id: int, while_running: bool, now: int,
--     ends_at: int?)
INSERT INTO _skein_unique_jobs (queue, key, id, while_running, taken_at, ends_at)
VALUES (:queue, :key, :id, :while_running, :now, :ends_at)
ON CONFLICT (queue, key) DO UPDATE
SET id = excluded.id, while_running = excluded.while_running, taken_at = excluded.taken_at,
    ends_at = excluded.ends_at, requested_at = NULL;

-- name: find_first_request(id: int) -> one int
-- In epoch microseconds.
SELECT coalesce((SELECT requested_at FROM _skein_unique_jobs WHERE id = :id), created_at * 1000000)
FROM _honker_live WHERE id = :id;

-- name: set_first_request(id: int, requested_at: int)
UPDATE _skein_unique_jobs SET requested_at = :requested_at WHERE id = :id;

-- name: find_dead_job_key(id: int) -> one (key: text, while_running: bool)
SELECT key, while_running FROM _skein_unique_letters WHERE id = :id;

-- name: give_up(id: int)
-- A dead job still has a row if its period has ended, and was not pruned since.
DELETE FROM _skein_unique_jobs WHERE id = :id;

-- name: delete_ended(now: int, limit: int)
DELETE FROM _skein_unique_jobs
WHERE (queue, key) IN (
        SELECT queue, key FROM _skein_unique_jobs WHERE ends_at <= :now
        ORDER BY ends_at LIMIT :limit)
    AND NOT {{has_live_job}};

-- name: clear_ended_periods(now: int, limit: int)
-- The job is still live, so only the period ends. A trigger removes the row together with the job.
UPDATE _skein_unique_jobs SET ends_at = NULL
WHERE (queue, key) IN (
        SELECT queue, key FROM _skein_unique_jobs WHERE ends_at <= :now
        ORDER BY ends_at LIMIT :limit)
    AND {{has_live_job}};
