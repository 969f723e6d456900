-- compatible: programs of the previous version call only internal functions, which stay.
--
-- These functions of the SQL interface have other parameters or results.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 8) THEN
        DROP FUNCTION IF EXISTS skein_claim_messages, skein_extend_message, skein_nack_message,
            skein_publish_message;
    END IF;
END $$;
