-- What workers report. Times are epoch seconds. `description` and `counters` are JSON objects.

CREATE TABLE IF NOT EXISTS _skein_workers (
    id TEXT PRIMARY KEY,
    description TEXT NOT NULL,
    started_at INTEGER NOT NULL,
    reported_at INTEGER NOT NULL
) WITHOUT ROWID;

-- A row for each queue and transport. It outlasts the workers, so that its counters never fall.
CREATE TABLE IF NOT EXISTS _skein_work_totals (
    is_transport INTEGER NOT NULL,
    name TEXT NOT NULL,
    counters TEXT NOT NULL,
    reported_at INTEGER NOT NULL,
    PRIMARY KEY (is_transport, name)
) WITHOUT ROWID;

-- These rows expire, so that an ack need not remove them.
CREATE TABLE IF NOT EXISTS _skein_message_errors (
    transport TEXT NOT NULL,
    seq INTEGER NOT NULL,
    last_error TEXT NOT NULL,
    expires_at INTEGER NOT NULL,
    PRIMARY KEY (transport, seq)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_message_errors_by_expiry ON _skein_message_errors (expires_at);

-- See core/history.hpp. The time comes first in the key, so that the rows of a report share a page.
CREATE TABLE IF NOT EXISTS _skein_history (
    width INTEGER NOT NULL,
    starts_at INTEGER NOT NULL,
    scope TEXT NOT NULL,
    name TEXT NOT NULL,
    kind TEXT NOT NULL,
    counters TEXT NOT NULL,
    backlog INTEGER,
    is_capped INTEGER NOT NULL,
    PRIMARY KEY (width, starts_at, scope, name, kind)
) WITHOUT ROWID;
