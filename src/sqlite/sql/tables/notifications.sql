-- Notifications: the shared table, an index for pruning by age, and the triggers that maintain the
-- tables of logs.sql.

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

CREATE TRIGGER IF NOT EXISTS _skein_notification_deleted
AFTER DELETE ON _honker_notifications
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last)
    VALUES ('notifications', OLD.channel, OLD.id)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);

    DELETE FROM _skein_entry_headers WHERE log = 'notifications' AND id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_notification_moved
AFTER UPDATE OF channel, id ON _honker_notifications
WHEN OLD.channel IS NOT NEW.channel OR OLD.id IS NOT NEW.id
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last)
    VALUES ('notifications', OLD.channel, OLD.id)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);
END;

-- Removes the headers of notifications that were deleted while the trigger was missing.
DELETE FROM _skein_entry_headers
WHERE log = 'notifications' AND id NOT IN (SELECT id FROM _honker_notifications);
