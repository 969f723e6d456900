-- The SQL interface for streams and notifications.

CREATE OR REPLACE FUNCTION skein_publish_event(topic TEXT, payload ANYCOMPATIBLE, key TEXT = NULL,
    headers ANYCOMPATIBLE = NULL, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT e.id FROM _skein_publish_events(NULL,
        _skein_required_name('topic', topic), ARRAY[_skein_escaped(key)],
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        ARRAY[_skein_stored_headers(_skein_parsed_json('headers', headers::text))]) AS e);
END $$;

COMMENT ON FUNCTION skein_publish_event(TEXT, ANYCOMPATIBLE, TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: appends an event to a stream, and returns its offset.';

CREATE OR REPLACE FUNCTION skein_read_events(topic TEXT, after BIGINT = 0, max_count BIGINT = 100,
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (event_offset BIGINT, key TEXT, payload TEXT, headers TEXT, published_at BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_topic CONSTANT TEXT := _skein_required_name('topic', topic);
BEGIN
    PERFORM _skein_required('after', after), _skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT e.id, _skein_unescaped(e.key), _skein_unescaped(e.payload), _skein_unescaped(e.headers),
        e.created_at
    FROM skein_events e
    WHERE e.topic = stored_topic AND e.id > after ORDER BY e.id LIMIT max_count;
END $$;

COMMENT ON FUNCTION skein_read_events(TEXT, BIGINT, BIGINT, REGCLASS) IS
    'Public: returns the events of a stream after an offset, in order.';

CREATE OR REPLACE FUNCTION skein_open_consumer(topic TEXT, consumer TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_enter_consumer(_skein_required_name('topic', topic),
        _skein_required_name('consumer', consumer),
        start => NULL, saved_counts => true, is_first => true)).read;
END $$;

COMMENT ON FUNCTION skein_open_consumer(TEXT, TEXT, REGCLASS) IS
    'Public: registers a consumer, and returns the offset to read after.';

CREATE OR REPLACE FUNCTION skein_save_offset(topic TEXT, consumer TEXT, event_offset BIGINT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN EXISTS (SELECT FROM _skein_save_offsets(
        ARRAY[_skein_required_name('topic', topic)],
        ARRAY[_skein_required_name('consumer', consumer)],
        ARRAY[_skein_checked_number('event_offset', event_offset, 0)]));
END $$;

COMMENT ON FUNCTION skein_save_offset(TEXT, TEXT, BIGINT, REGCLASS) IS
    'Public: moves the offset of a consumer forward.';

CREATE OR REPLACE FUNCTION skein_notify(channel TEXT, payload ANYCOMPATIBLE,
    headers ANYCOMPATIBLE = NULL, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT n.id FROM _skein_publish_notifications(NULL,
        _skein_required_name('channel', channel), '{}',
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        ARRAY[_skein_stored_headers(_skein_parsed_json('headers', headers::text))]) AS n);
END $$;

COMMENT ON FUNCTION skein_notify(TEXT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: sends a notification, and returns its id.';

CREATE OR REPLACE FUNCTION skein_last_notification(channel TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := _skein_required_name('channel', channel);
BEGIN
    RETURN (SELECT coalesce(max(n.id), 0) FROM skein_notifications n
        WHERE n.channel = stored_channel);
END $$;

COMMENT ON FUNCTION skein_last_notification(TEXT, REGCLASS) IS
    'Public: returns the id after which a new listener reads.';

CREATE OR REPLACE FUNCTION skein_read_notifications(channel TEXT, after BIGINT,
    max_count BIGINT = 100, anchor REGCLASS = 'skein_parts')
RETURNS TABLE (id BIGINT, payload TEXT, headers TEXT, published_at BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := _skein_required_name('channel', channel);
BEGIN
    PERFORM _skein_required('after', after), _skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT n.id, _skein_unescaped(n.payload), _skein_unescaped(n.headers), n.created_at
    FROM skein_notifications n
    WHERE n.channel = stored_channel AND n.id > after ORDER BY n.id LIMIT max_count;
END $$;

COMMENT ON FUNCTION skein_read_notifications(TEXT, BIGINT, BIGINT, REGCLASS) IS
    'Public: returns the notifications of a channel after an id, in order.';
