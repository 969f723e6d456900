-- Signals.
--
-- A sender cannot see a wait that begins while its transaction is open, and locks no job. It leaves
-- a copy of the signal in `skein_signal_deliveries`, and after the commit a claim ends the waits. A
-- wait that this claim cannot see yet is suspended later, and `_skein_suspend` then sees the
-- signal.

-- The steps that wait for a signal, and whose deadline is not before `moment`, in microseconds.
CREATE OR REPLACE FUNCTION _skein_steps_awaiting(signal_name TEXT, moment BIGINT)
RETURNS SETOF skein_steps LANGUAGE sql STABLE AS $$
    SELECT * FROM skein_steps s
    WHERE (s.kind = 'signal' AND s.ended_at IS NULL) IS TRUE
        AND s.name = signal_name AND coalesce(s.deadline, _skein_max_bigint()) >= moment
$$;

-- Leaves copies of signals to claims, and wakes those of the jobs that wait for them.
CREATE OR REPLACE FUNCTION _skein_announce_signals(signals skein_signals[]) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO skein_signal_deliveries (name, value, sent_at, expires_at)
    SELECT s.name, s.value, s.sent_at, s.expires_at FROM unnest(signals) AS s
    ON CONFLICT (name, sent_at) DO UPDATE
    SET value = EXCLUDED.value, expires_at = EXCLUDED.expires_at, transaction_id = DEFAULT;
    PERFORM _skein_wake_queues('queue ', ARRAY(SELECT j.queue FROM skein_jobs j
        WHERE j.id = ANY (ARRAY(SELECT step.job_id FROM unnest(signals) AS s,
            LATERAL (SELECT * FROM _skein_steps_awaiting(s.name, s.sent_at) OFFSET 0) AS step))));
END $$;

-- Stores each signal unless one of its name is kept or comes earlier in the call, and returns the
-- indexes of those that it has stored. A `ttl` of 0 keeps a signal forever. Each new signal also
-- removes up to two expired ones, so that they never pile up.
CREATE OR REPLACE FUNCTION _skein_send_signals(clock DOUBLE PRECISION, names TEXT[],
    new_values TEXT[], ttls BIGINT[])
RETURNS SETOF BIGINT LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    exact_now CONSTANT BIGINT := _skein_exact_now(clock);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    stored skein_signals[];
BEGIN
    -- The condition keeps a needless signal from locking the row of the one that is kept.
    WITH inserted AS (
        INSERT INTO skein_signals AS s (name, value, sent_at, expires_at)
        SELECT DISTINCT ON (r.name) r.name, r.value, exact_now, _skein_add(now, nullif(r.ttl, 0))
        FROM unnest(names, new_values, ttls) WITH ORDINALITY AS r (name, value, ttl, number)
        WHERE NOT EXISTS (SELECT FROM skein_signals kept
            WHERE kept.name = r.name AND NOT _skein_has_expired(kept.expires_at, now) OFFSET 0)
        ORDER BY r.name, r.number
        ON CONFLICT (name) DO UPDATE
        SET value = EXCLUDED.value, sent_at = exact_now, expires_at = EXCLUDED.expires_at
        WHERE _skein_has_expired(s.expires_at, now)
        RETURNING s AS signal
    )
    SELECT array_agg(i.signal) INTO stored FROM inserted i;
    IF stored IS NOT NULL THEN
        PERFORM _skein_announce_signals(stored),
            _skein_remove_expired_signals(now, 2 * cardinality(stored));
        RETURN QUERY SELECT array_position(names, s.name)::bigint FROM unnest(stored) AS s
        ORDER BY 1;
    END IF;
END $$;

-- Sends one signal from a session with any search path, and returns whether it is stored.
CREATE OR REPLACE FUNCTION _skein_send_signal(clock DOUBLE PRECISION, signal_name TEXT,
    new_value TEXT, ttl BIGINT, anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
BEGIN
    PERFORM FROM _skein_send_signals(clock, ARRAY[signal_name], ARRAY[new_value], ARRAY[ttl]);
    RETURN FOUND;
END $$;

-- Gives a signal and its undelivered copies another value, or sends it if it is not kept. It keeps
-- its time of sending, so that it is in time for the same waits. Returns true.
CREATE OR REPLACE FUNCTION _skein_replace_signal(clock DOUBLE PRECISION, signal_name TEXT,
    new_value TEXT, ttl BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    replaced skein_signals;
BEGIN
    WHILE NOT _skein_send_signal(clock, signal_name, new_value, ttl) LOOP
        UPDATE skein_signals s
        SET value = new_value, expires_at = _skein_add(_skein_now(clock), nullif(ttl, 0))
        WHERE s.name = signal_name RETURNING * INTO replaced;
        CONTINUE WHEN NOT FOUND; -- it has just expired
        PERFORM _skein_announce_signals(ARRAY[replaced]);
        EXIT;
    END LOOP;
    UPDATE skein_signal_deliveries d SET value = new_value
    WHERE d.name = signal_name AND d.value <> new_value;
    RETURN true;
END $$;

CREATE OR REPLACE FUNCTION _skein_remove_expired_signals(now BIGINT, max_count BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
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

-- The value of the first signal that was kept during the wait of a step, or NULL. `now` is in
-- microseconds. A value that the job has refused counts only while it is still kept.
CREATE OR REPLACE FUNCTION _skein_signal_for(step skein_steps, now BIGINT) RETURNS TEXT
LANGUAGE plpgsql STABLE AS $$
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

-- Gives steps of locked jobs their signals, and makes the jobs due that are suspended in them.
CREATE OR REPLACE FUNCTION _skein_end_signal_waits(steps skein_steps[], clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- The steps that a signal has still to reach. `now` is in microseconds.
CREATE OR REPLACE FUNCTION _skein_recipients(delivery skein_signal_deliveries, now BIGINT)
RETURNS SETOF skein_steps LANGUAGE sql STABLE AS $$
    SELECT * FROM _skein_steps_awaiting(delivery.name, least(delivery.sent_at, now)) AS s
    WHERE (NOT _skein_has_expired(delivery.expires_at, _skein_to_seconds(now))
            OR delivery.expires_at > _skein_to_seconds(s.began_at))
        AND (delivery.value IS DISTINCT FROM s.refused_value
            -- A new version of the handler waits again, and may understand the same value.
            OR s.suspended_attempt IS NOT NULL AND _skein_signal_for(s, now) IS NOT NULL)
$$;

-- Ends one slice of the waits whose signals have come, and removes the copies that have reached
-- all. Its results are like those of `_skein_serve_reviews`. Without `serves_all`, it locks only
-- jobs of `own_queue`.
CREATE OR REPLACE FUNCTION _skein_deliver_signals(own_queue TEXT, clock DOUBLE PRECISION,
    serves_all BOOLEAN, OUT has_more BOOLEAN, OUT has_locked_jobs BOOLEAN)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $$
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
