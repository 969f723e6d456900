-- Removes the errors of messages whose time has passed. The limit keeps the transaction short.
CREATE OR REPLACE FUNCTION _skein_prune_message_errors(now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM skein_message_errors WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_message_errors
        WHERE expires_at < now ORDER BY expires_at LIMIT 2000 FOR UPDATE SKIP LOCKED));
END $$;

-- Stores why a message has failed, until an hour after `pause_end`. Its group must be locked.
CREATE OR REPLACE FUNCTION _skein_store_message_error(prefix TEXT, its_seq BIGINT, reason TEXT,
    pause_end DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO skein_message_errors (transport, seq, error, expires_at)
    VALUES (prefix, its_seq, reason, ceil(least(pause_end, 1e18) + 3600))
    ON CONFLICT (transport, seq) DO UPDATE
    SET error = excluded.error, expires_at = excluded.expires_at;
END $$;

-- Stores the report of a worker, and removes the rows whose retention has passed. Without a
-- description, the worker has stopped.
--
-- Reports cannot deadlock: `names` are sorted, and the removals come last and skip what is locked.
CREATE OR REPLACE FUNCTION _skein_report_worker(clock DOUBLE PRECISION, worker_id TEXT,
    new_description TEXT, uptime BIGINT, are_transports BOOLEAN[], names TEXT[], increments TEXT[],
    worker_retention BIGINT, totals_retention BIGINT)
RETURNS VOID LANGUAGE plpgsql SET jit = off AS $$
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

    -- A worker that died before the clock was set back would seem alive until its time comes.
    DELETE FROM skein_workers WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_workers
        WHERE reported_at NOT BETWEEN now - worker_retention AND now + _skein_max_clock_skew()
        FOR UPDATE SKIP LOCKED));
    DELETE FROM skein_work_totals WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_work_totals
        WHERE reported_at >= _skein_first_true_time(now) AND reported_at < now - totals_retention
        FOR UPDATE SKIP LOCKED));
    PERFORM _skein_prune_message_errors(now);
END $$;
