-- The exact due times of jobs. A row counts only while its run_at is that of the job, or the one
-- that a hold has put aside, because other programs change jobs without it.
--
-- due_at is the exact time of a scheduled job, in epoch microseconds. It is NULL once the job has
-- fallen due, or if it was given back without a delay: the job is then due whatever the clock says.
-- So is a pending job whose run_at equals its created_at, which therefore needs no row.
CREATE TABLE IF NOT EXISTS _skein_due_times (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    run_at INTEGER NOT NULL,
    due_at INTEGER
);

CREATE INDEX IF NOT EXISTS _skein_due_times_by_time
ON _skein_due_times (queue, due_at) WHERE due_at IS NOT NULL;

CREATE TRIGGER IF NOT EXISTS _skein_forget_due_time
AFTER DELETE ON _honker_live
WHEN OLD.run_at <> OLD.created_at
BEGIN
    DELETE FROM _skein_due_times WHERE id = OLD.id;
END;

-- Removes the rows of jobs that were deleted while the trigger was missing.
DELETE FROM _skein_due_times WHERE id NOT IN (SELECT id FROM _honker_live);
