-- The SQL interface for waiting, which examples/reference/sql.md describes.
-- common/wake.sql does the work.

-- Returns for how many seconds the caller may sleep, unless its connection gets a notification.
CREATE OR REPLACE FUNCTION skein_listen(kind TEXT, name TEXT, anchor REGCLASS = 'skein_parts')
RETURNS DOUBLE PRECISION LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_checked_name('name', _skein_required('name', name));
    source CONSTANT TEXT := CASE
        WHEN kind IN ('queue', 'stream', 'channel') THEN kind || ' ' || stored_name
        WHEN kind = 'outcomes' THEN 'jobs of ' || stored_name
        WHEN kind = 'transport' THEN 'transport ' || lower(stored_name) || '_' END;
    isolation CONSTANT TEXT := current_setting('transaction_isolation');
BEGIN
    IF source IS NULL THEN
        PERFORM _skein_refuse('kind', kind, 'queue, outcomes, transport, stream or channel');
    ELSIF isolation <> 'read committed' THEN
        PERFORM _skein_refuse('transaction_isolation', isolation, 'read committed');
    END IF;
    RETURN (SELECT CASE WHEN w.is_new OR w.sources IS NOT NULL THEN 0
        ELSE coalesce(w.pause, _skein_poll_interval()) END
        FROM _skein_watch_wakes(source) AS w);
END $$;

COMMENT ON FUNCTION skein_listen(TEXT, TEXT, REGCLASS) IS
    'Public: begins a wait, and returns the seconds to sleep unless a notification comes.';

-- Spares writers the notifications while the caller works. Its next `skein_listen` finds what they
-- did.
CREATE OR REPLACE FUNCTION skein_end_wait(anchor REGCLASS = 'skein_parts')
RETURNS VOID LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM _skein_set_asleep(channel, false) FROM jsonb_object_keys(_skein_watches()) AS channel;
END $$;

COMMENT ON FUNCTION skein_end_wait(REGCLASS) IS
    'Public: ends the waits that skein_listen has begun.';
