-- Converts the modules of 1.0.0-rc.3, which have the version 102.

-- Every claim counts the attempts of a message, and returns its time of publishing. A nack stores
-- its error, which reports no longer carry. A publish returns the numbers of its messages.
DO $$
DECLARE
    prefix TEXT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE version > 102) THEN
        DROP FUNCTION IF EXISTS _skein_report_worker, _skein_finish_message;
        -- The job of a schedule gets its occurrence.
        DROP FUNCTION IF EXISTS _skein_enqueue_scheduled, _skein_enqueue_if_room,
            _skein_fire_schedule;
        -- Signals share calls.
        DROP FUNCTION IF EXISTS _skein_announce_signal;
        -- A queue can have notices of its deaths.
        DROP FUNCTION IF EXISTS _skein_set_queue_settings, skein_settings;
        ALTER TABLE IF EXISTS skein_queue_settings ADD on_death TEXT;
        ALTER TABLE IF EXISTS skein_jobs ADD is_notice BOOLEAN NOT NULL DEFAULT false;
    END IF;
    FOR prefix IN
        SELECT substr(name, 11) FROM skein_parts WHERE name ~ '^transport ' AND version <= 102
    LOOP
        EXECUTE format('DROP FUNCTION IF EXISTS %I, %I, %I', '_skein_' || prefix || 'claim',
            '_skein_' || prefix || 'finish', '_skein_' || prefix || 'publish');
    END LOOP;
END $$;
