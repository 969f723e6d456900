-- The live jobs that have a step; see backend/workflows.hpp. Lists and counts of suspended jobs
-- need an index that the shared format does not allow. So triggers copy its columns, whichever
-- program changes a job.
--
-- Unique keys and capacities have their own indexes, and so their own marks.

CREATE TABLE IF NOT EXISTS _skein_begun_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    state TEXT NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL
);

CREATE INDEX IF NOT EXISTS _skein_begun_jobs_scheduled
ON _skein_begun_jobs (queue, run_at) WHERE state = 'scheduled';

-- Lists the jobs that may be suspended, by id.
CREATE INDEX IF NOT EXISTS _skein_begun_jobs_waiting
ON _skein_begun_jobs (queue) WHERE state = 'scheduled';

-- ---- Following the jobs ------------------------------------------------------------------------
-- These triggers read the job's row instead of NEW, which other triggers may have made obsolete.

CREATE TRIGGER IF NOT EXISTS _skein_begin_job
AFTER INSERT ON _skein_steps
WHEN NOT EXISTS (SELECT 1 FROM _skein_begun_jobs WHERE id = NEW.job_id)
BEGIN
    INSERT INTO _skein_begun_jobs (id, queue, state, priority, run_at)
    SELECT id, queue, state, priority, run_at FROM _honker_live WHERE id = NEW.job_id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_redrive_begun_job
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_steps WHERE job_id = NEW.id)
BEGIN
    INSERT INTO _skein_begun_jobs (id, queue, state, priority, run_at)
    SELECT id, queue, state, priority, run_at FROM _honker_live WHERE id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_follow_begun_job
AFTER UPDATE OF queue, state, priority, run_at ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_begun_jobs WHERE id = NEW.id)
BEGIN
    UPDATE _skein_begun_jobs SET (queue, state, priority, run_at) = (
        SELECT queue, state, priority, run_at FROM _honker_live WHERE id = NEW.id)
    WHERE id = NEW.id;
END;

-- ---- Beginning and starting over ---------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_mark_begun_job
AFTER INSERT ON _skein_begun_jobs
BEGIN
    UPDATE _honker_live SET expires_at = NULL
    WHERE id = NEW.id AND expires_at IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM _skein_holds WHERE id = NEW.id AND reason = 'failed_dependency');

    UPDATE _skein_earlier_unique_jobs SET has_begun = 1 WHERE id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_unmark_begun_job
AFTER DELETE ON _skein_begun_jobs
WHEN EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id)
BEGIN
    UPDATE _skein_earlier_unique_jobs SET has_begun = 0 WHERE id = OLD.id;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------

INSERT INTO _skein_begun_jobs (id, queue, state, priority, run_at)
SELECT id, queue, state, priority, run_at FROM _honker_live
WHERE id IN (SELECT job_id FROM _skein_steps) AND id NOT IN (SELECT id FROM _skein_begun_jobs);

DELETE FROM _skein_begun_jobs WHERE id NOT IN (SELECT id FROM _honker_live);

UPDATE _skein_begun_jobs SET (queue, state, priority, run_at) = (
    SELECT queue, state, priority, run_at FROM _honker_live WHERE id = _skein_begun_jobs.id);

DELETE FROM _skein_begun_jobs WHERE id NOT IN (SELECT job_id FROM _skein_steps);
