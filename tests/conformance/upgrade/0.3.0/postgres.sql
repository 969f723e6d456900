
SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA skein_stored;

CREATE TYPE skein_stored.skein_range AS RANGE (
    subtype = bigint[],
    multirange_type_name = skein_stored.skein_ranges
);

CREATE FUNCTION skein_stored.skein_abbreviate(full_name text) RETURNS text
    LANGUAGE plpgsql
    AS $$
DECLARE
    short CONSTANT TEXT := left(full_name, 200) || '...sha256:'
        || encode(sha256(convert_to(full_name, 'UTF8')), 'hex');
BEGIN
    INSERT INTO skein_long_names VALUES (short, full_name) ON CONFLICT DO NOTHING;
    RETURN short;
END $$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE skein_stored.skein_parts (
    name text NOT NULL,
    version bigint NOT NULL,
    min_version bigint
);

CREATE FUNCTION skein_stored.skein_ack(id bigint, worker text, attempt bigint, result json DEFAULT NULL::json, result_ttl interval DEFAULT '7 days'::interval, keep_finished interval DEFAULT NULL::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, attempt, 'ack',
        retention => skein_checked_length('keep_finished', keep_finished),
        result => skein_checked_json('result', result),
        result_ttl => skein_checked_length('result_ttl', result_ttl))).is_dead IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored.skein_ack_message(token text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, 'ack', NULL);
END $$;

CREATE FUNCTION skein_stored.skein_acquire_lock(clock double precision, lock_name text, new_owner text, ttl bigint) RETURNS TABLE(number bigint, seconds_left double precision, expires_at bigint, fence bigint)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    now CONSTANT DOUBLE PRECISION := skein_instant(clock);
BEGIN
    PERFORM skein_need_new_numbers();
    INSERT INTO skein_locks AS l (name, owner, expires_at, fence)
    SELECT lock_name, new_owner, skein_add(ceil(now)::bigint, ttl), 0
    WHERE NOT EXISTS (SELECT FROM skein_locks h
        WHERE h.name = lock_name AND h.owner <> new_owner AND h.expires_at > now)
    ON CONFLICT (name) DO UPDATE SET owner = EXCLUDED.owner, expires_at = EXCLUDED.expires_at
    WHERE l.owner = new_owner OR l.expires_at <= now;
    IF FOUND THEN
        -- Draw the fence only now that the row is locked, so that earlier holders have lower ones.
        RETURN QUERY
        UPDATE skein_locks l SET fence = nextval('skein_fences') WHERE l.name = lock_name
        RETURNING 1::bigint, l.expires_at - now, l.expires_at, l.fence;
    ELSE
        RETURN QUERY
        SELECT 0::bigint, l.expires_at - now, NULL::bigint, NULL::bigint
        FROM skein_locks l WHERE l.name = lock_name;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_add(a bigint, b bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN a > skein_max_bigint() - greatest(b, 0) THEN skein_max_bigint()
        WHEN a < skein_min_bigint() - least(b, 0) THEN skein_min_bigint() ELSE a + b END
$$;

CREATE FUNCTION skein_stored.skein_add_error(errors jsonb, attempt bigint, failed_at bigint, reason text) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $_$
    SELECT CASE WHEN jsonb_array_length(errors) >= skein_kept_errors() THEN errors - 0
            ELSE errors END
        || jsonb_build_object('attempt', attempt, 'at', failed_at, 'text', CASE
            WHEN getdatabaseencoding() = 'SQL_ASCII' AND length(reason) > skein_max_error_length()
            THEN regexp_replace(left(reason, skein_max_error_length()), E'[^\\x01-\\x7f]+$', '')
            ELSE left(reason, skein_max_error_length()) END)
$_$;

CREATE FUNCTION skein_stored.skein_add_throughput(queue_name text, enqueued_count bigint, ended_count bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    free_id CONSTANT BIGINT := (SELECT t.id FROM skein_throughput t WHERE t.queue = queue_name
        LIMIT 1 FOR UPDATE SKIP LOCKED);
BEGIN
    IF free_id IS NULL THEN
        INSERT INTO skein_throughput (queue, enqueued, ended)
        VALUES (queue_name, enqueued_count, ended_count);
    ELSE
        UPDATE skein_throughput t
        SET enqueued = t.enqueued + enqueued_count, ended = t.ended + ended_count
        WHERE t.id = free_id;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_assign_slots(queues text[], keys text[], ids bigint[] DEFAULT '{}'::bigint[], limits bigint[] DEFAULT '{}'::bigint[], now bigint DEFAULT NULL::bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM skein_submit_slot_requests(ARRAY(
        SELECT ROW(NULL, n.queue, n.key, (max(ARRAY[n.number, n.slots]))[2],
            min((SELECT skein_job_position(j.priority, j.run_at, j.id) FROM skein_jobs j
                WHERE j.id = n.id)), now, NULL, NULL, NULL)::skein_slot_requests
        FROM unnest(queues, keys, ids, limits) WITH ORDINALITY AS n (queue, key, id, slots, number)
        WHERE n.key IS NOT NULL GROUP BY n.queue, n.key ORDER BY n.queue, n.key));
END $$;

CREATE FUNCTION skein_stored.skein_blocked_level() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10$$;

CREATE FUNCTION skein_stored.skein_cancel(queue_name text, ids bigint[]) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    removed_ids BIGINT[];
    keys TEXT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j
        WHERE j.queue = queue_name AND j.id = ANY (ids) AND j.state < skein_finished()
        RETURNING j.id, j.limit_key
    )
    SELECT array_agg(r.id), array_agg(r.limit_key) INTO removed_ids, keys FROM removed r;
    IF removed_ids IS NULL THEN
        RETURN;
    END IF;
    PERFORM skein_record_ends(removed_ids,
        array_fill(NULL::BIGINT, ARRAY[cardinality(removed_ids)]));
    PERFORM skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys);
    PERFORM skein_wake('jobs of ' || queue_name);
    RETURN QUERY SELECT unnest(removed_ids);
END $$;

CREATE FUNCTION skein_stored.skein_change(queue_name text, job_id bigint, now bigint, new_payload text, new_priority bigint, new_run_at bigint, delay bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    due_at CONSTANT BIGINT :=
        CASE WHEN delay IS NOT NULL THEN skein_add(now, delay) ELSE new_run_at END;
    key_name TEXT;
BEGIN
    UPDATE skein_jobs j SET
        payload = coalesce(new_payload, j.payload),
        -- A new payload is a new start. `attempts` is part of the fence and must not fall, so the
        -- job gets its attempts back through `max_attempts`.
        checkpoint = CASE WHEN new_payload <> j.payload THEN NULL ELSE j.checkpoint END,
        progress = CASE WHEN new_payload <> j.payload THEN NULL ELSE j.progress END,
        progress_text = CASE WHEN new_payload <> j.payload THEN NULL ELSE j.progress_text END,
        max_attempts = CASE WHEN new_payload <> j.payload
            THEN skein_add(j.max_attempts, j.attempts - j.uncounted) ELSE j.max_attempts END,
        uncounted = CASE WHEN new_payload <> j.payload THEN j.attempts ELSE j.uncounted END,
        priority = coalesce(new_priority, j.priority),
        run_at = coalesce(due_at, j.run_at),
        state = CASE
            WHEN coalesce(due_at, CASE j.state WHEN skein_scheduled() THEN j.run_at END) > now
                THEN skein_scheduled()
            WHEN j.state = skein_held() OR j.limit_key IS NOT NULL THEN skein_held()
            ELSE skein_pending() END,
        worker = NULL, leased_until = NULL, claimed_at = NULL
    WHERE j.id = job_id AND (j.queue = queue_name AND j.state < skein_finished()) IS TRUE
        AND (j.state <> skein_processing() OR NOT skein_is_leased(j.id, j.attempts, j.leased_until, now))
        AND j.attempts < j.max_attempts AND (j.expires_at IS NULL OR j.expires_at > now)
    RETURNING j.limit_key INTO key_name;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    IF key_name IS NOT NULL THEN
        PERFORM skein_assign_slots(ARRAY[queue_name], ARRAY[key_name], ARRAY[job_id]);
    END IF;
    PERFORM skein_wake('queue ' || queue_name), skein_wake('jobs of ' || queue_name);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored.skein_checked_headers(value json) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    IF (CASE WHEN json_typeof(value) <> 'object' OR octet_length(value::text) > 8192 THEN true
        ELSE EXISTS (SELECT FROM json_each(value) AS h WHERE h.key = '' OR json_typeof(h.value) <> 'string')
        END)
    THEN
        PERFORM skein_refuse('headers', value::text, 'an object of named strings, up to 8192 bytes,');
    END IF;
    RETURN nullif(value::text, '{}');
END $$;

CREATE FUNCTION skein_stored.skein_checked_json(argument text, value json) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $_$
DECLARE
    parsed JSONB;
BEGIN
    IF octet_length(value::text) <= 256 AND value::text !~ '\\u[dD]|[0-9][eE]' THEN
        RETURN value; -- it is too short to be deep, and has neither a surrogate nor an exponent
    END IF;
    parsed := replace(value::text, '\u0000', '\u0001'); -- JSONB refuses lone surrogates, but also NUL
    IF parsed @? 'strict $.**{128} ? (@.type() == "array" || @.type() == "object")'
        OR parsed @? 'strict $.** ? (@.abs() > 1.7976931348623158e308)'
    THEN
        PERFORM skein_refuse(argument, value::text,
            'JSON of up to 128 levels, with numbers that fit a double,');
    END IF;
    RETURN value;
END $_$;

CREATE FUNCTION skein_stored.skein_checked_length(argument text, value interval, must_be_positive boolean DEFAULT true) RETURNS double precision
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    IF NOT isfinite(value) THEN
        PERFORM skein_refuse(argument, value::text, 'a finite interval');
    ELSIF must_be_positive AND extract(epoch FROM value) <= 0 THEN
        PERFORM skein_refuse(argument, value::text, 'more than zero');
    END IF;
    RETURN extract(epoch FROM value);
END $$;

CREATE FUNCTION skein_stored.skein_checked_number(argument text, value bigint, low bigint, high bigint DEFAULT NULL::bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF value IS NULL OR value < low OR value > high THEN
        PERFORM skein_refuse(argument, value::text, low || coalesce(' to ' || high, ' or more'));
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored.skein_checked_prefix(prefix text) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF to_regproc(quote_ident('skein_' || lower(prefix) || '_claim')) IS NULL THEN
        PERFORM skein_refuse('prefix', prefix,
            'that of a transport with tables, which `skein init` or `skein schema` makes,');
    END IF;
    RETURN lower(prefix);
END $$;

CREATE FUNCTION skein_stored.skein_checked_visibility(value interval) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF value IS NULL OR extract(epoch FROM value) < 0 THEN
        PERFORM skein_refuse('visibility', value::text, 'zero or more');
    END IF;
    RETURN skein_checked_length('visibility', value, false);
END $$;

CREATE FUNCTION skein_stored.skein_claim(queue text, worker text, max_count bigint DEFAULT 1, visibility interval DEFAULT '00:05:00'::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(id bigint, payload text, attempt bigint, max_attempts bigint, headers text, leased_until timestamp with time zone)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM skein_require_read_committed();
    RETURN QUERY
    SELECT job.id, job.payload, job.attempts, job.max_attempts, job.headers,
        to_timestamp(job.leased_until)
    FROM skein_claim_batch(NULL, ARRAY[skein_stored_name(skein_required('queue', queue))],
        ARRAY[ceil(skein_checked_visibility(visibility))::bigint],
        array_fill(skein_required('worker', worker),
            ARRAY[skein_checked_number('max_count', max_count, 1, 1000)::integer]), '{}') AS job
    WHERE job.number > 0;
END $$;

CREATE FUNCTION skein_stored.skein_claim_batch(clock double precision, queues text[], visibilities bigint[], workers text[], lease_lengths bigint[], is_prefetch boolean DEFAULT false) RETURNS TABLE(number bigint, pause double precision, queue_index bigint, id bigint, payload text, attempts bigint, max_attempts bigint, leased_until bigint, run_at bigint, claimed_at bigint, headers text, checkpoint text, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
    max_jobs BIGINT := cardinality(workers);
    are_alike CONSTANT BOOLEAN := workers[1] = ALL (workers)
        AND cardinality(lease_lengths) IN (0, max_jobs) AND lease_lengths[1] = ALL (lease_lengths);
    queue_name TEXT;
    dead_ids BIGINT[];
    watermark RECORD;
    scan RECORD;
    job_priority BIGINT;
    first_priority BIGINT;
    last_priority BIGINT;
    last_id BIGINT;
    chosen_rows TID[]; -- indexed by `number`; the rows are locked, so they do not move
    job_row TID;
    count_before BIGINT;
BEGIN
    claimed_at := now;
    number := 0;
    queue_index := 0;
    FOREACH queue_name IN ARRAY queues LOOP
        EXIT WHEN number = max_jobs;
        queue_index := queue_index + 1;

        -- Apply what time has changed, such as lapsed leases.
        IF NOT EXISTS (SELECT FROM skein_sweeps s WHERE s.queue = queue_name AND s.swept_at = now)
        THEN
            dead_ids := skein_sweep(queue_name, now);
            IF dead_ids <> '{}' THEN
                RETURN QUERY
                SELECT 0::BIGINT, NULL::DOUBLE PRECISION, queue_index, j.id, j.last_error,
                    CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts END, NULL::BIGINT,
                    NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL, NULL, NULL::BOOLEAN
                FROM skein_jobs j WHERE j.id = ANY (dead_ids) ORDER BY j.id;
            END IF;
        END IF;
        CONTINUE WHEN EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name);
        PERFORM skein_prepare_slots(queue_name);

        -- Lock and return the first pending jobs, range by range. The index yields them in order,
        -- whereas the rows that an UPDATE returns would need a sort.
        chosen_rows := '{}';
        count_before := number;
        first_priority := NULL;
        watermark := skein_read_watermark('queue ' || queue_name);
        FOR scan IN SELECT * FROM skein_job_scans(watermark.ranges) LOOP
            FOR job_row, job_priority, id, payload, attempts, max_attempts, run_at, headers,
                checkpoint, had_lapsed
            IN SELECT j.ctid, j.priority, j.id, j.payload, j.attempts + 1, j.max_attempts, j.run_at,
                    j.headers, j.checkpoint, j.worker IS NOT NULL
                FROM skein_jobs j
                WHERE j.queue = queue_name AND j.state = skein_pending()
                    AND j.priority BETWEEN scan.low AND scan.high
                    AND (j.run_at, j.id) >= (scan.run_at, scan.id)
                    AND (j.expires_at IS NULL OR j.expires_at > now)
                ORDER BY j.priority DESC, j.run_at, j.id
                LIMIT max_jobs - skein_claim_batch.number FOR UPDATE SKIP LOCKED
            LOOP
                IF is_prefetch AND (attempts >= max_attempts OR had_lapsed) THEN
                    max_jobs := number;
                    PERFORM skein_wake('queue ' || queue_name); -- others have skipped its locked row
                    EXIT;
                END IF;
                number := number + 1;
                leased_until :=
                    skein_add(now, coalesce(lease_lengths[number], visibilities[queue_index]));
                chosen_rows[number] := job_row;
                first_priority := coalesce(first_priority, job_priority);
                last_priority := job_priority;
                last_id := id;
                RETURN NEXT;
            END LOOP;
            EXIT WHEN number = max_jobs;
        END LOOP;
        CONTINUE WHEN chosen_rows = '{}';

        -- Write the leases. The usual call needs no join, which costs a system call for each row.
        IF are_alike THEN
            UPDATE skein_jobs j SET state = skein_processing(), worker = workers[1],
                claimed_at = now, attempts = j.attempts + 1, leased_until = skein_claim_batch.leased_until
            WHERE j.ctid = ANY (chosen_rows);
        ELSE
            UPDATE skein_jobs j SET state = skein_processing(), worker = workers[c.number],
                claimed_at = now, attempts = j.attempts + 1, leased_until =
                    skein_add(now, coalesce(lease_lengths[c.number], visibilities[queue_index]))
            FROM (SELECT unnest(chosen_rows) AS tid,
                generate_subscripts(chosen_rows, 1) AS number) AS c
            WHERE j.ctid = c.tid;
        END IF;
        IF watermark.needs_merge
            OR skein_is_time_to_raise(last_id, number - count_before, skein_jobs_per_watermark_step())
        THEN
            PERFORM skein_raise_job_watermark(queue_name, now, first_priority, last_priority, last_id);
        END IF;
    END LOOP;

    IF number < max_jobs THEN
        RETURN QUERY
        SELECT 0::BIGINT, min(n.next_change) - skein_instant(clock), NULL::BIGINT, NULL::BIGINT,
            NULL, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL, NULL,
            NULL::BOOLEAN
        FROM unnest(queues) AS q CROSS JOIN LATERAL skein_next_change(q, now) AS n (next_change);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_claim_messages(worker text, max_count bigint DEFAULT 1, visibility interval DEFAULT '00:00:30'::interval, min_priority bigint DEFAULT 0, routing_keys text[] DEFAULT NULL::text[], prefix text DEFAULT 'harel'::text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(token text, group_id text, seq bigint, payload text, headers text, leased_until timestamp with time zone)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    holders CONSTANT TEXT[] := ARRAY(SELECT skein_required('worker', worker) || '#' || gen_random_uuid()
        FROM generate_series(1, skein_checked_number('max_count', max_count, 1, 1000)));
BEGIN
    PERFORM skein_require_read_committed();
    RETURN QUERY EXECUTE format($query$
        SELECT concat_ws('/', %1$L, m.seq, $4[m.number]), skein_full_name(m.group_id), m.seq, m.event,
            m.headers, to_timestamp(m.lease_end)
        FROM skein_%1$s_claim($1, $2, $3, NULL, $4, $5, '{}') AS m WHERE m.number > 0$query$,
        skein_checked_prefix(prefix))
    USING skein_checked_number('min_priority', min_priority, 0, skein_top_class()),
        CASE WHEN routing_keys IS NOT NULL THEN ARRAY(SELECT DISTINCT skein_stored_name(key, false)
            FROM unnest(routing_keys) AS key WHERE key IS NOT NULL) END,
        coalesce(num_nulls(VARIADIC routing_keys) > 0, false), holders,
        array_fill(skein_checked_visibility(visibility), ARRAY[cardinality(holders)]);
END $_$;

CREATE FUNCTION skein_stored.skein_class_count() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored.skein_copy_grants(source regclass, target regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    item RECORD;
BEGIN
    FOR item IN SELECT a.* FROM pg_class c, aclexplode(c.relacl) AS a WHERE c.oid = source LOOP
        EXECUTE format('GRANT %s ON %s TO %s', item.privilege_type, target,
            CASE item.grantee WHEN 0 THEN 'PUBLIC' ELSE item.grantee::regrole::text END);
    END LOOP;
END $$;

CREATE FUNCTION skein_stored.skein_count_throughput(is_on boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DROP TRIGGER IF EXISTS skein_count_new_jobs ON skein_jobs;
    DROP TRIGGER IF EXISTS skein_count_ended_jobs ON skein_jobs;
    DROP TRIGGER IF EXISTS skein_count_removed_jobs ON skein_jobs;
    IF NOT is_on THEN
        DROP TABLE IF EXISTS skein_throughput;
        RETURN;
    END IF;
    CREATE TABLE IF NOT EXISTS skein_throughput (
        id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        queue TEXT NOT NULL,
        enqueued BIGINT NOT NULL,
        ended BIGINT NOT NULL
    );
    CREATE INDEX IF NOT EXISTS skein_throughput_by_queue ON skein_throughput (queue);
    CREATE TRIGGER skein_count_new_jobs AFTER INSERT ON skein_jobs
        REFERENCING NEW TABLE AS new_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
    CREATE TRIGGER skein_count_ended_jobs AFTER UPDATE ON skein_jobs
        REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
    CREATE TRIGGER skein_count_removed_jobs AFTER DELETE ON skein_jobs
        REFERENCING OLD TABLE AS old_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
END $$;

CREATE FUNCTION skein_stored.skein_cover_new_jobs(queues text[], priorities bigint[], now bigint, first_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF queues[1] = ALL (queues) AND priorities[1] = ALL (priorities) THEN -- the usual call
        PERFORM skein_lower_watermark('queue ' || queues[1],
            skein_rest_of_priority(priorities[1], now, first_id), priorities[1] = 0);
        RETURN;
    END IF;
    PERFORM skein_lower_watermark('queue ' || new.queue,
        range_merge(skein_rest_of_priority(max(new.priority), now, first_id),
            skein_rest_of_priority(min(new.priority), now, first_id)),
        bool_and(new.priority = 0))
    FROM (SELECT n.*, count(*) OVER (PARTITION BY n.queue) > skein_max_ranges() / 2 AS are_many
        FROM (SELECT DISTINCT unnest(queues) AS queue, unnest(priorities) AS priority) AS n) AS new
    GROUP BY new.queue, CASE WHEN NOT new.are_many THEN new.priority END;
END $$;

CREATE FUNCTION skein_stored.skein_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored.skein_dead_letter_all_expired(queue_name text, clock double precision, max_jobs bigint) RETURNS TABLE(id bigint, lapsed_attempt bigint, has_expired boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    dead_ids CONSTANT BIGINT[] :=
        skein_dead_letter_expired(queue_name, skein_min_bigint(), skein_now(clock), max_jobs);
BEGIN
    RETURN QUERY
    SELECT j.id, CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts END, j.last_error = 'expired'
    FROM skein_jobs j WHERE j.id = ANY (dead_ids) ORDER BY j.id;
END $$;

CREATE FUNCTION skein_stored.skein_dead_letter_expired(queue_name text, since bigint, now bigint, max_jobs bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    dead_ids BIGINT[];
    keys TEXT[];
BEGIN
    SELECT array_agg(dying.id) INTO dead_ids FROM (
        SELECT expired.id FROM (
            SELECT j.id FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state < skein_finished()
                AND j.expires_at > since AND j.expires_at <= now
                AND (j.state <> skein_processing() OR NOT skein_is_leased(j.id, j.attempts, j.leased_until, now))
            ORDER BY j.expires_at LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS expired
        UNION
        SELECT lapsed.id FROM (
            SELECT j.id FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = skein_processing()
                AND j.leased_until > since AND j.leased_until < now
                AND (j.attempts >= j.max_attempts OR j.expires_at <= now)
                AND NOT skein_is_leased(j.id, j.attempts, j.leased_until, now)
            ORDER BY j.leased_until LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS lapsed
    ) AS dying;
    IF dead_ids IS NULL THEN
        RETURN '{}';
    END IF;

    WITH dead AS (
        UPDATE skein_jobs j SET state = skein_dead(), ended_at = now,
            last_error = CASE WHEN j.expires_at <= now THEN 'expired'
                ELSE 'max attempts exceeded: its worker died, or lost its lease' END
        WHERE j.id = ANY (dead_ids) RETURNING j.limit_key
    )
    SELECT array_agg(d.limit_key) FILTER (WHERE d.limit_key IS NOT NULL) INTO keys FROM dead d;
    IF keys IS NOT NULL THEN
        PERFORM skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys);
    END IF;
    PERFORM skein_wake('jobs of ' || queue_name);
    RETURN dead_ids;
END $$;

CREATE FUNCTION skein_stored.skein_dead_letter_message(now bigint, queue_name text, payload text, headers text, attempts bigint, error text) RETURNS void
    LANGUAGE sql
    AS $$
    SELECT skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts,
        created_at, headers, ended_at, last_error)
    VALUES (queue_name, skein_dead(), payload, 0, now, attempts, skein_default_max_attempts(), now,
        headers, now, error);
$$;

CREATE FUNCTION skein_stored.skein_default_max_attempts() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored.skein_drop_old_marks(upgraded_module text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF to_regclass('skein_marks') IS NOT NULL AND NOT EXISTS (SELECT FROM skein_parts
        WHERE (name = 'queues' OR name LIKE 'transport %') AND name <> upgraded_module AND version < 10)
    THEN
        DROP TABLE skein_marks;
        DROP FUNCTION IF EXISTS skein_has_older_writer, skein_lock_mark, skein_lower_mark,
            skein_raise_mark;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_end_of(instant double precision, length double precision) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN length >= 9.2e18 THEN skein_max_bigint()
        WHEN length > 0
            THEN floor(instant)::bigint + greatest(ceil(length + (instant - floor(instant)) - 5e-7), 1)::bigint
        WHEN length <= 0 THEN floor(instant)::bigint + ceil(greatest(length, -9.2e18))::bigint END
$$;

CREATE FUNCTION skein_stored.skein_enqueue(queue text, payload json, priority bigint DEFAULT 0, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, max_attempts bigint DEFAULT 3, expires_in interval DEFAULT NULL::interval, headers json DEFAULT NULL::json, unique_key text DEFAULT NULL::text, unique_while_running boolean DEFAULT NULL::boolean, unique_period interval DEFAULT NULL::interval, on_conflict text DEFAULT NULL::text, concurrency_key text DEFAULT NULL::text, concurrency_limit bigint DEFAULT NULL::bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := skein_stored_name(skein_required('queue', queue));
    stored_payload CONSTANT TEXT := skein_checked_json('payload', skein_required('payload', payload));
    stored_headers CONSTANT TEXT := skein_checked_headers(headers);
BEGIN
    priority := skein_required('priority', priority);
    max_attempts := skein_checked_number('max_attempts', max_attempts, 1);
    IF num_nonnulls(delay, run_at, expires_in, unique_key, unique_while_running, unique_period,
        on_conflict, concurrency_key, concurrency_limit) = 0
    THEN
        RETURN skein_enqueue_plain(NULL, stored_queue, stored_payload, priority, max_attempts,
            stored_headers);
    ELSIF num_nonnulls(delay, run_at) = 2 THEN
        PERFORM skein_refuse('run_at', 'a time together with a delay', 'one of the two');
    ELSIF NOT isfinite(run_at) THEN
        PERFORM skein_refuse('run_at', run_at::text, 'a finite time');
    ELSIF on_conflict NOT IN ('skip', 'replace_payload', 'move_due_time', 'replace_and_move') THEN
        PERFORM skein_refuse('on_conflict', on_conflict,
            'skip, replace_payload, move_due_time or replace_and_move');
    ELSIF unique_key IS NULL AND num_nonnulls(unique_while_running, unique_period, on_conflict) > 0 THEN
        PERFORM skein_refuse('unique_key', NULL, 'with the options of a unique key, only a text');
    ELSIF concurrency_key IS NULL AND concurrency_limit IS NOT NULL THEN
        PERFORM skein_refuse('concurrency_key', NULL, 'with a concurrency_limit, only a text');
    END IF;
    RETURN (SELECT job.id FROM skein_enqueue_batch(clock => NULL,
        queues => ARRAY[stored_queue], payloads => ARRAY[stored_payload],
        priorities => ARRAY[priority], all_max_attempts => ARRAY[max_attempts],
        all_headers => ARRAY[stored_headers],
        run_ats => ARRAY[ceil(extract(epoch FROM run_at))::bigint],
        delays => '{}', exact_delays => ARRAY[skein_checked_length('delay', delay, false)],
        lifetimes => '{}',
        exact_lifetimes => ARRAY[skein_checked_length('expires_in', expires_in, false)],
        unique_keys => ARRAY[skein_stored_name(unique_key)],
        are_unique_running => ARRAY[unique_while_running], unique_periods => '{}',
        exact_unique_periods => ARRAY[skein_checked_length('unique_period', unique_period)],
        on_conflicts => ARRAY[coalesce(on_conflict, 'skip')],
        limit_keys => ARRAY[skein_stored_name(concurrency_key)],
        limits => ARRAY[skein_checked_number('concurrency_limit', coalesce(concurrency_limit, 1), 1)]
    ) AS job);
END $$;

CREATE FUNCTION skein_stored.skein_enqueue_batch(clock double precision, queues text[], payloads text[], priorities bigint[], run_ats bigint[], delays bigint[], all_max_attempts bigint[], lifetimes bigint[], all_headers text[], unique_keys text[], are_unique_running boolean[], unique_periods bigint[], on_conflicts text[], limit_keys text[], limits bigint[], exact_delays double precision[] DEFAULT '{}'::double precision[], exact_lifetimes double precision[] DEFAULT '{}'::double precision[], exact_unique_periods double precision[] DEFAULT '{}'::double precision[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint, outcome text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    -- These two are evaluated for their effects. Low watermarks wait for transactions that have an
    -- id and a lock on their table, and this one must have both before it reads the clock.
    transaction_id CONSTANT XID8 := pg_current_xact_id();
    uses_watermarks CONSTANT BOOLEAN := NOT EXISTS (SELECT FROM skein_watermarks LIMIT 0);
    exact_now CONSTANT DOUBLE PRECISION := skein_instant(clock);
    now CONSTANT BIGINT := floor(exact_now);
    unique_count CONSTANT INT := coalesce(num_nonnulls(VARIADIC unique_keys), 0);
    expiries BIGINT[];
    job RECORD;
    first_id BIGINT;
    ids BIGINT[];
BEGIN
    PERFORM skein_need_new_numbers();
    -- Turn all lengths of time into `run_ats`, `expiries` and `unique_periods`.
    IF num_nonnulls(VARIADIC delays || lifetimes) > 0
        OR num_nonnulls(VARIADIC exact_delays || exact_lifetimes || exact_unique_periods) > 0
    THEN
        SELECT array_agg(coalesce(skein_end_of(exact_now, n.exact_delay), skein_add(now, n.delay), n.run_at)),
            array_agg(coalesce(skein_end_of(exact_now, n.exact_lifetime), skein_add(now, n.lifetime))),
            array_agg(coalesce(skein_end_of(exact_now, n.exact_period) - now, n.period))
        INTO run_ats, expiries, unique_periods
        FROM unnest(run_ats, delays, exact_delays, lifetimes, exact_lifetimes, unique_periods,
                exact_unique_periods)
            AS n (run_at, delay, exact_delay, lifetime, exact_lifetime, period, exact_period);
    END IF;

    IF unique_count = 0 OR skein_lock_keys(now, queues, unique_keys) = unique_count THEN
        -- No job conflicts with another, so one statement adds them all.
        WITH added AS (
            INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
                created_at, expires_at, headers, unique_key, is_unique_running, limit_key)
            SELECT j.queue, skein_first_state(j.run_at, now, j.limit_key), j.payload, j.priority,
                coalesce(j.run_at, now), j.max_attempts, now, j.expires_at, j.headers, j.unique_key,
                coalesce(j.is_unique_running, false), j.limit_key
            FROM (SELECT unnest(queues) AS queue, unnest(payloads) AS payload,
                unnest(priorities) AS priority, unnest(run_ats) AS run_at,
                unnest(all_max_attempts) AS max_attempts, unnest(expiries) AS expires_at,
                unnest(all_headers) AS headers, unnest(unique_keys) AS unique_key,
                unnest(are_unique_running) AS is_unique_running, unnest(limit_keys) AS limit_key) AS j
            RETURNING id
        )
        SELECT array_agg(id), min(id) INTO ids, first_id FROM added;
        IF unique_count > 0 THEN
            PERFORM skein_give_key(n.queue, n.key, n.id, skein_add(now, n.period), now)
            FROM unnest(queues, unique_keys, ids, unique_periods) AS n (queue, key, id, period)
            WHERE n.key IS NOT NULL;
        END IF;
        RETURN QUERY SELECT generate_subscripts(ids, 1)::bigint, unnest(ids), 'created';
    ELSE
        FOR job IN
            SELECT * FROM unnest(queues, payloads, priorities, run_ats, all_max_attempts, expiries,
                all_headers, unique_keys, are_unique_running, unique_periods, on_conflicts, limit_keys)
            WITH ORDINALITY AS n (queue, payload, priority, run_at, max_attempts, expires_at, headers,
                unique_key, is_unique_running, period, on_conflict, limit_key, number)
        LOOP
            number := job.number;
            SELECT k.id, k.outcome INTO id, outcome FROM skein_enqueue_keyed(now, job.queue,
                job.payload, job.priority, coalesce(job.run_at, now), job.max_attempts,
                job.expires_at, job.headers, job.unique_key, coalesce(job.is_unique_running, false),
                job.period, job.on_conflict, job.limit_key) AS k;
            ids[number] := id;
            first_id := least(first_id, CASE WHEN outcome = 'created' THEN id END);
            limit_keys[number] := CASE WHEN outcome = 'created' THEN job.limit_key END;
            RETURN NEXT;
        END LOOP;
    END IF;

    IF first_id IS NOT NULL THEN
        PERFORM skein_cover_new_jobs(queues, priorities, now, first_id);
    END IF;
    IF num_nonnulls(VARIADIC limit_keys) > 0 THEN
        PERFORM skein_assign_slots(queues, limit_keys, ids, limits, now);
    END IF;
    PERFORM skein_wake_queues('queue ', queues);
END $$;

CREATE FUNCTION skein_stored.skein_enqueue_keyed(now bigint, queue_name text, new_payload text, new_priority bigint, due_at bigint, new_max_attempts bigint, new_expires_at bigint, new_headers text, unique_name text, keeps_key_running boolean, unique_period bigint, on_conflict text, limit_name text, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF unique_name IS NOT NULL THEN
        id := skein_key_holder(queue_name, unique_name, now);
        IF id IS NOT NULL THEN
            outcome := 'skipped';
            IF on_conflict <> 'skip' AND skein_change(queue_name, id, now,
                CASE WHEN on_conflict LIKE 'replace%' THEN new_payload END, NULL,
                CASE WHEN on_conflict LIKE '%move%' THEN due_at END, NULL)
            THEN
                outcome := 'changed';
                UPDATE skein_jobs j SET
                    expires_at = new_expires_at,
                    max_attempts = CASE WHEN on_conflict LIKE 'replace%'
                        THEN skein_add(j.attempts, new_max_attempts) ELSE j.max_attempts END,
                    uncounted = CASE WHEN on_conflict LIKE 'replace%'
                        THEN j.attempts ELSE j.uncounted END,
                    headers = CASE WHEN on_conflict LIKE 'replace%'
                        THEN new_headers ELSE j.headers END
                WHERE j.id = skein_enqueue_keyed.id;
            END IF;
            RETURN;
        END IF;
    END IF;

    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at,
        expires_at, headers, unique_key, is_unique_running, limit_key)
    VALUES (queue_name, skein_first_state(due_at, now, limit_name),
        new_payload, new_priority, due_at, new_max_attempts, now, new_expires_at, new_headers,
        unique_name, keeps_key_running, limit_name)
    RETURNING skein_jobs.id INTO id;
    outcome := 'created';

    IF unique_name IS NOT NULL THEN
        PERFORM skein_pass_key(queue_name, unique_name, id, skein_add(now, unique_period), now);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_enqueue_plain(clock double precision, queue_name text, new_payload text, new_priority bigint, new_max_attempts bigint, new_headers text) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    -- For the low watermarks, the transaction gets its id and locks the table before it reads the clock.
    PERFORM pg_current_xact_id(), skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at, headers)
    SELECT queue_name, skein_pending(), new_payload, new_priority, now, new_max_attempts, now,
        new_headers
    FROM (SELECT skein_now(clock)) AS once (now)
    RETURNING id, run_at INTO job;
    PERFORM skein_lower_watermark('queue ' || queue_name,
            skein_rest_of_priority(new_priority, job.run_at, job.id), new_priority = 0),
        skein_wake('queue ' || queue_name);
    RETURN job.id;
END $$;

CREATE FUNCTION skein_stored.skein_enqueue_scheduled(clock double precision, schedule_name text, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
    schedule skein_schedules;
BEGIN
    SELECT * INTO schedule FROM skein_schedules s WHERE s.name = schedule_name;
    IF schedule.overlap = 'skip' THEN
        PERFORM skein_lock_unclaimed_job(schedule.last_job);
        IF EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = schedule.last_job AND j.state < skein_finished()
                AND (j.state = skein_processing() AND skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND (j.expires_at IS NULL OR j.expires_at > now)))
        THEN
            id := schedule.last_job;
            outcome := 'skipped';
            RETURN;
        END IF;
    END IF;
    SELECT e.id, e.outcome INTO id, outcome FROM skein_enqueue_batch(
        clock => clock,
        queues => ARRAY[schedule.queue],
        payloads => ARRAY[schedule.payload],
        priorities => ARRAY[schedule.priority],
        run_ats => ARRAY[NULL::bigint],
        delays => ARRAY[NULL::bigint],
        all_max_attempts => ARRAY[schedule.max_attempts],
        lifetimes => ARRAY[schedule.expires_in],
        all_headers => ARRAY[schedule.headers],
        unique_keys => ARRAY[schedule.unique_key],
        are_unique_running => ARRAY[schedule.is_unique_running],
        unique_periods => ARRAY[schedule.unique_period],
        on_conflicts => ARRAY[schedule.on_conflict],
        limit_keys => ARRAY[schedule.limit_key],
        limits => ARRAY[schedule.most]) AS e;
    IF outcome = 'created' THEN
        UPDATE skein_schedules s SET last_job = id, last_job_at = now WHERE s.name = schedule_name;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_enter_consumer(its_topic text, its_name text, start bigint, saved_counts boolean, is_first boolean, OUT read bigint, OUT removed bigint, OUT saved bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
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

CREATE FUNCTION skein_stored.skein_extend(now bigint, job_id bigint, job_worker text, attempt bigint, seconds bigint, new_progress double precision, new_progress_text text, OUT lease_end bigint, OUT is_stopping boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    fence CONSTANT TEXT := skein_job_fence(job_id, attempt);
    job RECORD;
BEGIN
    SELECT j.queue, j.leased_until, j.stopping_attempt,
        NOT EXISTS (SELECT FROM skein_jobs l WHERE l.id = job_id FOR NO KEY UPDATE SKIP LOCKED)
            AS is_locked
    INTO job FROM skein_jobs j
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (skein_pending(), skein_processing());
    IF NOT FOUND THEN
        RETURN;
    ELSIF job.is_locked AND skein_is_leased(job_id, attempt, job.leased_until, now + 1) THEN
        lease_end := skein_add(now, seconds);
        is_stopping := job.stopping_attempt = attempt;
        PERFORM skein_record_extension(fence, lease_end, now);
        RETURN;
    END IF;

    UPDATE skein_jobs j SET state = skein_processing(), leased_until = skein_add(now, seconds),
        progress = coalesce(new_progress, j.progress),
        progress_text = CASE WHEN new_progress IS NULL THEN j.progress_text ELSE new_progress_text END
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (skein_pending(), skein_processing())
    RETURNING j.leased_until, j.stopping_attempt = j.attempts INTO lease_end, is_stopping;
    PERFORM skein_forget_extensions(fence);
    IF lease_end < job.leased_until THEN
        PERFORM skein_wake('queue ' || job.queue);
    END IF;
    IF lease_end < job.leased_until OR new_progress IS NOT NULL THEN
        PERFORM skein_wake('jobs of ' || job.queue);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_extend_message(token text, visibility interval DEFAULT '00:00:30'::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, 'extend', skein_checked_visibility(visibility));
END $$;

CREATE FUNCTION skein_stored.skein_fail(id bigint, worker text, attempt bigint, error text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_finish_one(id, worker, attempt, 'fail',
        error => skein_required('error', error))).is_dead IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored.skein_find_end(clock double precision, job_id bigint, OUT outcome bigint, OUT result text, OUT last_error text, OUT died_at bigint, OUT progress double precision, OUT progress_text text, OUT pause double precision, OUT queue text) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
    job skein_jobs;
    job_end skein_job_ends;
BEGIN
    SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id;
    IF FOUND AND job.state < skein_finished()
        AND (job.expires_at <= now OR job.attempts >= job.max_attempts)
        AND (job.state <> skein_processing() OR job.leased_until < now)
    THEN -- the job can never run again, and no claim may come to sweep it
        PERFORM skein_dead_letter_expired(job.queue, skein_min_bigint(), now, skein_slice_size());
        SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id;
    END IF;

    -- Read the result after the job, since an ack may commit between the two statements.
    SELECT r.result INTO result FROM skein_job_results r
    WHERE r.id = job_id AND (r.expires_at IS NULL OR r.expires_at > now);
    IF FOUND OR job.state = skein_finished() THEN
        outcome := skein_outcome_finished();
    ELSIF job.state = skein_dead() THEN
        outcome := skein_outcome_dead();
        last_error := job.last_error;
        died_at := job.ended_at;
    ELSIF job.id IS NOT NULL THEN
        progress := job.progress;
        progress_text := job.progress_text;
        queue := job.queue;
        IF job.attempts >= job.max_attempts OR job.expires_at IS NOT NULL THEN
            pause := greatest(now + 1, -- another transaction may keep it from ending now
                CASE WHEN job.state = skein_processing() THEN skein_add(job.leased_until, 1) END,
                CASE WHEN job.attempts < job.max_attempts THEN job.expires_at END
            ) - skein_instant(clock);
        END IF;
    ELSE
        -- An ack leaves no trace. So a job without a record has finished if its id was ever drawn,
        -- unless its record may have been dropped or this role may not read the sequence.
        SELECT * INTO job_end FROM skein_job_ends e WHERE e.id = job_id;
        outcome := CASE
            WHEN job_end.id IS NOT NULL AND job_end.died_at IS NULL THEN skein_outcome_cancelled()
            WHEN job_end.id IS NOT NULL THEN skein_outcome_dead()
            WHEN EXISTS (SELECT FROM skein_home h WHERE h.skipped_job_ids @> job_id)
                THEN skein_outcome_unknown()
            WHEN job_id BETWEEN 1 AND (SELECT max(e.id + 0) FROM skein_job_ends e
                WHERE e.number <= (SELECT max(number) - skein_kept_ends() FROM skein_job_ends))
                THEN skein_outcome_gone()
            WHEN NOT has_sequence_privilege(pg_get_serial_sequence('skein_jobs', 'id'),
                'SELECT, USAGE') THEN skein_outcome_gone()
            WHEN job_id BETWEEN 1 AND coalesce(pg_sequence_last_value(
                pg_get_serial_sequence('skein_jobs', 'id')::regclass), 0)
                THEN skein_outcome_finished()
            ELSE skein_outcome_unknown() END;
        died_at := job_end.died_at;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_find_watermark(its_list text) RETURNS TABLE(tid tid, ranges skein_stored.skein_ranges, proposed skein_stored.skein_ranges, generation bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT m.ctid, m.ranges, m.proposed, m.generation FROM skein_watermarks m
    WHERE m.list BETWEEN its_list AND its_list ORDER BY m.list DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored.skein_finish(clock double precision, ids bigint[], workers text[], all_attempts bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], retentions bigint[], results text[], result_ttls bigint[], progresses double precision[], progress_texts text[]) RETURNS TABLE(number bigint, is_dead boolean, lease_end bigint, is_stopping boolean)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    exact_now CONSTANT DOUBLE PRECISION := skein_instant(clock);
    now CONSTANT BIGINT := floor(exact_now);
    removed_ids BIGINT[];
    changed_ids BIGINT[];
    accepted BIGINT[]; -- the indexes of the actions that take effect
    deleted BIGINT[]; -- those of them that leave no row
    queues TEXT[];
    keys TEXT[];
BEGIN
    IF actions[1] = 'extend' THEN
        RETURN QUERY
        SELECT f.number, false, e.lease_end, e.is_stopping
        FROM unnest(ids, workers, all_attempts, seconds, progresses, progress_texts) WITH ORDINALITY
                AS f (id, worker, attempt, length, progress, progress_text, number),
            skein_extend(now, f.id, f.worker, f.attempt, f.length, f.progress, f.progress_text) AS e
        WHERE e.lease_end IS NOT NULL;
        RETURN;
    ELSIF 'ack' = ALL (actions)
        AND num_nonnulls(VARIADIC retentions) + num_nonnulls(VARIADIC results) = 0
        AND workers[1] = ALL (workers) AND all_attempts[1] = ALL (all_attempts)
    THEN
        -- The usual call: one statement checks all fences and removes the jobs.
        WITH removed AS (
            DELETE FROM skein_jobs j
            WHERE j.id = ANY (ids) AND j.worker = workers[1] AND j.attempts = all_attempts[1]
                AND j.state IN (skein_pending(), skein_processing())
            RETURNING j.id, j.queue, j.limit_key
        )
        SELECT array_agg(r.id), array_agg(r.queue), array_agg(r.limit_key)
        INTO removed_ids, queues, keys FROM removed r;
        IF cardinality(removed_ids) = cardinality(ids) THEN
            RETURN QUERY
            SELECT generate_series(1::BIGINT, cardinality(ids)), false, NULL::BIGINT, false;
        ELSE
            RETURN QUERY
            SELECT array_position(ids, removed_id)::BIGINT AS n, false, NULL::BIGINT, false
            FROM unnest(removed_ids) AS removed_id ORDER BY n;
        END IF;
    ELSE
        -- Lock the jobs whose fences hold, in the order of their ids.
        WITH locked AS (
            SELECT fence.id, fence.number, job.queue, job.limit_key
            FROM (SELECT * FROM unnest(ids, workers, all_attempts) WITH ORDINALITY
                AS f (id, worker, attempt, number) ORDER BY f.id) AS fence
            CROSS JOIN LATERAL (
                SELECT j.queue, j.limit_key FROM skein_jobs j
                WHERE j.id = fence.id AND j.worker = fence.worker AND j.attempts = fence.attempt
                    AND j.state IN (skein_pending(), skein_processing())
                FOR UPDATE) AS job
        )
        SELECT array_agg(l.number ORDER BY l.number), array_agg(l.queue), array_agg(l.limit_key),
            array_agg(l.id)
        INTO accepted, queues, keys, changed_ids
        FROM (SELECT *, min(number) OVER (PARTITION BY id) AS first_number FROM locked) AS l
        WHERE l.number = l.first_number;
        IF accepted IS NULL THEN
            RETURN;
        END IF;

        PERFORM skein_save_results(now, array_agg(ids[n]), array_agg(results[n]),
            array_agg(result_ttls[n]))
        FROM unnest(accepted) AS n WHERE results[n] IS NOT NULL HAVING count(*) > 0;

        deleted := ARRAY(SELECT n FROM unnest(accepted) AS n
            WHERE retentions[n] IS NULL AND actions[n] = 'ack');
        DELETE FROM skein_jobs j WHERE j.id = ANY (ARRAY(SELECT ids[n] FROM unnest(deleted) AS n));

        RETURN QUERY
        WITH updated AS (
            UPDATE skein_jobs j SET
                state = CASE
                    WHEN action = 'ack' THEN skein_finished()
                    WHEN action = 'fail'
                        OR action = 'retry' AND j.attempts >= j.max_attempts THEN skein_dead()
                    WHEN action = 'lapse' THEN skein_pending()
                    WHEN d.delay > 0 THEN skein_scheduled()
                    WHEN j.limit_key IS NOT NULL THEN skein_held()
                    ELSE skein_pending() END,
                run_at = CASE WHEN action = 'snooze'
                        OR action = 'retry' AND j.attempts < j.max_attempts
                    THEN skein_end_of(exact_now, d.delay) ELSE j.run_at END,
                worker = CASE WHEN action = 'lapse' THEN j.worker END,
                claimed_at = CASE WHEN action = 'lapse' THEN j.claimed_at END,
                leased_until = CASE WHEN action = 'lapse' THEN now - 1 END,
                max_attempts = CASE WHEN action IN ('release', 'snooze', 'lapse')
                    THEN skein_add(j.max_attempts, 1) ELSE j.max_attempts END,
                uncounted = j.uncounted + (action IN ('release', 'snooze', 'lapse'))::int,
                errors = CASE
                    WHEN action = 'retry' AND reasons[n] <> '' AND j.attempts < j.max_attempts
                    THEN skein_add_error(j.errors, j.attempts, now, reasons[n])
                    ELSE j.errors END,
                progress = coalesce(progresses[n], j.progress),
                progress_text = CASE WHEN progresses[n] IS NULL
                    THEN j.progress_text ELSE progress_texts[n] END,
                ended_at = CASE WHEN action IN ('ack', 'fail', 'retry') THEN now END,
                kept_until = skein_add(now, retentions[n]),
                last_error = CASE action
                    WHEN 'fail' THEN reasons[n]
                    WHEN 'retry' THEN coalesce(nullif(reasons[n], ''), 'max attempts exceeded') END
            -- A subscript walks through an array of texts, so OFFSET has it evaluated only once.
            FROM (SELECT n, actions[n] AS action FROM unnest(accepted) AS n OFFSET 0) AS request
            CROSS JOIN LATERAL (SELECT CASE
                WHEN action = 'release' THEN 0
                WHEN randoms[n] IS NULL THEN coalesce(delays[n], seconds[n])
                ELSE randoms[n] * least(max_delays[n], delays[n] * power(2::float8, (
                    SELECT least(greatest(a.attempts - a.uncounted, 1), skein_max_doublings()) - 1
                    FROM skein_jobs a WHERE a.id = ids[n]))) END AS delay) AS d
            WHERE j.id = ANY (ARRAY[ids[n]]) AND (action <> 'ack' OR retentions[n] IS NOT NULL)
            RETURNING n, j.state = skein_dead() AS is_dead, j.leased_until,
                j.stopping_attempt = j.attempts AS is_stopping
        )
        SELECT * FROM updated
        UNION ALL
        SELECT n, false, NULL, false FROM unnest(deleted) AS n
        ORDER BY 1;

        -- Remove up to two old finished jobs for each job of this call, so that they never pile up.
        PERFORM skein_prune_finished(now, cardinality(accepted) * 2);
        IF NOT actions <@ '{ack,fail}' THEN
            PERFORM skein_wake_queues('queue ', queues);
        END IF;
    END IF;

    IF num_nonnulls(VARIADIC keys) > 0 THEN
        PERFORM skein_assign_slots(queues, keys, changed_ids);
    END IF;
    PERFORM skein_wake_queues('jobs of ', queues);
END $$;

CREATE FUNCTION skein_stored.skein_finish_message(token text, verb text, seconds double precision) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$
DECLARE
    parts CONSTANT TEXT[] := regexp_match(token, '^(\w+)/(-?[0-9]+)/(.+)$');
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
END $_$;

CREATE FUNCTION skein_stored.skein_finish_one(id bigint, worker text, attempt bigint, action text, seconds double precision DEFAULT NULL::double precision, error text DEFAULT NULL::text, delay double precision DEFAULT NULL::double precision, max_delay double precision DEFAULT NULL::double precision, retention double precision DEFAULT NULL::double precision, result text DEFAULT NULL::text, result_ttl double precision DEFAULT NULL::double precision, OUT is_dead boolean, OUT is_stopping boolean) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    SELECT f.is_dead, f.is_stopping INTO is_dead, is_stopping
    FROM skein_finish(NULL, ARRAY[skein_required('id', id)], ARRAY[skein_required('worker', worker)],
        ARRAY[skein_required('attempt', attempt)], ARRAY[action], ARRAY[ceil(seconds)::bigint],
        ARRAY[left(coalesce(error, ''), 4096)], ARRAY[delay], ARRAY[max_delay],
        ARRAY[CASE WHEN max_delay IS NOT NULL THEN random() END], ARRAY[ceil(retention)::bigint],
        ARRAY[result], ARRAY[ceil(result_ttl)::bigint], '{}', '{}') AS f;
END $$;

CREATE FUNCTION skein_stored.skein_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored.skein_fire_schedules(clock double precision, names text[], versions bigint[], job_counts bigint[], next_times bigint[]) RETURNS TABLE(number bigint, queue text, id bigint, outcome text, headers text)
    LANGUAGE plpgsql
    SET lock_timeout TO '20ms'
    AS $$
DECLARE
    schedule skein_schedules;
BEGIN
    number := 1; -- all rows answer the one tick that makes this call
    FOR n IN 1 .. cardinality(names) LOOP
        BEGIN
            SELECT * INTO schedule FROM skein_schedules s
            WHERE s.name = names[n] AND s.version = versions[n] FOR UPDATE;
            CONTINUE WHEN NOT FOUND;
            FOR occurrence IN 1 .. job_counts[n] LOOP
                EXIT WHEN schedule.runs_left <= 0;
                SELECT e.id, e.outcome INTO id, outcome
                FROM skein_enqueue_scheduled(clock, schedule.name) AS e;
                IF outcome <> 'skipped' THEN
                    queue := schedule.queue;
                    headers := schedule.headers;
                    RETURN NEXT;
                END IF;
                IF outcome = 'created' THEN
                    schedule.runs_left := schedule.runs_left - 1;
                END IF;
            END LOOP;
            UPDATE skein_schedules s SET version = DEFAULT, runs_left = schedule.runs_left,
                next_at = CASE WHEN schedule.runs_left <= 0 THEN NULL ELSE next_times[n] END
            WHERE s.name = schedule.name;
        EXCEPTION WHEN lock_not_available THEN
            outcome := 'locked';
            RETURN NEXT;
        END;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored.skein_first_pending(queue_name text, high bigint, low bigint, first_run_at bigint, first_id bigint) RETURNS TABLE(priority bigint, run_at bigint, id bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT j.priority, j.run_at, j.id FROM skein_jobs j
    WHERE j.queue = queue_name AND j.state = skein_pending() AND j.priority BETWEEN low AND high
        AND (j.run_at, j.id) >= (first_run_at, first_id)
    ORDER BY j.priority DESC, j.run_at, j.id LIMIT 1
$$;

CREATE FUNCTION skein_stored.skein_first_state(due_at bigint, now bigint, limit_key text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN due_at > now THEN skein_scheduled()
        WHEN limit_key IS NOT NULL THEN skein_held()
        ELSE skein_pending() END
$$;

CREATE FUNCTION skein_stored.skein_forget_extensions(lease_fence text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.fence = lease_fence FOR UPDATE SKIP LOCKED));
END $$;

CREATE FUNCTION skein_stored.skein_forget_keys(queue_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    recheck_interval CONSTANT BIGINT := 3600; -- for keys that are still in use
    removed_count BIGINT;
BEGIN
    WITH due AS (
        SELECT k.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.unique_key = k.key AND j.state < skein_finished()
            OFFSET 0) AS is_used
        FROM skein_job_keys k WHERE k.queue COLLATE "C" = queue_name AND k.look_at <= now
        ORDER BY k.look_at LIMIT skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_keys k SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND k.ctid = d.tid
    )
    DELETE FROM skein_job_keys k USING due d WHERE NOT d.is_used AND k.ctid = d.tid;
    GET DIAGNOSTICS removed_count = ROW_COUNT;

    WITH due AS (
        SELECT l.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.limit_key = l.key OFFSET 0) AS is_used
        FROM skein_job_limits l WHERE l.queue COLLATE "C" = queue_name AND l.look_at <= now
        ORDER BY l.look_at LIMIT skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_limits l SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND l.ctid = d.tid
    )
    DELETE FROM skein_job_limits l USING due d WHERE NOT d.is_used AND l.ctid = d.tid;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored.skein_forget_keys_in_commit() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    PERFORM skein_forget_keys(NEW.queue, NEW.swept_at);
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_forget_names() RETURNS void
    LANGUAGE plpgsql
    AS $_$
DECLARE
    unused TEXT[];
    name_column RECORD;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_long_names WHERE used_at < now() - interval '2 days') THEN
        RETURN;
    END IF;
    unused := ARRAY(SELECT abbreviation FROM skein_long_names
        WHERE used_at < now() - interval '1 day'
        ORDER BY used_at LIMIT 10000 FOR UPDATE SKIP LOCKED);
    UPDATE skein_long_names SET used_at = now() WHERE abbreviation = ANY (unused);
    FOR name_column IN SELECT * FROM skein_name_columns() LOOP
        EXIT WHEN unused = '{}';
        EXECUTE format('SELECT ARRAY(SELECT unnest($1) EXCEPT SELECT %I FROM %s WHERE %1$I = ANY ($1))',
            name_column.attribute, name_column.relation) INTO unused USING unused;
    END LOOP;
    DELETE FROM skein_long_names WHERE abbreviation = ANY (unused);
EXCEPTION WHEN insufficient_privilege THEN
    RETURN; -- left to a role that may read all tables
END $_$;

CREATE FUNCTION skein_stored.skein_full_name(stored text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF strpos(stored, '...sha256:') = 0 THEN
        RETURN stored;
    END IF;
    RETURN coalesce((SELECT l.name FROM skein_long_names l
        WHERE l.abbreviation = stored COLLATE "default"), stored);
END $$;

CREATE FUNCTION skein_stored.skein_give_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_job_keys k
    SET id = job_id, ends_at = period_end, look_at = greatest(now + skein_key_lifetime(), period_end)
    WHERE k.queue = queue_name AND k.key = key_name;
END $$;

CREATE TABLE skein_stored.skein_job_limits (
    queue text NOT NULL,
    key text NOT NULL,
    most bigint NOT NULL,
    look_at bigint NOT NULL,
    first bigint[] DEFAULT '{-9223372036854775808,-9223372036854775808,0}'::bigint[] NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE FUNCTION skein_stored.skein_grant_slots(limits skein_stored.skein_job_limits[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    next RECORD;
    granted RECORD;
BEGIN
    SELECT array_agg(job.id) AS ids, array_agg(l.queue) AS queues, array_agg(l.key) AS keys INTO next
    FROM unnest(limits) AS l,
        skein_jobs_of_key(l.queue, l.key, l.first, skein_held(), 1) AS first_held,
        LATERAL (SELECT l.most - count(*) + CASE WHEN count(*) > l.most OR EXISTS (SELECT
                    FROM skein_jobs_of_key(l.queue, l.key, first_held.job_position, skein_pending(), 1))
                THEN skein_hold_displaced(l) ELSE 0 END AS free
            FROM (VALUES (skein_pending()), (skein_processing())) AS s (state),
                skein_jobs_of_key(l.queue, l.key, l.first, s.state, NULL) AS holder) AS slots,
        skein_jobs_of_key(l.queue, l.key, first_held.job_position, skein_held(),
            greatest(slots.free, 0)) AS job;
    IF next.ids IS NULL THEN
        RETURN;
    END IF;

    WITH pending AS (
        UPDATE skein_jobs SET state = skein_pending() WHERE ctid = ANY (ARRAY(
            SELECT j.ctid FROM skein_jobs j WHERE j.id = ANY (next.ids) AND (j.state = skein_held()) IS TRUE
            FOR NO KEY UPDATE SKIP LOCKED))
        RETURNING id, queue
    )
    SELECT coalesce(array_agg(id), '{}') AS ids, array_agg(queue) AS queues INTO granted FROM pending;
    PERFORM skein_wake_queues('queue ', granted.queues);
    IF cardinality(granted.ids) < cardinality(next.ids) THEN
        PERFORM skein_grant_stand_in(n.queue, n.key)
        FROM unnest(next.ids, next.queues, next.keys) AS n (id, queue, key)
        WHERE n.id <> ALL (granted.ids);
    END IF;
    IF skein_is_time_to_raise(next.ids[1], cardinality(next.ids),
        cardinality(limits) * skein_jobs_per_watermark_step())
    THEN
        PERFORM skein_raise_key_watermark(l) FROM unnest(limits) AS l;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_grant_stand_in(queue_name text, key_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_jobs SET state = skein_pending() WHERE id = ANY (ARRAY(
        SELECT j.id FROM skein_jobs j
        WHERE j.queue = queue_name AND j.limit_key = key_name AND j.state = skein_held()
            AND skein_job_position(j.priority, j.run_at, j.id) >= (
                SELECT l.first FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name)
        ORDER BY j.priority DESC, j.run_at, j.id LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED));
    IF FOUND THEN
        PERFORM skein_wake('queue ' || queue_name);
    ELSE
        INSERT INTO skein_slot_requests (queue, key, is_for_claims) VALUES (queue_name, key_name, true);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_group_free() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored.skein_group_in_flight() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored.skein_group_parked() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored.skein_harel_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    min_class CONSTANT INT := least(greatest(min_priority, 0), skein_top_class());
    chosen BIGINT;
BEGIN
    IF routing_keys IS NULL THEN
        -- First the groups that were never served, then the others.
        FOR first_level IN 0 .. skein_class_count() BY skein_class_count() LOOP
            RETURN QUERY
            SELECT f.* FROM generate_series(min_class, skein_top_class()) AS class CROSS JOIN LATERAL (
                SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
                WHERE g.locked_by IS NULL AND g.priority >= 0
                    AND least(g.priority, skein_top_class()) = class
                    AND g.turn >= starts[first_level + class + 1]
                    AND g.turn <= CASE WHEN first_level = 0 THEN -1 ELSE skein_max_bigint() END
                    AND (NOT needs_message OR skein_harel_has_message(g.group_id))
                ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f;
            GET DIAGNOSTICS chosen = ROW_COUNT;
            -- Groups that were served before must still compete with the lapsed ones below.
            IF first_level = 0 AND chosen >= most THEN
                RETURN;
            END IF;
        END LOOP;
    ELSE
        RETURN QUERY
        SELECT f.* FROM generate_series(0, skein_blocked_level() - 1) AS level
        CROSS JOIN unnest(routing_keys) AS k CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key = k
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < skein_class_count() THEN -1 ELSE skein_max_bigint() END
                AND (NOT needs_message OR skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE level % skein_class_count() >= min_class;
        RETURN QUERY
        SELECT f.* FROM generate_series(0, skein_blocked_level() - 1) AS level CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key IS NULL
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < skein_class_count() THEN -1 ELSE skein_max_bigint() END
                AND (NOT needs_message OR skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE or_without_key AND level % skein_class_count() >= min_class;
    END IF;
    -- A lease lapses here. No index orders these groups by turn, so only those that lapsed first are
    -- sorted: 256 more than are needed, as on SQLite.
    RETURN QUERY
    WITH lapsed AS (
        SELECT g.ctid AS tid, g.turn FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment AND g.priority >= min_priority
            AND g.lock_expiry >= starts[skein_blocked_level() + 1] AND (NOT needs_message OR skein_harel_has_message(g.group_id))
            AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                OR or_without_key AND g.routing_key IS NULL)
        ORDER BY g.lock_expiry LIMIT most + 256
    )
    SELECT f.* FROM (SELECT * FROM lapsed l ORDER BY l.turn) AS l CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, g.locked_by <> '__parked__' FROM harel_transport_groups g
        -- Another claim may just have taken it. IS TRUE keeps the planner from the index of leases.
        WHERE g.ctid = l.tid AND (g.locked_by IS NOT NULL AND g.lock_expiry < moment) IS TRUE
            AND NOT skein_is_extended(g.locked_by, moment)
        FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored.skein_harel_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[]) RETURNS TABLE(number bigint, pause double precision, seq bigint, group_id text, event text, lease_end double precision, had_lapsed boolean, headers text, attempts bigint)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
DECLARE
    requested CONSTANT BIGINT := cardinality(tokens);
    claimed BIGINT := 0;
    claimed_now BIGINT;
    tids TID[];
    names TEXT[];
    lapses BOOLEAN[];
    watermark RECORD;
    starts BIGINT[];
    needs_message BOOLEAN := false;
BEGIN
    PERFORM skein_need_new_numbers();
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    watermark := skein_read_watermark('transport harel_');
    starts := skein_harel_starts(watermark.ranges);
    LOOP
        SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
        INTO tids, names, lapses
        FROM (SELECT * FROM skein_harel_choose(requested - claimed, min_priority, routing_keys,
            or_without_key, moment, starts, needs_message) ORDER BY turn LIMIT requested - claimed) AS c;
        EXIT WHEN names IS NULL;
        PERFORM skein_harel_follow_clock(moment);

        RETURN QUERY
        WITH heads AS MATERIALIZED (
            SELECT claimed + row_number() OVER () AS number, h.*, nextval('skein_harel_turns') AS turn
            FROM (SELECT c.tid, c.group_id, c.had_lapsed, m.*
                FROM unnest(tids, names, lapses) WITH ORDINALITY
                    AS c (tid, group_id, had_lapsed, number)
                CROSS JOIN LATERAL (SELECT m.ctid AS head, m.seq, m.event, m.headers, m.attempts
                    FROM harel_transport_messages m
                    -- With an equality, the planner could take the order from the primary key.
                    WHERE m.group_id BETWEEN c.group_id AND c.group_id
                    ORDER BY m.group_id, m.seq LIMIT 1) AS m
                ORDER BY c.number) AS h
        ), leased AS (
            UPDATE harel_transport_groups g
            SET locked_by = tokens[h.number], lock_expiry = moment + lengths[h.number],
                claimed_at = moment, turn = h.turn
            FROM heads h WHERE g.ctid = h.tid
        ), counted AS (
            UPDATE harel_transport_messages m SET attempts = m.attempts + 1
            FROM heads h WHERE m.ctid = h.head AND (m.seq = h.seq) IS TRUE AND are_counted[h.number]
        )
        SELECT h.number, NULL::DOUBLE PRECISION, h.seq, h.group_id, h.event,
            moment + lengths[h.number], h.had_lapsed, h.headers,
            h.attempts + are_counted[h.number]::INT
        FROM heads h ORDER BY h.number;
        GET DIAGNOSTICS claimed_now = ROW_COUNT;

        claimed := claimed + claimed_now;
        EXIT WHEN claimed_now = cardinality(names);
        -- Some groups had no messages. Remove them, and choose again. Those that a publisher has
        -- locked are still in their places afterwards.
        PERFORM skein_harel_remove_empty(tids);
        needs_message := needs_message OR EXISTS (SELECT FROM harel_transport_groups g WHERE g.ctid = ANY (tids));
    END LOOP;
    -- Every 250 messages or so: often enough for short scans, and seldom enough for few writes.
    IF claimed > 0 AND (watermark.needs_merge
        OR skein_is_time_to_raise(pg_sequence_last_value('skein_harel_turns'), claimed, 250))
    THEN
        PERFORM skein_harel_raise_watermark(moment);
    END IF;
    IF claimed < requested THEN
        RETURN QUERY
        SELECT 0::BIGINT, min(g.lock_expiry) - moment + 0.000001, NULL::BIGINT, NULL, NULL,
            NULL::DOUBLE PRECISION, NULL::BOOLEAN, NULL, NULL::BIGINT
        FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry BETWEEN moment AND moment + 5;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_harel_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF lease_end > moment AND EXISTS (SELECT FROM harel_transport_groups g
        WHERE g.group_id = name
            AND (g.locked_by = token AND (g.lock_expiry > moment OR skein_is_extended(token, moment))) IS TRUE
            AND NOT EXISTS (SELECT FROM harel_transport_groups l WHERE l.group_id = name
                FOR NO KEY UPDATE SKIP LOCKED))
    THEN
        PERFORM skein_record_extension(token, lease_end, moment);
        RETURN true;
    END IF;
    UPDATE harel_transport_groups g SET lock_expiry = lease_end
    WHERE g.group_id = name AND (g.locked_by = token) IS TRUE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM skein_forget_extensions(token);
    IF untried_seq IS NOT NULL THEN
        UPDATE harel_transport_messages m SET attempts = m.attempts - 1
        WHERE m.seq = untried_seq AND m.attempts > 0;
    END IF;
    IF lease_end <= moment THEN
        PERFORM skein_wake('transport harel_');
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored.skein_harel_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[], all_attempts bigint[] DEFAULT '{}'::bigint[]) RETURNS TABLE(number bigint, lease_end double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    extended BIGINT[]; -- the indexes of the extensions whose token holds
    held BIGINT[]; -- the other indexes whose token holds
    held_groups TID[];
    removed BIGINT[]; -- those of them whose message leaves its group
    shrunk_groups TID[];
    freed_groups TID[];
    target_seqs BIGINT[];
BEGIN
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    group_ids := skein_harel_stored_groups(group_ids);
    IF verbs && '{extend,park}' THEN
        PERFORM pg_current_xact_id(); -- for the low watermarks
        PERFORM skein_harel_follow_clock(moment);
    END IF;
    -- All parks share one token, so only the message can show that it is still the same park.
    IF '__parked__' = ANY (tokens) THEN
        PERFORM FROM harel_transport_groups g WHERE g.group_id = ANY (group_ids)
        ORDER BY g.group_id COLLATE "C" FOR NO KEY UPDATE;
        tokens := ARRAY(
            SELECT CASE WHEN r.token <> '__parked__' OR skein_harel_places(ARRAY[r.seq]) <> '{}'
                THEN r.token END
            FROM unnest(tokens, seqs) WITH ORDINALITY AS r (token, seq, number) ORDER BY r.number);
    END IF;
    IF 'extend' = ANY (verbs) THEN
        extended := ARRAY(
            SELECT r.number FROM unnest(verbs, group_ids, tokens, lengths, are_untried, seqs)
                WITH ORDINALITY AS r (verb, group_id, token, length, is_untried, seq, number)
            WHERE CASE WHEN r.verb = 'extend' THEN skein_harel_extend(r.group_id, r.token, moment,
                moment + r.length, CASE WHEN r.is_untried THEN r.seq END) END);
    END IF;

    SELECT array_agg(request.number), array_agg(l.tid),
        array_agg(request.number) FILTER (WHERE request.verb IN ('ack', 'move', 'bury')),
        array_agg(l.tid) FILTER (WHERE request.verb IN ('ack', 'move', 'bury')),
        array_agg(l.tid) FILTER (WHERE request.verb <> 'park')
    INTO held, held_groups, removed, shrunk_groups, freed_groups
    FROM (SELECT DISTINCT ON (group_id COLLATE "C", token) *
        FROM (SELECT unnest(group_ids) AS group_id, unnest(tokens) AS token, unnest(verbs) AS verb,
            generate_subscripts(group_ids, 1)::bigint AS number) AS numbered
        WHERE verb <> 'extend' ORDER BY group_id COLLATE "C", token, number) AS request
    CROSS JOIN LATERAL (SELECT g.ctid AS tid FROM harel_transport_groups g
        WHERE g.group_id = request.group_id AND (g.locked_by = request.token) IS TRUE
        FOR NO KEY UPDATE) AS l;

    IF true = ANY (are_untried) THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(held) AS n WHERE are_untried[n]);
        UPDATE harel_transport_messages m SET attempts = m.attempts - 1
        WHERE m.ctid = ANY ((SELECT skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE AND m.attempts > 0;
    END IF;
    IF 'bury' = ANY (verbs) THEN
        PERFORM skein_dead_letter_message(floor(moment)::bigint, letters_of[n], new_events[n],
            new_headers[n], m.attempts, all_errors[n])
        FROM unnest(removed) AS n CROSS JOIN LATERAL (SELECT m.attempts
            FROM harel_transport_messages m WHERE m.seq = seqs[n] OFFSET 0) AS m
        WHERE verbs[n] = 'bury';
    END IF;
    IF removed IS NOT NULL THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(removed) AS n);
        DELETE FROM harel_transport_messages m
        WHERE m.ctid = ANY ((SELECT skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE;
        PERFORM skein_harel_remove_empty(shrunk_groups);
    END IF;

    IF 'park' = ANY (verbs) THEN
        UPDATE harel_transport_groups g SET lock_expiry = moment + lengths[n], locked_by = '__parked__'
        FROM unnest(held, held_groups) AS h (n, tid) WHERE g.ctid = h.tid AND verbs[n] = 'park';
    END IF;
    UPDATE harel_transport_groups g SET locked_by = NULL, lock_expiry = moment
    WHERE g.ctid = ANY (freed_groups);
    IF FOUND OR 'park' = ANY (verbs) THEN -- a group with messages is free, or will be
        PERFORM skein_wake('transport harel_');
    END IF;

    IF 'move' = ANY (verbs) THEN
        PERFORM skein_harel_publish(array_agg(new_groups[n]), array_agg(new_events[n]),
            array_agg(0::BIGINT), array_agg(new_keys[n]), array_agg(false),
            array_agg(new_headers[n]))
        FROM unnest(removed) AS n WHERE verbs[n] = 'move' HAVING count(*) > 0;
    END IF;
    RETURN QUERY SELECT n, moment + lengths[n] FROM unnest(held || extended) AS n ORDER BY n;
END $$;

CREATE FUNCTION skein_stored.skein_harel_follow_clock(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM skein_lower_watermark('transport harel_',
        skein_harel_rest_of_level(skein_blocked_level(), floor(moment)::bigint), true);
END $$;

CREATE FUNCTION skein_stored.skein_harel_has_message(name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = name);
END $$;

CREATE FUNCTION skein_stored.skein_harel_lower_mark() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    max_bigint CONSTANT BIGINT := 9223372036854775807 /* max_bigint */;
    level CONSTANT BIGINT := CASE WHEN NEW.locked_by IS NOT NULL THEN 10 /* blocked_level */
        ELSE least(NEW.priority, 4 /* top_class */)
            + CASE WHEN NEW.turn < 0 THEN 0 ELSE 5 /* class_count */ END END;
    number CONSTANT BIGINT :=
        CASE WHEN NEW.locked_by IS NULL THEN NEW.turn ELSE floor(NEW.lock_expiry)::bigint END;
BEGIN
    IF NEW.priority >= 0 THEN
        EXECUTE format('INSERT INTO %1$I.skein_watermark_requests (list, generation, range)
            SELECT $1, coalesce($4, m.generation), needed
            FROM %1$I.skein_range($2, $3) AS needed LEFT JOIN %1$I.skein_watermarks m ON m.list = $1
            WHERE $4 IS NOT NULL OR NOT (m.ranges @> needed AND coalesce(m.proposed @> needed, true))',
            TG_TABLE_SCHEMA)
        USING 'transport harel_'::text, ARRAY[level, number], ARRAY[level, max_bigint],
            CASE WHEN current_setting('transaction_isolation') <> 'read committed' THEN max_bigint END;
    END IF;
    RETURN NULL;
END $_$;

CREATE FUNCTION skein_stored.skein_harel_places(seqs bigint[]) RETURNS tid[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(SELECT m.ctid FROM harel_transport_messages m WHERE m.seq = ANY (seqs)
        ORDER BY m.seq);
END $$;

CREATE FUNCTION skein_stored.skein_harel_publish(group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    has_all_groups BOOLEAN := false;
BEGIN
    PERFORM pg_current_xact_id(); -- the low watermarks need this before any turn is taken
    PERFORM skein_need_new_numbers();
    group_ids := skein_harel_stored_groups(group_ids);
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_harel_turns')
                - CASE WHEN request.is_last THEN 0 ELSE skein_new_turn_offset() END AS turn
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS number) AS message
                ORDER BY group_id COLLATE "C", number) AS first_message
                ORDER BY number OFFSET 0) AS request
            WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = request.group_id
                OFFSET 0 FOR KEY SHARE)
        ), created AS (
            INSERT INTO harel_transport_groups (group_id, priority, routing_key, turn)
            SELECT m.group_id, m.priority, m.routing_key, m.turn FROM missing m
            ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
    END LOOP;

    INSERT INTO harel_transport_messages (group_id, event, headers)
    SELECT unnest(group_ids), unnest(events), unnest(all_headers);
    PERFORM skein_wake('transport harel_');
END $$;

CREATE FUNCTION skein_stored.skein_harel_raise_watermark(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        skein_lock_watermark('transport harel_', 'harel_transport_groups');
    last_turn CONSTANT BIGINT := coalesce(pg_sequence_last_value('skein_harel_turns'), 0);
    starts BIGINT[];
    seen skein_ranges := '{}';
    highest BIGINT;
    lowest BIGINT;
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    END IF;
    starts := skein_harel_starts(watermark.ranges);
    FOR level IN 0 .. skein_blocked_level() LOOP
        IF level = skein_blocked_level() THEN
            highest := floor(moment);
            SELECT floor(g.lock_expiry) INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= starts[level + 1]
                AND g.lock_expiry < highest
            ORDER BY g.lock_expiry LIMIT 1;
        ELSE
            highest := last_turn - CASE WHEN level < skein_class_count()
                THEN skein_new_turn_offset() ELSE skein_turn_lag() END;
            SELECT g.turn INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn BETWEEN starts[level + 1] AND highest
            ORDER BY g.turn LIMIT 1;
        END IF;
        seen := seen + skein_ranges(skein_harel_rest_of_level(level, coalesce(lowest, highest)));
    END LOOP;
    PERFORM skein_raise_watermark(watermark, seen);
END $$;

CREATE FUNCTION skein_stored.skein_harel_remove_empty(tids tid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_count BIGINT := 0;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN 0;
    END IF;
    tids := ARRAY(SELECT g.ctid FROM harel_transport_groups g WHERE g.ctid = ANY (tids)
        AND NOT EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id OFFSET 0)
        FOR UPDATE SKIP LOCKED);
    IF tids <> '{}' THEN
        DELETE FROM harel_transport_groups g WHERE g.ctid = ANY (tids) AND NOT EXISTS (
            SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id OFFSET 0);
        GET DIAGNOSTICS removed_count = ROW_COUNT;
    END IF;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored.skein_harel_rest_of_level(level bigint, number bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[level, number], ARRAY[level, skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored.skein_harel_starts(ranges skein_stored.skein_ranges) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT (lower(ranges * skein_ranges(skein_harel_rest_of_level(level,
            CASE WHEN level = skein_blocked_level() THEN skein_min_bigint()
                WHEN level < skein_class_count() THEN -skein_new_turn_offset() ELSE 0 END))))[2]
        FROM generate_series(0, skein_blocked_level()) AS level);
END $$;

CREATE FUNCTION skein_stored.skein_harel_stored_groups(names text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF strpos(array_to_string(names, ''), '...sha256:') = 0 THEN
        RETURN names;
    END IF;
    RETURN ARRAY(SELECT coalesce(
            (SELECT g.group_id FROM harel_transport_groups g WHERE g.group_id = n.name),
            (SELECT g.group_id FROM harel_transport_groups g WHERE g.group_id = skein_full_name(n.name)
                AND skein_full_name(g.group_id) = g.group_id),
            n.name)
        FROM unnest(names) WITH ORDINALITY AS n (name, number) ORDER BY n.number);
END $$;

CREATE FUNCTION skein_stored.skein_harel_take_turn() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    NEW.turn := nextval(format('%I.skein_harel_turns', TG_TABLE_SCHEMA));
    RETURN NEW;
END $$;

CREATE FUNCTION skein_stored.skein_has_open_writer(its_table regclass, version xid) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    writer_pid INT;
    writer_age INT;
BEGIN
    SELECT max(l.pid), max(age(l.transactionid)) INTO writer_pid, writer_age
    FROM pg_locks l GROUP BY l.virtualtransaction
    HAVING bool_or(l.relation IN (its_table, 'skein_watermarks'::regclass))
        AND bool_or(age(l.transactionid) > age(version))
    ORDER BY 2 DESC LIMIT 1;
    IF writer_age > 1000 THEN
        RAISE INFO USING ERRCODE = 'SK001', MESSAGE = format('claims from %s become slower while '
            'the transaction of server process %s is open, since it may still add rows',
            its_table, writer_pid);
    END IF;
    RETURN FOUND;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN true;
END $$;

CREATE FUNCTION skein_stored.skein_heartbeat(id bigint, worker text, attempt bigint, visibility interval DEFAULT '00:05:00'::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN CASE (skein_finish_one(id, worker, attempt, 'extend',
            seconds => skein_checked_visibility(visibility))).is_stopping
        WHEN true THEN 'stop_requested' WHEN false THEN 'extended' ELSE 'stale' END;
END $$;

CREATE FUNCTION skein_stored.skein_held() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored.skein_hold_displaced(stored skein_stored.skein_job_limits) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    displaced_ids CONSTANT BIGINT[] := ARRAY(
        SELECT job.id
        FROM (VALUES (skein_pending(), NULL), (skein_processing(), NULL), (skein_held(), stored.most))
            AS s (state, max_jobs),
            skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, s.max_jobs) AS job
        ORDER BY job.worker IS NULL, job.job_position OFFSET stored.most);
    held_count BIGINT;
BEGIN
    UPDATE skein_jobs SET state = skein_held() WHERE id = ANY (ARRAY(
        SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (displaced_ids) AND (j.state = skein_pending() AND j.worker IS NULL) IS TRUE
        FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS held_count = ROW_COUNT;
    RETURN held_count;
END $$;

CREATE FUNCTION skein_stored.skein_hold_overtaken(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    keys TEXT[];
BEGIN
    WITH overtaken AS (
        UPDATE skein_jobs j
        SET state = skein_held(), worker = NULL, leased_until = NULL, claimed_at = NULL
        WHERE j.id = ANY (ARRAY(
            SELECT lapsed.id FROM skein_jobs lapsed
            WHERE lapsed.queue = queue_name AND lapsed.state = skein_pending()
                AND lapsed.worker IS NOT NULL AND lapsed.limit_key IS NOT NULL
                AND (-lapsed.priority::numeric, lapsed.run_at, lapsed.id) > (
                    SELECT -held.priority::numeric, held.run_at, held.id FROM skein_jobs held
                    WHERE held.queue = queue_name AND held.limit_key = lapsed.limit_key
                        AND held.state = skein_held()
                    ORDER BY held.priority DESC, held.run_at, held.id LIMIT 1)
            FOR UPDATE SKIP LOCKED))
        RETURNING j.limit_key
    )
    SELECT array_agg(o.limit_key) INTO keys FROM overtaken o;
    IF keys IS NOT NULL THEN
        PERFORM skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_instant(given double precision) RETURNS double precision
    LANGUAGE sql
    AS $$
    SELECT coalesce(given, extract(epoch FROM clock_timestamp()))
$$;

CREATE FUNCTION skein_stored.skein_is_extended(lease_fence text, now double precision) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_lease_extensions e
        WHERE e.fence = lease_fence AND e.leased_until >= now);
END $$;

CREATE FUNCTION skein_stored.skein_is_leased(id bigint, attempt bigint, leased_until bigint, now bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT leased_until >= now OR skein_is_extended(skein_job_fence(id, attempt), now)
$$;

CREATE FUNCTION skein_stored.skein_is_time_to_raise(number bigint, claimed bigint, period bigint) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT abs(number % 1009) * 624 % 1009 * period < claimed * 1009
$$;

CREATE FUNCTION skein_stored.skein_job_fence(id bigint, attempt bigint) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT id::text || '/' || attempt::text
$$;

CREATE FUNCTION skein_stored.skein_job_position(priority bigint, run_at bigint, id bigint) RETURNS bigint[]
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT ARRAY[~priority, run_at, id]
$$;

CREATE FUNCTION skein_stored.skein_job_scans(ranges skein_stored.skein_ranges) RETURNS TABLE(high bigint, low bigint, run_at bigint, id bigint)
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT scan.* FROM unnest(ranges) AS r CROSS JOIN LATERAL (VALUES
        (~(lower(r))[1], ~(lower(r))[1], (lower(r))[2], (lower(r))[3]),
        (CASE WHEN lower_inf(r) THEN skein_max_bigint()
            WHEN (lower(r))[1] < skein_max_bigint() THEN ~((lower(r))[1] + 1) END,
            coalesce(~(upper(r))[1], skein_min_bigint()), skein_min_bigint(), 0)
    ) AS scan (high, low, run_at, id)
    WHERE scan.high >= scan.low
$$;

CREATE FUNCTION skein_stored.skein_jobs_of_key(queue_name text, key_name text, first bigint[], job_state integer, max_jobs bigint) RETURNS TABLE(id bigint, worker text, job_position bigint[])
    LANGUAGE sql STABLE
    AS $$
    SELECT job.id, job.worker, skein_job_position(job.priority, job.run_at, job.id)
    FROM (VALUES (~first[1], ~first[1], first[2], first[3]), -- as in `skein_job_scans`
        (~(nullif(first[1], skein_max_bigint()) + 1), skein_min_bigint(), skein_min_bigint(), 0)
    ) AS scan (high, low, run_at, id) CROSS JOIN LATERAL (
        SELECT j.id, j.priority, j.run_at, j.worker FROM skein_jobs j
        WHERE j.queue = queue_name AND j.limit_key = key_name AND j.state = (SELECT job_state)
            AND j.priority BETWEEN scan.low AND scan.high AND (j.run_at, j.id) >= (scan.run_at, scan.id)
        ORDER BY j.priority DESC, j.run_at, j.id LIMIT max_jobs) AS job
    LIMIT max_jobs
$$;

CREATE FUNCTION skein_stored.skein_jobs_per_watermark_step() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 50$$;

CREATE FUNCTION skein_stored.skein_keep_names(abbreviations text[], names text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    UPDATE skein_long_names SET used_at = now() WHERE abbreviation = ANY (ARRAY(
        SELECT l.abbreviation FROM skein_long_names l
        WHERE l.abbreviation = ANY (abbreviations) AND (l.used_at <= now() - interval '1 hour') IS TRUE
        FOR UPDATE SKIP LOCKED));
    INSERT INTO skein_long_names (abbreviation, name)
    SELECT * FROM unnest(abbreviations, names) AS new (abbreviation, name)
    WHERE NOT EXISTS (SELECT FROM skein_long_names l
        WHERE l.abbreviation = new.abbreviation AND l.used_at > now() - interval '12 hours' OFFSET 0)
    ORDER BY 1
    ON CONFLICT (abbreviation) DO UPDATE SET used_at = now();
    IF FOUND THEN
        PERFORM skein_forget_names();
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_kept_ends() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10000$$;

CREATE FUNCTION skein_stored.skein_kept_errors() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10$$;

CREATE FUNCTION skein_stored.skein_key_holder(queue_name text, key_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    key_row skein_job_keys;
    holder_id BIGINT;
    locked_id BIGINT;
    is_processing BOOLEAN;
BEGIN
    INSERT INTO skein_job_keys AS k (queue, key, id, look_at)
    VALUES (queue_name, key_name, 0, now + skein_key_lifetime())
    ON CONFLICT (queue, key) DO UPDATE SET id = k.id WHERE false;
    SELECT * INTO key_row FROM skein_job_keys k WHERE k.queue = queue_name AND k.key = key_name;
    IF key_row.ends_at > now THEN
        PERFORM skein_lock_unclaimed_job(key_row.id);
        RETURN key_row.id;
    END IF;
    LOOP -- search again after the lock, since a claim may come between the two
        SELECT j.id, j.state = skein_processing() INTO holder_id, is_processing FROM skein_jobs j
        WHERE j.queue = queue_name AND j.unique_key = key_name AND j.state < skein_finished()
            AND (j.state <> skein_processing() AND j.worker IS NULL AND j.attempts < j.max_attempts
                    AND (j.expires_at IS NULL OR j.expires_at > now)
                OR j.is_unique_running AND (j.state = skein_processing()
                        AND skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND (j.expires_at IS NULL OR j.expires_at > now)))
        ORDER BY j.id <> key_row.id, j.id LIMIT 1;
        IF holder_id IS NULL OR is_processing OR holder_id = locked_id THEN
            RETURN holder_id;
        END IF;
        locked_id := CASE WHEN skein_lock_unclaimed_job(holder_id) THEN holder_id END;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored.skein_key_lifetime() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 60$$;

CREATE FUNCTION skein_stored.skein_last_notification(channel text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := skein_stored_name(skein_required('channel', channel), false);
BEGIN
    RETURN (SELECT coalesce(max(n.id), 0) FROM skein_notifications n WHERE n.channel = stored_channel);
END $$;

CREATE FUNCTION skein_stored.skein_lock_keys(now bigint, queues text[], keys text[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    new_count BIGINT;
BEGIN
    INSERT INTO skein_job_keys AS k (queue, key, id, look_at)
    SELECT DISTINCT n.queue, n.key, 0, now + skein_key_lifetime()
    FROM unnest(queues, keys) AS n (queue, key)
    WHERE n.key IS NOT NULL ORDER BY n.queue, n.key
    ON CONFLICT (queue, key) DO UPDATE SET id = k.id WHERE false; -- locks the row without writing
    GET DIAGNOSTICS new_count = ROW_COUNT;
    RETURN new_count;
END $$;

CREATE TABLE skein_stored.skein_slot_requests (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    queue text NOT NULL,
    key text NOT NULL,
    slots bigint,
    first bigint[],
    enqueued_at bigint,
    is_for_claims boolean NOT NULL,
    transaction_id bigint DEFAULT txid_current() NOT NULL,
    requested_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
)
WITH (vacuum_truncate=off);

CREATE FUNCTION skein_stored.skein_lock_limit(request skein_stored.skein_slot_requests) RETURNS skein_stored.skein_job_limits
    LANGUAGE plpgsql
    AS $$
DECLARE
    stored skein_job_limits;
    is_lowered BOOLEAN;
BEGIN
    LOOP
        SELECT * INTO stored FROM skein_job_limits l
        WHERE l.queue = request.queue AND l.key = request.key FOR NO KEY UPDATE;
        EXIT WHEN FOUND OR request.slots IS NULL;
        INSERT INTO skein_job_limits (queue, key, most, look_at)
        VALUES (request.queue, request.key, request.slots, request.enqueued_at + skein_key_lifetime())
        ON CONFLICT DO NOTHING;
    END LOOP;
    IF stored.most <> request.slots OR request.first < stored.first
        OR stored.look_at < request.enqueued_at + skein_key_lifetime() / 2
    THEN
        is_lowered := request.slots < stored.most;
        UPDATE skein_job_limits l SET most = coalesce(request.slots, l.most),
            first = least(l.first, request.first),
            look_at = CASE WHEN l.look_at < request.enqueued_at + skein_key_lifetime() / 2
                THEN request.enqueued_at + skein_key_lifetime() ELSE l.look_at END
        WHERE l.queue = request.queue AND l.key = request.key RETURNING * INTO stored;
        IF is_lowered THEN
            PERFORM skein_hold_displaced(stored);
        END IF;
    END IF;
    RETURN stored;
END $$;

CREATE FUNCTION skein_stored.skein_lock_unclaimed_job(job_id bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM skein_jobs j
    WHERE j.id = job_id AND (j.state IN (skein_pending(), skein_scheduled(), skein_held())) IS TRUE
    FOR KEY SHARE;
    RETURN FOUND;
END $$;

CREATE TABLE skein_stored.skein_watermarks (
    list text NOT NULL,
    ranges skein_stored.skein_ranges DEFAULT '{(,)}'::skein_stored.skein_ranges NOT NULL,
    proposed skein_stored.skein_ranges,
    is_published boolean DEFAULT false NOT NULL,
    generation bigint DEFAULT 0 NOT NULL
);

CREATE FUNCTION skein_stored.skein_lock_watermark(its_list text, its_table regclass) RETURNS skein_stored.skein_watermarks
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_requests CONSTANT BIGINT := 10000;
    watermark skein_watermarks;
    version XID;
    snapshot PG_SNAPSHOT;
    can_step BOOLEAN;
    requested skein_ranges;
    request_count BIGINT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_find_watermark(its_list)) THEN
        INSERT INTO skein_watermarks (list) SELECT its_list
        WHERE skein_may_create_row('skein_watermarks', its_list) ON CONFLICT DO NOTHING;
    END IF;
    SELECT * INTO watermark FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM skein_find_watermark(its_list)) FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    SELECT m.xmin, pg_current_snapshot() INTO version, snapshot FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM skein_find_watermark(its_list));
    IF age(version) <= age(pg_snapshot_xmax(snapshot)::xid) THEN
        -- A row that seems to come from the future is so old that transaction ids have wrapped.
        watermark.proposed := NULL;
    END IF;
    can_step := CASE
        WHEN watermark.proposed IS NULL THEN true
        WHEN age(version) <= 0 THEN false -- this transaction may have written it
        WHEN NOT watermark.is_published THEN true
        WHEN age(version) >= age(pg_snapshot_xmin(snapshot)::xid) THEN true -- no older one is open
        -- A long transaction may not be a writer. The check is expensive, so short ones skip it.
        WHEN age(pg_snapshot_xmin(snapshot)::xid) <= 50 THEN false
        ELSE NOT skein_has_open_writer(its_table, version) END;

    WITH merged AS (
        DELETE FROM skein_watermark_requests WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM skein_watermark_requests r
            WHERE r.list = its_list AND r.generation >= watermark.generation - 1 LIMIT max_requests))
        RETURNING range
    )
    SELECT coalesce(range_agg(range), '{}'), count(*) INTO requested, request_count FROM merged;
    watermark.ranges := watermark.ranges + requested;
    watermark.proposed := watermark.proposed + requested;
    IF can_step AND request_count < max_requests THEN
        RETURN watermark;
    ELSIF request_count > 0 THEN
        PERFORM skein_write_watermark(watermark);
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_lower_job_watermark() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    PERFORM skein_lower_watermark('queue ' || NEW.queue,
        skein_rest_of_priority(NEW.priority, NEW.run_at, NEW.id));
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_lower_watermark(its_list text, needed skein_stored.skein_range, is_permanent boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_current CONSTANT BOOLEAN := current_setting('transaction_isolation') = 'read committed';
    watermark RECORD;
BEGIN
    SELECT * INTO watermark FROM skein_find_watermark(its_list);
    IF is_current OR is_permanent THEN
        IF NOT FOUND
            OR watermark.ranges @> needed AND coalesce(watermark.proposed @> needed, true)
        THEN
            RETURN;
        END IF;
        IF (SELECT r.ranges @> needed FROM skein_requested_ranges(its_list, watermark.generation) r)
        THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO skein_watermark_requests (list, generation, range)
    VALUES (its_list, CASE WHEN is_current THEN watermark.generation ELSE skein_max_bigint() END,
        needed);
END $$;

CREATE FUNCTION skein_stored.skein_max_bigint() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 9223372036854775807$$;

CREATE FUNCTION skein_stored.skein_max_doublings() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1000$$;

CREATE FUNCTION skein_stored.skein_max_error_length() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1024$$;

CREATE FUNCTION skein_stored.skein_max_page_bytes() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1048576$$;

CREATE FUNCTION skein_stored.skein_max_ranges() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 32$$;

CREATE FUNCTION skein_stored.skein_may_create_row(its_table regclass, key text) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT pg_try_advisory_xact_lock(hashtextextended(key, its_table::oid::bigint))
$$;

CREATE FUNCTION skein_stored.skein_merge_slot_requests(requests skein_stored.skein_slot_requests[]) RETURNS skein_stored.skein_slot_requests[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT ROW(NULL, r.queue, r.key,
            (array_agg(r.slots ORDER BY r.slots IS NULL, r.requested_at DESC))[1], min(r.first),
            max(r.enqueued_at + extract(epoch FROM clock_timestamp() - r.requested_at)::bigint),
            NULL, NULL, NULL)::skein_slot_requests
        FROM unnest(requests) AS r GROUP BY r.queue, r.key ORDER BY r.queue, r.key);
END $$;

CREATE FUNCTION skein_stored.skein_microsecond(clock double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT round(coalesce(clock, extract(epoch FROM clock_timestamp())) * 1e6)::bigint
$$;

CREATE FUNCTION skein_stored.skein_min_bigint() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT (-9223372036854775807 - 1)$$;

CREATE FUNCTION skein_stored.skein_nack_message(token text, delay interval DEFAULT NULL::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_finish_message(token, CASE WHEN delay > '0' THEN 'park' ELSE 'release' END,
        skein_checked_length('delay', delay, false));
END $$;

CREATE FUNCTION skein_stored.skein_name_columns() RETURNS TABLE(relation regclass, attribute name)
    LANGUAGE sql STABLE
    AS $$
    SELECT c.oid::regclass, a.attname FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
    WHERE c.relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
        AND (c.relname IN ('skein_jobs', 'skein_job_keys', 'skein_job_limits', 'skein_sweeps',
                'skein_paused_queues', 'skein_throughput', 'skein_locks', 'skein_rate_windows',
                'skein_paced_limits', 'skein_schedules', 'skein_events', 'skein_removed_events',
                'skein_consumers', 'skein_notifications', 'skein_removed_notifications')
            OR c.relname IN (SELECT substr(p.name, 11) || suffix
                FROM skein_parts p, unnest('{transport_groups,transport_messages}'::text[]) AS suffix
                WHERE p.name LIKE 'transport %'))
        AND (a.attname IN ('name', 'queue', 'topic', 'channel', 'unique_key', 'limit_key',
                'group_id', 'routing_key')
            OR a.attname = 'key' AND c.relname NOT IN ('skein_events', 'skein_notifications'))
    ORDER BY c.relname, a.attnum
$$;

CREATE FUNCTION skein_stored.skein_need_new_numbers() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_home h
        WHERE h.started_at = pg_postmaster_start_time() AND h.table_oid = h.tableoid)
    THEN
        INSERT INTO skein_home (place, table_oid, started_at)
        VALUES (skein_place(), 'skein_home'::regclass, pg_postmaster_start_time());
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_new_turn_offset() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4611686018427387904$$;

CREATE FUNCTION skein_stored.skein_next_change(queue_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    next_change CONSTANT BIGINT := least(
        (SELECT min(run_at) FROM skein_jobs
        WHERE queue = queue_name AND state = skein_scheduled()
            AND run_at BETWEEN now - skein_poll_interval() AND now + skein_poll_interval()
            AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)),
        (SELECT skein_add(min(leased_until), 1) FROM skein_jobs
        WHERE queue = queue_name AND state = skein_processing()
            AND leased_until BETWEEN now - skein_poll_interval() AND now + skein_poll_interval()),
        (SELECT min(expires_at) FROM skein_jobs
        WHERE queue = queue_name AND state < skein_finished()
            AND expires_at BETWEEN now - skein_poll_interval() AND now + skein_poll_interval()));
BEGIN
    RETURN CASE WHEN next_change IS NOT NULL THEN greatest(now + 1, next_change) END;
END $$;

CREATE FUNCTION skein_stored.skein_note_removed_events() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    INSERT INTO skein_removed_events AS r
    SELECT g.topic, max(g.id) FROM gone g GROUP BY g.topic ORDER BY g.topic
    ON CONFLICT (topic) DO UPDATE SET last = greatest(r.last, EXCLUDED.last);
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_note_removed_notifications() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    INSERT INTO skein_removed_notifications AS r
    SELECT g.channel, max(g.id) FROM gone g GROUP BY g.channel ORDER BY g.channel
    ON CONFLICT (channel) DO UPDATE SET last = greatest(r.last, EXCLUDED.last);
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_note_throughput() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    IF TG_OP = 'INSERT' THEN
        PERFORM skein_add_throughput(n.queue, count(*), 0) FROM new_rows n
        WHERE n.state < skein_finished() GROUP BY n.queue;
    ELSIF TG_OP = 'DELETE' THEN
        PERFORM skein_add_throughput(o.queue, 0, count(*)) FROM old_rows o
        WHERE o.state < skein_finished() GROUP BY o.queue;
    ELSE
        PERFORM skein_add_throughput(o.queue, 0, count(*))
        FROM old_rows o JOIN new_rows n ON n.id = o.id
        WHERE o.state < skein_finished() AND n.state >= skein_finished() GROUP BY o.queue;
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_notify(channel text, payload json, headers json DEFAULT NULL::json, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT n.id FROM skein_publish_notifications(NULL,
        skein_stored_name(skein_required('channel', channel)), '{}',
        ARRAY[skein_checked_json('payload', skein_required('payload', payload))],
        ARRAY[skein_checked_headers(headers)]) AS n);
END $$;

CREATE FUNCTION skein_stored.skein_now(given double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT floor(coalesce(given, extract(epoch FROM clock_timestamp())))::bigint
$$;

CREATE FUNCTION skein_stored.skein_open_consumer(topic text, consumer text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (skein_enter_consumer(skein_stored_name(skein_required('topic', topic)),
        skein_stored_name(skein_required('consumer', consumer)),
        start => NULL, saved_counts => true, is_first => true)).read;
END $$;

CREATE FUNCTION skein_stored.skein_outcome_cancelled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored.skein_outcome_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored.skein_outcome_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored.skein_outcome_gone() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored.skein_outcome_unknown() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored.skein_pass_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_jobs j SET is_unique_running = false
    WHERE j.is_unique_running AND j.state <> skein_dead() AND j.id = (
        SELECT k.id FROM skein_job_keys k WHERE k.queue = queue_name AND k.key = key_name);
    PERFORM skein_give_key(queue_name, key_name, job_id, period_end, now);
END $$;

CREATE FUNCTION skein_stored.skein_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored.skein_pending_ranges(queue_name text, ranges skein_stored.skein_ranges) RETURNS skein_stored.skein_ranges
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    priorities_left INT := 4;
    scan RECORD;
    job RECORD;
    seen skein_ranges := '{}';
BEGIN
    FOR scan IN SELECT * FROM skein_job_scans(ranges) LOOP
        LOOP
            SELECT * INTO job
            FROM skein_first_pending(queue_name, scan.high, scan.low, scan.run_at, scan.id);
            EXIT WHEN NOT FOUND;
            priorities_left := priorities_left - 1;
            IF priorities_left = 0 THEN
                RETURN seen + skein_ranges(
                    skein_range(skein_job_position(job.priority, job.run_at, job.id), NULL));
            END IF;
            seen := seen + skein_ranges(skein_rest_of_priority(job.priority, job.run_at, job.id));
            EXIT WHEN job.priority = scan.low;
            scan.high := job.priority - 1;
        END LOOP;
    END LOOP;
    RETURN seen;
END $$;

CREATE FUNCTION skein_stored.skein_place() RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN concat_ws(' ', (SELECT system_identifier FROM pg_control_system()),
        (SELECT oid FROM pg_database WHERE datname = current_database()),
        left(pg_walfile_name(pg_current_wal_lsn()), 8));
EXCEPTION WHEN OTHERS THEN
    RETURN extract(epoch FROM pg_postmaster_start_time())::text;
END $$;

CREATE FUNCTION skein_stored.skein_poll_interval() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored.skein_prepare_slots(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM skein_slot_requests r WHERE r.queue = queue_name AND r.is_for_claims) THEN
        PERFORM skein_take_slot_requests(queue_name);
    END IF;
    IF EXISTS (SELECT FROM skein_jobs j WHERE j.queue = queue_name AND j.state = skein_pending()
        AND j.worker IS NOT NULL AND j.limit_key IS NOT NULL)
    THEN
        PERFORM skein_hold_overtaken(queue_name);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored.skein_promote_due(queue_name text, since bigint, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_paused CONSTANT BOOLEAN :=
        EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name);
    promoted_count BIGINT;
    keys TEXT[];
    held_ids BIGINT[];
BEGIN
    WITH promoted AS (
        UPDATE skein_jobs j SET
            state = CASE WHEN j.state = skein_scheduled() AND j.limit_key IS NOT NULL
                THEN skein_held() ELSE skein_pending() END,
            -- A lapsed job keeps its worker, except in a paused queue, which holds it like any job.
            worker = CASE WHEN NOT is_paused THEN j.worker END
        WHERE j.id = ANY (ARRAY(
            SELECT due.id FROM (
                SELECT s.id FROM skein_jobs s
                WHERE s.queue = queue_name AND s.state = skein_scheduled()
                    AND s.run_at > since AND s.run_at <= now
                ORDER BY s.run_at, s.id LIMIT skein_sweep_size()
                FOR NO KEY UPDATE SKIP LOCKED) AS due
            UNION ALL
            -- A lease lapses here.
            SELECT lapsed.id FROM (
                SELECT s.id FROM skein_jobs s
                WHERE s.queue = queue_name AND s.state = skein_processing()
                    AND s.leased_until > since AND s.leased_until < now
                    AND s.attempts < s.max_attempts AND (s.expires_at IS NULL OR s.expires_at > now)
                    AND NOT skein_is_leased(s.id, s.attempts, s.leased_until, now)
                ORDER BY s.leased_until LIMIT skein_sweep_size()
                FOR UPDATE SKIP LOCKED) AS lapsed))
        RETURNING j.id, j.state, j.limit_key
    )
    SELECT count(*), array_agg(p.limit_key) FILTER (WHERE p.state = skein_held()),
        array_agg(p.id) FILTER (WHERE p.state = skein_held())
    INTO promoted_count, keys, held_ids FROM promoted p;
    IF keys IS NOT NULL THEN
        PERFORM skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys,
            held_ids);
    END IF;
    RETURN promoted_count;
END $$;

CREATE FUNCTION skein_stored.skein_prune_events(its_topic text, since bigint, through bigint, created_before bigint, or_passed_by_all boolean, OUT removed bigint, OUT last bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM pg_advisory_xact_lock(
        hashtextextended(its_topic, 'skein_consumers'::regclass::oid::bigint));
    IF or_passed_by_all THEN
        SELECT greatest(through, min(c.saved)) INTO through FROM skein_consumers c
        WHERE c.topic = its_topic;
    END IF;
    WITH slice AS MATERIALIZED (
        SELECT e.ctid AS tid, e.id, e.id <= through OR e.created_at < created_before AS may_go
        FROM skein_events e WHERE e.topic = its_topic AND e.id > since
        ORDER BY e.id LIMIT skein_slice_size()
    ), deleted AS (
        DELETE FROM skein_events e USING slice s
        WHERE e.ctid = s.tid AND s.id < coalesce(
            (SELECT min(kept.id) FROM slice kept WHERE kept.may_go IS NOT TRUE), skein_max_bigint())
        RETURNING e.id
    )
    SELECT count(*), max(d.id) INTO removed, last FROM deleted d;
END $$;

CREATE FUNCTION skein_stored.skein_prune_finished(now bigint, max_jobs bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $$
DECLARE
    removed_count BIGINT;
BEGIN
    DELETE FROM skein_jobs WHERE id = ANY (ARRAY(
        SELECT j.id FROM skein_jobs j WHERE j.state = skein_finished() AND j.kept_until <= now
        ORDER BY j.kept_until LIMIT max_jobs FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS removed_count = ROW_COUNT;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored.skein_prune_rate_limits(clock double precision, age bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    window_count BIGINT;
    paced_count BIGINT;
BEGIN
    DELETE FROM skein_rate_windows WHERE ctid = ANY (ARRAY(
        SELECT w.ctid FROM skein_rate_windows w
        WHERE w.starts_at + 0 < (SELECT skein_add(skein_now(clock), -age))
        ORDER BY w.starts_at + 0 LIMIT skein_slice_size() FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS window_count = ROW_COUNT;
    DELETE FROM skein_paced_limits WHERE key = ANY (ARRAY(
        SELECT l.key FROM skein_paced_limits l WHERE l.arrival <= (SELECT skein_microsecond(clock))
        ORDER BY l.arrival LIMIT skein_slice_size() - window_count FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS paced_count = ROW_COUNT;
    IF window_count + paced_count > 0 THEN
        PERFORM skein_wake('rate limits'); -- a limit that is in use may have been among them
    END IF;
    RETURN window_count + paced_count;
END $$;

CREATE FUNCTION skein_stored.skein_publish_event(topic text, payload json, key text DEFAULT NULL::text, headers json DEFAULT NULL::json, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT e.id FROM skein_publish_events(NULL,
        skein_stored_name(skein_required('topic', topic)), ARRAY[key],
        ARRAY[skein_checked_json('payload', skein_required('payload', payload))],
        ARRAY[skein_checked_headers(headers)]) AS e);
END $$;

CREATE FUNCTION skein_stored.skein_publish_events(clock double precision, its_topic text, keys text[], payloads text[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    ids BIGINT[];
    published_at BIGINT;
BEGIN
    PERFORM skein_need_new_numbers();
    PERFORM pg_advisory_xact_lock(
        hashtextextended(its_topic, 'skein_events'::regclass::oid::bigint));
    published_at := skein_now(clock);
    ids := ARRAY(SELECT nextval('skein_event_ids') FROM generate_subscripts(payloads, 1));
    INSERT INTO skein_events (topic, id, key, payload, headers, created_at)
    SELECT its_topic, e.*, published_at FROM unnest(ids, keys, payloads, all_headers) AS e;
    PERFORM skein_wake('stream ' || its_topic);
    RETURN QUERY SELECT i.number, i.id FROM unnest(ids) WITH ORDINALITY AS i (id, number);
END $$;

CREATE FUNCTION skein_stored.skein_publish_message(group_id text, payload text, priority bigint DEFAULT 0, routing_key text DEFAULT NULL::text, headers json DEFAULT NULL::json, fair_turns boolean DEFAULT false, prefix text DEFAULT 'harel'::text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    EXECUTE format('SELECT FROM skein_%s_publish($1, $2, $3, $4, $5, $6)', skein_checked_prefix(prefix))
    USING ARRAY[skein_stored_name(skein_required('group_id', group_id), max_bytes => 2684)],
        ARRAY[skein_required('payload', payload)],
        ARRAY[skein_checked_number('priority', priority, 0, skein_top_class())],
        ARRAY[skein_stored_name(routing_key)], ARRAY[skein_required('fair_turns', fair_turns)],
        ARRAY[skein_checked_headers(headers)];
END $_$;

CREATE FUNCTION skein_stored.skein_publish_notifications(clock double precision, its_channel text, keys text[], payloads text[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    ids BIGINT[];
    published_at BIGINT;
BEGIN
    PERFORM skein_need_new_numbers();
    PERFORM pg_advisory_xact_lock(
        hashtextextended(its_channel, 'skein_notifications'::regclass::oid::bigint));
    published_at := skein_now(clock);
    ids := ARRAY(SELECT nextval('skein_notification_ids') FROM generate_subscripts(payloads, 1));
    INSERT INTO skein_notifications (channel, id, key, payload, headers, created_at)
    SELECT its_channel, e.*, published_at FROM unnest(ids, keys, payloads, all_headers) AS e;
    PERFORM skein_wake('channel ' || its_channel);
    RETURN QUERY SELECT i.number, i.id FROM unnest(ids) WITH ORDINALITY AS i (id, number);
END $$;

CREATE FUNCTION skein_stored.skein_raise_job_watermark(queue_name text, now bigint, high bigint, low bigint, claimed_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks := skein_lock_watermark('queue ' || queue_name, 'skein_jobs');
    expected skein_ranges := coalesce(watermark.proposed, watermark.ranges); -- where jobs may appear
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    ELSIF high IS NOT NULL THEN
        SELECT range_agg(part) INTO expected FROM (
            SELECT r * skein_range(NULL, upper(skein_rest_of_priority(skein_add(high, 1), 0, 0)))
            FROM unnest(expected) AS r WHERE lower_inf(r)
            UNION ALL
            SELECT skein_range(skein_job_position(least(low, ~(lower(r))[1]), now, claimed_id), NULL)
            FROM unnest(expected) AS r WHERE upper_inf(r)
            UNION ALL
            SELECT skein_rest_of_priority(0, now, claimed_id)) AS parts (part);
    END IF;
    PERFORM skein_raise_watermark(watermark,
        expected + skein_pending_ranges(queue_name, watermark.ranges));
END $$;

CREATE FUNCTION skein_stored.skein_raise_key_watermark(stored skein_stored.skein_job_limits) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    first_job CONSTANT BIGINT[] := (SELECT min(job.job_position)
        FROM (VALUES (skein_pending()), (skein_processing()), (skein_held())) AS s (state),
            skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, 1) AS job);
BEGIN
    IF first_job > stored.first THEN
        UPDATE skein_job_limits l SET first = first_job
        WHERE l.queue = stored.queue AND l.key = stored.key;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_raise_sequences() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    -- A standby knows a sequence only in steps of this size.
    prefetched CONSTANT BIGINT := 32;
    history RECORD;
    counter RECORD;
    highest BIGINT;
    last_value BIGINT;
    new_value BIGINT;
BEGIN
    EXECUTE format('SELECT count(*) > 0 AS is_used, bool_or(table_oid = $1) AS is_same_table, '
        'bool_or(table_oid = $1 AND place = $2) AS is_restart, '
        'coalesce(max(upper(skipped_job_ids)) - 1, 0) AS last_jump FROM %s', TG_RELID::regclass)
    INTO history USING TG_RELID, NEW.place;
    IF history.is_restart THEN
        RETURN NEW;
    END IF;

    -- One caller at a time, or a sequence could be set back. The key is arbitrary.
    PERFORM pg_advisory_xact_lock(126905466577264);
    FOR counter IN
        SELECT s.oid, s.relname, t.oid::regclass AS relation, a.attname,
            history.is_used AND s.relname ~ '^skein_(jobs_id_seq|\w+_ids|fences|\w+_turns)$' AS jumps
        FROM pg_class home
        JOIN pg_class s ON s.relnamespace = home.relnamespace
        LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid
            AND d.deptype IN ('a', 'i')
        LEFT JOIN pg_class t ON t.oid = d.refobjid
        LEFT JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = d.refobjsubid
        WHERE home.oid = TG_RELID AND s.relkind = 'S'
            AND (s.relname LIKE 'skein\_%' AND s.relowner = home.relowner OR EXISTS (
                SELECT FROM pg_class turns
                WHERE turns.relnamespace = home.relnamespace AND turns.relowner = home.relowner
                    AND turns.relname = regexp_replace(t.relname, '^(\w+)_transport_messages$',
                        'skein_\1_turns') AND turns.relkind = 'S'))
    LOOP
        CONTINUE WHEN NOT has_sequence_privilege(counter.oid, 'UPDATE');
        highest := NULL;
        IF counter.relation IS NOT NULL THEN
            EXECUTE format('SELECT %I FROM %s ORDER BY 1 DESC LIMIT 1', counter.attname,
                counter.relation) INTO highest;
        END IF;
        last_value := coalesce(pg_sequence_last_value(counter.oid), 0);
        new_value := greatest(highest,
            CASE WHEN counter.jumps THEN extract(epoch FROM clock_timestamp()) * 1000000 END);
        CONTINUE WHEN new_value IS NULL OR new_value <= last_value;
        PERFORM setval(counter.oid, new_value);
        IF counter.jumps AND counter.relname = 'skein_jobs_id_seq' THEN
            IF last_value > history.last_jump + 1e9 THEN -- the record of a jump was rolled back
                last_value := history.last_jump;
            ELSIF history.is_same_table AND last_value < extract(epoch FROM NEW.started_at) * 1000000 THEN
                last_value := last_value - prefetched;
            END IF;
            NEW.skipped_job_ids := int8range(greatest(last_value, highest), new_value, '(]');
        END IF;
    END LOOP;
    RAISE no_data_found; -- releases the lock at once; sequences are not rolled back
EXCEPTION WHEN no_data_found THEN
    RETURN NEW;
END $_$;

CREATE FUNCTION skein_stored.skein_raise_watermark(watermark skein_stored.skein_watermarks, seen skein_stored.skein_ranges) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    seen := seen * watermark.ranges;
    IF watermark.proposed IS NULL THEN
        watermark.proposed := seen;
        watermark.is_published := false;
    ELSIF NOT watermark.is_published THEN
        watermark.is_published := true;
    ELSE
        watermark.ranges := watermark.proposed + seen;
        watermark.proposed := seen;
        watermark.is_published := false;
        watermark.generation := watermark.generation + 1;
    END IF;
    PERFORM skein_write_watermark(watermark);
END $$;

CREATE FUNCTION skein_stored.skein_read_events(topic text, after bigint DEFAULT 0, max_count bigint DEFAULT 100, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(event_offset bigint, key text, payload text, headers text, created_at timestamp with time zone)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_topic CONSTANT TEXT := skein_stored_name(skein_required('topic', topic), false);
BEGIN
    PERFORM skein_required('after', after), skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT e.id, e.key, e.payload, e.headers, to_timestamp(e.created_at) FROM skein_events e
    WHERE e.topic = stored_topic AND e.id > after ORDER BY e.id LIMIT max_count;
END $$;

CREATE FUNCTION skein_stored.skein_read_notifications(channel text, after bigint, max_count bigint DEFAULT 100, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(id bigint, payload text, headers text, created_at timestamp with time zone)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_channel CONSTANT TEXT := skein_stored_name(skein_required('channel', channel), false);
BEGIN
    PERFORM skein_required('after', after), skein_checked_number('max_count', max_count, 1, 1000);
    RETURN QUERY
    SELECT n.id, n.payload, n.headers, to_timestamp(n.created_at) FROM skein_notifications n
    WHERE n.channel = stored_channel AND n.id > after ORDER BY n.id LIMIT max_count;
END $$;

CREATE FUNCTION skein_stored.skein_read_watermark(its_list text, OUT ranges skein_stored.skein_ranges, OUT needs_merge boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    SELECT CASE WHEN r.count < skein_max_ranges() THEN m.ranges + r.ranges END,
        r.count >= skein_max_ranges() / 4
    INTO ranges, needs_merge
    FROM skein_find_watermark(its_list) AS m, skein_requested_ranges(its_list, m.generation) AS r;
    ranges := coalesce(ranges, '{(,)}');
END $$;

CREATE FUNCTION skein_stored.skein_record_ends(ids bigint[], death_times bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
    INSERT INTO skein_job_ends (id, died_at) SELECT * FROM unnest(ids, death_times)
    ON CONFLICT (id) DO UPDATE SET died_at = EXCLUDED.died_at;

    DELETE FROM skein_job_ends WHERE number = ANY (ARRAY(
        SELECT number FROM skein_job_ends WHERE number = ANY (ARRAY(
            SELECT number FROM skein_job_ends
            WHERE number <= (SELECT max(number) - skein_kept_ends() FROM skein_job_ends)
            ORDER BY id + 0 DESC OFFSET 1)) -- the addition keeps the plan off the index of ids
        FOR UPDATE SKIP LOCKED));
$$;

CREATE FUNCTION skein_stored.skein_record_extension(lease_fence text, lease_end double precision, now double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.leased_until < now
        FOR UPDATE SKIP LOCKED));
    INSERT INTO skein_lease_extensions VALUES (lease_fence, lease_end) ON CONFLICT DO NOTHING;
END $$;

CREATE FUNCTION skein_stored.skein_redrive(clock double precision, queue_name text, dead_id bigint, OUT new_id bigint, OUT new_headers text) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
    job skein_jobs;
    holder_id BIGINT;
BEGIN
    PERFORM skein_need_new_numbers();
    DELETE FROM skein_jobs j
    WHERE j.id = dead_id AND (j.queue = queue_name AND j.state = skein_dead()) IS TRUE
    RETURNING * INTO job;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    PERFORM skein_record_ends(ARRAY[dead_id], ARRAY[job.ended_at]);
    IF job.attempts > 0 AND job.last_error <> 'expired' THEN
        job.errors := skein_add_error(job.errors, job.attempts, job.ended_at, job.last_error);
    END IF;
    IF job.unique_key IS NOT NULL THEN -- the new job gets the key only if no other job has it
        holder_id := skein_key_holder(queue_name, job.unique_key, now);
        IF holder_id <> dead_id THEN
            job.unique_key := NULL;
        END IF;
    END IF;

    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at,
        headers, errors, checkpoint, unique_key, is_unique_running, limit_key)
    VALUES (queue_name, CASE WHEN job.limit_key IS NULL THEN skein_pending() ELSE skein_held() END,
        job.payload, job.priority, now, greatest(job.max_attempts, 1), now, job.headers, job.errors,
        job.checkpoint, job.unique_key, job.is_unique_running, job.limit_key)
    RETURNING id INTO new_id;
    PERFORM skein_lower_watermark('queue ' || queue_name,
        skein_rest_of_priority(job.priority, now, new_id));

    IF job.unique_key IS NOT NULL THEN -- the period of the dead letter goes on
        PERFORM skein_pass_key(queue_name, k.key, new_id, CASE WHEN k.id = dead_id THEN k.ends_at END, now)
        FROM skein_job_keys k WHERE k.queue = queue_name AND k.key = job.unique_key;
    END IF;
    IF job.limit_key IS NOT NULL THEN
        PERFORM skein_assign_slots(ARRAY[queue_name], ARRAY[job.limit_key], ARRAY[new_id]);
    END IF;
    PERFORM skein_wake('queue ' || queue_name);
    new_headers := job.headers;
END $$;

CREATE FUNCTION skein_stored.skein_refuse(argument text, value text, accepted text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE invalid_parameter_value USING MESSAGE =
        format('%s: %s is not accepted; %s is', argument, left(coalesce(value, 'NULL'), 100), accepted);
END $$;

CREATE FUNCTION skein_stored.skein_remove_dead_letters(ids bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_ids BIGINT[];
    death_times BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = skein_dead()) IS TRUE
        RETURNING j.id, j.ended_at
    )
    SELECT array_agg(r.id), array_agg(r.ended_at) INTO removed_ids, death_times FROM removed r;
    IF removed_ids IS NOT NULL THEN
        PERFORM skein_record_ends(removed_ids, death_times);
    END IF;
    RETURN coalesce(cardinality(removed_ids), 0);
END $$;

CREATE FUNCTION skein_stored.skein_renew_locks(clock double precision, names text[], owners text[], ttls bigint[]) RETURNS TABLE(number bigint, seconds_left double precision, expires_at bigint)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    now CONSTANT DOUBLE PRECISION := skein_instant(clock);
BEGIN
    RETURN QUERY
    WITH request AS (
        SELECT * FROM unnest(names, owners, ttls) WITH ORDINALITY AS r (name, owner, ttl, number)
    ), renewed AS (
        UPDATE skein_locks l SET expires_at = skein_add(ceil(now)::bigint, r.ttl) FROM request r
        WHERE l.name = ANY (ARRAY[r.name]) AND l.owner = r.owner AND l.expires_at > now
        RETURNING l.owner, l.expires_at
    )
    -- A call may name a lock twice. The UPDATE returns it once, and the join answers both.
    SELECT request.number, renewed.expires_at - now, renewed.expires_at
    FROM request JOIN renewed USING (owner) ORDER BY request.number;
END $$;

CREATE FUNCTION skein_stored.skein_repair_job_watermarks(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM skein_lower_watermark('queue ' || queue_name,
        skein_range(skein_job_position(job.priority, job.run_at, job.id), NULL))
    FROM skein_read_watermark('queue ' || queue_name) AS m,
        skein_job_scans('{(,)}' - m.ranges) AS scan,
        skein_first_pending(queue_name, scan.high, scan.low, scan.run_at, scan.id) AS job
    WHERE NOT m.ranges @> skein_job_position(job.priority, job.run_at, job.id);
END $$;

CREATE FUNCTION skein_stored.skein_report_worker(clock double precision, worker_id text, new_description text, uptime bigint, are_transports boolean[], names text[], increments text[], prefix text, seqs bigint[], errors text[], error_retentions bigint[], worker_retention bigint, totals_retention bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
BEGIN
    IF new_description IS NULL THEN
        DELETE FROM skein_workers WHERE id = worker_id;
    ELSE
        INSERT INTO skein_workers (id, description, started_at, reported_at)
        VALUES (worker_id, new_description::jsonb, now - uptime, now)
        ON CONFLICT (id) DO UPDATE SET description = excluded.description, reported_at = now;
    END IF;

    INSERT INTO skein_work_totals AS stored (is_transport, name, counters, reported_at)
    SELECT *, now FROM unnest(are_transports, names, increments::jsonb[])
    ON CONFLICT (is_transport, name) DO UPDATE SET reported_at = now,
        counters = stored.counters || (
            SELECT jsonb_object_agg(key,
                value::numeric + coalesce((stored.counters -> key)::numeric, 0))
            FROM jsonb_each(excluded.counters));

    INSERT INTO skein_message_errors (transport, seq, error, expires_at)
    SELECT prefix, e.seq, e.error, skein_add(now, e.retention)
    FROM unnest(seqs, errors, error_retentions) AS e (seq, error, retention)
    ON CONFLICT (transport, seq) DO UPDATE
    SET error = excluded.error, expires_at = excluded.expires_at;

    DELETE FROM skein_workers WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_workers
        WHERE reported_at < now - worker_retention FOR UPDATE SKIP LOCKED));
    DELETE FROM skein_work_totals WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_work_totals
        WHERE reported_at < now - totals_retention FOR UPDATE SKIP LOCKED));
    -- The limit keeps a report short. It is more than one report can add.
    DELETE FROM skein_message_errors WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_message_errors
        WHERE expires_at < now ORDER BY expires_at LIMIT 2000 FOR UPDATE SKIP LOCKED));
END $$;

CREATE FUNCTION skein_stored.skein_requested_ranges(its_list text, its_generation bigint) RETURNS TABLE(ranges skein_stored.skein_ranges, count bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(range_agg(oldest.range), '{}'), count(*) FROM (
        SELECT r.range FROM skein_watermark_requests r
        WHERE r.list = its_list AND r.generation >= its_generation - 1
        LIMIT skein_max_ranges()) AS oldest
$$;

CREATE FUNCTION skein_stored.skein_require_read_committed() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        PERFORM skein_refuse('transaction_isolation', current_setting('transaction_isolation'),
            'for this function, only read committed');
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_required(argument text, value anyelement) RETURNS anyelement
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF value IS NULL THEN
        PERFORM skein_refuse(argument, NULL, 'a value of the type ' || pg_typeof(value));
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored.skein_rest_of_priority(priority bigint, run_at bigint, id bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[~priority, run_at, id],
        ARRAY[~priority, skein_max_bigint(), skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored.skein_result(id bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass, OUT outcome text, OUT result text, OUT error text) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM skein_require_read_committed();
    SELECT CASE job.outcome
            WHEN skein_outcome_finished() THEN 'finished'
            WHEN skein_outcome_dead() THEN 'dead'
            WHEN skein_outcome_cancelled() THEN 'cancelled'
            WHEN skein_outcome_gone() THEN 'gone'
            WHEN skein_outcome_unknown() THEN 'unknown' END,
        job.result, job.last_error
    INTO outcome, result, error FROM skein_find_end(NULL, skein_required('id', id)) AS job;
END $$;

CREATE FUNCTION skein_stored.skein_retry(id bigint, worker text, attempt bigint, error text DEFAULT ''::text, delay interval DEFAULT NULL::interval, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    -- The defaults of `skein::backoff`, in seconds.
    initial_backoff CONSTANT INTEGER := 5;
    max_backoff CONSTANT INTEGER := 3600;
BEGIN
    RETURN CASE (skein_finish_one(id, worker, attempt, 'retry', error => error,
            delay => coalesce(skein_checked_length('delay', delay, false), initial_backoff),
            max_delay => CASE WHEN delay IS NULL THEN max_backoff END)).is_dead
        WHEN true THEN 'dead' WHEN false THEN 'waiting' ELSE 'stale' END;
END $$;

CREATE FUNCTION skein_stored.skein_save_offset(topic text, consumer text, event_offset bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN EXISTS (SELECT FROM skein_save_offsets(
        ARRAY[skein_stored_name(skein_required('topic', topic))],
        ARRAY[skein_stored_name(skein_required('consumer', consumer))],
        ARRAY[skein_checked_number('event_offset', event_offset, 0)]));
END $$;

CREATE FUNCTION skein_stored.skein_save_offsets(topics text[], names text[], offsets bigint[]) RETURNS SETOF bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    request RECORD;
BEGIN
    FOR request IN SELECT * FROM unnest(topics, names, offsets) WITH ORDINALITY
        AS r (topic, name, saved, number) ORDER BY r.topic, r.name, r.number
    LOOP
        INSERT INTO skein_consumers AS c VALUES (request.topic, request.name, request.saved)
        ON CONFLICT (topic, name) DO UPDATE SET saved = EXCLUDED.saved
        WHERE EXCLUDED.saved > c.saved;
        IF FOUND THEN
            RETURN NEXT request.number;
        END IF;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored.skein_save_results(now bigint, ids bigint[], results text[], ttls bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO skein_job_results (id, result, created_at, expires_at)
    SELECT r.id, r.result, now, skein_add(now, nullif(r.ttl, 0))
    FROM unnest(ids, results, ttls) AS r (id, result, ttl)
    ON CONFLICT (id) DO UPDATE SET result = EXCLUDED.result, expires_at = EXCLUDED.expires_at;

    DELETE FROM skein_job_results WHERE id = ANY (ARRAY(
        SELECT id FROM skein_job_results WHERE expires_at <= now
        ORDER BY expires_at LIMIT cardinality(ids) * 2 FOR UPDATE SKIP LOCKED));
END $$;

CREATE FUNCTION skein_stored.skein_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored.skein_second_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    min_class CONSTANT INT := least(greatest(min_priority, 0), skein_top_class());
    chosen BIGINT;
BEGIN
    IF routing_keys IS NULL THEN
        -- First the groups that were never served, then the others.
        FOR first_level IN 0 .. skein_class_count() BY skein_class_count() LOOP
            RETURN QUERY
            SELECT f.* FROM generate_series(min_class, skein_top_class()) AS class CROSS JOIN LATERAL (
                SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
                WHERE g.locked_by IS NULL AND g.priority >= 0
                    AND least(g.priority, skein_top_class()) = class
                    AND g.turn >= starts[first_level + class + 1]
                    AND g.turn <= CASE WHEN first_level = 0 THEN -1 ELSE skein_max_bigint() END
                    AND (NOT needs_message OR skein_second_has_message(g.group_id))
                ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f;
            GET DIAGNOSTICS chosen = ROW_COUNT;
            -- Groups that were served before must still compete with the lapsed ones below.
            IF first_level = 0 AND chosen >= most THEN
                RETURN;
            END IF;
        END LOOP;
    ELSE
        RETURN QUERY
        SELECT f.* FROM generate_series(0, skein_blocked_level() - 1) AS level
        CROSS JOIN unnest(routing_keys) AS k CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key = k
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < skein_class_count() THEN -1 ELSE skein_max_bigint() END
                AND (NOT needs_message OR skein_second_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE level % skein_class_count() >= min_class;
        RETURN QUERY
        SELECT f.* FROM generate_series(0, skein_blocked_level() - 1) AS level CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key IS NULL
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < skein_class_count() THEN -1 ELSE skein_max_bigint() END
                AND (NOT needs_message OR skein_second_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE or_without_key AND level % skein_class_count() >= min_class;
    END IF;
    -- A lease lapses here. No index orders these groups by turn, so only those that lapsed first are
    -- sorted: 256 more than are needed, as on SQLite.
    RETURN QUERY
    WITH lapsed AS (
        SELECT g.ctid AS tid, g.turn FROM second_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment AND g.priority >= min_priority
            AND g.lock_expiry >= starts[skein_blocked_level() + 1] AND (NOT needs_message OR skein_second_has_message(g.group_id))
            AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                OR or_without_key AND g.routing_key IS NULL)
        ORDER BY g.lock_expiry LIMIT most + 256
    )
    SELECT f.* FROM (SELECT * FROM lapsed l ORDER BY l.turn) AS l CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, g.locked_by <> '__parked__' FROM second_transport_groups g
        -- Another claim may just have taken it. IS TRUE keeps the planner from the index of leases.
        WHERE g.ctid = l.tid AND (g.locked_by IS NOT NULL AND g.lock_expiry < moment) IS TRUE
            AND NOT skein_is_extended(g.locked_by, moment)
        FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored.skein_second_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[]) RETURNS TABLE(number bigint, pause double precision, seq bigint, group_id text, event text, lease_end double precision, had_lapsed boolean, headers text, attempts bigint)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
DECLARE
    requested CONSTANT BIGINT := cardinality(tokens);
    claimed BIGINT := 0;
    claimed_now BIGINT;
    tids TID[];
    names TEXT[];
    lapses BOOLEAN[];
    watermark RECORD;
    starts BIGINT[];
    needs_message BOOLEAN := false;
BEGIN
    PERFORM skein_need_new_numbers();
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    watermark := skein_read_watermark('transport second_');
    starts := skein_second_starts(watermark.ranges);
    LOOP
        SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
        INTO tids, names, lapses
        FROM (SELECT * FROM skein_second_choose(requested - claimed, min_priority, routing_keys,
            or_without_key, moment, starts, needs_message) ORDER BY turn LIMIT requested - claimed) AS c;
        EXIT WHEN names IS NULL;
        PERFORM skein_second_follow_clock(moment);

        RETURN QUERY
        WITH heads AS MATERIALIZED (
            SELECT claimed + row_number() OVER () AS number, h.*, nextval('skein_second_turns') AS turn
            FROM (SELECT c.tid, c.group_id, c.had_lapsed, m.*
                FROM unnest(tids, names, lapses) WITH ORDINALITY
                    AS c (tid, group_id, had_lapsed, number)
                CROSS JOIN LATERAL (SELECT m.ctid AS head, m.seq, m.event, m.headers, m.attempts
                    FROM second_transport_messages m
                    -- With an equality, the planner could take the order from the primary key.
                    WHERE m.group_id BETWEEN c.group_id AND c.group_id
                    ORDER BY m.group_id, m.seq LIMIT 1) AS m
                ORDER BY c.number) AS h
        ), leased AS (
            UPDATE second_transport_groups g
            SET locked_by = tokens[h.number], lock_expiry = moment + lengths[h.number],
                claimed_at = moment, turn = h.turn
            FROM heads h WHERE g.ctid = h.tid
        ), counted AS (
            UPDATE second_transport_messages m SET attempts = m.attempts + 1
            FROM heads h WHERE m.ctid = h.head AND (m.seq = h.seq) IS TRUE AND are_counted[h.number]
        )
        SELECT h.number, NULL::DOUBLE PRECISION, h.seq, h.group_id, h.event,
            moment + lengths[h.number], h.had_lapsed, h.headers,
            h.attempts + are_counted[h.number]::INT
        FROM heads h ORDER BY h.number;
        GET DIAGNOSTICS claimed_now = ROW_COUNT;

        claimed := claimed + claimed_now;
        EXIT WHEN claimed_now = cardinality(names);
        -- Some groups had no messages. Remove them, and choose again. Those that a publisher has
        -- locked are still in their places afterwards.
        PERFORM skein_second_remove_empty(tids);
        needs_message := needs_message OR EXISTS (SELECT FROM second_transport_groups g WHERE g.ctid = ANY (tids));
    END LOOP;
    -- Every 250 messages or so: often enough for short scans, and seldom enough for few writes.
    IF claimed > 0 AND (watermark.needs_merge
        OR skein_is_time_to_raise(pg_sequence_last_value('skein_second_turns'), claimed, 250))
    THEN
        PERFORM skein_second_raise_watermark(moment);
    END IF;
    IF claimed < requested THEN
        RETURN QUERY
        SELECT 0::BIGINT, min(g.lock_expiry) - moment + 0.000001, NULL::BIGINT, NULL, NULL,
            NULL::DOUBLE PRECISION, NULL::BOOLEAN, NULL, NULL::BIGINT
        FROM second_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry BETWEEN moment AND moment + 5;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_second_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF lease_end > moment AND EXISTS (SELECT FROM second_transport_groups g
        WHERE g.group_id = name
            AND (g.locked_by = token AND (g.lock_expiry > moment OR skein_is_extended(token, moment))) IS TRUE
            AND NOT EXISTS (SELECT FROM second_transport_groups l WHERE l.group_id = name
                FOR NO KEY UPDATE SKIP LOCKED))
    THEN
        PERFORM skein_record_extension(token, lease_end, moment);
        RETURN true;
    END IF;
    UPDATE second_transport_groups g SET lock_expiry = lease_end
    WHERE g.group_id = name AND (g.locked_by = token) IS TRUE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM skein_forget_extensions(token);
    IF untried_seq IS NOT NULL THEN
        UPDATE second_transport_messages m SET attempts = m.attempts - 1
        WHERE m.seq = untried_seq AND m.attempts > 0;
    END IF;
    IF lease_end <= moment THEN
        PERFORM skein_wake('transport second_');
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored.skein_second_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[], all_attempts bigint[] DEFAULT '{}'::bigint[]) RETURNS TABLE(number bigint, lease_end double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
    extended BIGINT[]; -- the indexes of the extensions whose token holds
    held BIGINT[]; -- the other indexes whose token holds
    held_groups TID[];
    removed BIGINT[]; -- those of them whose message leaves its group
    shrunk_groups TID[];
    freed_groups TID[];
    target_seqs BIGINT[];
BEGIN
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    group_ids := skein_second_stored_groups(group_ids);
    IF verbs && '{extend,park}' THEN
        PERFORM pg_current_xact_id(); -- for the low watermarks
        PERFORM skein_second_follow_clock(moment);
    END IF;
    -- All parks share one token, so only the message can show that it is still the same park.
    IF '__parked__' = ANY (tokens) THEN
        PERFORM FROM second_transport_groups g WHERE g.group_id = ANY (group_ids)
        ORDER BY g.group_id COLLATE "C" FOR NO KEY UPDATE;
        tokens := ARRAY(
            SELECT CASE WHEN r.token <> '__parked__' OR skein_second_places(ARRAY[r.seq]) <> '{}'
                THEN r.token END
            FROM unnest(tokens, seqs) WITH ORDINALITY AS r (token, seq, number) ORDER BY r.number);
    END IF;
    IF 'extend' = ANY (verbs) THEN
        extended := ARRAY(
            SELECT r.number FROM unnest(verbs, group_ids, tokens, lengths, are_untried, seqs)
                WITH ORDINALITY AS r (verb, group_id, token, length, is_untried, seq, number)
            WHERE CASE WHEN r.verb = 'extend' THEN skein_second_extend(r.group_id, r.token, moment,
                moment + r.length, CASE WHEN r.is_untried THEN r.seq END) END);
    END IF;

    SELECT array_agg(request.number), array_agg(l.tid),
        array_agg(request.number) FILTER (WHERE request.verb IN ('ack', 'move', 'bury')),
        array_agg(l.tid) FILTER (WHERE request.verb IN ('ack', 'move', 'bury')),
        array_agg(l.tid) FILTER (WHERE request.verb <> 'park')
    INTO held, held_groups, removed, shrunk_groups, freed_groups
    FROM (SELECT DISTINCT ON (group_id COLLATE "C", token) *
        FROM (SELECT unnest(group_ids) AS group_id, unnest(tokens) AS token, unnest(verbs) AS verb,
            generate_subscripts(group_ids, 1)::bigint AS number) AS numbered
        WHERE verb <> 'extend' ORDER BY group_id COLLATE "C", token, number) AS request
    CROSS JOIN LATERAL (SELECT g.ctid AS tid FROM second_transport_groups g
        WHERE g.group_id = request.group_id AND (g.locked_by = request.token) IS TRUE
        FOR NO KEY UPDATE) AS l;

    IF true = ANY (are_untried) THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(held) AS n WHERE are_untried[n]);
        UPDATE second_transport_messages m SET attempts = m.attempts - 1
        WHERE m.ctid = ANY ((SELECT skein_second_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE AND m.attempts > 0;
    END IF;
    IF 'bury' = ANY (verbs) THEN
        PERFORM skein_dead_letter_message(floor(moment)::bigint, letters_of[n], new_events[n],
            new_headers[n], m.attempts, all_errors[n])
        FROM unnest(removed) AS n CROSS JOIN LATERAL (SELECT m.attempts
            FROM second_transport_messages m WHERE m.seq = seqs[n] OFFSET 0) AS m
        WHERE verbs[n] = 'bury';
    END IF;
    IF removed IS NOT NULL THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(removed) AS n);
        DELETE FROM second_transport_messages m
        WHERE m.ctid = ANY ((SELECT skein_second_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE;
        PERFORM skein_second_remove_empty(shrunk_groups);
    END IF;

    IF 'park' = ANY (verbs) THEN
        UPDATE second_transport_groups g SET lock_expiry = moment + lengths[n], locked_by = '__parked__'
        FROM unnest(held, held_groups) AS h (n, tid) WHERE g.ctid = h.tid AND verbs[n] = 'park';
    END IF;
    UPDATE second_transport_groups g SET locked_by = NULL, lock_expiry = moment
    WHERE g.ctid = ANY (freed_groups);
    IF FOUND OR 'park' = ANY (verbs) THEN -- a group with messages is free, or will be
        PERFORM skein_wake('transport second_');
    END IF;

    IF 'move' = ANY (verbs) THEN
        PERFORM skein_second_publish(array_agg(new_groups[n]), array_agg(new_events[n]),
            array_agg(0::BIGINT), array_agg(new_keys[n]), array_agg(false),
            array_agg(new_headers[n]))
        FROM unnest(removed) AS n WHERE verbs[n] = 'move' HAVING count(*) > 0;
    END IF;
    RETURN QUERY SELECT n, moment + lengths[n] FROM unnest(held || extended) AS n ORDER BY n;
END $$;

CREATE FUNCTION skein_stored.skein_second_follow_clock(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM skein_lower_watermark('transport second_',
        skein_second_rest_of_level(skein_blocked_level(), floor(moment)::bigint), true);
END $$;

CREATE FUNCTION skein_stored.skein_second_has_message(name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM second_transport_messages m WHERE m.group_id = name);
END $$;

CREATE FUNCTION skein_stored.skein_second_lower_mark() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    max_bigint CONSTANT BIGINT := 9223372036854775807 /* max_bigint */;
    level CONSTANT BIGINT := CASE WHEN NEW.locked_by IS NOT NULL THEN 10 /* blocked_level */
        ELSE least(NEW.priority, 4 /* top_class */)
            + CASE WHEN NEW.turn < 0 THEN 0 ELSE 5 /* class_count */ END END;
    number CONSTANT BIGINT :=
        CASE WHEN NEW.locked_by IS NULL THEN NEW.turn ELSE floor(NEW.lock_expiry)::bigint END;
BEGIN
    IF NEW.priority >= 0 THEN
        EXECUTE format('INSERT INTO %1$I.skein_watermark_requests (list, generation, range)
            SELECT $1, coalesce($4, m.generation), needed
            FROM %1$I.skein_range($2, $3) AS needed LEFT JOIN %1$I.skein_watermarks m ON m.list = $1
            WHERE $4 IS NOT NULL OR NOT (m.ranges @> needed AND coalesce(m.proposed @> needed, true))',
            TG_TABLE_SCHEMA)
        USING 'transport second_'::text, ARRAY[level, number], ARRAY[level, max_bigint],
            CASE WHEN current_setting('transaction_isolation') <> 'read committed' THEN max_bigint END;
    END IF;
    RETURN NULL;
END $_$;

CREATE FUNCTION skein_stored.skein_second_places(seqs bigint[]) RETURNS tid[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(SELECT m.ctid FROM second_transport_messages m WHERE m.seq = ANY (seqs)
        ORDER BY m.seq);
END $$;

CREATE FUNCTION skein_stored.skein_second_publish(group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    has_all_groups BOOLEAN := false;
BEGIN
    PERFORM pg_current_xact_id(); -- the low watermarks need this before any turn is taken
    PERFORM skein_need_new_numbers();
    group_ids := skein_second_stored_groups(group_ids);
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_second_turns')
                - CASE WHEN request.is_last THEN 0 ELSE skein_new_turn_offset() END AS turn
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS number) AS message
                ORDER BY group_id COLLATE "C", number) AS first_message
                ORDER BY number OFFSET 0) AS request
            WHERE NOT EXISTS (SELECT FROM second_transport_groups g WHERE g.group_id = request.group_id
                OFFSET 0 FOR KEY SHARE)
        ), created AS (
            INSERT INTO second_transport_groups (group_id, priority, routing_key, turn)
            SELECT m.group_id, m.priority, m.routing_key, m.turn FROM missing m
            ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
    END LOOP;

    INSERT INTO second_transport_messages (group_id, event, headers)
    SELECT unnest(group_ids), unnest(events), unnest(all_headers);
    PERFORM skein_wake('transport second_');
END $$;

CREATE FUNCTION skein_stored.skein_second_raise_watermark(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        skein_lock_watermark('transport second_', 'second_transport_groups');
    last_turn CONSTANT BIGINT := coalesce(pg_sequence_last_value('skein_second_turns'), 0);
    starts BIGINT[];
    seen skein_ranges := '{}';
    highest BIGINT;
    lowest BIGINT;
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    END IF;
    starts := skein_second_starts(watermark.ranges);
    FOR level IN 0 .. skein_blocked_level() LOOP
        IF level = skein_blocked_level() THEN
            highest := floor(moment);
            SELECT floor(g.lock_expiry) INTO lowest FROM second_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= starts[level + 1]
                AND g.lock_expiry < highest
            ORDER BY g.lock_expiry LIMIT 1;
        ELSE
            highest := last_turn - CASE WHEN level < skein_class_count()
                THEN skein_new_turn_offset() ELSE skein_turn_lag() END;
            SELECT g.turn INTO lowest FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, skein_top_class()) = level % skein_class_count()
                AND g.turn BETWEEN starts[level + 1] AND highest
            ORDER BY g.turn LIMIT 1;
        END IF;
        seen := seen + skein_ranges(skein_second_rest_of_level(level, coalesce(lowest, highest)));
    END LOOP;
    PERFORM skein_raise_watermark(watermark, seen);
END $$;

CREATE FUNCTION skein_stored.skein_second_remove_empty(tids tid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_count BIGINT := 0;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN 0;
    END IF;
    tids := ARRAY(SELECT g.ctid FROM second_transport_groups g WHERE g.ctid = ANY (tids)
        AND NOT EXISTS (SELECT FROM second_transport_messages m WHERE m.group_id = g.group_id OFFSET 0)
        FOR UPDATE SKIP LOCKED);
    IF tids <> '{}' THEN
        DELETE FROM second_transport_groups g WHERE g.ctid = ANY (tids) AND NOT EXISTS (
            SELECT FROM second_transport_messages m WHERE m.group_id = g.group_id OFFSET 0);
        GET DIAGNOSTICS removed_count = ROW_COUNT;
    END IF;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored.skein_second_rest_of_level(level bigint, number bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[level, number], ARRAY[level, skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored.skein_second_starts(ranges skein_stored.skein_ranges) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT (lower(ranges * skein_ranges(skein_second_rest_of_level(level,
            CASE WHEN level = skein_blocked_level() THEN skein_min_bigint()
                WHEN level < skein_class_count() THEN -skein_new_turn_offset() ELSE 0 END))))[2]
        FROM generate_series(0, skein_blocked_level()) AS level);
END $$;

CREATE FUNCTION skein_stored.skein_second_stored_groups(names text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF strpos(array_to_string(names, ''), '...sha256:') = 0 THEN
        RETURN names;
    END IF;
    RETURN ARRAY(SELECT coalesce(
            (SELECT g.group_id FROM second_transport_groups g WHERE g.group_id = n.name),
            (SELECT g.group_id FROM second_transport_groups g WHERE g.group_id = skein_full_name(n.name)
                AND skein_full_name(g.group_id) = g.group_id),
            n.name)
        FROM unnest(names) WITH ORDINALITY AS n (name, number) ORDER BY n.number);
END $$;

CREATE FUNCTION skein_stored.skein_second_take_turn() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    NEW.turn := nextval(format('%I.skein_second_turns', TG_TABLE_SCHEMA));
    RETURN NEW;
END $$;

CREATE FUNCTION skein_stored.skein_serve_slot_request_in_commit() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
    own RECORD;
BEGIN
    IF EXISTS (SELECT FROM skein_slot_requests r WHERE r.id = NEW.id) THEN
        WITH taken AS (
            DELETE FROM skein_slot_requests r
            WHERE r.transaction_id = NEW.transaction_id AND NOT r.is_for_claims RETURNING r
        )
        SELECT array_agg(r) AS requests INTO own FROM taken;
        PERFORM skein_serve_slot_requests(skein_merge_slot_requests(own.requests));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored.skein_serve_slot_requests(requests skein_stored.skein_slot_requests[]) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    PERFORM skein_grant_slots(ARRAY(SELECT skein_lock_limit(r) FROM unnest(requests) AS r));
END $$;

CREATE FUNCTION skein_stored.skein_shown_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored.skein_shown_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored.skein_shown_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored.skein_shown_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored.skein_shown_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored.skein_slice_size() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 500$$;

CREATE FUNCTION skein_stored.skein_stored_name(name text, is_written boolean DEFAULT true, max_bytes integer DEFAULT 1000) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $_$
DECLARE
    abbreviation TEXT;
BEGIN
    IF octet_length(name) <= max_bytes AND (octet_length(name) <= 264 OR name !~ '\.\.\.sha256:.{64}$') THEN
        RETURN name;
    END IF;
    abbreviation := left(name, 200) || '...sha256:' || encode(sha256(convert_to(name, 'UTF8')), 'hex');
    IF is_written THEN
        PERFORM skein_keep_names(ARRAY[abbreviation], ARRAY[name]);
    END IF;
    RETURN abbreviation;
END $_$;

CREATE FUNCTION skein_stored.skein_submit_slot_requests(requests skein_stored.skein_slot_requests[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    has_snapshot CONSTANT BOOLEAN := current_setting('transaction_isolation') <> 'read committed';
BEGIN
    IF current_setting('skein.commits_at_once', true) = 'on' THEN
        PERFORM skein_serve_slot_requests(requests);
    ELSE
        INSERT INTO skein_slot_requests (queue, key, slots, first, enqueued_at, is_for_claims)
        SELECT r.queue, r.key, r.slots, r.first, r.enqueued_at, has_snapshot FROM unnest(requests) AS r;
        PERFORM skein_wake('queue ' || r.queue) FROM unnest(requests) AS r WHERE has_snapshot;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_sweep(queue_name text, now bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    full_sweep_interval CONSTANT BIGINT := 10;
    repair_interval CONSTANT BIGINT := 60;
    last_sweep CONSTANT BIGINT := (SELECT s.swept_at FROM skein_sweeps s WHERE s.queue = queue_name);
    since BIGINT := skein_min_bigint();
    has_record BOOLEAN;
    dead_ids BIGINT[];
    promoted_count BIGINT;
BEGIN
    IF last_sweep / full_sweep_interval = now / full_sweep_interval THEN
        since := least(last_sweep, now) - 1;
    ELSIF last_sweep IS NULL THEN
        INSERT INTO skein_sweeps (queue) SELECT queue_name
        WHERE skein_may_create_row('skein_sweeps', queue_name) ON CONFLICT DO NOTHING;
    END IF;
    has_record := EXISTS (SELECT FROM skein_sweeps s
        WHERE s.queue = queue_name AND s.swept_at <> now FOR UPDATE SKIP LOCKED);
    dead_ids := skein_dead_letter_expired(queue_name, since, now, skein_slice_size());
    promoted_count := skein_promote_due(queue_name, since, now);
    IF NOT has_record THEN
        RETURN dead_ids;
    END IF;

    IF last_sweep / repair_interval IS DISTINCT FROM now / repair_interval THEN
        PERFORM skein_repair_job_watermarks(queue_name);
    END IF;
    -- A sweep that has reached a limit is not recorded, so that the next claim continues it.
    IF cardinality(dead_ids) < skein_slice_size() AND promoted_count < skein_sweep_size() THEN
        UPDATE skein_sweeps s SET swept_at = now WHERE s.queue = queue_name;
    END IF;
    IF EXISTS (SELECT FROM skein_find_watermark('queue ' || queue_name) AS m WHERE m.proposed <> m.ranges)
    THEN -- also when no more jobs come
        PERFORM skein_raise_job_watermark(queue_name, now, NULL, NULL, NULL);
    END IF;
    RETURN dead_ids;
END $$;

CREATE FUNCTION skein_stored.skein_sweep_size() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1000$$;

CREATE FUNCTION skein_stored.skein_take_in_window(clock double precision, limit_name text, permits bigint, window_length bigint, requested bigint) RETURNS TABLE(number bigint, pause double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := skein_instant(clock);
    window_start CONSTANT BIGINT := floor(now)::bigint / window_length * window_length;
    granted_count BIGINT;
BEGIN
    INSERT INTO skein_rate_windows (name, starts_at, taken) VALUES (limit_name, window_start, 0)
    ON CONFLICT DO NOTHING;
    SELECT least(requested, permits - w.taken) INTO granted_count FROM skein_rate_windows w
    WHERE w.name = limit_name AND w.starts_at = window_start AND w.taken < permits FOR UPDATE;
    IF FOUND THEN
        UPDATE skein_rate_windows w SET taken = w.taken + granted_count
        WHERE w.name = limit_name AND w.starts_at = window_start;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF coalesce(granted_count, 0) < requested THEN
        RETURN QUERY SELECT 0::bigint, window_start + window_length - now;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_take_paced(clock double precision, limit_key text, spacing bigint, tolerance bigint, requested bigint) RETURNS TABLE(number bigint, pause double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now BIGINT := skein_microsecond(clock);
    next_arrival BIGINT := (SELECT l.arrival FROM skein_paced_limits l WHERE l.key = limit_key);
    granted_count BIGINT := 0;
BEGIN
    IF next_arrival IS NULL OR next_arrival - now NOT BETWEEN tolerance + 1 AND tolerance + spacing
    THEN
        INSERT INTO skein_paced_limits AS l (key, arrival) VALUES (limit_key, now)
        ON CONFLICT (key) DO UPDATE SET arrival = l.arrival RETURNING l.arrival INTO next_arrival;
        now := skein_microsecond(clock); -- again, since it may have waited for the row's lock
        next_arrival := least(greatest(next_arrival, now), now + tolerance + spacing);
        IF next_arrival - now <= tolerance THEN
            granted_count := least(requested, (tolerance - (next_arrival - now)) / spacing + 1);
        END IF;
        next_arrival := next_arrival + granted_count * spacing;
        UPDATE skein_paced_limits l SET arrival = next_arrival WHERE l.key = limit_key;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF granted_count < requested THEN
        RETURN QUERY SELECT 0::bigint, (next_arrival - tolerance - now) / 1e6::float8;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_take_slot_requests(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    requests skein_slot_requests[];
BEGIN
    WITH taken AS (
        DELETE FROM skein_slot_requests WHERE id = ANY (ARRAY(
            SELECT r.id FROM skein_slot_requests r WHERE r.queue = queue_name AND r.is_for_claims
            LIMIT skein_sweep_size() FOR UPDATE SKIP LOCKED))
        RETURNING skein_slot_requests AS r
    )
    SELECT array_agg(r) INTO requests FROM taken;
    PERFORM skein_submit_slot_requests(skein_merge_slot_requests(requests));
END $$;

CREATE FUNCTION skein_stored.skein_top_class() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored.skein_turn_lag() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2000$$;

CREATE FUNCTION skein_stored.skein_turn_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored.skein_turn_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored.skein_turn_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored.skein_vacuum_early(target regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_class c WHERE c.oid = target AND c.relkind = 'r'
        AND coalesce(c.reloptions::text, '') NOT LIKE '%vacuum%')
    THEN
        EXECUTE format('ALTER TABLE %s SET (autovacuum_vacuum_scale_factor = 0.02, '
            'vacuum_truncate = off)', target);
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_wake(source text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    CASE current_setting('skein.wakes', true)
        WHEN 'client' THEN RAISE INFO USING ERRCODE = 'SK002', MESSAGE = source;
        WHEN 'off' THEN NULL;
        ELSE PERFORM pg_notify('skein', source);
    END CASE;
END $$;

CREATE FUNCTION skein_stored.skein_wake_queues(kind text, queues text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF queues[1] = ALL (queues) THEN -- the usual call, which needs no sort
        PERFORM skein_wake(kind || queues[1]) WHERE queues <> '{}';
    ELSE
        PERFORM skein_wake(kind || q) FROM (SELECT DISTINCT unnest(queues) AS q) AS n;
    END IF;
END $$;

CREATE FUNCTION skein_stored.skein_write_watermark(watermark skein_stored.skein_watermarks) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (SELECT count(*) FROM unnest(watermark.ranges)) > skein_max_ranges() THEN
        watermark.ranges := skein_ranges(range_merge(watermark.ranges));
        watermark.proposed := skein_ranges(range_merge(watermark.proposed));
    END IF;
    UPDATE skein_watermarks m SET ranges = watermark.ranges, proposed = watermark.proposed,
        is_published = watermark.is_published, generation = watermark.generation
    WHERE m.ctid = (SELECT tid FROM skein_find_watermark(watermark.list));
EXCEPTION WHEN no_data_found THEN
    RAISE;
END $$;

CREATE SEQUENCE skein_stored.skein_harel_turns
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.harel_transport_groups (
    group_id text NOT NULL COLLATE pg_catalog."C",
    locked_by text,
    lock_expiry double precision,
    priority integer DEFAULT 0 NOT NULL,
    routing_key text,
    claimed_at double precision,
    turn bigint DEFAULT (nextval('skein_stored.skein_harel_turns'::regclass) - '4611686018427387904'::bigint) NOT NULL
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE skein_stored.harel_transport_messages (
    seq bigint NOT NULL,
    group_id text NOT NULL COLLATE pg_catalog."C",
    event text NOT NULL,
    headers text,
    attempts bigint DEFAULT 0 NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE SEQUENCE skein_stored.harel_transport_messages_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE skein_stored.harel_transport_messages_seq_seq OWNED BY skein_stored.harel_transport_messages.seq;

CREATE SEQUENCE skein_stored.skein_second_turns
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.second_transport_groups (
    group_id text NOT NULL COLLATE pg_catalog."C",
    locked_by text,
    lock_expiry double precision,
    priority integer DEFAULT 0 NOT NULL,
    routing_key text,
    claimed_at double precision,
    turn bigint DEFAULT (nextval('skein_stored.skein_second_turns'::regclass) - '4611686018427387904'::bigint) NOT NULL
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE skein_stored.second_transport_messages (
    seq bigint NOT NULL,
    group_id text NOT NULL COLLATE pg_catalog."C",
    event text NOT NULL,
    headers text,
    attempts bigint DEFAULT 0 NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE SEQUENCE skein_stored.second_transport_messages_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE skein_stored.second_transport_messages_seq_seq OWNED BY skein_stored.second_transport_messages.seq;

CREATE TABLE skein_stored.skein_consumers (
    topic text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    saved bigint NOT NULL
)
WITH (fillfactor='50');

CREATE SEQUENCE skein_stored.skein_event_ids
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.skein_events (
    topic text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    key text,
    payload text NOT NULL,
    headers text,
    created_at bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE SEQUENCE skein_stored.skein_fences
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.skein_home (
    place text NOT NULL,
    table_oid oid DEFAULT 0 NOT NULL,
    started_at timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    skipped_job_ids int8range
);

CREATE TABLE skein_stored.skein_job_ends (
    number bigint NOT NULL,
    id bigint NOT NULL,
    died_at bigint
);

ALTER TABLE skein_stored.skein_job_ends ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME skein_stored.skein_job_ends_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE skein_stored.skein_job_keys (
    queue text NOT NULL,
    key text NOT NULL,
    id bigint NOT NULL,
    ends_at bigint,
    look_at bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE skein_stored.skein_job_results (
    id bigint NOT NULL,
    result text NOT NULL,
    created_at bigint NOT NULL,
    expires_at bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE skein_stored.skein_jobs (
    id bigint NOT NULL,
    queue text NOT NULL,
    state smallint NOT NULL,
    payload text NOT NULL,
    priority bigint NOT NULL,
    run_at bigint NOT NULL,
    attempts bigint DEFAULT 0 NOT NULL,
    max_attempts bigint NOT NULL,
    created_at bigint NOT NULL,
    expires_at bigint,
    worker text,
    leased_until bigint,
    claimed_at bigint,
    stopping_attempt bigint DEFAULT 0 NOT NULL,
    uncounted bigint DEFAULT 0 NOT NULL,
    unique_key text,
    is_unique_running boolean DEFAULT false NOT NULL,
    limit_key text,
    headers text,
    errors jsonb DEFAULT '[]'::jsonb NOT NULL,
    checkpoint text,
    progress double precision,
    progress_text text,
    ended_at bigint,
    kept_until bigint,
    last_error text
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

ALTER TABLE skein_stored.skein_jobs ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME skein_stored.skein_jobs_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE skein_stored.skein_lease_extensions (
    fence text NOT NULL,
    leased_until double precision NOT NULL
);

CREATE TABLE skein_stored.skein_locks (
    name text NOT NULL,
    owner text NOT NULL,
    expires_at bigint NOT NULL,
    fence bigint NOT NULL
);

CREATE TABLE skein_stored.skein_long_names (
    abbreviation text NOT NULL,
    name text NOT NULL,
    used_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE skein_stored.skein_message_errors (
    transport text NOT NULL,
    seq bigint NOT NULL,
    error text NOT NULL,
    expires_at bigint NOT NULL
);

CREATE SEQUENCE skein_stored.skein_notification_ids
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.skein_notifications (
    channel text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    key text,
    payload text NOT NULL,
    headers text,
    created_at bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE skein_stored.skein_paced_limits (
    key text NOT NULL,
    arrival bigint NOT NULL
);

CREATE TABLE skein_stored.skein_paused_queues (
    queue text NOT NULL
);

CREATE TABLE skein_stored.skein_rate_windows (
    name text NOT NULL,
    starts_at bigint NOT NULL,
    taken bigint NOT NULL
);

CREATE TABLE skein_stored.skein_removed_events (
    topic text NOT NULL COLLATE pg_catalog."C",
    last bigint NOT NULL
);

CREATE TABLE skein_stored.skein_removed_notifications (
    channel text NOT NULL COLLATE pg_catalog."C",
    last bigint NOT NULL
);

CREATE TABLE skein_stored.skein_schedules (
    name text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    queue text NOT NULL,
    expression text NOT NULL,
    payload text NOT NULL,
    priority bigint NOT NULL,
    expires_in bigint,
    max_attempts bigint NOT NULL,
    is_enabled boolean NOT NULL,
    next_at bigint,
    ends_at bigint,
    runs_left bigint,
    missed text NOT NULL,
    grace bigint NOT NULL,
    overlap text NOT NULL,
    unique_key text,
    is_unique_running boolean,
    unique_period bigint,
    on_conflict text,
    limit_key text,
    most bigint,
    headers text,
    last_job bigint,
    last_job_at bigint
);

ALTER TABLE skein_stored.skein_schedules ALTER COLUMN version ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME skein_stored.skein_schedules_version_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE VIEW skein_stored.skein_shown_jobs AS
 SELECT s.id,
    s.queue,
    s.state,
    s.payload,
    s.priority,
    s.run_at,
    s.attempts,
    s.max_attempts,
    s.created_at,
    s.expires_at,
    s.worker,
    s.leased_until,
    s.claimed_at,
    s.stopping_attempt,
    s.uncounted,
    s.unique_key,
    s.is_unique_running,
    s.limit_key,
    s.headers,
    s.errors,
    s.checkpoint,
    s.progress,
    s.progress_text,
    s.ended_at,
    s.kept_until,
    s.last_error,
    s.is_claimed,
    s.is_held,
    s.shown,
        CASE s.shown
            WHEN skein_stored.skein_shown_scheduled() THEN skein_stored.skein_turn_scheduled()
            WHEN skein_stored.skein_shown_pending() THEN skein_stored.skein_turn_pending()
            WHEN skein_stored.skein_shown_processing() THEN skein_stored.skein_turn_processing()
            ELSE s.shown
        END AS turn,
        CASE
            WHEN (s.shown = skein_stored.skein_shown_pending()) THEN s.priority
            ELSE (0)::bigint
        END AS turn_priority,
        CASE
            WHEN s.is_held THEN skein_stored.skein_max_bigint()
            WHEN (s.shown = skein_stored.skein_shown_processing()) THEN s.leased_until
            WHEN (s.shown >= skein_stored.skein_shown_finished()) THEN s.ended_at
            ELSE s.run_at
        END AS turn_time
   FROM ( SELECT h.id,
            h.queue,
            h.state,
            h.payload,
            h.priority,
            h.run_at,
            h.attempts,
            h.max_attempts,
            h.created_at,
            h.expires_at,
            h.worker,
            h.leased_until,
            h.claimed_at,
            h.stopping_attempt,
            h.uncounted,
            h.unique_key,
            h.is_unique_running,
            h.limit_key,
            h.headers,
            h.errors,
            h.checkpoint,
            h.progress,
            h.progress_text,
            h.ended_at,
            h.kept_until,
            h.last_error,
            h.is_claimed,
            h.is_held,
                CASE
                    WHEN (h.state = skein_stored.skein_dead()) THEN skein_stored.skein_shown_dead()
                    WHEN (h.state = skein_stored.skein_finished()) THEN skein_stored.skein_shown_finished()
                    WHEN h.is_claimed THEN skein_stored.skein_shown_processing()
                    WHEN (h.is_held OR (h.state = skein_stored.skein_scheduled())) THEN skein_stored.skein_shown_scheduled()
                    ELSE skein_stored.skein_shown_pending()
                END AS shown
           FROM ( SELECT c.id,
                    c.queue,
                    c.state,
                    c.payload,
                    c.priority,
                    c.run_at,
                    c.attempts,
                    c.max_attempts,
                    c.created_at,
                    c.expires_at,
                    c.worker,
                    c.leased_until,
                    c.claimed_at,
                    c.stopping_attempt,
                    c.uncounted,
                    c.unique_key,
                    c.is_unique_running,
                    c.limit_key,
                    c.headers,
                    c.errors,
                    c.checkpoint,
                    c.progress,
                    c.progress_text,
                    c.ended_at,
                    c.kept_until,
                    c.last_error,
                    c.is_claimed,
                    ((NOT c.is_claimed) AND (c.state < skein_stored.skein_finished()) AND ((c.state = skein_stored.skein_held()) OR (EXISTS ( SELECT
                           FROM skein_stored.skein_paused_queues p
                          WHERE (p.queue = c.queue))))) AS is_held
                   FROM ( SELECT j.id,
                            j.queue,
                            j.state,
                            j.payload,
                            j.priority,
                            j.run_at,
                            j.attempts,
                            j.max_attempts,
                            j.created_at,
                            j.expires_at,
                            j.worker,
                            j.leased_until,
                            j.claimed_at,
                            j.stopping_attempt,
                            j.uncounted,
                            j.unique_key,
                            j.is_unique_running,
                            j.limit_key,
                            j.headers,
                            j.errors,
                            j.checkpoint,
                            j.progress,
                            j.progress_text,
                            j.ended_at,
                            j.kept_until,
                            j.last_error,
                            ((j.state = skein_stored.skein_processing()) OR ((j.state = skein_stored.skein_pending()) AND (j.worker IS NOT NULL))) AS is_claimed
                           FROM skein_stored.skein_jobs j) c) h) s;

CREATE TABLE skein_stored.skein_sweeps (
    queue text NOT NULL,
    swept_at bigint DEFAULT '-9223372036854775808'::bigint NOT NULL
);

CREATE TABLE skein_stored.skein_throughput (
    id bigint NOT NULL,
    queue text NOT NULL,
    enqueued bigint NOT NULL,
    ended bigint NOT NULL
);

ALTER TABLE skein_stored.skein_throughput ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME skein_stored.skein_throughput_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE skein_stored.skein_watermark_requests (
    list text NOT NULL,
    generation bigint NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    range skein_stored.skein_range NOT NULL
)
WITH (vacuum_truncate=off);

CREATE TABLE skein_stored.skein_work_totals (
    is_transport boolean NOT NULL,
    name text NOT NULL,
    counters jsonb NOT NULL,
    reported_at bigint NOT NULL
);

CREATE TABLE skein_stored.skein_workers (
    id text NOT NULL,
    description jsonb NOT NULL,
    started_at bigint NOT NULL,
    reported_at bigint NOT NULL
);

ALTER TABLE ONLY skein_stored.harel_transport_messages ALTER COLUMN seq SET DEFAULT nextval('skein_stored.harel_transport_messages_seq_seq'::regclass);

ALTER TABLE ONLY skein_stored.second_transport_messages ALTER COLUMN seq SET DEFAULT nextval('skein_stored.second_transport_messages_seq_seq'::regclass);

INSERT INTO skein_stored.harel_transport_groups VALUES ('parked', '__parked__', 1800000600, 0, NULL, 1800000000, 2);
INSERT INTO skein_stored.harel_transport_groups VALUES ('leased', 'old#skein-92a3avuas-21', 1800000030, 0, NULL, 1800000000, 4);
INSERT INTO skein_stored.harel_transport_groups VALUES ('free', NULL, NULL, 0, NULL, NULL, -4611686018427387899);
INSERT INTO skein_stored.harel_transport_groups VALUES ('routed', NULL, NULL, 3, 'mail', NULL, -4611686018427387898);
INSERT INTO skein_stored.harel_transport_groups VALUES ('outbox', NULL, NULL, 0, NULL, NULL, -4611686018427387897);

INSERT INTO skein_stored.harel_transport_messages VALUES (2, 'parked', 'p2', NULL, 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (1, 'parked', 'p1', NULL, 1);
INSERT INTO skein_stored.harel_transport_messages VALUES (3, 'leased', 'l1', NULL, 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (4, 'leased', 'l2', NULL, 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (5, 'free', 'f1', '{"tenant":"7"}', 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (6, 'free', 'f2', NULL, 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (7, 'routed', 'r1', NULL, 0);
INSERT INTO skein_stored.harel_transport_messages VALUES (8, 'outbox', 'o1', NULL, 0);

INSERT INTO skein_stored.second_transport_groups VALUES ('failing', '__parked__', 1800417347.5969038, 0, NULL, 1799999970, 2);
INSERT INTO skein_stored.second_transport_groups VALUES ('g', NULL, NULL, 0, NULL, NULL, 3);

INSERT INTO skein_stored.second_transport_messages VALUES (1, 'failing', 'f1', NULL, 0);
INSERT INTO skein_stored.second_transport_messages VALUES (2, 'g', 's1', NULL, 0);

INSERT INTO skein_stored.skein_consumers VALUES ('orders', 'lagging', 7);
INSERT INTO skein_stored.skein_consumers VALUES ('orders', 'billing', 9);

INSERT INTO skein_stored.skein_events VALUES ('ids', 1, 'kept', '19', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 2, 'finished', '20', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 3, 'cancelled', '21', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 4, 'purged', '22', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 5, 'dead', '23', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('fence', 6, '3:old#skein-92a3avuas-21:leased', 'null', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('orders', 9, NULL, '3', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('orders', 10, 'k', '4', '{"tenant":"7"}', 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('outbox', 11, NULL, '"event"', NULL, 1798632618);

INSERT INTO skein_stored.skein_home VALUES ('7725068074743803499 5 00000001', 17488, '2026-12-30 12:09:33.409861+00', '3752b18e-7109-4464-9db7-0714d8446d2d', NULL);

INSERT INTO skein_stored.skein_job_ends OVERRIDING SYSTEM VALUE VALUES (1, 21, NULL);
INSERT INTO skein_stored.skein_job_ends OVERRIDING SYSTEM VALUE VALUES (2, 22, 1800000000);

INSERT INTO skein_stored.skein_job_keys VALUES ('keyed ticks', 'tick', 7, NULL, 1800000060);
INSERT INTO skein_stored.skein_job_keys VALUES ('ended', 'u', 23, NULL, 1800000060);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'daily', 24, 1800086400, 1800086400);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'busy', 25, NULL, 1800000060);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'next', 26, NULL, 1800000060);
INSERT INTO skein_stored.skein_job_keys VALUES ('repeated', 'k', 28, NULL, 1800000060);
INSERT INTO skein_stored.skein_job_keys VALUES ('nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn...sha256:5823203f75ccb6e43007bd32d1f761dcbd699a3207eb24dfe090031f0cec38da', 'k', 38, NULL, 1800000060);

INSERT INTO skein_stored.skein_job_limits VALUES ('keyed ticks', 'ticks', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}');
INSERT INTO skein_stored.skein_job_limits VALUES ('ended', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}');
INSERT INTO skein_stored.skein_job_limits VALUES ('limited', 'c', 2, 1800000060, '{-9223372036854775808,-9223372036854775808,0}');
INSERT INTO skein_stored.skein_job_limits VALUES ('paused', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}');

INSERT INTO skein_stored.skein_job_results VALUES (19, '42', 1800000000, 1800086400);

INSERT INTO skein_stored.skein_jobs VALUES (2, 'throttled', 1, '2', 0, 1800003570, 1, 4, 1799999970, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (3, 'throttled', 1, '3', 0, 1800007170, 1, 4, 1799999970, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (6, 'worked', 5, '"hopeless"', 0, 1799999970, 1, 3, 1799999970, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, 1799999970, NULL, 'no such user');
INSERT INTO skein_stored.skein_jobs VALUES (7, 'keyed ticks', 0, '"keyed"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'tick', false, 'ticks', '{"tenant":"7"}', '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (8, 'ticks', 0, '"plain"', 2, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (9, 'typed', 0, '{"kind":"resize","payload":{"width":64}}', 4, 1800000000, 0, 7, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (10, 'typed', 0, '{"kind":"page","payload":"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5fYGFiY2RlZmdoaWprbG1ub3BxcnN0dXZ3eHl6e3x9fn+AgYKDhIWGh4iJiouMjY6PkJGSk5SVlpeYmZqbnJ2en6ChoqOkpaanqKmqq6ytrq+wsbKztLW2t7i5uru8vb6/wMHCw8TFxsfIycrLzM3Oz9DR0tPU1dbX2Nna29zd3t/g4eLj5OXm5+jp6uvs7e7v8PHy8/T19vf4+fr7/P3+/w=="}', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (11, 'not UTF-8: 􏻿', 0, '"odd"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (12, 'waiting', 0, '"ordinary"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (13, 'waiting', 0, '"urgent"', 5, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, '{"tenant":"7"}', '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (14, 'waiting', 1, '"later"', 0, 1800003600, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (15, 'waiting', 1, '"expiring"', 0, 1800001200, 0, 3, 1800000000, 1800001800, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (16, 'leased', 2, '"resumable"', 0, 1800000000, 1, 3, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, NULL, false, NULL, NULL, '[]', '{"page":3}', 0.5, 'half', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (17, 'stopping', 2, '"stopping"', 0, 1800000000, 1, 3, 1800000000, NULL, 'old', 1800000300, 1800000000, 1, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (18, 'retried', 1, '"retried"', 0, 1800000600, 2, 4, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[{"at": 1800000000, "text": "timeout", "attempt": 2}]', NULL, NULL, NULL, 1800000000, NULL, 'timeout');
INSERT INTO skein_stored.skein_jobs VALUES (19, 'kept', 4, '"kept"', 0, 1800000000, 1, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, '{"tenant":"7"}', '[]', NULL, NULL, NULL, 1800000000, 1800086400, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (23, 'ended', 5, '"dead"', 0, 1800000000, 1, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'u', false, 'c', '{"tenant":"7"}', '[]', NULL, NULL, NULL, 1800000000, NULL, 'broken');
INSERT INTO skein_stored.skein_jobs VALUES (25, 'unique', 2, '"busy"', 0, 1800000000, 1, 3, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, 'busy', true, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (26, 'unique', 0, '"next"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'next', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (27, 'repeated', 2, '1', 0, 1800000000, 1, 3, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (28, 'repeated', 0, '2', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (30, 'limited', 0, '2', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (31, 'limited', 3, '3', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (32, 'limited', 3, '4', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (29, 'limited', 2, '1', 0, 1800000000, 1, 3, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (33, 'limited', 1, '5', 0, 1800003600, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (34, 'paused', 0, '1', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (35, 'paused', 0, '2', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (36, 'paused', 3, '3', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (37, 'paused', 1, '4', 0, 1800003600, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (38, 'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn...sha256:5823203f75ccb6e43007bd32d1f761dcbd699a3207eb24dfe090031f0cec38da', 0, '"long"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_jobs VALUES (39, 'outbox', 0, '"job"', 0, 1798632618, 0, 3, 1798632618, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO skein_stored.skein_locks VALUES ('leader', 'old#e603d91cfbf98802', 1800000600, 2);

INSERT INTO skein_stored.skein_long_names VALUES ('nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn...sha256:5823203f75ccb6e43007bd32d1f761dcbd699a3207eb24dfe090031f0cec38da', 'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn', '2026-12-30 12:10:18.319585+00');

INSERT INTO skein_stored.skein_message_errors VALUES ('second', 1, 'HTTP 503', 1800867570);

INSERT INTO skein_stored.skein_notifications VALUES ('news', 2, NULL, '2', '{"tenant":"7"}', 1800000000);
INSERT INTO skein_stored.skein_notifications VALUES ('outbox', 3, NULL, '"notification"', NULL, 1798632618);

INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 1/3600000000/1 hosts', 1800003570000000);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 0/1/3600000000/1/3 hosts', 1800007175000000);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 0/1/3600000000/1/4/5749612196985577467/2 hosts', 1800007170000000);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 0/1/3600000000/1/1 hosts', 1800010770000000);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 0/1/3600000000/1/4/5749612196985577467/3 hosts', 1800010770000000);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 1/3600000000/3 paced', 1800007200000000);

INSERT INTO skein_stored.skein_parts VALUES ('common', 4, 3);
INSERT INTO skein_stored.skein_parts VALUES ('queues', 10, 10);
INSERT INTO skein_stored.skein_parts VALUES ('rate limits', 5, 4);
INSERT INTO skein_stored.skein_parts VALUES ('transport second_', 11, 10);
INSERT INTO skein_stored.skein_parts VALUES ('schedules', 4, 4);
INSERT INTO skein_stored.skein_parts VALUES ('logs', 6, 6);
INSERT INTO skein_stored.skein_parts VALUES ('transport harel_', 11, 10);
INSERT INTO skein_stored.skein_parts VALUES ('locks', 5, 5);

INSERT INTO skein_stored.skein_paused_queues VALUES ('paused');

INSERT INTO skein_stored.skein_rate_windows VALUES ('window', 1800000000, 2);

INSERT INTO skein_stored.skein_removed_events VALUES ('orders', 8);

INSERT INTO skein_stored.skein_removed_notifications VALUES ('news', 1);

INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('paused', 4, 'paused ticks', '* * * * *', '"paused"', 0, NULL, 3, false, 1800000000, NULL, NULL, 'all', 60, 'skip', NULL, false, NULL, 'skip', NULL, 1, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('keyed', 5, 'keyed ticks', '* * * * *', '"keyed"', 0, NULL, 3, true, 1800000060, NULL, 1, 'once', 60, 'allow', 'tick', false, NULL, 'skip', 'ticks', 1, '{"tenant":"7"}', 7, 1800000000);
INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('plain', 6, 'ticks', '* * * * *', '"plain"', 2, NULL, 3, true, 1800000060, NULL, NULL, 'all', 60, 'allow', NULL, false, NULL, 'skip', NULL, 1, NULL, 8, 1800000000);

INSERT INTO skein_stored.skein_sweeps VALUES ('throttled', 1799999970);
INSERT INTO skein_stored.skein_sweeps VALUES ('worked', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('leased', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('stopping', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('retried', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('kept', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('ended', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('unique', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('repeated', 1800000000);
INSERT INTO skein_stored.skein_sweeps VALUES ('limited', 1800000000);

INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (1, 'throttled', 3, 1);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (2, 'worked', 3, 3);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (3, 'keyed ticks', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (4, 'ticks', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (5, 'typed', 2, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (6, 'not UTF-8: 􏻿', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (7, 'waiting', 4, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (8, 'leased', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (9, 'stopping', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (10, 'retried', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (11, 'kept', 1, 1);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (12, 'ended', 4, 4);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (13, 'unique', 3, 1);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (14, 'repeated', 2, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (15, 'limited', 5, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (16, 'paused', 4, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (17, 'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn...sha256:5823203f75ccb6e43007bd32d1f761dcbd699a3207eb24dfe090031f0cec38da', 1, 0);
INSERT INTO skein_stored.skein_throughput OVERRIDING SYSTEM VALUE VALUES (18, 'outbox', 1, 0);

INSERT INTO skein_stored.skein_work_totals VALUES (true, 'second', '{"retried": 1, "running_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1799999970);
INSERT INTO skein_stored.skein_work_totals VALUES (false, 'throttled', '{"finished": 1, "running_5ms": 1, "waiting_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1799999970);
INSERT INTO skein_stored.skein_work_totals VALUES (false, 'worked', '{"dead": 1, "finished": 2, "running_5ms": 3, "waiting_5ms": 3, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1800000000);

INSERT INTO skein_stored.skein_workers VALUES ('skein-92a3avuas-3', '{"pid": 16328, "host": "example", "name": "survivor", "slots": 1, "failed": 1, "queues": ["worked"], "version": "0.3.0", "finished": 2, "busy_slots": 0}', 1799999970, 1800000000);

SELECT pg_catalog.setval('skein_stored.harel_transport_messages_seq_seq', 8, true);

SELECT pg_catalog.setval('skein_stored.second_transport_messages_seq_seq', 2, true);

SELECT pg_catalog.setval('skein_stored.skein_event_ids', 11, true);

SELECT pg_catalog.setval('skein_stored.skein_fences', 2, true);

SELECT pg_catalog.setval('skein_stored.skein_harel_turns', 7, true);

SELECT pg_catalog.setval('skein_stored.skein_job_ends_number_seq', 2, true);

SELECT pg_catalog.setval('skein_stored.skein_jobs_id_seq', 39, true);

SELECT pg_catalog.setval('skein_stored.skein_notification_ids', 3, true);

SELECT pg_catalog.setval('skein_stored.skein_schedules_version_seq', 6, true);

SELECT pg_catalog.setval('skein_stored.skein_second_turns', 3, true);

SELECT pg_catalog.setval('skein_stored.skein_throughput_id_seq', 18, true);

ALTER TABLE ONLY skein_stored.harel_transport_groups
    ADD CONSTRAINT harel_transport_groups_pkey PRIMARY KEY (group_id);

ALTER TABLE ONLY skein_stored.harel_transport_messages
    ADD CONSTRAINT harel_transport_messages_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY skein_stored.second_transport_groups
    ADD CONSTRAINT second_transport_groups_pkey PRIMARY KEY (group_id);

ALTER TABLE ONLY skein_stored.second_transport_messages
    ADD CONSTRAINT second_transport_messages_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY skein_stored.skein_consumers
    ADD CONSTRAINT skein_consumers_pkey PRIMARY KEY (topic, name);

ALTER TABLE ONLY skein_stored.skein_events
    ADD CONSTRAINT skein_events_pkey PRIMARY KEY (topic, id);

ALTER TABLE ONLY skein_stored.skein_home
    ADD CONSTRAINT skein_home_pkey PRIMARY KEY (started_at, id);

ALTER TABLE ONLY skein_stored.skein_job_ends
    ADD CONSTRAINT skein_job_ends_id_key UNIQUE (id);

ALTER TABLE ONLY skein_stored.skein_job_ends
    ADD CONSTRAINT skein_job_ends_pkey PRIMARY KEY (number);

ALTER TABLE ONLY skein_stored.skein_job_keys
    ADD CONSTRAINT skein_job_keys_pkey PRIMARY KEY (queue, key);

ALTER TABLE ONLY skein_stored.skein_job_limits
    ADD CONSTRAINT skein_job_limits_pkey PRIMARY KEY (queue, key);

ALTER TABLE ONLY skein_stored.skein_job_results
    ADD CONSTRAINT skein_job_results_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_jobs
    ADD CONSTRAINT skein_jobs_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_lease_extensions
    ADD CONSTRAINT skein_lease_extensions_pkey PRIMARY KEY (fence, leased_until);

ALTER TABLE ONLY skein_stored.skein_locks
    ADD CONSTRAINT skein_locks_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_long_names
    ADD CONSTRAINT skein_long_names_pkey PRIMARY KEY (abbreviation);

ALTER TABLE ONLY skein_stored.skein_message_errors
    ADD CONSTRAINT skein_message_errors_pkey PRIMARY KEY (transport, seq);

ALTER TABLE ONLY skein_stored.skein_notifications
    ADD CONSTRAINT skein_notifications_pkey PRIMARY KEY (channel, id);

ALTER TABLE ONLY skein_stored.skein_paced_limits
    ADD CONSTRAINT skein_paced_limits_pkey PRIMARY KEY (key);

ALTER TABLE ONLY skein_stored.skein_parts
    ADD CONSTRAINT skein_parts_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_paused_queues
    ADD CONSTRAINT skein_paused_queues_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_rate_windows
    ADD CONSTRAINT skein_rate_windows_pkey PRIMARY KEY (name, starts_at);

ALTER TABLE ONLY skein_stored.skein_removed_events
    ADD CONSTRAINT skein_removed_events_pkey PRIMARY KEY (topic);

ALTER TABLE ONLY skein_stored.skein_removed_notifications
    ADD CONSTRAINT skein_removed_notifications_pkey PRIMARY KEY (channel);

ALTER TABLE ONLY skein_stored.skein_schedules
    ADD CONSTRAINT skein_schedules_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_slot_requests
    ADD CONSTRAINT skein_slot_requests_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_sweeps
    ADD CONSTRAINT skein_sweeps_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_throughput
    ADD CONSTRAINT skein_throughput_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_watermark_requests
    ADD CONSTRAINT skein_watermark_requests_pkey PRIMARY KEY (list, generation, id);

ALTER TABLE ONLY skein_stored.skein_watermarks
    ADD CONSTRAINT skein_watermarks_pkey PRIMARY KEY (list);

ALTER TABLE ONLY skein_stored.skein_work_totals
    ADD CONSTRAINT skein_work_totals_pkey PRIMARY KEY (is_transport, name);

ALTER TABLE ONLY skein_stored.skein_workers
    ADD CONSTRAINT skein_workers_pkey PRIMARY KEY (id);

CREATE INDEX harel_transport_messages_by_group ON skein_stored.harel_transport_messages USING btree (group_id, seq);

CREATE INDEX second_transport_messages_by_group ON skein_stored.second_transport_messages USING btree (group_id, seq);

CREATE INDEX skein_harel_blocked ON skein_stored.harel_transport_groups USING btree (lock_expiry) WHERE (locked_by IS NOT NULL);

CREATE INDEX skein_harel_free ON skein_stored.harel_transport_groups USING btree (LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0));

CREATE INDEX skein_harel_free_by_key ON skein_stored.harel_transport_groups USING btree (routing_key, LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0) AND (routing_key IS NOT NULL));

CREATE INDEX skein_job_keys_due ON skein_stored.skein_job_keys USING btree (queue COLLATE "C", look_at);

CREATE INDEX skein_job_limits_due ON skein_stored.skein_job_limits USING btree (queue COLLATE "C", look_at);

CREATE INDEX skein_job_results_by_age ON skein_stored.skein_job_results USING btree (created_at, id) WHERE (created_at IS NOT NULL);

CREATE INDEX skein_job_results_expiring ON skein_stored.skein_job_results USING btree (expires_at);

CREATE INDEX skein_jobs_claimed ON skein_stored.skein_jobs USING btree (queue, leased_until, id) WHERE (state = skein_stored.skein_processing());

CREATE INDEX skein_jobs_ended ON skein_stored.skein_jobs USING btree (queue, state, ended_at, id) WHERE (state >= skein_stored.skein_finished());

CREATE INDEX skein_jobs_expiring ON skein_stored.skein_jobs USING btree (queue, expires_at) WHERE ((state < skein_stored.skein_finished()) AND (expires_at IS NOT NULL));

CREATE INDEX skein_jobs_kept ON skein_stored.skein_jobs USING btree (kept_until) WHERE (state = skein_stored.skein_finished());

CREATE INDEX skein_jobs_lapsed_limited ON skein_stored.skein_jobs USING btree (queue) WHERE ((state = skein_stored.skein_pending()) AND (worker IS NOT NULL) AND (limit_key IS NOT NULL));

CREATE INDEX skein_jobs_limited ON skein_stored.skein_jobs USING btree (queue, limit_key, state, priority DESC, run_at, id) WHERE (limit_key IS NOT NULL);

CREATE INDEX skein_jobs_ready ON skein_stored.skein_jobs USING btree (queue, priority DESC, run_at, id) WHERE (state = skein_stored.skein_pending());

CREATE INDEX skein_jobs_scheduled ON skein_stored.skein_jobs USING btree (queue, run_at, id) WHERE (state = skein_stored.skein_scheduled());

CREATE INDEX skein_jobs_unique ON skein_stored.skein_jobs USING btree (queue, unique_key, id) WHERE ((state < skein_stored.skein_finished()) AND (unique_key IS NOT NULL));

CREATE INDEX skein_long_names_by_age ON skein_stored.skein_long_names USING btree (used_at);

CREATE INDEX skein_message_errors_by_expiry ON skein_stored.skein_message_errors USING btree (expires_at);

CREATE INDEX skein_notifications_by_age ON skein_stored.skein_notifications USING btree (created_at, id);

CREATE INDEX skein_paced_limits_by_time ON skein_stored.skein_paced_limits USING btree (arrival);

CREATE INDEX skein_rate_windows_by_start ON skein_stored.skein_rate_windows USING btree (((starts_at + 0)));

CREATE INDEX skein_schedules_by_time ON skein_stored.skein_schedules USING btree (next_at) WHERE is_enabled;

CREATE INDEX skein_second_blocked ON skein_stored.second_transport_groups USING btree (lock_expiry) WHERE (locked_by IS NOT NULL);

CREATE INDEX skein_second_free ON skein_stored.second_transport_groups USING btree (LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0));

CREATE INDEX skein_second_free_by_key ON skein_stored.second_transport_groups USING btree (routing_key, LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0) AND (routing_key IS NOT NULL));

CREATE INDEX skein_slot_requests_for_claims ON skein_stored.skein_slot_requests USING btree (queue) WHERE is_for_claims;

CREATE INDEX skein_slot_requests_for_commits ON skein_stored.skein_slot_requests USING btree (transaction_id) WHERE (NOT is_for_claims);

CREATE INDEX skein_throughput_by_queue ON skein_stored.skein_throughput USING btree (queue);

CREATE TRIGGER skein_count_ended_jobs AFTER UPDATE ON skein_stored.skein_jobs REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows FOR EACH STATEMENT EXECUTE FUNCTION skein_stored.skein_note_throughput();

CREATE TRIGGER skein_count_new_jobs AFTER INSERT ON skein_stored.skein_jobs REFERENCING NEW TABLE AS new_rows FOR EACH STATEMENT EXECUTE FUNCTION skein_stored.skein_note_throughput();

CREATE TRIGGER skein_count_removed_jobs AFTER DELETE ON skein_stored.skein_jobs REFERENCING OLD TABLE AS old_rows FOR EACH STATEMENT EXECUTE FUNCTION skein_stored.skein_note_throughput();

CREATE TRIGGER skein_events_removed AFTER DELETE ON skein_stored.skein_events REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION skein_stored.skein_note_removed_events();

CREATE TRIGGER skein_harel_return AFTER UPDATE OF locked_by, lock_expiry, priority ON skein_stored.harel_transport_groups FOR EACH ROW WHEN ((((new.locked_by IS NULL) AND ((old.locked_by IS NOT NULL) OR (new.priority <> old.priority)) AND (new.turn < (pg_sequence_last_value('skein_stored.skein_harel_turns'::regclass) - 2000))) OR ((new.locked_by IS NOT NULL) AND (new.lock_expiry < date_part('epoch'::text, clock_timestamp()))))) EXECUTE FUNCTION skein_stored.skein_harel_lower_mark();

CREATE TRIGGER skein_harel_turn BEFORE UPDATE OF locked_by ON skein_stored.harel_transport_groups FOR EACH ROW WHEN (((new.locked_by IS NOT NULL) AND (old.locked_by IS DISTINCT FROM new.locked_by) AND (new.turn = old.turn) AND (new.locked_by <> '__parked__'::text))) EXECUTE FUNCTION skein_stored.skein_harel_take_turn();

CREATE TRIGGER skein_home_moved BEFORE INSERT ON skein_stored.skein_home FOR EACH ROW EXECUTE FUNCTION skein_stored.skein_raise_sequences();

CREATE TRIGGER skein_jobs_early AFTER INSERT ON skein_stored.skein_jobs FOR EACH ROW WHEN (((new.state = 0) AND (new.run_at < new.created_at))) EXECUTE FUNCTION skein_stored.skein_lower_job_watermark();

CREATE TRIGGER skein_jobs_ready_again AFTER UPDATE OF state, priority, run_at ON skein_stored.skein_jobs FOR EACH ROW WHEN (((new.state = 0) AND ((old.state <> new.state) OR (new.priority <> old.priority) OR (new.run_at < old.run_at)))) EXECUTE FUNCTION skein_stored.skein_lower_job_watermark();

CREATE TRIGGER skein_notifications_removed AFTER DELETE ON skein_stored.skein_notifications REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION skein_stored.skein_note_removed_notifications();

CREATE TRIGGER skein_second_return AFTER UPDATE OF locked_by, lock_expiry, priority ON skein_stored.second_transport_groups FOR EACH ROW WHEN ((((new.locked_by IS NULL) AND ((old.locked_by IS NOT NULL) OR (new.priority <> old.priority)) AND (new.turn < (pg_sequence_last_value('skein_stored.skein_second_turns'::regclass) - 2000))) OR ((new.locked_by IS NOT NULL) AND (new.lock_expiry < date_part('epoch'::text, clock_timestamp()))))) EXECUTE FUNCTION skein_stored.skein_second_lower_mark();

CREATE TRIGGER skein_second_turn BEFORE UPDATE OF locked_by ON skein_stored.second_transport_groups FOR EACH ROW WHEN (((new.locked_by IS NOT NULL) AND (old.locked_by IS DISTINCT FROM new.locked_by) AND (new.turn = old.turn) AND (new.locked_by <> '__parked__'::text))) EXECUTE FUNCTION skein_stored.skein_second_take_turn();

CREATE CONSTRAINT TRIGGER skein_slots_in_commit AFTER INSERT ON skein_stored.skein_slot_requests DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((NOT new.is_for_claims)) EXECUTE FUNCTION skein_stored.skein_serve_slot_request_in_commit();

CREATE CONSTRAINT TRIGGER skein_sweep_in_commit AFTER UPDATE OF swept_at ON skein_stored.skein_sweeps DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION skein_stored.skein_forget_keys_in_commit();

REVOKE ALL ON FUNCTION skein_stored.skein_harel_lower_mark() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_raise_sequences() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_second_lower_mark() FROM PUBLIC;

GRANT USAGE ON SEQUENCE skein_stored.skein_harel_turns TO PUBLIC;

GRANT USAGE ON SEQUENCE skein_stored.skein_second_turns TO PUBLIC;

