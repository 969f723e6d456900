-- Streams: the shared tables of events and consumers, an index of each topic's consumers (slowest
-- first), and the highest offset removed from each topic. All topics share one sequence, so only
-- that offset tells a consumer that it has missed events.

CREATE TABLE IF NOT EXISTS _honker_stream (
    offset INTEGER PRIMARY KEY AUTOINCREMENT,
    topic TEXT NOT NULL,
    key TEXT,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);

CREATE INDEX IF NOT EXISTS _honker_stream_topic
ON _honker_stream (topic, offset);

CREATE TABLE IF NOT EXISTS _honker_stream_consumers (
    name TEXT NOT NULL,
    topic TEXT NOT NULL,
    offset INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (name, topic)
);

CREATE INDEX IF NOT EXISTS _skein_consumers_by_topic
ON _honker_stream_consumers (topic, offset, name);

CREATE TABLE IF NOT EXISTS _skein_removed_events (
    name TEXT PRIMARY KEY,
    last INTEGER NOT NULL
) WITHOUT ROWID;

-- A trigger inherits the conflict clause (OR IGNORE, OR REPLACE) of the statement that fired it, so
-- these triggers use two statements instead of an upsert.
CREATE TRIGGER IF NOT EXISTS _skein_event_deleted
AFTER DELETE ON _honker_stream
BEGIN
    INSERT INTO _skein_removed_events (name, last) SELECT OLD.topic, OLD.offset
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_events WHERE name = OLD.topic);
    UPDATE _skein_removed_events SET last = OLD.offset
    WHERE name = OLD.topic AND last < OLD.offset;
END;

CREATE TRIGGER IF NOT EXISTS _skein_event_moved
AFTER UPDATE OF topic, offset ON _honker_stream
WHEN OLD.topic IS NOT NEW.topic OR OLD.offset IS NOT NEW.offset
BEGIN
    INSERT INTO _skein_removed_events (name, last) SELECT OLD.topic, OLD.offset
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_events WHERE name = OLD.topic);
    UPDATE _skein_removed_events SET last = OLD.offset
    WHERE name = OLD.topic AND last < OLD.offset;
END;
