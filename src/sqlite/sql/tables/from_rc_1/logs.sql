-- Converts what 1.0.0-rc.1 has added to streams and notifications; see main.sql.

INSERT INTO _skein_removed_entries (log, name, last)
SELECT 'events', name, last FROM _skein_removed_events;

INSERT INTO _skein_removed_entries (log, name, last)
SELECT 'notifications', name, last FROM _skein_removed_notifications;

INSERT INTO _skein_entry_headers (log, id, headers)
SELECT 'events', id, headers FROM _skein_event_headers;

INSERT INTO _skein_entry_headers (log, id, headers)
SELECT 'notifications', id, headers FROM _skein_notification_headers;

DROP TRIGGER IF EXISTS _skein_forget_event_headers;

DROP TRIGGER IF EXISTS _skein_forget_notification_headers;

DROP TABLE IF EXISTS _skein_removed_events;

DROP TABLE IF EXISTS _skein_removed_notifications;

DROP TABLE IF EXISTS _skein_event_headers;

DROP TABLE IF EXISTS _skein_notification_headers;

DELETE FROM _skein_meta WHERE name IN ('event_headers', 'notification_headers');
