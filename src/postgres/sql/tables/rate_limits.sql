-- The tables of rate limits.

CREATE TABLE IF NOT EXISTS skein_rate_windows (
    name TEXT,
    starts_at BIGINT, -- epoch seconds
    taken BIGINT NOT NULL,
    PRIMARY KEY (name, starts_at)
);

COMMENT ON TABLE skein_rate_windows IS
    'Internal: the permits taken in each window of a rate limit.';

-- It indexes an expression, so that no plan uses it to find the window of one name.
CREATE INDEX IF NOT EXISTS skein_rate_windows_by_start ON skein_rate_windows ((starts_at + 0));

CREATE TABLE IF NOT EXISTS skein_paced_limits (
    key TEXT PRIMARY KEY,
    arrival BIGINT NOT NULL, -- when the whole burst is available again, in epoch microseconds
    -- With an index on `arrival` itself, each permit would check the key against its dead versions.
    arrival_minute BIGINT GENERATED ALWAYS AS (arrival / 60000000) STORED
);

COMMENT ON TABLE skein_paced_limits IS
    'Internal: paced rate limits, which follow the generic cell rate algorithm.';

CREATE INDEX IF NOT EXISTS skein_paced_limits_by_time ON skein_paced_limits (arrival_minute);
