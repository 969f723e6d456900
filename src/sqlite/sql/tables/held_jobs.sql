-- Held jobs: due jobs that a pause or a concurrency key keeps back. holds.sql has the others.
--
-- A held job is an ordinary 'scheduled' row whose run_at is HELD_UNTIL, late in the year 9999.
-- Every program can see, cancel and expire it, and no claim takes it or has to walk past it. Its
-- real due time is kept in one of the tables below. Triggers do all the work, so pauses and limits
-- also apply to programs that know nothing of them. They read no clock, and work with any setting
-- of recursive_triggers.
--
-- A pause holds a job for as long as the job has a row in _skein_paused_jobs:
--
--                     row inserted: by pause(), or by a trigger when a job
--                     of a paused queue is enqueued, changed or claimed
--     pending or  ---------------------------------------------------------->  held
--     scheduled   <----------------------------------------------------------
--                     row deleted: by resume(), or by a trigger when another
--                     job of the resumed queue is claimed or ends
--
-- A concurrency key has a fixed number of slots. The column place of _skein_limited_jobs says where
-- each job of the key stands:
--
--                    the job                   a slot is free, or the job precedes
--                  becomes due                   an unclaimed job that has one
--     SLOT_NONE  -------------->  SLOT_CANDIDATE  ----------------------------->  SLOT_GRANTED
--     (not due)                   (only inside                                    (pending or
--                                  a trigger)                                      processing)
--                                       |                                           ^      |
--                                       | otherwise           a slot becomes free   |      |
--                                       +---------->  SLOT_BLOCKED  ----------------+      |
--                                                        (held)     <----------------------+
--                                                                    displaced while unclaimed,
--                                                                    or the limit is lowered
--
-- When a job is changed or returns from a worker, it starts again as SLOT_CANDIDATE if it is due,
-- and as SLOT_NONE otherwise. A job is held by one cause at a time: a blocked job has no row in
-- _skein_paused_jobs, and gets one if it is granted a slot while its queue is paused.
--
-- Keys take turns: a blocked job that is granted a slot goes behind the jobs that are ready. The
-- shared index cannot express that, since it orders the jobs of one second by their ids. So unless
-- the job sorts behind all others anyway, it awaits its turn as a 'scheduled' row whose run_at is
-- AWAITING_TURN. skein's claims merge such jobs with the pending ones; other programs find them due.
--
-- Triggers cannot have parameters, so the constants of constants.sql appear as literals followed by
-- their names. The build checks them. The numbers are part of the file format.

CREATE TABLE IF NOT EXISTS _skein_paused_queues (
    queue TEXT PRIMARY KEY
) WITHOUT ROWID;

-- The jobs that a pause holds, with the state and due time that they return to.
CREATE TABLE IF NOT EXISTS _skein_paused_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    state TEXT NOT NULL,
    run_at INTEGER NOT NULL
);

CREATE INDEX IF NOT EXISTS _skein_paused_jobs_in_order
ON _skein_paused_jobs (queue, run_at);

CREATE INDEX IF NOT EXISTS _skein_paused_jobs_ready
ON _skein_paused_jobs (queue, run_at) WHERE state = 'pending';

-- The queues that have used turns, stored settings or waiting lists. Claims of other queues look
-- for none of these.
CREATE TABLE IF NOT EXISTS _skein_queue_features (
    queue TEXT PRIMARY KEY
) WITHOUT ROWID;

-- most is the number of slots of a concurrency key. While stored settings determine that number,
-- asked keeps the limit that the producer gave, and review_at (epoch microseconds) is when a claim
-- must compute the number again. Otherwise both are NULL. reviewed_at is when a review set that
-- time, and so shows whether the clock has been set back.
CREATE TABLE IF NOT EXISTS _skein_job_limits (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    most INTEGER NOT NULL,
    asked INTEGER,
    review_at INTEGER,
    reviewed_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_job_limits_to_review
ON _skein_job_limits (queue, review_at) WHERE review_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_job_limits_reviewed
ON _skein_job_limits (queue, reviewed_at) WHERE reviewed_at IS NOT NULL;

-- The live jobs that have a concurrency key. priority and run_at give their order in the key.
--
-- turn numbers the jobs of a priority that await their turn, and is NULL for all others. Such a job
-- follows the pending jobs up to (behind_run_at, behind_id).
CREATE TABLE IF NOT EXISTS _skein_limited_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    place INTEGER NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    turn INTEGER,
    behind_run_at INTEGER,
    behind_id INTEGER
);

CREATE INDEX IF NOT EXISTS _skein_limited_jobs_in_order
ON _skein_limited_jobs (queue, key, place, priority DESC, run_at);

CREATE INDEX IF NOT EXISTS _skein_limited_jobs_by_turn
ON _skein_limited_jobs (queue, priority DESC, turn) WHERE turn IS NOT NULL;

-- The keys and limits of dead jobs, which a redrive restores.
CREATE TABLE IF NOT EXISTS _skein_limited_letters (
    id INTEGER PRIMARY KEY,
    key TEXT NOT NULL,
    most INTEGER NOT NULL
);

-- ---- Pauses ------------------------------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_pause_job
AFTER INSERT ON _skein_paused_jobs
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_resume_job
AFTER DELETE ON _skein_paused_jobs
WHEN NOT EXISTS (
    SELECT 1 FROM _skein_limited_jobs WHERE id = OLD.id AND place = 2 /* SLOT_BLOCKED */)
BEGIN
    UPDATE _honker_live SET state = OLD.state, run_at = OLD.run_at
    WHERE id = OLD.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;
END;

-- A full queue may have dropped the new job already.
CREATE TRIGGER IF NOT EXISTS _skein_pause_new_job
AFTER INSERT ON _honker_live
WHEN NEW.state IN ('pending', 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, NEW.queue, NEW.state, NEW.run_at FROM _honker_live WHERE id = NEW.id;
END;

-- A claim in a paused queue may find a job that is not held yet, or whose lease has lapsed. The job
-- is made pending instead, which holds it through _skein_hold_waiting_job.
CREATE TRIGGER IF NOT EXISTS _skein_refuse_claim
BEFORE UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    INSERT INTO _skein_job_lapses (job_id, lapses) SELECT OLD.id, 1 WHERE OLD.state = 'processing'
    ON CONFLICT (job_id) DO UPDATE SET lapses = lapses + 1;

    UPDATE _honker_live
    SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
    WHERE id = OLD.id;
    SELECT RAISE(IGNORE);
END;

-- The process that resumed the queue may have been killed before it released all jobs. So each
-- claim releases two more.
CREATE TRIGGER IF NOT EXISTS _skein_resume_more_jobs
AFTER UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = NEW.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id IN (
        SELECT id FROM _skein_paused_jobs WHERE queue = NEW.queue ORDER BY run_at, id LIMIT 2);
END;

-- When an unclaimed job changes, decides again whether a pause or its key holds it. The condition
-- excludes the updates with which these triggers themselves hold and release jobs.
CREATE TRIGGER IF NOT EXISTS _skein_hold_waiting_job
AFTER UPDATE OF state, run_at, priority ON _honker_live
WHEN NEW.state <> 'processing' AND NEW.run_at <> -62135596801 /* AWAITING_TURN */
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */
        OR NEW.priority <> OLD.priority)
    AND (EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
        OR EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id)
        OR EXISTS (
            SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id
            AND NOT (place = 1 /* SLOT_GRANTED */ AND OLD.state = 'scheduled'
                AND OLD.run_at = 253402300797 /* HELD_UNTIL */
                AND run_at = NEW.run_at AND priority = NEW.priority)))
BEGIN
    DELETE FROM _skein_paused_jobs
    WHERE id = NEW.id AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */);

    UPDATE _skein_limited_jobs SET
        place = CASE
            WHEN NEW.state = 'pending' THEN 3 /* SLOT_CANDIDATE */
            WHEN NEW.run_at = 253402300797 /* HELD_UNTIL */ AND place <> 0 /* SLOT_NONE */
                THEN 3 /* SLOT_CANDIDATE */
            ELSE 0 /* SLOT_NONE */ END,
        priority = NEW.priority,
        run_at = iif(NEW.state = 'scheduled' AND NEW.run_at = 253402300797 /* HELD_UNTIL */,
            run_at, NEW.run_at),
        turn = iif(NEW.run_at = 253402300797 /* HELD_UNTIL */, turn, NULL)
    WHERE id = NEW.id;

    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, queue, state, run_at FROM _honker_live
    WHERE id = NEW.id AND state IN ('pending', 'scheduled')
        AND NOT (state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */)
        AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue);
END;

-- ---- Concurrency keys --------------------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_block_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 2 /* SLOT_BLOCKED */ AND OLD.place <> 2 /* SLOT_BLOCKED */
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
    UPDATE _skein_limited_jobs SET turn = NULL WHERE id = NEW.id AND turn IS NOT NULL;
END;

-- Releases a job that is granted a slot. If it was blocked, it goes behind the last job that awaits
-- its turn, and behind the last pending job.
CREATE TRIGGER IF NOT EXISTS _skein_admit_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 1 /* SLOT_GRANTED */
    AND OLD.place IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND NOT EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.place = 2 /* SLOT_BLOCKED */;

    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _honker_live
        WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.place = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _honker_live
            WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
            ORDER BY run_at DESC, id DESC LIMIT 1);

    UPDATE _honker_live SET (state, run_at) = (
        SELECT iif(turn IS NULL, 'pending', 'scheduled'),
            iif(turn IS NULL, run_at, -62135596801 /* AWAITING_TURN */)
        FROM _skein_limited_jobs WHERE id = NEW.id)
    WHERE id = NEW.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;

    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_begin_turns
AFTER UPDATE OF turn ON _skein_limited_jobs
WHEN NEW.turn = 1 AND NOT EXISTS (SELECT 1 FROM _skein_queue_features WHERE queue = NEW.queue)
BEGIN
    INSERT INTO _skein_queue_features (queue) VALUES (NEW.queue);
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

-- If the job's queue is paused, the pause holds the job from now on, and the job goes behind those
-- that return as pending. Statements for pauses have triggers of their own, because SQLite makes a
-- temporary table for each, even if no row changes.
CREATE TRIGGER IF NOT EXISTS _skein_pause_admitted_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 1 /* SLOT_GRANTED */
    AND OLD.place IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.place = 2 /* SLOT_BLOCKED */;

    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.place = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
            ORDER BY run_at DESC, id DESC LIMIT 1);

    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT NEW.id, NEW.queue, iif(turn IS NULL, 'pending', 'scheduled'),
        iif(turn IS NULL, NEW.run_at, -62135596801 /* AWAITING_TURN */)
    FROM _skein_limited_jobs AS jobs CROSS JOIN _honker_live AS live ON live.id = jobs.id
    WHERE jobs.id = NEW.id AND live.state = 'scheduled' AND live.run_at = 253402300797 /* HELD_UNTIL */
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id);
END;

-- Fires _skein_settle_places for a new candidate.
CREATE TRIGGER IF NOT EXISTS _skein_limit_job
AFTER INSERT ON _skein_limited_jobs
WHEN NEW.place = 3 /* SLOT_CANDIDATE */
BEGIN
    UPDATE _skein_limited_jobs SET place = 3 /* SLOT_CANDIDATE */ WHERE id = NEW.id;
END;

-- Grants or blocks a candidate, and passes on the slot of a job that is no longer due.
CREATE TRIGGER IF NOT EXISTS _skein_settle_places
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 3 /* SLOT_CANDIDATE */
    OR (NEW.place = 0 /* SLOT_NONE */ AND OLD.place = 1 /* SLOT_GRANTED */)
BEGIN
    -- If the key is full, the candidate displaces the last unclaimed job that it precedes.
    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */
    WHERE NEW.place = 3 /* SLOT_CANDIDATE */
        AND id = (
            SELECT placed.id FROM _skein_limited_jobs AS placed
            JOIN _honker_live AS live ON live.id = placed.id
            WHERE placed.queue = NEW.queue AND placed.key = NEW.key
                AND placed.place = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
            ORDER BY placed.priority, placed.run_at DESC, placed.id DESC LIMIT 1)
        AND (-NEW.priority, NEW.run_at, NEW.id) < (-priority, run_at, id)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)
            >= (SELECT most FROM _skein_job_limits WHERE queue = NEW.queue AND key = NEW.key);

    -- A free slot goes to the first in claim order among the blocked jobs and the candidate.
    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */
    WHERE id = (
            SELECT id FROM (
                SELECT * FROM (
                    SELECT id, priority, run_at FROM _skein_limited_jobs
                    WHERE queue = NEW.queue AND key = NEW.key AND place = 2 /* SLOT_BLOCKED */
                    ORDER BY priority DESC, run_at, id LIMIT 1)
                UNION ALL
                SELECT NEW.id, NEW.priority, NEW.run_at WHERE NEW.place = 3 /* SLOT_CANDIDATE */)
            ORDER BY priority DESC, run_at, id LIMIT 1)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)
            < (SELECT most FROM _skein_job_limits WHERE queue = NEW.queue AND key = NEW.key);

    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */
    WHERE id = NEW.id AND place = 3 /* SLOT_CANDIDATE */;
END;

-- Passes on the slot of a job that has ended. A key without jobs loses its limit.
--
-- A key has more jobs in slots than it should only after its limit was lowered, and then all of them
-- are claimed. So they need counting only if the last one is.
CREATE TRIGGER IF NOT EXISTS _skein_free_place
AFTER DELETE ON _skein_limited_jobs
BEGIN
    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */
    WHERE OLD.place = 1 /* SLOT_GRANTED */
        AND id = (
            SELECT CASE
                WHEN (SELECT state FROM _honker_live WHERE id = (
                        SELECT id FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key AND place = 1 /* SLOT_GRANTED */
                        ORDER BY priority, run_at DESC, id DESC LIMIT 1)) <> 'processing'
                    THEN id
                WHEN (SELECT count(*) FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key AND place = 1 /* SLOT_GRANTED */)
                    < (SELECT most FROM _skein_job_limits WHERE queue = OLD.queue AND key = OLD.key)
                    THEN id END
            FROM _skein_limited_jobs
            WHERE queue = OLD.queue AND key = OLD.key AND place = 2 /* SLOT_BLOCKED */
            ORDER BY priority DESC, run_at, id LIMIT 1);

    DELETE FROM _skein_job_limits
    WHERE queue = OLD.queue AND key = OLD.key AND NOT EXISTS (
        SELECT 1 FROM _skein_limited_jobs WHERE queue = OLD.queue AND key = OLD.key);
END;

-- Blocks the last unclaimed jobs if the limit is lowered, and grants slots if it is raised.
CREATE TRIGGER IF NOT EXISTS _skein_change_limit
AFTER UPDATE OF most ON _skein_job_limits
BEGIN
    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */ WHERE id IN (
        SELECT placed.id FROM _skein_limited_jobs AS placed
        JOIN _honker_live AS live ON live.id = placed.id
        WHERE placed.queue = NEW.queue AND placed.key = NEW.key
            AND placed.place = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
        ORDER BY placed.priority, placed.run_at DESC, placed.id DESC
        LIMIT max(0, (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key
                AND place = 1 /* SLOT_GRANTED */) - NEW.most));

    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */ WHERE id IN (
        SELECT id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND key = NEW.key AND place = 2 /* SLOT_BLOCKED */
        ORDER BY priority DESC, run_at, id
        LIMIT max(0, NEW.most - (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)));
END;

-- ---- The end of a job --------------------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_forget_job
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
END;

-- Like a claim, the end of a job releases two more jobs of a resumed queue. Its slot must be free
-- by then, and SQLite may run the trigger above later.
CREATE TRIGGER IF NOT EXISTS _skein_forget_paused_job
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = OLD.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id = OLD.id;
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
    DELETE FROM _skein_paused_jobs
    WHERE id IN (
            SELECT id FROM _skein_paused_jobs WHERE queue = OLD.queue ORDER BY run_at, id LIMIT 2)
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = OLD.queue);
END;

-- A dead letter shows the real due time of a job that was held, or awaited its turn.
CREATE TRIGGER IF NOT EXISTS _skein_bury_held_job
AFTER INSERT ON _honker_dead
WHEN NEW.run_at IN (253402300797 /* HELD_UNTIL */, -62135596801 /* AWAITING_TURN */)
BEGIN
    UPDATE _honker_dead SET run_at = coalesce(
        (SELECT run_at FROM _skein_limited_jobs
            WHERE id = NEW.id AND (place = 2 /* SLOT_BLOCKED */ OR turn IS NOT NULL)),
        (SELECT run_at FROM _skein_paused_jobs WHERE id = NEW.id),
        run_at)
    WHERE id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_bury_limited_job
AFTER INSERT ON _honker_dead
WHEN EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id)
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = NEW.id;
    INSERT INTO _skein_limited_letters (id, key, most)
    SELECT jobs.id, jobs.key, coalesce(limits.asked, limits.most) FROM _skein_limited_jobs AS jobs
    JOIN _skein_job_limits AS limits ON limits.queue = jobs.queue AND limits.key = jobs.key
    WHERE jobs.id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_limited_letters SET id = NEW.id WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = OLD.id;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------
-- Passes on the slots of jobs that were deleted meanwhile, and releases the jobs that nothing holds.

DELETE FROM _skein_limited_jobs WHERE id NOT IN (SELECT id FROM _honker_live);

DELETE FROM _skein_paused_jobs
WHERE id NOT IN (SELECT id FROM _honker_live)
    OR queue NOT IN (SELECT queue FROM _skein_paused_queues);

UPDATE _honker_live SET state = 'pending', run_at = created_at
WHERE state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */
    AND id NOT IN (SELECT id FROM _skein_paused_jobs)
    AND id NOT IN (SELECT id FROM _skein_holds WHERE NOT is_released)
    AND id NOT IN (SELECT id FROM _skein_limited_jobs WHERE place = 2 /* SLOT_BLOCKED */);

UPDATE _honker_live SET state = 'pending', run_at = created_at
WHERE state = 'scheduled' AND run_at = -62135596801 /* AWAITING_TURN */
    AND id NOT IN (SELECT id FROM _skein_limited_jobs WHERE turn IS NOT NULL);
