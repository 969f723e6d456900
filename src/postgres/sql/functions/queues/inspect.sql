-- The jobs as users see them. The view adds these columns to those of `skein_jobs`:
--
--   is_claimed  Whether the job has a worker, even if its lease has lapsed.
--   is_held     Whether a concurrency key, a waiting list, other jobs or a pause keep the job back.
--   shown       Its public state. A held job is scheduled, and a claimed job is processing.
--   turn, turn_priority, turn_time  Its sort key in lists.
--   list_due_at  The second in which the waiting list that holds it next releases a job.
--
-- The end of the lease and the progress include the job's heartbeat; see leases.sql.

-- Replacing a view resets its options, such as a `security_invoker` that its owner has set.
SELECT set_config('skein.view_options', coalesce((SELECT array_to_string(reloptions, ', ')
    FROM pg_class WHERE oid = to_regclass('skein_shown_jobs')), ''), true);

-- A new column must come last, or the view cannot be replaced.
CREATE OR REPLACE VIEW skein_shown_jobs AS
SELECT id, queue, state, payload, priority, run_at, attempts, max_attempts, created_at, expires_at,
    worker, leased_until, claimed_at, stopping_attempt, uncounted, unique_key, is_unique_running,
    limit_key, headers, errors, checkpoint, progress, progress_text, ended_at, kept_until,
    last_error, is_claimed, is_held, shown,
    CASE s.shown
        WHEN _skein_shown_scheduled() THEN _skein_turn_scheduled()
        WHEN _skein_shown_pending() THEN _skein_turn_pending()
        WHEN _skein_shown_processing() THEN _skein_turn_processing()
        ELSE s.shown END AS turn,
    CASE WHEN s.shown = _skein_shown_pending() THEN s.priority ELSE 0 END AS turn_priority,
    CASE WHEN s.is_held THEN _skein_max_bigint()
        WHEN s.shown = _skein_shown_processing() THEN s.leased_until
        WHEN s.shown >= _skein_shown_finished() THEN s.ended_at
        ELSE s.run_at END AS turn_time,
    (SELECT l.release_at / 1000000 FROM skein_waiting_lists l
        WHERE s.state = _skein_waiting() AND l.queue = s.queue AND l.name = s.hold_subject)
        AS list_due_at,
    lapses, origin_transport, origin_group, due_at, hold_reason, hold_subject, has_begun
FROM (
    SELECT h.*,
        CASE WHEN h.state = _skein_dead() THEN _skein_shown_dead()
            WHEN h.state = _skein_finished() THEN _skein_shown_finished()
            WHEN h.is_claimed THEN _skein_shown_processing()
            WHEN h.is_held OR h.state = _skein_scheduled() THEN _skein_shown_scheduled()
            ELSE _skein_shown_pending() END AS shown
    FROM (
        SELECT c.*,
            NOT c.is_claimed AND c.state < _skein_finished()
                AND (c.state IN (_skein_held(), _skein_waiting())
                    OR EXISTS (SELECT FROM skein_paused_queues p
                        WHERE p.queue = c.queue)) AS is_held
        FROM (
            SELECT j.id, j.queue, j.state, j.payload, j.priority, j.run_at, j.attempts,
                j.max_attempts, j.created_at, j.expires_at, j.worker,
                CASE WHEN j.state <> _skein_processing() THEN j.leased_until
                    ELSE greatest(j.leased_until, (SELECT b.leased_until FROM skein_heartbeats b
                        WHERE b.id = j.id AND b.attempt = j.attempts)) END AS leased_until,
                j.claimed_at,
                j.stopping_attempt, j.uncounted, j.unique_key, j.is_unique_running, j.limit_key,
                j.headers, j.errors, j.checkpoint,
                coalesce((SELECT b.progress FROM skein_heartbeats b
                    WHERE j.state = _skein_processing() AND b.id = j.id AND b.attempt = j.attempts),
                    j.progress) AS progress,
                coalesce((SELECT coalesce(b.progress_text, '') FROM skein_heartbeats b
                    WHERE j.state = _skein_processing() AND b.id = j.id AND b.attempt = j.attempts
                        AND b.progress IS NOT NULL), j.progress_text) AS progress_text,
                j.ended_at, j.kept_until, j.last_error, j.lapses, j.origin_transport,
                j.origin_group, j.due_at, j.hold_reason, j.hold_subject, j.has_begun,
                j.state = _skein_processing()
                    OR j.state = _skein_pending() AND j.worker IS NOT NULL AS is_claimed
            FROM skein_jobs j
        ) AS c
    ) AS h
) AS s;

DO $$
BEGIN
    IF current_setting('skein.view_options') <> '' THEN
        EXECUTE 'ALTER VIEW skein_shown_jobs SET (' || current_setting('skein.view_options') || ')';
    END IF;
END $$;

COMMENT ON VIEW skein_shown_jobs IS 'Internal: jobs in the states that users see.';

-- The first exact due time of a queue's scheduled jobs that is rounded up to `second`, or NULL. The
-- result and `after` are in microseconds.
CREATE OR REPLACE FUNCTION _skein_first_due_at(queue_name TEXT, second BIGINT, after BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
DECLARE
    -- No exact time lies beyond these bounds, which keep the product from overflowing.
    latest CONSTANT BIGINT := least(greatest(second, -4e12), 4e12) * 1000000;
BEGIN
    RETURN (SELECT j.due_at FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
            AND j.due_at > greatest(after, latest - 1000000) AND j.due_at <= latest
        ORDER BY j.due_at LIMIT 1);
END $$;
