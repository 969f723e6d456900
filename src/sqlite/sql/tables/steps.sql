-- The steps of live jobs and dead letters, and signals; see backend/workflows.hpp. The steps of a
-- job go with its side row; see side_rows.sql.

-- kind is the name of a `step_kind`. The times are epoch microseconds, and ended_at is NULL for a
-- wait that has not ended. value is a BLOB, since a step may return any bytes. error is the message
-- of a step that has failed.
--
-- suspended_attempt is the job's column attempts when the job was last suspended in this step. So
-- it has not been claimed since for as long as the two are equal. bypassed_attempt is the same for
-- the claim whose handler has reached another step instead, which reached_instead describes.
--
-- follows is the number of the step before this one, or 0. It is NULL in a job whose steps may come
-- in any order; see backend/step_order.hpp.
CREATE TABLE IF NOT EXISTS _skein_steps (
    job_id INTEGER NOT NULL,
    number INTEGER NOT NULL,
    kind TEXT NOT NULL,
    name TEXT NOT NULL,
    began_at INTEGER NOT NULL,
    ended_at INTEGER,
    deadline INTEGER,
    suspended_attempt INTEGER,
    value BLOB,
    error TEXT,
    follows INTEGER,
    bypassed_attempt INTEGER,
    reached_instead TEXT,
    PRIMARY KEY (job_id, number)
);

CREATE INDEX IF NOT EXISTS _skein_steps_by_signal
ON _skein_steps (name) WHERE kind = 'signal' AND ended_at IS NULL;

CREATE INDEX IF NOT EXISTS _skein_steps_timed_waits
ON _skein_steps (job_id) WHERE kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_steps_bypassed
ON _skein_steps (job_id) WHERE bypassed_attempt IS NOT NULL;

-- value is JSON. sent_at is in epoch microseconds. expires_at is in epoch seconds, and NULL for a
-- signal that is kept forever.
CREATE TABLE IF NOT EXISTS _skein_signals (
    name TEXT NOT NULL PRIMARY KEY,
    sent_at INTEGER NOT NULL,
    expires_at INTEGER,
    value TEXT NOT NULL
);

CREATE INDEX IF NOT EXISTS _skein_signals_by_expiry
ON _skein_signals (expires_at) WHERE expires_at IS NOT NULL;

-- ---- Jobs that have begun ----------------------------------------------------------------------
-- Lists and counts of suspended jobs need an index that the shared format does not allow. So while
-- a job with a step is scheduled, its side row has a copy of its run_at, as wakes_at. The triggers
-- read the job's row instead of NEW, which other triggers may have made obsolete.

CREATE TRIGGER IF NOT EXISTS _skein_redrive_begun_job
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND has_begun)
BEGIN
    UPDATE _skein_jobs SET (queue, wakes_at) = (
        SELECT queue, iif(state = 'scheduled', run_at, NULL) FROM _honker_live WHERE id = NEW.id)
    WHERE id = NEW.id;

    UPDATE _honker_live SET expires_at = NULL WHERE id = NEW.id AND expires_at IS NOT NULL;
END;

-- A job on hold stays in the waiting list that it has joined, even if a program changes its queue.
CREATE TRIGGER IF NOT EXISTS _skein_follow_begun_job
AFTER UPDATE OF queue, state, run_at ON _honker_live
WHEN (OLD.state = 'scheduled' OR NEW.state = 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND has_begun)
BEGIN
    UPDATE _skein_jobs SET (queue, wakes_at) = (
        SELECT iif(is_on_hold, _skein_jobs.queue, queue), iif(state = 'scheduled', run_at, NULL)
        FROM _honker_live WHERE id = NEW.id)
    WHERE id = NEW.id;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------

DELETE FROM _skein_steps
WHERE job_id NOT IN (SELECT id FROM _honker_live) AND job_id NOT IN (SELECT id FROM _honker_dead);

INSERT INTO _skein_jobs (id, queue, has_begun, wakes_at)
SELECT job_id, coalesce(live.queue, dead.queue), 1, iif(state = 'scheduled', live.run_at, NULL)
FROM (SELECT DISTINCT job_id FROM _skein_steps)
LEFT JOIN _honker_live AS live ON live.id = job_id
LEFT JOIN _honker_dead AS dead ON dead.id = job_id
WHERE true
ON CONFLICT (id) DO UPDATE SET queue = excluded.queue, has_begun = 1, wakes_at = excluded.wakes_at;
