-- The SQL interface for messages, which README.md describes. Each transport has functions of its own,
-- which these find by its prefix. A token is `<prefix>/<seq>/<locked_by>`.

CREATE OR REPLACE FUNCTION skein_checked_prefix(prefix TEXT) RETURNS TEXT LANGUAGE plpgsql AS $$
BEGIN
    IF to_regproc(quote_ident('skein_' || lower(prefix) || '_claim')) IS NULL THEN
        PERFORM skein_refuse('prefix', prefix,
            'that of a transport with tables, which `skein init` or `skein schema` makes,');
    END IF;
    RETURN lower(prefix);
END $$;

CREATE OR REPLACE FUNCTION skein_publish_message(group_id TEXT, payload TEXT, priority BIGINT = 0,
    routing_key TEXT = NULL, headers JSON = NULL, fair_turns BOOLEAN = false, prefix TEXT = 'harel',
    anchor REGCLASS = 'skein_parts')
RETURNS VOID LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    EXECUTE format('SELECT FROM skein_%s_publish($1, $2, $3, $4, $5, $6)', skein_checked_prefix(prefix))
    USING ARRAY[skein_checked_name('group_id', skein_required('group_id', group_id), max_bytes => 2684)],
        ARRAY[skein_escaped(skein_required('payload', payload))],
        ARRAY[skein_checked_number('priority', priority, 0, skein_top_class())],
        ARRAY[skein_checked_name('routing_key', routing_key)], ARRAY[skein_required('fair_turns', fair_turns)],
        ARRAY[skein_checked_headers(headers)];
END $$;

CREATE OR REPLACE FUNCTION skein_claim_messages(worker TEXT, max_count BIGINT = 1,
    visibility INTERVAL = '30 seconds', min_priority BIGINT = 0, routing_keys TEXT[] = NULL,
    prefix TEXT = 'harel', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (token TEXT, group_id TEXT, seq BIGINT, payload TEXT, headers TEXT,
    leased_until TIMESTAMPTZ)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    holders CONSTANT TEXT[] := ARRAY(
        SELECT skein_escaped(skein_required('worker', worker)) || '#' || gen_random_uuid()
        FROM generate_series(1, skein_checked_number('max_count', max_count, 1, 1000)));
BEGIN
    PERFORM skein_require_read_committed();
    RETURN QUERY EXECUTE format($query$
        SELECT concat_ws('/', %1$L, m.seq, $4[m.number]), skein_unescaped(m.group_id),
            m.seq, skein_unescaped(m.event), skein_unescaped(m.headers), to_timestamp(m.lease_end)
        FROM skein_%1$s_claim($1, $2, $3, NULL, $4, $5, '{}') AS m WHERE m.number > 0$query$,
        skein_checked_prefix(prefix))
    USING skein_checked_number('min_priority', min_priority, 0, skein_top_class()),
        CASE WHEN routing_keys IS NOT NULL THEN ARRAY(SELECT DISTINCT skein_escaped(key)
            FROM unnest(routing_keys) AS key WHERE key IS NOT NULL) END,
        coalesce(num_nulls(VARIADIC routing_keys) > 0, false), holders,
        array_fill(skein_checked_visibility(visibility), ARRAY[cardinality(holders)]);
END $$;

-- Applies a verb of `functions/transport/finish.sql`. Returns false if the token is stale.
CREATE OR REPLACE FUNCTION skein_finish_message(token TEXT, verb TEXT, seconds DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    parts CONSTANT TEXT[] := regexp_match(token, E'^(\\w+)/(-?[0-9]+)/(.+)$');
    has_acted BOOLEAN;
BEGIN
    IF parts IS NULL THEN
        PERFORM skein_refuse('token', token, 'one that skein_claim_messages has returned');
    END IF;
    EXECUTE format($query$
        SELECT count(*) > 0 FROM %1$s_transport_messages m, skein_%1$s_finish(NULL, ARRAY[$1],
            ARRAY[m.group_id], ARRAY[$2], ARRAY[$3], ARRAY[$4], '{}', '{}', '{}', '{}', '{}', '{}', '{}')
        WHERE m.seq = $1$query$, skein_checked_prefix(parts[1]))
    INTO has_acted USING parts[2]::bigint, parts[3], verb, seconds;
    RETURN has_acted;
END $$;

CREATE OR REPLACE FUNCTION skein_ack_message(token TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, 'ack', NULL);
END $$;

CREATE OR REPLACE FUNCTION skein_nack_message(token TEXT, delay INTERVAL = NULL,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, CASE WHEN delay > '0' THEN 'park' ELSE 'release' END,
        skein_checked_length('delay', delay, false));
END $$;

CREATE OR REPLACE FUNCTION skein_extend_message(token TEXT, visibility INTERVAL = '30 seconds',
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, 'extend', skein_checked_visibility(visibility));
END $$;
