-- Unique keys of jobs.

-- The latest job of each key. Whether it still holds the key follows from the job's row and the
-- clock, so claiming and finishing write nothing here. A row is removed with its job, but not
-- before ends_at, the end of the key's period. That period began at taken_at.
--
-- requested_at is when the job was first requested, in epoch microseconds, if that request had a
-- longest wait.
CREATE TABLE IF NOT EXISTS _skein_unique_jobs (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    id INTEGER NOT NULL,
    while_running INTEGER NOT NULL,
    ends_at INTEGER,
    taken_at INTEGER,
    requested_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_unique_jobs_by_id
ON _skein_unique_jobs (id);

CREATE INDEX IF NOT EXISTS _skein_unique_jobs_by_end
ON _skein_unique_jobs (ends_at) WHERE ends_at IS NOT NULL;

-- Live jobs that held a key before a newer job took it. If such a job is retried, it holds the key
-- again whenever no other job does, unless it has begun.
CREATE TABLE IF NOT EXISTS _skein_earlier_unique_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    has_begun INTEGER NOT NULL DEFAULT 0
);

CREATE INDEX IF NOT EXISTS _skein_earlier_unique_jobs_by_key
ON _skein_earlier_unique_jobs (queue, key);

CREATE INDEX IF NOT EXISTS _skein_earlier_unique_jobs_not_begun
ON _skein_earlier_unique_jobs (queue, key) WHERE NOT has_begun;

-- The keys of dead jobs, which a redrive restores.
CREATE TABLE IF NOT EXISTS _skein_unique_letters (
    id INTEGER PRIMARY KEY,
    key TEXT NOT NULL,
    while_running INTEGER NOT NULL
);

CREATE TRIGGER IF NOT EXISTS _skein_forget_unique_keys
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_unique_jobs WHERE id = OLD.id AND ends_at IS NULL;
    DELETE FROM _skein_earlier_unique_jobs WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_bury_unique_job
AFTER INSERT ON _honker_dead
BEGIN
    DELETE FROM _skein_unique_letters WHERE id = NEW.id;
    INSERT INTO _skein_unique_letters (id, key, while_running)
    SELECT id, key, while_running FROM _skein_unique_jobs WHERE id = NEW.id
    UNION ALL
    SELECT id, key, 0 FROM _skein_earlier_unique_jobs WHERE id = NEW.id
    LIMIT 1;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_unique_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_unique_letters SET id = NEW.id WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_unique_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_unique_letters WHERE id = OLD.id;
END;
