-- The tables of queues. Those named _honker_ are a format that programs in other languages read and
-- write at the same time; those named _skein_ are additions that such programs can ignore. Times
-- are epoch seconds.

-- The jobs of all queues. state is 'scheduled', 'pending' or 'processing'. An ack deletes the row.
CREATE TABLE IF NOT EXISTS _honker_live (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    state TEXT NOT NULL DEFAULT 'pending',
    priority INTEGER NOT NULL DEFAULT 0,
    run_at INTEGER NOT NULL DEFAULT (unixepoch()),
    worker_id TEXT,
    claim_expires_at INTEGER,
    attempts INTEGER NOT NULL DEFAULT 0,
    max_attempts INTEGER NOT NULL DEFAULT 3,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    expires_at INTEGER,
    claimed_at INTEGER
);

-- Dead letters. A job keeps its id when it moves here.
CREATE TABLE IF NOT EXISTS _honker_dead (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL DEFAULT 0,
    run_at INTEGER NOT NULL DEFAULT 0,
    attempts INTEGER NOT NULL DEFAULT 0,
    max_attempts INTEGER NOT NULL DEFAULT 0,
    last_error TEXT,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    died_at INTEGER NOT NULL DEFAULT (unixepoch())
);

CREATE TABLE IF NOT EXISTS _honker_results (
    job_id INTEGER PRIMARY KEY,
    value TEXT,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    expires_at INTEGER
);

-- The format allows exactly these four indexes on live jobs, because every change of a job's state
-- updates them. skein only adds the column state to the last one, so that a sweep can skip claimed
-- jobs.
CREATE INDEX IF NOT EXISTS _honker_live_ready
ON _honker_live (queue, priority DESC, run_at, id) WHERE state = 'pending';

CREATE INDEX IF NOT EXISTS _honker_live_scheduled
ON _honker_live (queue, run_at) WHERE state = 'scheduled';

CREATE INDEX IF NOT EXISTS _honker_live_processing_deadline
ON _honker_live (queue, claim_expires_at) WHERE state = 'processing';

CREATE INDEX IF NOT EXISTS _honker_live_expiry
ON _honker_live (queue, expires_at, state) WHERE expires_at IS NOT NULL;

-- Dead letters and results are listed and pruned by time.
CREATE INDEX IF NOT EXISTS _skein_dead_by_time
ON _honker_dead (queue, died_at);

CREATE INDEX IF NOT EXISTS _skein_results_by_time
ON _honker_results (created_at);

CREATE INDEX IF NOT EXISTS _skein_results_by_expiry
ON _honker_results (expires_at) WHERE expires_at IS NOT NULL;
