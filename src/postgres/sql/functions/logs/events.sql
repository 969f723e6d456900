-- Publishing and pruning the events of a topic, and the offsets of its consumers.

-- Appends events and returns their ids. The topic stays locked until the commit, so its events are
-- committed in the order of their ids, and a reader never passes an id that appears later.
CREATE OR REPLACE FUNCTION _skein_publish_events(clock DOUBLE PRECISION, its_topic TEXT,
    keys TEXT[], payloads TEXT[], all_headers TEXT[], anchor REGCLASS = 'skein_parts')
RETURNS TABLE (number BIGINT, id BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    ids BIGINT[];
    published_at BIGINT;
BEGIN
    PERFORM _skein_need_new_numbers();
    PERFORM pg_advisory_xact_lock(
        hashtextextended(its_topic, 'skein_events'::regclass::oid::bigint));
    published_at := _skein_now(clock);
    ids := ARRAY(SELECT nextval('skein_event_ids') FROM generate_subscripts(payloads, 1));
    INSERT INTO skein_events (topic, id, key, payload, headers, created_at)
    SELECT its_topic, e.*, published_at FROM unnest(ids, keys, payloads, all_headers) AS e;
    PERFORM _skein_wake('stream ' || its_topic);
    RETURN QUERY SELECT i.number, i.id FROM unnest(ids) WITH ORDINALITY AS i (id, number);
END $$;

-- Records the highest removed id of each topic, whichever program deletes the events.
CREATE OR REPLACE FUNCTION _skein_note_removed_events() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    INSERT INTO skein_removed_events AS r
    SELECT g.topic, max(g.id) FROM gone g GROUP BY g.topic ORDER BY g.topic
    ON CONFLICT (topic) DO UPDATE SET last = greatest(r.last, EXCLUDED.last);
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER skein_events_removed AFTER DELETE ON skein_events
REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION _skein_note_removed_events();

-- Finds where a consumer starts: after `start`, else after its saved offset if `saved_counts`, else
-- before the first event if `is_first`, else after the last. A new consumer is registered under the
-- lock that pruning takes, so that pruning cannot remove events that it has yet to read.
CREATE OR REPLACE FUNCTION _skein_enter_consumer(its_topic TEXT, its_name TEXT, start BIGINT,
    saved_counts BOOLEAN, is_first BOOLEAN, OUT read BIGINT, OUT removed BIGINT, OUT saved BIGINT)
LANGUAGE plpgsql AS $$
BEGIN
    SELECT c.saved INTO saved FROM skein_consumers c
    WHERE c.topic = its_topic AND c.name = its_name;
    IF NOT FOUND THEN
        PERFORM pg_advisory_xact_lock(
            hashtextextended(its_topic, 'skein_consumers'::regclass::oid::bigint));
        SELECT c.saved INTO saved FROM skein_consumers c
        WHERE c.topic = its_topic AND c.name = its_name;
    END IF;
    removed := 0;
    read := coalesce(start, CASE WHEN saved_counts THEN saved END);
    IF read IS NULL THEN
        SELECT coalesce(CASE WHEN is_first THEN
                (SELECT min(e.id) - 1 FROM skein_events e WHERE e.topic = its_topic) END,
            greatest((SELECT max(e.id) FROM skein_events e WHERE e.topic = its_topic), r.last)),
            r.last
        INTO read, removed
        FROM (SELECT coalesce(max(last), 0) AS last FROM skein_removed_events
            WHERE topic = its_topic) AS r;
    END IF;
    IF saved IS NULL THEN
        saved := read;
        INSERT INTO skein_consumers VALUES (its_topic, its_name, saved) ON CONFLICT DO NOTHING;
    END IF;
END $$;

-- Moves saved offsets forward. Returns the array index of each one that has moved.
CREATE OR REPLACE FUNCTION _skein_save_offsets(topics TEXT[], names TEXT[], offsets BIGINT[])
RETURNS SETOF BIGINT LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    request RECORD;
    locked_row TID;
BEGIN
    FOR request IN SELECT * FROM unnest(topics, names, offsets) WITH ORDINALITY
        AS r (topic, name, saved, number) ORDER BY r.topic, r.name, r.number
    LOOP
        -- An upsert alone would read all dead versions of the row; see `_skein_find_watermark`.
        SELECT c.ctid INTO locked_row FROM skein_consumers c
        WHERE c.topic = request.topic AND c.name BETWEEN request.name AND request.name
        ORDER BY c.name DESC LIMIT 1 FOR NO KEY UPDATE;
        IF FOUND THEN
            UPDATE skein_consumers c SET saved = request.saved
            WHERE c.ctid = locked_row AND request.saved > c.saved;
        ELSE
            INSERT INTO skein_consumers AS c VALUES (request.topic, request.name, request.saved)
            ON CONFLICT (topic, name) DO UPDATE SET saved = EXCLUDED.saved
            WHERE EXCLUDED.saved > c.saved;
        END IF;
        IF FOUND THEN
            RETURN NEXT request.number;
        END IF;
    END LOOP;
END $$;

-- Locks a saved offset, moves it forward, and returns what it was; NULL if there is none.
CREATE OR REPLACE FUNCTION _skein_exchange_offset(its_topic TEXT, its_name TEXT, new_offset BIGINT)
RETURNS BIGINT LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    locked_row TID;
    old_offset BIGINT;
BEGIN
    SELECT c.ctid, c.saved INTO locked_row, old_offset FROM skein_consumers c
    WHERE c.topic = its_topic AND c.name BETWEEN its_name AND its_name
    ORDER BY c.name DESC LIMIT 1 FOR NO KEY UPDATE;
    UPDATE skein_consumers c SET saved = new_offset
    WHERE c.ctid = locked_row AND new_offset > c.saved;
    RETURN old_offset;
END $$;

-- The id up to which the slice of events after `since` was created before `created_before`, or
-- NULL. An event that is dated in the future, or before the clock was set, is as old as the next
-- one whose time is true. Any number of such events may follow the slice, so of the later ones this
-- checks only those at doubling distances, and the last.
CREATE OR REPLACE FUNCTION _skein_last_older_event(its_topic TEXT, since BIGINT,
    created_before BIGINT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    first_true_time CONSTANT BIGINT := _skein_first_true_time(now);
    event RECORD;
    last_older BIGINT;
    last_read BIGINT;
BEGIN
    FOR event IN SELECT e.id, e.created_at FROM skein_events e
        WHERE e.topic = its_topic AND e.id > since ORDER BY e.id LIMIT _skein_slice_size()
    LOOP
        last_read := event.id;
        CONTINUE WHEN event.created_at NOT BETWEEN first_true_time AND now
            + _skein_max_clock_skew();
        IF event.created_at >= created_before THEN
            RETURN last_older;
        END IF;
        last_older := event.id;
    END LOOP;
    IF last_read IS DISTINCT FROM last_older AND EXISTS (
        SELECT FROM generate_series(0, 60) AS doublings, coalesce(
            (SELECT e.created_at FROM skein_events e
                WHERE e.topic = its_topic AND e.id >= last_read + (1::bigint << doublings)
                ORDER BY e.id LIMIT 1),
            (SELECT e.created_at FROM skein_events e WHERE e.topic = its_topic
                ORDER BY e.id DESC LIMIT 1)) AS sample
        WHERE sample >= first_true_time AND sample < created_before)
    THEN
        RETURN last_read;
    END IF;
    RETURN last_older;
END $$;

-- Removes one slice of the events after `since`, and stops at the first that must be kept. An event
-- may go if its id is at most `through`, if it was created before `created_before`, or, with
-- `or_passed_by_all`, if all consumers have passed it.
CREATE OR REPLACE FUNCTION _skein_prune_events(its_topic TEXT, since BIGINT, through BIGINT,
    created_before BIGINT, or_passed_by_all BOOLEAN, clock DOUBLE PRECISION = NULL,
    OUT removed BIGINT, OUT last BIGINT)
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock(
        hashtextextended(its_topic, 'skein_consumers'::regclass::oid::bigint));
    IF or_passed_by_all THEN
        SELECT greatest(through, min(c.saved)) INTO through FROM skein_consumers c
        WHERE c.topic = its_topic;
    END IF;
    IF created_before IS NOT NULL THEN
        through := greatest(through, _skein_last_older_event(its_topic,
            greatest(since, through), created_before, _skein_now(clock)));
    END IF;
    WITH slice AS MATERIALIZED (
        SELECT e.ctid AS tid FROM skein_events e
        WHERE e.topic = its_topic AND e.id > since AND e.id <= through
        ORDER BY e.id LIMIT _skein_slice_size()
    ), deleted AS (
        DELETE FROM skein_events e USING slice s
        WHERE e.ctid = s.tid
        RETURNING e.id
    )
    SELECT count(*), max(d.id) INTO removed, last FROM deleted d;
END $$;
