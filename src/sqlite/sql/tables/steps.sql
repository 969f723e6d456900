-- The steps of live jobs and dead letters, and signals; see backend/workflows.hpp. Triggers remove
-- the steps as those of job_notes.sql remove the notes.

-- kind is the name of a `step_kind`. The times are epoch microseconds, and ended_at is NULL for a
-- wait that has not ended. value is a BLOB, since a step may return any bytes. error is the message
-- of a step that has failed.
--
-- suspended_attempt is the job's column attempts when the job was last suspended in this step. So
-- it has not been claimed since for as long as the two are equal.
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
    PRIMARY KEY (job_id, number)
);

CREATE INDEX IF NOT EXISTS _skein_steps_by_signal
ON _skein_steps (name) WHERE kind = 'signal' AND ended_at IS NULL;

CREATE INDEX IF NOT EXISTS _skein_steps_timed_waits
ON _skein_steps (job_id) WHERE kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL;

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

CREATE TRIGGER IF NOT EXISTS _skein_forget_job_steps
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_steps WHERE job_id = OLD.id)
BEGIN
    DELETE FROM _skein_begun_jobs WHERE id = OLD.id;

    DELETE FROM _skein_steps
    WHERE job_id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_letter_steps
AFTER DELETE ON _honker_dead
WHEN NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id)
BEGIN
    DELETE FROM _skein_steps WHERE job_id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter_steps
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_steps (
        job_id, number, kind, name, began_at, ended_at, deadline, suspended_attempt, value, error)
    SELECT NEW.id, number, kind, name, began_at, ended_at, deadline, suspended_attempt, value, error
    FROM _skein_steps WHERE job_id = OLD.id;

    DELETE FROM _skein_steps
    WHERE job_id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

-- Removes the steps of jobs that were deleted while a trigger was missing.
DELETE FROM _skein_steps
WHERE job_id NOT IN (SELECT id FROM _honker_live) AND job_id NOT IN (SELECT id FROM _honker_dead);
