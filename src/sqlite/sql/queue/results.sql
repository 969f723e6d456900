-- What remains of a job after it has ended: its result, a copy if its queue keeps finished jobs, or
-- a record that it was removed. Times are epoch seconds. A negative :limit means no limit.

-- ---- Results -----------------------------------------------------------------------------------

-- name: save_result(id: int, value: text, now: int, expires_at: int?)
INSERT INTO _honker_results (job_id, value, created_at, expires_at)
VALUES (:id, :value, :now, :expires_at)
ON CONFLICT (job_id) DO UPDATE SET value = excluded.value, expires_at = excluded.expires_at;

-- name: find_result(id: int, now: int) -> one (value: text?, type: text)
SELECT value, typeof(value) AS type FROM _honker_results
WHERE job_id = :id AND {{has_expired}} IS NOT TRUE;

-- name: has_result(id: int) -> exists
SELECT 1 FROM _honker_results WHERE job_id = :id;

-- name: prune_expired_results(now: int, limit: int)
DELETE FROM _honker_results
WHERE job_id IN (
    SELECT job_id FROM _honker_results WHERE expires_at BETWEEN {{first_true_time}} AND :now
    ORDER BY expires_at LIMIT :limit);

-- name: prune_results_before(saved_before: int, now: int, limit: int)
DELETE FROM _honker_results
WHERE job_id IN (
    SELECT job_id FROM _honker_results
    WHERE created_at >= {{first_true_time}} AND created_at < :saved_before
    ORDER BY created_at LIMIT :limit);

-- name: prune_results_beyond(keep: int, now: int, limit: int)
-- Results that a wrong clock has dated in the future must not take the places of the newest.
DELETE FROM _honker_results
WHERE job_id IN (
    SELECT job_id FROM _honker_results WHERE created_at <= :now + :MAX_CLOCK_SKEW
    ORDER BY created_at DESC, job_id DESC LIMIT :limit OFFSET :keep);

-- ---- Finished jobs -----------------------------------------------------------------------------
-- finish.sql copies them here.

-- row: finished_job_row(id: int, queue: text, payload: text, priority: int, run_at: time,
--     attempts: int, max_attempts: int, created_at: time, finished_at: int,
--     headers: text?, errors: text?, progress: real?, progress_text: text, uncounted: int,
--     lapses: int)

-- fragment: finished_job_columns
id, queue, payload, priority, run_at, attempts, max_attempts, created_at, finished_at,
    headers, errors, progress, progress_text, uncounted, lapses

-- name: find_finished(id: int) -> one finished_job_row
SELECT {{finished_job_columns}} FROM _skein_finished_jobs WHERE id = :id;

-- name: list_finished_at(queue: text, time: int, id: int, limit: int) -> many finished_job_row
-- A page takes this statement and the next, for the reason given in time_order.sql.
SELECT {{finished_job_columns}} FROM _skein_finished_jobs
WHERE queue = :queue AND finished_at = :time AND id > :id ORDER BY id LIMIT :limit;

-- name: list_finished_after(queue: text, time: int, limit: int) -> many finished_job_row
SELECT {{finished_job_columns}} FROM _skein_finished_jobs
WHERE queue = :queue AND finished_at > :time ORDER BY finished_at, id LIMIT :limit;

-- name: count_finished(queue: text) -> one int
SELECT count(*) FROM _skein_finished_jobs WHERE queue = :queue;

-- name: first_finished_queue(name: text) -> one text
-- The comparison with the empty BLOB excludes names that are not text.
SELECT min(queue) FROM _skein_finished_jobs WHERE queue >= :name AND queue < x'';

-- name: next_finished_queue(name: text) -> one text
SELECT min(queue) FROM _skein_finished_jobs WHERE queue > :name AND queue < x'';

-- name: prune_finished(now: int, limit: int)
DELETE FROM _skein_finished_jobs
WHERE id IN (
    SELECT id FROM _skein_finished_jobs WHERE kept_until BETWEEN {{first_true_time}} AND :now
    ORDER BY kept_until LIMIT :limit);

-- ---- Removed jobs ------------------------------------------------------------------------------
-- _skein_job_ends says nothing about ids below its smallest.

-- name: find_removed(id: int) -> one (outcome: text, died_at: int?)
SELECT 'dropped' AS outcome, NULL AS died_at FROM _skein_dropped_jobs
WHERE block = :id >> 6 AND bits & (1 << (:id & 63))
UNION ALL
SELECT outcome, died_at FROM _skein_job_ends WHERE id = :id
UNION ALL
SELECT 'gone', NULL WHERE :id >> 6 < (SELECT min(block) FROM _skein_forgotten_jobs)
    OR (SELECT bits FROM _skein_forgotten_jobs WHERE block = :id >> 6) & (1 << (:id & 63))
UNION ALL
SELECT 'not removed', NULL WHERE :id > (SELECT min(id) FROM _skein_job_ends) AND NOT EXISTS (
    SELECT 1 FROM _skein_dropped_jobs
    WHERE block > :id >> 6 AND block < (
        SELECT (top >> 6) - :KEPT_DROP_BLOCKS - (
            SELECT coalesce(sum(last - first + 1), 0) / 64 FROM _skein_skipped_ids AS gap
            WHERE last < top AND top - 1000000 <= last + (
                SELECT coalesce(sum(last - first + 1), 0) FROM _skein_skipped_ids
                WHERE first > gap.last AND last < top))
        FROM (SELECT max(block) * 64 + 63 AS top FROM _skein_dropped_jobs)))
LIMIT 1;

-- ---- Jobs that may not have ended --------------------------------------------------------------

-- name: was_enqueued(id: int) -> exists
SELECT 1 FROM sqlite_sequence WHERE name = '_honker_live' AND :id BETWEEN 1 AND seq
    AND NOT EXISTS (SELECT 1 FROM _skein_skipped_ids WHERE :id BETWEEN first AND last);

-- name: find_place(id: int) -> one (is_live: bool, is_dead: bool)
-- One statement, because a job moves between the two tables in both directions.
SELECT EXISTS (SELECT 1 FROM _honker_live WHERE id = :id) AS is_live,
    EXISTS (SELECT 1 FROM _honker_dead WHERE id = :id) AS is_dead;

-- name: find_time_of_death(id: int, now: int) -> one int
-- The second from which a live job is dead if nobody acts: the later of when no worker holds it and
-- when it can no longer run. NULL if either never comes.
SELECT max(
    CASE
        WHEN state <> 'processing' THEN :now
        WHEN claim_expires_at < :MAX_INTEGER THEN CAST(claim_expires_at AS INTEGER) + 1
    END,
    CASE
        WHEN NOT {{is_runnable}} THEN :now
        WHEN expires_at <= :now THEN NULL
        WHEN expires_at <= :MAX_INTEGER
            THEN CAST(expires_at AS INTEGER) + (expires_at > CAST(expires_at AS INTEGER))
        WHEN expires_at IS NOT NULL THEN :MAX_INTEGER
    END)
FROM _honker_live WHERE id = :id;
