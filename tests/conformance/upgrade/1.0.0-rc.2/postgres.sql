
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

COMMENT ON TYPE skein_stored.skein_range IS 'Internal: a range of positions in an index.';

CREATE TYPE skein_stored.skein_search AS (
	queue text,
	first_number bigint,
	max_jobs bigint,
	max_suspects bigint,
	max_bytes bigint,
	ranges skein_stored.skein_ranges,
	raises_watermark boolean,
	has_chores boolean,
	plain_until bigint,
	follows_chosen_jobs boolean,
	is_paused boolean,
	is_paced boolean,
	has_swept boolean,
	is_unfinished boolean,
	retry_at bigint,
	dead_ids bigint[],
	ids bigint[],
	lapsed_ids bigint[],
	first_priority bigint,
	last_position bigint[],
	is_stopped boolean
);

COMMENT ON TYPE skein_stored.skein_search IS 'Internal: the search of one queue by a claim.';

CREATE FUNCTION skein_stored._skein_absent_jobs(ids bigint[]) RETURNS SETOF bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT unnest(ids) EXCEPT SELECT j.id FROM skein_jobs j WHERE j.id = ANY (ids)
$$;

CREATE FUNCTION skein_stored._skein_acquire_lock(clock double precision, lock_name text, new_owner text, ttl bigint) RETURNS TABLE(number bigint, seconds_left double precision, expires_at bigint, fence bigint)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    granted_at BIGINT;
BEGIN
    PERFORM _skein_need_new_numbers();
    INSERT INTO skein_locks AS l (name, owner, expires_at, fence)
    SELECT lock_name, new_owner, _skein_add(ceil(now)::bigint, ttl), 0
    WHERE NOT EXISTS (SELECT FROM skein_locks h
        WHERE h.name = lock_name AND h.owner <> new_owner AND h.expires_at > now)
    ON CONFLICT (name) DO UPDATE SET owner = EXCLUDED.owner
    WHERE l.owner = new_owner OR l.expires_at <= now;
    IF FOUND THEN
        granted_at := ceil(_skein_instant(clock));
        -- Draw the fence only now that the row is locked, so that earlier holders have lower ones.
        RETURN QUERY
        UPDATE skein_locks l
        SET fence = nextval('skein_fences'), expires_at = _skein_add(granted_at, ttl)
        WHERE l.name = lock_name
        RETURNING 1::bigint, l.expires_at - now, l.expires_at, l.fence;
    ELSE
        RETURN QUERY
        SELECT 0::bigint, l.expires_at - now, NULL::bigint, NULL::bigint
        FROM skein_locks l WHERE l.name = lock_name;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_add(a bigint, b bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN a > _skein_max_bigint() - greatest(b, 0) THEN _skein_max_bigint()
        WHEN a < _skein_min_bigint() - least(b, 0) THEN _skein_min_bigint() ELSE a + b END
$$;

CREATE FUNCTION skein_stored._skein_add_children(clock double precision, leased_id bigint, children bigint[], created_children bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    queue_name CONSTANT TEXT := (SELECT j.queue FROM skein_jobs j WHERE j.id = leased_id);
BEGIN
    PERFORM _skein_add_dependencies(clock,
        ROW(leased_id, NULL, queue_name, true, false, false, false), children);
    -- A full queue may have dropped a child already.
    INSERT INTO skein_children (id, parent_id, root_id)
    SELECT j.id, leased_id,
        coalesce((SELECT c.root_id FROM skein_children c WHERE c.id = leased_id), leased_id)
    FROM skein_jobs j WHERE j.id = ANY (created_children);
END $$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE skein_stored.skein_dependencies (
    job_id bigint NOT NULL,
    dependency_id bigint NOT NULL,
    queue text NOT NULL,
    is_child boolean DEFAULT false NOT NULL,
    is_awaited boolean DEFAULT false NOT NULL,
    is_after boolean DEFAULT false NOT NULL,
    is_required boolean DEFAULT false NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_dependencies IS 'Internal: the jobs whose end a job needs to know.';

CREATE FUNCTION skein_stored._skein_add_dependencies(clock double precision, model skein_stored.skein_dependencies, ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    new_ids CONSTANT BIGINT[] := _skein_new_dependencies(model.job_id, ids);
BEGIN
    INSERT INTO skein_dependencies AS d
        (job_id, dependency_id, queue, is_child, is_awaited, is_after, is_required)
    SELECT model.job_id, unnest(ids), model.queue, model.is_child, model.is_awaited, model.is_after,
        model.is_required
    ON CONFLICT (job_id, dependency_id) DO UPDATE
    SET is_child = d.is_child OR model.is_child, is_awaited = d.is_awaited OR model.is_awaited
    WHERE model.is_child > d.is_child OR model.is_awaited > d.is_awaited;

    DELETE FROM skein_dependency_ends e
    WHERE e.job_id = model.job_id AND e.dependency_id = ANY (new_ids);
    -- Children and waits are never part of a user's transaction.
    PERFORM _skein_watch_dependencies(clock, model.job_id, new_ids,
        may_lock => NOT model.is_after OR _skein_commits_at_once());
END $$;

CREATE FUNCTION skein_stored._skein_add_error(errors jsonb, attempt bigint, failed_at bigint, reason text) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $_$
    SELECT CASE WHEN jsonb_array_length(errors) >= _skein_kept_errors() THEN errors - 0
            ELSE errors END
        || jsonb_build_object('attempt', attempt, 'at', failed_at, 'text', CASE
            WHEN getdatabaseencoding() = 'SQL_ASCII' AND length(reason) > _skein_max_error_length()
            THEN regexp_replace(left(reason, _skein_max_error_length()), E'[^\\x01-\\x7f]+$', '')
            ELSE left(reason, _skein_max_error_length()) END)
$_$;

CREATE TABLE skein_stored.skein_history (
    scope text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    width integer NOT NULL,
    starts_at bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    shard integer DEFAULT 0 NOT NULL,
    counters jsonb NOT NULL,
    backlog bigint,
    is_capped boolean NOT NULL
);

COMMENT ON TABLE skein_stored.skein_history IS 'Internal: counters and samples of the backlog, over time.';

CREATE FUNCTION skein_stored._skein_add_to_all_queues(part skein_stored.skein_history) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    part.scope := 'all';
    part.name := '';
    WHILE NOT _skein_try_history_lock(part.shard) LOOP
        part.shard := part.shard + 1;
    END LOOP;
    part.backlog := part.backlog + coalesce((SELECT h.backlog FROM skein_history h
        WHERE (h.scope, h.name, h.width, h.starts_at, h.kind, h.shard)
            = (part.scope, part.name, part.width, part.starts_at, part.kind, part.shard)), 0);
    PERFORM _skein_merge_history(part);
END $$;

CREATE FUNCTION skein_stored._skein_add_usage(queue_name text, more_jobs bigint DEFAULT 0, more_bytes bigint DEFAULT 0, more_letters bigint DEFAULT 0, job_drops bigint DEFAULT 0, letter_drops bigint DEFAULT 0, first_new_job bigint[] DEFAULT NULL::bigint[], first_new_letter bigint[] DEFAULT NULL::bigint[], drop_time bigint DEFAULT NULL::bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    start CONSTANT BIGINT := coalesce((SELECT * FROM _skein_usage_horizon(queue_name)), 0);
    free_rows CONSTANT TID[] := _skein_lock_free_usage(queue_name, start);
BEGIN
    WITH merged AS (DELETE FROM skein_usage u WHERE u.ctid = ANY (free_rows) RETURNING u.*)
    INSERT INTO skein_usage (queue, jobs, bytes, dead_letters, dropped_jobs, dropped_dead_letters,
        horizon, first_job, first_letter, dropped_at)
    SELECT queue_name, coalesce(sum(m.jobs), 0) + more_jobs, coalesce(sum(m.bytes), 0) + more_bytes,
        coalesce(sum(m.dead_letters), 0) + more_letters,
        coalesce(sum(m.dropped_jobs), 0) + job_drops,
        coalesce(sum(m.dropped_dead_letters), 0) + letter_drops,
        least(txid_snapshot_xmin(txid_current_snapshot()), (
            SELECT u.transaction_id FROM skein_usage u
            WHERE u.queue = queue_name AND u.transaction_id >= start AND u.ctid <> ALL (free_rows)
            ORDER BY 1 LIMIT 1)),
        CASE WHEN job_drops > 0 THEN _skein_first_to_drop(queue_name, false)
            ELSE least(min(m.first_job), first_new_job) END,
        CASE WHEN letter_drops > 0 THEN _skein_first_to_drop(queue_name, true)
            ELSE least(min(m.first_letter), first_new_letter) END,
        CASE WHEN job_drops + letter_drops > 0 THEN drop_time ELSE max(m.dropped_at) END
    FROM merged m;
END $$;

CREATE FUNCTION skein_stored._skein_admit_jobs(INOUT search skein_stored.skein_search, clock double precision, now bigint) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    settings skein_queue_settings;
    counts_keys BOOLEAN;
    free_places BIGINT;
    is_contended BOOLEAN;
    permits BIGINT;
    next_permit_at BIGINT;
BEGIN
    SELECT * INTO settings FROM _skein_find_settings(search.queue);
    IF settings.next_key IS NOT NULL THEN -- a new `key_concurrency` has not reached all keys
        counts_keys := EXISTS (SELECT FROM skein_queue_settings s WHERE s.queue = search.queue
            FOR NO KEY UPDATE SKIP LOCKED);
        IF counts_keys THEN
            search.is_unfinished :=
                _skein_apply_key_concurrency(search.queue, clock) OR search.is_unfinished;
            search.ranges := (_skein_read_watermark('queue ' || search.queue)).ranges;
        END IF;
    END IF;

    -- A claim must not keep places or permits from others unless it has jobs for them.
    search.max_jobs :=
        (SELECT count(*) FROM _skein_first_jobs(search.queue, search.ranges, search.max_jobs));
    IF search.max_jobs > 0 AND settings.concurrency IS NOT NULL THEN
        SELECT * INTO search.max_jobs, free_places, is_contended
        FROM _skein_reserve_places(search.queue, settings.concurrency, search.max_jobs);
    END IF;
    IF search.max_jobs > 0 AND settings.permits IS NOT NULL THEN
        SELECT * INTO permits, next_permit_at FROM _skein_lock_queue_permits(settings, clock);
        search.max_jobs := least(search.max_jobs, permits);
        search.is_paced := true;
    END IF;
    search.retry_at := least(search.retry_at, CASE WHEN permits = 0 THEN next_permit_at END, CASE
        WHEN is_contended OR counts_keys IS NOT NULL
        THEN _skein_exact_now(clock) + _skein_locked_pause() END);

    IF search.max_jobs = 0 THEN
        search.ranges := '{}';
    ELSIF free_places < search.max_jobs OR counts_keys IS NOT NULL THEN
        search := _skein_narrow_search(search, now, free_places, counts_keys);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_advance_cleanup(its_list text, now bigint, old_start bigint, new_start bigint) RETURNS void
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    IF new_start <> old_start AND current_setting('transaction_isolation') = 'read committed'
        AND _skein_may_create_row('skein_cleanups', its_list)
    THEN
        UPDATE skein_cleanups SET start = new_start, minute = now / 60
        WHERE ctid = (SELECT c.ctid FROM skein_cleanups c
            WHERE c.list BETWEEN its_list AND its_list ORDER BY c.list DESC LIMIT 1);
        IF NOT FOUND THEN
            INSERT INTO skein_cleanups VALUES (its_list, new_start, now / 60);
        END IF;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_age_limit(age bigint, now bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN _skein_add(now, -age) >= _skein_first_true_time(now)
        THEN _skein_add(now, -age) END
$$;

CREATE FUNCTION skein_stored._skein_align_function(target regprocedure) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    oldest CONSTANT REGPROCEDURE := '_skein_min_bigint()';
    owner CONSTANT NAME := (SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE oid = oldest);
    is_new_installation CONSTANT BOOLEAN :=
        oldest <> ALL (current_setting('skein.old_objects')::oid[]);
    callers TEXT;
BEGIN
    SELECT string_agg(CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END, ', ')
    INTO callers
    FROM aclexplode(CASE WHEN is_new_installation
        THEN (SELECT relacl FROM pg_class WHERE oid = 'skein_parts'::regclass)
        ELSE (SELECT proacl FROM pg_proc WHERE oid = oldest) END) AS a;
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', target);
    IF callers IS NOT NULL AND NOT (SELECT prosecdef FROM pg_proc WHERE oid = target) THEN
        EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', target, callers);
    END IF;
    IF owner <> current_user AND pg_has_role(owner, 'USAGE') THEN
        EXECUTE format('ALTER FUNCTION %s OWNER TO %I', target, owner);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_announce_ends(queues text[], ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_count_ends(queues, ids), _skein_wake_queues('jobs of ', queues);
END $$;

CREATE FUNCTION skein_stored._skein_announce_new_key(queue_name text, key_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM _skein_find_settings(queue_name) AS s WHERE s.next_key = '')
        OR NOT pg_try_advisory_xact_lock_shared(_skein_new_keys_lock(queue_name))
    THEN
        INSERT INTO skein_slot_requests (queue, key, has_new_settings, is_for_claims)
        VALUES (queue_name, key_name, true, true);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_announce_progress(queue_name text, job_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        UPDATE skein_heartbeats h SET progress = NULL, progress_text = NULL WHERE h.id = job_id;
    END IF;
    PERFORM _skein_wake('jobs of ' || queue_name);
END $$;

CREATE TABLE skein_stored.skein_signals (
    name text NOT NULL,
    value text NOT NULL,
    sent_at bigint NOT NULL,
    expires_at bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_signals IS 'Internal: the signals that are still kept.';

CREATE FUNCTION skein_stored._skein_announce_signal(signal skein_stored.skein_signals) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO skein_signal_deliveries (name, value, sent_at, expires_at)
    VALUES (signal.name, signal.value, signal.sent_at, signal.expires_at)
    ON CONFLICT (name, sent_at) DO UPDATE
    SET value = signal.value, expires_at = signal.expires_at, transaction_id = DEFAULT;
    PERFORM _skein_wake_queues('queue ', ARRAY(SELECT j.queue FROM skein_jobs j
        WHERE j.id = ANY (ARRAY(SELECT s.job_id
            FROM _skein_steps_awaiting(signal.name, signal.sent_at) AS s))));
END $$;

CREATE FUNCTION skein_stored._skein_announced_jobs(queue_key integer) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (CASE WHEN pg_try_advisory_lock(queue_key, 0) THEN pg_advisory_unlock(queue_key, 0) END) THEN
        RETURN 0;
    END IF;
    RETURN (SELECT coalesce(sum(job_count), 0) FROM (
        SELECT max(l.objid::integer) AS job_count FROM pg_locks l
        WHERE l.locktype = 'advisory' AND l.classid = queue_key::oid AND l.objsubid = 2
            AND l.objid::integer > 0 AND l.pid IS DISTINCT FROM pg_backend_pid()
            AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
        GROUP BY l.virtualtransaction) AS announcements);
EXCEPTION WHEN insufficient_privilege THEN
    RETURN _skein_max_bigint();
END $$;

CREATE FUNCTION skein_stored._skein_apply_heartbeats(ids bigint[], last_second bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    beat skein_heartbeats;
BEGIN
    FOR beat IN SELECT * FROM skein_heartbeats h
        WHERE h.id = ANY (ids) AND (h.leased_until <= last_second) IS TRUE
    LOOP
        UPDATE skein_jobs j SET leased_until = greatest(j.leased_until, beat.leased_until),
            progress = coalesce(beat.progress, j.progress),
            progress_text = CASE WHEN beat.progress IS NULL THEN j.progress_text
                ELSE beat.progress_text END
        WHERE j.id = beat.id
            AND (j.attempts = beat.attempt AND j.state = _skein_processing()) IS TRUE;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_apply_key_concurrency(queue_name text, clock double precision) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    first_key TEXT;
    is_repeated BOOLEAN;
    keys TEXT[];
BEGIN
    SELECT s.next_key, s.next_key = ''
        AND (age(s.xmin) <= 0 OR _skein_is_lock_taken(_skein_new_keys_lock(queue_name)))
    INTO first_key, is_repeated FROM skein_queue_settings s WHERE s.queue = queue_name;
    keys := ARRAY(SELECT l.key FROM skein_job_limits l
        WHERE l.queue = queue_name AND l.key >= first_key
        ORDER BY l.key LIMIT _skein_slice_size() + 1);
    UPDATE skein_queue_settings s
    SET next_key = CASE WHEN is_repeated THEN first_key ELSE keys[_skein_slice_size() + 1] END
    WHERE s.queue = queue_name;
    DELETE FROM skein_queue_settings s WHERE s.queue = queue_name
        AND num_nonnulls(s.concurrency, s.key_concurrency, s.permits, s.next_key,
            s.keep_finished) = 0;
    PERFORM _skein_serve_in_claim(_skein_requests_for(queue_name, keys[:_skein_slice_size()], true),
        clock);
    RETURN cardinality(keys) > _skein_slice_size() AND NOT is_repeated;
END $$;

CREATE FUNCTION skein_stored._skein_array_option(options jsonb, name text, element_type text) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF _skein_option(options, name, 'array') IS NULL THEN
        RETURN NULL;
    ELSIF EXISTS (SELECT FROM jsonb_array_elements(options -> name) AS e
        WHERE jsonb_typeof(e) <> element_type)
    THEN
        PERFORM _skein_refuse(name, options ->> name, 'an array of ' || element_type || 's');
    END IF;
    RETURN ARRAY(SELECT jsonb_array_elements_text(options -> name));
END $$;

CREATE FUNCTION skein_stored._skein_arrival_after(taken bigint, arrival bigint, spacing bigint, burst bigint, now bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT _skein_empty_at(arrival, spacing, burst, now) + spacing * burst + spacing * taken
$$;

CREATE FUNCTION skein_stored._skein_assign_slots(queues text[], keys text[], ids bigint[] DEFAULT '{}'::bigint[], limits bigint[] DEFAULT '{}'::bigint[], instant double precision DEFAULT NULL::double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_submit_slot_requests(ARRAY(
        SELECT ROW(NULL, n.queue, n.key, (max(ARRAY[n.number, n.slots]))[2],
            min((SELECT _skein_job_position(j.priority, j.run_at, j.id) FROM skein_jobs j
                WHERE j.id = n.id)), CASE WHEN count(n.slots) > 0 THEN floor(instant) END,
            NULL, NULL, NULL, array_remove(array_agg(n.id), NULL), false, NULL)::skein_slot_requests
        FROM unnest(queues, keys, ids, limits) WITH ORDINALITY AS n (queue, key, id, slots, number)
        WHERE n.key IS NOT NULL GROUP BY n.queue, n.key ORDER BY n.queue, n.key), instant);
END $$;

CREATE FUNCTION skein_stored._skein_await_jobs(clock double precision, leased_id bigint, job_worker text, attempt bigint, step_number bigint, step_name text, max_wait bigint, ids bigint[]) RETURNS TABLE(is_over boolean, unknown_id bigint, time_left bigint, outcome bigint, result text, last_error text, died_at bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
    queue_name CONSTANT TEXT := _skein_lock_for_step(leased_id, job_worker, attempt);
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    IF queue_name IS NULL THEN
        RETURN;
    END IF;
    is_over := false;
    unknown_id := _skein_first_unknown_job(clock, _skein_new_dependencies(leased_id, ids));
    IF unknown_id IS NOT NULL THEN
        RETURN NEXT;
        RETURN;
    END IF;
    UPDATE skein_dependencies d SET is_awaited = false
    WHERE d.job_id = leased_id AND d.dependency_id = ANY (ARRAY(
        SELECT a.dependency_id FROM skein_dependencies a
        WHERE ~a.job_id = ~leased_id AND a.is_awaited
        EXCEPT SELECT unnest(ids)));
    PERFORM _skein_add_dependencies(clock,
        ROW(leased_id, NULL, queue_name, false, true, false, false), ids);

    step := _skein_begin_wait(leased_id, step_number, 'jobs', step_name, max_wait, now);
    -- One statement decides and reads, since a redrive may remove an end at any time.
    RETURN QUERY
    SELECT true, NULL::BIGINT, NULL::BIGINT, e.outcome,
        coalesce(e.result, _skein_result_of(n.id, e.outcome, _skein_to_seconds(now))),
        e.last_error, e.died_at
    FROM unnest(ids) AS n (id) LEFT JOIN LATERAL (SELECT * FROM skein_dependency_ends own
        WHERE own.job_id = leased_id AND own.dependency_id = n.id OFFSET 0) AS e ON true
    WHERE step.deadline <= now OR (SELECT _skein_live_dependency(leased_id)) IS NULL ORDER BY n.id;
    IF NOT FOUND THEN
        UPDATE skein_steps s SET ended_at = NULL, value = NULL
        WHERE s.job_id = leased_id AND s.number = step_number AND s.ended_at IS NOT NULL;
        time_left := step.deadline - now;
        RETURN NEXT;
    ELSIF step.deadline <= now THEN
        UPDATE skein_dependencies d SET is_awaited = false
        WHERE ~d.job_id = ~leased_id AND d.is_awaited;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_awaits_jobs(dependent_id bigint, attempts bigint, state smallint, hold_reason text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF state <> _skein_scheduled() THEN
        RETURN _skein_is_held_for_jobs(state, hold_reason);
    END IF;
    RETURN EXISTS (SELECT FROM skein_steps s
        WHERE s.job_id = dependent_id AND s.kind = 'jobs' AND s.suspended_attempt = attempts);
END $$;

CREATE TABLE skein_stored.skein_steps (
    job_id bigint NOT NULL,
    number bigint NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    began_at bigint NOT NULL,
    ended_at bigint,
    deadline bigint,
    value text,
    suspended_attempt bigint,
    error text,
    refused_value text
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_steps IS 'Internal: the steps and waits of live jobs and dead letters.';

CREATE FUNCTION skein_stored._skein_begin_wait(leased_id bigint, step_number bigint, step_kind text, step_name text, max_wait bigint, now bigint) RETURNS skein_stored.skein_steps
    LANGUAGE plpgsql
    AS $$
DECLARE
    step skein_steps;
BEGIN
    SELECT * INTO step FROM skein_steps s WHERE s.job_id = leased_id AND s.number = step_number;
    IF NOT FOUND THEN
        INSERT INTO skein_steps (job_id, number, kind, name, began_at, deadline)
        VALUES (leased_id, step_number, step_kind, step_name, now, now + max_wait)
        RETURNING * INTO step;
        PERFORM _skein_note_new_steps(ARRAY[leased_id]);
    END IF;
    RETURN step;
END $$;

CREATE FUNCTION skein_stored._skein_blocked_level() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10$$;

CREATE FUNCTION skein_stored._skein_bucket(arrival bigint, spacing bigint, burst bigint, now bigint) RETURNS TABLE(permits bigint, next_permit_at bigint)
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT filling / spacing, now + spacing - filling % spacing
    FROM (SELECT now - _skein_empty_at(arrival, spacing, burst, now)) AS bucket (filling)
$$;

CREATE FUNCTION skein_stored._skein_can_defer() RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN pg_has_role(session_user, current_user, 'USAGE') AND _skein_is_own_role()
        AND current_setting('session_replication_role') <> 'replica';
END $$;

CREATE FUNCTION skein_stored._skein_outcome_cancelled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored._skein_cancel(queue_name text, ids bigint[], instant double precision, outcome bigint DEFAULT skein_stored._skein_outcome_cancelled()) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    removed_ids BIGINT[];
    keys TEXT[];
    workflow_ids BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.queue = queue_name AND j.state < _skein_finished()) IS TRUE
        RETURNING j.id, j.limit_key, j.is_in_workflow
    )
    SELECT array_agg(r.id), array_agg(r.limit_key), array_agg(r.id) FILTER (WHERE r.is_in_workflow)
    INTO removed_ids, keys, workflow_ids FROM removed r;
    IF removed_ids IS NULL THEN
        RETURN;
    ELSIF workflow_ids IS NOT NULL THEN
        PERFORM _skein_pass_on_ends(workflow_ids, outcome);
    END IF;
    IF outcome = _skein_outcome_dropped() THEN
        PERFORM _skein_record_drops(removed_ids);
    ELSE
        PERFORM _skein_record_ends(removed_ids,
            array_fill(NULL::BIGINT, ARRAY[cardinality(removed_ids)]));
    END IF;
    PERFORM _skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys,
        instant => instant);
    PERFORM _skein_announce_ends(ARRAY[queue_name], removed_ids);
    RETURN QUERY SELECT unnest(removed_ids);
END $$;

CREATE FUNCTION skein_stored._skein_change(queue_name text, job_id bigint, now bigint, new_payload text, new_priority bigint, new_run_at bigint, new_due_at bigint DEFAULT NULL::bigint, starts_over boolean DEFAULT false, first_step text DEFAULT NULL::text, skips_begun boolean DEFAULT false) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    due_second BIGINT := new_run_at;
    key_name TEXT;
    restarts_workflow BOOLEAN;
    first_number BIGINT := 0;
    keeps_steps BOOLEAN := NOT starts_over;
BEGIN
    IF first_step IS NOT NULL THEN
        SELECT max(s.number) FILTER (WHERE s.name = first_step),
            max(s.number) FILTER (WHERE s.name = first_step) > min(s.number)
        INTO first_number, keeps_steps FROM skein_steps s WHERE s.job_id = _skein_change.job_id;
        IF first_number IS NULL THEN
            RETURN false;
        END IF;
    END IF;
    -- Waits for a transaction that may be extending the lease, so that the next statements see
    -- that.
    PERFORM FROM skein_jobs j WHERE j.id = job_id
        AND (j.state = _skein_processing()
            AND NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now)) IS TRUE
    FOR NO KEY UPDATE;
    IF FOUND THEN
        PERFORM _skein_apply_heartbeats(ARRAY[job_id], now - 1);
    END IF;
    IF due_second IS NULL AND new_payload IS NOT NULL AND NOT skips_begun THEN
        -- The handler of a suspended job may wait for another signal with the new payload.
        SELECT now INTO due_second FROM skein_jobs j
        WHERE j.id = _skein_change.job_id AND j.payload <> new_payload AND EXISTS (
            SELECT FROM skein_steps s
            WHERE s.job_id = j.id AND s.suspended_attempt = j.attempts OFFSET 0);
    END IF;
    UPDATE skein_jobs j SET
        payload = coalesce(new_payload, j.payload),
        has_begun = j.has_begun AND keeps_steps,
        (checkpoint, progress, progress_text) = (
            SELECT j.checkpoint, j.progress, j.progress_text
            WHERE NOT _skein_restarts(j, new_payload, starts_over)),
        -- `attempts` is part of the fence and must not fall, so a job that starts over gets its
        -- attempts back through `max_attempts`.
        max_attempts = CASE WHEN _skein_restarts(j, new_payload, starts_over)
            THEN _skein_add(j.max_attempts, j.attempts - j.uncounted) ELSE j.max_attempts END,
        uncounted = CASE WHEN _skein_restarts(j, new_payload, starts_over)
            THEN j.attempts ELSE j.uncounted END,
        lapses = CASE WHEN _skein_restarts(j, new_payload, starts_over) THEN 0
            ELSE j.lapses + (j.worker IS NOT NULL)::int END,
        priority = coalesce(new_priority, j.priority),
        run_at = coalesce(due_second, j.run_at),
        due_at = CASE WHEN due_second IS NULL THEN j.due_at ELSE new_due_at END,
        state = CASE
            WHEN j.state = _skein_waiting() AND due_second IS NULL
                OR _skein_is_held_for_jobs(j.state, j.hold_reason) THEN j.state
            WHEN coalesce(due_second > now,
                    j.state = _skein_scheduled() AND (j.run_at > now OR j.due_at IS NOT NULL))
                THEN _skein_scheduled()
            WHEN j.state = _skein_held() OR j.limit_key IS NOT NULL THEN _skein_held()
            ELSE _skein_pending() END,
        worker = NULL, leased_until = NULL, claimed_at = NULL
    WHERE j.id = job_id AND (j.queue = queue_name AND j.state < _skein_finished()) IS TRUE
        AND (j.state <> _skein_processing()
            OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now))
        AND j.attempts < j.max_attempts AND NOT _skein_has_expired(j.expires_at, now)
        AND NOT (skips_begun AND j.has_begun)
    RETURNING j.limit_key, j.is_in_workflow AND starts_over INTO key_name, restarts_workflow;
    IF NOT FOUND THEN
        RETURN false;
    ELSIF restarts_workflow THEN
        PERFORM _skein_restart_workflow(job_id, first_number, now, due_second IS NOT NULL);
    END IF;
    IF key_name IS NOT NULL THEN
        PERFORM _skein_assign_slots(ARRAY[queue_name], ARRAY[key_name], ARRAY[job_id],
            instant => now);
    END IF;
    PERFORM _skein_enforce_capacity(c, ARRAY[job_id], now, is_change => true)
    FROM skein_capacities c WHERE c.queue = queue_name;
    PERFORM _skein_wake('queue ' || queue_name), _skein_wake('jobs of ' || queue_name);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_checked_name(argument text, value text, max_bytes integer DEFAULT 1000) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    value := _skein_escaped(value);
    IF octet_length(value) > max_bytes THEN
        PERFORM _skein_refuse(argument, octet_length(value) || ' bytes',
            'a length of up to ' || max_bytes || ' bytes');
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored._skein_checked_number(argument text, value bigint, low bigint, high bigint DEFAULT NULL::bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF value IS NULL OR value < low OR value > high THEN
        PERFORM _skein_refuse(argument, value::text, low || coalesce(' to ' || high, ' or more'));
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored._skein_checked_options(options text, names text[]) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
DECLARE
    given CONSTANT JSONB := _skein_parsed_json('options', options);
BEGIN
    IF jsonb_typeof(given) IS DISTINCT FROM 'object' THEN
        PERFORM _skein_refuse('options', options,
            'a JSON object with any of ' || array_to_string(names, ', '));
    ELSIF given - names <> '{}' THEN
        PERFORM _skein_refuse('options', (given - names)::text,
            'any of ' || array_to_string(names, ', '));
    END IF;
    RETURN given;
END $$;

CREATE FUNCTION skein_stored._skein_checked_payload(argument text, value text) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $_$
DECLARE
    -- JSONB refuses lone surrogates. It also refuses NUL, and escapes that the database's encoding
    -- lacks.
    parsed CONSTANT JSONB :=
        _skein_parsed_json(argument, CASE WHEN strpos(value, E'\\u') = 0 THEN value
            ELSE regexp_replace(value, E'\\\\u(?![dD][89a-fA-F])[[:xdigit:]]{4}',
                E'\\\\u0001', 'g') END);
BEGIN
    -- A short text is not deep, and has a large number only with an exponent.
    IF (octet_length(value) > 256 OR value ~ '[0-9][eE]')
        AND (parsed @? 'strict $.**{128} ? (@.type() == "array" || @.type() == "object")'
            OR parsed @? 'strict $.** ? (@.abs() > 1.7976931348623158e308)')
    THEN
        PERFORM _skein_refuse(argument, 'this text',
            'JSON of up to 128 levels, with numbers that fit a double,');
    END IF;
    RETURN _skein_escaped(value);
END $_$;

CREATE FUNCTION skein_stored._skein_checked_prefix(prefix text) RETURNS text
    LANGUAGE plpgsql
    AS $_$
BEGIN
    -- The prefix becomes a part of SQL statements, and `to_regproc` ignores the end of a long name.
    IF prefix COLLATE "C" !~ '^[A-Za-z0-9_]{1,30}$'
        OR to_regproc(quote_ident('_skein_' || lower(prefix) || '_claim')) IS NULL
    THEN
        PERFORM _skein_refuse('prefix', prefix,
            'that of a transport with tables, which `skein init` or `skein schema` makes,');
    END IF;
    RETURN lower(prefix);
END $_$;

CREATE FUNCTION skein_stored._skein_checked_seconds(argument text, value numeric, accepted text) RETURNS double precision
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    IF value IN ('NaN', 'Infinity', '-Infinity') THEN
        PERFORM _skein_refuse(argument, value::text, 'a finite number');
    ELSIF value < 0 AND accepted <> 'any number' OR value = 0 AND accepted = 'more than zero' THEN
        PERFORM _skein_refuse(argument, value::text, accepted);
    END IF;
    RETURN least(greatest(value, -9.2e18), 9.2e18);
END $$;

CREATE FUNCTION skein_stored._skein_checked_spacing(permits bigint, per bigint, burst bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    longest_refill CONSTANT BIGINT := 3155760000000000000;
    spacing CONSTANT BIGINT := least((per - 1) / permits + 1, longest_refill);
BEGIN
    IF burst > longest_refill / spacing THEN
        PERFORM _skein_refuse('burst', burst::text,
            'a burst that this rate saves up within 100,000 years');
    END IF;
    RETURN spacing;
END $$;

CREATE FUNCTION skein_stored._skein_choice_option(options jsonb, name text, choices text[]) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF options ->> name <> ALL (choices) THEN
        PERFORM _skein_refuse(name, options ->> name, 'one of ' || array_to_string(choices, ', '));
    END IF;
    RETURN coalesce(options ->> name, choices[1]);
END $$;

CREATE FUNCTION skein_stored._skein_choose_drops(queue_name text, ids bigint[], is_change boolean, excess_jobs bigint, excess_bytes bigint, added_jobs bigint, added_bytes bigint, now bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $$
DECLARE
    max_rank CONSTANT BIGINT := CASE WHEN is_change
        THEN (SELECT b.rank FROM skein_bounded_jobs b WHERE b.id = ids[1])
        ELSE _skein_max_bigint() END;
    first CONSTANT BIGINT[] := _skein_first_to_drop(queue_name, false);
    job RECORD;
    victims BIGINT[] := '{}';
    freed_bytes BIGINT := 0;
BEGIN
    FOR job IN SELECT b.id, b.bytes FROM skein_bounded_jobs b
        WHERE b.queue = queue_name AND NOT b.is_dead AND b.rank <= max_rank
            AND (b.rank, b.id + 0) >= (first[1], first[2])
        ORDER BY b.rank, b.id + 0
    LOOP
        CONTINUE WHEN is_change AND job.id = ids[1] OR NOT _skein_lock_for_drop(job.id, now);
        IF added_jobs <= 1 AND job.id = ANY (ids) THEN
            RETURN ARRAY[job.id];
        END IF;
        victims := victims || job.id;
        freed_bytes := freed_bytes + job.bytes;
        IF cardinality(victims) >= excess_jobs AND freed_bytes >= excess_bytes
            OR cardinality(victims) >= added_jobs - 1 + _skein_slice_size()
                AND freed_bytes >= added_bytes
        THEN
            RETURN victims;
        END IF;
    END LOOP;
    RETURN CASE WHEN NOT is_change THEN victims END;
END $$;

CREATE FUNCTION skein_stored._skein_choose_jobs(INOUT search skein_stored.skein_search, now bigint, spare_attempts bigint) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
    ids BIGINT[];
BEGIN
    FOR job IN SELECT locked.* FROM _skein_job_scans(search.ranges) AS scan CROSS JOIN LATERAL (
        SELECT _skein_ready_position(j) AS position, j.priority, j.id, j.attempts, j.max_attempts,
            j.lapses, j.worker, octet_length(j.payload) AS size
        FROM skein_jobs j
        WHERE j.queue = search.queue AND j.state = _skein_pending()
            AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
            AND NOT _skein_has_expired(j.expires_at, now)
            AND (search.max_suspects IS DISTINCT FROM 0
                OR NOT _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
        ORDER BY 1 LIMIT search.max_jobs FOR UPDATE SKIP LOCKED) AS locked
        LIMIT search.max_jobs
    LOOP
        IF search.max_bytes IS NOT NULL THEN
            search.max_bytes := search.max_bytes - job.size;
            search.is_stopped := search.max_bytes < 0 OR job.worker IS NOT NULL
                OR job.attempts >= job.max_attempts - spare_attempts;
            EXIT WHEN search.is_stopped;
        END IF;
        ids := array_append(ids, job.id);
        search.first_priority := coalesce(search.first_priority, job.priority);
        CONTINUE WHEN job.worker IS NULL AND job.lapses = 0;
        IF job.worker IS NOT NULL THEN
            search.lapsed_ids := array_append(search.lapsed_ids, job.id);
        END IF;
        search.is_stopped := search.max_suspects = 1
            AND _skein_is_suspect(job.attempts, job.max_attempts, job.lapses, job.worker);
        EXIT WHEN search.is_stopped;
    END LOOP;
    search.ids := ids;
    search.last_position := job.position;
    search.raises_watermark :=
        search.raises_watermark OR _skein_is_time_to_raise_jobs(job.position[3], ids);
END $$;

CREATE FUNCTION skein_stored._skein_chores(queue_name text, now bigint, exact_now bigint) RETURNS TABLE(are_any boolean, plain_until bigint, needs_sweep boolean, has_due_jobs boolean, has_waits boolean, is_paused boolean, has_lists boolean, has_slot_requests boolean, has_lapsed_slots boolean, has_limits boolean)
    LANGUAGE sql STABLE
    AS $$
    SELECT needs_sweep OR has_due_jobs OR has_waits OR is_paused OR has_lists OR has_slot_requests
        OR has_lapsed_slots OR has_limits, *
    FROM (SELECT
        CASE WHEN settings.queue IS NULL
            AND NOT EXISTS (SELECT FROM skein_capacities c WHERE c.queue = queue_name OFFSET 0)
            THEN least(first_due.at, (now + 1) * 1000000) END AS plain_until,
        sweep.swept_at IS DISTINCT FROM now AS needs_sweep,
        (first_due.at <= exact_now) IS TRUE AS has_due_jobs,
        EXISTS (SELECT FROM skein_review_requests r
            WHERE r.queue = queue_name AND r.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0)
            OR EXISTS (SELECT FROM skein_signal_deliveries d
                WHERE d.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0)
            AS has_waits,
        EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name OFFSET 0) AS is_paused,
        EXISTS (SELECT FROM skein_waiting_lists l WHERE l.queue = queue_name OFFSET 0) AS has_lists,
        EXISTS (SELECT FROM skein_slot_requests r
            WHERE r.queue = queue_name AND r.is_for_claims
                AND r.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0) AS has_slot_requests,
        EXISTS (SELECT FROM _skein_lapsed_jobs(queue_name) AS j
            WHERE num_nonnulls(j.limit_key) = 1 OFFSET 0) AS has_lapsed_slots,
        num_nonnulls(settings.concurrency, settings.permits, settings.next_key) > 0 AS has_limits
        FROM (SELECT (SELECT j.due_at FROM skein_jobs j
                WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
                    AND j.due_at > exact_now - 1000000 AND j.due_at < exact_now + 1000000
                ORDER BY j.due_at LIMIT 1) OFFSET 0) AS first_due (at)
            LEFT JOIN _skein_find_sweep(queue_name) AS sweep ON true
            LEFT JOIN _skein_find_settings(queue_name) AS settings ON true
        OFFSET 0) AS chores
$$;

CREATE FUNCTION skein_stored._skein_claim_jobs(clock double precision, queues text[], visibilities bigint[], first_numbers bigint[], counts bigint[], workers text[], lease_lengths bigint[] DEFAULT '{}'::bigint[], max_suspects bigint[] DEFAULT '{}'::bigint[], max_bytes bigint DEFAULT NULL::bigint, spare_attempts bigint DEFAULT NULL::bigint, is_observed boolean DEFAULT false) RETURNS TABLE(number bigint, pause double precision, dead_letters json, id bigint, queue text, payload text, attempts bigint, max_attempts bigint, leased_until bigint, run_at bigint, claimed_at bigint, headers text, checkpoint text, had_lapsed boolean, uncounted bigint, lapses bigint, plain_for double precision)
    LANGUAGE plpgsql
    AS $$
DECLARE
    exact_now CONSTANT BIGINT := _skein_exact_now(clock);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    search skein_search;
    previous skein_search;
    unended skein_search[]; -- the searches that have more to do than to lease their jobs
    deadline TIMESTAMPTZ;
    chosen_ids BIGINT[] := '{NULL}'; -- the job for each request
    lapsed_ids BIGINT[];
    dead_ids BIGINT[];
    plain_until BIGINT;
BEGIN
    FOR search IN SELECT q.*, max_bytes, watermark.*, chores.are_any,
            CASE WHEN NOT chores.are_any THEN chores.plain_until END
        FROM (SELECT unnest(queues) AS name, unnest(first_numbers), unnest(counts),
                unnest(max_suspects)) AS q,
            _skein_ranges_to_scan('queue ' || q.name) AS watermark,
            _skein_chores(q.name, now, exact_now) AS chores
    LOOP
        IF search.first_number = previous.first_number THEN -- the next queue of the same claim
            search.max_jobs := search.max_jobs - (number - search.first_number);
            search.max_bytes := previous.max_bytes;
            EXIT WHEN search.max_jobs = 0 OR previous.is_stopped;
        ELSE
            CONTINUE WHEN search.has_chores AND clock_timestamp() > deadline;
            number := search.first_number;
        END IF;

        -- Prepare.
        plain_until := least(plain_until, coalesce(search.plain_until, exact_now));
        IF search.has_chores THEN
            deadline := coalesce(deadline, clock_timestamp() + INTERVAL '50 ms');
            search.follows_chosen_jobs := chosen_ids <> '{NULL}';
            search := _skein_prepare_search(search, clock, exact_now);
            dead_ids := dead_ids || search.dead_ids;
        END IF;

        -- Choose.
        search := _skein_choose_jobs(search, now, spare_attempts);
        IF search.ids IS NOT NULL THEN
            chosen_ids[number:number + cardinality(search.ids) - 1] := search.ids;
            number := number + cardinality(search.ids);
            lapsed_ids := lapsed_ids || search.lapsed_ids;
        END IF;
        IF search.ids IS NULL OR search.has_chores OR search.is_stopped OR search.raises_watermark
        THEN
            unended := unended || search;
        END IF;
        previous := search;
    END LOOP;
    IF dead_ids <> '{}' THEN
        dead_letters := _skein_report_dead_letters(queues, dead_ids, is_observed);
    END IF;

    -- Lease. The only possible plan goes through the requests in their order.
    IF chosen_ids <> '{NULL}' THEN
        RETURN QUERY
        UPDATE skein_jobs j SET state = _skein_processing(), worker = request.worker,
            attempts = j.attempts + 1, lapses = j.lapses + num_nonnulls(j.worker),
            claimed_at = now, claimed_in = txid_current(),
            leased_until = now + least(_skein_max_bigint() - abs(now),
                coalesce(request.length, visibilities[array_position(queues, j.queue)])),
            released_at = NULL, release_number = NULL
        FROM (SELECT generate_subscripts(chosen_ids, 1) AS number, unnest(chosen_ids) AS id,
            unnest(workers) AS worker, unnest(lease_lengths) AS length) AS request
        WHERE request.id IS NOT NULL AND j.id = ANY (ARRAY[request.id])
            AND (j.state = _skein_pending()) IS TRUE
        RETURNING request.number::bigint, _skein_unfinished_pause()::float8,
            CASE WHEN request.number = first_numbers[1] THEN dead_letters END,
            j.id, j.queue, j.payload, j.attempts, j.max_attempts, j.leased_until, j.run_at, now,
            j.headers, j.checkpoint, j.id = ANY (lapsed_ids), j.uncounted, j.lapses,
            CASE WHEN _skein_is_plain(j) THEN nullif(plain_until - exact_now, 0) / 1e6::float8 END;
    END IF;
    IF unended IS NOT NULL THEN
        PERFORM _skein_end_search(s, clock, now) FROM unnest(unended) AS s;
        FOR number, pause, dead_letters IN
            SELECT s.first_number, min(_skein_pause_of_search(s, clock, exact_now)),
                CASE WHEN s.first_number = first_numbers[1] THEN dead_letters END
            FROM unnest(unended) AS s WHERE chosen_ids[s.first_number] IS NULL GROUP BY 1
        LOOP
            RETURN NEXT;
        END LOOP;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_claim_plain_jobs(clock double precision, queue_name text, workers text[], lease_lengths bigint[]) RETURNS TABLE(number bigint, id bigint, payload text, attempts bigint, max_attempts bigint, leased_until bigint, run_at bigint, claimed_at bigint, headers text, checkpoint text, uncounted bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    max_jobs CONSTANT BIGINT := cardinality(workers);
    chosen RECORD;
BEGIN
    SELECT array_agg(job.id) AS ids, bool_and(job.is_plain) AS are_plain,
        max(job.priority) AS first_priority, min(job.priority) AS last_priority,
        bool_or(job.needs_merge) AS needs_merge
    INTO chosen FROM (
        SELECT locked.*, watermark.needs_merge
        FROM _skein_ranges_to_scan('queue ' || queue_name) AS watermark,
            _skein_job_scans(watermark.ranges) AS scan CROSS JOIN LATERAL (
            SELECT j.id, j.priority, _skein_is_plain(j) AS is_plain FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_pending()
                AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
                AND NOT _skein_has_expired(j.expires_at, now)
            ORDER BY _skein_ready_position(j) LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS locked
        WHERE NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)
            AND NOT EXISTS (SELECT FROM _skein_find_settings(queue_name))
        LIMIT max_jobs) AS job;
    IF NOT chosen.are_plain THEN
        PERFORM _skein_wake('queue ' || queue_name); -- others have skipped the locked rows
        RETURN;
    END IF;

    RETURN QUERY
    UPDATE skein_jobs j SET state = _skein_processing(), worker = request.worker,
        attempts = j.attempts + 1, claimed_at = now, claimed_in = txid_current(),
        leased_until = now + least(_skein_max_bigint() - abs(now), request.length),
        released_at = NULL, release_number = NULL
    FROM (SELECT generate_subscripts(chosen.ids, 1) AS number, unnest(chosen.ids) AS id,
        unnest(workers) AS worker, unnest(lease_lengths) AS length) AS request
    WHERE request.id IS NOT NULL AND j.id = ANY (ARRAY[request.id])
    RETURNING request.number::bigint, j.id, j.payload, j.attempts, j.max_attempts, j.leased_until,
        j.run_at, now, j.headers, j.checkpoint, j.uncounted;

    IF chosen.needs_merge
        OR _skein_is_time_to_raise_jobs(chosen.ids[cardinality(chosen.ids)], chosen.ids)
    THEN
        PERFORM _skein_raise_job_watermark(queue_name, now, chosen.first_priority,
            chosen.last_priority, chosen.ids[cardinality(chosen.ids)]);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_class_count() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored._skein_cleanup_start(its_list text, now bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN coalesce((SELECT CASE WHEN c.minute = now / 60 THEN c.start END FROM skein_cleanups c
        WHERE c.list BETWEEN its_list AND its_list ORDER BY c.list DESC LIMIT 1),
        _skein_min_bigint());
END $$;

CREATE FUNCTION skein_stored._skein_commit_lock(schema_channel text, source text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT hashtextextended(schema_channel, coalesce(256 + (hashtext(source) & 255), 0))
$$;

CREATE FUNCTION skein_stored._skein_commits_at_once() RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT current_setting('skein.commits_at_once', true) IS NOT DISTINCT FROM 'on'
        AND _skein_is_own_role()
$$;

CREATE FUNCTION skein_stored._skein_copy_ends(clock double precision, dependent_id bigint, ids bigint[], locked_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    WITH ended AS MATERIALIZED (
        SELECT * FROM _skein_ends_in_rows(ids) AS job WHERE job.outcome = _skein_outcome_finished()
            OR job.outcome IS NOT NULL AND job.id = ANY (locked_ids)
        UNION ALL
        SELECT absent_id, job.outcome, job.last_error, job.died_at
        FROM _skein_absent_jobs(ids) AS absent_id, _skein_find_end(clock, absent_id) AS job
        WHERE job.outcome IS NOT NULL
    ), recorded AS (
        INSERT INTO skein_dependency_ends (job_id, dependency_id, outcome, last_error, died_at,
            is_fatal, result)
        SELECT dependent_id, e.*, d.is_required AND e.outcome <> _skein_outcome_finished(),
            _skein_result_of(e.id, e.outcome, _skein_now(clock))
        FROM ended e CROSS JOIN LATERAL (SELECT own.is_required FROM skein_dependencies own
            WHERE own.job_id = dependent_id AND own.dependency_id = e.id OFFSET 0) AS d
        ON CONFLICT DO NOTHING
    )
    SELECT array_agg(e.id) INTO ids FROM ended e;
    RETURN ids;
END $$;

CREATE FUNCTION skein_stored._skein_count_backlog(queue_name text, now bigint, max_count bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF to_regclass('skein_jobs') IS NULL THEN
        RETURN 0;
    END IF;
    RETURN (SELECT count(*) FROM (
        (SELECT FROM skein_jobs j WHERE j.queue = queue_name AND j.state = _skein_pending()
            ORDER BY _skein_ready_position(j))
        UNION ALL
        (SELECT FROM skein_jobs j WHERE j.queue = queue_name AND j.state = _skein_scheduled()
            AND j.run_at <= now
            ORDER BY j.run_at)
        LIMIT max_count) AS ready);
END $$;

CREATE FUNCTION skein_stored._skein_count_drops(queue_name text, drops bigint, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_add_usage(queue_name, job_drops => drops, drop_time => now);
    RAISE INFO USING ERRCODE = 'SK003',
        MESSAGE = format('the queue ''%s'' is full, and has dropped jobs', queue_name);
END $$;

CREATE FUNCTION skein_stored._skein_count_earlier_jobs(queue_name text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    after_id CONSTANT BIGINT :=
        (SELECT c.counted_through FROM skein_capacities c WHERE c.queue = queue_name FOR UPDATE);
    ids CONSTANT BIGINT[] :=
        ARRAY(SELECT j.id FROM skein_jobs j WHERE j.id > after_id
            ORDER BY j.id LIMIT _skein_slice_size());
    locked_ids BIGINT[];
BEGIN
    IF after_id IS NULL THEN
        RETURN false;
    END IF;
    WITH written AS (
        UPDATE skein_jobs j SET lapses = j.lapses
        WHERE j.id = ANY (ids) AND (j.queue = queue_name AND j.state <> _skein_finished()) IS TRUE
        RETURNING j.id
    )
    SELECT array_agg(w.id) INTO locked_ids FROM written w;
    -- Claims skip the locked jobs, and must be woken after the commit.
    PERFORM _skein_count_jobs(queue_name, locked_ids), _skein_wake('queue ' || queue_name)
    WHERE locked_ids IS NOT NULL;
    UPDATE skein_capacities c SET counted_through = ids[_skein_slice_size()]
    WHERE c.queue = queue_name;
    RETURN cardinality(ids) = _skein_slice_size();
END $$;

CREATE FUNCTION skein_stored._skein_count_ends(queues text[], ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_wake('queue ' || s.queue) FROM _skein_find_all_settings(queues) AS s
    WHERE s.concurrency IS NOT NULL;
    PERFORM _skein_count_jobs(c.queue, ids) FROM skein_capacities c WHERE c.queue = ANY (queues);
END $$;

CREATE FUNCTION skein_stored._skein_count_in_commit() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    IF NOT has_table_privilege(TG_RELID, 'UPDATE') THEN
        RETURN NULL;
    ELSIF _skein_commits_at_once() THEN
        RETURN NULL;
    ELSIF TG_OP = 'DELETE' THEN
        PERFORM _skein_forget_counted_jobs(OLD.queue)
        WHERE NOT EXISTS (SELECT FROM skein_capacities c WHERE c.queue = OLD.queue);
    ELSE
        LOOP
            EXIT WHEN NOT _skein_count_earlier_jobs(NEW.queue);
        END LOOP;
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_count_jobs(queue_name text, ids bigint[], OUT jobs bigint, OUT bytes bigint) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    letters BIGINT;
    first_job BIGINT[];
    first_letter BIGINT[];
BEGIN
    WITH old AS (
        DELETE FROM skein_bounded_jobs b WHERE b.id = ANY (ids) AND (b.queue = queue_name) IS TRUE
        RETURNING b.*
    )
    SELECT -count(*) FILTER (WHERE NOT o.is_dead), -coalesce(sum(o.bytes), 0),
        -count(*) FILTER (WHERE o.is_dead)
    INTO jobs, bytes, letters FROM old o;

    WITH new AS (
        INSERT INTO skein_bounded_jobs SELECT * FROM _skein_countable_jobs() AS j
        WHERE j.id = ANY (ids) AND (j.queue = queue_name) IS TRUE RETURNING *
    )
    SELECT jobs + count(*) FILTER (WHERE NOT n.is_dead),
        _skein_count_jobs.bytes + coalesce(sum(n.bytes), 0),
        letters + count(*) FILTER (WHERE n.is_dead),
        min(ARRAY[n.rank, n.id]) FILTER (WHERE NOT n.is_dead AND n.rank IS NOT NULL),
        min(ARRAY[n.rank, n.id]) FILTER (WHERE n.is_dead)
    INTO jobs, bytes, letters, first_job, first_letter FROM new n;
    PERFORM _skein_add_usage(queue_name, jobs, bytes, letters,
            first_new_job => first_job, first_new_letter => first_letter),
        _skein_own_growth(queue_name, jobs, bytes)
    WHERE (jobs, bytes, letters) <> (0, 0, 0) OR num_nonnulls(first_job, first_letter) > 0;
END $$;

CREATE TABLE skein_stored.skein_bounded_jobs (
    id bigint NOT NULL,
    queue text NOT NULL,
    is_dead boolean NOT NULL,
    rank bigint,
    bytes bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_bounded_jobs IS 'Internal: the live jobs and dead letters of bounded queues, as they are counted.';

CREATE FUNCTION skein_stored._skein_countable_jobs() RETURNS SETOF skein_stored.skein_bounded_jobs
    LANGUAGE sql STABLE
    AS $$
    SELECT j.id, j.queue, j.state = _skein_dead(),
        CASE WHEN j.state = _skein_dead() THEN coalesce(j.ended_at, 0)
            WHEN NOT j.has_begun THEN j.priority END,
        CASE WHEN j.state = _skein_dead() THEN 0 ELSE octet_length(j.payload) END::bigint
    FROM skein_jobs j WHERE (j.state <> _skein_finished()) IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_cover_new_jobs(queues text[], priorities bigint[], now bigint, first_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF queues[1] = ALL (queues) AND priorities[1] = ALL (priorities) THEN -- the usual call
        PERFORM _skein_lower_watermark('queue ' || queues[1],
            _skein_rest_of_priority(priorities[1], now, first_id), priorities[1] = 0);
        RETURN;
    END IF;
    PERFORM _skein_lower_watermark('queue ' || new.queue,
        range_merge(_skein_rest_of_priority(max(new.priority), now, first_id),
            _skein_rest_of_priority(min(new.priority), now, first_id)),
        bool_and(new.priority = 0))
    FROM (SELECT n.*, count(*) OVER (PARTITION BY n.queue) > _skein_max_ranges() / 2 AS are_many
        FROM (SELECT DISTINCT unnest(queues) AS queue, unnest(priorities) AS priority) AS n) AS new
    GROUP BY new.queue, CASE WHEN NOT new.are_many THEN new.priority END;
END $$;

CREATE FUNCTION skein_stored._skein_cron_fields(words text[], OUT masks bigint[], OUT fields text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF cardinality(words) NOT IN (5, 6) THEN
        PERFORM _skein_refuse('expression', format('"%s"', array_to_string(words, ' ')),
            'one of 5 or 6 cron fields, an alias such as @daily, '
            'or @every <n><s|m|h|d> without a time zone');
    END IF;
    SELECT array_agg(field.mask ORDER BY w.unit), array_agg(field.normalized ORDER BY w.unit)
    INTO masks, fields
    FROM unnest(CASE cardinality(words) WHEN 5 THEN '{0}' || words ELSE words END) WITH ORDINALITY
        AS w (word, unit),
        LATERAL (SELECT bit_or((SELECT bit_or(1::bigint << n) FROM unnest(p.numbers) AS n)) AS mask,
                string_agg(p.normalized, ',' ORDER BY list.place) AS normalized
            FROM string_to_table(w.word, ',') WITH ORDINALITY AS list (part, place),
                _skein_cron_part(list.part, w.unit::integer) AS p) AS field;
END $$;

CREATE FUNCTION skein_stored._skein_cron_first(masks bigint[], zone text, after bigint, follows_real_time boolean, takes_either_day boolean) RETURNS bigint
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET jit TO 'off'
    AS $$
DECLARE
    own_zone CONSTANT TEXT := set_config('timezone', zone, true);
    start_day CONSTANT DATE := (to_timestamp(after) - interval '3 hours')::date;
    day DATE;
    occurrence BIGINT;
BEGIN
    FOR passed IN 0 .. 36525 LOOP
        day := start_day + passed;
        CONTINUE WHEN NOT _skein_cron_has(masks[5], 'month', day) OR NOT CASE WHEN takes_either_day
            THEN _skein_cron_has(masks[4], 'day', day) OR _skein_cron_has(masks[6], 'dow', day)
            ELSE _skein_cron_has(masks[4], 'day', day)
                AND _skein_cron_has(masks[6], 'dow', day) END;
        occurrence := _skein_cron_first_of_day(masks, day, after, follows_real_time);
        EXIT WHEN occurrence IS NOT NULL;
    END LOOP;
    RETURN occurrence;
END $$;

CREATE FUNCTION skein_stored._skein_cron_first_of_day(masks bigint[], day date, after bigint, follows_real_time boolean) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT min(occurrence.at) FROM (
        SELECT date_part('epoch', instant)::bigint AS start, instant::timestamp AS local,
            max(instant::timestamp)
                OVER (ORDER BY instant ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS reached
        FROM generate_series(day::timestamptz - interval '3 hours',
            day::timestamptz + interval '28 hours', '1 minute')
            AS instant) AS minute,
        generate_series(CASE WHEN follows_real_time THEN minute.local
            ELSE minute.reached + '1 minute' END,
            minute.local, '1 minute') AS shown,
        LATERAL (SELECT minute.start + CASE WHEN shown = minute.local THEN second ELSE 0 END AS at
            FROM generate_series(0, 59) AS second WHERE (masks[1] >> second) & 1 = 1) AS occurrence
    WHERE shown::date = day AND _skein_cron_has(masks[3], 'hour', shown)
        AND _skein_cron_has(masks[2], 'minute', shown)
        AND occurrence.at > after
        -- This only saves time.
        AND (minute.local > minute.reached + '1 minute'
            OR _skein_cron_has(masks[3], 'hour', minute.local)
                AND _skein_cron_has(masks[2], 'minute', minute.local))
$$;

CREATE FUNCTION skein_stored._skein_cron_has(mask bigint, unit text, local timestamp without time zone) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$ SELECT (mask >> date_part(unit, local)::integer) & 1 = 1 $$;

CREATE FUNCTION skein_stored._skein_cron_part(part text, unit integer, OUT numbers integer[], OUT normalized text) RETURNS record
    LANGUAGE plpgsql
    AS $_$
DECLARE
    lowest CONSTANT INTEGER := ('{0,0,0,1,1,0}'::integer[])[unit];
    highest CONSTANT INTEGER := ('{59,59,23,31,12,7}'::integer[])[unit];
    names CONSTANT TEXT[] :=
        CASE unit WHEN 5 THEN '{JAN,FEB,MAR,APR,MAY,JUN,JUL,AUG,SEP,OCT,NOV,DEC}'
            WHEN 6 THEN '{SUN,MON,TUE,WED,THU,FRI,SAT}' END;
    pieces CONSTANT TEXT[] :=
        regexp_match(upper(part COLLATE "C"), '^([^-/]+)(?:-([^-/]+))?(?:/([+]?[0-9]+))?$');
    is_star CONSTANT BOOLEAN := pieces[1] = '*' AND pieces[2] IS NULL;
    step CONSTANT INTEGER := least(coalesce(pieces[3]::numeric, 1), 1e9);
    bounds NUMERIC[] := ARRAY(
        SELECT CASE WHEN word ~ '^[+]?[0-9]+$' THEN word::numeric
            ELSE lowest + array_position(names, word) - 1 END
        FROM unnest(ARRAY[pieces[1], coalesce(pieces[2], pieces[1])]) AS word);
BEGIN
    IF is_star THEN
        bounds := ARRAY[lowest, CASE unit WHEN 6 THEN 6 ELSE highest END];
    ELSIF unit = 6 AND pieces[2] = 'SUN' AND bounds[1] > 0 THEN
        bounds[2] := 7;
    END IF;
    IF (bounds[1] BETWEEN lowest AND bounds[2] AND bounds[2] <= highest AND step > 0
        AND (is_star OR pieces[2] IS NOT NULL OR pieces[3] IS NULL)) IS NOT TRUE
    THEN
        PERFORM _skein_refuse('expression', format('the field "%s"', part),
            format('*, N, A-B, */step or A-B/step, with values from %s to %s,', lowest, highest));
    END IF;
    numbers := ARRAY(SELECT CASE unit WHEN 6 THEN n % 7 ELSE n END
        FROM generate_series(bounds[1], bounds[2], step) AS n);
    normalized := CASE WHEN unit = 6 AND bounds[2] = 7 THEN array_to_string(numbers, ',')
        ELSE concat(CASE WHEN is_star THEN '*' WHEN pieces[2] IS NULL THEN bounds[1]::text
            ELSE array_to_string(bounds, '-') END, '/' || nullif(step, 1)) END;
END $_$;

CREATE FUNCTION skein_stored._skein_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored._skein_dead_letter_all_expired(queue_name text, clock double precision, max_jobs bigint) RETURNS TABLE(id bigint, lapsed_attempt bigint, has_expired boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    dead_ids CONSTANT BIGINT[] :=
        _skein_dead_letter_expired(queue_name, _skein_min_bigint(), _skein_now(clock), max_jobs);
BEGIN
    RETURN QUERY
    SELECT j.id, CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts - j.uncounted END,
        j.last_error = 'expired'
    FROM skein_jobs j WHERE j.id = ANY (dead_ids) ORDER BY j.id;
    PERFORM _skein_drop_dead_letters(ARRAY[queue_name], cardinality(dead_ids))
    WHERE dead_ids <> '{}';
END $$;

CREATE FUNCTION skein_stored._skein_dead_letter_expired(queue_name text, since bigint, now bigint, max_jobs bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    dead_ids BIGINT[];
    keys TEXT[];
    workflow_ids BIGINT[];
BEGIN
    PERFORM _skein_sweep_heartbeats(queue_name, since, now);
    SELECT array_agg(dying.id) INTO dead_ids FROM (
        SELECT expired.id FROM (
            SELECT j.id FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state < _skein_finished()
                AND j.expires_at BETWEEN greatest(since + 1, _skein_first_true_time(now)) AND now
                AND (j.state <> _skein_processing()
                    OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now))
            ORDER BY j.expires_at LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS expired
        UNION
        SELECT lapsed.id FROM (
            SELECT j.id FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_processing()
                AND j.leased_until > since AND j.leased_until < now
                AND (j.attempts >= j.max_attempts OR _skein_has_expired(j.expires_at, now))
                AND NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now)
            ORDER BY j.leased_until LIMIT max_jobs FOR UPDATE SKIP LOCKED) AS lapsed
    ) AS dying;
    IF dead_ids IS NULL THEN
        RETURN '{}';
    END IF;

    WITH dead AS (
        UPDATE skein_jobs j SET state = _skein_dead(), ended_at = now,
            lapses = j.lapses + (j.worker IS NOT NULL)::int,
            last_error = CASE WHEN _skein_has_expired(j.expires_at, now) THEN 'expired'
                ELSE 'max attempts exceeded: its worker died, or lost its lease' END
        WHERE j.id = ANY (dead_ids) AND (j.state <> _skein_processing()
            OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now)) IS TRUE
        RETURNING j.id, j.limit_key, j.is_in_workflow
    )
    SELECT coalesce(array_agg(d.id), '{}'),
        array_agg(d.limit_key) FILTER (WHERE d.limit_key IS NOT NULL),
        array_agg(d.id) FILTER (WHERE d.is_in_workflow)
    INTO dead_ids, keys, workflow_ids FROM dead d;
    IF workflow_ids IS NOT NULL THEN
        PERFORM _skein_pass_on_ends(workflow_ids, NULL);
    END IF;
    IF keys IS NOT NULL THEN
        PERFORM _skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys,
            instant => now);
    END IF;
    PERFORM _skein_announce_ends(ARRAY[queue_name], dead_ids);
    RETURN dead_ids;
END $$;

CREATE FUNCTION skein_stored._skein_default_max_attempts() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored._skein_default_signal_ttl() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 34560000$$;

CREATE FUNCTION skein_stored._skein_deliver_signals(own_queue text, clock double precision, serves_all boolean, OUT has_more boolean, OUT has_locked_jobs boolean) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    delivery skein_signal_deliveries;
    steps skein_steps[];
    work_left BIGINT := _skein_slice_size();
BEGIN
    has_locked_jobs := false;
    FOR delivery IN SELECT * FROM skein_signal_deliveries d
        WHERE d.transaction_id >= _skein_request_horizon(own_queue) ORDER BY d.transaction_id
    LOOP
        steps := ARRAY(SELECT s FROM _skein_recipients(delivery, now) AS s
            WHERE EXISTS (SELECT FROM skein_jobs j
                WHERE j.id = s.job_id AND (serves_all OR j.queue = own_queue) IS TRUE
                FOR NO KEY UPDATE SKIP LOCKED)
            LIMIT work_left);
        IF cardinality(steps) > 0 THEN
            PERFORM _skein_end_signal_waits(steps, clock);
            work_left := work_left - cardinality(steps);
            EXIT WHEN work_left = 0;
        END IF;
        IF EXISTS (SELECT FROM _skein_recipients(delivery, now)) THEN
            has_locked_jobs := true;
            CONTINUE;
        END IF;
        -- Until this transaction commits, more waits can begin without seeing its signal.
        CONTINUE WHEN delivery.transaction_id = txid_current_if_assigned();
        DELETE FROM skein_signal_deliveries WHERE ctid = ANY (ARRAY(
            SELECT d.ctid FROM skein_signal_deliveries d
            WHERE d.name = delivery.name AND d.sent_at = delivery.sent_at FOR UPDATE SKIP LOCKED));
        work_left := work_left - FOUND::int;
        EXIT WHEN work_left = 0;
    END LOOP;
    has_more := work_left = 0;
END $$;

CREATE FUNCTION skein_stored._skein_dependency_error(dependent_id bigint) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT 'dependency failed: job ' || e.dependency_id || CASE e.outcome
            WHEN _skein_outcome_dead() THEN ' has died'
            WHEN _skein_outcome_cancelled() THEN ' was cancelled'
            WHEN _skein_outcome_dropped() THEN ' was dropped'
            ELSE ' has ended, and the database no longer knows how' END
        FROM skein_dependency_ends e WHERE ~e.job_id = ~dependent_id AND e.is_fatal
        ORDER BY e.dependency_id + 0 LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_draw_turns(turn_count integer) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT has_sequence_privilege('skein_jobs_id_seq'::regclass, 'USAGE, UPDATE') THEN
        RETURN NULL;
    END IF;
    PERFORM _skein_need_new_numbers();
    RETURN ARRAY(SELECT nextval('skein_jobs_id_seq') FROM generate_series(1, turn_count));
END $$;

CREATE FUNCTION skein_stored._skein_drop_dead_letters(queues text[], deaths bigint) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    bounded skein_capacities;
    excess BIGINT;
    first BIGINT[];
BEGIN
    FOR bounded IN SELECT * FROM skein_capacities c
    WHERE c.queue = ANY (queues) AND c.max_dead_letters IS NOT NULL
    LOOP
        CONTINUE WHEN NOT _skein_may_drop_excess(bounded.queue, true);
        excess := (SELECT u.dead_letters
            FROM _skein_usage_of(bounded.queue) AS u) - bounded.max_dead_letters;
        CONTINUE WHEN excess <= 0;
        first := _skein_first_to_drop(bounded.queue, true);
        PERFORM _skein_add_usage(bounded.queue, letter_drops => _skein_remove_dead_letters(ARRAY(
            SELECT letter.id FROM skein_bounded_jobs b CROSS JOIN LATERAL (
                SELECT j.id FROM skein_jobs j WHERE j.id = b.id FOR UPDATE SKIP LOCKED) AS letter
            WHERE b.queue = bounded.queue AND b.is_dead
                AND (b.rank, b.id + 0) >= (first[1], first[2])
            ORDER BY b.rank, b.id + 0 LIMIT least(excess, deaths + _skein_slice_size()))),
            drop_time => (SELECT b.rank FROM skein_bounded_jobs b
                WHERE b.queue = bounded.queue AND b.is_dead ORDER BY b.rank DESC LIMIT 1));
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_due_time(instant double precision, delay double precision, moment bigint) RETURNS TABLE(run_at bigint, due_at bigint)
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN due.at > exact.now THEN _skein_to_seconds(due.at + 999999)
            ELSE coalesce(_skein_end_of(instant, delay), _skein_to_seconds(moment)) END,
        CASE WHEN due.at > exact.now THEN due.at END
    FROM (SELECT _skein_to_microseconds(instant)) AS exact (now),
        LATERAL (SELECT CASE WHEN delay IS NULL THEN moment
            WHEN delay > 0 AND delay < 1e12
                THEN exact.now
                    + greatest(_skein_to_microseconds(least(greatest(delay, 0), 1e12)), 1)
            END) AS due (at)
$$;

CREATE FUNCTION skein_stored._skein_earliest_true_time() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1767225600$$;

CREATE FUNCTION skein_stored._skein_empty_at(arrival bigint, spacing bigint, burst bigint, now bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT least(greatest(arrival, now) - spacing * burst, now)
$$;

CREATE FUNCTION skein_stored._skein_end_of(instant double precision, length double precision) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN length >= 9.2e18 THEN _skein_max_bigint()
        WHEN length > 0
            THEN floor(instant)::bigint
                + greatest(ceil(length + (instant - floor(instant)) - 5e-7), 1)::bigint
        WHEN length <= 0 THEN floor(instant)::bigint + ceil(greatest(length, -9.2e18))::bigint END
$$;

CREATE FUNCTION skein_stored._skein_end_reservation(queue_name text, key_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_job_limits l SET reserved_ids = NULL, max_holders = NULL
    WHERE l.queue = queue_name AND l.key = key_name AND l.reserved_ids IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_end_search(search skein_stored.skein_search, clock double precision, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF search.is_stopped THEN
        PERFORM _skein_wake('queue ' || search.queue); -- others have skipped its spare locked rows
    END IF;
    -- Claims look for locked jobs once a second, and more often only after finding some.
    PERFORM _skein_record_passed_jobs(search.queue, search.ranges, search.last_position, now,
        (search.max_suspects = 0) IS TRUE)
    WHERE search.has_swept OR search.ids IS NULL AND EXISTS (SELECT FROM skein_passed_jobs p
        WHERE p.passed_at > now - _skein_poll_interval());
    IF search.is_paced AND search.ids IS NOT NULL THEN
        PERFORM _skein_take_permits(search.queue, cardinality(search.ids), _skein_exact_now(clock));
    END IF;
    IF search.raises_watermark AND search.ids IS NOT NULL THEN
        PERFORM _skein_raise_job_watermark(search.queue, now, search.first_priority,
            ~search.last_position[1], search.last_position[3]);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_end_signal_waits(steps skein_stored.skein_steps[], clock double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
    job RECORD;
    suspended_ids BIGINT[] := '{}';
BEGIN
    FOREACH step IN ARRAY steps LOOP
        UPDATE skein_steps s SET ended_at = now, value = _skein_signal_for(s, now)
        WHERE s.job_id = step.job_id AND s.number = step.number AND s.ended_at IS NULL
            AND _skein_signal_for(s, now) IS NOT NULL;
        SELECT j.queue, j.state, j.attempts = (SELECT s.suspended_attempt FROM skein_steps s
            WHERE s.job_id = step.job_id AND s.number = step.number) AS is_suspended
        INTO job FROM skein_jobs j WHERE j.id = step.job_id;
        IF job.is_suspended THEN
            suspended_ids := suspended_ids || step.job_id;
        END IF;
        IF job.state = _skein_pending() THEN
            PERFORM _skein_wake('queue ' || job.queue); -- claims have skipped its locked row
        END IF;
    END LOOP;
    PERFORM _skein_resume_jobs(suspended_ids, _skein_instant(clock), true);
END $$;

CREATE FUNCTION skein_stored._skein_end_wait(clock double precision, suspended_id bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    SELECT j.queue, j.attempts INTO job FROM skein_jobs j
    WHERE j.id = suspended_id AND (j.state < _skein_finished() AND j.worker IS NULL) IS TRUE
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_wake('queue ' || job.queue); -- claims have skipped its locked row
    UPDATE skein_steps s SET deadline = least(_skein_exact_now(clock), s.deadline)
    WHERE s.job_id = suspended_id AND s.suspended_attempt = job.attempts;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_resume_jobs(ARRAY[suspended_id], _skein_instant(clock), true);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_ends_in_rows(ids bigint[]) RETURNS TABLE(id bigint, outcome bigint, last_error text, died_at bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT j.id,
        CASE j.state WHEN _skein_finished() THEN _skein_outcome_finished()
            WHEN _skein_dead() THEN _skein_outcome_dead() END::bigint,
        CASE WHEN j.state = _skein_dead() THEN j.last_error END,
        CASE WHEN j.state = _skein_dead() THEN j.ended_at END
    FROM skein_jobs j WHERE j.id = ANY (ids)
$$;

CREATE TABLE skein_stored.skein_capacities (
    queue text NOT NULL,
    max_jobs bigint,
    max_bytes bigint,
    when_full text NOT NULL,
    max_dead_letters bigint,
    counted_through bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_capacities IS 'Internal: the limits of bounded queues.';

CREATE FUNCTION skein_stored._skein_enforce_capacity(capacity skein_stored.skein_capacities, ids bigint[], instant double precision, may_drop boolean DEFAULT true, is_change boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    added CONSTANT RECORD := _skein_count_jobs(capacity.queue, ids);
    drops CONSTANT BOOLEAN := may_drop AND capacity.when_full = 'drop_oldest' AND NOT EXISTS (
        SELECT FROM skein_bounded_jobs b
        WHERE b.id = ANY (ids)
            AND (b.queue = capacity.queue AND b.bytes > capacity.max_bytes) IS TRUE);
    drops_all CONSTANT BOOLEAN := drops AND _skein_may_drop_excess(capacity.queue, false);
    excess RECORD;
    victims BIGINT[];
BEGIN
    SELECT coalesce(u.jobs - capacity.max_jobs, 0) AS jobs,
        coalesce(u.bytes - capacity.max_bytes, 0) AS bytes
    INTO excess FROM _skein_usage_of(capacity.queue) AS u;
    IF NOT drops_all AND NOT _skein_is_own_role() THEN -- the caller could have forged its growth
        SELECT least(excess.jobs, added.jobs) AS jobs, least(excess.bytes, added.bytes) AS bytes
        INTO excess;
    ELSIF NOT drops_all THEN
        SELECT least(excess.jobs, own.jobs) AS jobs, least(excess.bytes, own.bytes) AS bytes
        INTO excess FROM _skein_own_growth(capacity.queue) AS own;
    END IF;
    IF least(added.jobs, excess.jobs) <= 0 AND least(added.bytes, excess.bytes) <= 0 THEN
        RETURN;
    ELSIF drops THEN
        victims := _skein_choose_drops(capacity.queue, ids, is_change, excess.jobs, excess.bytes,
            added.jobs, added.bytes, floor(instant)::bigint);
    END IF;
    IF victims IS NULL THEN
        RAISE EXCEPTION USING ERRCODE = 'SK100',
            MESSAGE = format('queue full: the capacity of the queue ''%s'' has no room for the job',
                capacity.queue);
    END IF;
    IF current_setting('skein.reports_drops', true) = 'on' AND _skein_is_own_role() THEN
        PERFORM _skein_report_drops(victims);
    END IF;
    PERFORM _skein_count_drops(capacity.queue, count(*), floor(instant)::bigint)
    FROM _skein_cancel(capacity.queue, victims, instant, _skein_outcome_dropped());
END $$;

CREATE TABLE skein_stored.skein_parts (
    name text NOT NULL,
    version bigint NOT NULL,
    min_version bigint
);

COMMENT ON TABLE skein_stored.skein_parts IS 'Internal: the version of each feature. New objects get the privileges of this table.';

CREATE FUNCTION skein_stored._skein_enqueue_batch(clock double precision, queues text[], payloads text[], priorities bigint[], run_ats bigint[], delays bigint[], all_max_attempts bigint[], lifetimes bigint[], all_headers text[], unique_keys text[], are_unique_running boolean[], unique_periods bigint[], on_conflicts text[], limit_keys text[], limits bigint[], exact_delays double precision[] DEFAULT '{}'::double precision[], exact_lifetimes double precision[] DEFAULT '{}'::double precision[], exact_unique_periods double precision[] DEFAULT '{}'::double precision[], exact_run_ats bigint[] DEFAULT '{}'::bigint[], max_waits double precision[] DEFAULT '{}'::double precision[], after_numbers bigint[] DEFAULT NULL::bigint[], after_ids bigint[] DEFAULT NULL::bigint[], even_if_faileds boolean[] DEFAULT NULL::boolean[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint, outcome text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    -- These two are evaluated for their effects. Low watermarks wait for transactions that have an
    -- id and a lock on their table, and this one must have both before it reads the clock.
    transaction_id CONSTANT XID8 := pg_current_xact_id();
    uses_watermarks CONSTANT BOOLEAN := NOT EXISTS (SELECT FROM skein_watermarks LIMIT 0);
    exact_now DOUBLE PRECISION;
    now BIGINT;
    unique_count CONSTANT INT := coalesce(num_nonnulls(VARIADIC unique_keys), 0);
    new_key_count BIGINT := 0;
    due_ats BIGINT[];
    expiries BIGINT[];
    job RECORD;
    first_id BIGINT;
    ids BIGINT[];
    new_ids BIGINT[];
    result_ids BIGINT[];
    outcomes TEXT[];
BEGIN
    PERFORM _skein_need_new_numbers();
    IF after_ids IS NOT NULL THEN
        id := _skein_first_unknown_job(clock, after_ids);
        IF id IS NOT NULL THEN
            RETURN QUERY SELECT 1::BIGINT, _skein_enqueue_batch.id, 'unknown';
            RETURN;
        END IF;
    END IF;
    IF unique_count > 0 THEN
        new_key_count := _skein_lock_keys(_skein_now(clock), queues, unique_keys);
    END IF;
    -- A time from before the wait for a key would shorten the delay that its last holder has set.
    exact_now := _skein_instant(clock);
    now := floor(exact_now);

    -- Turn all lengths of time into due times, `expiries` and `unique_periods`.
    IF num_nonnulls(VARIADIC delays || lifetimes || exact_run_ats) > 0
        OR num_nonnulls(VARIADIC exact_delays || exact_lifetimes || exact_unique_periods) > 0
    THEN
        SELECT array_agg(coalesce(due.run_at, _skein_add(now, n.delay), n.run_at)),
            array_agg(due.due_at),
            array_agg(coalesce(_skein_end_of(exact_now, n.exact_lifetime),
                _skein_add(now, n.lifetime))),
            array_agg(coalesce(_skein_end_of(exact_now, n.exact_period) - now, n.period))
        INTO run_ats, due_ats, expiries, unique_periods
        FROM unnest(run_ats, delays, exact_delays, lifetimes, exact_lifetimes, unique_periods,
                exact_unique_periods, exact_run_ats)
            AS n (run_at, delay, exact_delay, lifetime, exact_lifetime, period, exact_period,
                exact_run_at),
            _skein_due_time(exact_now, n.exact_delay, n.exact_run_at) AS due;
    END IF;
    IF num_nonnulls(VARIADIC max_waits) > 0 THEN
        SELECT array_agg(due.run_at), array_agg(due.due_at) INTO run_ats, due_ats
        FROM unnest(max_waits, run_ats, due_ats) AS n (max_wait, run_at, due_at),
            _skein_limit_wait(exact_now, _skein_to_microseconds(exact_now), n.max_wait, n.run_at,
                n.due_at) AS due;
    END IF;

    IF new_key_count = unique_count THEN
        -- No job conflicts with another, so one statement adds them all.
        WITH added AS (
            INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
                created_at, expires_at, headers, unique_key, is_unique_running, limit_key, due_at)
            SELECT j.queue, _skein_first_state(j.run_at, now, j.limit_key), j.payload, j.priority,
                coalesce(j.run_at, now), j.max_attempts, now, j.expires_at, j.headers, j.unique_key,
                coalesce(j.is_unique_running, false), j.limit_key, j.due_at
            FROM (SELECT unnest(queues) AS queue, unnest(payloads) AS payload,
                unnest(priorities) AS priority, unnest(run_ats) AS run_at,
                unnest(all_max_attempts) AS max_attempts, unnest(expiries) AS expires_at,
                unnest(all_headers) AS headers, unnest(unique_keys) AS unique_key,
                unnest(are_unique_running) AS is_unique_running, unnest(limit_keys) AS limit_key,
                unnest(due_ats) AS due_at) AS j
            RETURNING skein_jobs.id
        )
        SELECT array_agg(a.id), min(a.id) INTO ids, first_id FROM added a;
        new_ids := ids;
        IF unique_count > 0 THEN
            PERFORM _skein_give_key(n.queue, n.key, n.id, _skein_add(now, n.period), now,
                CASE WHEN n.max_wait IS NOT NULL THEN _skein_to_microseconds(exact_now) END)
            FROM unnest(queues, unique_keys, ids, unique_periods, max_waits)
                AS n (queue, key, id, period, max_wait)
            WHERE n.key IS NOT NULL;
        END IF;
        result_ids := ids;
        outcomes := array_fill('created'::text, ARRAY[cardinality(queues)]);
    ELSE
        FOR job IN
            SELECT * FROM unnest(queues, payloads, priorities, run_ats, all_max_attempts, expiries,
                all_headers, unique_keys, are_unique_running, unique_periods, on_conflicts,
                limit_keys, due_ats, max_waits)
            WITH ORDINALITY AS n (queue, payload, priority, run_at, max_attempts, expires_at,
                headers, unique_key, is_unique_running, period, on_conflict, limit_key, due_at,
                max_wait, number)
        LOOP
            number := job.number;
            SELECT k.id, k.outcome INTO id, outcome FROM _skein_enqueue_keyed(now, job.queue,
                job.payload, job.priority, coalesce(job.run_at, now), job.max_attempts,
                job.expires_at, job.headers, job.unique_key, coalesce(job.is_unique_running, false),
                job.period, job.on_conflict, job.limit_key, job.due_at, job.max_wait,
                exact_now) AS k;
            ids[number] := CASE WHEN outcome = 'created' THEN id END;
            IF outcome = 'created' THEN
                first_id := least(first_id, id);
                new_ids := new_ids || id;
            END IF;
            limit_keys[number] := CASE WHEN outcome = 'created' THEN job.limit_key END;
            result_ids[number] := id;
            outcomes[number] := outcome;
        END LOOP;
    END IF;

    IF first_id IS NOT NULL THEN
        PERFORM _skein_cover_new_jobs(queues, priorities, now, first_id);
        IF NOT _skein_commits_at_once() THEN
            PERFORM _skein_lock_new_jobs(new_ids);
        END IF;
        IF after_ids IS NOT NULL THEN
            PERFORM _skein_hold_new_jobs(clock, ids, even_if_faileds, after_numbers, after_ids);
        END IF;
    END IF;
    IF num_nonnulls(VARIADIC limit_keys) > 0 THEN
        PERFORM _skein_assign_slots(queues, limit_keys, ids, limits, exact_now);
    END IF;
    PERFORM _skein_wake_queues('queue ', queues);
    PERFORM _skein_enforce_capacity(c, new_ids, exact_now)
    FROM skein_capacities c WHERE c.queue = ANY (queues);
    IF FOUND THEN
        outcomes := ARRAY(SELECT _skein_outcome_after_drops(unnest(result_ids), unnest(outcomes)));
    END IF;
    RETURN QUERY
    SELECT generate_subscripts(result_ids, 1)::bigint, unnest(result_ids), unnest(outcomes);
END $$;

CREATE FUNCTION skein_stored._skein_enqueue_checked(queue text, payloads text[], VARIADIC all_options text[]) RETURNS TABLE(id bigint, outcome text)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    AS $$
DECLARE
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    FOR id, outcome IN WITH jobs AS (
        SELECT generate_series(n, n + cardinality(payloads) - cardinality(all_options)) AS number,
            own.run_at, own.delay, own.max_wait, own.after_ids, own.even_if_failed, common.*
        FROM unnest(all_options) WITH ORDINALITY AS o (options, n),
            _skein_enqueue_options(options) AS own, _skein_job_options(own.given) AS common
    ), dependencies AS (
        SELECT number, unnest(after_ids) AS after_id FROM jobs
    )
    SELECT (added).id, (added).outcome FROM (SELECT _skein_enqueue_batch(clock => NULL,
        queues => array_agg(stored_queue), payloads => payloads, priorities => array_agg(priority),
        all_max_attempts => array_agg(max_attempts), all_headers => array_agg(headers),
        run_ats => array_agg(ceil(run_at)::bigint),
        exact_run_ats => array_agg(CASE WHEN abs(run_at) < 4e12 THEN (run_at * 1e6)::bigint END),
        delays => '{}', exact_delays => array_agg(delay),
        lifetimes => '{}', exact_lifetimes => array_agg(lifetime),
        unique_keys => array_agg(unique_key), are_unique_running => array_agg(is_unique_running),
        unique_periods => '{}', exact_unique_periods => array_agg(unique_period),
        on_conflicts => array_agg(on_conflict), max_waits => array_agg(max_wait),
        limit_keys => array_agg(limit_key), limits => array_agg(slots),
        after_numbers => (SELECT array_agg(d.number) FROM dependencies d),
        after_ids => (SELECT array_agg(d.after_id) FROM dependencies d),
        even_if_faileds => array_agg(even_if_failed)) AS added
        FROM jobs HAVING count(*) > 0) AS batch
    LOOP
        IF outcome = 'unknown' THEN
            PERFORM _skein_refuse('after', id::text,
                'the id of a committed job, or of a job of this transaction,');
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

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
    slot_count bigint,
    headers text,
    last_job bigint,
    last_job_at bigint
);

COMMENT ON TABLE skein_stored.skein_schedules IS 'Internal: schedules, with the options and the id of their jobs.';

CREATE FUNCTION skein_stored._skein_enqueue_if_room(clock double precision, schedule skein_stored.skein_schedules, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    SELECT e.id, e.outcome INTO id, outcome
    FROM _skein_enqueue_scheduled(clock, schedule.name) AS e;
EXCEPTION WHEN SQLSTATE 'SK100' THEN
    IF EXISTS (SELECT FROM skein_capacities c WHERE c.queue = schedule.queue
        AND (c.when_full <> 'wait' OR octet_length(schedule.payload) > c.max_bytes))
    THEN
        PERFORM _skein_count_drops(schedule.queue, 1, _skein_now(clock));
        outcome := 'skipped';
    ELSE
        outcome := 'waiting';
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_enqueue_keyed(now bigint, queue_name text, new_payload text, new_priority bigint, new_run_at bigint, new_max_attempts bigint, new_expires_at bigint, new_headers text, unique_name text, keeps_key_running boolean, unique_period bigint, on_conflict text, limit_name text, new_due_at bigint DEFAULT NULL::bigint, max_wait double precision DEFAULT NULL::double precision, instant double precision DEFAULT NULL::double precision, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF unique_name IS NOT NULL THEN
        id := _skein_key_holder(queue_name, unique_name, now);
        IF id IS NOT NULL THEN
            outcome := 'skipped';
            IF on_conflict = 'skip' OR _skein_is_passed_over(id, now)
                AND _skein_key_outlasts_claim(queue_name, unique_name, id, now)
            THEN
                RETURN;
            ELSIF max_wait IS NOT NULL THEN
                SELECT * INTO new_run_at, new_due_at FROM _skein_limit_wait(instant,
                    _skein_first_request(queue_name, unique_name, id), max_wait, new_run_at,
                    new_due_at);
            END IF;
            IF _skein_change(queue_name, id, now,
                CASE WHEN on_conflict LIKE 'replace%' THEN new_payload END, NULL,
                CASE WHEN on_conflict LIKE '%move%' THEN new_run_at END, new_due_at,
                skips_begun => true)
            THEN
                UPDATE skein_jobs j SET expires_at = new_expires_at,
                    max_attempts = CASE WHEN on_conflict LIKE 'replace%'
                        THEN _skein_add(j.attempts, new_max_attempts) ELSE j.max_attempts END,
                    uncounted = CASE WHEN on_conflict LIKE 'replace%'
                        THEN j.attempts ELSE j.uncounted END,
                    lapses = CASE WHEN on_conflict LIKE 'replace%' THEN 0 ELSE j.lapses END,
                    headers = CASE WHEN on_conflict LIKE 'replace%'
                        THEN new_headers ELSE j.headers END
                WHERE j.id = _skein_enqueue_keyed.id;
                outcome := 'changed';
            END IF;
            RETURN;
        END IF;
    END IF;

    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at,
        expires_at, headers, unique_key, is_unique_running, limit_key, due_at)
    VALUES (queue_name, _skein_first_state(new_run_at, now, limit_name),
        new_payload, new_priority, new_run_at, new_max_attempts, now, new_expires_at, new_headers,
        unique_name, keeps_key_running, limit_name, new_due_at)
    RETURNING skein_jobs.id INTO id;
    outcome := 'created';

    IF unique_name IS NOT NULL THEN
        PERFORM _skein_pass_key(queue_name, unique_name, id, _skein_add(now, unique_period), now,
            CASE WHEN max_wait IS NOT NULL THEN _skein_to_microseconds(instant) END);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_enqueue_options(options text, OUT given jsonb, OUT run_at double precision, OUT delay double precision, OUT max_wait double precision, OUT after_ids bigint[], OUT even_if_failed boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    given := _skein_checked_options(options,
        '{run_at, delay_s, priority, max_attempts, expires_s, unique_key,
        unique_holds_while_running, unique_period_s, unique_replaces_payload, unique_moves_due_time,
        unique_max_wait_s, concurrency_key, concurrency_limit, headers, after, even_if_failed}');
    run_at := _skein_seconds_option(given, 'run_at');
    delay := _skein_seconds_option(given, 'delay_s');
    PERFORM _skein_refuse_together(given, 'run_at', 'delay_s');
    max_wait := _skein_seconds_option(given, 'unique_max_wait_s', 'more than zero');
    IF max_wait IS NOT NULL AND given ->> 'unique_key' IS NOT NULL
        AND NOT _skein_flag_option(given, 'unique_moves_due_time')
    THEN
        PERFORM _skein_refuse('unique_moves_due_time', 'false',
            'with unique_max_wait_s, only true');
    END IF;
    after_ids := ARRAY(SELECT DISTINCT _skein_whole_number('after', element::numeric)
        FROM unnest(_skein_array_option(given, 'after', 'number')) AS element);
    even_if_failed := _skein_flag_option(given, 'even_if_failed');
END $$;

CREATE FUNCTION skein_stored._skein_enqueue_plain(clock double precision, queue_name text, new_payload text, new_priority bigint, new_max_attempts bigint, new_headers text, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    -- For the low watermarks, the transaction gets its id and locks the table before it reads the
    -- clock.
    PERFORM pg_current_xact_id(), _skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
        created_at, headers)
    SELECT queue_name, _skein_pending(), new_payload, new_priority, now, new_max_attempts, now,
        new_headers
    FROM (SELECT _skein_now(clock)) AS once (now)
    RETURNING skein_jobs.id, run_at INTO job;
    PERFORM _skein_lower_watermark('queue ' || queue_name,
            _skein_rest_of_priority(new_priority, job.run_at, job.id), new_priority = 0),
        _skein_wake('queue ' || queue_name);
    PERFORM _skein_enforce_capacity(c, ARRAY[job.id], _skein_instant(clock))
    FROM skein_capacities c WHERE c.queue = queue_name;
    id := job.id;
    outcome := CASE WHEN FOUND THEN _skein_outcome_after_drops(id, 'created') ELSE 'created' END;
    IF NOT _skein_commits_at_once() THEN
        PERFORM _skein_lock_new_jobs(ARRAY[job.id]);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_enqueue_scheduled(clock double precision, schedule_name text, OUT id bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    schedule skein_schedules;
BEGIN
    SELECT * INTO schedule FROM skein_schedules s WHERE s.name = schedule_name;
    IF schedule.overlap = 'skip' THEN
        PERFORM _skein_lock_unclaimed_job(schedule.last_job)
        WHERE NOT _skein_is_passed_over(schedule.last_job, now);
        IF EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = schedule.last_job AND j.state < _skein_finished()
                AND (j.state = _skein_processing()
                        AND _skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND NOT _skein_has_expired(j.expires_at, now)))
        THEN
            id := schedule.last_job;
            outcome := 'skipped';
            RETURN;
        END IF;
    END IF;
    SELECT e.id, e.outcome INTO id, outcome FROM _skein_enqueue_batch(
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
        limits => ARRAY[schedule.slot_count]) AS e;
    IF outcome IN ('created', 'dropped') THEN
        UPDATE skein_schedules s SET last_job = id, last_job_at = now WHERE s.name = schedule_name;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_enter_consumer(its_topic text, its_name text, start bigint, saved_counts boolean, is_first boolean, OUT read bigint, OUT removed bigint, OUT saved bigint) RETURNS record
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

CREATE FUNCTION skein_stored._skein_escape_rounds(value text) RETURNS integer
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
    -- A character of UTF-8 other than NUL, all of whose bytes are marked.
    plain_character CONSTANT TEXT := 'x0[^0]|x[1-7]|(xc[2-9a-f]|xd.|xe0x[ab].|xe[1-9abcef]x[89ab].'
        || '|xedx[89].|(xf0x[9ab].|xf[1-3]x[89ab].|xf4x8.)x[89ab].)x[89ab]';
    digits TEXT;
    other_bytes TEXT;
    rounds INTEGER := 0;
BEGIN
    IF position(decode('f48f', 'hex') IN convert_to(value, getdatabaseencoding())) = 0 THEN
        RETURN 0;
    END IF;
    digits := encode(convert_to(value, getdatabaseencoding()), 'hex');
    LOOP
        digits := _skein_mark_escapes(digits);
        rounds := rounds + 1;
        other_bytes := regexp_replace(digits, 'xf4x8fxb[89ab]x[89ab].', '-', 'g');
        IF strpos(digits, 'x') = 0 OR other_bytes ~ plain_character THEN
            RETURN 0;
        ELSIF strpos(other_bytes, 'x') > 0 THEN
            RETURN rounds;
        END IF;
        digits := replace(digits, 'x', '');
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_escaped(value text) RETURNS text
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $$
DECLARE
    digits TEXT;
    escape_character TEXT;
BEGIN
    IF _skein_escape_rounds(value) = 0 THEN
        RETURN value;
    END IF;
    digits := encode(convert_to(value, getdatabaseencoding()), 'hex');
    FOR escape_character IN SELECT DISTINCT (regexp_matches(digits, 'f48fb[89ab][89ab].', 'g'))[1]
    LOOP
        digits := replace(digits, escape_character, ( -- in upper case, which no later pass matches
            SELECT upper(string_agg('f48f' || to_hex(184 + byte / 64) || to_hex(128 + byte % 64), ''
                ORDER BY n))
            FROM generate_series(0, 3) AS n, get_byte(decode(escape_character, 'hex'), n) AS byte));
    END LOOP;
    RETURN convert_from(decode(digits, 'hex'), getdatabaseencoding());
END $$;

CREATE FUNCTION skein_stored._skein_exact_now(clock double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT _skein_to_microseconds(_skein_instant(clock))
$$;

CREATE FUNCTION skein_stored._skein_extend_job(now bigint, job_id bigint, job_worker text, attempt bigint, seconds bigint, new_progress double precision, new_progress_text text, OUT lease_end bigint, OUT is_stopping boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    fence CONSTANT TEXT := _skein_job_fence(job_id, attempt);
    job RECORD;
BEGIN
    SELECT j.stopping_attempt,
        _skein_shows_lease(job_id, attempt, j.leased_until, now + 1) AS is_safe,
        NOT EXISTS (SELECT FROM skein_jobs l WHERE l.id = job_id FOR NO KEY UPDATE SKIP LOCKED)
            AS is_locked
    INTO job FROM skein_jobs j
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing());
    IF NOT FOUND THEN
        RETURN;
    ELSIF job.is_locked AND job.is_safe THEN
        lease_end := _skein_add(now, seconds);
        is_stopping := job.stopping_attempt = attempt;
        PERFORM _skein_record_extension(fence, lease_end, now);
        RETURN;
    END IF;

    SELECT j.queue, j.stopping_attempt,
        _skein_lease_end(job_id, attempt, j.leased_until) AS old_end,
        j.state = _skein_pending() OR NOT job.is_safe OR _skein_add(now, seconds) < j.leased_until
            AS must_change
    INTO job FROM skein_jobs j
    WHERE j.id = job_id AND j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing())
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    lease_end := _skein_add(now, seconds);
    is_stopping := job.stopping_attempt = attempt;
    IF NOT _skein_try_write_heartbeat((job_id, attempt, job.queue, lease_end, new_progress,
        new_progress_text))
        OR job.must_change
    THEN
        UPDATE skein_jobs j SET state = _skein_processing(), leased_until = lease_end,
            progress = coalesce(new_progress, j.progress),
            progress_text = CASE WHEN new_progress IS NULL THEN j.progress_text
                ELSE new_progress_text END
        WHERE j.id = job_id;
    END IF;
    PERFORM _skein_forget_extensions(fence);
    IF lease_end < job.old_end THEN
        PERFORM _skein_wake('queue ' || job.queue);
    END IF;
    IF lease_end < job.old_end OR new_progress IS NOT NULL THEN
        PERFORM _skein_wake('jobs of ' || job.queue);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored._skein_falls_due_at(state smallint, run_at bigint, due_at bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN CASE WHEN (state = skein_stored._skein_scheduled()) THEN LEAST(due_at, (LEAST(GREATEST(run_at, '-4000000000000'::bigint), '4000000000000'::bigint) * 1000000)) ELSE NULL::bigint END;

CREATE TABLE skein_stored.skein_queue_settings (
    queue text NOT NULL,
    concurrency bigint,
    key_concurrency bigint,
    permits bigint,
    per bigint,
    burst bigint,
    arrival bigint,
    next_key text,
    keep_finished bigint,
    spacing bigint GENERATED ALWAYS AS (
CASE
    WHEN (permits > 0) THEN LEAST((((per - 1) / permits) + 1), '3155760000000000000'::bigint)
    ELSE NULL::bigint
END) STORED
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_queue_settings IS 'Internal: the settings of queues. Call skein_settings.';

CREATE FUNCTION skein_stored._skein_find_all_settings(queues text[]) RETURNS SETOF skein_stored.skein_queue_settings
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM skein_queue_settings s WHERE s.queue = ANY (queues)
    ORDER BY s.queue DESC LIMIT CASE WHEN queues[1] = ALL (queues) THEN 1 END
$$;

CREATE FUNCTION skein_stored._skein_find_damage(ids bigint[]) RETURNS TABLE(kind text, queue text, id bigint, key text)
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    missing_ids CONSTANT BIGINT[] := ARRAY(SELECT * FROM _skein_absent_jobs(ids));
BEGIN
    IF row_security_active('skein_jobs') THEN -- a hidden job would look deleted
        RETURN;
    END IF;
    RETURN QUERY
    SELECT 'capacity', b.queue, b.id, NULL FROM skein_bounded_jobs b WHERE b.id = ANY (missing_ids)
    UNION ALL
    SELECT 'dependency', dependent.queue, missing.id, NULL
    FROM unnest(missing_ids) AS missing (id), LATERAL (
        SELECT d.queue FROM skein_dependencies d WHERE d.dependency_id + 0 = missing.id
            AND EXISTS (SELECT FROM skein_jobs j WHERE j.id = d.job_id OFFSET 0)
            AND NOT EXISTS (SELECT FROM skein_dependency_ends e
                WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)
            -- A job that is not watched yet may have finished, which a review will find out.
            AND NOT EXISTS (SELECT FROM skein_watch_requests r
                WHERE r.job_id = d.job_id AND d.dependency_id = ANY (r.dependency_ids) OFFSET 0)
        LIMIT 1) AS dependent
    UNION ALL
    SELECT 'key', held.* FROM (
        SELECT j.queue || '' AS queue, min(j.id), j.limit_key || '' AS key FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.state = _skein_held()) IS TRUE GROUP BY 1, 3 OFFSET 0) AS held
    WHERE _skein_is_key_stalled(held.queue, held.key);
END $$;

CREATE FUNCTION skein_stored._skein_find_end(clock double precision, job_id bigint, OUT outcome bigint, OUT result text, OUT last_error text, OUT died_at bigint, OUT progress double precision, OUT progress_text text, OUT pause double precision, OUT queue text) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    job skein_jobs;
    job_end skein_job_ends;
    heartbeat skein_heartbeats;
    may_be_uncommitted BOOLEAN;
BEGIN
    SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id;
    IF NOT FOUND AND job_id IS NOT NULL THEN
        may_be_uncommitted := _skein_may_be_uncommitted(job_id);
        SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id; -- it may just have been committed
    END IF;
    IF FOUND AND job.state < _skein_finished()
        AND (_skein_has_expired(job.expires_at, now) OR job.attempts >= job.max_attempts)
        AND (job.state <> _skein_processing()
            OR _skein_lease_end(job_id, job.attempts, job.leased_until) < now)
    THEN -- the job can never run again, and no claim may come to sweep it
        PERFORM _skein_dead_letter_expired(job.queue, _skein_min_bigint(), now,
            _skein_slice_size());
        SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id;
        PERFORM _skein_drop_dead_letters(ARRAY[job.queue], _skein_slice_size());
    ELSIF _skein_is_held_for_jobs(job.state, job.hold_reason)
        AND (_skein_dependency_error(job_id) IS NOT NULL OR _skein_commits_at_once() AND EXISTS (
            SELECT FROM skein_watch_requests r WHERE r.job_id = job.id))
    THEN -- a dependency has failed, or only a review can tell whether one has
        PERFORM _skein_review_jobs(job.queue, ARRAY[job_id], clock);
        SELECT * INTO job FROM skein_jobs j WHERE j.id = job_id;
        PERFORM _skein_drop_dead_letters(ARRAY[job.queue], 1);
    END IF;
    IF job.state = _skein_processing() THEN
        SELECT * INTO heartbeat FROM skein_heartbeats h
        WHERE h.id = job_id AND h.attempt = job.attempts;
        job.leased_until := greatest(job.leased_until, heartbeat.leased_until);
    END IF;

    -- Read the result after the job, since an ack may commit between the two statements.
    SELECT r.result INTO result FROM skein_job_results r
    WHERE r.id = job_id AND NOT _skein_has_expired(r.expires_at, now);
    IF FOUND OR job.state = _skein_finished() THEN
        outcome := _skein_outcome_finished();
    ELSIF job.state = _skein_dead() THEN
        outcome := _skein_outcome_dead();
        last_error := job.last_error;
        died_at := job.ended_at;
    ELSIF job.id IS NOT NULL THEN
        progress := coalesce(heartbeat.progress, job.progress);
        progress_text :=
            CASE WHEN heartbeat.progress IS NULL THEN job.progress_text
                ELSE heartbeat.progress_text END;
        queue := job.queue;
        IF job.attempts >= job.max_attempts OR job.expires_at IS NOT NULL THEN
            pause := greatest(now + 1, -- another transaction may keep it from ending now
                CASE WHEN job.state = _skein_processing() THEN _skein_add(job.leased_until, 1) END,
                CASE WHEN job.attempts < job.max_attempts THEN job.expires_at END
            ) - _skein_instant(clock);
        END IF;
    ELSE
        -- An ack leaves no trace. So a job without a record has finished if its id was ever drawn,
        -- unless it may be hidden, or its record may have been removed. To a role that may not read
        -- the sequence, only a later job proves that, such as the one that lists it in `after`.
        SELECT * INTO job_end FROM skein_job_ends e WHERE e.id = job_id;
        IF EXISTS (SELECT FROM skein_dropped_jobs d WHERE d.id = job_id) THEN
            outcome := _skein_outcome_dropped();
            RETURN;
        ELSIF NOT FOUND AND may_be_uncommitted THEN
            pause := 1; -- its queue, whose notifications would tell, is not known yet
            RETURN;
        END IF;
        outcome := CASE
            WHEN job_end.id IS NOT NULL AND job_end.died_at IS NULL THEN _skein_outcome_cancelled()
            WHEN job_end.id IS NOT NULL THEN _skein_outcome_dead()
            WHEN row_security_active('skein_jobs') OR row_security_active('skein_job_ends')
                THEN _skein_outcome_unknown()
            WHEN EXISTS (SELECT FROM skein_home h WHERE h.skipped_job_ids @> job_id)
                THEN _skein_outcome_unknown()
            WHEN job_id >= 1 AND (job_id >> 6 < _skein_first_known_block()
                OR (SELECT f.bits >> (job_id & 63)::int & 1 = 1 FROM skein_forgotten_jobs f
                    WHERE f.block = job_id >> 6))
                THEN _skein_outcome_gone()
            WHEN job_id BETWEEN 1 AND _skein_last_old_drop() THEN _skein_outcome_gone()
            WHEN NOT has_sequence_privilege(pg_get_serial_sequence('skein_jobs', 'id'),
                'SELECT, USAGE')
                THEN CASE WHEN job_id BETWEEN 1 AND (
                        SELECT j.id FROM skein_jobs j WHERE j.id > job_id ORDER BY 1 DESC LIMIT 1)
                    THEN _skein_outcome_finished() ELSE _skein_outcome_gone() END
            WHEN job_id BETWEEN 1 AND coalesce(pg_sequence_last_value(
                pg_get_serial_sequence('skein_jobs', 'id')::regclass), 0)
                THEN _skein_outcome_finished()
            ELSE _skein_outcome_unknown() END;
        died_at := job_end.died_at;
    END IF;
END $$;

CREATE TABLE skein_stored.skein_key_settings (
    queue text NOT NULL,
    key text NOT NULL,
    concurrency bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_key_settings IS 'Internal: the settings of concurrency keys.';

CREATE FUNCTION skein_stored._skein_find_key_settings(queue_name text, key_name text) RETURNS SETOF skein_stored.skein_key_settings
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM skein_key_settings s
    WHERE s.queue = queue_name AND s.key BETWEEN key_name AND key_name ORDER BY s.key DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_find_settings(queue_name text) RETURNS SETOF skein_stored.skein_queue_settings
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM skein_queue_settings s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_find_settings_tid(queue_name text) RETURNS SETOF tid
    LANGUAGE sql STABLE
    AS $$
    SELECT s.ctid FROM skein_queue_settings s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_find_sweep(queue_name text) RETURNS TABLE(tid tid, swept_at bigint, horizon bigint, keys_due_at bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT s.ctid, s.swept_at, s.horizon, s.keys_due_at FROM skein_sweeps s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_find_unique_key(queue_name text, key_name text) RETURNS TABLE(tid tid, id bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT k.ctid, k.id FROM skein_job_keys k
    WHERE k.queue = queue_name AND k.key BETWEEN key_name AND key_name ORDER BY k.key DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_find_watermark(its_list text) RETURNS TABLE(tid tid, ranges skein_stored.skein_ranges, proposed skein_stored.skein_ranges, generation bigint, previous_generation bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT m.ctid, m.ranges, m.proposed, m.generation, m.previous_generation FROM skein_watermarks m
    WHERE m.list BETWEEN its_list AND its_list ORDER BY m.list DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_finish(clock double precision, ids bigint[], workers text[], all_attempts bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], acked_queues text[], results text[], result_ttls bigint[], progresses double precision[], progress_texts text[]) RETURNS TABLE(number bigint, is_dead boolean, lease_end bigint, is_stopping boolean)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    accepted BIGINT[]; -- the indexes of the actions that take effect, in order
    retentions BIGINT[];
    dead_numbers BIGINT[];
    changed_ids BIGINT[];
    queues TEXT[];
    keys TEXT[];
    workflow_ids BIGINT[];
BEGIN
    IF actions[1] = 'extend' THEN
        RETURN QUERY
        SELECT f.number, false, e.lease_end, e.is_stopping
        FROM unnest(ids, workers, all_attempts, seconds, progresses, progress_texts) WITH ORDINALITY
                AS f (id, worker, attempt, length, progress, progress_text, number),
            _skein_extend_job(_skein_now(clock), f.id, f.worker, f.attempt, f.length, f.progress,
                f.progress_text) AS e
        WHERE e.lease_end IS NOT NULL;
        RETURN;
    ELSIF 'ack' = ALL (actions) AND num_nonnulls(VARIADIC results) = 0
        AND workers[1] = ALL (workers) AND all_attempts[1] = ALL (all_attempts)
    THEN
        -- The usual call: one statement checks all fences and removes the jobs. It removes none
        -- if a queue keeps its finished jobs.
        WITH removed AS (
            DELETE FROM skein_jobs j
            WHERE j.id = ANY (ids) AND j.worker = workers[1] AND j.attempts = all_attempts[1]
                AND j.state IN (_skein_pending(), _skein_processing())
                AND NOT EXISTS (SELECT FROM _skein_find_all_settings(acked_queues) AS s
                    WHERE s.keep_finished IS NOT NULL OFFSET 0)
            RETURNING j.id, j.queue, j.limit_key, j.is_in_workflow
        )
        SELECT array_agg(r.id), array_agg(r.queue), array_agg(r.limit_key),
            array_agg(r.id) FILTER (WHERE r.is_in_workflow)
        INTO changed_ids, queues, keys, workflow_ids FROM removed r;
    END IF;

    IF changed_ids IS NULL THEN
        -- Lock the jobs whose fences hold, in the order of their ids.
        WITH locked AS (
            SELECT fence.id, fence.number, job.queue, job.limit_key, job.is_in_workflow,
                CASE WHEN fence.action = 'ack' THEN (SELECT s.keep_finished
                    FROM _skein_find_settings(job.queue) AS s) END AS retention
            FROM (SELECT * FROM unnest(ids, workers, all_attempts, actions) WITH ORDINALITY
                AS f (id, worker, attempt, action, number) ORDER BY f.id) AS fence
            CROSS JOIN LATERAL (
                SELECT j.queue, j.limit_key, j.is_in_workflow FROM skein_jobs j
                WHERE j.id = fence.id AND j.worker = fence.worker AND j.attempts = fence.attempt
                    AND j.state IN (_skein_pending(), _skein_processing())
                FOR UPDATE) AS job
        )
        SELECT array_agg(l.number ORDER BY l.number), array_agg(l.queue), array_agg(l.limit_key),
            array_agg(l.id), array_agg(l.id) FILTER (WHERE l.is_in_workflow),
            array_agg(l.retention ORDER BY l.number)
        INTO accepted, queues, keys, changed_ids, workflow_ids, retentions
        FROM (SELECT *, min(a.number) OVER (PARTITION BY a.id) AS first_number FROM locked a) AS l
        WHERE l.number = l.first_number;
        IF accepted IS NULL THEN
            RETURN;
        END IF;
        PERFORM _skein_save_results(_skein_now(clock), array_agg(ids[n]), array_agg(results[n]),
            array_agg(result_ttls[n]))
        FROM unnest(accepted) AS n WHERE results[n] IS NOT NULL HAVING count(*) > 0;
        dead_numbers := _skein_write_actions(_skein_instant(clock), accepted, retentions, ids,
            actions, seconds, reasons, delays, max_delays, randoms, progresses, progress_texts);
        -- Remove up to two old finished jobs for each job of this call, so that they never pile up.
        PERFORM _skein_prune_finished(_skein_now(clock), cardinality(accepted) * 2);
        IF NOT actions <@ '{ack,fail}' THEN
            PERFORM _skein_wake_queues('queue ', queues);
            PERFORM _skein_sweep_again_if_expired(changed_ids, _skein_now(clock))
            WHERE num_nonnulls(VARIADIC keys) > 0;
        END IF;
    ELSIF cardinality(changed_ids) < cardinality(ids) THEN
        accepted := ARRAY(SELECT array_position(ids, unnest(changed_ids)) ORDER BY 1);
    END IF;
    FOR n IN 1 .. cardinality(changed_ids) LOOP
        number := coalesce(accepted[n], n);
        is_dead := (number = ANY (dead_numbers)) IS TRUE;
        RETURN NEXT;
    END LOOP;

    IF workflow_ids IS NOT NULL THEN
        PERFORM _skein_pass_on_ends(workflow_ids, _skein_outcome_finished());
    END IF;
    IF num_nonnulls(VARIADIC keys) > 0 THEN
        PERFORM _skein_assign_slots(queues, keys, changed_ids, instant => _skein_instant(clock));
    END IF;
    PERFORM _skein_count_ends(queues, changed_ids);
    IF actions && '{retry,fail}' THEN
        PERFORM _skein_drop_dead_letters(queues, cardinality(accepted));
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_finish_message(token text, verb text, seconds double precision) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$
DECLARE
    parts CONSTANT TEXT[] := regexp_match(token, E'^(\\w+)/(-?[0-9]+)/(.+)$');
    has_acted BOOLEAN;
BEGIN
    IF parts IS NULL THEN
        PERFORM _skein_refuse('token', token, 'one that skein_claim_messages has returned');
    END IF;
    EXECUTE format($query$
        SELECT count(*) > 0 FROM %1$s_transport_messages m, _skein_%1$s_finish(NULL, ARRAY[$1],
            ARRAY[m.group_id], ARRAY[$2], ARRAY[$3], ARRAY[$4], '{}', '{}', '{}', '{}',
            '{}', '{}', '{}')
        WHERE m.ctid = (SELECT place FROM unnest(_skein_%1$s_places(ARRAY[$1])) AS place)
            AND (m.seq = $1) IS TRUE$query$, _skein_checked_prefix(parts[1]))
    INTO has_acted USING parts[2]::bigint, parts[3], verb, seconds;
    RETURN has_acted;
END $_$;

CREATE FUNCTION skein_stored._skein_finish_one(job_id bigint, worker text, claim_number bigint, action text, seconds double precision DEFAULT NULL::double precision, error text DEFAULT NULL::text, delay double precision DEFAULT NULL::double precision, max_delay double precision DEFAULT NULL::double precision, result text DEFAULT NULL::text, result_ttl double precision DEFAULT NULL::double precision, OUT is_dead boolean, OUT is_stopping boolean) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    queue_name CONSTANT TEXT := (SELECT j.queue FROM skein_jobs j WHERE j.id = job_id);
BEGIN
    SELECT f.is_dead, f.is_stopping INTO is_dead, is_stopping
    FROM _skein_finish(NULL, ARRAY[_skein_required('id', job_id)],
        ARRAY[_skein_escaped(_skein_required('worker', worker))],
        ARRAY[_skein_required('claim_number', claim_number)], ARRAY[action],
        ARRAY[ceil(seconds)::bigint],
        ARRAY[coalesce(_skein_storable_error(error), '')], ARRAY[delay], ARRAY[max_delay],
        ARRAY[CASE WHEN max_delay IS NOT NULL THEN random() END], ARRAY[queue_name],
        ARRAY[result], ARRAY[ceil(result_ttl)::bigint], '{}', '{}') AS f;
    IF FOUND AND action <> 'extend' THEN
        PERFORM _skein_wake('jobs of ' || queue_name);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_finish_with_lists(clock double precision, ids bigint[], workers text[], all_attempts bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], acked_queues text[], results text[], result_ttls bigint[], progresses double precision[], progress_texts text[], queues text[], lists text[], limit_names text[], spacings bigint[], batches bigint[], slacks bigint[], until_permits bigint[]) RETURNS TABLE(number bigint, is_dead boolean, lease_end bigint, is_stopping boolean)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    wait RECORD;
BEGIN
    FOR wait IN SELECT DISTINCT ON (w.queue, w.list) *
        FROM unnest(queues, lists, limit_names, spacings, batches, slacks, until_permits)
            AS w (queue, list, limit_name, spacing, batch, slack, until_permit)
        WHERE w.list IS NOT NULL ORDER BY w.queue, w.list, w.until_permit
    LOOP
        PERFORM _skein_open_list(ROW(wait.queue, wait.list, wait.limit_name, wait.spacing,
            wait.batch, wait.slack, NULL, microsecond), wait.until_permit);
    END LOOP;
    FOR number, is_dead, lease_end, is_stopping IN
        SELECT *
        FROM _skein_finish(clock, ids, workers, all_attempts, actions, seconds, reasons, delays,
            max_delays, randoms, acked_queues, results, result_ttls, progresses, progress_texts)
    LOOP
        IF lists[number] IS NOT NULL THEN
            PERFORM _skein_place_in_list(queues[number], lists[number], ids[number], microsecond);
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored._skein_fire_schedule(clock double precision, schedule_name text, read_version bigint, resume_times bigint[], next_time bigint) RETURNS TABLE(queue text, id bigint, outcome text, headers text)
    LANGUAGE plpgsql
    SET lock_timeout TO '20ms'
    AS $$
DECLARE
    schedule skein_schedules;
    resume_time BIGINT;
BEGIN
    SELECT * INTO schedule FROM skein_schedules s
    WHERE s.name = schedule_name AND s.version = read_version FOR UPDATE;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    queue := schedule.queue;
    headers := schedule.headers;
    FOREACH resume_time IN ARRAY coalesce(resume_times, '{}') LOOP
        EXIT WHEN schedule.runs_left <= 0;
        -- Only a bounded queue pays for a subtransaction.
        IF EXISTS (SELECT FROM skein_capacities c WHERE c.queue = schedule.queue) THEN
            SELECT * INTO id, outcome FROM _skein_enqueue_if_room(clock, schedule);
        ELSE
            SELECT * INTO id, outcome FROM _skein_enqueue_scheduled(clock, schedule.name);
        END IF;
        CONTINUE WHEN outcome = 'skipped';
        RETURN NEXT;
        IF outcome = 'waiting' THEN
            next_time := resume_time;
            EXIT;
        ELSIF outcome <> 'changed' THEN
            schedule.runs_left := schedule.runs_left - 1;
        END IF;
    END LOOP;
    UPDATE skein_schedules s SET version = DEFAULT, runs_left = schedule.runs_left,
        next_at = CASE WHEN schedule.runs_left <= 0 THEN NULL ELSE next_time END
    WHERE s.name = schedule.name AND s.next_at IS DISTINCT FROM next_time;
EXCEPTION WHEN lock_not_available THEN
    outcome := 'locked';
    RETURN NEXT;
END $$;

CREATE FUNCTION skein_stored._skein_first_due_at(queue_name text, second bigint, after bigint DEFAULT NULL::bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    -- No exact time lies beyond these bounds, which keep the product from overflowing.
    latest CONSTANT BIGINT := least(greatest(second, -4e12), 4e12) * 1000000;
BEGIN
    RETURN (SELECT j.due_at FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
            AND j.due_at > greatest(after, latest - 1000000) AND j.due_at <= latest
        ORDER BY j.due_at LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_first_jobs(queue_name text, ranges skein_stored.skein_ranges, max_jobs bigint) RETURNS TABLE(job_position bigint[], id bigint, attempts bigint, expires_at bigint, limit_key text, is_lapsed boolean, is_suspect boolean)
    LANGUAGE sql STABLE
    AS $$
    SELECT job.* FROM _skein_job_scans(ranges) AS scan CROSS JOIN LATERAL (
        SELECT _skein_ready_position(j), j.id, j.attempts, j.expires_at, j.limit_key,
            j.worker IS NOT NULL, _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker)
        FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_pending()
            AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
        ORDER BY 1 LIMIT max_jobs) AS job
    LIMIT max_jobs
$$;

CREATE FUNCTION skein_stored._skein_first_known_block() RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT f.block FROM skein_forgotten_jobs f ORDER BY f.block LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_first_request(queue_name text, key_name text, job_id bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN coalesce(
        (SELECT k.requested_at FROM skein_job_keys k
        WHERE k.queue = queue_name AND k.key = key_name AND k.id = job_id),
        (SELECT j.created_at * 1000000 FROM skein_jobs j WHERE j.id = job_id));
END $$;

CREATE FUNCTION skein_stored._skein_first_state(due_at bigint, now bigint, limit_key text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN due_at > now THEN _skein_scheduled()
        WHEN limit_key IS NOT NULL THEN _skein_held()
        ELSE _skein_pending() END
$$;

CREATE FUNCTION skein_stored._skein_first_to_drop(queue_name text, of_letters boolean) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET enable_sort TO 'off'
    AS $$
DECLARE
    first CONSTANT BIGINT[] := (
        SELECT min(CASE WHEN of_letters THEN u.first_letter ELSE u.first_job END) FROM skein_usage u
        WHERE u.queue = queue_name
            AND u.transaction_id >= (SELECT * FROM _skein_usage_horizon(queue_name)));
BEGIN
    RETURN (SELECT ARRAY[b.rank, b.id] FROM skein_bounded_jobs b
        WHERE b.queue = queue_name AND b.is_dead = of_letters
            AND (b.rank, b.id + 0) >= (first[1], first[2])
        ORDER BY b.rank, b.id + 0 LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_first_true_time(now bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN now >= _skein_earliest_true_time() THEN _skein_earliest_true_time()
        ELSE _skein_min_bigint() END
$$;

CREATE FUNCTION skein_stored._skein_first_unknown_job(clock double precision, ids bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    absent_id BIGINT;
    job RECORD;
BEGIN
    FOR absent_id IN SELECT * FROM _skein_absent_jobs(ids) ORDER BY 1 LOOP
        job := _skein_find_end(clock, absent_id);
        IF job.outcome = _skein_outcome_unknown()
            OR job.outcome IS NULL AND job.queue IS NULL
                AND _skein_is_locked_alone(_skein_new_job_lock(absent_id, false))
        THEN
            RETURN absent_id;
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_flag_option(options jsonb, name text) RETURNS boolean
    LANGUAGE sql
    AS $$ SELECT _skein_option(options, name, 'boolean')::boolean IS TRUE $$;

CREATE FUNCTION skein_stored._skein_forget_counted_jobs(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    WITH jobs AS (DELETE FROM skein_bounded_jobs b WHERE b.queue = queue_name RETURNING b.*)
    INSERT INTO skein_usage (queue, jobs, bytes, dead_letters, dropped_jobs,
        dropped_dead_letters)
    SELECT queue_name, -total.jobs, -total.bytes, -total.letters, -u.dropped_jobs,
        -u.dropped_dead_letters
    FROM (SELECT count(*) FILTER (WHERE NOT is_dead) AS jobs, coalesce(sum(bytes), 0) AS bytes,
        count(*) FILTER (WHERE is_dead) AS letters FROM jobs) AS total,
        _skein_usage_of(queue_name) AS u;
    PERFORM _skein_add_usage(queue_name);
END $$;

CREATE FUNCTION skein_stored._skein_forget_extensions(lease_fence text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.fence = lease_fence
        FOR UPDATE SKIP LOCKED));
END $$;

CREATE FUNCTION skein_stored._skein_min_bigint() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT (-9223372036854775807 - 1)$$;

CREATE FUNCTION skein_stored._skein_forget_keys(queue_name text, now bigint, first_look_at bigint DEFAULT skein_stored._skein_min_bigint()) RETURNS bigint
    LANGUAGE plpgsql STRICT
    AS $$
DECLARE
    recheck_interval CONSTANT BIGINT := 3600; -- for keys that are still in use
    may_stay_open CONSTANT BOOLEAN := NOT (_skein_can_defer() OR _skein_commits_at_once());
    removed_count BIGINT;
BEGIN
    WITH due AS (
        SELECT k.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.unique_key = k.key AND j.state < _skein_finished()
            OFFSET 0) AS is_used
        FROM skein_job_keys k
        WHERE k.queue COLLATE "C" = queue_name AND k.look_at BETWEEN first_look_at AND now
        ORDER BY k.look_at LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_keys k SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND k.ctid = d.tid
    )
    DELETE FROM skein_job_keys k USING due d WHERE NOT d.is_used AND k.ctid = d.tid;
    GET DIAGNOSTICS removed_count = ROW_COUNT;

    WITH due AS (
        SELECT l.ctid AS tid, EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND j.limit_key = l.key OFFSET 0) AS is_used
        FROM skein_job_limits l
        WHERE l.queue COLLATE "C" = queue_name AND l.look_at BETWEEN first_look_at AND now
            AND _skein_may_lock_key(l.queue, l.key, may_stay_open)
        ORDER BY l.look_at LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED
    ), kept AS (
        UPDATE skein_job_limits l SET look_at = now + recheck_interval FROM due d
        WHERE d.is_used AND l.ctid = d.tid
    )
    DELETE FROM skein_job_limits l USING due d WHERE NOT d.is_used AND l.ctid = d.tid;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored._skein_forget_keys_in_commit() RETURNS trigger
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
    IF has_table_privilege(TG_RELID, 'UPDATE') THEN
        PERFORM _skein_forget_keys(NEW.queue, NEW.swept_at, NEW.keys_due_at)
        WHERE NOT _skein_is_fired_early();
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_forget_old_ends() RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    kept_blocks CONSTANT BIGINT := 10000000 / 64;
BEGIN
    IF NOT _skein_may_create_row('skein_forgotten_jobs', '') THEN
        RETURN;
    END IF;
    INSERT INTO skein_forgotten_jobs SELECT 0, 0 WHERE _skein_first_known_block() IS NULL
    ON CONFLICT DO NOTHING;
    WITH old AS (
        DELETE FROM skein_job_ends WHERE number = ANY (ARRAY(
            SELECT e.number FROM skein_job_ends e WHERE e.number <= (
                SELECT l.number - _skein_kept_ends() FROM skein_job_ends l
                ORDER BY l.number DESC LIMIT 1)
            FOR UPDATE SKIP LOCKED))
        RETURNING id
    )
    INSERT INTO skein_forgotten_jobs AS f
    SELECT id >> 6, bit_or(1::bigint << (id & 63)::int) FROM old
    WHERE id >> 6 >= (SELECT _skein_first_known_block()) GROUP BY 1
    ON CONFLICT (block) DO UPDATE SET bits = f.bits | EXCLUDED.bits;

    DELETE FROM skein_forgotten_jobs WHERE block < (
        SELECT f.block FROM skein_forgotten_jobs f WHERE f.block < (
            SELECT l.block - kept_blocks FROM skein_forgotten_jobs l ORDER BY l.block DESC LIMIT 1)
        ORDER BY f.block DESC LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_forget_workflows(ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    gone_ids CONSTANT BIGINT[] := ARRAY(SELECT unnest(ids) EXCEPT SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.state <> _skein_finished()) IS TRUE);
BEGIN
    IF gone_ids = '{}' THEN
        RETURN;
    END IF;
    WITH steps AS (
        DELETE FROM skein_steps s WHERE s.job_id = ANY (gone_ids)
    ), lineage AS (
        DELETE FROM skein_children c WHERE c.id = ANY (gone_ids)
    ), watches AS (
        DELETE FROM skein_watch_requests r WHERE r.job_id = ANY (gone_ids)
    ), ends AS (
        DELETE FROM skein_dependency_ends e WHERE e.job_id = ANY (gone_ids)
    ), removed AS (
        DELETE FROM skein_dependencies d WHERE d.job_id = ANY (gone_ids) RETURNING d.*
    )
    INSERT INTO skein_review_requests (queue, job_id)
    SELECT DISTINCT d.queue, d.job_id FROM removed d WHERE NOT EXISTS (
        SELECT FROM skein_dependency_ends e
        WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0);
END $$;

CREATE FUNCTION skein_stored._skein_full_sweep_interval() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10$$;

CREATE FUNCTION skein_stored._skein_future_jobs(queue_name text, now bigint, examined bigint) RETURNS TABLE(id bigint, lead bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT job.id, job.began_at - now FROM (
        (SELECT j.id, j.claimed_at AS began_at, j.leased_until AS ends_at FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_processing()
            AND j.leased_until > now + _skein_max_clock_skew()
            AND j.leased_until < _skein_max_bigint()
        ORDER BY j.leased_until DESC LIMIT examined)
        UNION ALL
        (SELECT j.id, coalesce((SELECT max(s.began_at) / 1000000 FROM skein_steps s
            WHERE s.job_id = j.id AND (s.ended_at IS NULL) IS TRUE), j.created_at), j.run_at
        FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_scheduled()
            AND j.run_at > now + _skein_max_clock_skew()
            AND j.run_at < now + 90::bigint * 365 * 86400
        ORDER BY j.run_at DESC LIMIT examined)) AS job
    WHERE job.began_at > now + _skein_max_clock_skew() AND job.began_at <= job.ends_at
$$;

CREATE FUNCTION skein_stored._skein_give_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint, first_request bigint DEFAULT NULL::bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_job_keys k
    SET id = job_id, taken_at = now, ends_at = period_end, requested_at = first_request,
        look_at = greatest(now + _skein_key_lifetime(), period_end),
        -- A redriven job has an old id, and is not inserted yet. A new key skips the search.
        first_id = CASE WHEN k.id = 0 THEN k.first_id ELSE least(job_id, (
            SELECT j.id FROM _skein_jobs_of_unique_key(queue_name, key_name, k.first_id) AS j
            ORDER BY j.unique_key, j.id LIMIT 1)) END
    WHERE k.ctid = (SELECT tid FROM _skein_find_unique_key(queue_name, key_name));
END $$;

CREATE FUNCTION skein_stored._skein_give_relations(relations oid[], owner regrole) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    target RECORD;
BEGIN
    FOR target IN
        SELECT CASE c.relkind WHEN 'c' THEN 'TYPE' ELSE 'TABLE' END AS kind, c.oid::regclass AS name
        FROM pg_class c WHERE c.oid = ANY (relations) ORDER BY c.relkind = 'S'
    LOOP
        EXECUTE format('ALTER %s %s OWNER TO %s', target.kind, target.name, owner);
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_grace_end(lease_end double precision, had_lapsed boolean, now double precision, new_end double precision, step double precision) RETURNS double precision
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN had_lapsed IS NULL THEN new_end
        WHEN lease_end >= now THEN NULL
        WHEN NOT had_lapsed THEN new_end
        WHEN lease_end + step BETWEEN now AND new_end + 1 THEN least(lease_end + step, new_end) END
$$;

CREATE FUNCTION skein_stored._skein_grant_new_objects() RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    creator CONSTANT OID := quote_ident(current_user)::regrole;
    owner CONSTANT REGROLE := (SELECT relowner FROM pg_class WHERE oid = 'skein_parts'::regclass);
    new_objects CONSTANT OID[] := ARRAY(
        SELECT objid FROM pg_depend
        WHERE refclassid = 'pg_namespace'::regclass
            AND refobjid = quote_ident(current_schema())::regnamespace
        EXCEPT SELECT unnest(current_setting('skein.old_objects')::oid[]));
    -- The names and the owner exclude what other sessions have created meanwhile.
    new_functions CONSTANT OID[] := ARRAY(SELECT p.oid FROM pg_proc p
        WHERE p.oid = ANY (new_objects) AND p.proowner = creator AND p.proname ~ '^_?skein_'
            AND p.proname NOT IN ('skein_range', 'skein_ranges'));
    new_relations CONSTANT OID[] := ARRAY(SELECT c.oid FROM pg_class c
        WHERE c.oid = ANY (new_objects
                || ARRAY(SELECT t.typrelid FROM pg_type t WHERE t.oid = ANY (new_objects)))
            AND c.relowner = creator AND c.relname ~ '^skein_|_transport_(groups|messages)');
    model RECORD;
    target RECORD;
BEGIN
    PERFORM _skein_align_function(p.oid) FROM pg_proc p WHERE p.oid = ANY (new_functions);
    PERFORM _skein_give_relations(new_relations, owner)
    WHERE owner <> creator AND pg_has_role(owner, 'USAGE');
    FOR model IN
        SELECT a.privilege_type AS privilege,
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) AS a
        WHERE c.oid = 'skein_parts'::regclass AND a.grantee <> creator
    LOOP
        FOR target IN
            SELECT CASE c.relkind WHEN 'S' THEN 'USAGE' ELSE model.privilege END AS privilege,
                c.oid::regclass::text AS name
            FROM pg_class c
            WHERE c.oid = ANY (new_relations)
                AND (c.relkind IN ('r', 'v') OR c.relkind = 'S' AND model.privilege = 'INSERT')
        LOOP
            EXECUTE format('GRANT %s ON %s TO %s', target.privilege, target.name, model.grantee);
        END LOOP;
    END LOOP;
END $$;

CREATE TABLE skein_stored.skein_job_limits (
    queue text NOT NULL,
    key text NOT NULL,
    slot_count bigint NOT NULL,
    look_at bigint NOT NULL,
    first bigint[] DEFAULT '{-9223372036854775808,-9223372036854775808,0}'::bigint[] NOT NULL,
    reserved_ids int8range,
    max_holders bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_job_limits IS 'Internal: the concurrency keys that are in use.';

CREATE FUNCTION skein_stored._skein_grant_slots(limits skein_stored.skein_job_limits[], arrivals bigint[], now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_jobs CONSTANT BIGINT :=
        _skein_slice_size() + cardinality(limits) - 1 + cardinality(arrivals);
    next RECORD;
    granted_ids BIGINT[];
BEGIN
    SELECT array_agg(id) AS ids, array_agg(queue) AS queues, array_agg(key) AS keys INTO next FROM (
        SELECT job.id, l.queue, l.key FROM unnest(limits) AS l,
            _skein_jobs_of_key(l.queue, l.key, l.first, _skein_held(), 1) AS first_held,
            LATERAL (SELECT CASE
                WHEN (l.slot_count > 2 * _skein_min_reservation() OR l.reserved_ids IS NOT NULL)
                    AND _skein_reserve_slots(l,
                        ARRAY(SELECT held.id FROM _skein_jobs_of_key(l.queue, l.key,
                                first_held.job_position, _skein_held(), max_jobs) AS held
                            -- Otherwise the key is probably full.
                            WHERE first_held.id = ANY (arrivals)))
                THEN max_jobs
                ELSE (SELECT l.slot_count - count(*) + CASE
                        WHEN count(*) > l.slot_count OR EXISTS (SELECT FROM _skein_jobs_of_key(
                            l.queue, l.key, first_held.job_position, _skein_pending(), 1))
                        THEN _skein_hold_displaced(l) ELSE 0 END
                    FROM (VALUES (_skein_pending()), (_skein_processing())) AS s (state),
                        _skein_jobs_of_key(l.queue, l.key, l.first, s.state, NULL) AS holder)
                END AS free OFFSET 0) AS slots,
            _skein_jobs_of_key(l.queue, l.key, first_held.job_position, _skein_held(),
                greatest(slots.free, 0)) AS job
        LIMIT max_jobs) AS with_slots;
    IF next.ids IS NULL THEN
        RETURN;
    END IF;

    granted_ids := _skein_release_in_turn(next.ids, arrivals, now);
    IF granted_ids <> '{}' THEN
        PERFORM _skein_wake_queues('queue ', next.queues);
    END IF;
    IF cardinality(granted_ids) < cardinality(next.ids) THEN
        PERFORM _skein_grant_stand_in(n.queue, n.key, arrivals, now)
        FROM unnest(next.ids, next.queues, next.keys) AS n (id, queue, key)
        WHERE n.id <> ALL (granted_ids);
    END IF;
    IF cardinality(next.ids) = max_jobs THEN
        INSERT INTO skein_slot_requests (queue, key, is_for_claims)
        SELECT l.queue, l.key, true FROM unnest(limits) AS l WHERE l.key IS NOT NULL;
    END IF;
    IF _skein_is_time_to_raise(next.ids[1], cardinality(next.ids),
        cardinality(limits) * _skein_jobs_per_watermark_step())
    THEN
        PERFORM _skein_raise_key_watermark(l) FROM unnest(limits) AS l;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_grant_stand_in(queue_name text, key_name text, arrivals bigint[], now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    stand_in CONSTANT BIGINT := (
        SELECT j.id FROM skein_jobs j
        WHERE j.queue = queue_name AND j.limit_key = key_name AND j.state = _skein_held()
            AND _skein_key_position(j) >= (
                SELECT l.first FROM skein_job_limits l
                WHERE l.queue = queue_name AND l.key = key_name)
        ORDER BY _skein_key_position(j) LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED);
BEGIN
    IF stand_in IS NOT NULL THEN
        PERFORM _skein_release_jobs(ARRAY[stand_in],
            CASE WHEN stand_in <> ALL (arrivals) THEN now END),
            _skein_end_reservation(queue_name, key_name), _skein_wake('queue ' || queue_name);
    ELSE
        INSERT INTO skein_slot_requests (queue, key, is_for_claims)
        VALUES (queue_name, key_name, true);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_group_free() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored._skein_group_in_flight() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored._skein_group_parked() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored._skein_guard_parts() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    IF NOT has_schema_privilege(TG_TABLE_SCHEMA, 'CREATE') THEN
        RAISE insufficient_privilege USING
            MESSAGE = 'only a role that may create objects in its schema can change skein_parts';
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_harel_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean, max_attempts bigint DEFAULT 0, may_take_suspect boolean DEFAULT false) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    min_class CONSTANT INT := least(greatest(min_priority, 0), _skein_top_class());
    chosen BIGINT;
BEGIN
    IF routing_keys IS NULL THEN
        -- First the groups that were never served, then the others.
        FOR first_level IN 0 .. _skein_class_count() BY _skein_class_count() LOOP
            RETURN QUERY
            SELECT f.* FROM generate_series(min_class, _skein_top_class()) AS class
            CROSS JOIN LATERAL (
                SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
                WHERE g.locked_by IS NULL AND g.priority >= 0
                    AND least(g.priority, _skein_top_class()) = class
                    AND g.turn >= starts[first_level + class + 1]
                    AND g.turn <= CASE WHEN first_level = 0 THEN -1 ELSE _skein_max_bigint() END
                    AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
                ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f;
            GET DIAGNOSTICS chosen = ROW_COUNT;
            -- Groups that were served before must still compete with the lapsed ones below.
            IF first_level = 0 AND chosen >= most THEN
                RETURN;
            END IF;
        END LOOP;
    ELSE
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level
        CROSS JOIN unnest(routing_keys) AS k CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key = k
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE level % _skein_class_count() >= min_class;
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key IS NULL
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE or_without_key AND level % _skein_class_count() >= min_class;
    END IF;
    -- A lease lapses here. No index orders these groups by turn, so only those that lapsed first
    -- are sorted: 256 more than are needed, as on SQLite.
    RETURN QUERY
    WITH lapsed AS (
        SELECT g.ctid AS tid, g.turn,
            max_attempts > 0
                AND _skein_harel_is_suspect(g.group_id, g.locked_by, max_attempts) AS is_suspect
        FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment AND g.priority >= min_priority
            AND g.lock_expiry >= starts[_skein_blocked_level() + 1]
            AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                OR or_without_key AND g.routing_key IS NULL)
            AND (max_attempts = 0 OR may_take_suspect
                OR NOT _skein_harel_is_suspect(g.group_id, g.locked_by, max_attempts))
        ORDER BY g.lock_expiry LIMIT most + 256
    ), allowed AS (
        SELECT * FROM lapsed l WHERE NOT l.is_suspect
        UNION ALL
        (SELECT * FROM lapsed l WHERE l.is_suspect ORDER BY l.turn LIMIT 1)
    )
    SELECT f.* FROM (SELECT * FROM allowed l ORDER BY l.turn) AS l CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, g.locked_by <> '__parked__' FROM harel_transport_groups g
        -- Another claim may just have taken it. IS TRUE keeps the planner from the index of leases.
        WHERE g.ctid = l.tid AND (g.locked_by IS NOT NULL AND g.lock_expiry < moment) IS TRUE
            AND NOT _skein_is_extended(g.locked_by, moment)
        FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored._skein_harel_choose_by_message(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN QUERY
    WITH RECURSIVE names (name) AS (
        SELECT min(m.group_id) FROM harel_transport_messages m
        UNION ALL
        SELECT (SELECT min(m.group_id) FROM harel_transport_messages m WHERE m.group_id > n.name)
        FROM names n WHERE n.name IS NOT NULL
    ), candidates AS (
        SELECT g.* FROM (SELECT * FROM names LIMIT _skein_slice_size()) AS n CROSS JOIN LATERAL (
            SELECT g.ctid AS tid, g.turn FROM harel_transport_groups g WHERE g.group_id = n.name
                AND (g.priority >= min_priority
                    AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                        OR or_without_key AND g.routing_key IS NULL)) IS TRUE OFFSET 0) AS g
    )
    SELECT f.* FROM (SELECT * FROM candidates c ORDER BY c.turn) AS c CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
        WHERE g.ctid = c.tid AND (g.locked_by IS NULL) IS TRUE FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored._skein_harel_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[], max_attempts bigint DEFAULT 0, may_take_suspect boolean DEFAULT false) RETURNS TABLE(number bigint, pause double precision, seq bigint, group_id text, event text, lease_end double precision, had_lapsed boolean, headers text, attempts bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
    requested CONSTANT BIGINT := cardinality(tokens);
    claimed BIGINT := 0;
    claimed_now BIGINT;
    tids TID[];
    names TEXT[];
    lapses BOOLEAN[];
    watermark RECORD;
    starts BIGINT[];
    most BIGINT;
    empty_count BIGINT := 0;
    removed_count BIGINT := 0;
    needs_message BOOLEAN := false;
    is_unfinished BOOLEAN := false;
BEGIN
    PERFORM _skein_need_new_numbers();
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    watermark := _skein_read_watermark('transport harel_');
    starts := _skein_harel_starts(watermark.ranges);
    LOOP
        most := requested - claimed + empty_count; -- where one group was empty, there may be many
        IF is_unfinished THEN
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses FROM _skein_harel_choose_by_message(requested - claimed,
                min_priority, routing_keys, or_without_key) AS c;
        ELSE
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses
            FROM (SELECT * FROM _skein_harel_choose(most, min_priority, routing_keys,
                or_without_key, moment, starts, needs_message, max_attempts, may_take_suspect)
                ORDER BY turn LIMIT most) AS c;
        END IF;
        EXIT WHEN names IS NULL;
        PERFORM _skein_harel_follow_clock(moment);

        RETURN QUERY
        WITH heads AS MATERIALIZED (
            SELECT claimed + row_number() OVER () AS number, h.*,
                nextval('skein_harel_turns') AS turn
            FROM (SELECT c.tid, c.group_id, c.had_lapsed, m.*
                FROM unnest(tids, names, lapses) WITH ORDINALITY
                    AS c (tid, group_id, had_lapsed, number)
                CROSS JOIN LATERAL (SELECT m.ctid AS head, m.seq, m.event, m.headers, m.attempts
                    FROM harel_transport_messages m
                    -- With an equality, the planner could take the order from the primary key.
                    WHERE m.group_id BETWEEN c.group_id AND c.group_id
                    ORDER BY m.group_id, m.seq LIMIT 1) AS m
                ORDER BY c.number LIMIT requested - claimed) AS h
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
        may_take_suspect := may_take_suspect AND true <> ALL (lapses);
        EXIT WHEN claimed_now = cardinality(names) OR is_unfinished;
        -- Some groups had no messages. Remove them, and choose again. Those that a publisher has
        -- locked are still in their places afterwards; if there are only such groups, skip them.
        removed_count := removed_count + _skein_harel_remove_empty(tids);
        EXIT WHEN claimed = requested OR cardinality(names) < most;
        empty_count := empty_count + cardinality(names) - claimed_now;
        is_unfinished := empty_count >= _skein_slice_size() AND removed_count > 0;
        needs_message := empty_count >= _skein_slice_size();
    END LOOP;
    -- Every 250 messages or so: often enough for short scans, and seldom enough for few writes.
    IF claimed > 0 AND (watermark.needs_merge
        OR _skein_is_time_to_raise(pg_sequence_last_value('skein_harel_turns'), claimed, 250))
    THEN
        PERFORM _skein_harel_raise_watermark(moment);
    END IF;
    IF claimed < requested THEN
        RETURN QUERY
        SELECT 0::BIGINT,
            CASE WHEN is_unfinished THEN _skein_unfinished_pause()
                ELSE min(g.lock_expiry) - moment + 0.000001 END,
            NULL::BIGINT, NULL, NULL, NULL::DOUBLE PRECISION, NULL::BOOLEAN, NULL, NULL::BIGINT
        FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry BETWEEN moment AND moment + 5;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_harel_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF lease_end > moment AND EXISTS (SELECT FROM harel_transport_groups g
        WHERE g.group_id = name
            AND (g.locked_by = token
                AND (g.lock_expiry > moment OR _skein_is_extended(token, moment))) IS TRUE
            AND NOT EXISTS (SELECT FROM harel_transport_groups l WHERE l.group_id = name
                FOR NO KEY UPDATE SKIP LOCKED))
    THEN
        PERFORM _skein_record_extension(token, lease_end, moment);
        RETURN true;
    END IF;
    UPDATE harel_transport_groups g SET lock_expiry = lease_end, grace_end = NULL
    WHERE g.group_id = name AND (g.locked_by = token) IS TRUE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_forget_extensions(token);
    IF untried_seq IS NOT NULL THEN
        UPDATE harel_transport_messages m SET attempts = m.attempts - 1
        WHERE m.group_id = name AND m.seq = untried_seq AND m.attempts > 0;
    END IF;
    IF lease_end <= moment THEN
        PERFORM _skein_wake('transport harel_');
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_harel_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[]) RETURNS TABLE(number bigint, lease_end double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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
    IF verbs && '{extend,park}' THEN
        PERFORM pg_current_xact_id(); -- for the low watermarks
        PERFORM _skein_harel_follow_clock(moment);
    END IF;
    -- All parks share one token, so only the message can show that it is still the same park.
    IF '__parked__' = ANY (tokens) THEN
        PERFORM FROM harel_transport_groups g WHERE g.group_id = ANY (group_ids)
        ORDER BY g.group_id COLLATE "C" FOR NO KEY UPDATE;
        tokens := ARRAY(
            SELECT CASE WHEN r.token <> '__parked__' OR _skein_harel_places(ARRAY[r.seq]) <> '{}'
                THEN r.token END
            FROM unnest(tokens, seqs) WITH ORDINALITY AS r (token, seq, number) ORDER BY r.number);
    END IF;
    IF 'extend' = ANY (verbs) THEN
        extended := ARRAY(
            SELECT r.number FROM unnest(verbs, group_ids, tokens, lengths, are_untried, seqs)
                WITH ORDINALITY AS r (verb, group_id, token, length, is_untried, seq, number)
            WHERE CASE WHEN r.verb = 'extend' THEN _skein_harel_extend(r.group_id, r.token, moment,
                moment + r.length, CASE WHEN r.is_untried THEN r.seq END) END);
    END IF;

    SELECT array_agg(request.number), array_agg(l.tid),
        array_agg(request.number) FILTER (WHERE request.verb IN ('ack', 'move', 'shelve')),
        array_agg(l.tid) FILTER (WHERE request.verb IN ('ack', 'move', 'shelve')),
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
        WHERE m.ctid = ANY ((SELECT _skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE AND m.attempts > 0;
    END IF;
    IF 'shelve' = ANY (verbs) THEN
        PERFORM _skein_shelve_message(floor(moment)::bigint, letters_of[n], new_events[n],
            new_headers[n], m.attempts, all_errors[n], left('harel_', -1), m.group_id, g.priority,
            g.routing_key, m.event, m.headers)
        FROM unnest(removed) AS n
        CROSS JOIN LATERAL (SELECT *
            FROM harel_transport_messages m
            WHERE m.group_id = group_ids[n] AND m.seq = seqs[n] OFFSET 0) AS m
        CROSS JOIN LATERAL (SELECT * FROM harel_transport_groups g
            WHERE g.group_id = m.group_id OFFSET 0) AS g
        WHERE verbs[n] = 'shelve';
    END IF;
    IF removed IS NOT NULL THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(removed) AS n);
        DELETE FROM harel_transport_messages m
        WHERE m.ctid = ANY ((SELECT _skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE;
        PERFORM _skein_harel_remove_empty(shrunk_groups);
    END IF;

    IF 'park' = ANY (verbs) THEN
        UPDATE harel_transport_groups g
        SET lock_expiry = moment + lengths[n], locked_by = '__parked__'
        FROM unnest(held, held_groups) AS h (n, tid) WHERE g.ctid = h.tid AND verbs[n] = 'park';
    END IF;
    UPDATE harel_transport_groups g SET locked_by = NULL, lock_expiry = moment
    WHERE g.ctid = ANY (freed_groups);
    IF FOUND OR 'park' = ANY (verbs) THEN -- a group with messages is free, or will be
        PERFORM _skein_wake('transport harel_');
    END IF;

    IF 'move' = ANY (verbs) THEN
        PERFORM _skein_harel_publish(moment, array_agg(new_groups[n]), array_agg(new_events[n]),
            array_agg(0::BIGINT), array_agg(new_keys[n]), array_agg(false),
            array_agg(new_headers[n]))
        FROM unnest(removed) AS n WHERE verbs[n] = 'move' HAVING count(*) > 0;
    END IF;
    RETURN QUERY SELECT n, moment + lengths[n] FROM unnest(held || extended) AS n ORDER BY n;
END $$;

CREATE FUNCTION skein_stored._skein_harel_follow_clock(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_lower_watermark('transport harel_',
        _skein_harel_rest_of_level(_skein_blocked_level(), floor(moment)::bigint), true);
END $$;

CREATE FUNCTION skein_stored._skein_harel_has_message(name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = name);
END $$;

CREATE FUNCTION skein_stored._skein_harel_has_removed(names text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM harel_transport_groups g WHERE g.group_id = ANY (names) FOR KEY SHARE;
    RAISE no_data_found;
EXCEPTION
    WHEN no_data_found THEN RETURN false;
    WHEN serialization_failure THEN RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_harel_is_suspect(name text, holder text, max_attempts bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF max_attempts = 0 OR holder = '__parked__' THEN
        RETURN false;
    END IF;
    RETURN ((SELECT m.attempts FROM harel_transport_messages m
        WHERE m.group_id BETWEEN name AND name
        ORDER BY m.group_id, m.seq LIMIT 1) = max_attempts - 1) IS TRUE;
END $$;

CREATE FUNCTION skein_stored._skein_harel_lower_mark() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    max_bigint CONSTANT BIGINT := 9223372036854775807 /* max_bigint */;
    level BIGINT;
    number BIGINT;
    own_table REGCLASS;
BEGIN
    SELECT to_regclass(p.pronamespace::regnamespace || '.harel_transport_groups') INTO own_table
    FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid
    WHERE t.tgrelid = TG_RELID AND t.tgname = TG_NAME AND p.proname = '_skein_harel_lower_mark'
        AND pg_get_userbyid(p.proowner) = current_user; -- an old snapshot may show another function
    IF NOT FOUND THEN -- the transaction's snapshot is older than the installation of this trigger
        RETURN NULL;
    ELSIF coalesce(pg_partition_root(TG_RELID), TG_RELID) IS DISTINCT FROM own_table THEN
        -- A role with EXECUTE has attached this function to a table of its own.
        RAISE insufficient_privilege
            USING MESSAGE = 'this trigger is only for harel_transport_groups';
    END IF;
    level := CASE WHEN NEW.locked_by IS NOT NULL THEN 10 /* blocked_level */
        ELSE least(NEW.priority, 4 /* top_class */)
            + CASE WHEN NEW.turn < 0 THEN 0 ELSE 5 /* class_count */ END END;
    number := CASE WHEN NEW.locked_by IS NULL THEN NEW.turn ELSE floor(NEW.lock_expiry)::bigint END;
    IF NEW.priority >= 0 THEN
        EXECUTE format('INSERT INTO %1$I.skein_watermark_requests (list, generation, range)
            SELECT $1, coalesce($4, m.generation), needed
            FROM %1$I.skein_range($2, $3) AS needed LEFT JOIN (SELECT * FROM %1$I.skein_watermarks
                WHERE list BETWEEN $1 AND $1 ORDER BY list DESC LIMIT 1) AS m ON true
            WHERE $4 IS NOT NULL
                OR NOT (m.ranges @> needed AND coalesce(m.proposed @> needed, true))',
            TG_TABLE_SCHEMA)
        USING 'transport harel_'::text, ARRAY[level, number], ARRAY[level, max_bigint],
            CASE WHEN current_setting('transaction_isolation') <> 'read committed'
                THEN max_bigint END;
    END IF;
    RETURN NULL;
END $_$;

CREATE FUNCTION skein_stored._skein_harel_places(seqs bigint[]) RETURNS tid[]
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $$
BEGIN
    RETURN ARRAY(SELECT m.ctid FROM harel_transport_messages m WHERE m.seq = ANY (seqs)
        ORDER BY m.seq);
END $$;

CREATE FUNCTION skein_stored._skein_harel_publish(clock double precision, group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    has_snapshot CONSTANT BOOLEAN := current_setting('transaction_isolation') <> 'read committed';
    removed TEXT[] := '{}'; -- groups that only an old snapshot still shows
    has_all_groups BOOLEAN := false;
BEGIN
    PERFORM pg_current_xact_id(); -- the low watermarks need this before any turn is taken
    PERFORM _skein_need_new_numbers();
    IF has_snapshot AND _skein_harel_has_removed(group_ids) THEN
        removed := ARRAY(SELECT name FROM unnest(group_ids) AS name
            WHERE _skein_harel_has_removed(ARRAY[name]));
    END IF;
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_harel_turns')
                - CASE WHEN request.is_last THEN 0 ELSE _skein_new_turn_offset() END AS turn
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS number) AS message
                ORDER BY group_id COLLATE "C", number) AS first_message
                ORDER BY number OFFSET 0) AS request
            WHERE CASE WHEN request.group_id = ANY (removed) THEN true
                ELSE NOT EXISTS (SELECT FROM harel_transport_groups g
                    WHERE g.group_id = request.group_id
                    OFFSET 0 FOR KEY SHARE) END
        ), created AS (
            INSERT INTO harel_transport_groups (group_id, priority, routing_key, turn)
            SELECT m.group_id, m.priority, m.routing_key, m.turn FROM missing m
            ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
        EXIT WHEN has_snapshot; -- a conflict was with its own row; any other one is an error
    END LOOP;

    clock := _skein_instant(clock);
    INSERT INTO harel_transport_messages (group_id, event, headers, published_at)
    SELECT unnest(group_ids), unnest(events), unnest(all_headers), clock;
    PERFORM _skein_wake('transport harel_');
END $$;

CREATE FUNCTION skein_stored._skein_harel_raise_watermark(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        _skein_lock_watermark('transport harel_', 'harel_transport_groups');
    last_turn CONSTANT BIGINT := coalesce(pg_sequence_last_value('skein_harel_turns'), 0);
    starts BIGINT[];
    seen skein_ranges := '{}';
    highest BIGINT;
    lowest BIGINT;
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    END IF;
    starts := _skein_harel_starts(watermark.ranges);
    FOR level IN 0 .. _skein_blocked_level() LOOP
        IF level = _skein_blocked_level() THEN
            highest := floor(moment);
            SELECT floor(g.lock_expiry) INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= starts[level + 1]
                AND g.lock_expiry < highest
            ORDER BY g.lock_expiry LIMIT 1;
        ELSE
            highest := last_turn - CASE WHEN level < _skein_class_count()
                THEN _skein_new_turn_offset() ELSE _skein_turn_lag() END;
            SELECT g.turn INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn BETWEEN starts[level + 1] AND highest
            ORDER BY g.turn LIMIT 1;
        END IF;
        seen := seen + skein_ranges(_skein_harel_rest_of_level(level, coalesce(lowest, highest)));
    END LOOP;
    PERFORM _skein_raise_watermark(watermark, seen);
END $$;

CREATE FUNCTION skein_stored._skein_harel_remove_empty(tids tid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_count BIGINT := 0;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN 0;
    END IF;
    tids := ARRAY(SELECT g.ctid FROM harel_transport_groups g WHERE g.ctid = ANY (tids)
        AND NOT EXISTS (SELECT FROM harel_transport_messages m
            WHERE m.group_id = g.group_id OFFSET 0)
        FOR UPDATE SKIP LOCKED);
    IF tids <> '{}' THEN
        DELETE FROM harel_transport_groups g WHERE g.ctid = ANY (tids) AND NOT EXISTS (
            SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id OFFSET 0);
        GET DIAGNOSTICS removed_count = ROW_COUNT;
    END IF;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored._skein_harel_renew_lapsed(clock double precision, look_back double precision, length double precision, step double precision) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    new_end CONSTANT DOUBLE PRECISION := now + length;
    lease RECORD;
BEGIN
    IF NOT has_table_privilege('harel_transport_groups', 'UPDATE') THEN
        RETURN new_end;
    END IF;
    FOR lease IN SELECT g.group_id, grace.ends_at
        FROM harel_transport_groups g, _skein_grace_end(g.lock_expiry,
            CASE WHEN g.grace_end = g.lock_expiry
                AND NOT _skein_is_extended(g.locked_by, g.grace_end) THEN g.lapsed_before_grace END,
            now, new_end, step) AS grace (ends_at)
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= now - look_back
            AND g.lock_expiry < new_end AND g.locked_by <> '__parked__'
            AND grace.ends_at IS NOT NULL
        FOR NO KEY UPDATE OF g SKIP LOCKED
    LOOP
        UPDATE harel_transport_groups g SET lock_expiry = lease.ends_at, grace_end = lease.ends_at,
            lapsed_before_grace = g.lock_expiry < now
        WHERE g.group_id = lease.group_id;
    END LOOP;
    IF FOUND THEN
        PERFORM _skein_harel_follow_clock(now);
    END IF;
    RETURN new_end;
END $$;

CREATE FUNCTION skein_stored._skein_harel_rest_of_level(level bigint, number bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[level, number], ARRAY[level, _skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored._skein_harel_starts(ranges skein_stored.skein_ranges) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT (lower(ranges * skein_ranges(_skein_harel_rest_of_level(level,
            CASE WHEN level = _skein_blocked_level() THEN _skein_min_bigint()
                WHEN level < _skein_class_count() THEN -_skein_new_turn_offset() ELSE 0 END))))[2]
        FROM generate_series(0, _skein_blocked_level()) AS level);
END $$;

CREATE FUNCTION skein_stored._skein_harel_take_turn() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    NEW.turn := nextval(format('%I.skein_harel_turns', TG_TABLE_SCHEMA));
    RETURN NEW;
END $$;

CREATE FUNCTION skein_stored._skein_has_expired(expires_at bigint, now bigint) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT (expires_at <= now AND expires_at >= _skein_first_true_time(now)) IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_has_open_writer(its_table regclass, version xid) RETURNS boolean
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

CREATE FUNCTION skein_stored._skein_has_timed_jobs(queue_name text, since bigint, now bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN coalesce(
        (SELECT j.run_at FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_scheduled()
            AND j.run_at > since AND j.run_at <= now ORDER BY 1 LIMIT 1),
        (SELECT j.expires_at FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state < _skein_finished()
            AND j.expires_at BETWEEN greatest(since + 1, _skein_first_true_time(now)) AND now
            ORDER BY 1 LIMIT 1),
        (SELECT j.leased_until FROM skein_jobs j
            WHERE j.queue = queue_name AND j.state = _skein_processing()
            AND j.leased_until > since AND j.leased_until < now ORDER BY 1 LIMIT 1)) IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_held() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored._skein_hold_displaced(stored skein_stored.skein_job_limits) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN _skein_take_slots_back(ARRAY(
        SELECT job.id
        FROM (VALUES (_skein_pending(), NULL), (_skein_processing(), NULL),
            (_skein_held(), stored.slot_count))
            AS s (state, max_jobs),
            _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, s.max_jobs) AS job
        ORDER BY job.worker IS NULL, job.job_position OFFSET stored.slot_count));
END $$;

CREATE FUNCTION skein_stored._skein_hold_for_jobs(dependent_id bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT _skein_must_wait(dependent_id) THEN
        RETURN false;
    END IF;
    WITH held AS (
        UPDATE skein_jobs j SET state = _skein_waiting(), hold_reason = 'other_jobs',
            hold_subject = NULL, hold_place = NULL, hold_attempt = NULL
        WHERE j.id = dependent_id RETURNING j.queue
    )
    INSERT INTO skein_review_requests (queue, job_id) SELECT h.queue, dependent_id FROM held h;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_hold_new_jobs(clock double precision, ids bigint[], even_if_faileds boolean[], after_numbers bigint[], after_ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    AS $$
DECLARE
    job RECORD;
    queue_name TEXT;
BEGIN
    FOR job IN SELECT ids[a.number] AS id, even_if_faileds[a.number] IS NOT TRUE AS is_required,
            array_agg(a.id) AS dependency_ids
        FROM unnest(after_numbers, after_ids) AS a (number, id) GROUP BY a.number
    LOOP
        CONTINUE WHEN job.id IS NULL;
        UPDATE skein_jobs j SET is_in_workflow = true WHERE j.id = job.id RETURNING j.queue
        INTO queue_name;
        PERFORM _skein_add_dependencies(clock,
            ROW(job.id, NULL, queue_name, false, true, true, job.is_required), job.dependency_ids);
        PERFORM _skein_hold_for_jobs(job.id);
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_hold_overtaken(queue_name text, clock double precision DEFAULT NULL::double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    ids_over_limit CONSTANT BIGINT[] := ARRAY(
        SELECT unnest(lapsed.ids) FROM (
            SELECT array_agg(j.id) AS ids FROM _skein_lapsed_jobs(queue_name) AS j
            -- This form rules out the index of keys.
            WHERE num_nonnulls(j.limit_key) = 1 GROUP BY j.limit_key || ''
            HAVING count(*) > _skein_key_places(queue_name, j.limit_key || '')) AS lapsed);
    ids BIGINT[];
    keys TEXT[];
BEGIN
    WITH overtaken AS (
        UPDATE skein_jobs j
        SET state = _skein_held(), worker = NULL, leased_until = NULL, claimed_at = NULL,
            lapses = j.lapses + 1
        WHERE j.id = ANY (ARRAY(
            SELECT lapsed.id FROM skein_jobs lapsed
            WHERE lapsed.queue = queue_name AND num_nonnulls(lapsed.limit_key) = 1
                AND (lapsed.state = _skein_pending() AND lapsed.worker IS NOT NULL) IS TRUE
                AND (lapsed.id = ANY (ids_over_limit)
                    OR _skein_key_position(lapsed) > (
                        SELECT _skein_key_position(held) FROM skein_jobs held
                        WHERE held.queue = queue_name AND held.limit_key = lapsed.limit_key
                            AND held.state = _skein_held()
                        ORDER BY _skein_key_position(held) LIMIT 1))
            FOR UPDATE SKIP LOCKED))
        RETURNING j.id, j.limit_key
    )
    SELECT array_agg(o.id), array_agg(o.limit_key) INTO ids, keys FROM overtaken o;
    IF keys IS NOT NULL THEN
        PERFORM _skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys, ids,
            instant => clock);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_hold_surplus(queue_name text, key_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    first CONSTANT BIGINT[] :=
        (SELECT l.first FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name);
BEGIN
    IF _skein_take_slots_back(ARRAY(
        SELECT job.id
        FROM _skein_jobs_of_key(queue_name, key_name, first, _skein_pending(), NULL) AS job
        ORDER BY job.worker IS NULL, job.job_position
        OFFSET greatest(_skein_key_places(queue_name, key_name), 0))) > 0
    THEN
        INSERT INTO skein_slot_requests (queue, key, is_for_claims)
        VALUES (queue_name, key_name, true);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_ids_to_check(queue_name text) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET enable_sort TO 'off'
    AS $$
DECLARE
    sample_size CONSTANT INTEGER := 200;
BEGIN
    RETURN ARRAY(
        WITH counted AS NOT MATERIALIZED (
            SELECT * FROM skein_bounded_jobs b WHERE b.queue = queue_name
        ), held AS NOT MATERIALIZED (
            SELECT * FROM skein_jobs j
            WHERE j.queue = queue_name AND (j.state IN (_skein_held(), _skein_waiting())) IS TRUE
        )
        SELECT job.id FROM (VALUES (false), (true)) AS part (is_dead), LATERAL (
            (SELECT id FROM counted WHERE is_dead = part.is_dead
                ORDER BY rank, id + 0 LIMIT sample_size)
            UNION ALL
            (SELECT id FROM counted WHERE is_dead = part.is_dead
                ORDER BY rank DESC, id + 0 DESC LIMIT sample_size)) AS job
        UNION ALL
        SELECT CASE WHEN _skein_is_held_for_jobs(job.state, job.hold_reason)
            THEN _skein_live_dependency(job.id, job.hold_place) ELSE job.id END
        FROM ((SELECT * FROM held ORDER BY id + 0 LIMIT sample_size)
            UNION ALL (SELECT * FROM held ORDER BY id + 0 DESC LIMIT sample_size)) AS job);
END $$;

CREATE FUNCTION skein_stored._skein_ids_to_repair(after_id bigint) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN ARRAY(
        (SELECT id FROM skein_jobs WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT id FROM skein_bounded_jobs
            WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT id FROM skein_children
            WHERE id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT job_id FROM skein_steps
            WHERE job_id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT job_id FROM skein_dependencies
            WHERE job_id > after_id ORDER BY 1 LIMIT _skein_slice_size())
        UNION (SELECT DISTINCT dependency_id + 0 FROM skein_dependencies
            WHERE dependency_id + 0 > after_id ORDER BY 1 LIMIT _skein_slice_size())
        ORDER BY 1 LIMIT _skein_slice_size());
END $$;

CREATE FUNCTION skein_stored._skein_instant(given double precision) RETURNS double precision
    LANGUAGE sql
    AS $$
    SELECT coalesce(given, date_part('epoch', clock_timestamp()))
$$;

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
    last_error text,
    lapses bigint DEFAULT 0 NOT NULL,
    released_at bigint,
    release_number bigint,
    origin_transport text,
    origin_group text,
    origin_priority bigint,
    origin_routing_key text,
    origin_payload text,
    origin_headers text,
    due_at bigint,
    hold_reason text,
    hold_subject text,
    hold_place bigint,
    hold_attempt bigint,
    is_in_workflow boolean DEFAULT false NOT NULL,
    has_begun boolean DEFAULT false NOT NULL,
    grace_end bigint,
    lapsed_before_grace boolean,
    claimed_in bigint DEFAULT 0 NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_jobs IS 'Internal: live jobs, finished jobs and dead letters. Change them only through skein.';

CREATE FUNCTION skein_stored._skein_is_droppable(job skein_stored.skein_jobs, now bigint) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT (job.state < _skein_finished() AND NOT job.has_begun
        AND (job.state <> _skein_processing()
            OR NOT _skein_is_leased(job.id, job.attempts, job.leased_until, now))) IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_is_extended(lease_fence text, now double precision) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_lease_extensions e
        WHERE e.fence = lease_fence AND e.leased_until >= now);
END $$;

CREATE FUNCTION skein_stored._skein_is_fired_early() RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT (current_query() ~* E'set\\s+constraints') IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_is_held_for_jobs(state smallint, hold_reason text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT (state = _skein_waiting() AND hold_reason = 'other_jobs') IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_is_in_period(taken_at bigint, ends_at bigint, now bigint) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT ends_at > now AND (taken_at > now + _skein_max_clock_skew()) IS NOT TRUE
$$;

CREATE FUNCTION skein_stored._skein_is_in_wait(job_id bigint, instant double precision) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
    PERFORM FROM skein_jobs j WHERE j.id = job_id AND j.has_begun;
    IF FOUND THEN
        PERFORM FROM _skein_job_states(instant) AS s WHERE s.id = job_id AND s.state = 'suspended';
    END IF;
    RETURN FOUND;
END $$;

CREATE FUNCTION skein_stored._skein_is_key_stalled(queue_name text, key_name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN NOT EXISTS (SELECT FROM skein_job_limits l
            WHERE l.queue = queue_name AND l.key = key_name AND EXISTS (
                SELECT FROM (VALUES (_skein_pending()), (_skein_processing())) AS s (state),
                    _skein_jobs_of_key(l.queue, l.key, l.first, s.state, 1)))
        AND (SELECT count(*) < _skein_slice_size() AND bool_or(request.key = key_name) IS NOT TRUE
            FROM (SELECT r.key FROM skein_slot_requests r
                WHERE r.queue = queue_name AND r.is_for_claims
                LIMIT _skein_slice_size()) AS request);
END $$;

CREATE FUNCTION skein_stored._skein_is_leased(id bigint, attempt bigint, leased_until bigint, now bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT _skein_shows_lease(id, attempt, leased_until, now)
        OR current_setting('transaction_isolation') IN ('repeatable read', 'serializable')
$$;

CREATE FUNCTION skein_stored._skein_is_lock_taken(key bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN CASE WHEN pg_try_advisory_lock(key) THEN NOT pg_advisory_unlock(key) ELSE true END;
END $$;

CREATE FUNCTION skein_stored._skein_is_locked_alone(key bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN CASE WHEN pg_try_advisory_lock_shared(key) THEN NOT pg_advisory_unlock_shared(key)
        ELSE true END;
END $$;

CREATE FUNCTION skein_stored._skein_is_own_role() RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT pg_has_role(coalesce(nullif(current_setting('role'), 'none')::name, session_user),
        current_user, 'USAGE')
$$;

CREATE FUNCTION skein_stored._skein_is_passed_over(job_id bigint, now bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    -- A join might begin with the job, which has a version for each change in this transaction.
    RETURN EXISTS (SELECT FROM skein_passed_jobs p
        WHERE p.id = job_id AND (p.passed_at > now - 2 * _skein_poll_interval()) IS TRUE
            AND EXISTS (SELECT FROM skein_jobs j
                WHERE j.id = job_id
                    AND (j.state = _skein_pending() AND j.attempts = p.attempts) IS TRUE
                OFFSET 0));
END $$;

CREATE FUNCTION skein_stored._skein_is_plain(job skein_stored.skein_jobs) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT job.limit_key IS NULL AND NOT job.is_in_workflow AND job.lapses = 0
        AND (job.worker IS NULL OR job.state = _skein_processing())
$$;

CREATE FUNCTION skein_stored._skein_is_still_leased(id bigint, attempt bigint, leased_until bigint, now bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN _skein_is_leased(id, attempt, leased_until, now);
END $$;

CREATE FUNCTION skein_stored._skein_is_suspect(attempts bigint, max_attempts bigint, lapses bigint, worker text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT (lapses > 0 OR worker IS NOT NULL) AND attempts + 1 >= max_attempts
$$;

CREATE FUNCTION skein_stored._skein_is_time_to_raise(number bigint, claimed bigint, period bigint) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT abs(number % 1009) * 624 % 1009 * period < claimed * 1009
$$;

CREATE FUNCTION skein_stored._skein_is_time_to_raise_jobs(number bigint, ids bigint[]) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT _skein_is_time_to_raise(number, (cardinality(ids) + 3) / 4,
        _skein_jobs_per_watermark_step())
$$;

CREATE FUNCTION skein_stored._skein_job_fence(id bigint, attempt bigint) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT id::text || '/' || attempt::text
$$;

CREATE FUNCTION skein_stored._skein_job_options(options jsonb, OUT priority bigint, OUT max_attempts bigint, OUT lifetime double precision, OUT headers text, OUT unique_key text, OUT is_unique_running boolean, OUT unique_period double precision, OUT on_conflict text, OUT limit_key text, OUT slots bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    replaces_payload CONSTANT BOOLEAN := _skein_flag_option(options, 'unique_replaces_payload');
    moves_due_time CONSTANT BOOLEAN := _skein_flag_option(options, 'unique_moves_due_time');
BEGIN
    PERFORM _skein_require_with(options, 'unique_key', '{unique_holds_while_running,
            unique_period_s, unique_replaces_payload, unique_moves_due_time, unique_max_wait_s}'),
        _skein_require_with(options, 'concurrency_key', '{concurrency_limit}');
    priority := coalesce(_skein_number_option(options, 'priority'), 0);
    max_attempts := coalesce(_skein_number_option(options, 'max_attempts', 1), 10);
    lifetime := _skein_seconds_option(options, 'expires_s');
    headers := _skein_stored_headers(options -> 'headers');
    unique_key := _skein_name_option(options, 'unique_key');
    is_unique_running := _skein_flag_option(options, 'unique_holds_while_running');
    unique_period := _skein_seconds_option(options, 'unique_period_s', 'more than zero');
    on_conflict := CASE WHEN replaces_payload AND moves_due_time THEN 'replace_and_move'
        WHEN replaces_payload THEN 'replace_payload'
        WHEN moves_due_time THEN 'move_due_time' ELSE 'skip' END;
    limit_key := _skein_name_option(options, 'concurrency_key');
    slots := coalesce(_skein_number_option(options, 'concurrency_limit', 1), 1);
END $$;

CREATE FUNCTION skein_stored._skein_job_position(priority bigint, run_at bigint, id bigint) RETURNS bigint[]
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT ARRAY[~priority, run_at, id]
$$;

CREATE FUNCTION skein_stored._skein_job_scans(ranges skein_stored.skein_ranges) RETURNS TABLE(low bigint[], high bigint[])
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT coalesce(lower(r), '{}'), coalesce(upper(r), '{NULL}')
    FROM (SELECT unnest(ranges) AS r) AS parts
$$;

CREATE FUNCTION skein_stored._skein_job_states(clock double precision) RETURNS TABLE(id bigint, queue text, run_at bigint, state text, is_timed boolean)
    LANGUAGE sql STABLE
    AS $$
    SELECT j.id, j.queue, j.run_at, CASE
        WHEN j.state = _skein_dead() THEN 'dead'
        WHEN j.state = _skein_finished() THEN 'finished'
        WHEN j.state = _skein_processing() OR j.state = _skein_pending() AND j.worker IS NOT NULL
            THEN 'processing'
        WHEN _skein_may_be_suspended(j) IS TRUE AND facts.is_later IS NOT FALSE
            AND (SELECT s.shown FROM skein_shown_jobs s WHERE s.id = j.id)
                = _skein_shown_suspended()
            THEN 'suspended'
        WHEN j.state IN (_skein_held(), _skein_waiting()) OR facts.is_paused THEN 'held'
        WHEN facts.is_later THEN 'scheduled'
        ELSE 'pending' END,
        facts.is_later AND NOT facts.is_paused
    FROM skein_jobs j, LATERAL (SELECT
        _skein_falls_due_at(j.state, j.run_at, j.due_at) > (SELECT _skein_exact_now(clock)),
        j.queue IN (SELECT p.queue FROM skein_paused_queues p)) AS facts (is_later, is_paused)
$$;

CREATE FUNCTION skein_stored._skein_jobs_of_key(queue_name text, key_name text, first bigint[], job_state integer, max_jobs bigint) RETURNS TABLE(id bigint, worker text, job_position bigint[])
    LANGUAGE sql STABLE
    AS $$
    SELECT j.id, j.worker, _skein_key_position(j) FROM skein_jobs j
    WHERE j.queue = queue_name AND j.limit_key = key_name AND j.state = (SELECT job_state)
        AND _skein_key_position(j) >= first
    ORDER BY _skein_key_position(j) LIMIT max_jobs
$$;

CREATE FUNCTION skein_stored._skein_jobs_of_list(queue_name text, list_name text) RETURNS TABLE(id bigint, place bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT j.id, j.hold_place FROM skein_jobs j
    WHERE j.queue COLLATE "C" = queue_name AND j.state = _skein_waiting()
        AND j.hold_reason = 'rate_limit' AND j.hold_subject = list_name
$$;

CREATE FUNCTION skein_stored._skein_jobs_of_unique_key(queue_name text, key_name text, first_id bigint) RETURNS SETOF skein_stored.skein_jobs
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM skein_jobs j WHERE j.queue = queue_name AND j.state < _skein_finished()
        AND (j.unique_key, j.id) >= (key_name, first_id) AND j.unique_key <= key_name
$$;

CREATE FUNCTION skein_stored._skein_jobs_per_watermark_step() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 50$$;

CREATE FUNCTION skein_stored._skein_kept_ends() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10000$$;

CREATE FUNCTION skein_stored._skein_kept_errors() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 10$$;

CREATE FUNCTION skein_stored._skein_kept_key_lock(queue_name text, key_name text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT hashtextextended(queue_name, 'skein_job_limits'::regclass::oid::bigint)
        # (hashtext(key_name) & 255)
$$;

CREATE FUNCTION skein_stored._skein_key_has_room(queue_name text, key_name text, taken bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (_skein_key_places(queue_name, key_name) <= taken
        + (SELECT count(*) FROM _skein_lapsed_jobs(queue_name) AS j
            WHERE (j.limit_key = key_name) IS TRUE))
        IS NOT TRUE;
END $$;

CREATE FUNCTION skein_stored._skein_key_holder(queue_name text, key_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    key_row skein_job_keys;
    holder_id BIGINT;
    locked_id BIGINT;
    is_processing BOOLEAN;
BEGIN
    LOOP
        SELECT * INTO key_row FROM skein_job_keys k
        WHERE k.queue = queue_name AND k.key BETWEEN key_name AND key_name
        ORDER BY k.key DESC LIMIT 1 FOR NO KEY UPDATE; -- as in newest_rows.sql
        EXIT WHEN FOUND;
        PERFORM _skein_lock_keys(now, ARRAY[queue_name], ARRAY[key_name]);
    END LOOP;
    IF _skein_is_in_period(key_row.taken_at, key_row.ends_at, now) THEN
        PERFORM _skein_lock_unclaimed_job(key_row.id)
        WHERE NOT _skein_is_passed_over(key_row.id, now);
        RETURN key_row.id;
    END IF;
    LOOP -- search again after the lock, since a claim may come between the two
        SELECT j.id,
            j.state = _skein_processing() OR j.has_begun OR _skein_is_passed_over(j.id, now)
        INTO holder_id, is_processing
        FROM _skein_jobs_of_unique_key(queue_name, key_name, key_row.first_id) AS j
        WHERE (j.state <> _skein_processing() AND j.worker IS NULL AND j.attempts < j.max_attempts
                    AND NOT _skein_has_expired(j.expires_at, now)
                    AND NOT j.has_begun AND NOT _skein_is_passed_over(j.id, now)
                OR j.is_unique_running AND (j.state = _skein_processing()
                        AND _skein_is_leased(j.id, j.attempts, j.leased_until, now)
                    OR j.attempts < j.max_attempts
                        AND NOT _skein_has_expired(j.expires_at, now)))
            AND CASE WHEN _skein_is_held_for_jobs(j.state, j.hold_reason)
                THEN _skein_dependency_error(j.id) IS NULL ELSE true END
        ORDER BY j.id <> key_row.id, j.id LIMIT 1;
        IF holder_id IS NULL OR is_processing OR holder_id = locked_id THEN
            RETURN holder_id;
        END IF;
        locked_id := CASE WHEN _skein_lock_unclaimed_job(holder_id) THEN holder_id END;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_key_lifetime() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 60$$;

CREATE FUNCTION skein_stored._skein_key_outlasts_claim(queue_name text, key_name text, job_id bigint, now bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_jobs j WHERE j.id = job_id AND j.is_unique_running)
        OR EXISTS (SELECT FROM skein_job_keys k
            WHERE k.queue = queue_name AND k.key = key_name
                AND _skein_is_in_period(k.taken_at, k.ends_at, now));
END $$;

CREATE FUNCTION skein_stored._skein_key_places(queue_name text, key_name text) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT coalesce(
            (SELECT s.concurrency FROM _skein_find_key_settings(queue_name, key_name) AS s),
            (SELECT s.key_concurrency FROM _skein_find_settings(queue_name) AS s),
            l.slot_count)
        - (SELECT count(*)
            FROM _skein_jobs_of_key(l.queue, l.key, l.first, _skein_processing(), NULL))
        FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name);
END $$;

CREATE FUNCTION skein_stored._skein_key_position(job skein_stored.skein_jobs) RETURNS bigint[]
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT ARRAY[~job.priority, job.run_at, job.id]
$$;

CREATE FUNCTION skein_stored._skein_lapsed_jobs(queue_name text) RETURNS TABLE(job_position bigint[], id bigint, attempts bigint, expires_at bigint, limit_key text, is_lapsed boolean, is_suspect boolean)
    LANGUAGE sql STABLE
    AS $$
    SELECT _skein_ready_position(j), j.id, j.attempts, j.expires_at, j.limit_key, true,
        _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker)
    FROM skein_jobs j
    WHERE j.queue = queue_name AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_last_old_drop() RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT d.id FROM skein_dropped_jobs d
        WHERE d.id < (SELECT l.id - 1000000 FROM skein_dropped_jobs l ORDER BY l.id DESC LIMIT 1)
        ORDER BY d.id DESC LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_last_older_event(its_topic text, since bigint, created_before bigint, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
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

CREATE FUNCTION skein_stored._skein_lease_end(job_id bigint, job_attempt bigint, stored_end bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN greatest(stored_end, (SELECT h.leased_until FROM skein_heartbeats h
        WHERE h.id = job_id AND h.attempt = job_attempt));
END $$;

CREATE FUNCTION skein_stored._skein_lease_option(options jsonb) RETURNS double precision
    LANGUAGE sql
    AS $$
    SELECT coalesce(_skein_seconds_option(options, 'visibility_s', 'zero or more'), 30)
$$;

CREATE FUNCTION skein_stored._skein_limit_wait(instant double precision, first_request bigint, max_wait double precision, INOUT run_at bigint, INOUT due_at bigint) RETURNS record
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
    latest CONSTANT BIGINT :=
        first_request + greatest(_skein_to_microseconds(least(max_wait, 1e12)), 1);
BEGIN
    IF max_wait < 1e12 AND coalesce(due_at > latest, run_at > _skein_to_seconds(latest)) THEN
        SELECT d.run_at, d.due_at INTO run_at, due_at
        FROM _skein_due_time(instant, NULL, latest) AS d;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_live_dependency(dependent_id bigint, highest_id bigint DEFAULT NULL::bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT d.dependency_id FROM skein_dependencies d
        WHERE ~d.job_id = ~dependent_id AND d.is_awaited
            AND ~d.dependency_id >= ~coalesce(highest_id, _skein_max_bigint())
            AND NOT EXISTS (SELECT FROM skein_dependency_ends e
                WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)
        ORDER BY ~d.job_id, ~d.dependency_id LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_lock_among_expired(queue_name text, ranges skein_stored.skein_ranges, now bigint, max_jobs bigint) RETURNS skein_stored.skein_ranges
    LANGUAGE plpgsql
    AS $$
DECLARE
    last_expired CONSTANT BIGINT[] := (
        SELECT _skein_ready_position(j) FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state < _skein_finished() AND j.expires_at <= now
        ORDER BY j.expires_at DESC LIMIT 1);
    candidate RECORD;
    job_position BIGINT[];
    locked skein_ranges := '{}';
BEGIN
    FOR candidate IN SELECT DISTINCT job.job_position, job.id
        FROM (VALUES (ranges), (ranges * skein_ranges(skein_range(last_expired, NULL))))
            AS part (ranges),
            _skein_first_jobs(queue_name, part.ranges, 2 * _skein_sweep_size()) AS job
        WHERE NOT _skein_has_expired(job.expires_at, now)
        ORDER BY job.job_position
    LOOP
        SELECT _skein_ready_position(j) INTO job_position FROM skein_jobs j
        WHERE j.id = candidate.id
            AND (j.state = _skein_pending()
                AND NOT _skein_has_expired(j.expires_at, now)) IS TRUE
        FOR UPDATE SKIP LOCKED;
        CONTINUE WHEN NOT FOUND;
        locked := locked + skein_ranges(skein_range(job_position, job_position, '[]'));
        max_jobs := max_jobs - 1;
        EXIT WHEN max_jobs = 0;
    END LOOP;
    RETURN locked;
END $$;

CREATE FUNCTION skein_stored._skein_lock_candidate(queue_name text, job_id bigint, job_position bigint[], is_lapsed boolean, now bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM skein_jobs j
    WHERE j.id = job_id
        AND (j.state = _skein_pending() AND NOT _skein_has_expired(j.expires_at, now)
            AND _skein_ready_position(j) = job_position
            AND (j.worker IS NOT NULL) = is_lapsed) IS TRUE
    FOR UPDATE SKIP LOCKED;
    IF FOUND THEN
        RETURN true;
    END IF;
    PERFORM _skein_record_passed_jobs(queue_name,
        skein_ranges(skein_range(job_position, job_position, '[]')), job_position, now);
    RETURN false;
END $$;

CREATE FUNCTION skein_stored._skein_lock_for_drop(job_id bigint, now bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    SELECT j.state, j.attempts, j.leased_until INTO job FROM skein_jobs j
    WHERE j.id = job_id AND _skein_is_droppable(j, now)
    FOR UPDATE SKIP LOCKED;
    RETURN FOUND AND (job.state <> _skein_processing()
        OR NOT _skein_is_still_leased(job_id, job.attempts, job.leased_until, now));
END $$;

CREATE FUNCTION skein_stored._skein_lock_for_step(leased_id bigint, job_worker text, attempt bigint) RETURNS text
    LANGUAGE plpgsql
    AS $$
DECLARE
    queue_name TEXT;
BEGIN
    UPDATE skein_jobs j SET is_in_workflow = true
    WHERE j.id = leased_id AND (j.worker = job_worker AND j.attempts = attempt
        AND j.state IN (_skein_pending(), _skein_processing())) IS TRUE
    RETURNING j.queue INTO queue_name;
    RETURN queue_name;
END $$;

CREATE FUNCTION skein_stored._skein_lock_free_usage(queue_name text, start bigint) RETURNS tid[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        RETURN ARRAY(SELECT u.ctid FROM skein_usage u
            WHERE u.queue = queue_name AND u.transaction_id >= start FOR UPDATE SKIP LOCKED);
    ELSIF (SELECT count(*) FROM skein_usage u
        WHERE u.queue = queue_name AND u.transaction_id >= start) < 64
    THEN
        RETURN '{}';
    END IF;
    BEGIN
        RETURN ARRAY(SELECT u.ctid FROM skein_usage u
            WHERE u.queue = queue_name AND u.transaction_id >= start FOR UPDATE SKIP LOCKED);
    EXCEPTION WHEN serialization_failure THEN
        RETURN '{}';
    END;
END $$;

CREATE FUNCTION skein_stored._skein_lock_keys(now bigint, queues text[], keys text[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    new_count BIGINT;
BEGIN
    INSERT INTO skein_job_keys AS k (queue, key, id, look_at)
    SELECT DISTINCT n.queue, n.key, 0, now + _skein_key_lifetime()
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
    requested_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    arrivals bigint[],
    has_new_settings boolean DEFAULT false NOT NULL,
    instant double precision
)
WITH (vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_slot_requests IS 'Internal: concurrency keys whose slots a commit or the next claim must assign.';

CREATE FUNCTION skein_stored._skein_lock_limit(request skein_stored.skein_slot_requests) RETURNS skein_stored.skein_job_limits
    LANGUAGE plpgsql
    AS $$
DECLARE
    stored skein_job_limits;
BEGIN
    LOOP
        SELECT * INTO stored FROM skein_job_limits l
        WHERE l.queue = request.queue AND l.key BETWEEN request.key AND request.key
        ORDER BY l.key DESC LIMIT 1 FOR NO KEY UPDATE; -- as in newest_rows.sql
        EXIT WHEN FOUND OR request.slots IS NULL AND NOT request.has_new_settings;
        PERFORM _skein_announce_new_key(request.queue, request.key);
        INSERT INTO skein_job_limits (queue, key, slot_count, look_at)
        VALUES (request.queue, request.key, coalesce(request.slots, 1),
            coalesce(request.enqueued_at + _skein_key_lifetime(), 0))
        ON CONFLICT DO NOTHING;
    END LOOP;
    RETURN stored;
END $$;

CREATE FUNCTION skein_stored._skein_lock_new_jobs(ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_single_locks CONSTANT BIGINT := 16;
    job_count CONSTANT BIGINT :=
        coalesce(nullif(current_setting('skein.new_jobs', true), '')::bigint, 0) + cardinality(ids);
BEGIN
    IF job_count <= max_single_locks THEN
        PERFORM pg_advisory_xact_lock(_skein_new_job_lock(id, false)),
            set_config('skein.new_jobs', job_count::text, true)
        FROM unnest(ids) AS id;
    ELSE
        PERFORM pg_advisory_xact_lock_shared(_skein_new_job_lock(id, true)) FROM unnest(ids) AS id;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_lock_queue_permits(settings skein_stored.skein_queue_settings, clock double precision, OUT permits bigint, OUT retry_at bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    now BIGINT := _skein_exact_now(clock);
    filling CONSTANT BIGINT := now - (settings.arrival - settings.spacing * settings.burst);
BEGIN
    IF filling BETWEEN 0 AND settings.spacing - 1 THEN
        SELECT 0, now + settings.spacing - filling INTO permits, retry_at;
        RETURN;
    END IF;
    SELECT * INTO settings FROM skein_queue_settings s
    WHERE s.ctid = (SELECT * FROM _skein_find_settings_tid(settings.queue))
    FOR NO KEY UPDATE SKIP LOCKED;
    now := _skein_exact_now(clock);
    IF NOT FOUND THEN
        SELECT 0, now + _skein_locked_pause() INTO permits, retry_at;
        RETURN;
    ELSIF filling < 0 THEN -- the clock has gone back
        UPDATE skein_queue_settings s
        SET arrival = _skein_arrival_after(0, s.arrival, s.spacing, s.burst, now)
        WHERE s.queue = settings.queue;
    END IF;
    SELECT * INTO permits, retry_at
    FROM _skein_bucket(settings.arrival, settings.spacing, settings.burst, now);
END $$;

CREATE FUNCTION skein_stored._skein_lock_unclaimed_job(job_id bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM skein_jobs j
    WHERE j.id = job_id AND NOT j.has_begun
        AND (j.state IN (_skein_pending(), _skein_scheduled(), _skein_held(),
            _skein_waiting())) IS TRUE
    FOR KEY SHARE;
    RETURN FOUND;
END $$;

CREATE TABLE skein_stored.skein_watermarks (
    list text NOT NULL,
    ranges skein_stored.skein_ranges DEFAULT '{(,)}'::skein_stored.skein_ranges NOT NULL,
    proposed skein_stored.skein_ranges,
    is_published boolean DEFAULT false NOT NULL,
    generation bigint DEFAULT 0 NOT NULL,
    previous_generation bigint DEFAULT 0 NOT NULL
);

COMMENT ON TABLE skein_stored.skein_watermarks IS 'Internal: the parts of an index that the claims of each queue and transport scan.';

CREATE FUNCTION skein_stored._skein_lock_watermark(its_list text, its_table regclass) RETURNS skein_stored.skein_watermarks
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
    IF NOT EXISTS (SELECT FROM _skein_find_watermark(its_list)) THEN
        INSERT INTO skein_watermarks (list) SELECT its_list
        WHERE _skein_may_create_row('skein_watermarks', its_list) ON CONFLICT DO NOTHING;
    END IF;
    SELECT * INTO watermark FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(its_list)) FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    SELECT m.xmin, pg_current_snapshot() INTO version, snapshot FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(its_list));
    IF age(version) < age(pg_snapshot_xmax(snapshot)::xid) - 1000 THEN
        -- A row that seems to come from the future is so old that transaction ids have wrapped. One
        -- that this transaction has written is only a little ahead of its snapshot.
        watermark.proposed := NULL;
    END IF;
    can_step := CASE
        WHEN watermark.proposed IS NULL THEN true
        WHEN age(version) <= 0 THEN false -- this transaction may have written it
        WHEN NOT watermark.is_published THEN true
        WHEN age(version) >= age(pg_snapshot_xmin(snapshot)::xid) THEN true -- no older one is open
        -- A long transaction may not be a writer. The check is expensive, so short ones skip it.
        WHEN age(pg_snapshot_xmin(snapshot)::xid) <= 50 THEN false
        ELSE NOT _skein_has_open_writer(its_table, version) END;

    WITH merged AS (
        DELETE FROM skein_watermark_requests WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM skein_watermark_requests r
            WHERE r.list = its_list AND r.generation >= watermark.previous_generation
            LIMIT max_requests))
        RETURNING range
    )
    SELECT coalesce(range_agg(range), '{}'), count(*) INTO requested, request_count FROM merged;
    watermark.ranges := watermark.ranges + requested;
    watermark.proposed := watermark.proposed + requested;
    IF can_step AND request_count < max_requests THEN
        RETURN watermark;
    ELSIF request_count > 0 THEN
        PERFORM _skein_write_watermark(watermark);
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_locked_pause() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$SELECT 250000$$;

CREATE FUNCTION skein_stored._skein_lower_job_watermark() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    PERFORM _skein_lower_watermark('queue ' || NEW.queue,
        _skein_rest_of_priority(NEW.priority, _skein_ready_time(NEW),
            coalesce(NEW.release_number, NEW.id)));
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_lower_watermark(its_list text, needed skein_stored.skein_range, is_permanent boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_current CONSTANT BOOLEAN := current_setting('transaction_isolation') = 'read committed';
    watermark RECORD;
BEGIN
    SELECT * INTO watermark FROM _skein_find_watermark(its_list);
    IF is_current OR is_permanent THEN
        IF NOT FOUND
            OR watermark.ranges @> needed AND coalesce(watermark.proposed @> needed, true)
        THEN
            RETURN;
        END IF;
        IF (SELECT r.ranges @> needed
            FROM _skein_requested_ranges(its_list, watermark.previous_generation) r)
        THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO skein_watermark_requests (list, generation, range)
    VALUES (its_list, CASE WHEN is_current THEN watermark.generation
        WHEN NOT is_permanent AND _skein_new_generation() > watermark.generation
            THEN _skein_new_generation()
        ELSE _skein_max_bigint() END, needed); -- the clock may have been set back
END $$;

CREATE FUNCTION skein_stored._skein_mark_escapes(digits text) RETURNS text
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
    tail TEXT;
    byte INTEGER;
BEGIN
    FOR tail IN SELECT DISTINCT (regexp_matches(digits, 'f48f(b[89ab][89ab].)', 'g'))[1] LOOP
        byte := get_byte(decode(tail, 'hex'), 0) % 4 * 64 + get_byte(decode(tail, 'hex'), 1) % 64;
        digits := replace(digits, 'f48f' || tail, 'x' || lpad(to_hex(byte), 2, '0'));
    END LOOP;
    RETURN digits;
END $$;

CREATE FUNCTION skein_stored._skein_max_bigint() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 9223372036854775807$$;

CREATE FUNCTION skein_stored._skein_max_clock_skew() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 300$$;

CREATE FUNCTION skein_stored._skein_max_doublings() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1000$$;

CREATE FUNCTION skein_stored._skein_max_error_length() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1024$$;

CREATE FUNCTION skein_stored._skein_max_page_bytes() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1048576$$;

CREATE FUNCTION skein_stored._skein_max_ranges() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 32$$;

CREATE FUNCTION skein_stored._skein_may_be_suspended(job skein_stored.skein_jobs) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE job.state WHEN _skein_scheduled() THEN job.has_begun
        WHEN _skein_waiting() THEN job.hold_reason = 'other_jobs' END
$$;

CREATE FUNCTION skein_stored._skein_may_be_uncommitted(job_id bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    -- One test of a block at a time, or each would take the other for a writer.
    PERFORM pg_advisory_xact_lock(_skein_new_job_lock(job_id, true) # 1);
    IF NOT pg_try_advisory_xact_lock_shared(_skein_new_job_lock(job_id, false)) THEN
        RAISE lock_not_available;
    ELSIF NOT pg_try_advisory_xact_lock(_skein_new_job_lock(job_id, true))
        OR current_setting('transaction_isolation') <> 'read committed'
    THEN
        PERFORM set_config('lock_timeout', '1ms', true), _skein_require_visible_end(job_id);
    END IF;
    RAISE no_data_found;
EXCEPTION
    WHEN no_data_found THEN
        RETURN false;
    WHEN lock_not_available OR insufficient_privilege OR read_only_sql_transaction THEN
        RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_may_contain(payload text, part text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT strpos(payload, part) > 0 OR strpos(payload, E'\\') > 0 AND (
        payload LIKE '%' || regexp_replace(left(part, 200), '[^A-Za-z0-9]+', '%', 'g') || '%'
        OR payload ~ E'\\\\u00(3[0-9]|[4-7])')
$$;

CREATE FUNCTION skein_stored._skein_may_create_row(its_table regclass, key text) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT pg_try_advisory_xact_lock(hashtextextended(key, its_table::oid::bigint))
$$;

CREATE FUNCTION skein_stored._skein_may_drop_excess(queue_name text, of_letters boolean) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT pg_try_advisory_xact_lock(
        hashtextextended(queue_name, 'skein_capacities'::regclass::oid::bigint) # of_letters::int)
$$;

CREATE FUNCTION skein_stored._skein_may_lock_key(queue_name text, key_name text, may_stay_open boolean DEFAULT false) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT CASE WHEN may_stay_open THEN _skein_try_keep_key(queue_name, key_name)
        ELSE NOT _skein_is_locked_alone(_skein_kept_key_lock(queue_name, key_name)) END
$$;

CREATE FUNCTION skein_stored._skein_merge_history(part skein_stored.skein_history) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_kinds CONSTANT INTEGER := 50;
    merged_backlog BIGINT;
BEGIN
    INSERT INTO skein_history AS stored SELECT part.*
    WHERE part.kind = '' OR max_kinds > (SELECT count(*) FROM skein_history h
        WHERE (h.scope, h.name, h.width, h.starts_at) = (part.scope, part.name, part.width,
            part.starts_at)
            AND h.kind NOT IN ('', part.kind))
    ON CONFLICT (scope, name, width, starts_at, kind, shard) DO UPDATE
    SET backlog = greatest(stored.backlog, excluded.backlog),
        is_capped = stored.is_capped OR excluded.is_capped,
        counters = stored.counters || coalesce((
            SELECT jsonb_object_agg(key,
                value::numeric + coalesce((stored.counters -> key)::numeric, 0))
            FROM jsonb_each(excluded.counters)), '{}')
    RETURNING stored.backlog INTO merged_backlog;
    RETURN merged_backlog;
END $$;

CREATE FUNCTION skein_stored._skein_merge_slot_requests(requests skein_stored.skein_slot_requests[]) RETURNS skein_stored.skein_slot_requests[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT ROW(NULL, r.queue, r.key,
            (array_agg(r.slots ORDER BY r.slots IS NULL, r.requested_at DESC))[1], min(r.first),
            max(r.enqueued_at + extract(epoch FROM clock_timestamp() - r.requested_at)::bigint),
            NULL, NULL, NULL, array_remove(array_agg(arrival), NULL), bool_or(r.has_new_settings),
            NULL)::skein_slot_requests
        FROM unnest(requests) AS r LEFT JOIN LATERAL unnest(r.arrivals) AS arrival ON true
        GROUP BY r.queue, r.key ORDER BY r.queue, r.key);
END $$;

CREATE FUNCTION skein_stored._skein_microsecond(clock double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT round(coalesce(clock, extract(epoch FROM clock_timestamp())) * 1e6)::bigint
$$;

CREATE FUNCTION skein_stored._skein_min_reservation() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 200$$;

CREATE FUNCTION skein_stored._skein_must_wait(dependent_id bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT _skein_live_dependency(dependent_id) IS NOT NULL
        OR _skein_dependency_error(dependent_id) IS NOT NULL
$$;

CREATE FUNCTION skein_stored._skein_name_option(options jsonb, name text) RETURNS text
    LANGUAGE sql
    AS $$ SELECT _skein_checked_name(name, _skein_option(options, name, 'string')) $$;

CREATE FUNCTION skein_stored._skein_narrow_search(INOUT search skein_stored.skein_search, now bigint, free_places bigint, counts_keys boolean) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    -- While keys are counted, any number of jobs may be refused.
    max_candidates CONSTANT BIGINT :=
        CASE WHEN counts_keys IS NOT NULL THEN search.max_jobs + _skein_sweep_size() END;
    candidates REFCURSOR;
    is_full BOOLEAN := false;
    job RECORD;
    ids BIGINT[] := '{}';
    started_keys TEXT[] := '{}'; -- of the admitted jobs that were not running before
BEGIN
    OPEN candidates FOR
        SELECT * FROM _skein_first_jobs(search.queue, search.ranges, max_candidates);
    search.ranges := '{}';
    WHILE cardinality(ids) < search.max_jobs LOOP
        IF NOT is_full AND cardinality(started_keys) >= free_places THEN
            is_full := true; -- only a job that occupies a place can still be taken
            CLOSE candidates;
            OPEN candidates FOR SELECT * FROM _skein_lapsed_jobs(search.queue) AS j
                ORDER BY j.job_position;
        END IF;
        FETCH candidates INTO job;
        EXIT WHEN NOT FOUND;
        CONTINUE WHEN _skein_has_expired(job.expires_at, now)
            OR search.max_suspects = 0 AND job.is_suspect OR job.id = ANY (ids);
        CONTINUE WHEN counts_keys IS NOT NULL AND job.limit_key IS NOT NULL AND NOT job.is_lapsed
            AND NOT (counts_keys AND _skein_key_has_room(search.queue, job.limit_key,
                cardinality(array_positions(started_keys, job.limit_key))));
        CONTINUE WHEN NOT
            _skein_lock_candidate(search.queue, job.id, job.job_position, job.is_lapsed, now);

        search.ranges :=
            search.ranges + skein_ranges(skein_range(job.job_position, job.job_position, '[]'));
        ids := ids || job.id;
        started_keys := started_keys || CASE WHEN NOT job.is_lapsed THEN ARRAY[job.limit_key] END;
    END LOOP;
    CLOSE candidates;
END $$;

CREATE FUNCTION skein_stored._skein_need_new_numbers() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_home h
        WHERE h.started_at = pg_postmaster_start_time() AND h.table_oid = h.tableoid)
    THEN
        INSERT INTO skein_home (place, table_oid, started_at)
        VALUES (_skein_place(), 'skein_home'::regclass, pg_postmaster_start_time());
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_new_dependencies(dependent_id bigint, ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(SELECT unnest(ids) EXCEPT SELECT d.dependency_id FROM skein_dependencies d
        WHERE d.job_id = dependent_id AND d.dependency_id = ANY (ids));
END $$;

CREATE FUNCTION skein_stored._skein_new_generation() RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint
$$;

CREATE FUNCTION skein_stored._skein_new_job_lock(job_id bigint, is_block boolean) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT hashint8extended(CASE WHEN is_block THEN ~(job_id / 16384) ELSE job_id END,
        'skein_jobs'::regclass::oid::bigint)
$$;

CREATE FUNCTION skein_stored._skein_new_keys_lock(queue_name text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT hashtextextended(queue_name, 'skein_key_settings'::regclass::oid::bigint)
$$;

CREATE FUNCTION skein_stored._skein_new_schedule(name text, queue text, expression text, payload text, options text, OUT added skein_stored.skein_schedules) RETURNS skein_stored.skein_schedules
    LANGUAGE plpgsql
    AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options,
        '{priority, expires_s, max_attempts, ends_at, runs, missed, grace_s, overlap, unique_key,
        unique_holds_while_running, unique_period_s, unique_replaces_payload, unique_moves_due_time,
        concurrency_key, concurrency_limit, headers, match_both_days}');
BEGIN
    SELECT j.priority, j.max_attempts, ceil(j.lifetime), j.headers, j.unique_key,
        j.is_unique_running, ceil(j.unique_period), j.on_conflict, j.limit_key, j.slots
    INTO added.priority, added.max_attempts, added.expires_in, added.headers, added.unique_key,
        added.is_unique_running, added.unique_period, added.on_conflict, added.limit_key,
        added.slot_count
    FROM _skein_job_options(given) AS j;
    SELECT * INTO added.expression, added.next_at
    FROM _skein_read_cron(expression, _skein_now(NULL),
        _skein_flag_option(given, 'match_both_days'));
    added.name := _skein_required_name('name', name);
    added.queue := _skein_required_name('queue', queue);
    added.payload := _skein_checked_payload('payload', _skein_required('payload', payload));
    added.is_enabled := true;
    added.ends_at := floor(_skein_seconds_option(given, 'ends_at'));
    added.runs_left := _skein_number_option(given, 'runs', 1);
    added.missed := _skein_choice_option(given, 'missed', '{all,once,skip}');
    added.grace := coalesce(ceil(_skein_seconds_option(given, 'grace_s', 'zero or more')), 60);
    added.overlap := _skein_choice_option(given, 'overlap', '{allow,skip}');
    IF added.overlap = 'skip' THEN
        PERFORM _skein_refuse_together(given, 'overlap', 'unique_key');
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_new_turn_offset() RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4611686018427387904$$;

CREATE FUNCTION skein_stored._skein_next_change(queue_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    next_change CONSTANT BIGINT := least(
        (SELECT min(run_at) FROM skein_jobs
        WHERE queue = queue_name AND state = _skein_scheduled()
            AND run_at BETWEEN now - _skein_poll_interval() AND now + _skein_poll_interval()
            AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)),
        (SELECT _skein_add(min(leased_until), 1) FROM skein_jobs
        WHERE queue = queue_name AND state = _skein_processing()
            AND leased_until BETWEEN now - _skein_poll_interval() AND now + _skein_poll_interval()
            AND (_skein_lease_end(id, attempts, leased_until) = leased_until) IS TRUE),
        (SELECT _skein_add(min(leased_until), 1) FROM skein_heartbeats
        WHERE queue = queue_name
            AND leased_until BETWEEN now - _skein_poll_interval() AND now + _skein_poll_interval()),
        (SELECT min(expires_at) FROM skein_jobs
        WHERE queue = queue_name AND state < _skein_finished()
            AND expires_at BETWEEN now - _skein_poll_interval() AND now + _skein_poll_interval()));
BEGIN
    RETURN CASE WHEN next_change IS NOT NULL THEN greatest(now + 1, next_change) END;
END $$;

CREATE FUNCTION skein_stored._skein_next_change_at(queue_name text, now bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN least(_skein_next_change(queue_name, _skein_to_seconds(now)) * 1000000,
        (SELECT min(j.due_at) FROM skein_jobs j
        WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
            AND j.due_at > now AND j.due_at <= now + _skein_poll_interval() * 1000000
            AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name)));
END $$;

CREATE FUNCTION skein_stored._skein_next_release(queue_name text, clock double precision) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN (SELECT greatest(l.release_at, _skein_exact_now(clock) + 1000) FROM skein_waiting_lists l
        WHERE l.queue COLLATE "C" = queue_name AND _skein_commits_at_once()
        ORDER BY l.release_at LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_note_new_steps(ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_jobs j SET has_begun = true, expires_at = NULL, lapses = 0,
        uncounted = j.attempts - 1,
        max_attempts = _skein_add(j.max_attempts, j.attempts - 1 - j.uncounted)
    WHERE j.id = ANY (ids) AND (NOT j.has_begun OR j.uncounted < j.attempts - 1);
    IF FOUND THEN
        UPDATE skein_bounded_jobs b SET rank = NULL
        WHERE b.id = ANY (ids) AND (b.rank IS NOT NULL) IS TRUE;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_note_next_claim(pause double precision) RETURNS text
    LANGUAGE sql
    AS $$
    SELECT set_config('skein.next_claim_at',
        (_skein_instant(NULL) + least(pause, _skein_poll_interval()))::text, false)
$$;

CREATE FUNCTION skein_stored._skein_note_removed_events() RETURNS trigger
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

CREATE FUNCTION skein_stored._skein_note_removed_notifications() RETURNS trigger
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

CREATE FUNCTION skein_stored._skein_notify_waiters(sources text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    schema_channel CONSTANT TEXT := _skein_schema_channel();
BEGIN
    PERFORM pg_notify(schema_channel, source),
        pg_notify(_skein_wake_channel(schema_channel, source), '')
    FROM unnest(sources) AS source WHERE schema_channel IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_now(given double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT floor(coalesce(given, date_part('epoch', clock_timestamp())))::bigint
$$;

CREATE FUNCTION skein_stored._skein_number_option(options jsonb, name text, low bigint DEFAULT '-9223372036854775808'::bigint, high bigint DEFAULT '9223372036854775807'::bigint) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT _skein_whole_number(name, _skein_option(options, name, 'number')::numeric, low, high)
$$;

CREATE TABLE skein_stored.skein_waiting_lists (
    queue text NOT NULL,
    name text NOT NULL,
    limit_name text NOT NULL,
    spacing bigint NOT NULL,
    batch bigint NOT NULL,
    slack bigint NOT NULL,
    release_at bigint NOT NULL,
    set_at bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_waiting_lists IS 'Internal: when each waiting list of throttled jobs next releases jobs.';

CREATE FUNCTION skein_stored._skein_open_list(list skein_stored.skein_waiting_lists, until_permit bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM skein_waiting_lists l
    WHERE l.queue = list.queue AND l.name = list.name AND until_permit IS NULL FOR KEY SHARE;
    IF FOUND THEN
        RETURN;
    END IF;
    list.release_at := list.set_at + coalesce(until_permit, 0);
    INSERT INTO skein_waiting_lists VALUES (list.*)
    ON CONFLICT (queue, name) DO UPDATE
    SET limit_name = list.limit_name, spacing = list.spacing, batch = list.batch,
        slack = list.slack, release_at = list.release_at, set_at = list.set_at
    WHERE until_permit IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_option(options jsonb, name text, json_type text) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF jsonb_typeof(options -> name) NOT IN (json_type, 'null') THEN
        PERFORM _skein_refuse(name, (options -> name)::text, 'a JSON ' || json_type);
    END IF;
    RETURN options ->> name;
END $$;

CREATE FUNCTION skein_stored._skein_outcome_after_drops(job_id bigint, outcome text) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
    RETURN CASE WHEN outcome = 'skipped' OR EXISTS (SELECT FROM skein_jobs j WHERE j.id = job_id)
        THEN outcome ELSE 'dropped' END;
END $$;

CREATE FUNCTION skein_stored._skein_outcome_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored._skein_outcome_dropped() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored._skein_outcome_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored._skein_outcome_gone() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored._skein_outcome_unknown() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored._skein_own_growth(queue_name text, INOUT jobs bigint DEFAULT 0, INOUT bytes bigint DEFAULT 0) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    by_queue CONSTANT JSONB := coalesce(nullif(current_setting('skein.growth', true), ''), '{}');
    name CONSTANT TEXT := _skein_settings_lock(queue_name); -- identifies the queue and its schema
BEGIN
    jobs := jobs + coalesce((by_queue -> name -> 0)::bigint, 0);
    bytes := bytes + coalesce((by_queue -> name -> 1)::bigint, 0);
    PERFORM set_config('skein.growth',
        (by_queue || jsonb_build_object(name, ARRAY[jobs, bytes]))::text, true);
END $$;

CREATE FUNCTION skein_stored._skein_parsed_json(argument text, value text) RETURNS jsonb
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    RETURN value::jsonb;
EXCEPTION WHEN data_exception OR statement_too_complex THEN
    PERFORM _skein_refuse(argument, 'this text', 'valid JSON');
END $$;

CREATE FUNCTION skein_stored._skein_pass_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint, first_request bigint DEFAULT NULL::bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_jobs j SET is_unique_running = false
    WHERE j.is_unique_running AND j.state <> _skein_dead() AND j.id = (
        SELECT k.id FROM _skein_find_unique_key(queue_name, key_name) AS k);
    PERFORM _skein_give_key(queue_name, key_name, job_id, period_end, now, first_request);
END $$;

CREATE FUNCTION skein_stored._skein_pass_on_ends(ids bigint[], outcome_if_removed bigint) RETURNS void
    LANGUAGE plpgsql
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    AS $$
DECLARE
    queues TEXT[];
    doomed_queues TEXT[];
BEGIN
    WITH ended AS (
        SELECT job.* FROM _skein_ends_in_rows(ids) AS job WHERE job.outcome IS NOT NULL
        UNION ALL
        SELECT removed_id, outcome_if_removed, NULL, NULL FROM _skein_absent_jobs(ids) AS removed_id
    ), told AS MATERIALIZED (
        SELECT d.job_id, d.queue, e.*, d.is_required
            AND e.outcome <> _skein_outcome_finished() AS is_fatal
        FROM ended e CROSS JOIN LATERAL (
            SELECT * FROM skein_dependencies own WHERE own.dependency_id + 0 = e.id OFFSET 0) AS d
    ), recorded AS (
        INSERT INTO skein_dependency_ends (job_id, dependency_id, outcome, last_error,
            died_at, is_fatal, result)
        SELECT t.job_id, t.id, t.outcome, t.last_error, t.died_at, t.is_fatal,
            _skein_result_of(t.id, t.outcome, NULL)
        FROM told t
        ON CONFLICT DO NOTHING
    ), requested AS (
        INSERT INTO skein_review_requests (queue, job_id)
        SELECT DISTINCT t.queue, t.job_id FROM told t
    )
    SELECT ARRAY(SELECT DISTINCT t.queue FROM told t),
        ARRAY(SELECT DISTINCT t.queue FROM told t WHERE t.is_fatal)
    INTO queues, doomed_queues;
    PERFORM _skein_wake_queues('queue ', queues), _skein_wake_queues('jobs of ', doomed_queues);
    PERFORM _skein_forget_workflows(ids);
END $$;

CREATE FUNCTION skein_stored._skein_pass_on_result(ended_id bigint, new_result text) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
    UPDATE skein_dependency_ends e SET result = new_result
    WHERE e.dependency_id = ended_id AND e.outcome = _skein_outcome_finished()
        AND e.job_id = ANY (ARRAY(
            SELECT d.job_id FROM skein_dependencies d WHERE d.dependency_id + 0 = ended_id));
END $$;

CREATE FUNCTION skein_stored._skein_pause_of_search(search skein_stored.skein_search, clock double precision, began_at bigint) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
DECLARE
    suspect_poll_interval CONSTANT BIGINT := 1000000; -- `suspect_gate::poll_interval`
BEGIN
    IF search.is_unfinished THEN
        RETURN _skein_unfinished_pause();
    ELSIF search.max_suspects = 0 AND search.is_paused IS NOT TRUE THEN
        search.retry_at := least(search.retry_at, (SELECT began_at + suspect_poll_interval
            FROM _skein_ranges_to_scan('queue ' || search.queue) AS watermark,
                _skein_first_jobs(search.queue, watermark.ranges, 1)));
    END IF;
    RETURN (least(search.retry_at, _skein_next_change_at(search.queue, began_at))
        - _skein_exact_now(clock)) / 1e6::float8;
END $$;

CREATE FUNCTION skein_stored._skein_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored._skein_pending_ranges(queue_name text, ranges skein_stored.skein_ranges) RETURNS skein_stored.skein_ranges
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    priorities_left INT := 4;
    first BIGINT[];
    seen skein_ranges := '{}';
BEGIN
    LOOP
        SELECT job.job_position INTO first FROM _skein_first_jobs(queue_name, ranges, 1) AS job;
        EXIT WHEN NOT FOUND;
        priorities_left := priorities_left - 1;
        IF priorities_left = 0 THEN
            RETURN seen + skein_ranges(skein_range(first, NULL));
        END IF;
        seen := seen + skein_ranges(_skein_rest_of_priority(~first[1], first[2], first[3]));
        ranges := ranges * skein_ranges(skein_range(upper(seen), NULL));
    END LOOP;
    RETURN seen;
END $$;

CREATE FUNCTION skein_stored._skein_period_of(seconds double precision) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT CASE WHEN seconds >= 9.2e12 THEN _skein_max_bigint() ELSE ceil(seconds * 1e6)::bigint END
$$;

CREATE FUNCTION skein_stored._skein_place() RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN concat_ws(' ', (SELECT system_identifier FROM pg_control_system()),
        (SELECT oid FROM pg_database WHERE datname = current_database()),
        left(pg_walfile_name(pg_current_wal_lsn()), 8));
EXCEPTION WHEN OTHERS THEN
    RETURN extract(epoch FROM pg_postmaster_start_time())::text;
END $$;

CREATE FUNCTION skein_stored._skein_place_in_list(queue_name text, list_name text, job_id bigint, microsecond bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    last_place CONSTANT BIGINT := (
        SELECT job.place FROM _skein_jobs_of_list(queue_name, list_name) AS job
        WHERE job.place >= microsecond ORDER BY job.place DESC LIMIT 1);
BEGIN
    UPDATE skein_jobs j SET hold_reason = 'rate_limit', hold_subject = list_name,
        hold_attempt = j.attempts,
        hold_place = CASE WHEN j.hold_subject = list_name AND j.hold_attempt + 1 = j.attempts
            THEN j.hold_place ELSE greatest(microsecond, last_place + 1) END
    WHERE j.id = job_id;
END $$;

CREATE FUNCTION skein_stored._skein_place_watermark(queue_name text) RETURNS TABLE(next_transaction bigint, open_transactions bigint[], ids bigint[])
    LANGUAGE sql STABLE
    AS $$
    SELECT m.next_transaction, m.open_transactions, m.ids FROM skein_place_watermarks m
    WHERE m.queue = queue_name AND m.server_started_at = pg_postmaster_start_time()
    ORDER BY m.next_transaction DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_poll_interval() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored._skein_poll_wait(clock double precision, leased_id bigint, job_worker text, attempt bigint, step_number bigint, step_kind text, step_name text, max_wait bigint) RETURNS TABLE(has_ended boolean, value text, time_left bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
    queue_name CONSTANT TEXT := _skein_lock_for_step(leased_id, job_worker, attempt);
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    IF queue_name IS NULL THEN
        RETURN;
    END IF;
    step := _skein_begin_wait(leased_id, step_number, step_kind, step_name, max_wait, now);
    has_ended := step.ended_at IS NOT NULL;
    value := step.value;
    IF NOT has_ended THEN
        value := CASE WHEN step.kind = 'signal' THEN _skein_signal_for(step, now) END;
        has_ended := value IS NOT NULL OR (step.deadline <= now) IS TRUE;
        UPDATE skein_steps s SET ended_at = now, value = _skein_poll_wait.value
        WHERE has_ended AND s.job_id = leased_id AND s.number = step_number;
    END IF;
    time_left := CASE WHEN NOT has_ended THEN step.deadline - now END;
    RETURN NEXT;
END $$;

CREATE FUNCTION skein_stored._skein_postpone_request(request skein_stored.skein_slot_requests) RETURNS skein_stored.skein_job_limits
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_wake('queue ' || request.queue) WHERE NOT EXISTS (
        SELECT FROM skein_slot_requests r WHERE r.queue = request.queue AND r.is_for_claims);
    INSERT INTO skein_slot_requests (queue, key, slots, first, enqueued_at, arrivals,
        has_new_settings, is_for_claims)
    VALUES (request.queue, request.key, request.slots, request.first, request.enqueued_at,
        request.arrivals, request.has_new_settings, true);
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_prefix_option(options jsonb) RETURNS text
    LANGUAGE sql
    AS $$
    SELECT _skein_checked_prefix(coalesce(_skein_option(options, 'prefix', 'string'), 'harel'))
$$;

CREATE FUNCTION skein_stored._skein_prepare_search(INOUT search skein_stored.skein_search, clock double precision, began_at bigint) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_to_seconds(began_at);
    chores RECORD;
    has_more_dead BOOLEAN;
BEGIN
    SELECT * INTO chores FROM _skein_chores(search.queue, now, began_at);
    IF chores.needs_sweep THEN
        search.has_swept := true;
        SELECT * INTO search.dead_ids, search.is_unfinished
        FROM _skein_sweep_slice(search.queue, now);
        SELECT * INTO chores FROM _skein_chores(search.queue, now, began_at); -- it can cause more
    END IF;
    has_more_dead := cardinality(search.dead_ids) >= _skein_slice_size();
    IF chores.has_due_jobs AND _skein_promote_between_sweeps(search.queue, began_at) THEN
        search.is_unfinished := true;
    END IF;
    IF chores.has_waits THEN
        search := _skein_serve_waits(search, clock);
    END IF;
    IF chores.is_paused THEN
        search.is_paused := true;
        search.ranges := '{}';
        RETURN;
    END IF;

    IF chores.has_lists THEN
        search.is_unfinished := _skein_serve_lists(search.queue, clock) OR search.is_unfinished;
        search.retry_at := least(search.retry_at, _skein_next_release(search.queue, clock));
    END IF;
    -- The chores above may have made requests, too.
    IF chores.has_slot_requests OR chores.has_due_jobs OR chores.has_waits THEN
        search := _skein_prepare_slots(search, clock);
    END IF;
    IF chores.has_lapsed_slots THEN
        PERFORM _skein_hold_overtaken(search.queue, clock);
    END IF;

    search.ranges := (_skein_read_watermark('queue ' || search.queue)).ranges;
    IF has_more_dead THEN
        search.ranges :=
            _skein_lock_among_expired(search.queue, search.ranges, now, search.max_jobs);
    END IF;
    IF chores.has_limits THEN
        search := _skein_admit_jobs(search, clock, now);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_prepare_slots(INOUT search skein_stored.skein_search, clock double precision) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    horizon CONSTANT BIGINT := _skein_request_horizon(search.queue);
BEGIN
    IF NOT EXISTS (SELECT FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon)
    THEN
        RETURN;
    END IF;
    PERFORM _skein_hold_surplus(search.queue, request.key) FROM (
        SELECT r.key, r.has_new_settings FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon
        LIMIT _skein_sweep_size()) AS request
    WHERE request.has_new_settings GROUP BY request.key;
    PERFORM _skein_take_slot_requests(search.queue, clock);
    IF EXISTS (SELECT FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon)
    THEN
        search.retry_at := least(search.retry_at, _skein_exact_now(clock) + _skein_locked_pause());
        search.is_unfinished := search.is_unfinished OR EXISTS (SELECT FROM skein_slot_requests r
                WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon
                    AND _skein_may_lock_key(r.queue, r.key)
                FOR UPDATE SKIP LOCKED)
            AND NOT EXISTS (SELECT FROM skein_slot_requests r
                WHERE r.queue = search.queue AND r.is_for_claims
                    AND r.transaction_id = txid_current_if_assigned());
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored._skein_promote_between_sweeps(queue_name text, now bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    promoted_count BIGINT;
BEGIN
    promoted_count :=
        _skein_promote_due(queue_name, _skein_to_seconds(now), _skein_to_seconds(now), now);
    IF promoted_count > 1 THEN
        -- Other claims may have skipped the locked rows.
        PERFORM _skein_wake('queue ' || queue_name);
    END IF;
    RETURN promoted_count >= _skein_sweep_size();
END $$;

CREATE FUNCTION skein_stored._skein_promote_due(queue_name text, since bigint, now bigint, exact_now bigint DEFAULT NULL::bigint) RETURNS bigint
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
            state = CASE WHEN j.limit_key IS NOT NULL AND j.state = _skein_scheduled()
                THEN _skein_held() ELSE _skein_pending() END,
            run_at = CASE WHEN j.state = _skein_scheduled() AND j.due_at IS NOT NULL
                THEN _skein_to_seconds(j.due_at) ELSE j.run_at END,
            due_at = NULL,
            -- A lapsed job keeps its worker, except in a paused queue, which holds it like any job.
            worker = CASE WHEN NOT is_paused THEN j.worker END,
            lapses = j.lapses + (is_paused AND j.worker IS NOT NULL)::int
        WHERE j.id = ANY (ARRAY(
            SELECT due.id FROM (
                SELECT s.id FROM skein_jobs s
                WHERE s.queue = queue_name AND s.state = _skein_scheduled()
                    AND s.run_at > since AND s.run_at <= now
                ORDER BY s.run_at, s.id LIMIT _skein_sweep_size()
                FOR NO KEY UPDATE SKIP LOCKED) AS due
            UNION ALL
            SELECT just_due.id FROM (
                SELECT s.id FROM skein_jobs s
                WHERE s.queue = queue_name AND (s.state = _skein_scheduled()) IS TRUE
                    AND s.due_at > exact_now - 1000000 AND s.due_at <= exact_now
                ORDER BY s.due_at LIMIT _skein_sweep_size()
                FOR NO KEY UPDATE SKIP LOCKED) AS just_due
            UNION ALL
            -- A lease lapses here.
            SELECT lapsed.id FROM (
                SELECT s.id FROM skein_jobs s
                WHERE s.queue = queue_name AND s.state = _skein_processing()
                    AND s.leased_until > since AND s.leased_until < now
                    AND s.attempts < s.max_attempts AND NOT _skein_has_expired(s.expires_at, now)
                    AND NOT _skein_is_leased(s.id, s.attempts, s.leased_until, now)
                ORDER BY s.leased_until LIMIT _skein_sweep_size()
                FOR UPDATE SKIP LOCKED) AS lapsed))
            AND CASE WHEN j.state <> _skein_processing() THEN true
                ELSE NOT _skein_is_still_leased(j.id, j.attempts, j.leased_until, now) END
        RETURNING j.id, j.state, j.limit_key
    )
    SELECT count(*), array_agg(p.limit_key) FILTER (WHERE p.state = _skein_held()),
        array_agg(p.id) FILTER (WHERE p.state = _skein_held())
    INTO promoted_count, keys, held_ids FROM promoted p;
    IF keys IS NOT NULL THEN
        PERFORM _skein_assign_slots(array_fill(queue_name, ARRAY[cardinality(keys)]), keys,
            held_ids, instant => coalesce(exact_now / 1e6::float8, now));
    END IF;
    RETURN promoted_count;
END $$;

CREATE FUNCTION skein_stored._skein_prune_events(its_topic text, since bigint, through bigint, created_before bigint, or_passed_by_all boolean, clock double precision DEFAULT NULL::double precision, OUT removed bigint, OUT last bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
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

CREATE FUNCTION skein_stored._skein_prune_finished(now bigint, max_jobs bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $$
DECLARE
    start CONSTANT BIGINT := _skein_cleanup_start('finished jobs', now);
    next_start BIGINT;
    removed_count BIGINT;
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs WHERE id = ANY (ARRAY(
            SELECT j.id FROM skein_jobs j
            WHERE j.state = _skein_finished()
                AND j.kept_until BETWEEN greatest(start, _skein_first_true_time(now)) AND now
            ORDER BY j.kept_until LIMIT max_jobs FOR UPDATE SKIP LOCKED))
        RETURNING kept_until
    )
    SELECT count(*), coalesce(max(kept_until), now) INTO removed_count, next_start FROM removed;
    PERFORM _skein_advance_cleanup('finished jobs', now, start, next_start);
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored._skein_prune_rate_limits(clock double precision, age bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_microsecond(clock);
    window_count BIGINT;
    paced_count BIGINT;
BEGIN
    DELETE FROM skein_rate_windows WHERE ctid = ANY (ARRAY(
        SELECT w.ctid FROM skein_rate_windows w
        WHERE w.starts_at + 0 < (SELECT _skein_add(_skein_now(clock), -age))
        ORDER BY w.starts_at + 0 LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS window_count = ROW_COUNT;
    DELETE FROM skein_paced_limits WHERE key = ANY (ARRAY(
        SELECT l.key FROM skein_paced_limits l
        WHERE l.arrival_minute <= now / 60000000 AND l.arrival <= now
        ORDER BY l.arrival_minute LIMIT _skein_slice_size() - window_count
        FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS paced_count = ROW_COUNT;
    IF window_count + paced_count > 0 THEN
        PERFORM _skein_wake('rate limits'); -- a limit that is in use may have been among them
    END IF;
    RETURN window_count + paced_count;
END $$;

CREATE FUNCTION skein_stored._skein_prune_wakes(row_count bigint) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    start BIGINT;
    next_start BIGINT;
BEGIN
    IF get_byte(uuid_send(gen_random_uuid()), 0) < row_count -- `random` belongs to the application
        AND current_setting('transaction_isolation') = 'read committed' -- others could fail
        AND current_setting('transaction_read_only') = 'off'
        AND has_table_privilege('skein_wakes', 'DELETE')
        AND has_table_privilege('skein_wakes', 'UPDATE')
        AND has_table_privilege('skein_cleanups', 'UPDATE')
    THEN
        start := greatest(_skein_cleanup_start('wakes', _skein_now(NULL)), 0);
        WITH removed AS (
            DELETE FROM skein_wakes WHERE ctid = ANY (ARRAY(
                SELECT w.ctid FROM skein_wakes w
                WHERE w.transaction_id >= start::text::xid8
                    AND w.transaction_id < (SELECT kept.horizon FROM skein_wakes kept
                        -- This excludes rows that were restored from a dump.
                        WHERE kept.transaction_id < pg_snapshot_xmax(pg_current_snapshot())
                        ORDER BY kept.transaction_id DESC OFFSET 2000 LIMIT 1)
                ORDER BY w.transaction_id LIMIT 1000 + row_count FOR UPDATE SKIP LOCKED))
            RETURNING transaction_id
        )
        SELECT max(transaction_id::text::bigint) INTO next_start FROM removed;
        PERFORM _skein_advance_cleanup('wakes', _skein_now(NULL), start, next_start);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_publish_again(letter skein_stored.skein_jobs, clock double precision) RETURNS void
    LANGUAGE plpgsql
    AS $_$
BEGIN
    PERFORM _skein_record_ends(ARRAY[letter.id], ARRAY[letter.ended_at]);
    EXECUTE format('SELECT FROM %I($1, $2, $3, $4, $5, $6, $7)',
        '_skein_' || letter.origin_transport || '_publish')
    USING clock, ARRAY[letter.origin_group], ARRAY[coalesce(letter.origin_payload, letter.payload)],
        ARRAY[letter.origin_priority], ARRAY[letter.origin_routing_key], ARRAY[false],
        ARRAY[letter.origin_headers];
END $_$;

CREATE FUNCTION skein_stored._skein_publish_events(clock double precision, its_topic text, keys text[], payloads text[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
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

CREATE FUNCTION skein_stored._skein_publish_notifications(clock double precision, its_channel text, keys text[], payloads text[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(number bigint, id bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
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
    RETURN QUERY SELECT i.number, i.id FROM unnest(ids) WITH ORDINALITY AS i (id, number);
END $$;

CREATE FUNCTION skein_stored._skein_raise_job_watermark(queue_name text, now bigint, high bigint, low bigint, claimed_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        _skein_lock_watermark('queue ' || queue_name, 'skein_jobs');
    -- Where jobs may appear.
    expected skein_ranges := coalesce(watermark.proposed, watermark.ranges);
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    ELSIF high IS NOT NULL THEN
        SELECT range_agg(part) INTO expected FROM (
            SELECT r * skein_range(NULL, upper(_skein_rest_of_priority(_skein_add(high, 1), 0, 0)))
            FROM unnest(expected) AS r WHERE lower_inf(r)
            UNION ALL
            SELECT skein_range(_skein_job_position(least(low, ~(lower(r))[1]), now, claimed_id),
                NULL)
            FROM unnest(expected) AS r WHERE upper_inf(r)
            UNION ALL
            SELECT _skein_rest_of_priority(0, now, claimed_id)) AS parts (part);
    END IF;
    PERFORM _skein_raise_watermark(watermark,
        expected + _skein_pending_ranges(queue_name, watermark.ranges));
END $$;

CREATE FUNCTION skein_stored._skein_raise_key_watermark(stored skein_stored.skein_job_limits) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    first_job CONSTANT BIGINT[] := (
        SELECT min(job.job_position)
        FROM (VALUES (_skein_pending()), (_skein_processing()), (_skein_held())) AS s (state),
            _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, 1) AS job);
BEGIN
    IF first_job > stored.first THEN
        UPDATE skein_job_limits l SET first = first_job
        WHERE l.queue = stored.queue AND l.key = stored.key;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_raise_place_watermark(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    previous BIGINT;
BEGIN
    IF NOT _skein_may_create_row('skein_place_watermarks', queue_name) THEN
        RETURN;
    END IF;
    previous := (SELECT m.next_transaction FROM _skein_place_watermark(queue_name) AS m);
    IF previous IS NULL THEN -- any row is from an earlier start of the server
        DELETE FROM skein_place_watermarks m WHERE m.queue = queue_name;
    END IF;
    INSERT INTO skein_place_watermarks
    VALUES (queue_name, pg_postmaster_start_time(), txid_snapshot_xmax(txid_current_snapshot()),
        ARRAY(SELECT txid_snapshot_xip(txid_current_snapshot())) || txid_current(),
        ARRAY(SELECT job.id FROM _skein_running_jobs(queue_name) AS job))
    ON CONFLICT DO NOTHING;
    DELETE FROM skein_place_watermarks m
    WHERE FOUND AND m.queue = queue_name AND m.server_started_at = pg_postmaster_start_time()
        AND m.next_transaction = previous;
END $$;

CREATE FUNCTION skein_stored._skein_raise_sequences() RETURNS trigger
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
    own_table REGCLASS;
BEGIN
    SELECT to_regclass(p.pronamespace::regnamespace || '.skein_home') INTO own_table
    FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid
    WHERE t.tgrelid = TG_RELID AND t.tgname = TG_NAME AND p.proname = '_skein_raise_sequences'
        AND pg_get_userbyid(p.proowner) = current_user; -- an old snapshot may show another function
    IF NOT FOUND THEN -- the transaction's snapshot is older than the installation of this trigger
        RETURN NEW;
    ELSIF coalesce(pg_partition_root(TG_RELID), TG_RELID) IS DISTINCT FROM own_table THEN
        -- A role with EXECUTE has attached this function to a table of its own.
        RAISE insufficient_privilege USING MESSAGE = 'this trigger is only for skein_home';
    END IF;
    EXECUTE format('SELECT count(*) > 0 AS is_used, bool_or(table_oid = $1) AS is_same_table, '
        'bool_or(table_oid = $1 AND place = $2) AS is_restart, '
        'coalesce(max(upper(skipped_job_ids)) - 1, 0) AS last_jump FROM %s', TG_RELID::regclass)
    INTO history USING TG_RELID, NEW.place;
    IF history.is_restart THEN
        RETURN NEW;
    END IF;

    -- One caller at a time, or a sequence could be set back. Each schema has its own lock, because
    -- some callers wait only briefly for a lock, and must not be delayed by another schema.
    PERFORM pg_advisory_xact_lock(hashtextextended('sequences', own_table::oid::bigint));
    FOR counter IN
        SELECT s.oid, s.relname, t.oid::regclass AS relation, a.attname,
            history.is_used
                AND s.relname ~ E'^skein_(jobs_id_seq|\\w+_ids|fences|\\w+_turns)$' AS jumps
        FROM pg_class home
        JOIN pg_class s ON s.relnamespace = home.relnamespace
        LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid
            AND d.deptype IN ('a', 'i')
        LEFT JOIN pg_class t ON t.oid = d.refobjid
        LEFT JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = d.refobjsubid
        WHERE home.oid = TG_RELID AND s.relkind = 'S'
            AND (s.relname LIKE E'skein\\_%' AND s.relowner = home.relowner OR EXISTS (
                SELECT FROM pg_class turns
                WHERE turns.relnamespace = home.relnamespace AND turns.relowner = home.relowner
                    AND turns.relname = regexp_replace(t.relname, E'^(\\w+)_transport_messages$',
                        E'skein_\\1_turns') AND turns.relkind = 'S'))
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
            ELSIF history.is_same_table
                AND last_value < extract(epoch FROM NEW.started_at) * 1000000
            THEN
                last_value := last_value - prefetched;
            END IF;
            NEW.skipped_job_ids := int8range(greatest(last_value, highest), new_value, '(]');
        END IF;
    END LOOP;
    RAISE no_data_found; -- releases the lock at once; sequences are not rolled back
EXCEPTION WHEN no_data_found THEN
    RETURN NEW;
END $_$;

CREATE FUNCTION skein_stored._skein_raise_watermark(watermark skein_stored.skein_watermarks, seen skein_stored.skein_ranges) RETURNS void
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
        watermark.previous_generation := watermark.generation;
        watermark.generation := greatest(watermark.generation + 1, _skein_new_generation());
    END IF;
    PERFORM _skein_write_watermark(watermark);
END $$;

CREATE FUNCTION skein_stored._skein_ranges_to_scan(its_list text) RETURNS TABLE(ranges skein_stored.skein_ranges, needs_merge boolean)
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(CASE WHEN r.count < _skein_max_ranges() THEN m.ranges + r.ranges END, '{(,)}'),
        r.count >= _skein_max_ranges() / 4
    FROM (SELECT) AS one_row LEFT JOIN _skein_find_watermark(its_list) AS m ON true,
        _skein_requested_ranges(its_list, m.previous_generation) AS r
    OFFSET 0
$$;

CREATE FUNCTION skein_stored._skein_rate_options(options jsonb, OUT permits bigint, OUT per bigint, OUT burst bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_require_with(options, 'permits', '{per_s,burst}'),
        _skein_require_with(options, 'per_s', '{permits}');
    permits := _skein_number_option(options, 'permits', 1);
    per := _skein_period_of(_skein_seconds_option(options, 'per_s', 'more than zero'));
    burst := CASE WHEN permits IS NOT NULL
        THEN coalesce(_skein_number_option(options, 'burst', 1), 1) END;
    PERFORM _skein_checked_spacing(permits, per, burst);
END $$;

CREATE FUNCTION skein_stored._skein_read_cron(expression text, after bigint, match_both_days boolean, OUT normalized text, OUT first_at bigint) RETURNS record
    LANGUAGE plpgsql
    AS $_$
DECLARE
    aliases CONSTANT JSONB := '{"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
        "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0", "@daily": "0 0 * * *",
        "@midnight": "0 0 * * *", "@hourly": "0 * * * *"}';
    plain CONSTANT TEXT := btrim(regexp_replace(
        _skein_checked_name('expression', _skein_required('expression', expression), 1024),
        E'[ \t-\r]+', ' ', 'g'));
    every CONSTANT TEXT[] := regexp_match(plain, '^@every ?([0-9]+)([smhd])$');
    seconds CONSTANT NUMERIC :=
        every[1]::numeric * ('{1,60,3600,86400}'::integer[])[strpos('smhd', every[2])];
    zone CONSTANT TEXT := substring(plain FROM '^CRON_TZ=([^ ]*)');
    unzoned CONSTANT TEXT := regexp_replace(plain, '^CRON_TZ=[^ ]* ?', '');
    words CONSTANT TEXT[] := string_to_array(coalesce(aliases ->> unzoned, unzoned), ' ');
    cron RECORD;
    restricts_both_days BOOLEAN;
BEGIN
    IF every IS NOT NULL THEN
        normalized := '@every ' || every[1] || every[2];
        first_at := after + _skein_whole_number('expression, in seconds', seconds, 1,
            36525 * 86400::bigint);
        RETURN;
    ELSIF zone = 'localtime' OR zone IS NOT NULL AND NOT EXISTS (SELECT FROM pg_timezone_names z
        WHERE z.name = zone)
    THEN
        PERFORM _skein_refuse('expression', format('the time zone "%s"', zone),
            'one such as Europe/Berlin');
    END IF;
    cron := _skein_cron_fields(words);
    normalized := concat('CRON_TZ=' || zone || ' ',
        array_to_string(cron.fields[7 - cardinality(words):], ' '));
    restricts_both_days := cron.fields[4] NOT LIKE '*%' AND cron.fields[6] NOT LIKE '*%';
    IF restricts_both_days AND match_both_days = (zone IS NOT NULL) THEN
        PERFORM _skein_refuse('expression',
            format('"%s", which restricts both day fields,', normalized),
            'either CRON_TZ=<zone>, with which one day is enough, or the option match_both_days');
    END IF;
    first_at := _skein_cron_first(cron.masks, coalesce(zone, current_setting('timezone')), after,
        cron.fields[3] LIKE '*%', restricts_both_days AND zone IS NOT NULL);
    IF first_at IS NULL THEN
        PERFORM _skein_refuse('expression', normalized, 'one with an occurrence within 100 years');
    END IF;
END $_$;

CREATE FUNCTION skein_stored._skein_read_watermark(its_list text, OUT ranges skein_stored.skein_ranges, OUT needs_merge boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    SELECT * INTO ranges, needs_merge FROM _skein_ranges_to_scan(its_list);
END $$;

CREATE FUNCTION skein_stored._skein_ready_position(job skein_stored.skein_jobs) RETURNS bigint[]
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT ARRAY[~job.priority, _skein_ready_time(job), coalesce(job.release_number, job.id)]
$$;

CREATE FUNCTION skein_stored._skein_ready_time(job skein_stored.skein_jobs) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT coalesce(job.released_at, job.run_at)
$$;

CREATE TABLE skein_stored.skein_signal_deliveries (
    name text NOT NULL,
    value text NOT NULL,
    sent_at bigint NOT NULL,
    expires_at bigint,
    transaction_id bigint DEFAULT txid_current() NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_signal_deliveries IS 'Internal: copies of the signals that may not have reached all waiting steps yet.';

CREATE FUNCTION skein_stored._skein_recipients(delivery skein_stored.skein_signal_deliveries, now bigint) RETURNS SETOF skein_stored.skein_steps
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM _skein_steps_awaiting(delivery.name, least(delivery.sent_at, now)) AS s
    WHERE (NOT _skein_has_expired(delivery.expires_at, _skein_to_seconds(now))
            OR delivery.expires_at > _skein_to_seconds(s.began_at))
        AND (delivery.value IS DISTINCT FROM s.refused_value
            -- A new version of the handler waits again, and may understand the same value.
            OR s.suspended_attempt IS NOT NULL AND _skein_signal_for(s, now) IS NOT NULL)
$$;

CREATE FUNCTION skein_stored._skein_record_drops(ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    last_old_id CONSTANT BIGINT := _skein_last_old_drop();
    now CONSTANT BIGINT := _skein_now(NULL);
    start CONSTANT BIGINT := _skein_cleanup_start('drops', now);
    next_start BIGINT; -- rounded down, so that it seldom changes
BEGIN
    WITH removed AS (
        DELETE FROM skein_dropped_jobs WHERE id = ANY (ARRAY(
            SELECT d.id FROM skein_dropped_jobs d WHERE d.id >= start AND d.id < last_old_id
            ORDER BY d.id LIMIT 2 * cardinality(ids) FOR UPDATE SKIP LOCKED))
        RETURNING id
    )
    SELECT coalesce(max(id), last_old_id) / 256 * 256 INTO next_start FROM removed;
    PERFORM _skein_advance_cleanup('drops', now, start, next_start);
    INSERT INTO skein_dropped_jobs SELECT unnest(ids) ON CONFLICT DO NOTHING;
END $$;

CREATE FUNCTION skein_stored._skein_record_ends(ids bigint[], death_times bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_time_to_forget BOOLEAN;
BEGIN
    WITH recorded AS (
        INSERT INTO skein_job_ends (id, died_at) SELECT * FROM unnest(ids, death_times)
        ON CONFLICT (id) DO UPDATE SET died_at = EXCLUDED.died_at RETURNING number
    )
    SELECT bool_or(number > _skein_kept_ends() AND number % _skein_slice_size() = 0)
    INTO is_time_to_forget FROM recorded;
    IF is_time_to_forget THEN
        PERFORM _skein_forget_old_ends();
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_record_extension(lease_fence text, lease_end double precision, now double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.leased_until < now
        FOR UPDATE SKIP LOCKED));
    INSERT INTO skein_lease_extensions VALUES (lease_fence, lease_end) ON CONFLICT DO NOTHING;
END $$;

CREATE FUNCTION skein_stored._skein_record_history(clock double precision, scopes text[], names text[], kinds text[], increments text[], backlog_limit bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
    part skein_history;
    is_counted BOOLEAN;
    only_backlog skein_history;
BEGIN
    FOR entry IN 1 .. cardinality(names) LOOP
        part := ROW(scopes[entry], names[entry], 60, now / 60 * 60, kinds[entry], 0,
            increments[entry]::jsonb, NULL, false);
        is_counted := _skein_merge_history(part) IS NOT NULL;
        CONTINUE WHEN part.scope <> 'queue' OR part.kind <> '';
        IF NOT is_counted THEN
            part.backlog := _skein_count_backlog(names[entry], now, backlog_limit);
            part.is_capped := part.backlog = backlog_limit;
            only_backlog := part;
            only_backlog.counters := '{}';
            PERFORM _skein_merge_history(only_backlog);
        END IF;
        PERFORM _skein_add_to_all_queues(part);
    END LOOP;
    IF cardinality(names) > 0 THEN
        -- The limit keeps a report short. It is more than the report has added.
        PERFORM _skein_roll_up_history(now, 200 + cardinality(names));
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_record_passed_jobs(queue_name text, ranges skein_stored.skein_ranges, stopped_at bigint[], now bigint, skips_suspects boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_jobs CONSTANT BIGINT := 32;
    job RECORD;
BEGIN
    FOR job IN SELECT * FROM _skein_first_jobs(queue_name, ranges, max_jobs) AS first WHERE CASE
        WHEN first.job_position > stopped_at THEN false
        WHEN _skein_has_expired(first.expires_at, now) THEN false
        -- Skip a job that was recorded within the last poll interval.
        WHEN _skein_is_passed_over(first.id, now + _skein_poll_interval()) THEN false
        ELSE EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = first.id AND (j.state = _skein_pending()) IS TRUE
                AND NOT (skips_suspects
                    AND _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
            FOR KEY SHARE SKIP LOCKED) END
    LOOP
        -- Others may have skipped it because of that lock.
        PERFORM _skein_wake('queue ' || queue_name);
        -- A job that nobody else has locked was committed only after the claim's search.
        CONTINUE WHEN EXISTS (SELECT FROM skein_jobs j WHERE j.id = job.id FOR UPDATE SKIP LOCKED);
        CONTINUE WHEN NOT _skein_may_create_row('skein_passed_jobs', job.id::text);
        DELETE FROM skein_passed_jobs WHERE ctid = ANY (ARRAY(
            SELECT p.ctid FROM skein_passed_jobs p
            WHERE p.passed_at <= now - 2 * _skein_poll_interval()
            ORDER BY p.passed_at DESC LIMIT 2 FOR UPDATE SKIP LOCKED));
        INSERT INTO skein_passed_jobs VALUES (job.id, job.attempts, now) ON CONFLICT DO NOTHING;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_record_sweep(queue_name text, since bigint, now bigint, OUT first_look_at bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_sweeps s SET swept_at = now, (horizon, keys_due_at) = (
        SELECT least(txid_snapshot_xmin(txid_current_snapshot()),
                (SELECT r.transaction_id FROM skein_slot_requests r
                WHERE r.queue = queue_name AND r.is_for_claims AND r.transaction_id >= start.id
                ORDER BY 1 LIMIT 1),
                (SELECT r.transaction_id FROM skein_review_requests r
                WHERE r.queue = queue_name AND r.transaction_id >= start.id ORDER BY 1 LIMIT 1),
                (SELECT d.transaction_id FROM skein_signal_deliveries d
                WHERE d.transaction_id >= start.id ORDER BY 1 LIMIT 1)),
            least((SELECT k.look_at FROM skein_job_keys k
                WHERE k.queue COLLATE "C" = queue_name AND k.look_at BETWEEN start.second AND now
                ORDER BY 1 LIMIT 1),
                (SELECT l.look_at FROM skein_job_limits l
                WHERE l.queue COLLATE "C" = queue_name AND l.look_at BETWEEN start.second AND now
                ORDER BY 1 LIMIT 1))
        FROM (SELECT CASE WHEN since = _skein_min_bigint() THEN 0 ELSE s.horizon END,
            least(since, s.keys_due_at)) AS start (id, second))
    WHERE s.ctid = (SELECT tid FROM _skein_find_sweep(queue_name))
    RETURNING s.keys_due_at INTO first_look_at;
END $$;

CREATE FUNCTION skein_stored._skein_record_wake(schema_channel text, source text) RETURNS void
    LANGUAGE plpgsql STRICT
    SET debug_print_plan TO 'off'
    AS $$
DECLARE
    -- The trigger sees this setting only if the transaction has made its constraints immediate.
    is_recording TEXT := set_config('skein.is_recording_wake', 'on', true);
BEGIN
    INSERT INTO skein_wakes
    VALUES (pg_current_xact_id(), pg_snapshot_xmin(pg_current_snapshot()), source,
        ARRAY[schema_channel, _skein_wake_channel(schema_channel, source)],
        ARRAY[_skein_commit_lock(schema_channel, NULL), _skein_commit_lock(schema_channel, source)])
    ON CONFLICT DO NOTHING;
    is_recording := set_config('skein.is_recording_wake', '', true);
    IF FOUND THEN
        PERFORM _skein_prune_wakes(1);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_redrive(clock double precision, queue_name text, dead_id bigint, new_payload text, OUT new_id bigint, OUT new_headers text) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    letter skein_jobs;
BEGIN
    PERFORM _skein_need_new_numbers();
    DELETE FROM skein_jobs j
    WHERE j.id = dead_id AND (j.queue = queue_name AND j.state = _skein_dead()) IS TRUE
    RETURNING * INTO letter;
    IF NOT FOUND THEN
        RETURN;
    ELSIF new_payload IS NOT NULL THEN
        IF _skein_restarts(letter, new_payload, false) THEN
            letter.checkpoint := NULL;
        END IF;
        letter.payload := new_payload;
        letter.origin_payload := NULL;
    END IF;
    IF letter.origin_transport IS NOT NULL THEN
        PERFORM _skein_publish_again(letter, clock);
    ELSE
        PERFORM _skein_revive(letter, _skein_now(clock));
    END IF;
    -- The job would be the oldest and be dropped at once, so a full queue refuses it under every
    -- policy.
    PERFORM _skein_enforce_capacity(c, ARRAY[dead_id], _skein_instant(clock), may_drop => false)
    FROM skein_capacities c WHERE c.queue = queue_name;
    new_id := letter.id;
    new_headers := letter.headers;
END $$;

CREATE FUNCTION skein_stored._skein_refuse(argument text, value text, accepted text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE invalid_parameter_value USING MESSAGE =
        format('%s: %s is not accepted; expected %s', argument,
            left(coalesce(value, 'NULL'), 100), accepted);
END $$;

CREATE FUNCTION skein_stored._skein_refuse_together(options jsonb, name text, other text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF num_nonnulls(options ->> name, options ->> other) = 2 THEN
        PERFORM _skein_refuse(name, 'a value together with ' || other, 'one of the two');
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_release_in_turn(ids bigint[], arrivals bigint[], now bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN _skein_release_jobs(ARRAY(SELECT unnest(ids) INTERSECT SELECT unnest(arrivals)), NULL)
        || _skein_release_jobs(ARRAY(SELECT unnest(ids) EXCEPT SELECT unnest(arrivals)), now);
END $$;

CREATE FUNCTION skein_stored._skein_release_jobs(ids bigint[], turn_second bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    locked_ids BIGINT[];
    numbers BIGINT[];
BEGIN
    IF ids = '{}' THEN
        RETURN ids;
    END IF;
    locked_ids := ARRAY(
        SELECT j.id FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = _skein_held()) IS TRUE
        ORDER BY j.priority DESC, j.run_at, j.id FOR NO KEY UPDATE SKIP LOCKED);
    IF turn_second IS NOT NULL THEN
        numbers := _skein_draw_turns(cardinality(locked_ids));
    END IF;
    UPDATE skein_jobs j SET state = _skein_pending(),
        released_at = greatest(turn_second, (
            SELECT _skein_ready_time(ready) FROM skein_jobs ready
            WHERE ready.queue = j.queue AND ready.state = _skein_pending()
                AND _skein_ready_position(ready) > ARRAY[~j.priority, turn_second, NULL]
                AND _skein_ready_position(ready) < ARRAY[~j.priority, NULL]
            ORDER BY _skein_ready_position(ready) DESC LIMIT 1)),
        release_number = numbers[array_position(locked_ids, j.id)]
    WHERE j.id = ANY (locked_ids);
    RETURN locked_ids;
END $$;

CREATE FUNCTION skein_stored._skein_remove_dead_letters(ids bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_ids BIGINT[];
    death_times BIGINT[];
    queues TEXT[];
    workflow_ids BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = _skein_dead()) IS TRUE
        RETURNING j.id, j.queue, j.ended_at, j.is_in_workflow
    )
    SELECT array_agg(r.id), array_agg(r.queue), array_agg(r.ended_at),
        array_agg(r.id) FILTER (WHERE r.is_in_workflow)
    INTO removed_ids, queues, death_times, workflow_ids FROM removed r;
    IF workflow_ids IS NOT NULL THEN
        PERFORM _skein_forget_workflows(workflow_ids);
    END IF;
    IF removed_ids IS NOT NULL THEN
        PERFORM _skein_record_ends(removed_ids, death_times);
        PERFORM _skein_count_jobs(c.queue, removed_ids) FROM skein_capacities c
        WHERE c.queue = ANY (queues);
    END IF;
    RETURN coalesce(cardinality(removed_ids), 0);
END $$;

CREATE FUNCTION skein_stored._skein_remove_expired_signals(now bigint, max_count bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    start CONSTANT BIGINT := _skein_cleanup_start('signals', now);
    next_start BIGINT;
    removed_count BIGINT;
BEGIN
    WITH removed AS (
        DELETE FROM skein_signals WHERE name = ANY (ARRAY(
            SELECT s.name FROM skein_signals s
            WHERE s.expires_at BETWEEN greatest(start, _skein_first_true_time(now)) AND now
            ORDER BY s.expires_at LIMIT max_count FOR UPDATE SKIP LOCKED))
        RETURNING expires_at
    )
    SELECT count(*), coalesce(max(expires_at), now) INTO removed_count, next_start FROM removed;
    PERFORM _skein_advance_cleanup('signals', now, start, next_start);
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored._skein_renew_lapsed_jobs(clock double precision, look_back double precision, length double precision, step double precision) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    new_end CONSTANT BIGINT := ceil(now + length);
    first_end CONSTANT BIGINT := floor(now - look_back);
    job RECORD;
BEGIN
    IF NOT has_table_privilege('skein_jobs', 'UPDATE') THEN
        RETURN now + length;
    END IF;
    -- A heartbeat that reaches the end of a grace period was written after its start.
    FOR job IN SELECT l.id, grace.ends_at
        FROM skein_jobs l, _skein_grace_end(l.leased_until,
            CASE WHEN l.grace_end = l.leased_until
                AND NOT _skein_shows_lease(l.id, l.attempts, _skein_min_bigint(), l.grace_end)
                THEN l.lapsed_before_grace END,
            floor(now), new_end, round(step)) AS grace (ends_at)
        WHERE l.state = _skein_processing() AND l.leased_until < new_end
            AND _skein_shows_lease(l.id, l.attempts, l.leased_until, first_end)
            AND NOT _skein_shows_lease(l.id, l.attempts, l.leased_until, new_end)
            AND grace.ends_at IS NOT NULL
        FOR NO KEY UPDATE OF l SKIP LOCKED
    LOOP
        UPDATE skein_jobs j SET leased_until = job.ends_at, grace_end = job.ends_at,
            lapsed_before_grace =
                NOT _skein_shows_lease(j.id, j.attempts, j.leased_until, floor(now)::bigint)
        WHERE j.id = job.id;
    END LOOP;
    RETURN now + length;
END $$;

CREATE FUNCTION skein_stored._skein_renew_locks(clock double precision, names text[], owners text[], ttls bigint[]) RETURNS TABLE(number bigint, seconds_left double precision, expires_at bigint)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    granted_at BIGINT;
BEGIN
    PERFORM FROM skein_locks l
    WHERE l.name = ANY (names) AND l.owner = ANY (owners) AND l.expires_at > now
    FOR NO KEY UPDATE;
    granted_at := ceil(_skein_instant(clock));
    RETURN QUERY
    WITH request AS (
        SELECT * FROM unnest(names, owners, ttls) WITH ORDINALITY AS r (name, owner, ttl, number)
    ), renewed AS (
        UPDATE skein_locks l SET expires_at = _skein_add(granted_at, r.ttl)
        FROM request r
        WHERE l.name = ANY (ARRAY[r.name]) AND l.owner = r.owner AND l.expires_at > now
        RETURNING l.owner, l.expires_at
    )
    -- A call may name a lock twice. The UPDATE returns it once, and the join answers both.
    SELECT request.number, renewed.expires_at - now, renewed.expires_at
    FROM request JOIN renewed USING (owner) ORDER BY request.number;
END $$;

CREATE FUNCTION skein_stored._skein_reopen_wait(leased_id bigint, job_worker text, attempt bigint, step_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF _skein_lock_for_step(leased_id, job_worker, attempt) IS NULL THEN
        RETURN false;
    END IF;
    UPDATE skein_steps s SET ended_at = NULL, value = NULL, refused_value = s.value,
        suspended_attempt = NULL
    WHERE s.job_id = leased_id AND s.number = step_number AND s.kind = 'signal'
        AND s.value IS NOT NULL;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_reopen_workflow(revived_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM skein_dependency_ends e
    WHERE e.dependency_id = revived_id AND e.job_id = ANY (ARRAY(
        SELECT d.job_id FROM skein_dependencies d WHERE d.dependency_id + 0 = revived_id));
    UPDATE skein_steps s SET suspended_attempt = NULL
    WHERE s.job_id = revived_id AND s.suspended_attempt IS NOT NULL;
    PERFORM _skein_hold_for_jobs(revived_id)
    WHERE (SELECT s.deadline FROM skein_steps s WHERE s.job_id = revived_id AND s.kind = 'jobs'
        ORDER BY s.number DESC LIMIT 1) IS NULL;
END $$;

CREATE FUNCTION skein_stored._skein_repair_future_jobs(queue_name text, now bigint, OUT repaired_count bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    repaired_count := 0;
    FOR job IN SELECT j.id, j.state, j.attempts, f.lead
        FROM _skein_future_jobs(queue_name, now, NULL) AS f JOIN skein_jobs j ON j.id = f.id
        WHERE (greatest(j.run_at, j.leased_until) >= now + f.lead) IS TRUE
        LIMIT _skein_slice_size() FOR NO KEY UPDATE OF j SKIP LOCKED
    LOOP
        IF job.state = _skein_processing() THEN
            UPDATE skein_jobs j SET claimed_at = now, leased_until = j.leased_until - job.lead
            WHERE j.id = job.id;
            UPDATE skein_heartbeats h SET leased_until = h.leased_until - job.lead
            WHERE h.id = job.id AND h.attempt = job.attempts;
            PERFORM _skein_forget_extensions(_skein_job_fence(job.id, job.attempts));
        ELSE
            UPDATE skein_jobs j SET created_at = least(j.created_at, now),
                run_at = j.run_at - job.lead, due_at = j.due_at - job.lead * 1000000
            WHERE j.id = job.id;
            UPDATE skein_steps s SET began_at = s.began_at - job.lead * 1000000,
                deadline = s.deadline - job.lead * 1000000
            WHERE s.job_id = job.id AND (s.ended_at IS NULL) IS TRUE;
        END IF;
        repaired_count := repaired_count + 1;
    END LOOP;
    PERFORM _skein_wake('queue ' || queue_name);
END $$;

CREATE FUNCTION skein_stored._skein_repair_job_watermarks(queue_name text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_lower_watermark('queue ' || queue_name, skein_range(job.job_position, NULL))
    FROM _skein_read_watermark('queue ' || queue_name) AS m, unnest('{(,)}' - m.ranges) AS gap,
        _skein_first_jobs(queue_name, skein_ranges(gap), 1) AS job
    WHERE NOT m.ranges @> job.job_position;
END $$;

CREATE FUNCTION skein_stored._skein_repair_slice(after_id bigint, clock double precision, OUT repairs bigint, OUT last_id bigint) RETURNS record
    LANGUAGE plpgsql
    SET row_security TO 'off'
    AS $$
DECLARE
    ids CONSTANT BIGINT[] := _skein_ids_to_repair(after_id);
    damage RECORD;
BEGIN
    -- A commit leaves its requests behind if its trigger is disabled.
    UPDATE skein_slot_requests r SET is_for_claims = true, transaction_id = DEFAULT
    WHERE NOT r.is_for_claims;
    GET DIAGNOSTICS repairs = ROW_COUNT;
    FOR damage IN
        SELECT d.kind, d.queue, array_agg(d.id) AS ids, array_agg(d.key) AS keys
        FROM _skein_find_damage(ids) AS d GROUP BY d.kind, d.queue ORDER BY d.kind, d.queue
    LOOP
        repairs := repairs + cardinality(damage.ids);
        CASE damage.kind
        WHEN 'capacity' THEN
            PERFORM _skein_count_jobs(damage.queue, damage.ids),
                _skein_wake('jobs of ' || damage.queue);
        WHEN 'dependency' THEN
            PERFORM _skein_pass_on_ends(damage.ids, _skein_outcome_cancelled());
        ELSE
            PERFORM _skein_serve_slot_requests(
                _skein_requests_for(damage.queue, damage.keys, has_new_settings => true), clock);
        END CASE;
    END LOOP;
    PERFORM _skein_forget_workflows(ids);
    last_id := ids[_skein_slice_size()];
END $$;

CREATE FUNCTION skein_stored._skein_replace_signal(clock double precision, signal_name text, new_value text, ttl bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    replaced skein_signals;
BEGIN
    WHILE NOT _skein_send_signal(clock, signal_name, new_value, ttl) LOOP
        UPDATE skein_signals s
        SET value = new_value, expires_at = _skein_add(_skein_now(clock), nullif(ttl, 0))
        WHERE s.name = signal_name RETURNING * INTO replaced;
        CONTINUE WHEN NOT FOUND; -- it has just expired
        PERFORM _skein_announce_signal(replaced);
        EXIT;
    END LOOP;
    UPDATE skein_signal_deliveries d SET value = new_value
    WHERE d.name = signal_name AND d.value <> new_value;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_replacing_schedule(old skein_stored.skein_schedules, INOUT added skein_stored.skein_schedules) RETURNS skein_stored.skein_schedules
    LANGUAGE plpgsql
    AS $$
DECLARE
    -- A greater number of runs may be the one with which the schedule began.
    keeps_runs CONSTANT BOOLEAN :=
        coalesce(added.runs_left >= old.runs_left,
            num_nonnulls(added.runs_left, old.runs_left) = 0);
BEGIN
    IF old.expression = added.expression
        AND num_nonnulls(old.next_at, old.ends_at, old.runs_left) > 0
    THEN
        added.runs_left := CASE WHEN keeps_runs THEN old.runs_left ELSE added.runs_left END;
        IF old.next_at IS NOT NULL OR keeps_runs AND added.ends_at IS NOT DISTINCT FROM old.ends_at
        THEN
            added.next_at := old.next_at;
        END IF;
    END IF;
    IF added.next_at > added.ends_at THEN
        PERFORM _skein_refuse('expression', added.expression,
            'one with an occurrence before ends_at');
    ELSIF added.runs_left = 0 THEN
        added.next_at := NULL;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_report_dead_letters(queues text[], ids bigint[], is_observed boolean, OUT letters json) RETURNS json
    LANGUAGE plpgsql
    AS $$
DECLARE
    max_payload_bytes CONSTANT BIGINT := 100000000;
BEGIN
    SELECT json_agg(letter) INTO letters FROM (
        SELECT j.id, j.queue, j.last_error AS error,
            CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts - j.uncounted END AS lapsed_attempt,
            CASE WHEN is_observed
                    AND sum(octet_length(j.payload)) OVER (ORDER BY j.id) <= max_payload_bytes
                THEN j.payload ELSE '' END AS payload
        FROM skein_jobs j WHERE j.id = ANY (ids) ORDER BY j.id) AS letter;
    PERFORM _skein_drop_dead_letters(queues, cardinality(ids));
END $$;

CREATE FUNCTION skein_stored._skein_report_drops(ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
BEGIN
    FOR job IN SELECT j.id, j.queue, j.payload FROM skein_jobs j WHERE j.id = ANY (ids)
        ORDER BY j.id
    LOOP
        RAISE INFO USING ERRCODE = 'SK004', MESSAGE = format('%s %s', job.id, job.queue),
            DETAIL = job.payload;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_report_worker(clock double precision, worker_id text, new_description text, uptime bigint, are_transports boolean[], names text[], increments text[], prefix text, seqs bigint[], errors text[], error_retentions bigint[], worker_retention bigint, totals_retention bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_now(clock);
BEGIN
    IF new_description IS NULL THEN
        DELETE FROM skein_workers WHERE id = worker_id;
    ELSE
        INSERT INTO skein_workers (id, description, started_at, reported_at)
        VALUES (worker_id, new_description::jsonb, now - uptime, now)
        ON CONFLICT (id) DO UPDATE SET description = excluded.description, reported_at = now,
            started_at = CASE WHEN abs(skein_workers.started_at - excluded.started_at)
                > _skein_max_clock_skew()
                THEN excluded.started_at ELSE skein_workers.started_at END;
    END IF;

    INSERT INTO skein_work_totals AS stored (is_transport, name, counters, reported_at)
    SELECT *, now FROM unnest(are_transports, names, increments::jsonb[])
    ON CONFLICT (is_transport, name) DO UPDATE SET reported_at = now,
        counters = stored.counters || (
            SELECT jsonb_object_agg(key,
                value::numeric + coalesce((stored.counters -> key)::numeric, 0))
            FROM jsonb_each(excluded.counters));

    INSERT INTO skein_message_errors (transport, seq, error, expires_at)
    SELECT prefix, e.seq, e.error, _skein_add(now, e.retention)
    FROM unnest(seqs, errors, error_retentions) AS e (seq, error, retention)
    ON CONFLICT (transport, seq) DO UPDATE
    SET error = excluded.error, expires_at = excluded.expires_at;

    -- A worker that died before the clock was set back would seem alive until its time comes.
    DELETE FROM skein_workers WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_workers
        WHERE reported_at NOT BETWEEN now - worker_retention AND now + _skein_max_clock_skew()
        FOR UPDATE SKIP LOCKED));
    DELETE FROM skein_work_totals WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_work_totals
        WHERE reported_at >= _skein_first_true_time(now) AND reported_at < now - totals_retention
        FOR UPDATE SKIP LOCKED));
    -- The limit keeps a report short. It is more than one report can add.
    DELETE FROM skein_message_errors WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_message_errors
        WHERE expires_at < now ORDER BY expires_at LIMIT 2000 FOR UPDATE SKIP LOCKED));
END $$;

CREATE FUNCTION skein_stored._skein_reported_counters(options jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $$
DECLARE
    bounds_in_ms CONSTANT INTEGER[] := '{5,25,100,500,1000,5000,15000,60000,300000,900000,3600000}';
    durations CONSTANT NUMERIC[] := _skein_array_option(options, 'running_s', 'number');
BEGIN
    IF 0 > ANY (durations) OR 1e9 <= ANY (durations) THEN
        PERFORM _skein_refuse('running_s', options ->> 'running_s',
            'an array of seconds, each from 0 to below 1e9,');
    END IF;
    RETURN (SELECT jsonb_object_agg(counter.name, counter.value) FROM (
        SELECT name, _skein_number_option(options, name, 0)
        FROM unnest('{finished,retried,dead}'::text[]) AS name
        UNION ALL
        SELECT 'running_seconds', sum(seconds) FROM unnest(durations) AS seconds
        UNION ALL
        SELECT 'running_' || coalesce(bucket.bound || 'ms', 'longer'), count(*)
        FROM unnest(durations) AS seconds,
            LATERAL (SELECT min(ms) AS bound FROM unnest(bounds_in_ms) AS ms
                WHERE ms >= seconds * 1000) AS bucket
        GROUP BY bucket.bound) AS counter (name, value) WHERE counter.value > 0);
END $$;

CREATE FUNCTION skein_stored._skein_reported_kinds(options jsonb, has_work boolean) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    kind CONSTANT TEXT := _skein_option(options, 'kind', 'string');
BEGIN
    RETURN CASE WHEN has_work AND octet_length(kind) BETWEEN 1 AND 100
        THEN ARRAY['', _skein_reported_name(kind)]
        WHEN has_work OR _skein_number_option(options, 'busy_slots', 0) > 0 THEN ARRAY['']
        ELSE '{}' END;
END $$;

CREATE FUNCTION skein_stored._skein_reported_name(name text) RETURNS text
    LANGUAGE sql
    AS $$ SELECT _skein_escaped(replace(name, '%', '%25')) $$;

CREATE FUNCTION skein_stored._skein_request_horizon(queue_name text) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN coalesce((SELECT s.horizon FROM _skein_find_sweep(queue_name) AS s), 0);
END $$;

CREATE FUNCTION skein_stored._skein_requested_ranges(its_list text, its_generation bigint) RETURNS TABLE(ranges skein_stored.skein_ranges, count bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(range_agg(oldest.range), '{}'), count(*) FROM (
        SELECT r.range FROM skein_watermark_requests r
        WHERE r.list = its_list AND r.generation >= its_generation
        LIMIT _skein_max_ranges()) AS oldest
$$;

CREATE FUNCTION skein_stored._skein_requests_for(queue_name text, keys text[], has_new_settings boolean) RETURNS skein_stored.skein_slot_requests[]
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT ROW(NULL, queue_name, n.key, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
            has_new_settings, NULL)::skein_slot_requests
        FROM unnest(keys) AS n (key) GROUP BY n.key ORDER BY n.key);
END $$;

CREATE FUNCTION skein_stored._skein_require_read_committed() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        PERFORM _skein_refuse('transaction_isolation', current_setting('transaction_isolation'),
            'for this function, only read committed');
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_require_visible_end(absent_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, max_attempts, created_at)
    VALUES (absent_id, '', _skein_finished(), '', 0, 0, 0, 0) ON CONFLICT DO NOTHING;
    INSERT INTO skein_job_ends (number, id) OVERRIDING SYSTEM VALUE VALUES (-absent_id, absent_id)
    ON CONFLICT DO NOTHING;
    INSERT INTO skein_dropped_jobs VALUES (absent_id) ON CONFLICT DO NOTHING;
    RAISE no_data_found;
EXCEPTION WHEN no_data_found THEN
    NULL;
END $$;

CREATE FUNCTION skein_stored._skein_require_with(options jsonb, needed text, names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF options ->> needed IS NULL AND jsonb_strip_nulls(options) ?| names THEN
        PERFORM _skein_refuse(needed, NULL,
            'with any of ' || array_to_string(names, ', ') || ', only a value');
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_required(argument text, value anyelement) RETURNS anyelement
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF value IS NULL THEN
        PERFORM _skein_refuse(argument, NULL, 'a value of the type ' || pg_typeof(value));
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored._skein_required_name(argument text, value text) RETURNS text
    LANGUAGE sql
    AS $$ SELECT _skein_checked_name(argument, _skein_required(argument, value)) $$;

CREATE FUNCTION skein_stored._skein_reserve_places(queue_name text, concurrency bigint, max_jobs bigint, OUT places bigint, OUT free_places bigint, OUT is_contended boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    queue_key CONSTANT INTEGER := hashtext(queue_name) # 'skein_jobs'::regclass::oid::integer;
    announced_count BIGINT;
    running RECORD;
BEGIN
    BEGIN
        PERFORM pg_advisory_lock(queue_key, -1);
        -- In this order, a claim that commits meanwhile is counted twice, and is not missed.
        announced_count := least(_skein_announced_jobs(queue_key), concurrency);
        SELECT count(*), count(*) FILTER (WHERE job.state = _skein_pending()) AS lapsed_count,
            count(*) FILTER (WHERE job.claimed_in = txid_current_if_assigned()) AS own_count
        INTO running FROM _skein_running_jobs(queue_name) AS job;
        free_places := concurrency - announced_count - running.count;
        places := least(max_jobs, greatest(free_places + running.lapsed_count, 0));
        PERFORM pg_advisory_xact_lock_shared(queue_key, 0),
            pg_advisory_xact_lock_shared(queue_key, (running.own_count + places)::integer)
        WHERE places > 0;
        PERFORM pg_advisory_unlock(queue_key, -1);
    EXCEPTION WHEN OTHERS OR query_canceled THEN -- a rollback would not release that lock
        PERFORM pg_advisory_unlock(queue_key, -1);
        RAISE;
    END;
    is_contended := announced_count > 0;
    IF places > 0 AND _skein_is_time_to_raise(txid_current(), places,
        greatest(running.count, _skein_jobs_per_watermark_step()))
    THEN
        PERFORM _skein_raise_place_watermark(queue_name);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_reserve_slots(stored skein_stored.skein_job_limits, held_ids bigint[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    reserved CONSTANT INT8RANGE :=
        CASE WHEN stored.max_holders <= stored.slot_count THEN stored.reserved_ids END;
    holders BIGINT;
    unreserved_holders BIGINT;
    last_id BIGINT;
    id_spacing BIGINT;
BEGIN
    IF held_ids <> '{}' THEN
        IF reserved @> ALL (held_ids) THEN
            RETURN true;
        END IF;
        SELECT count(*), count(*) FILTER (WHERE NOT reserved @> id), max(id),
            (max(id) - min(id)) / count(*)
        INTO holders, unreserved_holders, last_id, id_spacing
        FROM (SELECT job.id FROM (VALUES (_skein_pending()), (_skein_processing())) AS s (state),
                _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, NULL) AS job
            UNION ALL SELECT unnest(held_ids)) AS jobs;
        IF last_id < upper(reserved)
            AND upper(reserved) - lower(reserved) <= stored.max_holders - unreserved_holders
        THEN
            RETURN true;
        END IF;
    END IF;
    -- Other keys draw from the same ids. If they would use up the range, it is not worth a write.
    IF least(holders, (stored.slot_count - holders) / greatest(id_spacing, 1))
        >= _skein_min_reservation()
    THEN
        UPDATE skein_job_limits l SET max_holders = stored.slot_count,
            reserved_ids = int8range(last_id + 1,
                _skein_add(last_id + 1, (stored.slot_count - holders) / 2))
        WHERE l.queue = stored.queue AND l.key = stored.key;
    ELSIF stored.reserved_ids IS NOT NULL THEN
        PERFORM _skein_end_reservation(stored.queue, stored.key);
    END IF;
    RETURN (holders <= stored.slot_count) IS TRUE;
END $$;

CREATE FUNCTION skein_stored._skein_rest_of_priority(priority bigint, run_at bigint, id bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[~priority, run_at, id],
        ARRAY[~priority, _skein_max_bigint(), _skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored._skein_restart_workflow(changed_id bigint, first_number bigint, now bigint, has_due_time boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    job RECORD;
    was_suspended BOOLEAN;
BEGIN
    SELECT j.attempts, j.has_begun, _skein_is_held_for_jobs(j.state, j.hold_reason) AS is_held
    INTO job FROM skein_jobs j WHERE j.id = changed_id;
    was_suspended := EXISTS (SELECT FROM skein_steps s
        WHERE s.job_id = changed_id AND s.suspended_attempt = job.attempts);
    DELETE FROM skein_steps s WHERE s.job_id = changed_id AND s.number >= first_number;

    WITH removed AS (
        DELETE FROM skein_dependencies d
        WHERE d.job_id = changed_id AND NOT d.is_after AND NOT job.has_begun
        RETURNING d.dependency_id
    )
    DELETE FROM skein_dependency_ends e
    WHERE e.job_id = changed_id
        AND e.dependency_id = ANY (ARRAY(SELECT dependency_id FROM removed));
    UPDATE skein_dependencies d SET is_child = d.is_child AND job.has_begun,
        is_awaited = d.is_awaited AND d.is_after AND NOT was_suspended
    WHERE d.job_id = changed_id;

    IF was_suspended THEN
        PERFORM _skein_resume_jobs(ARRAY[changed_id], now, NOT has_due_time);
    ELSIF job.is_held AND NOT _skein_must_wait(changed_id) THEN
        PERFORM _skein_resume_jobs(ARRAY[changed_id], now, false);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_restarts(job skein_stored.skein_jobs, new_payload text, starts_over boolean) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT starts_over OR NOT job.has_begun AND (new_payload <> job.payload) IS TRUE
$$;

CREATE FUNCTION skein_stored._skein_result_of(ended_id bigint, outcome bigint, now bigint) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT r.result FROM skein_job_results r
        WHERE r.id = ended_id AND outcome = _skein_outcome_finished()
            AND NOT _skein_has_expired(r.expires_at, now));
END $$;

CREATE FUNCTION skein_stored._skein_resume_jobs(ids bigint[], instant double precision, are_due boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    exact_now CONSTANT BIGINT := _skein_to_microseconds(instant);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    resumed RECORD;
BEGIN
    UPDATE skein_steps s SET suspended_attempt = NULL
    WHERE s.job_id = ANY (ids) AND s.suspended_attempt IS NOT NULL;
    WITH changed AS (
        UPDATE skein_jobs j SET hold_reason = NULL, hold_place = NULL, hold_subject = NULL,
            (state, run_at, due_at) = (
                SELECT CASE WHEN is_later THEN _skein_scheduled()
                        WHEN j.limit_key IS NULL THEN _skein_pending() ELSE _skein_held() END,
                    CASE WHEN is_later THEN j.run_at
                        ELSE least(j.run_at, _skein_to_seconds(j.due_at), now) END,
                    CASE WHEN is_later THEN j.due_at END
                FROM (SELECT NOT are_due AND coalesce(j.due_at > exact_now, j.run_at > now + 1e11))
                    AS due (is_later))
        WHERE j.id = ANY (ids) AND (j.state IN (_skein_scheduled(), _skein_waiting())) IS TRUE
        RETURNING j.id, j.queue, j.limit_key
    )
    SELECT array_agg(c.id) AS ids, array_agg(c.queue) AS queues, array_agg(c.limit_key) AS keys
    INTO resumed FROM changed c;
    IF num_nonnulls(VARIADIC resumed.keys) > 0 THEN
        PERFORM _skein_assign_slots(resumed.queues, resumed.keys, resumed.ids, instant => instant);
    END IF;
    PERFORM _skein_wake_queues('queue ', resumed.queues) WHERE resumed.ids IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_review_jobs(queue_name text, ids bigint[], clock double precision, OUT reviewed_ids bigint[], OUT dead_ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    may_lock CONSTANT BOOLEAN := _skein_commits_at_once() OR NOT _skein_can_defer();
    job RECORD;
    failure TEXT;
    live_id BIGINT;
    released_ids BIGINT[] := '{}';
    early_ids BIGINT[] := '{}'; -- of the jobs whose wait is over before its deadline
BEGIN
    reviewed_ids := '{}';
    dead_ids := '{}';
    FOR job IN SELECT j.id, j.state, j.hold_place FROM skein_jobs j
        WHERE j.id = ANY (ids) AND _skein_awaits_jobs(j.id, j.attempts, j.state, j.hold_reason)
        ORDER BY j.id FOR NO KEY UPDATE SKIP LOCKED
    LOOP
        IF _skein_watch_dependencies(clock, job.id, '{}', may_lock) THEN
            reviewed_ids := reviewed_ids || job.id;
        END IF;
        failure := _skein_dependency_error(job.id);
        IF failure IS NOT NULL THEN
            UPDATE skein_jobs j SET state = _skein_dead(), ended_at = _skein_now(clock),
                last_error = failure
            WHERE j.id = job.id;
            dead_ids := dead_ids || job.id;
            CONTINUE;
        END IF;
        live_id := _skein_live_dependency(job.id, job.hold_place);
        -- A dependency with a higher id may have been redriven since the last review.
        IF live_id IS NULL AND job.hold_place IS NOT NULL THEN
            live_id := _skein_live_dependency(job.id);
        END IF;
        IF live_id IS NULL AND job.state = _skein_scheduled() THEN
            early_ids := early_ids || job.id;
        ELSIF live_id IS NULL THEN
            released_ids := released_ids || job.id;
        ELSIF live_id IS DISTINCT FROM job.hold_place THEN
            UPDATE skein_jobs j SET hold_place = live_id WHERE j.id = job.id;
        END IF;
    END LOOP;
    IF released_ids <> '{}' THEN
        PERFORM _skein_resume_jobs(released_ids, _skein_instant(clock), false);
    END IF;
    IF early_ids <> '{}' THEN
        PERFORM _skein_resume_jobs(early_ids, _skein_instant(clock), true);
    END IF;
    IF dead_ids <> '{}' THEN
        PERFORM _skein_pass_on_ends(dead_ids, NULL),
            _skein_announce_ends(ARRAY[queue_name], dead_ids);
    END IF;
    IF reviewed_ids <> '{}' THEN
        PERFORM _skein_wake('queue ' || queue_name); -- other claims have skipped the locked rows
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_revive(job skein_stored.skein_jobs, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF job.attempts > job.uncounted AND job.last_error <> 'expired' THEN
        job.errors := _skein_add_error(job.errors, job.attempts - job.uncounted, job.ended_at,
            job.last_error);
    END IF;
    IF job.unique_key IS NOT NULL THEN
        IF _skein_key_holder(job.queue, job.unique_key, now) <> job.id THEN
            job.unique_key := NULL;
        ELSE -- the job's own period goes on
            PERFORM _skein_pass_key(job.queue, k.key, job.id,
                CASE WHEN k.id = job.id THEN k.ends_at END, now)
            FROM skein_job_keys k WHERE k.queue = job.queue AND k.key = job.unique_key;
        END IF;
    END IF;

    INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, attempts, uncounted,
        max_attempts, created_at, headers, errors, checkpoint, unique_key, is_unique_running,
        limit_key, is_in_workflow, has_begun)
    VALUES (job.id, job.queue, CASE WHEN job.limit_key IS NULL THEN _skein_pending()
        ELSE _skein_held() END,
        job.payload, job.priority, now, job.attempts, job.attempts,
        _skein_add(job.attempts, greatest(job.max_attempts - job.uncounted, 1)), job.created_at,
        job.headers, job.errors, job.checkpoint, job.unique_key, job.is_unique_running,
        job.limit_key, job.is_in_workflow, job.has_begun);
    IF job.is_in_workflow THEN
        PERFORM _skein_reopen_workflow(job.id);
    END IF;
    PERFORM _skein_lower_watermark('queue ' || job.queue,
        _skein_rest_of_priority(job.priority, now, job.id));
    IF job.limit_key IS NOT NULL THEN
        PERFORM _skein_assign_slots(ARRAY[job.queue], ARRAY[job.limit_key], ARRAY[job.id],
            instant => now);
    END IF;
    PERFORM _skein_wake('queue ' || job.queue);
END $$;

CREATE FUNCTION skein_stored._skein_roll_up_history(now bigint, max_count integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    retention CONSTANT INTEGER := 30 * 86400;
    tier RECORD;
    part skein_history;
BEGIN
    IF NOT _skein_try_history_lock(-1) THEN
        RETURN;
    END IF;
    FOR tier IN SELECT *
    FROM (VALUES (60, 3600, 900), (900, 86400, 21600), (21600, retention, 21600))
        AS tiers (width, span, next_width)
    LOOP
        FOR part IN SELECT * FROM _skein_take_history(tier.width, _skein_min_bigint(),
            (now - tier.span) / tier.next_width * tier.next_width, max_count)
        LOOP
            CONTINUE WHEN tier.next_width = tier.width;
            part.width := tier.next_width;
            part.starts_at := part.starts_at / part.width * part.width;
            PERFORM _skein_merge_history(part);
        END LOOP;
        -- Rows from a clock that was far ahead would never expire. To a clock that has not been
        -- set, all rows look like that.
        IF now >= _skein_earliest_true_time() THEN
            PERFORM FROM _skein_take_history(tier.width, now + retention,
                _skein_max_bigint(), max_count);
        END IF;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_running_jobs(queue_name text) RETURNS TABLE(id bigint, state smallint, claimed_in bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT job.* FROM (SELECT) AS one_row LEFT JOIN _skein_place_watermark(queue_name) AS m ON true
    CROSS JOIN LATERAL (
        SELECT j.id, j.state, j.claimed_in FROM skein_jobs j
        WHERE j.id = ANY (m.ids)
            AND (j.worker IS NOT NULL AND j.state < _skein_finished()) IS NOT FALSE
        UNION
        SELECT claimed.* FROM (
            SELECT coalesce(m.next_transaction, 0), _skein_max_bigint()
            UNION ALL
            SELECT unnest(m.open_transactions), unnest(m.open_transactions)) AS unseen (low, high)
        CROSS JOIN LATERAL (
            SELECT j.id, j.state, j.claimed_in FROM skein_jobs j
            WHERE j.queue = queue_name AND j.claimed_in BETWEEN unseen.low AND unseen.high
                AND (j.state < _skein_finished() AND j.worker IS NOT NULL) IS TRUE
            ORDER BY j.claimed_in) AS claimed) AS job
$$;

CREATE FUNCTION skein_stored._skein_save_offsets(topics text[], names text[], offsets bigint[]) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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

CREATE FUNCTION skein_stored._skein_save_results(now bigint, ids bigint[], results text[], ttls bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    start CONSTANT BIGINT := _skein_cleanup_start('results', now);
    next_start BIGINT;
BEGIN
    INSERT INTO skein_job_results (id, result, created_at, expires_at)
    SELECT r.id, r.result, now, _skein_add(now, nullif(r.ttl, 0))
    FROM unnest(ids, results, ttls) AS r (id, result, ttl)
    ON CONFLICT (id) DO UPDATE SET result = EXCLUDED.result, expires_at = EXCLUDED.expires_at;

    WITH removed AS (
        DELETE FROM skein_job_results WHERE id = ANY (ARRAY(
            SELECT id FROM skein_job_results
            WHERE expires_at BETWEEN greatest(start, _skein_first_true_time(now)) AND now
            ORDER BY expires_at LIMIT cardinality(ids) * 2 FOR UPDATE SKIP LOCKED))
        RETURNING expires_at
    )
    SELECT coalesce(max(expires_at), now) INTO next_start FROM removed;
    PERFORM _skein_advance_cleanup('results', now, start, next_start);
END $$;

CREATE FUNCTION skein_stored._skein_save_steps(clock double precision, ids bigint[], workers text[], all_attempts bigint[], step_numbers bigint[], kinds text[], names text[], new_values text[], durations bigint[], new_errors text[], are_repeated boolean[], parent_numbers bigint[], child_ids bigint[], are_created boolean[]) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    accepted BIGINT[]; -- the indexes of the steps whose fences hold
    saved BIGINT[];
    begun_ids BIGINT[];
BEGIN
    -- IS TRUE makes each IN a lookup in a hash table, instead of a join.
    WITH locked AS (
        UPDATE skein_jobs j SET is_in_workflow = true
        WHERE j.id = ANY (ids) AND (j.state IN (_skein_pending(), _skein_processing())
            AND (j.id, j.worker, j.attempts) IN (SELECT * FROM unnest(ids, workers, all_attempts))
        ) IS TRUE
        RETURNING j.id, j.worker, j.attempts
    ), steps AS (
        SELECT * FROM unnest(ids, workers, all_attempts, step_numbers, kinds, names, new_values,
                durations, new_errors) WITH ORDINALITY
            AS s (id, worker, attempt, number, kind, name, value, duration, error, n)
        WHERE ((id, worker, attempt) IN (SELECT * FROM locked)) IS TRUE
    ), inserted AS (
        INSERT INTO skein_steps (job_id, number, kind, name, began_at, ended_at, value, error)
        SELECT id, number, kind, name, now - duration, now, value, error FROM steps
        ON CONFLICT DO NOTHING RETURNING job_id, number
    )
    SELECT ARRAY(SELECT n FROM steps), ARRAY(SELECT job_id FROM inserted),
        ARRAY(SELECT min(n) FROM steps WHERE ((id, number) IN (SELECT * FROM inserted)) IS TRUE
            GROUP BY id, number)
    INTO accepted, begun_ids, saved;
    PERFORM _skein_note_new_steps(begun_ids);

    IF cardinality(child_ids) > 0 THEN
        PERFORM _skein_add_children(clock, ids[n], array_agg(id),
            array_agg(id) FILTER (WHERE is_created))
        FROM unnest(parent_numbers, child_ids, are_created) AS child (n, id, is_created)
        WHERE n = ANY (saved) GROUP BY n;
    END IF;
    IF cardinality(saved) < cardinality(accepted) THEN
        WITH ended AS (
            UPDATE skein_steps s SET ended_at = now, value = new_values[n]
            FROM (SELECT unnest(accepted) EXCEPT SELECT unnest(saved)) AS existing (n)
            WHERE s.job_id = ANY (ARRAY[ids[n]]) AND s.number = step_numbers[n]
                AND (s.kind = kinds[n] AND s.name = names[n]
                    AND (s.kind = 'jobs' OR are_repeated[n] AND s.value = new_values[n])) IS TRUE
            RETURNING n
        )
        SELECT saved || ARRAY(SELECT n FROM ended) INTO saved;
    END IF;
    RETURN QUERY SELECT unnest(saved) ORDER BY 1;
END $$;

CREATE FUNCTION skein_stored._skein_schema_channel() RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT 'skein_' || s.tableoid || '_' || s.secret FROM skein_wake_secret s
        ORDER BY s.secret LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_second_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean, max_attempts bigint DEFAULT 0, may_take_suspect boolean DEFAULT false) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
DECLARE
    min_class CONSTANT INT := least(greatest(min_priority, 0), _skein_top_class());
    chosen BIGINT;
BEGIN
    IF routing_keys IS NULL THEN
        -- First the groups that were never served, then the others.
        FOR first_level IN 0 .. _skein_class_count() BY _skein_class_count() LOOP
            RETURN QUERY
            SELECT f.* FROM generate_series(min_class, _skein_top_class()) AS class
            CROSS JOIN LATERAL (
                SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
                WHERE g.locked_by IS NULL AND g.priority >= 0
                    AND least(g.priority, _skein_top_class()) = class
                    AND g.turn >= starts[first_level + class + 1]
                    AND g.turn <= CASE WHEN first_level = 0 THEN -1 ELSE _skein_max_bigint() END
                    AND (NOT needs_message OR _skein_second_has_message(g.group_id))
                ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f;
            GET DIAGNOSTICS chosen = ROW_COUNT;
            -- Groups that were served before must still compete with the lapsed ones below.
            IF first_level = 0 AND chosen >= most THEN
                RETURN;
            END IF;
        END LOOP;
    ELSE
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level
        CROSS JOIN unnest(routing_keys) AS k CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key = k
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_second_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE level % _skein_class_count() >= min_class;
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key IS NULL
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_second_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE or_without_key AND level % _skein_class_count() >= min_class;
    END IF;
    -- A lease lapses here. No index orders these groups by turn, so only those that lapsed first
    -- are sorted: 256 more than are needed, as on SQLite.
    RETURN QUERY
    WITH lapsed AS (
        SELECT g.ctid AS tid, g.turn,
            max_attempts > 0
                AND _skein_second_is_suspect(g.group_id, g.locked_by, max_attempts) AS is_suspect
        FROM second_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment AND g.priority >= min_priority
            AND g.lock_expiry >= starts[_skein_blocked_level() + 1]
            AND (NOT needs_message OR _skein_second_has_message(g.group_id))
            AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                OR or_without_key AND g.routing_key IS NULL)
            AND (max_attempts = 0 OR may_take_suspect
                OR NOT _skein_second_is_suspect(g.group_id, g.locked_by, max_attempts))
        ORDER BY g.lock_expiry LIMIT most + 256
    ), allowed AS (
        SELECT * FROM lapsed l WHERE NOT l.is_suspect
        UNION ALL
        (SELECT * FROM lapsed l WHERE l.is_suspect ORDER BY l.turn LIMIT 1)
    )
    SELECT f.* FROM (SELECT * FROM allowed l ORDER BY l.turn) AS l CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, g.locked_by <> '__parked__' FROM second_transport_groups g
        -- Another claim may just have taken it. IS TRUE keeps the planner from the index of leases.
        WHERE g.ctid = l.tid AND (g.locked_by IS NOT NULL AND g.lock_expiry < moment) IS TRUE
            AND NOT _skein_is_extended(g.locked_by, moment)
        FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored._skein_second_choose_by_message(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean) RETURNS TABLE(place tid, group_id text, turn bigint, had_lapsed boolean)
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN QUERY
    WITH RECURSIVE names (name) AS (
        SELECT min(m.group_id) FROM second_transport_messages m
        UNION ALL
        SELECT (SELECT min(m.group_id) FROM second_transport_messages m WHERE m.group_id > n.name)
        FROM names n WHERE n.name IS NOT NULL
    ), candidates AS (
        SELECT g.* FROM (SELECT * FROM names LIMIT _skein_slice_size()) AS n CROSS JOIN LATERAL (
            SELECT g.ctid AS tid, g.turn FROM second_transport_groups g WHERE g.group_id = n.name
                AND (g.priority >= min_priority
                    AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                        OR or_without_key AND g.routing_key IS NULL)) IS TRUE OFFSET 0) AS g
    )
    SELECT f.* FROM (SELECT * FROM candidates c ORDER BY c.turn) AS c CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, false FROM second_transport_groups g
        WHERE g.ctid = c.tid AND (g.locked_by IS NULL) IS TRUE FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

CREATE FUNCTION skein_stored._skein_second_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[], max_attempts bigint DEFAULT 0, may_take_suspect boolean DEFAULT false) RETURNS TABLE(number bigint, pause double precision, seq bigint, group_id text, event text, lease_end double precision, had_lapsed boolean, headers text, attempts bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
    requested CONSTANT BIGINT := cardinality(tokens);
    claimed BIGINT := 0;
    claimed_now BIGINT;
    tids TID[];
    names TEXT[];
    lapses BOOLEAN[];
    watermark RECORD;
    starts BIGINT[];
    most BIGINT;
    empty_count BIGINT := 0;
    removed_count BIGINT := 0;
    needs_message BOOLEAN := false;
    is_unfinished BOOLEAN := false;
BEGIN
    PERFORM _skein_need_new_numbers();
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    watermark := _skein_read_watermark('transport second_');
    starts := _skein_second_starts(watermark.ranges);
    LOOP
        most := requested - claimed + empty_count; -- where one group was empty, there may be many
        IF is_unfinished THEN
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses FROM _skein_second_choose_by_message(requested - claimed,
                min_priority, routing_keys, or_without_key) AS c;
        ELSE
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses
            FROM (SELECT * FROM _skein_second_choose(most, min_priority, routing_keys,
                or_without_key, moment, starts, needs_message, max_attempts, may_take_suspect)
                ORDER BY turn LIMIT most) AS c;
        END IF;
        EXIT WHEN names IS NULL;
        PERFORM _skein_second_follow_clock(moment);

        RETURN QUERY
        WITH heads AS MATERIALIZED (
            SELECT claimed + row_number() OVER () AS number, h.*,
                nextval('skein_second_turns') AS turn
            FROM (SELECT c.tid, c.group_id, c.had_lapsed, m.*
                FROM unnest(tids, names, lapses) WITH ORDINALITY
                    AS c (tid, group_id, had_lapsed, number)
                CROSS JOIN LATERAL (SELECT m.ctid AS head, m.seq, m.event, m.headers, m.attempts
                    FROM second_transport_messages m
                    -- With an equality, the planner could take the order from the primary key.
                    WHERE m.group_id BETWEEN c.group_id AND c.group_id
                    ORDER BY m.group_id, m.seq LIMIT 1) AS m
                ORDER BY c.number LIMIT requested - claimed) AS h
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
        may_take_suspect := may_take_suspect AND true <> ALL (lapses);
        EXIT WHEN claimed_now = cardinality(names) OR is_unfinished;
        -- Some groups had no messages. Remove them, and choose again. Those that a publisher has
        -- locked are still in their places afterwards; if there are only such groups, skip them.
        removed_count := removed_count + _skein_second_remove_empty(tids);
        EXIT WHEN claimed = requested OR cardinality(names) < most;
        empty_count := empty_count + cardinality(names) - claimed_now;
        is_unfinished := empty_count >= _skein_slice_size() AND removed_count > 0;
        needs_message := empty_count >= _skein_slice_size();
    END LOOP;
    -- Every 250 messages or so: often enough for short scans, and seldom enough for few writes.
    IF claimed > 0 AND (watermark.needs_merge
        OR _skein_is_time_to_raise(pg_sequence_last_value('skein_second_turns'), claimed, 250))
    THEN
        PERFORM _skein_second_raise_watermark(moment);
    END IF;
    IF claimed < requested THEN
        RETURN QUERY
        SELECT 0::BIGINT,
            CASE WHEN is_unfinished THEN _skein_unfinished_pause()
                ELSE min(g.lock_expiry) - moment + 0.000001 END,
            NULL::BIGINT, NULL, NULL, NULL::DOUBLE PRECISION, NULL::BOOLEAN, NULL, NULL::BIGINT
        FROM second_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry BETWEEN moment AND moment + 5;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_second_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF lease_end > moment AND EXISTS (SELECT FROM second_transport_groups g
        WHERE g.group_id = name
            AND (g.locked_by = token
                AND (g.lock_expiry > moment OR _skein_is_extended(token, moment))) IS TRUE
            AND NOT EXISTS (SELECT FROM second_transport_groups l WHERE l.group_id = name
                FOR NO KEY UPDATE SKIP LOCKED))
    THEN
        PERFORM _skein_record_extension(token, lease_end, moment);
        RETURN true;
    END IF;
    UPDATE second_transport_groups g SET lock_expiry = lease_end, grace_end = NULL
    WHERE g.group_id = name AND (g.locked_by = token) IS TRUE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_forget_extensions(token);
    IF untried_seq IS NOT NULL THEN
        UPDATE second_transport_messages m SET attempts = m.attempts - 1
        WHERE m.group_id = name AND m.seq = untried_seq AND m.attempts > 0;
    END IF;
    IF lease_end <= moment THEN
        PERFORM _skein_wake('transport second_');
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_second_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[]) RETURNS TABLE(number bigint, lease_end double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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
    IF verbs && '{extend,park}' THEN
        PERFORM pg_current_xact_id(); -- for the low watermarks
        PERFORM _skein_second_follow_clock(moment);
    END IF;
    -- All parks share one token, so only the message can show that it is still the same park.
    IF '__parked__' = ANY (tokens) THEN
        PERFORM FROM second_transport_groups g WHERE g.group_id = ANY (group_ids)
        ORDER BY g.group_id COLLATE "C" FOR NO KEY UPDATE;
        tokens := ARRAY(
            SELECT CASE WHEN r.token <> '__parked__' OR _skein_second_places(ARRAY[r.seq]) <> '{}'
                THEN r.token END
            FROM unnest(tokens, seqs) WITH ORDINALITY AS r (token, seq, number) ORDER BY r.number);
    END IF;
    IF 'extend' = ANY (verbs) THEN
        extended := ARRAY(
            SELECT r.number FROM unnest(verbs, group_ids, tokens, lengths, are_untried, seqs)
                WITH ORDINALITY AS r (verb, group_id, token, length, is_untried, seq, number)
            WHERE CASE WHEN r.verb = 'extend' THEN _skein_second_extend(r.group_id, r.token, moment,
                moment + r.length, CASE WHEN r.is_untried THEN r.seq END) END);
    END IF;

    SELECT array_agg(request.number), array_agg(l.tid),
        array_agg(request.number) FILTER (WHERE request.verb IN ('ack', 'move', 'shelve')),
        array_agg(l.tid) FILTER (WHERE request.verb IN ('ack', 'move', 'shelve')),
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
        WHERE m.ctid = ANY ((SELECT _skein_second_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE AND m.attempts > 0;
    END IF;
    IF 'shelve' = ANY (verbs) THEN
        PERFORM _skein_shelve_message(floor(moment)::bigint, letters_of[n], new_events[n],
            new_headers[n], m.attempts, all_errors[n], left('second_', -1), m.group_id, g.priority,
            g.routing_key, m.event, m.headers)
        FROM unnest(removed) AS n
        CROSS JOIN LATERAL (SELECT *
            FROM second_transport_messages m
            WHERE m.group_id = group_ids[n] AND m.seq = seqs[n] OFFSET 0) AS m
        CROSS JOIN LATERAL (SELECT * FROM second_transport_groups g
            WHERE g.group_id = m.group_id OFFSET 0) AS g
        WHERE verbs[n] = 'shelve';
    END IF;
    IF removed IS NOT NULL THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(removed) AS n);
        DELETE FROM second_transport_messages m
        WHERE m.ctid = ANY ((SELECT _skein_second_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE;
        PERFORM _skein_second_remove_empty(shrunk_groups);
    END IF;

    IF 'park' = ANY (verbs) THEN
        UPDATE second_transport_groups g
        SET lock_expiry = moment + lengths[n], locked_by = '__parked__'
        FROM unnest(held, held_groups) AS h (n, tid) WHERE g.ctid = h.tid AND verbs[n] = 'park';
    END IF;
    UPDATE second_transport_groups g SET locked_by = NULL, lock_expiry = moment
    WHERE g.ctid = ANY (freed_groups);
    IF FOUND OR 'park' = ANY (verbs) THEN -- a group with messages is free, or will be
        PERFORM _skein_wake('transport second_');
    END IF;

    IF 'move' = ANY (verbs) THEN
        PERFORM _skein_second_publish(moment, array_agg(new_groups[n]), array_agg(new_events[n]),
            array_agg(0::BIGINT), array_agg(new_keys[n]), array_agg(false),
            array_agg(new_headers[n]))
        FROM unnest(removed) AS n WHERE verbs[n] = 'move' HAVING count(*) > 0;
    END IF;
    RETURN QUERY SELECT n, moment + lengths[n] FROM unnest(held || extended) AS n ORDER BY n;
END $$;

CREATE FUNCTION skein_stored._skein_second_follow_clock(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM _skein_lower_watermark('transport second_',
        _skein_second_rest_of_level(_skein_blocked_level(), floor(moment)::bigint), true);
END $$;

CREATE FUNCTION skein_stored._skein_second_has_message(name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN EXISTS (SELECT FROM second_transport_messages m WHERE m.group_id = name);
END $$;

CREATE FUNCTION skein_stored._skein_second_has_removed(names text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM second_transport_groups g WHERE g.group_id = ANY (names) FOR KEY SHARE;
    RAISE no_data_found;
EXCEPTION
    WHEN no_data_found THEN RETURN false;
    WHEN serialization_failure THEN RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_second_is_suspect(name text, holder text, max_attempts bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF max_attempts = 0 OR holder = '__parked__' THEN
        RETURN false;
    END IF;
    RETURN ((SELECT m.attempts FROM second_transport_messages m
        WHERE m.group_id BETWEEN name AND name
        ORDER BY m.group_id, m.seq LIMIT 1) = max_attempts - 1) IS TRUE;
END $$;

CREATE FUNCTION skein_stored._skein_second_lower_mark() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    max_bigint CONSTANT BIGINT := 9223372036854775807 /* max_bigint */;
    level BIGINT;
    number BIGINT;
    own_table REGCLASS;
BEGIN
    SELECT to_regclass(p.pronamespace::regnamespace || '.second_transport_groups') INTO own_table
    FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid
    WHERE t.tgrelid = TG_RELID AND t.tgname = TG_NAME AND p.proname = '_skein_second_lower_mark'
        AND pg_get_userbyid(p.proowner) = current_user; -- an old snapshot may show another function
    IF NOT FOUND THEN -- the transaction's snapshot is older than the installation of this trigger
        RETURN NULL;
    ELSIF coalesce(pg_partition_root(TG_RELID), TG_RELID) IS DISTINCT FROM own_table THEN
        -- A role with EXECUTE has attached this function to a table of its own.
        RAISE insufficient_privilege
            USING MESSAGE = 'this trigger is only for second_transport_groups';
    END IF;
    level := CASE WHEN NEW.locked_by IS NOT NULL THEN 10 /* blocked_level */
        ELSE least(NEW.priority, 4 /* top_class */)
            + CASE WHEN NEW.turn < 0 THEN 0 ELSE 5 /* class_count */ END END;
    number := CASE WHEN NEW.locked_by IS NULL THEN NEW.turn ELSE floor(NEW.lock_expiry)::bigint END;
    IF NEW.priority >= 0 THEN
        EXECUTE format('INSERT INTO %1$I.skein_watermark_requests (list, generation, range)
            SELECT $1, coalesce($4, m.generation), needed
            FROM %1$I.skein_range($2, $3) AS needed LEFT JOIN (SELECT * FROM %1$I.skein_watermarks
                WHERE list BETWEEN $1 AND $1 ORDER BY list DESC LIMIT 1) AS m ON true
            WHERE $4 IS NOT NULL
                OR NOT (m.ranges @> needed AND coalesce(m.proposed @> needed, true))',
            TG_TABLE_SCHEMA)
        USING 'transport second_'::text, ARRAY[level, number], ARRAY[level, max_bigint],
            CASE WHEN current_setting('transaction_isolation') <> 'read committed'
                THEN max_bigint END;
    END IF;
    RETURN NULL;
END $_$;

CREATE FUNCTION skein_stored._skein_second_places(seqs bigint[]) RETURNS tid[]
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $$
BEGIN
    RETURN ARRAY(SELECT m.ctid FROM second_transport_messages m WHERE m.seq = ANY (seqs)
        ORDER BY m.seq);
END $$;

CREATE FUNCTION skein_stored._skein_second_publish(clock double precision, group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    has_snapshot CONSTANT BOOLEAN := current_setting('transaction_isolation') <> 'read committed';
    removed TEXT[] := '{}'; -- groups that only an old snapshot still shows
    has_all_groups BOOLEAN := false;
BEGIN
    PERFORM pg_current_xact_id(); -- the low watermarks need this before any turn is taken
    PERFORM _skein_need_new_numbers();
    IF has_snapshot AND _skein_second_has_removed(group_ids) THEN
        removed := ARRAY(SELECT name FROM unnest(group_ids) AS name
            WHERE _skein_second_has_removed(ARRAY[name]));
    END IF;
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_second_turns')
                - CASE WHEN request.is_last THEN 0 ELSE _skein_new_turn_offset() END AS turn
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS number) AS message
                ORDER BY group_id COLLATE "C", number) AS first_message
                ORDER BY number OFFSET 0) AS request
            WHERE CASE WHEN request.group_id = ANY (removed) THEN true
                ELSE NOT EXISTS (SELECT FROM second_transport_groups g
                    WHERE g.group_id = request.group_id
                    OFFSET 0 FOR KEY SHARE) END
        ), created AS (
            INSERT INTO second_transport_groups (group_id, priority, routing_key, turn)
            SELECT m.group_id, m.priority, m.routing_key, m.turn FROM missing m
            ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
        EXIT WHEN has_snapshot; -- a conflict was with its own row; any other one is an error
    END LOOP;

    clock := _skein_instant(clock);
    INSERT INTO second_transport_messages (group_id, event, headers, published_at)
    SELECT unnest(group_ids), unnest(events), unnest(all_headers), clock;
    PERFORM _skein_wake('transport second_');
END $$;

CREATE FUNCTION skein_stored._skein_second_raise_watermark(moment double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        _skein_lock_watermark('transport second_', 'second_transport_groups');
    last_turn CONSTANT BIGINT := coalesce(pg_sequence_last_value('skein_second_turns'), 0);
    starts BIGINT[];
    seen skein_ranges := '{}';
    highest BIGINT;
    lowest BIGINT;
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    END IF;
    starts := _skein_second_starts(watermark.ranges);
    FOR level IN 0 .. _skein_blocked_level() LOOP
        IF level = _skein_blocked_level() THEN
            highest := floor(moment);
            SELECT floor(g.lock_expiry) INTO lowest FROM second_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= starts[level + 1]
                AND g.lock_expiry < highest
            ORDER BY g.lock_expiry LIMIT 1;
        ELSE
            highest := last_turn - CASE WHEN level < _skein_class_count()
                THEN _skein_new_turn_offset() ELSE _skein_turn_lag() END;
            SELECT g.turn INTO lowest FROM second_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn BETWEEN starts[level + 1] AND highest
            ORDER BY g.turn LIMIT 1;
        END IF;
        seen := seen + skein_ranges(_skein_second_rest_of_level(level, coalesce(lowest, highest)));
    END LOOP;
    PERFORM _skein_raise_watermark(watermark, seen);
END $$;

CREATE FUNCTION skein_stored._skein_second_remove_empty(tids tid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    removed_count BIGINT := 0;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN 0;
    END IF;
    tids := ARRAY(SELECT g.ctid FROM second_transport_groups g WHERE g.ctid = ANY (tids)
        AND NOT EXISTS (SELECT FROM second_transport_messages m
            WHERE m.group_id = g.group_id OFFSET 0)
        FOR UPDATE SKIP LOCKED);
    IF tids <> '{}' THEN
        DELETE FROM second_transport_groups g WHERE g.ctid = ANY (tids) AND NOT EXISTS (
            SELECT FROM second_transport_messages m WHERE m.group_id = g.group_id OFFSET 0);
        GET DIAGNOSTICS removed_count = ROW_COUNT;
    END IF;
    RETURN removed_count;
END $$;

CREATE FUNCTION skein_stored._skein_second_renew_lapsed(clock double precision, look_back double precision, length double precision, step double precision) RETURNS double precision
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    new_end CONSTANT DOUBLE PRECISION := now + length;
    lease RECORD;
BEGIN
    IF NOT has_table_privilege('second_transport_groups', 'UPDATE') THEN
        RETURN new_end;
    END IF;
    FOR lease IN SELECT g.group_id, grace.ends_at
        FROM second_transport_groups g, _skein_grace_end(g.lock_expiry,
            CASE WHEN g.grace_end = g.lock_expiry
                AND NOT _skein_is_extended(g.locked_by, g.grace_end) THEN g.lapsed_before_grace END,
            now, new_end, step) AS grace (ends_at)
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= now - look_back
            AND g.lock_expiry < new_end AND g.locked_by <> '__parked__'
            AND grace.ends_at IS NOT NULL
        FOR NO KEY UPDATE OF g SKIP LOCKED
    LOOP
        UPDATE second_transport_groups g SET lock_expiry = lease.ends_at, grace_end = lease.ends_at,
            lapsed_before_grace = g.lock_expiry < now
        WHERE g.group_id = lease.group_id;
    END LOOP;
    IF FOUND THEN
        PERFORM _skein_second_follow_clock(now);
    END IF;
    RETURN new_end;
END $$;

CREATE FUNCTION skein_stored._skein_second_rest_of_level(level bigint, number bigint) RETURNS skein_stored.skein_range
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT skein_range(ARRAY[level, number], ARRAY[level, _skein_max_bigint()])
$$;

CREATE FUNCTION skein_stored._skein_second_starts(ranges skein_stored.skein_ranges) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN ARRAY(
        SELECT (lower(ranges * skein_ranges(_skein_second_rest_of_level(level,
            CASE WHEN level = _skein_blocked_level() THEN _skein_min_bigint()
                WHEN level < _skein_class_count() THEN -_skein_new_turn_offset() ELSE 0 END))))[2]
        FROM generate_series(0, _skein_blocked_level()) AS level);
END $$;

CREATE FUNCTION skein_stored._skein_second_take_turn() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    NEW.turn := nextval(format('%I.skein_second_turns', TG_TABLE_SCHEMA));
    RETURN NEW;
END $$;

CREATE FUNCTION skein_stored._skein_seconds_option(options jsonb, name text, accepted text DEFAULT 'any number'::text) RETURNS double precision
    LANGUAGE sql
    AS $$
    SELECT _skein_checked_seconds(name, _skein_option(options, name, 'number')::numeric, accepted)
$$;

CREATE FUNCTION skein_stored._skein_send_signal(clock double precision, signal_name text, new_value text, ttl bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    exact_now CONSTANT BIGINT := _skein_exact_now(clock);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    expiry CONSTANT BIGINT := _skein_add(now, nullif(ttl, 0));
BEGIN
    -- The condition keeps a needless signal from locking the row of the one that is kept.
    INSERT INTO skein_signals AS s (name, value, sent_at, expires_at)
    SELECT signal_name, new_value, exact_now, expiry
    WHERE NOT EXISTS (SELECT FROM skein_signals kept
        WHERE kept.name = signal_name AND NOT _skein_has_expired(kept.expires_at, now))
    ON CONFLICT (name) DO UPDATE SET value = new_value, sent_at = exact_now, expires_at = expiry
    WHERE _skein_has_expired(s.expires_at, now);
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_announce_signal(s) FROM skein_signals s WHERE s.name = signal_name;
    PERFORM _skein_remove_expired_signals(now, 2);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_serve_all_reviews(queue_name text, clock double precision, max_jobs bigint) RETURNS TABLE(id bigint, last_error text)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    slice RECORD;
BEGIN
    LOOP
        slice := _skein_serve_reviews(queue_name, clock);
        RETURN QUERY
        SELECT j.id, j.last_error FROM skein_jobs j WHERE j.id = ANY (slice.dead_ids) ORDER BY j.id;
        PERFORM _skein_drop_dead_letters(ARRAY[queue_name], cardinality(slice.dead_ids))
        WHERE slice.dead_ids <> '{}';
        max_jobs := max_jobs - cardinality(slice.dead_ids);
        EXIT WHEN NOT slice.has_more OR max_jobs <= 0;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_serve_in_claim(requests skein_stored.skein_slot_requests[], clock double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' AND NOT _skein_can_defer() THEN
        PERFORM _skein_serve_slot_requests(requests, clock, NOT _skein_commits_at_once());
    ELSE
        PERFORM _skein_submit_slot_requests(requests, clock);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_serve_list(list skein_stored.skein_waiting_lists, microsecond bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    start_at CONSTANT BIGINT :=
        least(greatest(list.release_at, microsecond - list.slack), microsecond);
    steps CONSTANT BIGINT := 1 + (microsecond - start_at) / list.spacing;
    released_ids CONSTANT BIGINT[] := ARRAY(
        SELECT j.id FROM skein_jobs j
        WHERE j.queue COLLATE "C" = list.queue AND j.state = _skein_waiting()
            AND j.hold_reason = 'rate_limit' AND j.hold_subject = list.name
        ORDER BY j.hold_place, j.id LIMIT steps * list.batch FOR NO KEY UPDATE SKIP LOCKED);
BEGIN
    UPDATE skein_jobs j
    SET state = CASE WHEN j.limit_key IS NULL THEN _skein_pending() ELSE _skein_held() END
    WHERE j.id = ANY (released_ids);
    IF cardinality(released_ids) < steps * list.batch AND EXISTS (SELECT FROM skein_waiting_lists l
        WHERE l.queue = list.queue AND l.name = list.name FOR UPDATE SKIP LOCKED)
    THEN -- a statement of its own sees the jobs that have joined until the lock
        DELETE FROM skein_waiting_lists l WHERE l.queue = list.queue AND l.name = list.name
            AND NOT EXISTS (SELECT FROM _skein_jobs_of_list(list.queue, list.name));
    END IF;
    UPDATE skein_waiting_lists l
    SET release_at = start_at + steps * list.spacing, set_at = microsecond
    WHERE l.queue = list.queue AND l.name = list.name;
    RETURN released_ids;
END $$;

CREATE FUNCTION skein_stored._skein_serve_lists(queue_name text, clock double precision) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    list skein_waiting_lists;
    list_count INTEGER := 0;
    released_ids BIGINT[] := '{}';
BEGIN
    IF NOT _skein_commits_at_once() THEN
        RETURN false;
    END IF;
    WHILE greatest(list_count, cardinality(released_ids)) < _skein_slice_size() LOOP
        SELECT * INTO list FROM skein_waiting_lists l
        WHERE l.queue COLLATE "C" = queue_name AND l.release_at <= microsecond
        ORDER BY l.release_at LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            SELECT * INTO list FROM skein_waiting_lists l
            WHERE l.queue COLLATE "POSIX" = queue_name AND l.set_at > microsecond + 1000000
            ORDER BY l.set_at LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED;
            EXIT WHEN NOT FOUND;
        END IF;
        list_count := list_count + 1;
        released_ids := released_ids || _skein_serve_list(list, microsecond);
    END LOOP;
    IF released_ids <> '{}' THEN
        PERFORM _skein_assign_slots(array_agg(j.queue), array_agg(j.limit_key), array_agg(j.id),
            instant => clock)
        FROM skein_jobs j WHERE j.id = ANY (released_ids) AND (j.limit_key IS NOT NULL) IS TRUE
        HAVING count(*) > 0;
        PERFORM _skein_wake('queue ' || queue_name);
    END IF;
    RETURN list.name IS NOT NULL;
END $$;

CREATE FUNCTION skein_stored._skein_serve_reviews(queue_name text, clock double precision, OUT dead_ids bigint[], OUT has_more boolean, OUT has_locked_jobs boolean) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    request_rows TID[];
    ids BIGINT[];
    transaction_ids BIGINT[];
    held_ids BIGINT[];
    review RECORD;
    served_rows TID[];
BEGIN
    SELECT coalesce(array_agg(r.ctid), '{}'), coalesce(array_agg(r.job_id), '{}'),
        array_agg(r.transaction_id)
    INTO request_rows, ids, transaction_ids
    FROM (SELECT own.ctid, own.job_id, own.transaction_id FROM skein_review_requests own
        WHERE own.queue = queue_name AND own.transaction_id >= _skein_request_horizon(queue_name)
        LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED) AS r;
    held_ids := ARRAY(SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (ids) AND _skein_awaits_jobs(j.id, j.attempts, j.state, j.hold_reason));
    review := _skein_review_jobs(queue_name, held_ids, clock);
    PERFORM _skein_forget_workflows(ids);

    -- A job that is not locked here may be held and reviewed before this transaction commits. That
    -- review would miss what this transaction has done, so its own requests for such a job stay.
    served_rows := ARRAY(
        SELECT r.tid FROM unnest(request_rows, ids, transaction_ids) AS r (tid, id, transaction_id)
        WHERE r.transaction_id <> txid_current_if_assigned() OR r.id = ANY (review.reviewed_ids)
        EXCEPT
        SELECT request_rows[array_position(ids, locked.id)]
        FROM (SELECT unnest(held_ids) EXCEPT SELECT unnest(review.reviewed_ids)) AS locked (id));
    DELETE FROM skein_review_requests r WHERE r.ctid = ANY (served_rows);
    -- Unserved requests go to the back, or a slice of them would hide all later ones.
    IF cardinality(request_rows) = _skein_slice_size() THEN
        UPDATE skein_review_requests r SET transaction_id = DEFAULT
        WHERE r.ctid = ANY (request_rows);
    END IF;
    dead_ids := review.dead_ids;
    has_locked_jobs := cardinality(served_rows) < cardinality(request_rows);
    has_more := dead_ids <> '{}' OR cardinality(request_rows) = _skein_slice_size()
        AND served_rows <> '{}';
END $$;

CREATE FUNCTION skein_stored._skein_serve_slot_request_in_commit() RETURNS trigger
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
        SELECT array_agg(r) AS requests, max((r).instant) AS instant INTO own FROM taken;
        PERFORM _skein_serve_slot_requests(_skein_merge_slot_requests(own.requests), own.instant,
            _skein_is_fired_early());
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_serve_slot_requests(requests skein_stored.skein_slot_requests[], clock double precision, may_stay_open boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
    limits skein_job_limits[];
    queues TEXT[];
BEGIN
    SELECT array_agg(CASE WHEN _skein_may_lock_key(r.queue, r.key, may_stay_open)
            THEN _skein_lock_limit(r) ELSE _skein_postpone_request(r) END),
        ARRAY(SELECT DISTINCT n.queue FROM unnest(requests) AS n)
    INTO limits, queues FROM unnest(requests) AS r;
    PERFORM _skein_grant_slots(
        ARRAY(SELECT _skein_update_limit(unnest(limits), unnest(requests),
            EXISTS (SELECT FROM unnest(queues) AS q
                WHERE EXISTS (SELECT FROM _skein_find_settings(q) AS s
                        WHERE s.key_concurrency IS NOT NULL OFFSET 0)
                    -- Reading this column rules out an index-only scan of all keys.
                    OR EXISTS (SELECT FROM skein_key_settings s
                        WHERE s.queue = q AND s.concurrency > 0
                        ORDER BY s.key DESC OFFSET 0)))
        ),
        ARRAY(SELECT unnest(r.arrivals) FROM unnest(requests) AS r), _skein_now(clock));
END $$;

CREATE FUNCTION skein_stored._skein_serve_waits(INOUT search skein_stored.skein_search, clock double precision) RETURNS skein_stored.skein_search
    LANGUAGE plpgsql
    AS $$
DECLARE
    signals CONSTANT RECORD := _skein_deliver_signals(search.queue, clock,
        _skein_commits_at_once() AND NOT search.follows_chosen_jobs);
    reviews CONSTANT RECORD := _skein_serve_reviews(search.queue, clock);
BEGIN
    search.dead_ids := search.dead_ids || reviews.dead_ids;
    IF signals.has_more OR reviews.has_more THEN
        search.is_unfinished := true;
        -- This claim may find a job, and not come back.
        PERFORM _skein_wake('queue ' || search.queue);
    ELSIF signals.has_locked_jobs OR reviews.has_locked_jobs THEN
        search.retry_at := _skein_exact_now(clock) + _skein_locked_pause();
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_set_asleep(channel text, is_asleep boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF is_asleep = coalesce((_skein_watches() -> channel -> 'is_asleep')::boolean, false) THEN
        RETURN;
    ELSIF is_asleep THEN
        PERFORM pg_advisory_lock_shared(hashtextextended(channel, 1));
    ELSE
        PERFORM pg_advisory_unlock_shared(hashtextextended(channel, 1));
    END IF;
    PERFORM _skein_update_watch(channel, jsonb_build_object('is_asleep', is_asleep));
END $$;

CREATE FUNCTION skein_stored._skein_set_capacity(queue_name text, new_max_jobs bigint, new_max_bytes bigint, new_when_full text, new_max_dead_letters bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    is_lifted CONSTANT BOOLEAN :=
        num_nonnulls(new_max_jobs, new_max_bytes, new_max_dead_letters) = 0;
BEGIN
    PERFORM pg_advisory_xact_lock(_skein_settings_lock(queue_name));
    SET CONSTRAINTS skein_count_in_commit DEFERRED;
    IF is_lifted THEN
        DELETE FROM skein_capacities c WHERE c.queue = queue_name;
    ELSE
        INSERT INTO skein_capacities
        VALUES (queue_name, new_max_jobs, new_max_bytes, new_when_full, new_max_dead_letters,
            _skein_min_bigint())
        ON CONFLICT DO NOTHING;
    END IF;
    IF FOUND THEN
        PERFORM _skein_forget_counted_jobs(queue_name)
        WHERE NOT is_lifted OR _skein_commits_at_once() OR NOT _skein_can_defer();
    ELSE
        UPDATE skein_capacities c SET max_jobs = new_max_jobs, max_bytes = new_max_bytes,
            when_full = new_when_full, max_dead_letters = new_max_dead_letters
        WHERE c.queue = queue_name AND (c.max_jobs, c.max_bytes, c.when_full, c.max_dead_letters)
            IS DISTINCT FROM (new_max_jobs, new_max_bytes, new_when_full, new_max_dead_letters);
        IF NOT FOUND THEN
            RETURN false;
        END IF;
    END IF;
    PERFORM _skein_wake('jobs of ' || queue_name);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_set_key_settings(clock double precision, queue_name text, key_name text, new_concurrency bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
    IF new_concurrency IS NULL THEN
        DELETE FROM skein_key_settings s WHERE s.queue = queue_name AND s.key = key_name;
    ELSE
        INSERT INTO skein_key_settings AS s (queue, key, concurrency)
        VALUES (queue_name, key_name, new_concurrency)
        ON CONFLICT (queue, key) DO UPDATE SET concurrency = new_concurrency
        WHERE s.concurrency <> new_concurrency;
    END IF;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_serve_in_claim(_skein_requests_for(queue_name, ARRAY[key_name], true), clock),
        _skein_wake('queue ' || queue_name);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_set_queue_settings(clock double precision, queue_name text, new_concurrency bigint, new_key_concurrency bigint, new_permits bigint, new_per bigint, new_burst bigint, new_keep_finished bigint DEFAULT NULL::bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    old skein_queue_settings;
    keeps_rate BOOLEAN;
BEGIN
    PERFORM pg_advisory_xact_lock(_skein_settings_lock(queue_name));
    SELECT * INTO old FROM skein_queue_settings s WHERE s.queue = queue_name;
    keeps_rate :=
        (old.permits, old.per, old.burst) IS NOT DISTINCT FROM (new_permits, new_per, new_burst);
    IF keeps_rate AND (old.concurrency, old.key_concurrency, old.keep_finished)
        IS NOT DISTINCT FROM (new_concurrency, new_key_concurrency, new_keep_finished)
    THEN
        RETURN false;
    END IF;
    INSERT INTO skein_queue_settings AS s (queue) VALUES (queue_name)
    ON CONFLICT (queue) DO UPDATE SET next_key = s.next_key WHERE false; -- locks the row
    UPDATE skein_queue_settings s
    SET concurrency = new_concurrency, key_concurrency = new_key_concurrency,
        permits = new_permits, per = new_per, burst = new_burst, keep_finished = new_keep_finished,
        arrival = CASE WHEN keeps_rate THEN s.arrival END,
        next_key = CASE WHEN s.key_concurrency IS DISTINCT FROM new_key_concurrency THEN ''
            ELSE s.next_key END
    WHERE s.queue = queue_name;
    PERFORM _skein_apply_key_concurrency(queue_name, clock), _skein_wake('queue ' || queue_name);
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_set_up_shared_table(target regclass, description text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_class c WHERE c.oid = target AND c.relkind = 'r'
        AND coalesce(c.reloptions::text, '') NOT LIKE '%vacuum%')
    THEN
        EXECUTE format('ALTER TABLE %s SET (autovacuum_vacuum_scale_factor = 0.02, '
            'vacuum_truncate = off)', target);
    END IF;
    IF obj_description(target, 'pg_class') IS NULL THEN
        EXECUTE format('COMMENT ON TABLE %s IS %L', target, description);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_settings_lock(queue_name text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT hashtextextended(queue_name, 'skein_queue_settings'::regclass::oid::bigint)
$$;

CREATE FUNCTION skein_stored._skein_shelve_message(now bigint, queue_name text, payload text, headers text, attempts bigint, error text, transport text, group_id text, group_priority bigint, routing_key text, message_payload text, message_headers text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    letter_id BIGINT;
BEGIN
    PERFORM _skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts,
        created_at, headers, ended_at, last_error, origin_transport, origin_group, origin_priority,
        origin_routing_key, origin_payload, origin_headers)
    VALUES (queue_name, _skein_dead(), payload, 0, now, attempts, _skein_default_max_attempts(),
        now, headers, now, error, transport, group_id, least(greatest(group_priority, 0), 4),
        routing_key, nullif(message_payload, payload), message_headers)
    RETURNING id INTO letter_id;
    PERFORM _skein_count_jobs(c.queue, ARRAY[letter_id]) FROM skein_capacities c
    WHERE c.queue = queue_name;
    PERFORM _skein_drop_dead_letters(ARRAY[queue_name], 1);
END $$;

CREATE FUNCTION skein_stored._skein_shown_dead() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 6$$;

CREATE FUNCTION skein_stored._skein_shown_finished() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 5$$;

CREATE FUNCTION skein_stored._skein_shown_held() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored._skein_shown_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored._skein_shown_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored._skein_shown_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored._skein_shown_suspended() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 3$$;

CREATE FUNCTION skein_stored._skein_shows_lease(id bigint, attempt bigint, leased_until bigint, now bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT leased_until >= now OR _skein_lease_end(id, attempt, leased_until) >= now
        OR _skein_is_extended(_skein_job_fence(id, attempt), now)
$$;

CREATE FUNCTION skein_stored._skein_signal_for(step skein_stored.skein_steps, now bigint) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT s.value FROM (
            SELECT k.value, k.sent_at, k.expires_at FROM skein_signals k WHERE k.name = step.name
            UNION ALL
            SELECT d.value, d.sent_at, d.expires_at FROM skein_signal_deliveries d
            WHERE d.name = step.name
            OFFSET 0) AS s
        WHERE least(s.sent_at, now) <= coalesce(step.deadline, _skein_max_bigint())
            AND (NOT _skein_has_expired(s.expires_at, _skein_to_seconds(now))
                OR s.value IS DISTINCT FROM step.refused_value
                    AND s.expires_at > _skein_to_seconds(step.began_at))
        ORDER BY s.sent_at LIMIT 1);
END $$;

CREATE FUNCTION skein_stored._skein_slice_size() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 500$$;

CREATE FUNCTION skein_stored._skein_speed_up_lists(clock double precision, queue_name text, name_of_limit text, new_spacing bigint, new_batch bigint, new_slack bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    changed_count BIGINT;
BEGIN
    UPDATE skein_waiting_lists
    SET spacing = new_spacing, batch = new_batch, slack = new_slack, release_at = microsecond,
        set_at = microsecond
    WHERE ctid = ANY (ARRAY(
        SELECT l.ctid FROM skein_waiting_lists l
        WHERE l.limit_name = name_of_limit AND l.queue COLLATE "C" = queue_name
            AND l.spacing / l.batch > new_spacing / new_batch
        ORDER BY l.spacing / l.batch LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED));
    GET DIAGNOSTICS changed_count = ROW_COUNT;
    PERFORM _skein_wake('queue ' || queue_name) WHERE changed_count > 0;
    RETURN changed_count = _skein_slice_size();
END $$;

CREATE FUNCTION skein_stored._skein_steps_awaiting(signal_name text, moment bigint) RETURNS SETOF skein_stored.skein_steps
    LANGUAGE sql STABLE
    AS $$
    SELECT * FROM skein_steps s
    WHERE (s.kind = 'signal' AND s.ended_at IS NULL) IS TRUE
        AND s.name = signal_name AND coalesce(s.deadline, _skein_max_bigint()) >= moment
$$;

CREATE FUNCTION skein_stored._skein_storable_error(error text) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $$
DECLARE
    bytes CONSTANT BYTEA := convert_to(error, getdatabaseencoding());
    kept INTEGER := 4096;
BEGIN
    WHILE (CASE WHEN length(bytes) > kept THEN get_byte(bytes, kept) / 64 = 2 AND kept > 0 END) LOOP
        kept := kept - 1;
    END LOOP;
    RETURN _skein_escaped(convert_from(substr(bytes, 1, kept), getdatabaseencoding()));
END $$;

CREATE FUNCTION skein_stored._skein_store_schedule(added skein_stored.skein_schedules) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    old skein_schedules;
BEGIN
    -- This adds the schedule, or locks the one of its name.
    INSERT INTO skein_schedules AS s OVERRIDING USER VALUE SELECT added.*
    ON CONFLICT (name) DO UPDATE SET version = DEFAULT RETURNING s.* INTO old;
    added := _skein_replacing_schedule(old, added);
    UPDATE skein_schedules s SET queue = added.queue, expression = added.expression,
        payload = added.payload, priority = added.priority, expires_in = added.expires_in,
        max_attempts = added.max_attempts, next_at = added.next_at, ends_at = added.ends_at,
        runs_left = added.runs_left, missed = added.missed, grace = added.grace,
        overlap = added.overlap, unique_key = added.unique_key,
        is_unique_running = added.is_unique_running, unique_period = added.unique_period,
        on_conflict = added.on_conflict, limit_key = added.limit_key, slot_count = added.slot_count,
        headers = added.headers
    WHERE s.name = added.name;
    PERFORM _skein_wake('schedules');
END $$;

CREATE FUNCTION skein_stored._skein_stored_headers(headers jsonb) RETURNS text
    LANGUAGE plpgsql STRICT
    AS $$
DECLARE
    stored TEXT;
    is_refused BOOLEAN := headers <> 'null';
BEGIN
    IF jsonb_typeof(headers) = 'object' THEN
        SELECT '{' || string_agg(concat(to_json(h.key), ':', h.value), ','
            ORDER BY h.key COLLATE "C") || '}',
            bool_or(h.key = '' OR jsonb_typeof(h.value) <> 'string')
        INTO stored, is_refused FROM jsonb_each(headers) AS h;
    END IF;
    IF is_refused OR octet_length(stored) > 8192 THEN
        PERFORM _skein_refuse('headers', 'this text',
            'an object of named strings, up to 8192 bytes,');
    END IF;
    RETURN _skein_escaped(stored);
END $$;

CREATE FUNCTION skein_stored._skein_submit_slot_requests(requests skein_stored.skein_slot_requests[], clock double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    are_for_claims BOOLEAN;
BEGIN
    IF _skein_commits_at_once() THEN
        PERFORM _skein_serve_slot_requests(requests, clock);
    ELSE
        are_for_claims :=
            current_setting('transaction_isolation') <> 'read committed' OR NOT _skein_can_defer();
        SET CONSTRAINTS skein_slots_in_commit DEFERRED;
        INSERT INTO skein_slot_requests (queue, key, slots, first, enqueued_at, arrivals,
            has_new_settings, instant, is_for_claims)
        SELECT r.queue, r.key, r.slots, r.first, r.enqueued_at, r.arrivals, r.has_new_settings,
            clock, are_for_claims
        FROM unnest(requests) AS r;
        PERFORM _skein_wake('queue ' || r.queue) FROM unnest(requests) AS r WHERE are_for_claims;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_suspend(clock double precision, leased_id bigint, attempt bigint, step_number bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    step skein_steps;
BEGIN
    UPDATE skein_steps s SET suspended_attempt = attempt
    WHERE s.job_id = leased_id AND s.number = step_number RETURNING * INTO step;
    IF step.kind = 'signal'
        AND (step.ended_at IS NOT NULL OR _skein_signal_for(step, now) IS NOT NULL) THEN
        PERFORM _skein_end_signal_waits(ARRAY[step], clock);
    -- The delay of a snooze is out of date if the clock has been set since the handler looked. A
    -- second or two are not worth another version of the row.
    ELSIF step.kind = 'jobs' OR _skein_to_seconds(step.deadline) + 2
        < (SELECT j.run_at FROM skein_jobs j WHERE j.id = leased_id) THEN
        IF step.deadline <= now OR (step.kind = 'jobs' AND NOT _skein_hold_for_jobs(leased_id)) THEN
            PERFORM _skein_resume_jobs(ARRAY[leased_id], _skein_instant(clock), true);
        ELSIF step.deadline IS NOT NULL THEN
            UPDATE skein_jobs j SET state = _skein_scheduled(), hold_reason = NULL,
                run_at = _skein_to_seconds(step.deadline + 999999), due_at = step.deadline
            WHERE j.id = leased_id;
        END IF;
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION skein_stored._skein_sweep_again_if_expired(ids bigint[], now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    queues CONSTANT TEXT[] := ARRAY(SELECT j.queue FROM skein_jobs j
        WHERE j.id = ANY (ids)
            AND (j.state < _skein_finished() AND j.limit_key IS NOT NULL
                AND _skein_has_expired(j.expires_at, now)) IS TRUE);
BEGIN
    IF queues <> '{}' THEN
        SET CONSTRAINTS skein_sweep_in_commit DEFERRED;
        UPDATE skein_sweeps s SET swept_at = now - _skein_full_sweep_interval()
        WHERE s.queue = ANY (ARRAY(
            SELECT own.queue FROM skein_sweeps own WHERE own.queue = ANY (queues)
            FOR UPDATE SKIP LOCKED));
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_sweep_heartbeats(queue_name text, since bigint, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    beat RECORD;
BEGIN
    FOR beat IN SELECT h.ctid AS tid, h.id, h.attempt FROM skein_heartbeats h
        WHERE h.queue = queue_name AND h.leased_until > since AND h.leased_until < now
        ORDER BY h.leased_until LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED
    LOOP
        IF EXISTS (SELECT FROM skein_jobs j
            WHERE j.id = beat.id
                AND (j.attempts = beat.attempt AND j.state = _skein_processing()) IS TRUE)
        THEN
            CONTINUE WHEN NOT EXISTS (
                SELECT FROM skein_jobs j WHERE j.id = beat.id FOR NO KEY UPDATE SKIP LOCKED);
            PERFORM _skein_apply_heartbeats(ARRAY[beat.id], now - 1);
        END IF;
        DELETE FROM skein_heartbeats h WHERE h.ctid = beat.tid;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_sweep_size() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1000$$;

CREATE FUNCTION skein_stored._skein_sweep_slice(queue_name text, now bigint, OUT dead_ids bigint[], OUT is_unfinished boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    repair_interval CONSTANT BIGINT := 60;
    last_sweep CONSTANT BIGINT := (SELECT s.swept_at FROM _skein_find_sweep(queue_name) AS s);
    since BIGINT := _skein_min_bigint();
    has_record BOOLEAN;
    old_heartbeats TID[];
    has_more_heartbeats BOOLEAN;
    promoted_count BIGINT := 0;
    keys_due_at BIGINT;
BEGIN
    IF last_sweep / _skein_full_sweep_interval() = now / _skein_full_sweep_interval() THEN
        since := least(last_sweep, now) - 1;
    ELSIF last_sweep IS NULL THEN
        INSERT INTO skein_sweeps (queue) SELECT queue_name
        WHERE _skein_may_create_row('skein_sweeps', queue_name) ON CONFLICT DO NOTHING;
    END IF;
    has_record := EXISTS (SELECT FROM skein_sweeps s
        WHERE s.ctid = (SELECT tid FROM _skein_find_sweep(queue_name)) AND s.swept_at <> now
        FOR UPDATE SKIP LOCKED);
    old_heartbeats := ARRAY(SELECT h.ctid FROM skein_heartbeats h
        WHERE h.queue = queue_name AND h.leased_until > since AND h.leased_until < now
        ORDER BY h.leased_until LIMIT _skein_slice_size() + 1);
    has_more_heartbeats := cardinality(old_heartbeats) > _skein_slice_size();
    dead_ids := '{}';
    IF old_heartbeats <> '{}' OR _skein_has_timed_jobs(queue_name, since, now) THEN
        dead_ids := _skein_dead_letter_expired(queue_name, since, now, _skein_slice_size());
        promoted_count := _skein_promote_due(queue_name, since, now);
    END IF;
    is_unfinished := cardinality(dead_ids) >= _skein_slice_size()
        OR promoted_count >= _skein_sweep_size();
    IF has_more_heartbeats AND NOT is_unfinished THEN
        is_unfinished := cardinality(old_heartbeats)
            > (SELECT count(*) FROM skein_heartbeats h WHERE h.ctid = ANY (old_heartbeats));
    END IF;
    IF NOT has_record THEN
        RETURN;
    END IF;

    IF last_sweep / repair_interval IS DISTINCT FROM now / repair_interval THEN
        PERFORM _skein_repair_job_watermarks(queue_name);
    END IF;
    -- A sweep that has reached a limit is not recorded, so that the next claim continues it.
    IF NOT is_unfinished AND NOT has_more_heartbeats THEN
        SET CONSTRAINTS skein_sweep_in_commit DEFERRED;
        keys_due_at := _skein_record_sweep(queue_name, since, now);
        IF NOT _skein_can_defer() THEN
            PERFORM _skein_forget_keys(queue_name, now, keys_due_at);
        END IF;
    END IF;
    IF EXISTS (SELECT FROM _skein_find_watermark('queue ' || queue_name) AS m
        WHERE m.proposed <> m.ranges)
    THEN -- also when no more jobs come
        PERFORM _skein_raise_job_watermark(queue_name, now, NULL, NULL, NULL);
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_take_history(tier_width integer, after bigint, before bigint, max_count integer) RETURNS SETOF skein_stored.skein_history
    LANGUAGE plpgsql
    AS $$
DECLARE
    chosen skein_history;
BEGIN
    FOR chosen IN SELECT * FROM skein_history h
        WHERE h.width + 0 = tier_width AND h.starts_at + 0 > after AND h.starts_at + 0 < before
        ORDER BY h.starts_at + 0 LIMIT max_count
    LOOP
        RETURN QUERY WITH taken AS (
            DELETE FROM skein_history h WHERE (h.scope, h.name, h.width, h.starts_at, h.kind)
                = (chosen.scope, chosen.name, chosen.width, chosen.starts_at, chosen.kind)
            RETURNING h.*)
        SELECT scope, name, width, starts_at, kind, 0, counters,
            (sum(backlog) OVER ())::bigint, is_capped
        FROM taken;
    END LOOP;
END $$;

CREATE FUNCTION skein_stored._skein_take_in_window(clock double precision, limit_name text, permits bigint, window_length bigint, requested bigint) RETURNS TABLE(number bigint, pause double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    window_start CONSTANT BIGINT := floor(now)::bigint / window_length * window_length;
    taken_count CONSTANT BIGINT := (SELECT w.taken FROM skein_rate_windows w
        WHERE w.name = limit_name AND w.starts_at BETWEEN window_start AND window_start
        ORDER BY w.starts_at DESC LIMIT 1);
    locked_row TID;
    granted_count BIGINT;
BEGIN
    IF taken_count IS NULL THEN
        INSERT INTO skein_rate_windows (name, starts_at, taken) VALUES (limit_name, window_start, 0)
        ON CONFLICT DO NOTHING;
    END IF;
    IF coalesce(taken_count, 0) < permits THEN
        SELECT w.ctid, least(requested, permits - w.taken) INTO locked_row, granted_count
        FROM skein_rate_windows w
        WHERE w.name = limit_name AND w.starts_at BETWEEN window_start AND window_start
            AND w.taken < permits
        ORDER BY w.starts_at DESC LIMIT 1 FOR UPDATE;
        UPDATE skein_rate_windows w SET taken = w.taken + granted_count WHERE w.ctid = locked_row;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF coalesce(granted_count, 0) < requested THEN
        RETURN QUERY SELECT 0::bigint, window_start + window_length - now;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_take_paced(clock double precision, limit_key text, spacing bigint, tolerance bigint, requested bigint) RETURNS TABLE(number bigint, pause double precision)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    next_arrival BIGINT := (SELECT l.arrival FROM skein_paced_limits l
        WHERE l.key BETWEEN limit_key AND limit_key ORDER BY l.key DESC LIMIT 1);
    -- Read after the row, so that no permit seems to have been taken in the future.
    now BIGINT := _skein_microsecond(clock);
    locked_row TID;
    granted_count BIGINT := 0;
BEGIN
    IF next_arrival IS NULL OR next_arrival - now NOT BETWEEN tolerance + 1 AND tolerance + spacing
    THEN
        LOOP
            SELECT l.ctid, l.arrival INTO locked_row, next_arrival FROM skein_paced_limits l
            WHERE l.key BETWEEN limit_key AND limit_key ORDER BY l.key DESC LIMIT 1 FOR UPDATE;
            EXIT WHEN FOUND;
            INSERT INTO skein_paced_limits VALUES (limit_key, now) ON CONFLICT DO NOTHING;
        END LOOP;
        now := _skein_microsecond(clock); -- again, since it may have waited for the row's lock
        next_arrival := least(greatest(next_arrival, now), now + tolerance + spacing);
        IF next_arrival - now <= tolerance THEN
            granted_count := least(requested, (tolerance - (next_arrival - now)) / spacing + 1);
        END IF;
        next_arrival := next_arrival + granted_count * spacing;
        UPDATE skein_paced_limits l SET arrival = next_arrival WHERE l.ctid = locked_row;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF granted_count < requested THEN
        RETURN QUERY SELECT 0::bigint, (next_arrival - tolerance - now) / 1e6::float8;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_take_permits(queue_name text, taken bigint, now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE skein_queue_settings s
    SET arrival = _skein_arrival_after(taken, s.arrival, s.spacing, s.burst, now)
    WHERE s.ctid = (SELECT * FROM _skein_find_settings_tid(queue_name));
    PERFORM _skein_wake('queue ' || queue_name); -- others may have skipped the locked bucket
END $$;

CREATE FUNCTION skein_stored._skein_take_slot_requests(queue_name text, clock double precision DEFAULT NULL::double precision) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    requests skein_slot_requests[];
BEGIN
    WITH taken AS (
        DELETE FROM skein_slot_requests WHERE id = ANY (ARRAY(
            SELECT r.id FROM skein_slot_requests r WHERE r.queue = queue_name AND r.is_for_claims
                AND r.transaction_id >= _skein_request_horizon(queue_name)
                AND _skein_may_lock_key(r.queue, r.key)
            LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED))
        RETURNING skein_slot_requests AS r
    )
    SELECT array_agg(r) INTO requests FROM taken;
    PERFORM _skein_serve_in_claim(_skein_merge_slot_requests(requests), clock);
END $$;

CREATE FUNCTION skein_stored._skein_take_slots_back(ids bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    held_count BIGINT;
BEGIN
    UPDATE skein_jobs SET state = _skein_held() WHERE id = ANY (ARRAY(
        SELECT j.id FROM skein_jobs j
        WHERE j.id = ANY (ids) AND (j.state = _skein_pending() AND j.worker IS NULL) IS TRUE
        FOR NO KEY UPDATE SKIP LOCKED));
    GET DIAGNOSTICS held_count = ROW_COUNT;
    RETURN held_count;
END $$;

CREATE FUNCTION skein_stored._skein_to_microseconds(seconds double precision) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT round(seconds * 1000000)::bigint
$$;

CREATE FUNCTION skein_stored._skein_to_seconds(microseconds bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT microseconds / 1000000 - (microseconds % 1000000 < 0)::int
$$;

CREATE FUNCTION skein_stored._skein_top_class() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 4$$;

CREATE FUNCTION skein_stored._skein_try_history_lock(number integer) RETURNS boolean
    LANGUAGE sql
    AS $$
    SELECT pg_try_advisory_xact_lock('skein_history'::regclass::oid::integer, number)
$$;

CREATE FUNCTION skein_stored._skein_try_keep_key(queue_name text, key_name text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT pg_try_advisory_xact_lock(_skein_kept_key_lock(queue_name, key_name)) THEN
        RETURN false;
    END IF;
    RETURN EXISTS (SELECT FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name
            FOR NO KEY UPDATE SKIP LOCKED)
        OR NOT EXISTS (SELECT FROM skein_job_limits l
            WHERE l.queue = queue_name AND l.key = key_name);
END $$;

CREATE TABLE skein_stored.skein_heartbeats (
    id bigint NOT NULL,
    attempt bigint NOT NULL,
    queue text NOT NULL,
    leased_until bigint NOT NULL,
    progress double precision,
    progress_text text
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_heartbeats IS 'Internal: the last heartbeat of each running job.';

CREATE FUNCTION skein_stored._skein_try_write_heartbeat(beat skein_stored.skein_heartbeats) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        PERFORM _skein_write_heartbeat(beat);
        RETURN true;
    END IF;
    BEGIN
        PERFORM _skein_write_heartbeat(beat);
        RETURN true;
    EXCEPTION WHEN serialization_failure THEN
        RETURN false;
    END;
END $$;

CREATE FUNCTION skein_stored._skein_ttl_option(options jsonb, name text) RETURNS bigint
    LANGUAGE sql
    AS $$
    SELECT CASE WHEN options ->> name = 'forever' THEN NULL
        ELSE coalesce(ceil(_skein_seconds_option(options, name, 'more than zero'))::bigint,
            7 * 86400) END
$$;

CREATE FUNCTION skein_stored._skein_turn_lag() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2000$$;

CREATE FUNCTION skein_stored._skein_turn_pending() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 1$$;

CREATE FUNCTION skein_stored._skein_turn_processing() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 2$$;

CREATE FUNCTION skein_stored._skein_turn_scheduled() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT 0$$;

CREATE FUNCTION skein_stored._skein_unescaped(stored text) RETURNS text
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $$
BEGIN
    IF _skein_escape_rounds(stored) < 2 THEN
        RETURN stored;
    END IF;
    RETURN convert_from(decode(replace(_skein_mark_escapes(
        encode(convert_to(stored, getdatabaseencoding()), 'hex')), 'x', ''), 'hex'),
        getdatabaseencoding());
END $$;

CREATE FUNCTION skein_stored._skein_unfinished_pause() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT -1000000$$;

CREATE FUNCTION skein_stored._skein_update_limit(stored skein_stored.skein_job_limits, request skein_stored.skein_slot_requests, has_settings boolean) RETURNS skein_stored.skein_job_limits
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_lowered BOOLEAN;
BEGIN
    IF stored.slot_count <> request.slots OR request.first < stored.first
        OR stored.look_at < request.enqueued_at + _skein_key_lifetime() / 2
    THEN
        is_lowered := request.slots < stored.slot_count;
        UPDATE skein_job_limits l SET slot_count = coalesce(request.slots, l.slot_count),
            first = least(l.first, request.first),
            look_at = CASE WHEN l.look_at < request.enqueued_at + _skein_key_lifetime() / 2
                THEN request.enqueued_at + _skein_key_lifetime() ELSE l.look_at END
        WHERE l.queue = request.queue AND l.key = request.key RETURNING * INTO stored;
    END IF;
    IF has_settings THEN
        stored.slot_count := coalesce(
            (SELECT s.concurrency FROM _skein_find_key_settings(stored.queue, stored.key) AS s),
            (SELECT s.key_concurrency FROM _skein_find_settings(stored.queue) AS s),
            stored.slot_count);
    END IF;
    IF is_lowered OR request.has_new_settings THEN
        PERFORM _skein_hold_displaced(stored) WHERE stored.slot_count IS NOT NULL;
        -- Locked jobs have kept their slots. Their claim may roll back, so later claims look again.
        INSERT INTO skein_slot_requests (queue, key, has_new_settings, is_for_claims)
        SELECT stored.queue, stored.key, true, true
        FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_pending(), NULL) AS j
        HAVING bool_or(j.worker IS NULL) AND count(*) > _skein_key_places(stored.queue, stored.key);
    END IF;
    RETURN stored;
END $$;

CREATE FUNCTION skein_stored._skein_update_watch(channel text, changes jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM set_config('skein.watches',
        jsonb_set(watches, ARRAY[channel], coalesce(watches -> channel, '{}') || changes)::text,
        false)
    FROM _skein_watches() AS watches;
END $$;

CREATE FUNCTION skein_stored._skein_usage_horizon(queue_name text) RETURNS SETOF bigint
    LANGUAGE sql STABLE
    AS $$
    SELECT CASE WHEN u.horizon <= txid_snapshot_xmin(txid_current_snapshot())
        AND age(u.horizon::text::xid8::xid) >= age(u.xmin) THEN u.horizon ELSE 0 END
    FROM skein_usage u WHERE u.queue = queue_name ORDER BY u.transaction_id DESC LIMIT 1
$$;

CREATE FUNCTION skein_stored._skein_usage_of(queue_name text) RETURNS TABLE(jobs bigint, bytes bigint, dead_letters bigint, dropped_jobs bigint, dropped_dead_letters bigint)
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(sum(u.jobs), 0)::bigint, coalesce(sum(u.bytes), 0)::bigint,
        coalesce(sum(u.dead_letters), 0)::bigint, coalesce(sum(u.dropped_jobs), 0)::bigint,
        coalesce(sum(u.dropped_dead_letters), 0)::bigint
    FROM skein_usage u
    WHERE u.queue = queue_name
        AND u.transaction_id >= (SELECT * FROM _skein_usage_horizon(queue_name))
$$;

CREATE FUNCTION skein_stored._skein_visibility_of(options text) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    given CONSTANT JSONB := _skein_checked_options(options, '{visibility_s}');
BEGIN
    RETURN coalesce(ceil(_skein_seconds_option(given, 'visibility_s', 'zero or more')), 300);
END $$;

CREATE FUNCTION skein_stored._skein_wait_of(suspended_id bigint, attempt bigint, clock double precision, OUT wait_kind text, OUT wait_name text, OUT wait_deadline bigint, OUT awaited_job bigint, OUT is_wait_over boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    step skein_steps;
BEGIN
    SELECT * INTO step FROM skein_steps s
    WHERE s.job_id = suspended_id AND s.suspended_attempt = attempt ORDER BY s.number DESC LIMIT 1;
    wait_kind := step.kind;
    wait_name := step.name;
    wait_deadline := step.deadline;
    awaited_job := _skein_live_dependency(suspended_id);
    is_wait_over := CASE step.kind
        WHEN 'sleep' THEN false
        WHEN 'signal' THEN _skein_signal_for(step, _skein_exact_now(clock)) IS NOT NULL
        ELSE awaited_job IS NULL OR _skein_dependency_error(suspended_id) IS NOT NULL END;
END $$;

CREATE FUNCTION skein_stored._skein_waiting() RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$SELECT -1$$;

CREATE FUNCTION skein_stored._skein_wake(source text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    CASE current_setting('skein.wakes', true)
        WHEN 'client' THEN RAISE INFO USING ERRCODE = 'SK002', MESSAGE = source;
        WHEN 'off' THEN NULL;
        ELSE PERFORM _skein_record_wake(_skein_schema_channel(), source);
    END CASE;
END $$;

CREATE FUNCTION skein_stored._skein_wake_channel(schema_channel text, source text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce('skein_'
        || left(encode(sha256(convert_to(source || schema_channel, 'UTF8')), 'hex'), 32),
        schema_channel)
$$;

CREATE FUNCTION skein_stored._skein_wake_queues(kind text, queues text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF queues[1] = ALL (queues) THEN -- the usual call, which needs no sort
        PERFORM _skein_wake(kind || queues[1]) WHERE queues <> '{}';
    ELSE
        PERFORM _skein_wake(kind || q) FROM (SELECT DISTINCT unnest(queues) AS q) AS n;
    END IF;
END $$;

CREATE FUNCTION skein_stored._skein_wake_sleepers() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET debug_print_plan TO 'off'
    AS $$
DECLARE
    channel TEXT;
BEGIN
    PERFORM pg_advisory_xact_lock_shared(NEW.commit_locks[1]),
        pg_advisory_xact_lock_shared(NEW.commit_locks[2]),
        pg_try_advisory_xact_lock_shared(hashtextextended('skein', 3));
    FOREACH channel IN ARRAY NEW.channels LOOP
        CONTINUE WHEN CASE WHEN pg_try_advisory_lock(hashtextextended(channel, 1))
            THEN pg_advisory_unlock(hashtextextended(channel, 1)) ELSE false END; -- nobody sleeps
        -- The server refuses to prepare a transaction that has notified.
        EXIT WHEN current_query() ~* E'(^|;|\\*/|\\n)\\s*prepare\\s+transaction\\M';
        IF current_setting('skein.is_recording_wake', true) = 'on'
            OR current_query() ~* E'set\\s+constraints'
        THEN
            -- The commit may be far off, so others must not rely on it.
            PERFORM pg_notify(channel, '');
        ELSIF pg_try_advisory_xact_lock(hashtextextended(channel, 2)) THEN
            PERFORM pg_notify(channel, '');
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_watch_dependencies(clock double precision, dependent_id bigint, ids bigint[], may_lock boolean) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
    earlier_ids BIGINT[];
    locked_ids BIGINT[];
BEGIN
    DELETE FROM skein_watch_requests r WHERE r.job_id = dependent_id
    RETURNING r.dependency_ids INTO earlier_ids;
    ids := ids || earlier_ids;
    IF ids = '{}' THEN
        RETURN true;
    ELSIF may_lock THEN
        locked_ids := _skein_watch_jobs(ids);
    ELSE -- after an ack of these, `_skein_find_end` could not tell that they have succeeded
        locked_ids := (SELECT _skein_watch_jobs(array_agg(id)) FROM unnest(ids) AS id
            WHERE id <= (SELECT greatest(_skein_last_old_drop(),
                    _skein_first_known_block() * 64 + 63))
                -- Even if this role is exempt, that of the review may not be.
                OR (SELECT c.relrowsecurity FROM pg_class c WHERE c.oid = 'skein_jobs'::regclass)
            HAVING count(*) > 0);
    END IF;
    ids := ARRAY(SELECT unnest(ids)
        EXCEPT SELECT unnest(locked_ids || _skein_copy_ends(clock, dependent_id, ids, locked_ids)));
    IF ids <> '{}' THEN
        SET CONSTRAINTS skein_watch_in_commit DEFERRED;
        INSERT INTO skein_watch_requests VALUES (dependent_id, ids, NOT may_lock
            AND _skein_can_defer() AND current_setting('transaction_isolation') = 'read committed');
    END IF;
    RETURN ids = '{}';
END $$;

CREATE FUNCTION skein_stored._skein_watch_in_commit() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    IF NOT _skein_is_fired_early() THEN
        PERFORM _skein_watch_dependencies(NULL, NEW.job_id, '{}', true);
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION skein_stored._skein_watch_jobs(ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    queues TEXT[];
BEGIN
    SELECT array_agg(l.id), array_agg(l.queue) FILTER (WHERE l.state = _skein_pending())
    INTO ids, queues
    FROM (SELECT j.id, j.queue, j.state FROM skein_jobs j WHERE j.id = ANY (ids)
        FOR NO KEY UPDATE SKIP LOCKED) AS l;
    UPDATE skein_jobs j SET is_in_workflow = true
    WHERE j.id = ANY (ids) AND NOT (j.is_in_workflow AND j.xmin = pg_current_xact_id()::xid);
    PERFORM _skein_wake_queues('queue ', queues); -- claims have skipped the locked rows
    RETURN ids;
END $$;

CREATE FUNCTION skein_stored._skein_watch_wakes(watched text, OUT is_new boolean, OUT sources text[], OUT pause double precision) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
    short_pause CONSTANT DOUBLE PRECISION := 0.01;
    awake_seconds CONSTANT DOUBLE PRECISION := 1;
    now CONSTANT DOUBLE PRECISION := extract(epoch FROM clock_timestamp());
    schema_channel CONSTANT TEXT := _skein_schema_channel();
    channel CONSTANT TEXT := _skein_wake_channel(schema_channel, watched);
    seen PG_SNAPSHOT := _skein_watches() -> channel ->> 'seen';
    awake_until DOUBLE PRECISION := _skein_watches() -> channel ->> 'awake_until';
    is_awake CONSTANT BOOLEAN := (awake_until - now BETWEEN 0 AND awake_seconds) IS TRUE;
    row_count BIGINT;
BEGIN
    IF channel IS NULL THEN
        RAISE 'skein_wake_secret is empty; insert a row with gen_random_uuid()';
    END IF;
    is_new := seen IS NULL OR channel NOT IN (SELECT pg_listening_channels());
    IF is_new THEN
        EXECUTE format('LISTEN %I', channel);
    END IF;
    PERFORM _skein_set_asleep(channel, NOT is_awake);
    -- LISTEN takes effect only in the commit, so a new watch may miss a notification.
    IF is_new OR is_awake OR _skein_is_lock_taken(_skein_commit_lock(schema_channel, watched)) THEN
        pause := short_pause;
    END IF;
    SELECT pg_current_snapshot(), array_agg(DISTINCT unseen.source), count(*)
    INTO seen, sources, row_count
    FROM (SELECT w.source FROM skein_wakes w WHERE w.transaction_id >= pg_snapshot_xmax(seen)
            AND w.transaction_id < pg_snapshot_xmax(pg_current_snapshot())
        UNION ALL
        SELECT w.source FROM skein_wakes w
        WHERE w.transaction_id = ANY (ARRAY(SELECT pg_snapshot_xip(seen)))
    ) AS unseen WHERE watched IS NULL OR unseen.source = watched;
    IF row_count > 0 THEN
        IF _skein_is_lock_taken(hashtextextended('skein', 3)) THEN
            awake_until := now + awake_seconds; -- commits overlap, so spare them the notifications
            pause := short_pause;
        END IF;
        PERFORM _skein_prune_wakes(row_count);
    END IF;
    PERFORM _skein_update_watch(channel,
        jsonb_build_object('seen', seen::text, 'awake_until', awake_until));
END $$;

CREATE FUNCTION skein_stored._skein_watches() RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(nullif(current_setting('skein.watches', true), ''), '{}')::jsonb
$$;

CREATE FUNCTION skein_stored._skein_whole_number(argument text, value numeric, low bigint DEFAULT '-9223372036854775808'::bigint, high bigint DEFAULT '9223372036854775807'::bigint) RETURNS bigint
    LANGUAGE plpgsql STRICT
    AS $$
BEGIN
    IF value <> trunc(value) OR value NOT BETWEEN low AND high THEN
        PERFORM _skein_refuse(argument, value::text,
            format('a whole number from %s to %s', low, high));
    END IF;
    RETURN value;
END $$;

CREATE FUNCTION skein_stored._skein_write_actions(exact_now double precision, accepted bigint[], retentions bigint[], ids bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], progresses double precision[], progress_texts text[], OUT dead_numbers bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    now CONSTANT BIGINT := floor(exact_now);
    deleted_ids CONSTANT BIGINT[] := ARRAY(
        SELECT ids[n] FROM unnest(accepted, retentions) AS a (n, retention)
        WHERE retention IS NULL AND actions[n] = 'ack');
BEGIN
    DELETE FROM skein_jobs j WHERE j.id = ANY (deleted_ids);
    IF cardinality(deleted_ids) = cardinality(accepted) THEN
        RETURN;
    END IF;
    PERFORM _skein_apply_heartbeats(ARRAY(SELECT ids[unnest(accepted)]), _skein_max_bigint());
    WITH updated AS (
        UPDATE skein_jobs j SET
            state = CASE
                WHEN action = 'ack' THEN _skein_finished()
                WHEN action = 'fail'
                    OR action = 'retry' AND j.attempts >= j.max_attempts THEN _skein_dead()
                WHEN action = 'hold' THEN _skein_waiting()
                WHEN d.delay > 0 THEN _skein_scheduled()
                WHEN j.limit_key IS NOT NULL THEN _skein_held()
                ELSE _skein_pending() END,
            run_at = CASE WHEN action = 'snooze'
                    OR action = 'retry' AND j.attempts < j.max_attempts
                THEN due.run_at ELSE j.run_at END,
            due_at = due.due_at,
            worker = NULL, claimed_at = NULL, leased_until = NULL,
            max_attempts = CASE WHEN action IN ('release', 'snooze', 'hold')
                THEN _skein_add(j.max_attempts, 1) ELSE j.max_attempts END,
            uncounted = j.uncounted + (action IN ('release', 'snooze', 'hold'))::int,
            errors = CASE
                WHEN action = 'retry' AND reasons[n] <> '' AND j.attempts < j.max_attempts
                THEN _skein_add_error(j.errors, j.attempts - j.uncounted, now, reasons[n])
                ELSE j.errors END,
            progress = coalesce(progresses[n], j.progress),
            progress_text = CASE WHEN progresses[n] IS NULL
                THEN j.progress_text ELSE progress_texts[n] END,
            ended_at = CASE WHEN action IN ('ack', 'fail', 'retry') THEN now END,
            kept_until = _skein_add(now, retention),
            last_error = CASE action
                WHEN 'fail' THEN reasons[n]
                WHEN 'retry' THEN coalesce(nullif(reasons[n], ''), 'max attempts exceeded') END
        -- A subscript walks through an array of texts, so OFFSET has it evaluated only once.
        FROM (SELECT n, retention, actions[n] AS action
            FROM unnest(accepted, retentions) AS a (n, retention) OFFSET 0) AS request
        CROSS JOIN LATERAL (SELECT CASE
            WHEN action = 'release' THEN 0
            WHEN randoms[n] IS NULL THEN coalesce(delays[n], seconds[n])
            ELSE (1 + randoms[n]) / 2 * least(max_delays[n], delays[n] * power(2::float8, (
                SELECT least(greatest(a.attempts - a.uncounted, 1), _skein_max_doublings()) - 1
                FROM skein_jobs a WHERE a.id = ids[n]))) END AS delay OFFSET 0) AS d
        CROSS JOIN LATERAL _skein_due_time(exact_now, d.delay, NULL) AS due
        WHERE j.id = ANY (ARRAY[ids[n]]) AND (action <> 'ack' OR retention IS NOT NULL)
        RETURNING n, j.state
    )
    SELECT array_agg(u.n) INTO dead_numbers FROM updated u WHERE u.state = _skein_dead();
END $$;

CREATE FUNCTION skein_stored._skein_write_heartbeat(beat skein_stored.skein_heartbeats) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO skein_heartbeats AS h VALUES (beat.*)
    ON CONFLICT (id, attempt) DO UPDATE SET leased_until = beat.leased_until,
        progress = coalesce(beat.progress, h.progress),
        progress_text = CASE WHEN beat.progress IS NULL THEN h.progress_text
            ELSE beat.progress_text END;
END $$;

CREATE FUNCTION skein_stored._skein_write_watermark(watermark skein_stored.skein_watermarks) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (SELECT count(*) FROM unnest(watermark.ranges)) > _skein_max_ranges() THEN
        watermark.ranges := skein_ranges(range_merge(watermark.ranges));
        watermark.proposed := skein_ranges(range_merge(watermark.proposed));
    END IF;
    UPDATE skein_watermarks m SET ranges = watermark.ranges, proposed = watermark.proposed,
        is_published = watermark.is_published, generation = watermark.generation,
        previous_generation = watermark.previous_generation
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(watermark.list));
EXCEPTION WHEN no_data_found THEN
    RAISE;
END $$;

CREATE FUNCTION skein_stored.skein_ack(id bigint, worker text, claim_number bigint, result anycompatible DEFAULT NULL::unknown, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{result_ttl_s}');
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'ack',
        result => _skein_checked_payload('result', result::text),
        result_ttl => _skein_ttl_option(given, 'result_ttl_s'))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_stored.skein_ack(id bigint, worker text, claim_number bigint, result anycompatible, options anycompatible, anchor regclass) IS 'Public: finishes a claimed job; false if the fence is stale.';

CREATE FUNCTION skein_stored.skein_ack_message(token text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN _skein_finish_message(token, 'ack', NULL);
END $$;

COMMENT ON FUNCTION skein_stored.skein_ack_message(token text, anchor regclass) IS 'Public: removes a claimed message; false if the token is stale.';

CREATE FUNCTION skein_stored.skein_cancel_job(id bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    job_id CONSTANT BIGINT := _skein_required('id', id);
BEGIN
    RETURN EXISTS (
        SELECT FROM skein_jobs j, _skein_cancel(j.queue, ARRAY[j.id], _skein_instant(NULL))
        WHERE j.id = job_id);
END $$;

COMMENT ON FUNCTION skein_stored.skein_cancel_job(id bigint, anchor regclass) IS 'Public: removes a live job; false if there is none.';

CREATE FUNCTION skein_stored.skein_claim(queue text, worker text, max_count bigint DEFAULT 1, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(id bigint, payload text, claim_number bigint, max_claims bigint, headers text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_memoize TO 'off'
    SET jit TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    pause DOUBLE PRECISION;
BEGIN
    PERFORM _skein_require_read_committed();
    FOR pause, id, payload, claim_number, max_claims, headers IN
        SELECT job.pause, job.id, _skein_unescaped(job.payload), job.attempts,
            job.max_attempts, _skein_unescaped(job.headers)
        FROM _skein_claim_jobs(NULL, ARRAY[_skein_required_name('queue', queue)],
            ARRAY[_skein_visibility_of(options::text)], '{1}', ARRAY[max_count],
            array_fill(_skein_escaped(_skein_required('worker', worker)),
                ARRAY[_skein_checked_number('max_count', max_count, 1, 1000)::integer])) AS job
    LOOP
        CONTINUE WHEN id IS NULL;
        RETURN NEXT;
    END LOOP;
    PERFORM _skein_note_next_claim(pause);
END $$;

COMMENT ON FUNCTION skein_stored.skein_claim(queue text, worker text, max_count bigint, options anycompatible, anchor regclass) IS 'Public: leases jobs that are due. Commit before you work on them.';

CREATE FUNCTION skein_stored.skein_claim_messages(worker text, max_count bigint DEFAULT 1, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(token text, group_id text, seq bigint, payload text, headers text)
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
    given CONSTANT JSONB := _skein_checked_options(options::text,
        '{visibility_s,min_priority,routing_keys,or_without_key,prefix}');
    routing_keys CONSTANT TEXT[] := _skein_array_option(given, 'routing_keys', 'string');
    holders CONSTANT TEXT[] := ARRAY(
        SELECT _skein_escaped(_skein_required('worker', worker)) || '#' || gen_random_uuid()
        FROM generate_series(1, _skein_checked_number('max_count', max_count, 1, 1000)));
    pause DOUBLE PRECISION;
BEGIN
    PERFORM _skein_require_read_committed();
    FOR pause, token, group_id, seq, payload, headers IN EXECUTE format($query$
            SELECT m.pause, concat_ws('/', %1$L, m.seq, $4[m.number]), _skein_unescaped(m.group_id),
                m.seq, _skein_unescaped(m.event), _skein_unescaped(m.headers)
            FROM _skein_%1$s_claim($1, $2, $3, NULL, $4, $5, '{}') AS m$query$,
                _skein_prefix_option(given))
        USING coalesce(_skein_number_option(given, 'min_priority', 0, _skein_top_class()), 0),
            CASE WHEN routing_keys IS NOT NULL
                THEN ARRAY(SELECT DISTINCT _skein_escaped(unnest(routing_keys))) END,
            _skein_flag_option(given, 'or_without_key'), holders,
            array_fill(_skein_lease_option(given), ARRAY[cardinality(holders)])
    LOOP
        CONTINUE WHEN seq IS NULL;
        RETURN NEXT;
    END LOOP;
    PERFORM _skein_note_next_claim(CASE WHEN seq IS NULL THEN pause ELSE 0 END);
END $_$;

COMMENT ON FUNCTION skein_stored.skein_claim_messages(worker text, max_count bigint, options anycompatible, anchor regclass) IS 'Public: leases the first messages of groups that are free.';

CREATE FUNCTION skein_stored.skein_counts(queue text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(pending bigint, scheduled bigint, held bigint, suspended bigint, processing bigint, finished bigint, dead bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    RETURN QUERY SELECT
        count(*) FILTER (WHERE state = 'pending'),
        count(*) FILTER (WHERE state = 'scheduled'),
        count(*) FILTER (WHERE state = 'held'),
        count(*) FILTER (WHERE state = 'suspended'),
        count(*) FILTER (WHERE state = 'processing'),
        count(*) FILTER (WHERE state = 'finished'),
        count(*) FILTER (WHERE state = 'dead')
    FROM (SELECT j.state FROM _skein_job_states(NULL) AS j WHERE j.queue = stored_queue OFFSET 0)
        AS jobs;
END $$;

COMMENT ON FUNCTION skein_stored.skein_counts(queue text, anchor regclass) IS 'Public: counts the jobs of a queue by state.';

CREATE FUNCTION skein_stored.skein_end_wait(anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM _skein_set_asleep(channel, false) FROM jsonb_object_keys(_skein_watches()) AS channel;
END $$;

COMMENT ON FUNCTION skein_stored.skein_end_wait(anchor regclass) IS 'Public: ends the waits that skein_listen has begun.';

CREATE FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options json, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

COMMENT ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options json, anchor regclass) IS 'Public: adds a job, and returns its id.';

CREATE FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options jsonb, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN skein_enqueue(queue, payload, options::text);
END $$;

COMMENT ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options jsonb, anchor regclass) IS 'Public: adds a job, and returns its id.';

CREATE FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT job.id FROM _skein_enqueue_checked(queue,
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        options) AS job);
END $$;

COMMENT ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options text, anchor regclass) IS 'Public: adds a job, and returns its id.';

CREATE FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, priority bigint DEFAULT 0, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, max_attempts bigint DEFAULT 10, expires_in interval DEFAULT NULL::interval, headers anycompatible DEFAULT NULL::unknown, unique_key text DEFAULT NULL::text, unique_holds_while_running boolean DEFAULT NULL::boolean, unique_period interval DEFAULT NULL::interval, unique_replaces_payload boolean DEFAULT NULL::boolean, concurrency_key text DEFAULT NULL::text, concurrency_limit bigint DEFAULT NULL::bigint, unique_max_wait interval DEFAULT NULL::interval, unique_moves_due_time boolean DEFAULT NULL::boolean, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_payload CONSTANT TEXT :=
        _skein_checked_payload('payload', _skein_required('payload', payload::text));
    given_headers CONSTANT JSONB := _skein_parsed_json('headers', headers::text);
BEGIN
    priority := _skein_required('priority', priority);
    max_attempts := _skein_checked_number('max_attempts', max_attempts, 1);
    IF num_nonnulls(delay, run_at, expires_in, unique_key, unique_holds_while_running,
        unique_period, unique_replaces_payload, unique_moves_due_time, unique_max_wait,
        concurrency_key, concurrency_limit) = 0
    THEN
        RETURN (_skein_enqueue_plain(NULL, _skein_required_name('queue', queue), stored_payload,
            priority, max_attempts, _skein_stored_headers(given_headers))).id;
    END IF;
    RETURN (SELECT job.id
        FROM _skein_enqueue_checked(queue, ARRAY[stored_payload], json_build_object(
            'priority', priority, 'max_attempts', max_attempts, 'headers', given_headers,
            'delay_s', extract(epoch FROM delay), 'run_at', extract(epoch FROM run_at),
            'expires_s', extract(epoch FROM expires_in), 'unique_key', unique_key,
            'unique_holds_while_running', nullif(unique_holds_while_running, false),
            'unique_replaces_payload', nullif(unique_replaces_payload, false),
            'unique_moves_due_time', nullif(unique_moves_due_time, false),
            'unique_period_s', extract(epoch FROM unique_period), 'unique_max_wait_s',
            extract(epoch FROM unique_max_wait), 'concurrency_key', concurrency_key,
            'concurrency_limit', concurrency_limit)::text) AS job);
END $$;

COMMENT ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, priority bigint, delay interval, run_at timestamp with time zone, max_attempts bigint, expires_in interval, headers anycompatible, unique_key text, unique_holds_while_running boolean, unique_period interval, unique_replaces_payload boolean, concurrency_key text, concurrency_limit bigint, unique_max_wait interval, unique_moves_due_time boolean, anchor regclass) IS 'Public: adds a job, and returns its id.';

CREATE FUNCTION skein_stored.skein_enqueue_many(queue text, payloads anycompatible, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(id bigint, outcome text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_payloads TEXT[];
    all_options TEXT[] := ARRAY[options::text];
BEGIN
    IF _skein_checked_payload('payloads',
        _skein_required('payloads', payloads::text)) !~ E'^\\s*\\['
    THEN
        PERFORM _skein_refuse('payloads', 'this text', 'a JSON array');
    END IF;
    stored_payloads :=
        ARRAY(SELECT _skein_escaped(json_array_elements(payloads::text::json)::text));
    IF jsonb_typeof(_skein_parsed_json('options', options::text)) = 'array' THEN
        all_options := ARRAY(SELECT json_array_elements(options::text::json)::text);
        IF cardinality(all_options) <> cardinality(stored_payloads) THEN
            PERFORM _skein_refuse('options', options::text,
                'a JSON object, or an array with one for each payload,');
        END IF;
    END IF;
    RETURN QUERY SELECT * FROM _skein_enqueue_checked(queue, stored_payloads, VARIADIC all_options);
END $$;

COMMENT ON FUNCTION skein_stored.skein_enqueue_many(queue text, payloads anycompatible, options anycompatible, anchor regclass) IS 'Public: adds all jobs or none, and returns the id and the outcome of each.';

CREATE FUNCTION skein_stored.skein_extend(id bigint, worker text, claim_number bigint, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN CASE (_skein_finish_one(id, worker, claim_number, 'extend',
            seconds => _skein_visibility_of(options::text))).is_stopping
        WHEN true THEN 'stop_requested' WHEN false THEN 'extended' ELSE 'stale' END;
END $$;

COMMENT ON FUNCTION skein_stored.skein_extend(id bigint, worker text, claim_number bigint, options anycompatible, anchor regclass) IS 'Public: extends the lease of a claimed job; extended, stop_requested or stale.';

CREATE FUNCTION skein_stored.skein_extend_message(token text, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{visibility_s}');
BEGIN
    RETURN _skein_finish_message(token, 'extend', _skein_lease_option(given));
END $$;

COMMENT ON FUNCTION skein_stored.skein_extend_message(token text, options anycompatible, anchor regclass) IS 'Public: extends the lease of a message; false if the token is stale.';

CREATE FUNCTION skein_stored.skein_fail(id bigint, worker text, claim_number bigint, error text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'fail',
        error => _skein_required('error', error))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_stored.skein_fail(id bigint, worker text, claim_number bigint, error text, anchor regclass) IS 'Public: makes a claimed job a dead letter; false if the fence is stale.';

CREATE FUNCTION skein_stored.skein_job_state(id bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    job_id CONSTANT BIGINT := _skein_required('id', id);
BEGIN
    RETURN (SELECT j.state FROM _skein_job_states(NULL) AS j WHERE j.id = job_id);
END $$;

COMMENT ON FUNCTION skein_stored.skein_job_state(id bigint, anchor regclass) IS 'Public: returns the state of a job.';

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
    stored_channel CONSTANT TEXT := _skein_required_name('channel', channel);
BEGIN
    RETURN (SELECT coalesce(max(n.id), 0) FROM skein_notifications n
        WHERE n.channel = stored_channel);
END $$;

COMMENT ON FUNCTION skein_stored.skein_last_notification(channel text, anchor regclass) IS 'Public: returns the id after which a new listener reads.';

CREATE FUNCTION skein_stored.skein_listen(kind text, name text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS double precision
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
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

COMMENT ON FUNCTION skein_stored.skein_listen(kind text, name text, anchor regclass) IS 'Public: begins a wait, and returns the seconds to sleep unless a notification comes.';

CREATE FUNCTION skein_stored.skein_lock_acquire(name text, owner text, ttl_s double precision, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
    ttl CONSTANT BIGINT :=
        ceil(_skein_checked_seconds('ttl_s', _skein_required('ttl_s', ttl_s)::numeric,
            'more than zero'));
BEGIN
    RETURN (SELECT l.fence FROM _skein_acquire_lock(NULL, stored_name, stored_owner, ttl) AS l);
END $$;

COMMENT ON FUNCTION skein_stored.skein_lock_acquire(name text, owner text, ttl_s double precision, anchor regclass) IS 'Public: takes a named lock, and returns its fence; NULL if another owner holds it.';

CREATE FUNCTION skein_stored.skein_lock_release(name text, owner text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
BEGIN
    DELETE FROM skein_locks l WHERE l.name = stored_name AND l.owner = stored_owner;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_wake('lock ' || stored_name);
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_stored.skein_lock_release(name text, owner text, anchor regclass) IS 'Public: releases a named lock; false if it belongs to another owner.';

CREATE FUNCTION skein_stored.skein_lock_renew(name text, owner text, ttl_s double precision, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
    ttl CONSTANT BIGINT :=
        ceil(_skein_checked_seconds('ttl_s', _skein_required('ttl_s', ttl_s)::numeric,
            'more than zero'));
BEGIN
    RETURN EXISTS (
        SELECT FROM _skein_renew_locks(NULL, ARRAY[stored_name], ARRAY[stored_owner], ARRAY[ttl]));
END $$;

COMMENT ON FUNCTION skein_stored.skein_lock_renew(name text, owner text, ttl_s double precision, anchor regclass) IS 'Public: extends a named lock; false if this owner has lost it.';

CREATE FUNCTION skein_stored.skein_nack_message(token text, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{delay_s}');
    delay CONSTANT DOUBLE PRECISION := _skein_seconds_option(given, 'delay_s');
BEGIN
    RETURN _skein_finish_message(token, CASE WHEN delay > 0 THEN 'park' ELSE 'release' END, delay);
END $$;

COMMENT ON FUNCTION skein_stored.skein_nack_message(token text, options anycompatible, anchor regclass) IS 'Public: gives a claimed message back; false if the token is stale.';

CREATE FUNCTION skein_stored.skein_next_claim_in(anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS double precision
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    due_at CONSTANT DOUBLE PRECISION := nullif(current_setting('skein.next_claim_at', true), '');
BEGIN
    RETURN least(greatest(due_at - _skein_instant(NULL), 0), _skein_poll_interval());
END $$;

COMMENT ON FUNCTION skein_stored.skein_next_claim_in(anchor regclass) IS 'Public: returns the seconds after which this session should claim again.';

CREATE FUNCTION skein_stored.skein_notify(channel text, payload anycompatible, headers anycompatible DEFAULT NULL::unknown, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT n.id FROM _skein_publish_notifications(NULL,
        _skein_required_name('channel', channel), '{}',
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        ARRAY[_skein_stored_headers(_skein_parsed_json('headers', headers::text))]) AS n);
END $$;

COMMENT ON FUNCTION skein_stored.skein_notify(channel text, payload anycompatible, headers anycompatible, anchor regclass) IS 'Public: sends a notification, and returns its id.';

CREATE FUNCTION skein_stored.skein_open_consumer(topic text, consumer text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_enter_consumer(_skein_required_name('topic', topic),
        _skein_required_name('consumer', consumer),
        start => NULL, saved_counts => true, is_first => true)).read;
END $$;

COMMENT ON FUNCTION skein_stored.skein_open_consumer(topic text, consumer text, anchor regclass) IS 'Public: registers a consumer, and returns the offset to read after.';

CREATE FUNCTION skein_stored.skein_publish_event(topic text, payload anycompatible, key text DEFAULT NULL::text, headers anycompatible DEFAULT NULL::unknown, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (SELECT e.id FROM _skein_publish_events(NULL,
        _skein_required_name('topic', topic), ARRAY[_skein_escaped(key)],
        ARRAY[_skein_checked_payload('payload', _skein_required('payload', payload::text))],
        ARRAY[_skein_stored_headers(_skein_parsed_json('headers', headers::text))]) AS e);
END $$;

COMMENT ON FUNCTION skein_stored.skein_publish_event(topic text, payload anycompatible, key text, headers anycompatible, anchor regclass) IS 'Public: appends an event to a stream, and returns its offset.';

CREATE FUNCTION skein_stored.skein_publish_message(group_id text, payload text, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text,
        '{priority,routing_key,fair_turns,headers,prefix}');
BEGIN
    EXECUTE format('SELECT FROM _skein_%s_publish(NULL, $1, $2, $3, $4, $5, $6)',
        _skein_prefix_option(given))
    USING ARRAY[_skein_checked_name('group_id', _skein_required('group_id', group_id),
        max_bytes => 2684)],
        ARRAY[_skein_escaped(_skein_required('payload', payload))],
        ARRAY[coalesce(_skein_number_option(given, 'priority', 0, _skein_top_class()), 0)],
        ARRAY[_skein_name_option(given, 'routing_key')],
        ARRAY[_skein_flag_option(given, 'fair_turns')],
        ARRAY[_skein_stored_headers(given -> 'headers')];
    RETURN true;
END $_$;

COMMENT ON FUNCTION skein_stored.skein_publish_message(group_id text, payload text, options anycompatible, anchor regclass) IS 'Public: appends a message to an ordered group.';

CREATE FUNCTION skein_stored.skein_rate_limit_try(name text, permits bigint, per_s double precision, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(is_taken boolean, retry_after_s double precision)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{burst}');
    burst CONSTANT BIGINT := _skein_number_option(given, 'burst', 1);
    max_time CONSTANT BIGINT := _skein_max_bigint() / 2;
    spacing BIGINT;
BEGIN
    permits := _skein_checked_number('permits', permits, 1);
    PERFORM _skein_checked_seconds('per_s', _skein_required('per_s', per_s)::numeric,
        'more than zero');
    IF burst IS NULL THEN
        RETURN QUERY SELECT p.number > 0, coalesce(p.pause, 0)
        FROM _skein_take_in_window(NULL, stored_name, permits,
            ceil(least(per_s, max_time))::bigint, 1) AS p;
    ELSE -- with the numbers of `core::permit_spacing`, and the key of `backend::rate_limit`
        spacing := _skein_checked_spacing(permits, _skein_period_of(per_s), burst);
        RETURN QUERY SELECT p.number > 0, coalesce(p.pause, 0)
        FROM _skein_take_paced(NULL,
            format('permit %s/%s/%s %s', permits, _skein_period_of(per_s), burst, stored_name),
            spacing, (burst - 1) * spacing, 1) AS p;
    END IF;
END $$;

COMMENT ON FUNCTION skein_stored.skein_rate_limit_try(name text, permits bigint, per_s double precision, options anycompatible, anchor regclass) IS 'Public: takes a permit of a rate limit, or says when to try again.';

CREATE FUNCTION skein_stored.skein_read_events(topic text, after bigint DEFAULT 0, max_count bigint DEFAULT 100, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(event_offset bigint, key text, payload text, headers text, published_at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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

COMMENT ON FUNCTION skein_stored.skein_read_events(topic text, after bigint, max_count bigint, anchor regclass) IS 'Public: returns the events of a stream after an offset, in order.';

CREATE FUNCTION skein_stored.skein_read_notifications(channel text, after bigint, max_count bigint DEFAULT 100, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(id bigint, payload text, headers text, published_at bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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

COMMENT ON FUNCTION skein_stored.skein_read_notifications(channel text, after bigint, max_count bigint, anchor regclass) IS 'Public: returns the notifications of a channel after an id, in order.';

CREATE FUNCTION skein_stored.skein_release(id bigint, worker text, claim_number bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'release')).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_stored.skein_release(id bigint, worker text, claim_number bigint, anchor regclass) IS 'Public: gives a claimed job back, without using an attempt.';

CREATE FUNCTION skein_stored.skein_replace_key_settings(queue text, key text, options anycompatible, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{concurrency}');
BEGIN
    PERFORM _skein_require_read_committed();
    RETURN _skein_set_key_settings(NULL, _skein_required_name('queue', queue),
        _skein_required_name('key', key), _skein_number_option(given, 'concurrency', 1));
END $$;

COMMENT ON FUNCTION skein_stored.skein_replace_key_settings(queue text, key text, options anycompatible, anchor regclass) IS 'Public: replaces all settings of a concurrency key.';

CREATE FUNCTION skein_stored.skein_replace_settings(queue text, options anycompatible, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
    given CONSTANT JSONB := _skein_checked_options(options::text,
        '{concurrency,permits,per_s,burst,key_concurrency,max_jobs,max_bytes,when_full,'
        'max_dead_letters,keep_finished_s}');
    rate CONSTANT RECORD := _skein_rate_options(given);
    max_jobs CONSTANT BIGINT := _skein_number_option(given, 'max_jobs', 1);
    max_bytes CONSTANT BIGINT := _skein_number_option(given, 'max_bytes', 1);
    when_full CONSTANT TEXT :=
        _skein_choice_option(given, 'when_full', '{wait,refuse,drop_oldest}');
    has_new_capacity BOOLEAN;
BEGIN
    PERFORM _skein_require_read_committed();
    IF when_full <> 'wait' AND max_jobs IS NULL AND max_bytes IS NULL THEN
        PERFORM _skein_refuse('when_full', when_full, 'without max_jobs or max_bytes, only wait');
    END IF;
    -- The capacity comes first, so that the commit locks jobs before keys, as an ack does.
    has_new_capacity := _skein_set_capacity(stored_queue, max_jobs, max_bytes, when_full,
        _skein_number_option(given, 'max_dead_letters', 1));
    WHILE NOT (has_new_capacity AND _skein_can_defer()) OR _skein_commits_at_once() LOOP
        EXIT WHEN NOT _skein_count_earlier_jobs(stored_queue);
    END LOOP;
    RETURN greatest(has_new_capacity, -- unlike OR, it always calls the function
        _skein_set_queue_settings(NULL, stored_queue, _skein_number_option(given, 'concurrency', 1),
            _skein_number_option(given, 'key_concurrency', 1), rate.permits, rate.per, rate.burst,
            ceil(_skein_seconds_option(given, 'keep_finished_s', 'more than zero'))::bigint));
END $$;

COMMENT ON FUNCTION skein_stored.skein_replace_settings(queue text, options anycompatible, anchor regclass) IS 'Public: replaces all settings of a queue.';

CREATE FUNCTION skein_stored.skein_report(worker text, report anycompatible, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(report::text,
        '{queue, prefix, host, pid, slots, busy_slots, finished, retried, dead, running_s, kind,
        has_stopped}');
    prefix CONSTANT TEXT :=
        CASE WHEN given ->> 'prefix' IS NOT NULL THEN _skein_prefix_option(given) END;
    source CONSTANT TEXT :=
        coalesce(prefix, _skein_required('queue', _skein_name_option(given, 'queue')));
    worker_id CONSTANT TEXT := concat_ws(' ', length(worker),
        _skein_required_name('worker', worker), prefix IS NULL, source);
    counters CONSTANT TEXT := _skein_reported_counters(given);
    size CONSTANT INTEGER[] := ARRAY[num_nonnulls(counters)];
    kinds CONSTANT TEXT[] := _skein_reported_kinds(given, counters IS NOT NULL);
    entries CONSTANT INTEGER[] := ARRAY[cardinality(kinds)];
    previous RECORD;
    description TEXT;
BEGIN
    PERFORM _skein_refuse_together(given, 'queue', 'prefix');
    SELECT * INTO previous FROM skein_workers w WHERE w.id = worker_id;
    description :=
        jsonb_strip_nulls(jsonb_build_object('name', _skein_reported_name(worker), 'version', 'SQL',
            'host', coalesce(_skein_reported_name(_skein_option(given, 'host', 'string')), ''),
            'pid', _skein_number_option(given, 'pid', 0), 'transport', prefix,
            'queues', array_remove(ARRAY[_skein_reported_name(given ->> 'queue')], NULL),
            'slots', coalesce(_skein_number_option(given, 'slots', 1), 1),
            'busy_slots', _skein_number_option(given, 'busy_slots', 0),
            'finished', (SELECT sum(n::numeric)
                FROM unnest(ARRAY[previous.description ->> 'finished', given ->> 'finished']) AS n),
            'failed', (SELECT sum(n::numeric)
                FROM unnest(ARRAY[previous.description ->> 'failed', given ->> 'retried',
                    given ->> 'dead']) AS n)));
    PERFORM _skein_report_worker(NULL, worker_id,
        CASE WHEN NOT _skein_flag_option(given, 'has_stopped') THEN description END,
        coalesce(_skein_now(NULL) - previous.started_at, 0), array_fill(prefix IS NOT NULL, size),
        array_fill(source, size), array_fill(counters, size), NULL, '{}', '{}', '{}',
        worker_retention => 3600, totals_retention => 30 * 86400); -- as in core/worker_report.hpp
    PERFORM _skein_record_history(NULL,
        array_fill(CASE WHEN prefix IS NULL THEN 'queue' ELSE 'transport' END, entries),
        array_fill(source, entries), kinds, array_fill(coalesce(counters, '{}'), entries),
        backlog_limit => 10000); -- as in core/history.hpp
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_stored.skein_report(worker text, report anycompatible, anchor regclass) IS 'Public: registers a worker, and adds to its counters.';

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
    PERFORM _skein_require_read_committed();
    SELECT CASE job.outcome
            WHEN _skein_outcome_finished() THEN 'finished'
            WHEN _skein_outcome_dead() THEN 'dead'
            WHEN _skein_outcome_cancelled() THEN 'cancelled'
            WHEN _skein_outcome_dropped() THEN 'dropped'
            WHEN _skein_outcome_gone() THEN 'gone'
            WHEN _skein_outcome_unknown() THEN 'unknown' END,
        _skein_unescaped(job.result), _skein_unescaped(job.last_error)
    INTO outcome, result, error FROM _skein_find_end(NULL, _skein_required('id', id)) AS job;
END $$;

COMMENT ON FUNCTION skein_stored.skein_result(id bigint, anchor regclass, OUT outcome text, OUT result text, OUT error text) IS 'Public: returns the outcome of a job, with its result or its error.';

CREATE FUNCTION skein_stored.skein_retry(id bigint, worker text, claim_number bigint, error text DEFAULT ''::text, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{delay_s}');
    delay CONSTANT DOUBLE PRECISION := _skein_seconds_option(given, 'delay_s');
    -- The defaults of `skein::backoff`, in seconds.
    initial_backoff CONSTANT INTEGER := 5;
    max_backoff CONSTANT INTEGER := 3600;
BEGIN
    RETURN CASE (_skein_finish_one(id, worker, claim_number, 'retry', error => error,
            delay => coalesce(delay, initial_backoff),
            max_delay => CASE WHEN delay IS NULL THEN max_backoff END)).is_dead
        WHEN true THEN 'dead' WHEN false THEN 'waiting' ELSE 'stale' END;
END $$;

COMMENT ON FUNCTION skein_stored.skein_retry(id bigint, worker text, claim_number bigint, error text, options anycompatible, anchor regclass) IS 'Public: ends a failed attempt; waiting, dead or stale.';

CREATE FUNCTION skein_stored.skein_save_offset(topic text, consumer text, event_offset bigint, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    RETURN EXISTS (SELECT FROM _skein_save_offsets(
        ARRAY[_skein_required_name('topic', topic)],
        ARRAY[_skein_required_name('consumer', consumer)],
        ARRAY[_skein_checked_number('event_offset', event_offset, 0)]));
END $$;

COMMENT ON FUNCTION skein_stored.skein_save_offset(topic text, consumer text, event_offset bigint, anchor regclass) IS 'Public: moves the offset of a consumer forward.';

CREATE FUNCTION skein_stored.skein_scheduler_add(name text, queue text, expression text, payload anycompatible, options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM _skein_store_schedule(_skein_new_schedule(name, queue, expression, payload::text,
        options::text));
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_stored.skein_scheduler_add(name text, queue text, expression text, payload anycompatible, options anycompatible, anchor regclass) IS 'Public: adds or replaces a schedule.';

CREATE FUNCTION skein_stored.skein_scheduler_next_due(name text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    RETURN (SELECT s.next_at FROM skein_schedules s WHERE s.name = stored_name);
END $$;

COMMENT ON FUNCTION skein_stored.skein_scheduler_next_due(name text, anchor regclass) IS 'Public: returns the next occurrence of a schedule, in seconds since 1970.';

CREATE FUNCTION skein_stored.skein_scheduler_pause(name text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    UPDATE skein_schedules s SET version = DEFAULT, is_enabled = false
    WHERE s.name = stored_name AND s.is_enabled;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;

COMMENT ON FUNCTION skein_stored.skein_scheduler_pause(name text, anchor regclass) IS 'Public: pauses a schedule; false if it was not active.';

CREATE FUNCTION skein_stored.skein_scheduler_remove(name text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    DELETE FROM skein_schedules s WHERE s.name = stored_name;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;

COMMENT ON FUNCTION skein_stored.skein_scheduler_remove(name text, anchor regclass) IS 'Public: removes a schedule; false if there is none.';

CREATE FUNCTION skein_stored.skein_scheduler_resume(name text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
BEGIN
    UPDATE skein_schedules s SET version = DEFAULT, is_enabled = true
    WHERE s.name = stored_name AND NOT s.is_enabled;
    PERFORM _skein_wake('schedules') WHERE FOUND;
    RETURN FOUND;
END $$;

COMMENT ON FUNCTION skein_stored.skein_scheduler_resume(name text, anchor regclass) IS 'Public: resumes a schedule; false if it was not paused.';

CREATE FUNCTION skein_stored.skein_settings(queue text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(concurrency bigint, permits bigint, per_s double precision, burst bigint, key_concurrency bigint, max_jobs bigint, max_bytes bigint, when_full text, max_dead_letters bigint, keep_finished_s bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    RETURN QUERY
    SELECT s.concurrency, s.permits, s.per / 1e6::float8, s.burst, s.key_concurrency, c.max_jobs,
        c.max_bytes, coalesce(c.when_full, 'wait'), c.max_dead_letters, s.keep_finished
    FROM (SELECT) AS one_row
    LEFT JOIN skein_queue_settings s ON s.queue = stored_queue LEFT JOIN skein_capacities c
        ON c.queue = stored_queue;
END $$;

COMMENT ON FUNCTION skein_stored.skein_settings(queue text, anchor regclass) IS 'Public: returns the settings of a queue.';

CREATE FUNCTION skein_stored.skein_settings_of_key(queue text, key text, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS TABLE(concurrency bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
    stored_key CONSTANT TEXT := _skein_required_name('key', key);
BEGIN
    RETURN QUERY SELECT s.concurrency
    FROM (SELECT) AS one_row LEFT JOIN skein_key_settings s ON s.queue = stored_queue
        AND s.key = stored_key;
END $$;

COMMENT ON FUNCTION skein_stored.skein_settings_of_key(queue text, key text, anchor regclass) IS 'Public: returns the settings of a concurrency key.';

CREATE FUNCTION skein_stored.skein_signal(name text, value anycompatible DEFAULT 'null', options anycompatible DEFAULT '{}', anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{ttl_s}');
BEGIN
    IF name = '' THEN
        PERFORM _skein_refuse('name', 'an empty string', 'a length of 1 to 1000 bytes');
    END IF;
    RETURN _skein_send_signal(NULL, _skein_required_name('name', name),
        _skein_checked_payload('value', _skein_required('value', value::text)),
        CASE WHEN given ->> 'ttl_s' IS NULL THEN _skein_default_signal_ttl()
            ELSE coalesce(_skein_ttl_option(given, 'ttl_s'), 0) END);
END $$;

COMMENT ON FUNCTION skein_stored.skein_signal(name text, value anycompatible, options anycompatible, anchor regclass) IS 'Public: sends a signal to workflows; false if one of this name is still kept.';

CREATE FUNCTION skein_stored.skein_snooze(id bigint, worker text, claim_number bigint, options anycompatible, anchor regclass DEFAULT 'skein_stored.skein_parts'::regclass) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{delay_s}');
BEGIN
    RETURN (_skein_finish_one(id, worker, claim_number, 'snooze',
        delay => coalesce(_skein_seconds_option(given, 'delay_s'), 0))).is_dead IS NOT NULL;
END $$;

COMMENT ON FUNCTION skein_stored.skein_snooze(id bigint, worker text, claim_number bigint, options anycompatible, anchor regclass) IS 'Public: postpones a claimed job, without using an attempt.';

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
    turn bigint DEFAULT (nextval('skein_stored.skein_harel_turns'::regclass) - '4611686018427387904'::bigint) NOT NULL,
    grace_end double precision,
    lapsed_before_grace boolean
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.harel_transport_groups IS 'Public: the groups that have messages, with their leases, in a shared format.';

CREATE TABLE skein_stored.harel_transport_messages (
    seq bigint NOT NULL,
    group_id text NOT NULL COLLATE pg_catalog."C",
    event text NOT NULL,
    headers text,
    attempts bigint DEFAULT 0 NOT NULL,
    published_at double precision
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.harel_transport_messages IS 'Public: the messages of ordered groups, in a format that other programs share.';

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
    turn bigint DEFAULT (nextval('skein_stored.skein_second_turns'::regclass) - '4611686018427387904'::bigint) NOT NULL,
    grace_end double precision,
    lapsed_before_grace boolean
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.second_transport_groups IS 'Public: the groups that have messages, with their leases, in a shared format.';

CREATE TABLE skein_stored.second_transport_messages (
    seq bigint NOT NULL,
    group_id text NOT NULL COLLATE pg_catalog."C",
    event text NOT NULL,
    headers text,
    attempts bigint DEFAULT 0 NOT NULL,
    published_at double precision
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.second_transport_messages IS 'Public: the messages of ordered groups, in a format that other programs share.';

CREATE SEQUENCE skein_stored.second_transport_messages_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE skein_stored.second_transport_messages_seq_seq OWNED BY skein_stored.second_transport_messages.seq;

CREATE TABLE skein_stored.skein_children (
    id bigint NOT NULL,
    parent_id bigint NOT NULL,
    root_id bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_children IS 'Internal: the jobs that other jobs have created.';

CREATE TABLE skein_stored.skein_cleanups (
    list text NOT NULL,
    start bigint NOT NULL,
    minute bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_cleanups IS 'Internal: where the removal of old rows goes on, by table.';

CREATE TABLE skein_stored.skein_consumers (
    topic text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    saved bigint NOT NULL
)
WITH (fillfactor='50');

COMMENT ON TABLE skein_stored.skein_consumers IS 'Internal: the saved offset of each consumer.';

CREATE TABLE skein_stored.skein_dependency_ends (
    job_id bigint NOT NULL,
    dependency_id bigint NOT NULL,
    outcome bigint NOT NULL,
    last_error text,
    died_at bigint,
    is_fatal boolean NOT NULL,
    result text
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_dependency_ends IS 'Internal: how dependencies have ended.';

CREATE TABLE skein_stored.skein_dropped_jobs (
    id bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_dropped_jobs IS 'Internal: the jobs that full queues have dropped.';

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

COMMENT ON TABLE skein_stored.skein_events IS 'Internal: the events of streams. Call skein_read_events.';

CREATE SEQUENCE skein_stored.skein_fences
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE skein_stored.skein_forgotten_jobs (
    block bigint NOT NULL,
    bits bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_forgotten_jobs IS 'Internal: the jobs that have not finished, and whose rows in skein_job_ends were pruned.';

CREATE TABLE skein_stored.skein_home (
    place text NOT NULL,
    table_oid oid DEFAULT 0 NOT NULL,
    started_at timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    skipped_job_ids int8range
);

COMMENT ON TABLE skein_stored.skein_home IS 'Internal: the servers that have used the sequences, so that no id repeats after a failover.';

CREATE TABLE skein_stored.skein_job_ends (
    number bigint NOT NULL,
    id bigint NOT NULL,
    died_at bigint
);

COMMENT ON TABLE skein_stored.skein_job_ends IS 'Internal: the latest cancelled jobs and removed dead letters, for callers that wait for them.';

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
    look_at bigint NOT NULL,
    taken_at bigint,
    requested_at bigint,
    first_id bigint DEFAULT 0 NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_job_keys IS 'Internal: the unique keys that are in use.';

CREATE TABLE skein_stored.skein_job_results (
    id bigint NOT NULL,
    result text NOT NULL,
    created_at bigint NOT NULL,
    expires_at bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_job_results IS 'Internal: the results of jobs. Call skein_result.';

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

COMMENT ON TABLE skein_stored.skein_lease_extensions IS 'Internal: heartbeats for leases whose rows another transaction has locked.';

CREATE TABLE skein_stored.skein_locks (
    name text NOT NULL,
    owner text NOT NULL,
    expires_at bigint NOT NULL,
    fence bigint NOT NULL,
    grace_end bigint,
    lapsed_before_grace boolean
);

COMMENT ON TABLE skein_stored.skein_locks IS 'Internal: the named locks that are held.';

CREATE TABLE skein_stored.skein_message_errors (
    transport text NOT NULL,
    seq bigint NOT NULL,
    error text NOT NULL,
    expires_at bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_message_errors IS 'Internal: the last error of each message that failed.';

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

COMMENT ON TABLE skein_stored.skein_notifications IS 'Internal: the notifications of channels. Call skein_read_notifications.';

CREATE TABLE skein_stored.skein_paced_limits (
    key text NOT NULL,
    arrival bigint NOT NULL,
    arrival_minute bigint GENERATED ALWAYS AS ((arrival / 60000000)) STORED
);

COMMENT ON TABLE skein_stored.skein_paced_limits IS 'Internal: paced rate limits, which follow the generic cell rate algorithm.';

CREATE TABLE skein_stored.skein_passed_jobs (
    id bigint NOT NULL,
    attempts bigint NOT NULL,
    passed_at bigint NOT NULL
)
WITH (vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_passed_jobs IS 'Internal: jobs that a claim has skipped because they were locked.';

CREATE TABLE skein_stored.skein_paused_queues (
    queue text NOT NULL
);

COMMENT ON TABLE skein_stored.skein_paused_queues IS 'Internal: the queues that are paused.';

CREATE TABLE skein_stored.skein_place_watermarks (
    queue text NOT NULL,
    server_started_at timestamp with time zone NOT NULL,
    next_transaction bigint NOT NULL,
    open_transactions bigint[] NOT NULL,
    ids bigint[] NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_place_watermarks IS 'Internal: where to look for the running jobs of each queue that has a concurrency limit.';

CREATE TABLE skein_stored.skein_rate_windows (
    name text NOT NULL,
    starts_at bigint NOT NULL,
    taken bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_rate_windows IS 'Internal: the permits taken in each window of a rate limit.';

CREATE TABLE skein_stored.skein_removed_events (
    topic text NOT NULL COLLATE pg_catalog."C",
    last bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_removed_events IS 'Internal: the highest offset that was removed from each topic.';

CREATE TABLE skein_stored.skein_removed_notifications (
    channel text NOT NULL COLLATE pg_catalog."C",
    last bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_removed_notifications IS 'Internal: the highest id that was removed from each channel.';

CREATE TABLE skein_stored.skein_review_requests (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    queue text NOT NULL,
    job_id bigint NOT NULL,
    transaction_id bigint DEFAULT txid_current() NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_review_requests IS 'Internal: jobs whose dependencies the next claim of their queue must check.';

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
        CASE
            WHEN s.is_claimed THEN skein_stored._skein_turn_processing()
            WHEN (s.state = skein_stored._skein_pending()) THEN skein_stored._skein_turn_pending()
            ELSE skein_stored._skein_turn_scheduled()
        END AS turn,
        CASE
            WHEN ((s.state = skein_stored._skein_pending()) AND (NOT s.is_claimed)) THEN s.priority
            WHEN (s.state = ANY (ARRAY[skein_stored._skein_held(), skein_stored._skein_waiting()])) THEN ('-1'::integer)::bigint
            ELSE (0)::bigint
        END AS turn_priority,
        CASE
            WHEN (s.state = ANY (ARRAY[skein_stored._skein_held(), skein_stored._skein_waiting()])) THEN (0)::bigint
            WHEN s.is_claimed THEN s.leased_until
            WHEN (s.state >= skein_stored._skein_finished()) THEN s.ended_at
            ELSE s.run_at
        END AS turn_time,
    ( SELECT (l.release_at / 1000000)
           FROM skein_stored.skein_waiting_lists l
          WHERE ((s.state = skein_stored._skein_waiting()) AND (l.queue = s.queue) AND (l.name = s.hold_subject))) AS list_due_at,
    s.lapses,
    s.origin_transport,
    s.origin_group,
    s.due_at,
    s.hold_reason,
    s.hold_subject,
    s.has_begun,
    skein_stored._skein_falls_due_at(s.state, s.run_at, s.due_at) AS falls_due_at,
        CASE
            WHEN s.is_held THEN skein_stored._skein_shown_held()
            ELSE skein_stored._skein_shown_pending()
        END AS shown_when_due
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
            h.lapses,
            h.origin_transport,
            h.origin_group,
            h.due_at,
            h.hold_reason,
            h.hold_subject,
            h.has_begun,
            h.is_claimed,
            h.is_held,
                CASE
                    WHEN (h.state = skein_stored._skein_dead()) THEN skein_stored._skein_shown_dead()
                    WHEN (h.state = skein_stored._skein_finished()) THEN skein_stored._skein_shown_finished()
                    WHEN h.is_claimed THEN skein_stored._skein_shown_processing()
                    WHEN (((h.state = skein_stored._skein_waiting()) AND (h.hold_reason = 'other_jobs'::text)) OR ((h.state = skein_stored._skein_scheduled()) AND h.has_begun AND ( SELECT true
                       FROM skein_stored.skein_steps step
                      WHERE ((step.job_id = h.id) AND (step.suspended_attempt = h.attempts))
                      ORDER BY step.number DESC
                     LIMIT 1))) THEN skein_stored._skein_shown_suspended()
                    WHEN h.is_held THEN skein_stored._skein_shown_held()
                    WHEN (h.state = skein_stored._skein_scheduled()) THEN skein_stored._skein_shown_scheduled()
                    ELSE skein_stored._skein_shown_pending()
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
                    c.lapses,
                    c.origin_transport,
                    c.origin_group,
                    c.due_at,
                    c.hold_reason,
                    c.hold_subject,
                    c.has_begun,
                    c.is_claimed,
                    ((NOT c.is_claimed) AND (c.state < skein_stored._skein_finished()) AND ((c.state = ANY (ARRAY[skein_stored._skein_held(), skein_stored._skein_waiting()])) OR (EXISTS ( SELECT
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
                                CASE
                                    WHEN (j.state <> skein_stored._skein_processing()) THEN j.leased_until
                                    ELSE GREATEST(j.leased_until, ( SELECT b.leased_until
                                       FROM skein_stored.skein_heartbeats b
                                      WHERE ((b.id = j.id) AND (b.attempt = j.attempts))))
                                END AS leased_until,
                            j.claimed_at,
                            j.stopping_attempt,
                            j.uncounted,
                            j.unique_key,
                            j.is_unique_running,
                            j.limit_key,
                            j.headers,
                            j.errors,
                            j.checkpoint,
                            COALESCE(( SELECT b.progress
                                   FROM skein_stored.skein_heartbeats b
                                  WHERE ((j.state = skein_stored._skein_processing()) AND (b.id = j.id) AND (b.attempt = j.attempts))), j.progress) AS progress,
                            COALESCE(( SELECT COALESCE(b.progress_text, ''::text) AS "coalesce"
                                   FROM skein_stored.skein_heartbeats b
                                  WHERE ((j.state = skein_stored._skein_processing()) AND (b.id = j.id) AND (b.attempt = j.attempts) AND (b.progress IS NOT NULL))), j.progress_text) AS progress_text,
                            j.ended_at,
                            j.kept_until,
                            j.last_error,
                            j.lapses,
                            j.origin_transport,
                            j.origin_group,
                            j.due_at,
                            j.hold_reason,
                            j.hold_subject,
                            j.has_begun,
                            ((j.state = skein_stored._skein_processing()) OR ((j.state = skein_stored._skein_pending()) AND (j.worker IS NOT NULL))) AS is_claimed
                           FROM skein_stored.skein_jobs j) c) h) s;

COMMENT ON VIEW skein_stored.skein_shown_jobs IS 'Internal: jobs in the states that users see.';

CREATE TABLE skein_stored.skein_sweeps (
    queue text NOT NULL,
    swept_at bigint DEFAULT '-9223372036854775808'::bigint NOT NULL,
    horizon bigint DEFAULT 0 NOT NULL,
    keys_due_at bigint
);

COMMENT ON TABLE skein_stored.skein_sweeps IS 'Internal: the last second for which due, expired and lapsed jobs were handled, by queue.';

CREATE TABLE skein_stored.skein_usage (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    queue text NOT NULL,
    jobs bigint DEFAULT 0 NOT NULL,
    bytes bigint DEFAULT 0 NOT NULL,
    dead_letters bigint DEFAULT 0 NOT NULL,
    dropped_jobs bigint DEFAULT 0 NOT NULL,
    dropped_dead_letters bigint DEFAULT 0 NOT NULL,
    transaction_id bigint DEFAULT txid_current() NOT NULL,
    horizon bigint DEFAULT 0 NOT NULL,
    first_job bigint[] DEFAULT '{-9223372036854775808,0}'::bigint[],
    first_letter bigint[] DEFAULT '{-9223372036854775808,0}'::bigint[],
    dropped_at bigint
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_usage IS 'Internal: the usage of a bounded queue is the sum of its rows.';

CREATE TABLE skein_stored.skein_wake_secret (
    secret text NOT NULL
);

COMMENT ON TABLE skein_stored.skein_wake_secret IS 'Internal: the secret in the names of the channels. A role that can read it can listen.';

CREATE UNLOGGED TABLE skein_stored.skein_wakes (
    transaction_id xid8 NOT NULL,
    horizon xid8 NOT NULL,
    source text NOT NULL,
    channels text[] NOT NULL COLLATE pg_catalog."C",
    commit_locks bigint[] NOT NULL
);

COMMENT ON TABLE skein_stored.skein_wakes IS 'Internal: what the latest transactions of applications have changed.';

CREATE TABLE skein_stored.skein_watch_requests (
    job_id bigint NOT NULL,
    dependency_ids bigint[] NOT NULL,
    is_for_commit boolean NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_watch_requests IS 'Internal: dependencies that may end without telling the job that depends on them.';

CREATE TABLE skein_stored.skein_watermark_requests (
    list text NOT NULL,
    generation bigint NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    range skein_stored.skein_range NOT NULL
)
WITH (vacuum_truncate=off);

COMMENT ON TABLE skein_stored.skein_watermark_requests IS 'Internal: ranges that writers have asked the next claim to add to skein_watermarks.';

CREATE TABLE skein_stored.skein_work_totals (
    is_transport boolean NOT NULL,
    name text NOT NULL,
    counters jsonb NOT NULL,
    reported_at bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_work_totals IS 'Internal: the counters that workers have reported for each queue and transport.';

CREATE TABLE skein_stored.skein_workers (
    id text NOT NULL,
    description jsonb NOT NULL,
    started_at bigint NOT NULL,
    reported_at bigint NOT NULL
);

COMMENT ON TABLE skein_stored.skein_workers IS 'Internal: the last report of each worker.';

ALTER TABLE ONLY skein_stored.harel_transport_messages ALTER COLUMN seq SET DEFAULT nextval('skein_stored.harel_transport_messages_seq_seq'::regclass);

ALTER TABLE ONLY skein_stored.second_transport_messages ALTER COLUMN seq SET DEFAULT nextval('skein_stored.second_transport_messages_seq_seq'::regclass);

INSERT INTO skein_stored.harel_transport_groups VALUES ('parked', '__parked__', 1800000600, 0, NULL, 1800000000, 2, NULL, NULL);
INSERT INTO skein_stored.harel_transport_groups VALUES ('leased', 'old#skein-er7vm7ghd-22', 1800000030, 0, NULL, 1800000000, 4, NULL, NULL);
INSERT INTO skein_stored.harel_transport_groups VALUES ('free', NULL, NULL, 0, NULL, NULL, -4611686018427387899, NULL, NULL);
INSERT INTO skein_stored.harel_transport_groups VALUES ('routed', NULL, NULL, 3, 'mail', NULL, -4611686018427387898, NULL, NULL);
INSERT INTO skein_stored.harel_transport_groups VALUES ('outbox', NULL, NULL, 0, NULL, NULL, -4611686018427387897, NULL, NULL);

INSERT INTO skein_stored.harel_transport_messages VALUES (2, 'parked', 'p2', NULL, 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (1, 'parked', 'p1', NULL, 1, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (3, 'leased', 'l1', NULL, 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (4, 'leased', 'l2', NULL, 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (5, 'free', 'f1', '{"tenant":"7"}', 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (6, 'free', 'f2', NULL, 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (7, 'routed', 'r1', NULL, 0, 1800000000);
INSERT INTO skein_stored.harel_transport_messages VALUES (8, 'outbox', 'o1', NULL, 0, 1799145656.865186);

INSERT INTO skein_stored.second_transport_groups VALUES ('failing', '__parked__', 1800832160.5946026, 0, NULL, 1799999970, 2, NULL, NULL);
INSERT INTO skein_stored.second_transport_groups VALUES ('g', NULL, NULL, 0, NULL, NULL, 5, NULL, NULL);

INSERT INTO skein_stored.second_transport_messages VALUES (1, 'failing', 'f1', NULL, 0, 1799999970);
INSERT INTO skein_stored.second_transport_messages VALUES (3, 'g', 's1', NULL, 0, 1800000000);

INSERT INTO skein_stored.skein_bounded_jobs VALUES (55, 'bounded', true, 1800000000, 0);
INSERT INTO skein_stored.skein_bounded_jobs VALUES (57, 'bounded', false, 0, 1);
INSERT INTO skein_stored.skein_bounded_jobs VALUES (58, 'bounded', false, 0, 1);

INSERT INTO skein_stored.skein_capacities VALUES ('bounded', 2, 1000, 'drop_oldest', 1, NULL);

INSERT INTO skein_stored.skein_children VALUES (44, 42, 42);
INSERT INTO skein_stored.skein_children VALUES (50, 48, 48);

INSERT INTO skein_stored.skein_cleanups VALUES ('finished jobs', 1800000000, 30000000);
INSERT INTO skein_stored.skein_cleanups VALUES ('results', 1800000000, 30000000);
INSERT INTO skein_stored.skein_cleanups VALUES ('signals', 1800000000, 30000000);

INSERT INTO skein_stored.skein_consumers VALUES ('orders', 'lagging', 8);
INSERT INTO skein_stored.skein_consumers VALUES ('orders', 'billing', 10);

INSERT INTO skein_stored.skein_dependencies VALUES (42, 43, 'orders', true, true, false, false);
INSERT INTO skein_stored.skein_dependencies VALUES (42, 44, 'orders', true, true, false, false);
INSERT INTO skein_stored.skein_dependencies VALUES (45, 40, 'following', false, true, true, true);
INSERT INTO skein_stored.skein_dependencies VALUES (48, 49, 'parents', true, true, false, false);
INSERT INTO skein_stored.skein_dependencies VALUES (48, 50, 'parents', true, true, false, false);

INSERT INTO skein_stored.skein_dependency_ends VALUES (42, 43, 0, NULL, NULL, false, NULL);
INSERT INTO skein_stored.skein_dependency_ends VALUES (48, 49, 0, NULL, NULL, false, '5');

INSERT INTO skein_stored.skein_dropped_jobs VALUES (56);

INSERT INTO skein_stored.skein_events VALUES ('ids', 1, 'kept', '21', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 2, 'finished', '22', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 3, 'cancelled', '23', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 4, 'purged', '24', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 5, 'dead', '25', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('ids', 6, 'dropped', '56', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('fence', 7, '3:old#skein-er7vm7ghd-22:leased', 'null', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('orders', 10, NULL, '3', NULL, 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('orders', 11, 'k', '4', '{"tenant":"7"}', 1800000000);
INSERT INTO skein_stored.skein_events VALUES ('outbox', 12, NULL, '"event"', NULL, 1799145656);

INSERT INTO skein_stored.skein_heartbeats VALUES (18, 1, 'leased', 1800000300, 0.5, 'half');

INSERT INTO skein_stored.skein_history VALUES ('transport', 'second', 60, 1799999940, '', 0, '{"retried": 1, "running_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', NULL, false);
INSERT INTO skein_stored.skein_history VALUES ('queue', 'throttled', 60, 1799999940, '', 0, '{"finished": 1, "running_5ms": 1, "waiting_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 0, false);
INSERT INTO skein_stored.skein_history VALUES ('all', '', 60, 1799999940, '', 0, '{"finished": 1, "running_5ms": 1, "waiting_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 0, false);
INSERT INTO skein_stored.skein_history VALUES ('queue', 'worked', 60, 1800000000, '', 0, '{"dead": 1, "finished": 2, "running_5ms": 3, "waiting_5ms": 3, "running_seconds": 0.0, "waiting_seconds": 0.0}', 0, false);
INSERT INTO skein_stored.skein_history VALUES ('all', '', 60, 1800000000, '', 0, '{"dead": 1, "finished": 2, "running_5ms": 3, "waiting_5ms": 3, "running_seconds": 0.0, "waiting_seconds": 0.0}', 0, false);

INSERT INTO skein_stored.skein_home VALUES ('7727269550402940472 5 00000001', 16397, '2027-01-05 10:32:23.697891+00', 'd31d4ff7-b337-4d51-b675-c1cfc67c3607', NULL);

INSERT INTO skein_stored.skein_job_ends OVERRIDING SYSTEM VALUE VALUES (1, 23, NULL);
INSERT INTO skein_stored.skein_job_ends OVERRIDING SYSTEM VALUE VALUES (2, 24, 1800000000);
INSERT INTO skein_stored.skein_job_ends OVERRIDING SYSTEM VALUE VALUES (3, 54, 1800000000);

INSERT INTO skein_stored.skein_job_keys VALUES ('keyed ticks', 'tick', 9, NULL, 1800000060, 1800000000, NULL, 0);
INSERT INTO skein_stored.skein_job_keys VALUES ('ended', 'u', 25, NULL, 1800000060, 1800000000, NULL, 0);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'daily', 26, 1800086400, 1800086400, 1800000000, NULL, 0);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'busy', 27, NULL, 1800000060, 1800000000, NULL, 0);
INSERT INTO skein_stored.skein_job_keys VALUES ('unique', 'next', 28, NULL, 1800000060, 1800000000, NULL, 0);
INSERT INTO skein_stored.skein_job_keys VALUES ('repeated', 'k', 30, NULL, 1800000060, 1800000000, NULL, 29);
INSERT INTO skein_stored.skein_job_keys VALUES ('debounced', 'k', 60, NULL, 1800000060, 1800000000, 1800000000000000, 0);

INSERT INTO skein_stored.skein_job_limits VALUES ('keyed ticks', 'ticks', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('ended', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('limited', 'c', 2, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('paused', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('declined', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('wrong signal', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('parents', 'c', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);
INSERT INTO skein_stored.skein_job_limits VALUES ('configured', 'k', 1, 1800000060, '{-9223372036854775808,-9223372036854775808,0}', NULL, NULL);

INSERT INTO skein_stored.skein_job_results VALUES (21, '42', 1800000000, 1800086400);
INSERT INTO skein_stored.skein_job_results VALUES (49, '5', 1800000000, 1800000060);

INSERT INTO skein_stored.skein_jobs VALUES (1, 'rebooted', 1, '1', 0, 1800003570, 0, 10, 1799999970, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003570000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (3, 'throttled', -1, '2', 0, 1799999970, 1, 11, 1799999970, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'rate_limit', 'hosts', 1799999970000000, 1, false, false, NULL, NULL, 754);
INSERT INTO skein_stored.skein_jobs VALUES (4, 'throttled', -1, '3', 0, 1799999970, 1, 11, 1799999970, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'rate_limit', 'hosts', 1799999970000001, 1, false, false, NULL, NULL, 758);
INSERT INTO skein_stored.skein_jobs VALUES (7, 'worked', 5, '"hopeless"', 0, 1799999970, 1, 10, 1799999970, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, 1799999970, NULL, 'no such user', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 782);
INSERT INTO skein_stored.skein_jobs VALUES (9, 'keyed ticks', 0, '"keyed"', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'tick', false, 'ticks', '{"tenant":"7"}', '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (10, 'ticks', 0, '"plain"', 2, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (11, 'typed', 0, '{"kind":"resize","payload":{"width":64}}', 4, 1800000000, 0, 7, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (12, 'typed', 0, '{"kind":"page","payload":"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5fYGFiY2RlZmdoaWprbG1ub3BxcnN0dXZ3eHl6e3x9fn+AgYKDhIWGh4iJiouMjY6PkJGSk5SVlpeYmZqbnJ2en6ChoqOkpaanqKmqq6ytrq+wsbKztLW2t7i5uru8vb6/wMHCw8TFxsfIycrLzM3Oz9DR0tPU1dbX2Nna29zd3t/g4eLj5OXm5+jp6uvs7e7v8PHy8/T19vf4+fr7/P3+/w=="}', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (13, 'not UTF-8: 􏻿', 0, '"odd"', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (14, 'waiting', 0, '"ordinary"', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (15, 'waiting', 0, '"urgent"', 5, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, '{"tenant":"7"}', '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (16, 'waiting', 1, '"later"', 0, 1800003600, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (17, 'waiting', 1, '"expiring"', 0, 1800001200, 0, 10, 1800000000, 1800001800, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800001200000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (18, 'leased', 2, '"resumable"', 0, 1800000000, 1, 10, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, NULL, false, NULL, NULL, '[]', '{"page":3}', NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 820);
INSERT INTO skein_stored.skein_jobs VALUES (19, 'stopping', 2, '"stopping"', 0, 1800000000, 1, 10, 1800000000, NULL, 'old', 1800000300, 1800000000, 1, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 825);
INSERT INTO skein_stored.skein_jobs VALUES (20, 'retried', 1, '"retried"', 0, 1800000600, 2, 4, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[{"at": 1800000000, "text": "timeout", "attempt": 1}]', NULL, NULL, NULL, 1800000000, NULL, 'timeout', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800000600000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 833);
INSERT INTO skein_stored.skein_jobs VALUES (21, 'kept', 4, '"kept"', 0, 1800000000, 1, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, '{"tenant":"7"}', '[]', NULL, NULL, NULL, 1800000000, 1800086400, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 844);
INSERT INTO skein_stored.skein_jobs VALUES (25, 'ended', 5, '"dead"', 0, 1800000000, 1, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'u', false, 'c', '{"tenant":"7"}', '[]', NULL, NULL, NULL, 1800000000, NULL, 'broken', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 872);
INSERT INTO skein_stored.skein_jobs VALUES (27, 'unique', 2, '"busy"', 0, 1800000000, 1, 10, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, 'busy', true, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 882);
INSERT INTO skein_stored.skein_jobs VALUES (28, 'unique', 0, '"next"', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'next', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (29, 'repeated', 2, '1', 0, 1800000000, 1, 10, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 888);
INSERT INTO skein_stored.skein_jobs VALUES (30, 'repeated', 0, '2', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (32, 'limited', 0, '2', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (33, 'limited', 3, '3', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (34, 'limited', 3, '4', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (31, 'limited', 2, '1', 0, 1800000000, 1, 10, 1800000000, NULL, 'old', 1800000300, 1800000000, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 899);
INSERT INTO skein_stored.skein_jobs VALUES (35, 'limited', 1, '5', 0, 1800003600, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (36, 'paused', 0, '1', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (37, 'paused', 0, '2', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (38, 'paused', 3, '3', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (39, 'paused', 1, '4', 0, 1800003600, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (41, 'orders', 1, '"signal"', 0, 1800086400, 1, 11, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800086400000000, NULL, NULL, NULL, NULL, true, true, NULL, NULL, 921);
INSERT INTO skein_stored.skein_jobs VALUES (40, 'orders', 1, '"sleep"', 0, 1800003600, 1, 11, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, NULL, NULL, true, true, NULL, NULL, 917);
INSERT INTO skein_stored.skein_jobs VALUES (44, 'parts', 0, '1', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (42, 'orders', -1, '"children"', 0, 1800000000, 1, 11, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'other_jobs', NULL, 44, NULL, true, true, NULL, NULL, 926);
INSERT INTO skein_stored.skein_jobs VALUES (45, 'following', -1, '1', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'other_jobs', NULL, NULL, NULL, true, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (46, 'declined', 1, '1', 0, 1800003600, 1, 2, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, NULL, NULL, true, true, NULL, NULL, 944);
INSERT INTO skein_stored.skein_jobs VALUES (48, 'parents', 1, '1', 0, 1800003600, 1, 2, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800003600000000, NULL, NULL, 50, NULL, true, true, NULL, NULL, 957);
INSERT INTO skein_stored.skein_jobs VALUES (47, 'wrong signal', 5, '1', 0, 1800000000, 2, 2, 1800000000, NULL, NULL, NULL, NULL, 0, 1, NULL, false, 'c', NULL, '[]', NULL, NULL, NULL, 1800000000, NULL, 'the value of the signal ''amount'' cannot be decoded: [json.exception.type_error.302] type must be number, but is string; correct it with replace_signal, or with skein signal --replace', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800000004566032, NULL, NULL, NULL, NULL, true, true, NULL, NULL, 967);
INSERT INTO skein_stored.skein_jobs VALUES (52, 'configured', 0, '2', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (53, 'configured', 0, '3', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (50, 'children', 0, '1', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (55, 'bounded', 5, '2', 0, 1800000000, 1, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, 1800000000, NULL, 'broken', 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 1002);
INSERT INTO skein_stored.skein_jobs VALUES (8, 'lapsed', 0, '1', 0, 1799999970, 2, 11, 1799999970, NULL, NULL, NULL, NULL, 0, 1, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 1015);
INSERT INTO skein_stored.skein_jobs VALUES (57, 'bounded', 0, '4', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (58, 'bounded', 0, '5', 0, 1800000000, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (59, 'exact', 1, '1', 0, 1800000002, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800000001250000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (60, 'debounced', 1, '1', 0, 1800000060, 0, 10, 1800000000, NULL, NULL, NULL, NULL, 0, 0, 'k', false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1800000060000000, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (61, 'skipped', 5, '"m1"', 0, 1800000000, 0, 3, 1800000000, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, '{"skein-encoding":"text","skein-group":"skipped","skein-seq":"2"}', '[]', NULL, NULL, NULL, 1800000000, NULL, 'skipped', 0, NULL, NULL, 'second', 'skipped', 0, NULL, 'm1', NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);
INSERT INTO skein_stored.skein_jobs VALUES (62, 'outbox', 0, '"job"', 0, 1799145656, 0, 10, 1799145656, NULL, NULL, NULL, NULL, 0, 0, NULL, false, NULL, NULL, '[]', NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, NULL, 0);

INSERT INTO skein_stored.skein_key_settings VALUES ('configured', 'k', 1);

INSERT INTO skein_stored.skein_locks VALUES ('leader', 'old#69fa2b1286186b27', 1800000600, 2, NULL, NULL);

INSERT INTO skein_stored.skein_message_errors VALUES ('second', 1, 'HTTP 503', 1800867570);

INSERT INTO skein_stored.skein_notifications VALUES ('news', 2, NULL, '2', '{"tenant":"7"}', 1800000000);
INSERT INTO skein_stored.skein_notifications VALUES ('outbox', 3, NULL, '"notification"', NULL, 1799145656);

INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 1/3600000000/1 hosts', 1800003570000000, DEFAULT);
INSERT INTO skein_stored.skein_paced_limits VALUES ('permit 1/3600000000/3 paced', 1800007200000000, DEFAULT);

INSERT INTO skein_stored.skein_parts VALUES ('common', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('queues', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('rate limits', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('transport second_', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('schedules', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('logs', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('transport harel_', 101, 101);
INSERT INTO skein_stored.skein_parts VALUES ('locks', 101, 101);

INSERT INTO skein_stored.skein_paused_queues VALUES ('paused');

INSERT INTO skein_stored.skein_queue_settings VALUES ('kept', NULL, NULL, NULL, NULL, NULL, NULL, NULL, 86400, DEFAULT);
INSERT INTO skein_stored.skein_queue_settings VALUES ('configured', 5, 2, 1, 3600000000, 2, 1800003600000000, NULL, NULL, DEFAULT);

INSERT INTO skein_stored.skein_rate_windows VALUES ('window', 1800000000, 2);

INSERT INTO skein_stored.skein_removed_events VALUES ('orders', 9);

INSERT INTO skein_stored.skein_removed_notifications VALUES ('news', 1);

INSERT INTO skein_stored.skein_review_requests VALUES ('9fbc7c22-2a71-41d5-977a-2ee5dab207fd', 'orders', 42, 936);
INSERT INTO skein_stored.skein_review_requests VALUES ('589afcc2-fed4-4f5b-b26a-020d04901f24', 'following', 45, 939);
INSERT INTO skein_stored.skein_review_requests VALUES ('55c10e00-0bcb-4228-b19f-8205d9f6677d', 'parents', 48, 976);

INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('paused', 4, 'paused ticks', '* * * * *', '"paused"', 0, NULL, 10, false, 1800000000, NULL, NULL, 'all', 60, 'skip', NULL, false, NULL, 'skip', NULL, 1, NULL, NULL, NULL);
INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('keyed', 5, 'keyed ticks', '* * * * *', '"keyed"', 0, NULL, 10, true, 1800000060, NULL, 1, 'once', 60, 'allow', 'tick', false, NULL, 'skip', 'ticks', 1, '{"tenant":"7"}', 9, 1800000000);
INSERT INTO skein_stored.skein_schedules OVERRIDING SYSTEM VALUE VALUES ('plain', 6, 'ticks', '* * * * *', '"plain"', 2, NULL, 10, true, 1800000060, NULL, NULL, 'all', 60, 'allow', NULL, false, NULL, 'skip', NULL, 1, NULL, 10, 1800000000);

INSERT INTO skein_stored.skein_signals VALUES ('early', '1', 1800000000000000, 1834560000);
INSERT INTO skein_stored.skein_signals VALUES ('amount', '"five"', 1800000000000000, 1834560000);

INSERT INTO skein_stored.skein_steps VALUES (40, 1, 'function', 'charge', 1800000000000000, 1800000000000000, NULL, '20', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (40, 2, 'sleep', 'cool off', 1800000000000000, NULL, 1800003600000000, NULL, 1, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (41, 1, 'function', 'charge', 1800000000000000, 1800000000000000, NULL, '20', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (41, 2, 'signal', 'approval', 1800000000000000, NULL, 1800086400000000, NULL, 1, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (42, 1, 'function', 'charge', 1800000000000000, 1800000000000000, NULL, '20', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (42, 2, 'children', 'pack', 1800000000000000, 1800000000000000, NULL, '[43,44]', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (42, 3, 'jobs', 'jobs 43 to 44', 1800000000000000, NULL, NULL, NULL, 1, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (46, 1, 'function', 'charge', 1800000000000000, 1800000000000000, NULL, '', NULL, 'card declined', NULL);
INSERT INTO skein_stored.skein_steps VALUES (46, 2, 'sleep', 'rest', 1800000000000000, NULL, 1800003600000000, NULL, 1, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (48, 1, 'children', 'pack', 1800000000000000, 1800000000000000, NULL, '[49,50]', NULL, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (48, 2, 'jobs', 'jobs 49 to 50', 1800000000000000, NULL, 1800003600000000, NULL, 1, NULL, NULL);
INSERT INTO skein_stored.skein_steps VALUES (47, 1, 'signal', 'amount', 1800000000000000, NULL, 1800003600000000, NULL, NULL, NULL, '"five"');

INSERT INTO skein_stored.skein_sweeps VALUES ('rebooted', 100, 743, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('throttled', 1799999970, 751, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('worked', 1800000000, 796, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('leased', 1800000000, 820, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('stopping', 1800000000, 825, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('retried', 1800000000, 829, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('kept', 1800000000, 844, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('ended', 1800000000, 852, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('unique', 1800000000, 877, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('repeated', 1800000000, 888, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('limited', 1800000000, 899, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('orders', 1800000000, 917, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('parts', 1800000000, 935, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('declined', 1800000000, 940, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('wrong signal', 1800000000, 951, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('parents', 1800000000, 957, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('children', 1800000000, 974, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('configured', 1800000000, 981, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('bounded', 1800000000, 998, NULL);
INSERT INTO skein_stored.skein_sweeps VALUES ('lapsed', 1800000000, 1015, NULL);

INSERT INTO skein_stored.skein_usage VALUES ('9ec7bc67-36d7-4b57-a4f7-a5e3245a758e', 'bounded', 2, 2, 1, 1, 1, 1012, 1012, '{0,57}', '{1800000000,55}', 1800000000);

INSERT INTO skein_stored.skein_waiting_lists VALUES ('throttled', 'hosts', 'hosts', 3600000000, 1, 0, 1800003570000000, 1799999970000000);

INSERT INTO skein_stored.skein_wake_secret VALUES ('e0f760e8-45d5-4365-8909-00ec9fb2e6df');

INSERT INTO skein_stored.skein_wakes VALUES ('1073', '1073', 'queue outbox', '{skein_16450_e0f760e8-45d5-4365-8909-00ec9fb2e6df,skein_b764eeba97e81ab6be587cb2667894f3}', '{-2146983955691840018,-3735034455830525107}');
INSERT INTO skein_stored.skein_wakes VALUES ('1074', '1074', 'transport harel_', '{skein_16450_e0f760e8-45d5-4365-8909-00ec9fb2e6df,skein_03fffbffbe560e9bafb7499633cae549}', '{-2146983955691840018,-154354358354365486}');
INSERT INTO skein_stored.skein_wakes VALUES ('1075', '1075', 'stream outbox', '{skein_16450_e0f760e8-45d5-4365-8909-00ec9fb2e6df,skein_f42ec1930b053758afbffb2a2f7036ab}', '{-2146983955691840018,1109042911791735555}');
INSERT INTO skein_stored.skein_wakes VALUES ('1076', '1076', 'channel outbox', '{skein_16450_e0f760e8-45d5-4365-8909-00ec9fb2e6df,skein_64d1cda4b1cc1d3d80eb5d8f0abae325}', '{-2146983955691840018,-415406989228692983}');

INSERT INTO skein_stored.skein_watermarks VALUES ('queue bounded', '{(,)}', '{(,"{-2,9223372036854775807,9223372036854775807}"),["{-1,1800000000,55}",)}', false, 0, 0);

INSERT INTO skein_stored.skein_work_totals VALUES (true, 'second', '{"retried": 1, "running_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1799999970);
INSERT INTO skein_stored.skein_work_totals VALUES (false, 'throttled', '{"finished": 1, "running_5ms": 1, "waiting_5ms": 1, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1799999970);
INSERT INTO skein_stored.skein_work_totals VALUES (false, 'worked', '{"dead": 1, "finished": 2, "running_5ms": 3, "waiting_5ms": 3, "running_seconds": 0.0, "waiting_seconds": 0.0}', 1800000000);

INSERT INTO skein_stored.skein_workers VALUES ('skein-er7vm7ghd-3', '{"pid": 25620, "host": "example", "name": "survivor", "slots": 1, "failed": 1, "queues": ["worked"], "version": "1.0.0-rc.2", "finished": 2, "busy_slots": 0}', 1799999970, 1800000000);

SELECT pg_catalog.setval('skein_stored.harel_transport_messages_seq_seq', 8, true);

SELECT pg_catalog.setval('skein_stored.second_transport_messages_seq_seq', 3, true);

SELECT pg_catalog.setval('skein_stored.skein_event_ids', 12, true);

SELECT pg_catalog.setval('skein_stored.skein_fences', 2, true);

SELECT pg_catalog.setval('skein_stored.skein_harel_turns', 7, true);

SELECT pg_catalog.setval('skein_stored.skein_job_ends_number_seq', 3, true);

SELECT pg_catalog.setval('skein_stored.skein_jobs_id_seq', 62, true);

SELECT pg_catalog.setval('skein_stored.skein_notification_ids', 3, true);

SELECT pg_catalog.setval('skein_stored.skein_schedules_version_seq', 6, true);

SELECT pg_catalog.setval('skein_stored.skein_second_turns', 5, true);

ALTER TABLE ONLY skein_stored.harel_transport_groups
    ADD CONSTRAINT harel_transport_groups_pkey PRIMARY KEY (group_id);

ALTER TABLE ONLY skein_stored.harel_transport_messages
    ADD CONSTRAINT harel_transport_messages_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY skein_stored.second_transport_groups
    ADD CONSTRAINT second_transport_groups_pkey PRIMARY KEY (group_id);

ALTER TABLE ONLY skein_stored.second_transport_messages
    ADD CONSTRAINT second_transport_messages_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY skein_stored.skein_bounded_jobs
    ADD CONSTRAINT skein_bounded_jobs_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_capacities
    ADD CONSTRAINT skein_capacities_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_children
    ADD CONSTRAINT skein_children_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_cleanups
    ADD CONSTRAINT skein_cleanups_pkey PRIMARY KEY (list);

ALTER TABLE ONLY skein_stored.skein_consumers
    ADD CONSTRAINT skein_consumers_pkey PRIMARY KEY (topic, name);

ALTER TABLE ONLY skein_stored.skein_dependencies
    ADD CONSTRAINT skein_dependencies_pkey PRIMARY KEY (job_id, dependency_id);

ALTER TABLE ONLY skein_stored.skein_dependency_ends
    ADD CONSTRAINT skein_dependency_ends_pkey PRIMARY KEY (job_id, dependency_id);

ALTER TABLE ONLY skein_stored.skein_dropped_jobs
    ADD CONSTRAINT skein_dropped_jobs_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_events
    ADD CONSTRAINT skein_events_pkey PRIMARY KEY (topic, id);

ALTER TABLE ONLY skein_stored.skein_forgotten_jobs
    ADD CONSTRAINT skein_forgotten_jobs_pkey PRIMARY KEY (block);

ALTER TABLE ONLY skein_stored.skein_heartbeats
    ADD CONSTRAINT skein_heartbeats_pkey PRIMARY KEY (id, attempt);

ALTER TABLE ONLY skein_stored.skein_history
    ADD CONSTRAINT skein_history_pkey PRIMARY KEY (scope, name, width, starts_at, kind, shard);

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

ALTER TABLE ONLY skein_stored.skein_key_settings
    ADD CONSTRAINT skein_key_settings_pkey PRIMARY KEY (queue, key);

ALTER TABLE ONLY skein_stored.skein_lease_extensions
    ADD CONSTRAINT skein_lease_extensions_pkey PRIMARY KEY (fence, leased_until);

ALTER TABLE ONLY skein_stored.skein_locks
    ADD CONSTRAINT skein_locks_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_message_errors
    ADD CONSTRAINT skein_message_errors_pkey PRIMARY KEY (transport, seq);

ALTER TABLE ONLY skein_stored.skein_notifications
    ADD CONSTRAINT skein_notifications_pkey PRIMARY KEY (channel, id);

ALTER TABLE ONLY skein_stored.skein_paced_limits
    ADD CONSTRAINT skein_paced_limits_pkey PRIMARY KEY (key);

ALTER TABLE ONLY skein_stored.skein_parts
    ADD CONSTRAINT skein_parts_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_passed_jobs
    ADD CONSTRAINT skein_passed_jobs_pkey PRIMARY KEY (id, attempts, passed_at);

ALTER TABLE ONLY skein_stored.skein_paused_queues
    ADD CONSTRAINT skein_paused_queues_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_place_watermarks
    ADD CONSTRAINT skein_place_watermarks_pkey PRIMARY KEY (queue, server_started_at, next_transaction);

ALTER TABLE ONLY skein_stored.skein_queue_settings
    ADD CONSTRAINT skein_queue_settings_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_rate_windows
    ADD CONSTRAINT skein_rate_windows_pkey PRIMARY KEY (name, starts_at);

ALTER TABLE ONLY skein_stored.skein_removed_events
    ADD CONSTRAINT skein_removed_events_pkey PRIMARY KEY (topic);

ALTER TABLE ONLY skein_stored.skein_removed_notifications
    ADD CONSTRAINT skein_removed_notifications_pkey PRIMARY KEY (channel);

ALTER TABLE ONLY skein_stored.skein_review_requests
    ADD CONSTRAINT skein_review_requests_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_schedules
    ADD CONSTRAINT skein_schedules_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_signal_deliveries
    ADD CONSTRAINT skein_signal_deliveries_pkey PRIMARY KEY (name, sent_at);

ALTER TABLE ONLY skein_stored.skein_signals
    ADD CONSTRAINT skein_signals_pkey PRIMARY KEY (name);

ALTER TABLE ONLY skein_stored.skein_slot_requests
    ADD CONSTRAINT skein_slot_requests_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_steps
    ADD CONSTRAINT skein_steps_pkey PRIMARY KEY (job_id, number);

ALTER TABLE ONLY skein_stored.skein_sweeps
    ADD CONSTRAINT skein_sweeps_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY skein_stored.skein_usage
    ADD CONSTRAINT skein_usage_pkey PRIMARY KEY (id);

ALTER TABLE ONLY skein_stored.skein_waiting_lists
    ADD CONSTRAINT skein_waiting_lists_pkey PRIMARY KEY (queue, name);

ALTER TABLE ONLY skein_stored.skein_wake_secret
    ADD CONSTRAINT skein_wake_secret_pkey PRIMARY KEY (secret);

ALTER TABLE ONLY skein_stored.skein_wakes
    ADD CONSTRAINT skein_wakes_pkey PRIMARY KEY (transaction_id, channels);

ALTER TABLE ONLY skein_stored.skein_watch_requests
    ADD CONSTRAINT skein_watch_requests_pkey PRIMARY KEY (job_id);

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

CREATE INDEX skein_bounded_jobs_by_rank ON skein_stored.skein_bounded_jobs USING btree (queue, is_dead, rank, ((id + 0)));

CREATE INDEX skein_children_by_parent ON skein_stored.skein_children USING btree (parent_id);

CREATE INDEX skein_children_by_root ON skein_stored.skein_children USING btree (root_id);

CREATE INDEX skein_dependencies_awaited ON skein_stored.skein_dependencies USING btree (((~ job_id)), ((~ dependency_id))) WHERE is_awaited;

CREATE INDEX skein_dependencies_on_job ON skein_stored.skein_dependencies USING btree (((dependency_id + 0)));

CREATE INDEX skein_dependency_ends_fatal ON skein_stored.skein_dependency_ends USING btree (((~ job_id)), ((dependency_id + 0))) WHERE is_fatal;

CREATE INDEX skein_harel_blocked ON skein_stored.harel_transport_groups USING btree (lock_expiry) WHERE (locked_by IS NOT NULL);

CREATE INDEX skein_harel_free ON skein_stored.harel_transport_groups USING btree (LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0));

CREATE INDEX skein_harel_free_by_key ON skein_stored.harel_transport_groups USING btree (routing_key, LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0) AND (routing_key IS NOT NULL));

CREATE INDEX skein_heartbeats_by_end ON skein_stored.skein_heartbeats USING btree (queue, leased_until);

CREATE INDEX skein_history_by_age ON skein_stored.skein_history USING btree (((width + 0)), ((starts_at + 0)));

CREATE INDEX skein_job_keys_due ON skein_stored.skein_job_keys USING btree (queue COLLATE "C", look_at);

CREATE INDEX skein_job_limits_due ON skein_stored.skein_job_limits USING btree (queue COLLATE "C", look_at);

CREATE INDEX skein_job_results_by_age ON skein_stored.skein_job_results USING btree (created_at, id) WHERE (created_at IS NOT NULL);

CREATE INDEX skein_job_results_expiring ON skein_stored.skein_job_results USING btree (expires_at);

CREATE INDEX skein_jobs_claimed ON skein_stored.skein_jobs USING btree (queue, leased_until, id) WHERE (state = skein_stored._skein_processing());

CREATE INDEX skein_jobs_due ON skein_stored.skein_jobs USING btree (queue, due_at) WHERE (((state = skein_stored._skein_scheduled()) IS TRUE) AND (due_at IS NOT NULL));

CREATE INDEX skein_jobs_ended ON skein_stored.skein_jobs USING btree (queue, state, ended_at, id) WHERE (state >= skein_stored._skein_finished());

CREATE INDEX skein_jobs_expiring ON skein_stored.skein_jobs USING btree (queue, expires_at) WHERE ((state < skein_stored._skein_finished()) AND (expires_at IS NOT NULL));

CREATE INDEX skein_jobs_held_by_id ON skein_stored.skein_jobs USING btree (queue, ((id + 0))) WHERE ((state = ANY (ARRAY[skein_stored._skein_held(), skein_stored._skein_waiting()])) IS TRUE);

CREATE INDEX skein_jobs_held_by_time ON skein_stored.skein_jobs USING btree (queue, ((run_at + 0)), ((id + 0))) WHERE 
CASE state
    WHEN skein_stored._skein_held() THEN true
    WHEN skein_stored._skein_waiting() THEN (hold_reason = 'rate_limit'::text)
    ELSE NULL::boolean
END;

CREATE INDEX skein_jobs_kept ON skein_stored.skein_jobs USING btree (kept_until) WHERE (state = skein_stored._skein_finished());

CREATE INDEX skein_jobs_lapsed ON skein_stored.skein_jobs USING btree (queue, num_nonnulls(limit_key)) WHERE (((state = skein_stored._skein_pending()) AND (worker IS NOT NULL)) IS TRUE);

CREATE INDEX skein_jobs_limited ON skein_stored.skein_jobs USING btree (queue, limit_key, state, (ARRAY[(~ priority), run_at, id])) WHERE (limit_key IS NOT NULL);

CREATE INDEX skein_jobs_ready ON skein_stored.skein_jobs USING btree (queue, (ARRAY[(~ priority), COALESCE(released_at, run_at), COALESCE(release_number, id)])) WHERE (state = skein_stored._skein_pending());

CREATE INDEX skein_jobs_running ON skein_stored.skein_jobs USING btree (queue, claimed_in) WHERE (((state < skein_stored._skein_finished()) AND (worker IS NOT NULL)) IS TRUE);

CREATE INDEX skein_jobs_scheduled ON skein_stored.skein_jobs USING btree (queue, run_at, id) WHERE (state = skein_stored._skein_scheduled());

CREATE INDEX skein_jobs_suspended ON skein_stored.skein_jobs USING btree (queue, ((id + 0))) WHERE 
CASE state
    WHEN skein_stored._skein_scheduled() THEN has_begun
    WHEN skein_stored._skein_waiting() THEN (hold_reason = 'other_jobs'::text)
    ELSE NULL::boolean
END;

CREATE INDEX skein_jobs_unique ON skein_stored.skein_jobs USING btree (queue, unique_key, id) WHERE ((state < skein_stored._skein_finished()) AND (unique_key IS NOT NULL));

CREATE INDEX skein_jobs_waiting ON skein_stored.skein_jobs USING btree (queue COLLATE "C", hold_reason, hold_subject, hold_place, id) WHERE (state = skein_stored._skein_waiting());

CREATE INDEX skein_key_settings_by_bytes ON skein_stored.skein_key_settings USING btree (queue COLLATE "C", key COLLATE "C");

CREATE INDEX skein_message_errors_by_expiry ON skein_stored.skein_message_errors USING btree (expires_at);

CREATE INDEX skein_notifications_by_age ON skein_stored.skein_notifications USING btree (created_at, id);

CREATE INDEX skein_paced_limits_by_time ON skein_stored.skein_paced_limits USING btree (arrival_minute);

CREATE INDEX skein_passed_jobs_by_time ON skein_stored.skein_passed_jobs USING btree (passed_at);

CREATE INDEX skein_rate_windows_by_start ON skein_stored.skein_rate_windows USING btree (((starts_at + 0)));

CREATE INDEX skein_review_requests_by_queue ON skein_stored.skein_review_requests USING btree (queue, transaction_id);

CREATE INDEX skein_schedules_by_time ON skein_stored.skein_schedules USING btree (next_at) WHERE is_enabled;

CREATE INDEX skein_second_blocked ON skein_stored.second_transport_groups USING btree (lock_expiry) WHERE (locked_by IS NOT NULL);

CREATE INDEX skein_second_free ON skein_stored.second_transport_groups USING btree (LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0));

CREATE INDEX skein_second_free_by_key ON skein_stored.second_transport_groups USING btree (routing_key, LEAST(priority, 4), turn) WHERE ((locked_by IS NULL) AND (priority >= 0) AND (routing_key IS NOT NULL));

CREATE INDEX skein_signal_deliveries_by_age ON skein_stored.skein_signal_deliveries USING btree (transaction_id);

CREATE INDEX skein_signals_expiring ON skein_stored.skein_signals USING btree (expires_at) WHERE (expires_at IS NOT NULL);

CREATE INDEX skein_slot_requests_for_claims ON skein_stored.skein_slot_requests USING btree (queue, transaction_id) WHERE is_for_claims;

CREATE INDEX skein_slot_requests_for_commits ON skein_stored.skein_slot_requests USING btree (transaction_id) WHERE (NOT is_for_claims);

CREATE INDEX skein_steps_awaiting_jobs ON skein_stored.skein_steps USING btree (began_at) WHERE (((kind = 'jobs'::text) AND (ended_at IS NULL) AND (deadline IS NOT NULL)) IS TRUE);

CREATE INDEX skein_steps_awaiting_signal ON skein_stored.skein_steps USING btree (name, COALESCE(deadline, skein_stored._skein_max_bigint())) WHERE (((kind = 'signal'::text) AND (ended_at IS NULL)) IS TRUE);

CREATE INDEX skein_usage_by_queue ON skein_stored.skein_usage USING btree (queue, transaction_id);

CREATE INDEX skein_waiting_lists_by_rate ON skein_stored.skein_waiting_lists USING btree (limit_name, queue COLLATE "C", ((spacing / batch)));

CREATE INDEX skein_waiting_lists_due ON skein_stored.skein_waiting_lists USING btree (queue COLLATE "C", release_at);

CREATE INDEX skein_waiting_lists_set ON skein_stored.skein_waiting_lists USING btree (queue COLLATE "POSIX", set_at);

CREATE CONSTRAINT TRIGGER skein_count_in_commit AFTER INSERT OR DELETE OR UPDATE OF max_jobs ON skein_stored.skein_capacities DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION skein_stored._skein_count_in_commit();

CREATE TRIGGER skein_events_removed AFTER DELETE ON skein_stored.skein_events REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION skein_stored._skein_note_removed_events();

CREATE TRIGGER skein_harel_return AFTER UPDATE OF locked_by, lock_expiry, priority ON skein_stored.harel_transport_groups FOR EACH ROW WHEN ((((new.locked_by IS NULL) AND ((old.locked_by IS NOT NULL) OR (new.priority <> old.priority)) AND (new.turn < (pg_sequence_last_value('skein_stored.skein_harel_turns'::regclass) - 2000))) OR ((new.locked_by IS NOT NULL) AND (new.lock_expiry < date_part('epoch'::text, clock_timestamp()))))) EXECUTE FUNCTION skein_stored._skein_harel_lower_mark();

CREATE TRIGGER skein_harel_turn BEFORE UPDATE OF locked_by ON skein_stored.harel_transport_groups FOR EACH ROW WHEN (((new.locked_by IS NOT NULL) AND (old.locked_by IS DISTINCT FROM new.locked_by) AND (new.turn = old.turn) AND (new.locked_by <> '__parked__'::text))) EXECUTE FUNCTION skein_stored._skein_harel_take_turn();

CREATE TRIGGER skein_home_moved BEFORE INSERT ON skein_stored.skein_home FOR EACH ROW WHEN (((new.started_at = pg_postmaster_start_time()) AND (new.table_oid = ('skein_stored.skein_home'::regclass)::oid))) EXECUTE FUNCTION skein_stored._skein_raise_sequences();

ALTER TABLE skein_stored.skein_home ENABLE ALWAYS TRIGGER skein_home_moved;

CREATE TRIGGER skein_jobs_early AFTER INSERT ON skein_stored.skein_jobs FOR EACH ROW WHEN (((new.state = 0) AND (new.run_at < new.created_at))) EXECUTE FUNCTION skein_stored._skein_lower_job_watermark();

CREATE TRIGGER skein_jobs_ready_again AFTER UPDATE OF state, priority, run_at ON skein_stored.skein_jobs FOR EACH ROW WHEN ((new.state = 0)) EXECUTE FUNCTION skein_stored._skein_lower_job_watermark();

CREATE TRIGGER skein_notifications_removed AFTER DELETE ON skein_stored.skein_notifications REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION skein_stored._skein_note_removed_notifications();

CREATE TRIGGER skein_parts_guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON skein_stored.skein_parts FOR EACH STATEMENT EXECUTE FUNCTION skein_stored._skein_guard_parts();

ALTER TABLE skein_stored.skein_parts ENABLE ALWAYS TRIGGER skein_parts_guard;

CREATE TRIGGER skein_second_return AFTER UPDATE OF locked_by, lock_expiry, priority ON skein_stored.second_transport_groups FOR EACH ROW WHEN ((((new.locked_by IS NULL) AND ((old.locked_by IS NOT NULL) OR (new.priority <> old.priority)) AND (new.turn < (pg_sequence_last_value('skein_stored.skein_second_turns'::regclass) - 2000))) OR ((new.locked_by IS NOT NULL) AND (new.lock_expiry < date_part('epoch'::text, clock_timestamp()))))) EXECUTE FUNCTION skein_stored._skein_second_lower_mark();

CREATE TRIGGER skein_second_turn BEFORE UPDATE OF locked_by ON skein_stored.second_transport_groups FOR EACH ROW WHEN (((new.locked_by IS NOT NULL) AND (old.locked_by IS DISTINCT FROM new.locked_by) AND (new.turn = old.turn) AND (new.locked_by <> '__parked__'::text))) EXECUTE FUNCTION skein_stored._skein_second_take_turn();

CREATE CONSTRAINT TRIGGER skein_slots_in_commit AFTER INSERT ON skein_stored.skein_slot_requests DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((NOT new.is_for_claims)) EXECUTE FUNCTION skein_stored._skein_serve_slot_request_in_commit();

CREATE CONSTRAINT TRIGGER skein_sweep_in_commit AFTER UPDATE OF swept_at ON skein_stored.skein_sweeps DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION skein_stored._skein_forget_keys_in_commit();

CREATE CONSTRAINT TRIGGER skein_wakes_commit AFTER INSERT ON skein_stored.skein_wakes DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION skein_stored._skein_wake_sleepers();

ALTER TABLE skein_stored.skein_wakes ENABLE ALWAYS TRIGGER skein_wakes_commit;

CREATE CONSTRAINT TRIGGER skein_watch_in_commit AFTER INSERT ON skein_stored.skein_watch_requests DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (new.is_for_commit) EXECUTE FUNCTION skein_stored._skein_watch_in_commit();

REVOKE ALL ON FUNCTION skein_stored._skein_absent_jobs(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_acquire_lock(clock double precision, lock_name text, new_owner text, ttl bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add(a bigint, b bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add_children(clock double precision, leased_id bigint, children bigint[], created_children bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add_dependencies(clock double precision, model skein_stored.skein_dependencies, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add_error(errors jsonb, attempt bigint, failed_at bigint, reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add_to_all_queues(part skein_stored.skein_history) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_add_usage(queue_name text, more_jobs bigint, more_bytes bigint, more_letters bigint, job_drops bigint, letter_drops bigint, first_new_job bigint[], first_new_letter bigint[], drop_time bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_admit_jobs(INOUT search skein_stored.skein_search, clock double precision, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_advance_cleanup(its_list text, now bigint, old_start bigint, new_start bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_age_limit(age bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_align_function(target regprocedure) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_announce_ends(queues text[], ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_announce_new_key(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_announce_progress(queue_name text, job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_announce_signal(signal skein_stored.skein_signals) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_announced_jobs(queue_key integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_apply_heartbeats(ids bigint[], last_second bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_apply_key_concurrency(queue_name text, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_array_option(options jsonb, name text, element_type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_arrival_after(taken bigint, arrival bigint, spacing bigint, burst bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_assign_slots(queues text[], keys text[], ids bigint[], limits bigint[], instant double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_await_jobs(clock double precision, leased_id bigint, job_worker text, attempt bigint, step_number bigint, step_name text, max_wait bigint, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_awaits_jobs(dependent_id bigint, attempts bigint, state smallint, hold_reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_begin_wait(leased_id bigint, step_number bigint, step_kind text, step_name text, max_wait bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_blocked_level() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_bucket(arrival bigint, spacing bigint, burst bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_can_defer() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_cancelled() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cancel(queue_name text, ids bigint[], instant double precision, outcome bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_change(queue_name text, job_id bigint, now bigint, new_payload text, new_priority bigint, new_run_at bigint, new_due_at bigint, starts_over boolean, first_step text, skips_begun boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_name(argument text, value text, max_bytes integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_number(argument text, value bigint, low bigint, high bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_options(options text, names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_payload(argument text, value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_prefix(prefix text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_seconds(argument text, value numeric, accepted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_checked_spacing(permits bigint, per bigint, burst bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_choice_option(options jsonb, name text, choices text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_choose_drops(queue_name text, ids bigint[], is_change boolean, excess_jobs bigint, excess_bytes bigint, added_jobs bigint, added_bytes bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_choose_jobs(INOUT search skein_stored.skein_search, now bigint, spare_attempts bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_chores(queue_name text, now bigint, exact_now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_claim_jobs(clock double precision, queues text[], visibilities bigint[], first_numbers bigint[], counts bigint[], workers text[], lease_lengths bigint[], max_suspects bigint[], max_bytes bigint, spare_attempts bigint, is_observed boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_claim_plain_jobs(clock double precision, queue_name text, workers text[], lease_lengths bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_class_count() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cleanup_start(its_list text, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_commit_lock(schema_channel text, source text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_commits_at_once() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_copy_ends(clock double precision, dependent_id bigint, ids bigint[], locked_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_backlog(queue_name text, now bigint, max_count bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_drops(queue_name text, drops bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_earlier_jobs(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_ends(queues text[], ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_in_commit() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_count_jobs(queue_name text, ids bigint[], OUT jobs bigint, OUT bytes bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_countable_jobs() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cover_new_jobs(queues text[], priorities bigint[], now bigint, first_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cron_fields(words text[], OUT masks bigint[], OUT fields text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cron_first(masks bigint[], zone text, after bigint, follows_real_time boolean, takes_either_day boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cron_first_of_day(masks bigint[], day date, after bigint, follows_real_time boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cron_has(mask bigint, unit text, local timestamp without time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_cron_part(part text, unit integer, OUT numbers integer[], OUT normalized text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_dead() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_dead_letter_all_expired(queue_name text, clock double precision, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_dead_letter_expired(queue_name text, since bigint, now bigint, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_default_max_attempts() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_default_signal_ttl() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_deliver_signals(own_queue text, clock double precision, serves_all boolean, OUT has_more boolean, OUT has_locked_jobs boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_dependency_error(dependent_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_draw_turns(turn_count integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_drop_dead_letters(queues text[], deaths bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_due_time(instant double precision, delay double precision, moment bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_earliest_true_time() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_empty_at(arrival bigint, spacing bigint, burst bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_end_of(instant double precision, length double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_end_reservation(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_end_search(search skein_stored.skein_search, clock double precision, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_end_signal_waits(steps skein_stored.skein_steps[], clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_end_wait(clock double precision, suspended_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ends_in_rows(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enforce_capacity(capacity skein_stored.skein_capacities, ids bigint[], instant double precision, may_drop boolean, is_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_batch(clock double precision, queues text[], payloads text[], priorities bigint[], run_ats bigint[], delays bigint[], all_max_attempts bigint[], lifetimes bigint[], all_headers text[], unique_keys text[], are_unique_running boolean[], unique_periods bigint[], on_conflicts text[], limit_keys text[], limits bigint[], exact_delays double precision[], exact_lifetimes double precision[], exact_unique_periods double precision[], exact_run_ats bigint[], max_waits double precision[], after_numbers bigint[], after_ids bigint[], even_if_faileds boolean[], anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_checked(queue text, payloads text[], VARIADIC all_options text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_if_room(clock double precision, schedule skein_stored.skein_schedules, OUT id bigint, OUT outcome text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_keyed(now bigint, queue_name text, new_payload text, new_priority bigint, new_run_at bigint, new_max_attempts bigint, new_expires_at bigint, new_headers text, unique_name text, keeps_key_running boolean, unique_period bigint, on_conflict text, limit_name text, new_due_at bigint, max_wait double precision, instant double precision, OUT id bigint, OUT outcome text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_options(options text, OUT given jsonb, OUT run_at double precision, OUT delay double precision, OUT max_wait double precision, OUT after_ids bigint[], OUT even_if_failed boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_plain(clock double precision, queue_name text, new_payload text, new_priority bigint, new_max_attempts bigint, new_headers text, OUT id bigint, OUT outcome text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enqueue_scheduled(clock double precision, schedule_name text, OUT id bigint, OUT outcome text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_enter_consumer(its_topic text, its_name text, start bigint, saved_counts boolean, is_first boolean, OUT read bigint, OUT removed bigint, OUT saved bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_escape_rounds(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_escaped(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_exact_now(clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_extend_job(now bigint, job_id bigint, job_worker text, attempt bigint, seconds bigint, new_progress double precision, new_progress_text text, OUT lease_end bigint, OUT is_stopping boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_scheduled() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_falls_due_at(state smallint, run_at bigint, due_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_all_settings(queues text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_damage(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_end(clock double precision, job_id bigint, OUT outcome bigint, OUT result text, OUT last_error text, OUT died_at bigint, OUT progress double precision, OUT progress_text text, OUT pause double precision, OUT queue text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_key_settings(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_settings(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_settings_tid(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_sweep(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_unique_key(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_find_watermark(its_list text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_finish(clock double precision, ids bigint[], workers text[], all_attempts bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], acked_queues text[], results text[], result_ttls bigint[], progresses double precision[], progress_texts text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_finish_message(token text, verb text, seconds double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_finish_one(job_id bigint, worker text, claim_number bigint, action text, seconds double precision, error text, delay double precision, max_delay double precision, result text, result_ttl double precision, OUT is_dead boolean, OUT is_stopping boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_finish_with_lists(clock double precision, ids bigint[], workers text[], all_attempts bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], acked_queues text[], results text[], result_ttls bigint[], progresses double precision[], progress_texts text[], queues text[], lists text[], limit_names text[], spacings bigint[], batches bigint[], slacks bigint[], until_permits bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_finished() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_fire_schedule(clock double precision, schedule_name text, read_version bigint, resume_times bigint[], next_time bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_due_at(queue_name text, second bigint, after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_jobs(queue_name text, ranges skein_stored.skein_ranges, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_known_block() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_request(queue_name text, key_name text, job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_state(due_at bigint, now bigint, limit_key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_to_drop(queue_name text, of_letters boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_true_time(now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_first_unknown_job(clock double precision, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_flag_option(options jsonb, name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_counted_jobs(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_extensions(lease_fence text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_min_bigint() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_keys(queue_name text, now bigint, first_look_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_keys_in_commit() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_old_ends() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_forget_workflows(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_full_sweep_interval() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_future_jobs(queue_name text, now bigint, examined bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_give_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint, first_request bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_give_relations(relations oid[], owner regrole) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_grace_end(lease_end double precision, had_lapsed boolean, now double precision, new_end double precision, step double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_grant_new_objects() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_grant_slots(limits skein_stored.skein_job_limits[], arrivals bigint[], now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_grant_stand_in(queue_name text, key_name text, arrivals bigint[], now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_group_free() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_group_in_flight() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_group_parked() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_guard_parts() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean, max_attempts bigint, may_take_suspect boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_choose_by_message(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[], max_attempts bigint, may_take_suspect boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_follow_clock(moment double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_has_message(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_has_removed(names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_is_suspect(name text, holder text, max_attempts bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_lower_mark() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_places(seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_publish(clock double precision, group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_raise_watermark(moment double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_remove_empty(tids tid[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_renew_lapsed(clock double precision, look_back double precision, length double precision, step double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_rest_of_level(level bigint, number bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_starts(ranges skein_stored.skein_ranges) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_harel_take_turn() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_has_expired(expires_at bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_has_open_writer(its_table regclass, version xid) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_has_timed_jobs(queue_name text, since bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_held() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_hold_displaced(stored skein_stored.skein_job_limits) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_hold_for_jobs(dependent_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_hold_new_jobs(clock double precision, ids bigint[], even_if_faileds boolean[], after_numbers bigint[], after_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_hold_overtaken(queue_name text, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_hold_surplus(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ids_to_check(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ids_to_repair(after_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_instant(given double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_droppable(job skein_stored.skein_jobs, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_extended(lease_fence text, now double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_fired_early() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_held_for_jobs(state smallint, hold_reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_in_period(taken_at bigint, ends_at bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_in_wait(job_id bigint, instant double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_key_stalled(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_leased(id bigint, attempt bigint, leased_until bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_lock_taken(key bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_locked_alone(key bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_own_role() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_passed_over(job_id bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_plain(job skein_stored.skein_jobs) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_still_leased(id bigint, attempt bigint, leased_until bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_suspect(attempts bigint, max_attempts bigint, lapses bigint, worker text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_time_to_raise(number bigint, claimed bigint, period bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_is_time_to_raise_jobs(number bigint, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_job_fence(id bigint, attempt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_job_options(options jsonb, OUT priority bigint, OUT max_attempts bigint, OUT lifetime double precision, OUT headers text, OUT unique_key text, OUT is_unique_running boolean, OUT unique_period double precision, OUT on_conflict text, OUT limit_key text, OUT slots bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_job_position(priority bigint, run_at bigint, id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_job_scans(ranges skein_stored.skein_ranges) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_job_states(clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_jobs_of_key(queue_name text, key_name text, first bigint[], job_state integer, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_jobs_of_list(queue_name text, list_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_jobs_of_unique_key(queue_name text, key_name text, first_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_jobs_per_watermark_step() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_kept_ends() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_kept_errors() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_kept_key_lock(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_has_room(queue_name text, key_name text, taken bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_holder(queue_name text, key_name text, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_lifetime() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_outlasts_claim(queue_name text, key_name text, job_id bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_places(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_key_position(job skein_stored.skein_jobs) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lapsed_jobs(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_last_old_drop() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_last_older_event(its_topic text, since bigint, created_before bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lease_end(job_id bigint, job_attempt bigint, stored_end bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lease_option(options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_limit_wait(instant double precision, first_request bigint, max_wait double precision, INOUT run_at bigint, INOUT due_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_live_dependency(dependent_id bigint, highest_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_among_expired(queue_name text, ranges skein_stored.skein_ranges, now bigint, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_candidate(queue_name text, job_id bigint, job_position bigint[], is_lapsed boolean, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_for_drop(job_id bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_for_step(leased_id bigint, job_worker text, attempt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_free_usage(queue_name text, start bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_keys(now bigint, queues text[], keys text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_limit(request skein_stored.skein_slot_requests) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_new_jobs(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_queue_permits(settings skein_stored.skein_queue_settings, clock double precision, OUT permits bigint, OUT retry_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_unclaimed_job(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lock_watermark(its_list text, its_table regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_locked_pause() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lower_job_watermark() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_lower_watermark(its_list text, needed skein_stored.skein_range, is_permanent boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_mark_escapes(digits text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_bigint() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_clock_skew() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_doublings() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_error_length() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_page_bytes() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_max_ranges() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_be_suspended(job skein_stored.skein_jobs) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_be_uncommitted(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_contain(payload text, part text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_create_row(its_table regclass, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_drop_excess(queue_name text, of_letters boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_may_lock_key(queue_name text, key_name text, may_stay_open boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_merge_history(part skein_stored.skein_history) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_merge_slot_requests(requests skein_stored.skein_slot_requests[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_microsecond(clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_min_reservation() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_must_wait(dependent_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_name_option(options jsonb, name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_narrow_search(INOUT search skein_stored.skein_search, now bigint, free_places bigint, counts_keys boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_need_new_numbers() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_dependencies(dependent_id bigint, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_generation() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_job_lock(job_id bigint, is_block boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_keys_lock(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_schedule(name text, queue text, expression text, payload text, options text, OUT added skein_stored.skein_schedules) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_new_turn_offset() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_next_change(queue_name text, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_next_change_at(queue_name text, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_next_release(queue_name text, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_note_new_steps(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_note_next_claim(pause double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_note_removed_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_note_removed_notifications() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_notify_waiters(sources text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_now(given double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_number_option(options jsonb, name text, low bigint, high bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_open_list(list skein_stored.skein_waiting_lists, until_permit bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_option(options jsonb, name text, json_type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_after_drops(job_id bigint, outcome text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_dead() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_dropped() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_finished() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_gone() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_outcome_unknown() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_own_growth(queue_name text, INOUT jobs bigint, INOUT bytes bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_parsed_json(argument text, value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pass_key(queue_name text, key_name text, job_id bigint, period_end bigint, now bigint, first_request bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pass_on_ends(ids bigint[], outcome_if_removed bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pass_on_result(ended_id bigint, new_result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pause_of_search(search skein_stored.skein_search, clock double precision, began_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pending() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_pending_ranges(queue_name text, ranges skein_stored.skein_ranges) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_period_of(seconds double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_place() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_place_in_list(queue_name text, list_name text, job_id bigint, microsecond bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_place_watermark(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_poll_interval() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_poll_wait(clock double precision, leased_id bigint, job_worker text, attempt bigint, step_number bigint, step_kind text, step_name text, max_wait bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_postpone_request(request skein_stored.skein_slot_requests) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prefix_option(options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prepare_search(INOUT search skein_stored.skein_search, clock double precision, began_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prepare_slots(INOUT search skein_stored.skein_search, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_processing() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_promote_between_sweeps(queue_name text, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_promote_due(queue_name text, since bigint, now bigint, exact_now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prune_events(its_topic text, since bigint, through bigint, created_before bigint, or_passed_by_all boolean, clock double precision, OUT removed bigint, OUT last bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prune_finished(now bigint, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prune_rate_limits(clock double precision, age bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_prune_wakes(row_count bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_publish_again(letter skein_stored.skein_jobs, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_publish_events(clock double precision, its_topic text, keys text[], payloads text[], all_headers text[], anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_publish_notifications(clock double precision, its_channel text, keys text[], payloads text[], all_headers text[], anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_raise_job_watermark(queue_name text, now bigint, high bigint, low bigint, claimed_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_raise_key_watermark(stored skein_stored.skein_job_limits) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_raise_place_watermark(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_raise_sequences() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_raise_watermark(watermark skein_stored.skein_watermarks, seen skein_stored.skein_ranges) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ranges_to_scan(its_list text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_rate_options(options jsonb, OUT permits bigint, OUT per bigint, OUT burst bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_read_cron(expression text, after bigint, match_both_days boolean, OUT normalized text, OUT first_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_read_watermark(its_list text, OUT ranges skein_stored.skein_ranges, OUT needs_merge boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ready_position(job skein_stored.skein_jobs) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ready_time(job skein_stored.skein_jobs) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_recipients(delivery skein_stored.skein_signal_deliveries, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_drops(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_ends(ids bigint[], death_times bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_extension(lease_fence text, lease_end double precision, now double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_history(clock double precision, scopes text[], names text[], kinds text[], increments text[], backlog_limit bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_passed_jobs(queue_name text, ranges skein_stored.skein_ranges, stopped_at bigint[], now bigint, skips_suspects boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_sweep(queue_name text, since bigint, now bigint, OUT first_look_at bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_record_wake(schema_channel text, source text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_redrive(clock double precision, queue_name text, dead_id bigint, new_payload text, OUT new_id bigint, OUT new_headers text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_refuse(argument text, value text, accepted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_refuse_together(options jsonb, name text, other text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_release_in_turn(ids bigint[], arrivals bigint[], now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_release_jobs(ids bigint[], turn_second bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_remove_dead_letters(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_remove_expired_signals(now bigint, max_count bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_renew_lapsed_jobs(clock double precision, look_back double precision, length double precision, step double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_renew_locks(clock double precision, names text[], owners text[], ttls bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reopen_wait(leased_id bigint, job_worker text, attempt bigint, step_number bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reopen_workflow(revived_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_repair_future_jobs(queue_name text, now bigint, OUT repaired_count bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_repair_job_watermarks(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_repair_slice(after_id bigint, clock double precision, OUT repairs bigint, OUT last_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_replace_signal(clock double precision, signal_name text, new_value text, ttl bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_replacing_schedule(old skein_stored.skein_schedules, INOUT added skein_stored.skein_schedules) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_report_dead_letters(queues text[], ids bigint[], is_observed boolean, OUT letters json) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_report_drops(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_report_worker(clock double precision, worker_id text, new_description text, uptime bigint, are_transports boolean[], names text[], increments text[], prefix text, seqs bigint[], errors text[], error_retentions bigint[], worker_retention bigint, totals_retention bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reported_counters(options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reported_kinds(options jsonb, has_work boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reported_name(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_request_horizon(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_requested_ranges(its_list text, its_generation bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_requests_for(queue_name text, keys text[], has_new_settings boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_require_read_committed() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_require_visible_end(absent_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_require_with(options jsonb, needed text, names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_required(argument text, value anyelement) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_required_name(argument text, value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reserve_places(queue_name text, concurrency bigint, max_jobs bigint, OUT places bigint, OUT free_places bigint, OUT is_contended boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_reserve_slots(stored skein_stored.skein_job_limits, held_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_rest_of_priority(priority bigint, run_at bigint, id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_restart_workflow(changed_id bigint, first_number bigint, now bigint, has_due_time boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_restarts(job skein_stored.skein_jobs, new_payload text, starts_over boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_result_of(ended_id bigint, outcome bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_resume_jobs(ids bigint[], instant double precision, are_due boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_review_jobs(queue_name text, ids bigint[], clock double precision, OUT reviewed_ids bigint[], OUT dead_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_revive(job skein_stored.skein_jobs, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_roll_up_history(now bigint, max_count integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_running_jobs(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_save_offsets(topics text[], names text[], offsets bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_save_results(now bigint, ids bigint[], results text[], ttls bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_save_steps(clock double precision, ids bigint[], workers text[], all_attempts bigint[], step_numbers bigint[], kinds text[], names text[], new_values text[], durations bigint[], new_errors text[], are_repeated boolean[], parent_numbers bigint[], child_ids bigint[], are_created boolean[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_schema_channel() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_choose(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, starts bigint[], needs_message boolean, max_attempts bigint, may_take_suspect boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_choose_by_message(most bigint, min_priority bigint, routing_keys text[], or_without_key boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_claim(min_priority bigint, routing_keys text[], or_without_key boolean, moment double precision, tokens text[], lengths double precision[], are_counted boolean[], max_attempts bigint, may_take_suspect boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_extend(name text, token text, moment double precision, lease_end double precision, untried_seq bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_finish(moment double precision, seqs bigint[], group_ids text[], tokens text[], verbs text[], lengths double precision[], are_untried boolean[], new_groups text[], new_keys text[], new_events text[], new_headers text[], letters_of text[], all_errors text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_follow_clock(moment double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_has_message(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_has_removed(names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_is_suspect(name text, holder text, max_attempts bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_lower_mark() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_places(seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_publish(clock double precision, group_ids text[], events text[], priorities bigint[], routing_keys text[], are_last boolean[], all_headers text[], anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_raise_watermark(moment double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_remove_empty(tids tid[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_renew_lapsed(clock double precision, look_back double precision, length double precision, step double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_rest_of_level(level bigint, number bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_starts(ranges skein_stored.skein_ranges) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_second_take_turn() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_seconds_option(options jsonb, name text, accepted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_send_signal(clock double precision, signal_name text, new_value text, ttl bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_all_reviews(queue_name text, clock double precision, max_jobs bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_in_claim(requests skein_stored.skein_slot_requests[], clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_list(list skein_stored.skein_waiting_lists, microsecond bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_lists(queue_name text, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_reviews(queue_name text, clock double precision, OUT dead_ids bigint[], OUT has_more boolean, OUT has_locked_jobs boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_slot_request_in_commit() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_slot_requests(requests skein_stored.skein_slot_requests[], clock double precision, may_stay_open boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_serve_waits(INOUT search skein_stored.skein_search, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_set_asleep(channel text, is_asleep boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_set_capacity(queue_name text, new_max_jobs bigint, new_max_bytes bigint, new_when_full text, new_max_dead_letters bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_set_key_settings(clock double precision, queue_name text, key_name text, new_concurrency bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_set_queue_settings(clock double precision, queue_name text, new_concurrency bigint, new_key_concurrency bigint, new_permits bigint, new_per bigint, new_burst bigint, new_keep_finished bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_set_up_shared_table(target regclass, description text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_settings_lock(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shelve_message(now bigint, queue_name text, payload text, headers text, attempts bigint, error text, transport text, group_id text, group_priority bigint, routing_key text, message_payload text, message_headers text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_dead() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_finished() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_held() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_pending() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_processing() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_scheduled() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shown_suspended() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_shows_lease(id bigint, attempt bigint, leased_until bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_signal_for(step skein_stored.skein_steps, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_slice_size() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_speed_up_lists(clock double precision, queue_name text, name_of_limit text, new_spacing bigint, new_batch bigint, new_slack bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_steps_awaiting(signal_name text, moment bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_storable_error(error text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_store_schedule(added skein_stored.skein_schedules) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_stored_headers(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_submit_slot_requests(requests skein_stored.skein_slot_requests[], clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_suspend(clock double precision, leased_id bigint, attempt bigint, step_number bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_sweep_again_if_expired(ids bigint[], now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_sweep_heartbeats(queue_name text, since bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_sweep_size() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_sweep_slice(queue_name text, now bigint, OUT dead_ids bigint[], OUT is_unfinished boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_history(tier_width integer, after bigint, before bigint, max_count integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_in_window(clock double precision, limit_name text, permits bigint, window_length bigint, requested bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_paced(clock double precision, limit_key text, spacing bigint, tolerance bigint, requested bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_permits(queue_name text, taken bigint, now bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_slot_requests(queue_name text, clock double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_take_slots_back(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_to_microseconds(seconds double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_to_seconds(microseconds bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_top_class() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_try_history_lock(number integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_try_keep_key(queue_name text, key_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_try_write_heartbeat(beat skein_stored.skein_heartbeats) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_ttl_option(options jsonb, name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_turn_lag() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_turn_pending() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_turn_processing() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_turn_scheduled() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_unescaped(stored text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_unfinished_pause() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_update_limit(stored skein_stored.skein_job_limits, request skein_stored.skein_slot_requests, has_settings boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_update_watch(channel text, changes jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_usage_horizon(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_usage_of(queue_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_visibility_of(options text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_wait_of(suspended_id bigint, attempt bigint, clock double precision, OUT wait_kind text, OUT wait_name text, OUT wait_deadline bigint, OUT awaited_job bigint, OUT is_wait_over boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_waiting() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_wake(source text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_wake_channel(schema_channel text, source text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_wake_queues(kind text, queues text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_wake_sleepers() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_watch_dependencies(clock double precision, dependent_id bigint, ids bigint[], may_lock boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_watch_in_commit() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_watch_jobs(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_watch_wakes(watched text, OUT is_new boolean, OUT sources text[], OUT pause double precision) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_watches() FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_whole_number(argument text, value numeric, low bigint, high bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_write_actions(exact_now double precision, accepted bigint[], retentions bigint[], ids bigint[], actions text[], seconds bigint[], reasons text[], delays double precision[], max_delays double precision[], randoms double precision[], progresses double precision[], progress_texts text[], OUT dead_numbers bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_write_heartbeat(beat skein_stored.skein_heartbeats) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored._skein_write_watermark(watermark skein_stored.skein_watermarks) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_ack(id bigint, worker text, claim_number bigint, result anycompatible, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_ack_message(token text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_cancel_job(id bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_claim(queue text, worker text, max_count bigint, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_claim_messages(worker text, max_count bigint, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_counts(queue text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_end_wait(anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options json, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options jsonb, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, options text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_enqueue(queue text, payload anycompatible, priority bigint, delay interval, run_at timestamp with time zone, max_attempts bigint, expires_in interval, headers anycompatible, unique_key text, unique_holds_while_running boolean, unique_period interval, unique_replaces_payload boolean, concurrency_key text, concurrency_limit bigint, unique_max_wait interval, unique_moves_due_time boolean, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_enqueue_many(queue text, payloads anycompatible, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_extend(id bigint, worker text, claim_number bigint, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_extend_message(token text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_fail(id bigint, worker text, claim_number bigint, error text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_job_state(id bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_last_notification(channel text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_listen(kind text, name text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_lock_acquire(name text, owner text, ttl_s double precision, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_lock_release(name text, owner text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_lock_renew(name text, owner text, ttl_s double precision, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_nack_message(token text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_next_claim_in(anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_notify(channel text, payload anycompatible, headers anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_open_consumer(topic text, consumer text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_publish_event(topic text, payload anycompatible, key text, headers anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_publish_message(group_id text, payload text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_rate_limit_try(name text, permits bigint, per_s double precision, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_read_events(topic text, after bigint, max_count bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_read_notifications(channel text, after bigint, max_count bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_release(id bigint, worker text, claim_number bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_replace_key_settings(queue text, key text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_replace_settings(queue text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_report(worker text, report anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_result(id bigint, anchor regclass, OUT outcome text, OUT result text, OUT error text) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_retry(id bigint, worker text, claim_number bigint, error text, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_save_offset(topic text, consumer text, event_offset bigint, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_scheduler_add(name text, queue text, expression text, payload anycompatible, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_scheduler_next_due(name text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_scheduler_pause(name text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_scheduler_remove(name text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_scheduler_resume(name text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_settings(queue text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_settings_of_key(queue text, key text, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_signal(name text, value anycompatible, options anycompatible, anchor regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION skein_stored.skein_snooze(id bigint, worker text, claim_number bigint, options anycompatible, anchor regclass) FROM PUBLIC;

GRANT USAGE ON SEQUENCE skein_stored.skein_harel_turns TO PUBLIC;

GRANT USAGE ON SEQUENCE skein_stored.skein_second_turns TO PUBLIC;

