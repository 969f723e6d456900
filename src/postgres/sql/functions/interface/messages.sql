-- The SQL interface for messages. Each transport has functions of its own,
-- which these find by its prefix. A token is `<prefix>/<seq>/<locked_by>`.

CREATE OR REPLACE FUNCTION _skein_checked_prefix(prefix TEXT) RETURNS TEXT LANGUAGE plpgsql AS $$
BEGIN
    -- The prefix becomes a part of SQL statements, and `to_regproc` ignores the end of a long name.
    IF prefix COLLATE "C" !~ '^[A-Za-z0-9_]{1,30}$'
        OR to_regproc(quote_ident('_skein_' || lower(prefix) || '_claim')) IS NULL
    THEN
        PERFORM _skein_refuse('prefix', prefix,
            'that of a transport with tables, which `skein init` or `skein schema` makes,');
    END IF;
    RETURN lower(prefix);
END $$;

CREATE OR REPLACE FUNCTION _skein_prefix_option(options JSONB) RETURNS TEXT LANGUAGE sql AS $$
    SELECT _skein_checked_prefix(coalesce(_skein_option(options, 'prefix', 'string'), 'harel'))
$$;

CREATE OR REPLACE FUNCTION _skein_lease_option(options JSONB) RETURNS DOUBLE PRECISION
LANGUAGE sql AS $$
    SELECT coalesce(_skein_seconds_option(options, 'visibility_s', 'zero or more'), 30)
$$;

CREATE OR REPLACE FUNCTION skein_publish_message(group_id TEXT, payload TEXT,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text,
        '{priority,routing_key,fair_turns,headers,unique_key,unique_period_s,prefix}');
    unique_key CONSTANT TEXT := _skein_name_option(given, 'unique_key');
    is_new BOOLEAN;
BEGIN
    PERFORM _skein_require_with(given, 'unique_key', '{unique_period_s}');
    EXECUTE format(CASE WHEN unique_key IS NULL
            THEN 'SELECT is_new FROM _skein_%s_publish(NULL, $1, $2, $3, $4, $5, $6)'
            ELSE 'SELECT is_new FROM _skein_%s_publish_once(NULL, $1, $2, $3, $4, $5, $6, $7, $8)'
        END, _skein_prefix_option(given))
    INTO is_new
    USING ARRAY[_skein_checked_name('group_id', _skein_required('group_id', group_id),
        max_bytes => 2684)],
        ARRAY[_skein_escaped(_skein_required('payload', payload))],
        ARRAY[coalesce(_skein_number_option(given, 'priority', 0, _skein_top_class()), 0)],
        ARRAY[_skein_name_option(given, 'routing_key')],
        ARRAY[_skein_flag_option(given, 'fair_turns')],
        ARRAY[_skein_stored_headers(given -> 'headers')], ARRAY[unique_key],
        ARRAY[coalesce(_skein_seconds_option(given, 'unique_period_s', 'more than zero'), 86400)];
    RETURN is_new;
END $$;

COMMENT ON FUNCTION skein_publish_message(TEXT, TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: appends a message to an ordered group; false if its unique key is taken.';

-- Claims the first messages of `group_count` groups. With a `batch_size`, their batches follow.
CREATE OR REPLACE FUNCTION _skein_claim_groups(worker TEXT, group_count BIGINT, batch_size BIGINT,
    options TEXT)
RETURNS TABLE (token TEXT, group_id TEXT, seq BIGINT, payload TEXT, headers TEXT)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options,
        '{visibility_s,min_priority,routing_keys,or_without_key,prefix}');
    routing_keys CONSTANT TEXT[] := _skein_array_option(given, 'routing_keys', 'string');
    holders CONSTANT TEXT[] := ARRAY(
        SELECT _skein_escaped(_skein_required('worker', worker)) || '#' || gen_random_uuid()
        FROM generate_series(1, group_count));
    pause DOUBLE PRECISION;
    own_token TEXT;
BEGIN
    PERFORM _skein_require_read_committed();
    FOR pause, own_token, group_id, seq, payload, headers IN EXECUTE format($query$
            SELECT m.pause, concat_ws('/', %1$L, m.seq, $4[m.number]), _skein_unescaped(m.group_id),
                m.seq, _skein_unescaped(m.event), _skein_unescaped(m.headers)
            FROM _skein_%1$s_%2$s($1, $2, $3, NULL, $4, $5, %3$s) AS m$query$,
                _skein_prefix_option(given),
                CASE WHEN batch_size IS NULL THEN 'claim' ELSE 'claim_batches' END,
                CASE WHEN batch_size IS NULL THEN '0' ELSE 'ARRAY[$6]' END)
        USING coalesce(_skein_number_option(given, 'min_priority', 0, _skein_top_class()), 0),
            CASE WHEN routing_keys IS NOT NULL
                THEN ARRAY(SELECT DISTINCT _skein_escaped(unnest(routing_keys))) END,
            _skein_flag_option(given, 'or_without_key'), holders,
            array_fill(_skein_lease_option(given), ARRAY[cardinality(holders)]), batch_size
    LOOP
        CONTINUE WHEN seq IS NULL;
        -- A batch has the token of its first message.
        token := CASE WHEN batch_size IS NULL THEN own_token ELSE coalesce(token, own_token) END;
        RETURN NEXT;
    END LOOP;
    PERFORM _skein_note_next_claim(CASE WHEN seq IS NULL THEN pause ELSE 0 END);
END $$;

CREATE OR REPLACE FUNCTION skein_claim_messages(worker TEXT, max_count BIGINT = 1,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (token TEXT, group_id TEXT, seq BIGINT, payload TEXT, headers TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN QUERY SELECT * FROM _skein_claim_groups(worker,
        _skein_checked_number('max_count', max_count, 1, 1000), NULL, options::text);
END $$;

COMMENT ON FUNCTION skein_claim_messages(TEXT, BIGINT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: leases the first messages of groups that are free.';

CREATE OR REPLACE FUNCTION skein_claim_batch(worker TEXT, max_count BIGINT = 1,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (token TEXT, group_id TEXT, seq BIGINT, payload TEXT, headers TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN QUERY SELECT * FROM _skein_claim_groups(worker, 1,
        _skein_checked_number('max_count', max_count, 1, 1000), options::text);
END $$;

COMMENT ON FUNCTION skein_claim_batch(TEXT, BIGINT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: leases a free group, and returns its first messages with one token.';

-- Applies a verb of `functions/transport/finish.sql`. Returns false if the token is stale. With the
-- `seqs` of a batch, the verb concerns the last of them, and the others are finished.
CREATE OR REPLACE FUNCTION _skein_finish_message(token TEXT, verb TEXT, seconds DOUBLE PRECISION,
    error TEXT = NULL, seqs BIGINT[] = NULL)
RETURNS BOOLEAN LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    parts CONSTANT TEXT[] := regexp_match(token, E'^(\\w+)/(-?[0-9]+)/(.+)$');
    has_acted BOOLEAN;
BEGIN
    IF parts IS NULL THEN
        PERFORM _skein_refuse('token', token, 'one that skein_claim_messages has returned');
    END IF;
    seqs := coalesce(seqs, ARRAY[parts[2]::bigint]);
    IF seqs[1] <> parts[2]::bigint THEN
        PERFORM _skein_refuse('seqs', seqs::text,
            'a list that begins with the first message of the batch');
    ELSIF verb = 'ack' THEN -- only the message of the token is known to be in its group
        seqs := seqs[2:] || seqs[1];
    END IF;
    EXECUTE format($query$
        SELECT count(*) > 0 FROM %1$s_transport_messages m, _skein_%1$s_finish(NULL, ARRAY[$6],
            ARRAY[m.group_id], ARRAY[$2], ARRAY[$3], ARRAY[$4], '{}', '{}', '{}', '{}',
            '{}', '{}', ARRAY[$5], array_fill(1::bigint, ARRAY[cardinality($7)]), $7)
        WHERE m.ctid = (SELECT place FROM unnest(_skein_%1$s_places(ARRAY[$1])) AS place)
            AND (m.seq = $1) IS TRUE$query$, _skein_checked_prefix(parts[1]))
    INTO has_acted USING parts[2]::bigint, parts[3], verb, seconds, error, seqs[cardinality(seqs)],
        seqs[:cardinality(seqs) - 1];
    RETURN has_acted;
END $$;

CREATE OR REPLACE FUNCTION _skein_nack_message(token TEXT, seqs BIGINT[], options TEXT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options, '{delay_s,error}');
    delay CONSTANT DOUBLE PRECISION := _skein_seconds_option(given, 'delay_s');
BEGIN
    RETURN _skein_finish_message(token, CASE WHEN delay > 0 THEN 'park' ELSE 'release' END, delay,
        _skein_storable_error(left(_skein_option(given, 'error', 'string'), 1024)), seqs);
END $$;

CREATE OR REPLACE FUNCTION _skein_listed_seqs(seqs TEXT) RETURNS BIGINT[] LANGUAGE plpgsql AS $$
BEGIN
    IF (seqs ~ E'^\\s*\\[\\s*-?[0-9]{1,18}(\\s*,\\s*-?[0-9]{1,18})*\\s*\\]\\s*$') IS NOT TRUE THEN
        PERFORM _skein_refuse('seqs', seqs, 'a JSON array of the numbers of messages');
    END IF;
    RETURN translate(seqs, '[]', '{}')::bigint[];
END $$;

CREATE OR REPLACE FUNCTION skein_ack_message(token TEXT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN _skein_finish_message(token, 'ack', NULL);
END $$;

COMMENT ON FUNCTION skein_ack_message(TEXT, REGCLASS) IS
    'Public: removes a claimed message; false if the token is stale.';

CREATE OR REPLACE FUNCTION skein_nack_message(token TEXT, options ANYCOMPATIBLE = '{}',
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN _skein_nack_message(token, NULL, options::text);
END $$;

COMMENT ON FUNCTION skein_nack_message(TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: gives a claimed message back; false if the token is stale.';

CREATE OR REPLACE FUNCTION skein_ack_batch(token TEXT, seqs ANYCOMPATIBLE,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN _skein_finish_message(token, 'ack', NULL, NULL, _skein_listed_seqs(seqs::text));
END $$;

COMMENT ON FUNCTION skein_ack_batch(TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: removes the listed messages of a batch; false if the token is stale.';

CREATE OR REPLACE FUNCTION skein_nack_batch(token TEXT, seqs ANYCOMPATIBLE,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN _skein_nack_message(token, _skein_listed_seqs(seqs::text), options::text);
END $$;

COMMENT ON FUNCTION skein_nack_batch(TEXT, ANYCOMPATIBLE, ANYCOMPATIBLE, REGCLASS) IS
    'Public: gives the last listed message of a batch back, and removes those before it.';

CREATE OR REPLACE FUNCTION skein_extend_message(token TEXT, options ANYCOMPATIBLE = '{}',
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{visibility_s}');
BEGIN
    RETURN _skein_finish_message(token, 'extend', _skein_lease_option(given));
END $$;

COMMENT ON FUNCTION skein_extend_message(TEXT, ANYCOMPATIBLE, REGCLASS) IS
    'Public: extends the lease of a message; false if the token is stale.';
