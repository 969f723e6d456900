-- The changes that time alone makes: jobs fall due, jobs expire, and leases lapse. No background
-- process makes them. The first claim of each second sweeps its queue. Only due times are more
-- exact than that, and due_times.sql looks after them between two sweeps.

-- Makes dead letters of the jobs that have expired, or whose lease has lapsed in their last
-- attempt. It considers only times after `since`, and at most `max_jobs` of each kind. Returns the
-- ids of the jobs.
CREATE OR REPLACE FUNCTION _skein_dead_letter_expired(queue_name TEXT, since BIGINT, now BIGINT,
    max_jobs BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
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
    PERFORM _skein_announce_ends(ARRAY[queue_name], dead_ids),
        _skein_enqueue_notices(ARRAY[queue_name], dead_ids, now);
    RETURN dead_ids;
END $$;

-- Calls `_skein_dead_letter_expired` for all past times, and returns what the client reports to its
-- observer. `lapsed_attempt` is 0 for a job that had no worker.
CREATE OR REPLACE FUNCTION _skein_dead_letter_all_expired(queue_name TEXT, clock DOUBLE PRECISION,
    max_jobs BIGINT)
RETURNS TABLE (id BIGINT, lapsed_attempt BIGINT, has_expired BOOLEAN) LANGUAGE plpgsql AS $$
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

-- Makes claimable the jobs that have fallen due after `since`, and those whose lease has lapsed
-- since then with attempts left. With `exact_now`, in microseconds, it also takes the jobs that
-- have fallen due in the second before that. Returns how many jobs it has changed.
CREATE OR REPLACE FUNCTION _skein_promote_due(queue_name TEXT, since BIGINT, now BIGINT,
    exact_now BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql AS $$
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

-- Whether a job has fallen due or expired after `since`, or its lease has ended. Most sweeps find
-- nothing, and this costs a fraction of their statements.
CREATE OR REPLACE FUNCTION _skein_has_timed_jobs(queue_name TEXT, since BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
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

-- Others leave requests to the claims of a queue: for slots, for reviews, and to deliver signals.
-- All transactions below this id have ended, and their requests have been served. So claims begin
-- here, and do not read the dead rows of earlier requests.
CREATE OR REPLACE FUNCTION _skein_request_horizon(queue_name TEXT) RETURNS BIGINT
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce((SELECT s.horizon FROM _skein_find_sweep(queue_name) AS s), 0);
END $$;

-- Writes the locked record of a queue's sweeps, and returns its `keys_due_at`. One statement
-- computes the horizon, so each request is either visible to it, or not below its snapshot's
-- `xmin`. A full sweep ignores the old horizon.
CREATE OR REPLACE FUNCTION _skein_record_sweep(queue_name TEXT, since BIGINT, now BIGINT,
    OUT first_look_at BIGINT)
LANGUAGE plpgsql AS $$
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
        FROM (SELECT CASE WHEN since = _skein_min_bigint() THEN 0
                ELSE _skein_own_horizon(s.horizon, s.xmin) END,
            least(since, s.keys_due_at)) AS start (id, second))
    WHERE s.ctid = (SELECT tid FROM _skein_find_sweep(queue_name))
    RETURNING s.keys_due_at INTO first_look_at;
END $$;

-- Sweeps a queue, and returns the ids of the new dead letters. Only the claim that locks the
-- queue's record writes it and cleans up. Others still sweep, since that one may be part of a long
-- transaction.
--
-- `is_unfinished` says that the sweep has stopped at a limit. It is set only after progress, so
-- that locked rows cannot make a claim spin.
--
-- Most sweeps consider only the time since the previous one, which keeps their index scans short.
-- A periodic full sweep finds the jobs that long transactions have committed late.
CREATE OR REPLACE FUNCTION _skein_sweep_slice(queue_name TEXT, now BIGINT,
    OUT dead_ids BIGINT[], OUT is_unfinished BOOLEAN)
LANGUAGE plpgsql AS $$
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

-- Makes the next sweep a full one if one of these jobs of keys has expired while it was leased.
-- Sweeps have passed its expiry, so it would keep a slot of its key until the periodic full sweep.
CREATE OR REPLACE FUNCTION _skein_sweep_again_if_expired(ids BIGINT[], now BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- A sweep removes unused keys only in its commit, since enqueues and acks wait for their locks. If
-- the role that commits has no privileges, the sweep has removed them itself.
CREATE OR REPLACE FUNCTION _skein_forget_keys_in_commit() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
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

DO $$
BEGIN
    CREATE CONSTRAINT TRIGGER skein_sweep_in_commit AFTER UPDATE OF swept_at ON skein_sweeps
    INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION _skein_forget_keys_in_commit();
EXCEPTION WHEN duplicate_object THEN
    NULL; -- such a trigger cannot be replaced
END $$;

-- Returns the next second in which a sweep would change something, or NULL. It looks only one poll
-- interval ahead, because waiting claims ask again by then.
CREATE OR REPLACE FUNCTION _skein_next_change(queue_name TEXT, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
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
