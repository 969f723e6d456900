-- Adding jobs. Keys and headers are stored afterwards, by unique_keys.sql, held_jobs.sql and
-- metadata.sql.

-- name: insert(queue: text, state: text, priority: int, run_at: int, max_attempts: int,
--     created_at: int, expires_at: int?, payload: text)
INSERT INTO _honker_live (
    queue, state, priority, run_at, max_attempts, created_at, expires_at, payload)
VALUES (:queue, :state, :priority, :run_at, :max_attempts, :created_at, :expires_at, :payload);

-- name: find_later_time(queue: text, priority: int, now: int) -> one int
-- Keeps jobs in order after the clock was set back: returns the run_at of the last ready job, if
-- that lies in the future. New jobs inherit this time, and other programs wait for it, so it may be
-- at most a day ahead unless the clock has not been set. The second SELECT covers a queue whose
-- only job is leased, and may be given back.
SELECT max(run_at) FROM (
    SELECT * FROM (
        SELECT id FROM _honker_live INDEXED BY _honker_live_ready
        WHERE state = 'pending' AND queue = :queue AND priority = :priority AND run_at > :now
            AND run_at < iif(:now < :EARLIEST_TRUE_TIME, :HELD_UNTIL, :now + 86400)
        ORDER BY run_at DESC, id DESC LIMIT 1)
    UNION ALL
    SELECT * FROM (
        SELECT id FROM _honker_live INDEXED BY _honker_live_processing_deadline
        WHERE :now < :EARLIEST_TRUE_TIME AND state = 'processing' AND queue = :queue
        ORDER BY claim_expires_at DESC LIMIT 1)
) CROSS JOIN _honker_live AS live USING (id)
WHERE run_at > :now AND run_at < :HELD_UNTIL AND (run_at = created_at OR EXISTS (
    SELECT 1 FROM _skein_jobs WHERE id = live.id AND due_run_at = live.run_at AND due_at IS NULL));
