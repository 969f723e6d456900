-- The table of schedules. Times are epoch seconds.

CREATE TABLE IF NOT EXISTS skein_schedules (
    name TEXT COLLATE "C" PRIMARY KEY,
    -- Changes with everything that the occurrences depend on, but not with the last job.
    version BIGINT GENERATED ALWAYS AS IDENTITY,
    queue TEXT NOT NULL,
    expression TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority BIGINT NOT NULL,
    expires_in BIGINT,
    max_attempts BIGINT NOT NULL,
    is_enabled BOOLEAN NOT NULL,
    next_at BIGINT, -- NULL once the schedule has ended
    ends_at BIGINT,
    runs_left BIGINT,
    missed TEXT NOT NULL,
    grace BIGINT NOT NULL,
    overlap TEXT NOT NULL,
    unique_key TEXT,
    is_unique_running BOOLEAN,
    unique_period BIGINT,
    on_conflict TEXT,
    limit_key TEXT, -- the concurrency key
    slot_count BIGINT, -- the limit of that key
    headers TEXT,
    last_job BIGINT,
    last_job_at BIGINT
);

COMMENT ON TABLE skein_schedules IS
    'Internal: schedules, with the options and the id of their jobs.';

CREATE INDEX IF NOT EXISTS skein_schedules_by_time ON skein_schedules (next_at) WHERE is_enabled;
