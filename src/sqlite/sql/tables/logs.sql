-- What skein adds to streams and to notifications; see store/log.hpp. log is 'events' or
-- 'notifications'. The triggers of streams.sql and notifications.sql maintain these tables,
-- whichever program deletes an entry.

-- The highest number removed from each topic or channel. They share one sequence in each log, so
-- only that number tells a reader that it has missed entries.
CREATE TABLE IF NOT EXISTS _skein_removed_entries (
    log TEXT NOT NULL,
    name TEXT NOT NULL,
    last INTEGER NOT NULL,
    PRIMARY KEY (log, name)
) WITHOUT ROWID;

-- id is the offset of an event, or the id of a notification.
CREATE TABLE IF NOT EXISTS _skein_entry_headers (
    log TEXT NOT NULL,
    id INTEGER NOT NULL,
    headers TEXT NOT NULL,
    PRIMARY KEY (log, id)
) WITHOUT ROWID;
