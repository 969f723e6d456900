-- Streams: the shared tables of events and consumers, an index of each topic's consumers (slowest
-- first), and the triggers that maintain the tables of logs.sql.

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

CREATE TRIGGER IF NOT EXISTS _skein_event_deleted
AFTER DELETE ON _honker_stream
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last) VALUES ('events', OLD.topic, OLD.offset)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);

    DELETE FROM _skein_entry_headers WHERE log = 'events' AND id = OLD.offset;
END;

CREATE TRIGGER IF NOT EXISTS _skein_event_moved
AFTER UPDATE OF topic, offset ON _honker_stream
WHEN OLD.topic IS NOT NEW.topic OR OLD.offset IS NOT NEW.offset
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last) VALUES ('events', OLD.topic, OLD.offset)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);
END;

-- Removes the headers of events that were deleted while the trigger was missing.
DELETE FROM _skein_entry_headers
WHERE log = 'events' AND id NOT IN (SELECT offset FROM _honker_stream);
