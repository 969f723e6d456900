-- Copies of acknowledged jobs and their metadata, for queues that keep them. A copy is pruned after
-- kept_until. Times are epoch seconds. See side_rows.sql for uncounted and lapses.

CREATE TABLE IF NOT EXISTS _skein_finished_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    attempts INTEGER NOT NULL,
    max_attempts INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    finished_at INTEGER NOT NULL,
    kept_until INTEGER NOT NULL,
    headers TEXT,
    errors TEXT,
    progress REAL,
    progress_text TEXT,
    uncounted INTEGER NOT NULL DEFAULT 0,
    lapses INTEGER NOT NULL DEFAULT 0
);

CREATE INDEX IF NOT EXISTS _skein_finished_jobs_in_order
ON _skein_finished_jobs (queue, finished_at);

CREATE INDEX IF NOT EXISTS _skein_finished_jobs_by_end
ON _skein_finished_jobs (kept_until);
