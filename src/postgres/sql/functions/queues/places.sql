-- The stored `concurrency` of a queue: each job that has a worker occupies one of its places.
--
-- A claim cannot see the jobs that other claims have not committed yet, and must not wait for them.
-- So each claim announces how many it takes, with an advisory lock that ends with its transaction.
-- The first key of these locks stands for the queue, and the second one is:
--
--     -1    held by the one claim that is counting; never beyond that function
--     0     shared by all transactions that have announced jobs
--     n     shared by the transactions that have announced n jobs

-- The newest watermark of a queue. The backward scan meets no deleted row.
CREATE OR REPLACE FUNCTION _skein_place_watermark(queue_name TEXT)
RETURNS TABLE (next_transaction BIGINT, open_transactions BIGINT[], ids BIGINT[])
LANGUAGE sql STABLE AS $$
    SELECT m.next_transaction, m.open_transactions, m.ids FROM skein_place_watermarks m
    WHERE m.queue = queue_name AND m.server_started_at = pg_postmaster_start_time()
    ORDER BY m.next_transaction DESC LIMIT 1
$$;

-- The jobs that occupy places. Beside an old snapshot, their index also has every job that has run
-- since. But a job was either running in the snapshot of the watermark, or has been claimed by a
-- transaction that had not ended then. That holds however old the watermark is.
CREATE OR REPLACE FUNCTION _skein_running_jobs(queue_name TEXT)
RETURNS TABLE (id BIGINT, state SMALLINT, claimed_in BIGINT) LANGUAGE sql STABLE AS $$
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

-- Replaces the watermark of a queue, unless another transaction is doing that.
CREATE OR REPLACE FUNCTION _skein_raise_place_watermark(queue_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- The jobs that other open transactions have announced. A role that may not read the locks has to
-- assume that those take all places.
CREATE OR REPLACE FUNCTION _skein_announced_jobs(queue_key INTEGER) RETURNS BIGINT
LANGUAGE plpgsql AS $$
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

-- Reserves up to `max_jobs` places until the end of the transaction. Only `free_places` of them can
-- go to any job; jobs whose leases have lapsed keep the others. `is_contended` says that another
-- claim has reserved places, which it may not use.
CREATE OR REPLACE FUNCTION _skein_reserve_places(queue_name TEXT, concurrency BIGINT,
    max_jobs BIGINT, OUT places BIGINT, OUT free_places BIGINT, OUT is_contended BOOLEAN)
LANGUAGE plpgsql AS $$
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
