-- Notifications: the shared table, an index for pruning by age, and the highest number removed from
-- each channel. All channels share one sequence, so only that number tells a listener that it has
-- missed notifications.

CREATE TABLE IF NOT EXISTS _honker_notifications (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    channel TEXT NOT NULL,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);

CREATE INDEX IF NOT EXISTS _honker_notifications_recent
ON _honker_notifications (channel, id);

CREATE INDEX IF NOT EXISTS _skein_notifications_by_time
ON _honker_notifications (created_at);

CREATE TABLE IF NOT EXISTS _skein_removed_notifications (
    name TEXT PRIMARY KEY,
    last INTEGER NOT NULL
) WITHOUT ROWID;

-- A trigger inherits the conflict clause (OR IGNORE, OR REPLACE) of the statement that fired it, so
-- these triggers use two statements instead of an upsert.
CREATE TRIGGER IF NOT EXISTS _skein_notification_deleted
AFTER DELETE ON _honker_notifications
BEGIN
    INSERT INTO _skein_removed_notifications (name, last) SELECT OLD.channel, OLD.id
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_notifications WHERE name = OLD.channel);
    UPDATE _skein_removed_notifications SET last = OLD.id
    WHERE name = OLD.channel AND last < OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_notification_moved
AFTER UPDATE OF channel, id ON _honker_notifications
WHEN OLD.channel IS NOT NEW.channel OR OLD.id IS NOT NEW.id
BEGIN
    INSERT INTO _skein_removed_notifications (name, last) SELECT OLD.channel, OLD.id
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_notifications WHERE name = OLD.channel);
    UPDATE _skein_removed_notifications SET last = OLD.id
    WHERE name = OLD.channel AND last < OLD.id;
END;
