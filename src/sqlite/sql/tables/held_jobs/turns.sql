-- Keys take turns: a blocked job that is granted a slot goes behind the jobs that are ready. The
-- shared index cannot express that, since it orders the jobs of one second by their ids. So unless
-- the job sorts behind all others anyway, it awaits its turn as a 'scheduled' row whose run_at is
-- AWAITING_TURN. skein's claims merge such jobs with the pending ones; other programs find them
-- due.

-- Releases a job that is granted a slot.
CREATE TRIGGER IF NOT EXISTS _skein_admit_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 1 /* SLOT_GRANTED */
    AND OLD.slot_state IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    -- Go behind the last job that awaits its turn. If there is none, turn is NULL.
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */;

    -- Go behind the last pending job, unless the job sorts after it anyway.
    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _honker_live
        WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _honker_live
            WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
            ORDER BY run_at DESC, id DESC LIMIT 1);

    -- Without a turn to await, the job is pending at once.
    UPDATE _honker_live SET (state, run_at) = (
        SELECT iif(turn IS NULL, 'pending', 'scheduled'),
            iif(turn IS NULL, run_at, -62135596801 /* AWAITING_TURN */)
        FROM _skein_limited_jobs WHERE id = NEW.id)
    WHERE id = NEW.id AND state <> 'processing' AND run_at = 253402300797 /* HELD_UNTIL */;

    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
END;

-- If the job's queue is paused, the pause holds the job from now on, and the job goes behind those
-- that return as pending. Statements for pauses have triggers of their own, because SQLite makes a
-- temporary table for each, even if no row changes.
CREATE TRIGGER IF NOT EXISTS _skein_pause_admitted_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 1 /* SLOT_GRANTED */
    AND OLD.slot_state IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    -- Go behind the last job that awaits its turn. If there is none, turn is NULL.
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */;

    -- Go behind the last job that returns as pending, unless the job sorts after it anyway.
    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
            ORDER BY run_at DESC, id DESC LIMIT 1);

    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT NEW.id, NEW.queue, iif(turn IS NULL, 'pending', 'scheduled'),
        iif(turn IS NULL, NEW.run_at, -62135596801 /* AWAITING_TURN */)
    FROM _skein_limited_jobs AS jobs CROSS JOIN _honker_live AS live ON live.id = jobs.id
    WHERE jobs.id = NEW.id AND live.state <> 'processing'
        AND live.run_at = 253402300797 /* HELD_UNTIL */
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id);
END;

-- Tells the claims of this queue to look for jobs that await their turn.
CREATE TRIGGER IF NOT EXISTS _skein_begin_turns
AFTER UPDATE OF turn ON _skein_limited_jobs
WHEN NEW.turn = 1
    AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND has_features)
BEGIN
    INSERT INTO _skein_queues (queue, has_features) VALUES (NEW.queue, 1)
    ON CONFLICT (queue) DO UPDATE SET has_features = 1;
END;

-- A job that is claimed or changed, or that another program makes pending, has had its turn. It
-- gets its real due time back.
CREATE TRIGGER IF NOT EXISTS _skein_end_turn
AFTER UPDATE OF state, priority ON _honker_live
WHEN NEW.run_at = -62135596801 /* AWAITING_TURN */ AND OLD.run_at = NEW.run_at
BEGIN
    UPDATE _skein_limited_jobs SET turn = NULL WHERE id = NEW.id;
    UPDATE _honker_live
    SET state = iif(state = 'scheduled', 'pending', state),
        run_at = coalesce((SELECT run_at FROM _skein_limited_jobs WHERE id = NEW.id), created_at)
    WHERE id = NEW.id;
END;
