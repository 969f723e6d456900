-- The upgrade from 1.0.0-rc.2, whose modules have the version 101. It runs after from_rc_1.sql, and
-- has no effect on a schema that is empty or current.

-- Steps get an order. The functions that store them get one more parameter.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version <= 101) THEN
        ALTER TABLE skein_steps
            ADD follows BIGINT, ADD bypassed_attempt BIGINT, ADD reached_instead TEXT;
        DROP FUNCTION IF EXISTS _skein_save_steps, _skein_begin_wait, _skein_poll_wait,
            _skein_await_jobs;
    END IF;
END $$;
