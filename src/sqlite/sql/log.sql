-- What streams and notifications have in common; see store/log.hpp. `name` is a topic or a channel.
-- Times are epoch seconds. A negative limit means no limit.

-- row: entry_row(number: int, key: text?, payload: text, created_at: int, headers: text?)
-- An event or a notification. A notification has no key.

-- name: insert_event(name: text, key: text?, created_at: int, payload: text)
INSERT INTO _honker_stream (topic, key, created_at, payload)
VALUES (:name, :key, :created_at, :payload);

-- name: insert_notification(name: text, created_at: int, payload: text)
INSERT INTO _honker_notifications (channel, created_at, payload)
VALUES (:name, :created_at, :payload);

-- name: insert_headers(log: text, number: int, headers: text)
INSERT OR REPLACE INTO _skein_entry_headers (log, id, headers) VALUES (:log, :number, :headers);

-- name: read_events(name: text, after: int, limit: int) -> many entry_row
-- SQLite finds the last entry with headers only once, so later entries cost no lookup.
SELECT offset AS number, key, payload, created_at,
    iif(offset <= (SELECT max(id) FROM _skein_entry_headers WHERE log = 'events'),
        (SELECT headers FROM _skein_entry_headers WHERE log = 'events' AND id = entry.offset),
        NULL) AS headers
FROM _honker_stream entry WHERE topic = :name AND offset > :after ORDER BY offset LIMIT :limit;

-- name: read_notifications like read_events
SELECT id AS number, NULL AS key, payload, created_at,
    iif(id <= (SELECT max(id) FROM _skein_entry_headers WHERE log = 'notifications'),
        (SELECT headers FROM _skein_entry_headers WHERE log = 'notifications' AND id = entry.id),
        NULL) AS headers
FROM _honker_notifications entry WHERE channel = :name AND id > :after ORDER BY id LIMIT :limit;

-- name: last_event(name: text) -> one int
SELECT max(offset) FROM _honker_stream WHERE topic = :name;

-- name: last_notification like last_event
SELECT max(id) FROM _honker_notifications WHERE channel = :name;

-- name: last_removed(log: text, name: text) -> one int
SELECT max(last) FROM _skein_removed_entries WHERE log = :log AND name = :name;
