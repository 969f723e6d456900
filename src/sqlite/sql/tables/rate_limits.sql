-- Rate limits: the shared table of fixed windows, our table of paced limits, and an index for
-- pruning each.

CREATE TABLE IF NOT EXISTS _honker_rate_limits (
    name TEXT NOT NULL,
    window_start INTEGER NOT NULL,
    count INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (name, window_start)
);

CREATE INDEX IF NOT EXISTS _skein_rate_limits_by_window
ON _honker_rate_limits (window_start);

CREATE TABLE IF NOT EXISTS _skein_rate_limits (
    name TEXT PRIMARY KEY,
    arrival INTEGER NOT NULL
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_rate_limits_by_arrival
ON _skein_rate_limits (arrival);
