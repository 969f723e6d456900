-- The exact due times of jobs, and the data that corrects them after a wrong clock. A row counts
-- only while its run_at is that of the job, or the one that a hold has put aside, because other
-- programs change jobs without it.
--
--   due_at      The exact time of a scheduled job, in epoch microseconds. NULL once the job has
--               fallen due, or if it was given back without a delay: it is then due whatever the
--               clock says.
--   delayed_at  When the delay of a scheduled job began, in epoch microseconds. NULL if the job
--               was scheduled for an absolute time.
--   true_start  The delayed_at that a clock which was behind has replaced; see core/true_time.hpp.
--
-- A pending job whose run_at equals its created_at is due whatever the clock says, too. So a job
-- that was enqueued without a delay needs no row.
CREATE TABLE IF NOT EXISTS _skein_due_times (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    run_at INTEGER NOT NULL,
    due_at INTEGER,
    delayed_at INTEGER,
    true_start INTEGER
);

CREATE INDEX IF NOT EXISTS _skein_due_times_by_time
ON _skein_due_times (queue, due_at) WHERE due_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_due_times_by_start
ON _skein_due_times (queue, delayed_at) WHERE delayed_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_due_times_by_true_start
ON _skein_due_times (queue, true_start) WHERE true_start IS NOT NULL;

CREATE TRIGGER IF NOT EXISTS _skein_forget_due_time
AFTER DELETE ON _honker_live
WHEN OLD.run_at <> OLD.created_at
BEGIN
    DELETE FROM _skein_due_times WHERE id = OLD.id;
END;

-- Removes the rows of jobs that were deleted while the trigger was missing.
DELETE FROM _skein_due_times WHERE id NOT IN (SELECT id FROM _honker_live);
