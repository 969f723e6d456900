-- compatible: programs of the previous version do not use these tables.
--
-- What workers report. Times are epoch seconds.

CREATE TABLE IF NOT EXISTS skein_workers (
    id TEXT PRIMARY KEY,
    description JSONB NOT NULL,
    started_at BIGINT NOT NULL,
    reported_at BIGINT NOT NULL
);

-- A row for each queue and transport. It outlasts the workers, so that its counters never fall.
CREATE TABLE IF NOT EXISTS skein_work_totals (
    is_transport BOOLEAN,
    name TEXT,
    counters JSONB NOT NULL,
    reported_at BIGINT NOT NULL,
    PRIMARY KEY (is_transport, name)
);

-- These rows expire, so that an ack need not remove them.
CREATE TABLE IF NOT EXISTS skein_message_errors (
    transport TEXT,
    seq BIGINT,
    error TEXT NOT NULL,
    expires_at BIGINT NOT NULL,
    PRIMARY KEY (transport, seq)
);

CREATE INDEX IF NOT EXISTS skein_message_errors_by_expiry ON skein_message_errors (expires_at);

SELECT skein_copy_grants('skein_home', target)
FROM unnest('{skein_workers,skein_work_totals,skein_message_errors}'::regclass[]) AS target;
