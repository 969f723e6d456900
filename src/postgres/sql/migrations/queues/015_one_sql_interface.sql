-- compatible: programs of the previous version call only internal functions, which stay.
--
-- These functions of the SQL interface have other parameters or results.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 15) THEN
        DROP FUNCTION IF EXISTS skein_ack, skein_claim, skein_heartbeat, skein_retry,
            skein_enqueue(TEXT, JSON, BIGINT, INTERVAL, TIMESTAMPTZ, BIGINT, INTERVAL, JSON, TEXT, BOOLEAN,
                INTERVAL, TEXT, TEXT, BIGINT, INTERVAL, REGCLASS),
            skein_checked_length, skein_checked_visibility;
    END IF;
END $$;
