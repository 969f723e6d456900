-- Jobs that are changed, become due, or return from a worker. One trigger serves both pauses and
-- keys, because the order of its steps matters.

-- When an unclaimed job changes, decides again whether a pause or its key holds it. The condition
-- excludes the updates with which these triggers themselves hold and release jobs.
CREATE TRIGGER IF NOT EXISTS _skein_review_changed_job
AFTER UPDATE OF state, run_at, priority ON _honker_live
WHEN NEW.state <> 'processing' AND NEW.run_at <> -62135596801 /* AWAITING_TURN */
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */
        OR NEW.priority <> OLD.priority)
    AND (EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
        OR EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id)
        OR EXISTS (
            SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id
            AND NOT (slot_state = 1 /* SLOT_GRANTED */ AND OLD.state = 'scheduled'
                AND OLD.run_at = 253402300797 /* HELD_UNTIL */
                AND run_at = NEW.run_at AND priority = NEW.priority)))
BEGIN
    -- The change has replaced the state and the due time that a pause would restore.
    DELETE FROM _skein_paused_jobs
    WHERE id = NEW.id AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */);

    -- A due job competes for a slot again, and any other job gives its slot up. Even a pending job
    -- may have the marker: a statement that promotes several jobs can block one before reaching it.
    UPDATE _skein_limited_jobs SET
        slot_state = CASE
            WHEN NEW.state = 'pending' THEN 3 /* SLOT_CANDIDATE */
            WHEN NEW.run_at = 253402300797 /* HELD_UNTIL */ AND slot_state <> 0 /* SLOT_NONE */
                THEN 3 /* SLOT_CANDIDATE */
            ELSE 0 /* SLOT_NONE */ END,
        priority = NEW.priority,
        run_at = iif(NEW.run_at = 253402300797 /* HELD_UNTIL */, run_at, NEW.run_at),
        turn = iif(NEW.run_at = 253402300797 /* HELD_UNTIL */, turn, NULL)
    WHERE id = NEW.id;

    -- A pause holds the job, unless its key has just blocked it.
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, queue, state, run_at FROM _honker_live
    WHERE id = NEW.id AND state IN ('pending', 'scheduled')
        AND NOT (state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */)
        AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused);
END;
