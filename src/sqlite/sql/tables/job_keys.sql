-- The unique keys of jobs. A live job that held a key before a newer job took it has that key in
-- its side row, as earlier_unique_key. If it is retried, it holds the key again whenever no other
-- job does, unless it has begun.

-- The latest job of each key. Whether it still holds the key follows from the job's row and the
-- clock, so claiming and finishing write nothing here. A row is removed with its job, but not
-- before ends_at, the end of the key's period. That period began at taken_at.
--
-- requested_at is when the job was first requested, in epoch microseconds, if that request had a
-- longest wait.
CREATE TABLE IF NOT EXISTS _skein_job_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    id INTEGER NOT NULL,
    is_unique_running INTEGER NOT NULL,
    ends_at INTEGER,
    taken_at INTEGER,
    requested_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_job_keys_by_id
ON _skein_job_keys (id);

CREATE INDEX IF NOT EXISTS _skein_job_keys_by_end
ON _skein_job_keys (ends_at) WHERE ends_at IS NOT NULL;
