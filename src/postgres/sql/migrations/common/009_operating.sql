-- compatible: programs of the previous version call the same functions, and use no new table.

-- See functions/common/history.sql.
CREATE TABLE IF NOT EXISTS skein_history (
    scope TEXT COLLATE "C",
    name TEXT COLLATE "C",
    width INTEGER,
    starts_at BIGINT,
    kind TEXT COLLATE "C",
    shard INTEGER DEFAULT 0,
    counters JSONB NOT NULL,
    backlog BIGINT,
    is_capped BOOLEAN NOT NULL,
    PRIMARY KEY (scope, name, width, starts_at, kind, shard)
);

-- The expressions keep the lookups of one source from using this index.
CREATE INDEX IF NOT EXISTS skein_history_by_age ON skein_history ((width + 0), (starts_at + 0));
