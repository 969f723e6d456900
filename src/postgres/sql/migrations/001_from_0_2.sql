-- Converts the modules of 0.2. Until 0.4, a program upgraded only the modules that it used, so each
-- part asks for the version of its own module.

-- Names may have 1,000 bytes. Groups keep theirs, because other programs know them.
DO $$
DECLARE
    place RECORD;
    long_name TEXT;
    short_name TEXT;
    shortened TEXT[] := '{}';
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE version < 100)
        OR EXISTS (SELECT FROM skein_parts WHERE name = 'common')
    THEN
        RETURN;
    END IF;
    FOR place IN
        SELECT c.oid::regclass AS relation, a.attname
        FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
        WHERE c.relnamespace = quote_ident(current_schema())::regnamespace
            AND (c.relname IN ('skein_jobs', 'skein_job_keys', 'skein_job_limits', 'skein_sweeps',
                    'skein_paused_queues', 'skein_locks', 'skein_rate_windows',
                    'skein_paced_limits', 'skein_schedules', 'skein_events', 'skein_consumers',
                    'skein_removed_events', 'skein_notifications', 'skein_removed_notifications')
                OR 'transport ' || substring(c.relname FROM '^(.+_)transport_(?:groups|messages)$')
                    IN (SELECT name FROM skein_parts))
            AND (a.attname IN ('name', 'queue', 'topic', 'channel', 'unique_key', 'limit_key',
                    'routing_key')
                OR a.attname = 'key' AND c.relname NOT IN ('skein_events', 'skein_notifications'))
    LOOP
        FOR long_name IN EXECUTE format(
            'SELECT DISTINCT %2$I FROM %1$s WHERE octet_length(%2$I) > 1000',
            place.relation, place.attname)
        LOOP
            short_name := left(long_name, 200) || '...sha256:'
                || encode(sha256(convert_to(long_name, 'UTF8')), 'hex');
            EXECUTE format('UPDATE %1$s SET %2$I = $1 WHERE %2$I = $2',
                place.relation, place.attname) USING short_name, long_name;
            CONTINUE WHEN short_name = ANY (shortened);
            shortened := shortened || short_name;
            RAISE WARNING 'the upgrade has shortened a name of % bytes to ''%''',
                octet_length(long_name), short_name USING ERRCODE = 'SK003';
        END LOOP;
    END LOOP;
END $$;

-- What the modules share becomes a module of its own.
DO $$
DECLARE
    owner CONSTANT REGROLE := (SELECT relowner FROM pg_class WHERE oid = 'skein_parts'::regclass);
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE version < 100)
        OR EXISTS (SELECT FROM skein_parts WHERE name = 'common')
    THEN
        RETURN;
    END IF;
    ALTER TABLE skein_parts ADD IF NOT EXISTS min_version BIGINT;
    INSERT INTO skein_parts VALUES ('common', 0, 0);
    ALTER TABLE skein_home ADD table_oid OID NOT NULL DEFAULT 0,
        ADD started_at TIMESTAMPTZ NOT NULL DEFAULT '-infinity',
        ADD id UUID NOT NULL DEFAULT gen_random_uuid(), ADD skipped_job_ids INT8RANGE,
        ADD PRIMARY KEY (started_at, id);
    UPDATE skein_home SET table_oid = tableoid;
    ALTER TABLE IF EXISTS skein_transfer REPLICA IDENTITY FULL;

    -- Before PostgreSQL 17, a multirange does not follow its range to another owner.
    CREATE TYPE skein_range AS RANGE (subtype = BIGINT[], multirange_type_name = skein_ranges);
    EXECUTE format('ALTER TYPE skein_range OWNER TO %s', owner);
    IF (SELECT typowner FROM pg_type WHERE oid = to_regtype('skein_ranges')) <> owner THEN
        EXECUTE format('ALTER TYPE skein_ranges OWNER TO %s', owner);
    END IF;

    -- New functions get the owner and the callers of this one, which must therefore count as old.
    CREATE FUNCTION skein_min_bigint() RETURNS BIGINT
    LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT (-9223372036854775807 - 1)';
    EXECUTE format('ALTER FUNCTION skein_min_bigint OWNER TO %s', owner);
    PERFORM set_config('skein.old_objects', (current_setting('skein.old_objects')::oid[]
        || 'skein_min_bigint'::regproc::oid)::text, true);
END $$;

DO $$
DECLARE
    short_lived REGCLASS[] := '{}';
    target REGCLASS;
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 10) THEN
        ALTER TABLE skein_job_limits
            ADD first BIGINT[] NOT NULL DEFAULT '{-9223372036854775808,-9223372036854775808,0}';
        -- These have numbers where their successors have named constants.
        DROP INDEX IF EXISTS skein_jobs_scheduled, skein_jobs_claimed, skein_jobs_expiring,
            skein_jobs_unique, skein_jobs_ended, skein_jobs_kept;
        short_lived := '{skein_jobs,skein_job_keys,skein_job_limits,skein_job_results}';
    END IF;
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'logs' AND version < 6) THEN
        short_lived := short_lived || '{skein_events,skein_notifications}';
    END IF;
    -- What the owner has chosen stays.
    FOR target IN SELECT oid FROM pg_class
        WHERE oid = ANY (short_lived::oid[]) AND coalesce(reloptions::text, '') NOT LIKE '%vacuum%'
    LOOP
        EXECUTE format(
            'ALTER TABLE %s SET (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off)',
            target);
    END LOOP;
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 100) THEN
        DROP TABLE IF EXISTS skein_marks;
    END IF;
END $$;
