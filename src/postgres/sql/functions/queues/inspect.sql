-- The jobs as users see them. The view adds these columns to those of `skein_jobs`:
--
--   is_claimed  Whether the job has a worker, even if its lease has lapsed.
--   is_held     Whether a concurrency key, a waiting list, other jobs or a pause keep the job back.
--   shown       Its public state. A held job is scheduled, and a claimed job is processing.
--   turn, turn_priority, turn_time  Its sort key in lists.
--   list_due_at  The second in which the waiting list that holds it next releases a job.
--
-- The end of the lease and the progress include the job's heartbeat; see leases.sql.

CREATE OR REPLACE VIEW skein_shown_jobs AS
SELECT s.*,
    CASE s.shown
        WHEN skein_shown_scheduled() THEN skein_turn_scheduled()
        WHEN skein_shown_pending() THEN skein_turn_pending()
        WHEN skein_shown_processing() THEN skein_turn_processing()
        ELSE s.shown END AS turn,
    CASE WHEN s.shown = skein_shown_pending() THEN s.priority ELSE 0 END AS turn_priority,
    CASE WHEN s.is_held THEN skein_max_bigint()
        WHEN s.shown = skein_shown_processing() THEN s.leased_until
        WHEN s.shown >= skein_shown_finished() THEN s.ended_at
        ELSE s.run_at END AS turn_time,
    (SELECT l.release_at / 1000000 FROM skein_jobs w, skein_waiting_lists l
        WHERE s.state = skein_waiting() AND w.id = s.id AND l.queue = w.queue
            AND l.name = w.hold_subject) AS list_due_at
FROM (
    SELECT h.*,
        CASE WHEN h.state = skein_dead() THEN skein_shown_dead()
            WHEN h.state = skein_finished() THEN skein_shown_finished()
            WHEN h.is_claimed THEN skein_shown_processing()
            WHEN h.is_held OR h.state = skein_scheduled() THEN skein_shown_scheduled()
            ELSE skein_shown_pending() END AS shown
    FROM (
        SELECT c.*,
            NOT c.is_claimed AND c.state < skein_finished() AND (c.state IN (skein_held(), skein_waiting())
                OR EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = c.queue)) AS is_held
        FROM (
            -- Not `j.*`: a view cannot be replaced by one with a new column in its middle.
            SELECT j.id, j.queue, j.state, j.payload, j.priority, j.run_at, j.attempts,
                j.max_attempts, j.created_at, j.expires_at, j.worker,
                CASE WHEN j.state <> skein_processing() THEN j.leased_until
                    ELSE greatest(j.leased_until, (SELECT b.leased_until FROM skein_heartbeats b
                        WHERE b.id = j.id AND b.attempt = j.attempts)) END AS leased_until,
                j.claimed_at,
                j.stopping_attempt, j.uncounted, j.unique_key, j.is_unique_running, j.limit_key,
                j.headers, j.errors, j.checkpoint,
                coalesce((SELECT b.progress FROM skein_heartbeats b
                    WHERE j.state = skein_processing() AND b.id = j.id AND b.attempt = j.attempts),
                    j.progress) AS progress,
                coalesce((SELECT coalesce(b.progress_text, '') FROM skein_heartbeats b
                    WHERE j.state = skein_processing() AND b.id = j.id AND b.attempt = j.attempts
                        AND b.progress IS NOT NULL), j.progress_text) AS progress_text,
                j.ended_at, j.kept_until, j.last_error,
                j.state = skein_processing()
                    OR j.state = skein_pending() AND j.worker IS NOT NULL AS is_claimed
            FROM skein_jobs j
        ) AS c
    ) AS h
) AS s;
