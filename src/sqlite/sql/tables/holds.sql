-- Holds: jobs that wait for something other than time, namely for a permit or for other jobs.
--
-- Such a job is a 'scheduled' row whose run_at is HELD_UNTIL, like those of held_jobs.sql. It has
-- no slot of its concurrency key, and no row in _skein_paused_jobs. Whoever gives it another state
-- or due time releases it; a pause or its key may then hold it again.

-- The hold is in the job's side row. The job waits for hold_subject, whose kind is hold_reason.
-- With the reason 'rate_limit', the subject is the name of a waiting list; dependencies.sql
-- explains the other reasons. hold_place orders the jobs of one subject, and hold_run_at is the
-- real due time. Without a reason, the other columns mean nothing.
--
-- A release only clears is_on_hold, so that the job can return to its place. It has that right in
-- the claim that follows the one whose number is in hold_attempt.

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
    UPDATE _skein_jobs SET is_on_hold = 0 WHERE id = NEW.id AND is_on_hold;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------
-- Ends the holds of jobs that were changed meanwhile, and releases those without a list.

UPDATE _skein_jobs SET is_on_hold = 0
WHERE is_on_hold AND NOT EXISTS (
    SELECT 1 FROM _honker_live
    WHERE id = _skein_jobs.id AND run_at = 253402300797 /* HELD_UNTIL */);

UPDATE _honker_live
SET state = 'pending', run_at = (SELECT hold_run_at FROM _skein_jobs WHERE id = _honker_live.id)
WHERE id IN (
    SELECT id FROM _skein_jobs
    WHERE is_on_hold AND hold_reason = 'rate_limit'
        AND (queue, hold_subject) NOT IN (SELECT queue, name FROM _skein_waiting_lists));
