-- Publishing notifications, and recording their removal. These functions are the counterparts of
-- those in events.sql, where they are explained.

-- Removes the oldest notifications that are older than `core::notification_age`.
CREATE OR REPLACE FUNCTION _skein_clean_up_notifications(now BIGINT, max_count BIGINT) RETURNS VOID
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
BEGIN
    IF _skein_may_clean_up('notifications') THEN
        DELETE FROM skein_notifications WHERE ctid = ANY (ARRAY(
            SELECT n.ctid FROM skein_notifications n
            WHERE n.created_at >= _skein_first_true_time(now) AND n.created_at < now - 7 * 86400
            ORDER BY n.created_at, n.id LIMIT max_count FOR UPDATE SKIP LOCKED));
    END IF;
END $$;

CREATE OR REPLACE FUNCTION _skein_publish_notifications(clock DOUBLE PRECISION, its_channel TEXT,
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
        hashtextextended(its_channel, 'skein_notifications'::regclass::oid::bigint));
    published_at := _skein_now(clock);
    ids := ARRAY(SELECT nextval('skein_notification_ids') FROM generate_subscripts(payloads, 1));
    INSERT INTO skein_notifications (channel, id, key, payload, headers, created_at)
    SELECT its_channel, e.*, published_at FROM unnest(ids, keys, payloads, all_headers) AS e;
    PERFORM _skein_wake('channel ' || its_channel);
    PERFORM _skein_clean_up_notifications(published_at, 32 * count(*))
    FROM unnest(ids) AS i (id) WHERE i.id % 16 = 0 HAVING count(*) > 0;
    RETURN QUERY SELECT i.number, i.id FROM unnest(ids) WITH ORDINALITY AS i (id, number);
END $$;

CREATE OR REPLACE FUNCTION _skein_note_removed_notifications() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    INSERT INTO skein_removed_notifications AS r
    SELECT g.channel, max(g.id) FROM gone g GROUP BY g.channel ORDER BY g.channel
    ON CONFLICT (channel) DO UPDATE SET last = greatest(r.last, EXCLUDED.last);
    RETURN NULL;
END $$;

CREATE OR REPLACE TRIGGER skein_notifications_removed AFTER DELETE ON skein_notifications
REFERENCING OLD TABLE AS gone
FOR EACH STATEMENT EXECUTE FUNCTION _skein_note_removed_notifications();
