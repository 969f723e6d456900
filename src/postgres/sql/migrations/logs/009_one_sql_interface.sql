-- compatible: programs of the previous version call only internal functions, which stay.
--
-- These functions of the SQL interface have other parameters or results.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'logs' AND version < 9) THEN
        DROP FUNCTION IF EXISTS skein_notify, skein_publish_event, skein_read_events, skein_read_notifications;
    END IF;
END $$;
