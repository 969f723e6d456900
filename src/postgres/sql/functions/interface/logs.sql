-- The SQL interface for streams and notifications.

CREATE OR REPLACE FUNCTION skein_publish_event(topic TEXT, payload ANYCOMPATIBLE, key TEXT = NULL,
    headers ANYCOMPATIBLE = NULL, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT e.id FROM skein_publish_events(NULL,
        skein_required_name('topic', topic), ARRAY[skein_escaped(key)],
        ARRAY[skein_checked_payload('payload', skein_required('payload', payload::text))],
        ARRAY[skein_stored_headers(skein_parsed_json('headers', headers::text))]) AS e);
END $$;

CREATE OR REPLACE FUNCTION skein_read_events(topic TEXT, after BIGINT = 0, max_count BIGINT = 100,
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (event_offset BIGINT, key TEXT, payload TEXT, headers TEXT, published_at BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_topic CONSTANT TEXT := skein_required_name('topic', topic);
BEGIN
    PERFORM skein_required('after', after), skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT e.id, skein_unescaped(e.key), skein_unescaped(e.payload), skein_unescaped(e.headers),
        e.created_at
    FROM skein_events e
    WHERE e.topic = stored_topic AND e.id > after ORDER BY e.id LIMIT max_count;
END $$;

CREATE OR REPLACE FUNCTION skein_open_consumer(topic TEXT, consumer TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_enter_consumer(skein_required_name('topic', topic),
        skein_required_name('consumer', consumer),
        start => NULL, saved_counts => true, is_first => true)).read;
END $$;

CREATE OR REPLACE FUNCTION skein_save_offset(topic TEXT, consumer TEXT, event_offset BIGINT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN EXISTS (SELECT FROM skein_save_offsets(
        ARRAY[skein_required_name('topic', topic)],
        ARRAY[skein_required_name('consumer', consumer)],
        ARRAY[skein_checked_number('event_offset', event_offset, 0)]));
END $$;

CREATE OR REPLACE FUNCTION skein_notify(channel TEXT, payload ANYCOMPATIBLE, headers ANYCOMPATIBLE = NULL,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT n.id FROM skein_publish_notifications(NULL,
        skein_required_name('channel', channel), '{}',
        ARRAY[skein_checked_payload('payload', skein_required('payload', payload::text))],
        ARRAY[skein_stored_headers(skein_parsed_json('headers', headers::text))]) AS n);
END $$;

CREATE OR REPLACE FUNCTION skein_last_notification(channel TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := skein_required_name('channel', channel);
BEGIN
    RETURN (SELECT coalesce(max(n.id), 0) FROM skein_notifications n WHERE n.channel = stored_channel);
END $$;

CREATE OR REPLACE FUNCTION skein_read_notifications(channel TEXT, after BIGINT, max_count BIGINT = 100,
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, payload TEXT, headers TEXT, published_at BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := skein_required_name('channel', channel);
BEGIN
    PERFORM skein_required('after', after), skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT n.id, skein_unescaped(n.payload), skein_unescaped(n.headers), n.created_at
    FROM skein_notifications n
    WHERE n.channel = stored_channel AND n.id > after ORDER BY n.id LIMIT max_count;
END $$;
