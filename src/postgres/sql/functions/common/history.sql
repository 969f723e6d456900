-- The history of work. core/history.hpp explains it, and has the same constants.
--
-- All workers add to the sum of all queues. So that they never wait for each other, a minute of
-- that sum has a row for each transaction that writes at the same time: a shard. Shards add up,
-- also in their backlogs, and become one row when they are rolled up.

-- Adds the counters, and keeps the higher backlog. A kind for which there is no room is left out.
-- Returns the backlog of the stored row.
CREATE OR REPLACE FUNCTION _skein_merge_history(part skein_history)
RETURNS BIGINT LANGUAGE plpgsql AS $$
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

-- Counts the pending jobs, and the scheduled ones that are due: only a claim makes those pending,
-- and a worker without a free slot does not claim.
CREATE OR REPLACE FUNCTION _skein_count_backlog(queue_name TEXT, now BIGINT, max_count BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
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

CREATE OR REPLACE FUNCTION _skein_try_history_lock(number INTEGER)
RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT pg_try_advisory_xact_lock('skein_history'::regclass::oid::integer, number)
$$;

CREATE OR REPLACE FUNCTION _skein_add_to_all_queues(part skein_history)
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Removes up to `max_count` rows of a tier, with all their shards, and returns them. Each has the
-- backlog of all its shards.
CREATE OR REPLACE FUNCTION _skein_take_history(tier_width INTEGER, after BIGINT, before BIGINT,
    max_count INTEGER)
RETURNS SETOF skein_history LANGUAGE plpgsql AS $$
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

-- Moves up to `max_count` old rows of each tier to the next one, or removes them from the last. One
-- transaction does that at a time, and the others do not wait for it.
CREATE OR REPLACE FUNCTION _skein_roll_up_history(now BIGINT, max_count INTEGER)
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Adds the entries of a report to the present minute. They are sorted, and the total of a source
-- precedes its kinds. So the lock on that row lets one report at a time count the backlog and the
-- kinds.
--
-- The settings also hold in the functions above, whose plans may be made while the tables are
-- empty.
CREATE OR REPLACE FUNCTION _skein_record_history(clock DOUBLE PRECISION, scopes TEXT[],
    names TEXT[], kinds TEXT[], increments TEXT[], backlog_limit BIGINT)
RETURNS VOID LANGUAGE plpgsql
SET jit = off SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off AS $$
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
