-- Converts the modules of 1.0.0-rc.2, which have the version 101.

-- Steps get an order, so the functions that store them get one more parameter. A paused queue can
-- name the rates that its keys once had, and a redrive the job that is in its way. Claims return
-- the keys of their jobs and messages. A job that loses its unique key is no longer changed.
DO $$
DECLARE
    prefix TEXT;
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version <= 101) THEN
        ALTER TABLE IF EXISTS skein_steps
            ADD follows BIGINT, ADD bypassed_attempt BIGINT, ADD reached_instead TEXT;
        DROP FUNCTION IF EXISTS _skein_save_steps, _skein_begin_wait, _skein_poll_wait,
            _skein_await_jobs, _skein_redrive, _skein_claim_jobs, _skein_claim_plain_jobs,
            _skein_pass_key;
        ALTER TABLE skein_paused_queues ADD IF NOT EXISTS former_key_rates TEXT;
    END IF;
    FOR prefix IN
        SELECT substr(name, 11) FROM skein_parts WHERE name ~ '^transport ' AND version <= 101
    LOOP
        EXECUTE format('DROP FUNCTION IF EXISTS %I', '_skein_' || prefix || 'claim');
    END LOOP;
END $$;
