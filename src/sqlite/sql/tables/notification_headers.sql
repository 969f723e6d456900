-- The headers of notifications. They have their own table because other programs use the table of
-- notifications. The trigger removes them with the notification, whichever program deletes it.

CREATE TABLE IF NOT EXISTS _skein_notification_headers (
    id INTEGER PRIMARY KEY,
    headers TEXT NOT NULL
);

CREATE TRIGGER IF NOT EXISTS _skein_forget_notification_headers
AFTER DELETE ON _honker_notifications
BEGIN
    DELETE FROM _skein_notification_headers WHERE id = OLD.id;
END;

-- Removes the headers of notifications that were deleted while the trigger was missing.
DELETE FROM _skein_notification_headers WHERE id NOT IN (SELECT id FROM _honker_notifications);
