-- Converts the modules of 0.3.

-- 0.3 has stored long names in their short forms, and has translated them for its callers.
DO $$
DECLARE
    long_name RECORD;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 5)
        OR to_regclass('skein_long_names') IS NULL
    THEN
        RETURN;
    END IF;
    FOR long_name IN SELECT abbreviation, octet_length(name) AS bytes FROM skein_long_names LOOP
        RAISE WARNING 'the upgrade has shortened a name of % bytes to ''%''',
            long_name.bytes, long_name.abbreviation USING ERRCODE = 'SK003';
    END LOOP;
END $$;

DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 18) THEN
        RETURN;
    END IF;
    DROP FUNCTION IF EXISTS skein_note_throughput CASCADE; -- with its triggers
    DROP TABLE IF EXISTS skein_throughput;
    DROP INDEX IF EXISTS skein_jobs_lapsed_limited;
    ALTER TABLE skein_jobs ADD lapses BIGINT NOT NULL DEFAULT 0, ADD released_at BIGINT,
        ADD release_number BIGINT, ADD origin_transport TEXT, ADD origin_group TEXT,
        ADD origin_priority BIGINT, ADD origin_routing_key TEXT, ADD origin_payload TEXT,
        ADD origin_headers TEXT, ADD due_at BIGINT, ADD hold_reason TEXT, ADD hold_subject TEXT,
        ADD hold_place BIGINT, ADD hold_attempt BIGINT,
        ADD is_in_workflow BOOLEAN NOT NULL DEFAULT false;
    ALTER TABLE skein_job_keys ADD taken_at BIGINT, ADD requested_at BIGINT;
    ALTER TABLE skein_job_limits ADD reserved_ids INT8RANGE, ADD max_holders BIGINT;
    ALTER TABLE IF EXISTS skein_slot_requests ADD arrivals BIGINT[],
        ADD has_new_settings BOOLEAN NOT NULL DEFAULT false, ADD instant DOUBLE PRECISION;
END $$;
