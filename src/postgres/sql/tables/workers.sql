-- What workers report; see functions/common/workers.sql and history.sql. Times are epoch seconds.

CREATE TABLE IF NOT EXISTS skein_workers (
    id TEXT PRIMARY KEY,
    description JSONB NOT NULL,
    started_at BIGINT NOT NULL,
    reported_at BIGINT NOT NULL
);

COMMENT ON TABLE skein_workers IS 'Internal: the last report of each worker.';

-- A row outlasts the workers, so that its counters never fall.
CREATE TABLE IF NOT EXISTS skein_work_totals (
    is_transport BOOLEAN,
    name TEXT,
    counters JSONB NOT NULL,
    reported_at BIGINT NOT NULL,
    PRIMARY KEY (is_transport, name)
);

COMMENT ON TABLE skein_work_totals IS
    'Internal: the counters that workers have reported for each queue and transport.';

CREATE TABLE IF NOT EXISTS skein_history (
    scope TEXT COLLATE "C",
    name TEXT COLLATE "C",
    width INTEGER, -- the length of the period, in seconds
    starts_at BIGINT,
    kind TEXT COLLATE "C", -- empty for all kinds together
    shard INTEGER DEFAULT 0, -- lets several transactions add to one period at once
    counters JSONB NOT NULL,
    backlog BIGINT,
    is_capped BOOLEAN NOT NULL, -- whether counting the backlog stopped at its limit
    PRIMARY KEY (scope, name, width, starts_at, kind, shard)
);

COMMENT ON TABLE skein_history IS 'Internal: counters and samples of the backlog, over time.';

-- The expressions keep the lookups of one source from using this index.
CREATE INDEX IF NOT EXISTS skein_history_by_age ON skein_history ((width + 0), (starts_at + 0));

-- These rows expire, so that an ack need not remove them.
CREATE TABLE IF NOT EXISTS skein_message_errors (
    transport TEXT,
    seq BIGINT,
    error TEXT NOT NULL,
    expires_at BIGINT NOT NULL,
    PRIMARY KEY (transport, seq)
);

COMMENT ON TABLE skein_message_errors IS 'Internal: the last error of each message that failed.';

CREATE INDEX IF NOT EXISTS skein_message_errors_by_expiry ON skein_message_errors (expires_at);
