-- Holds: jobs that wait for something other than time, namely for a permit or for other jobs.
--
-- Such a job is a 'scheduled' row whose run_at is HELD_UNTIL, like those of held_jobs.sql. It has
-- no slot of its concurrency key, and no row in _skein_paused_jobs. Whoever gives it another state
-- or due time releases it; a pause or its key may then hold it again.

-- A job waits for a subject, whose kind is the reason. With the reason 'rate_limit', the subject is
-- the name of a waiting list. place orders the jobs of one subject, and run_at is the real due
-- time. dependencies.sql explains the other reasons.
--
-- The row stays when the job is released, so that the job can return to its place. It has that
-- right in the claim that follows the one whose number is in attempt.
CREATE TABLE IF NOT EXISTS _skein_holds (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    reason TEXT NOT NULL,
    subject TEXT NOT NULL,
    place INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    attempt INTEGER NOT NULL,
    is_released INTEGER NOT NULL DEFAULT 0
);

CREATE INDEX IF NOT EXISTS _skein_holds_in_order
ON _skein_holds (queue, reason, subject, place) WHERE NOT is_released;

-- Lists the jobs that wait for other jobs, by id.
CREATE INDEX IF NOT EXISTS _skein_holds_for_jobs
ON _skein_holds (queue) WHERE NOT is_released AND reason <> 'rate_limit';

CREATE INDEX IF NOT EXISTS _skein_holds_throttled
ON _skein_holds (queue, run_at) WHERE reason = 'rate_limit' AND NOT is_released;

-- See core/waiting_list.hpp, which also explains spacing, batch and slack. set_at is when
-- release_at was written, and so shows whether the clock has been set back. Both are epoch
-- microseconds.
CREATE TABLE IF NOT EXISTS _skein_waiting_lists (
    queue TEXT NOT NULL,
    name TEXT NOT NULL,
    limit_name TEXT NOT NULL,
    spacing INTEGER NOT NULL CHECK (spacing > 0),
    batch INTEGER NOT NULL CHECK (batch > 0),
    slack INTEGER NOT NULL CHECK (slack >= 0),
    release_at INTEGER NOT NULL,
    set_at INTEGER NOT NULL,
    PRIMARY KEY (queue, name)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_waiting_lists_due
ON _skein_waiting_lists (queue, release_at);

CREATE INDEX IF NOT EXISTS _skein_waiting_lists_set
ON _skein_waiting_lists (queue, set_at);

CREATE INDEX IF NOT EXISTS _skein_waiting_lists_by_rate
ON _skein_waiting_lists (queue, limit_name, spacing / batch);

CREATE TRIGGER IF NOT EXISTS _skein_release_hold
AFTER UPDATE OF state, run_at ON _honker_live
WHEN OLD.run_at = 253402300797 /* HELD_UNTIL */
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> OLD.run_at)
BEGIN
    UPDATE _skein_holds SET is_released = 1 WHERE id = NEW.id AND NOT is_released;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_hold
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_holds WHERE id = OLD.id;
END;

-- A dead letter shows the real due time.
CREATE TRIGGER IF NOT EXISTS _skein_bury_hold
AFTER INSERT ON _honker_dead
WHEN EXISTS (SELECT 1 FROM _skein_holds WHERE id = NEW.id AND NOT is_released)
BEGIN
    UPDATE _honker_dead SET run_at = (SELECT run_at FROM _skein_holds WHERE id = NEW.id)
    WHERE id = NEW.id;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------
-- Forgets the jobs that have ended or were changed meanwhile, and releases those without a list.

DELETE FROM _skein_holds
WHERE id NOT IN (SELECT id FROM _honker_live WHERE run_at = 253402300797 /* HELD_UNTIL */);

UPDATE _honker_live
SET state = 'pending', run_at = (SELECT run_at FROM _skein_holds WHERE id = _honker_live.id)
WHERE id IN (
    SELECT id FROM _skein_holds
    WHERE NOT is_released AND reason = 'rate_limit'
        AND (queue, subject) NOT IN (SELECT queue, name FROM _skein_waiting_lists));
