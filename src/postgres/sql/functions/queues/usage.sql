-- Reads and writes `skein_usage`, in which capacity.sql keeps the totals of bounded queues.

-- The lowest `transaction_id` that the rows of a queue's usage may have. Scans begin there, because
-- each change leaves a dead row.
CREATE OR REPLACE FUNCTION _skein_usage_horizon(queue_name TEXT) RETURNS SETOF BIGINT
LANGUAGE sql STABLE AS $$
    SELECT _skein_own_horizon(u.horizon, u.xmin)
    FROM skein_usage u WHERE u.queue = queue_name ORDER BY u.transaction_id DESC LIMIT 1
$$;

-- The totals of a queue; zeros if it has none.
CREATE OR REPLACE FUNCTION _skein_usage_of(queue_name TEXT)
RETURNS TABLE (jobs BIGINT, bytes BIGINT, dead_letters BIGINT, dropped_jobs BIGINT,
    dropped_dead_letters BIGINT)
LANGUAGE sql STABLE AS $$
    SELECT coalesce(sum(u.jobs), 0)::bigint, coalesce(sum(u.bytes), 0)::bigint,
        coalesce(sum(u.dead_letters), 0)::bigint, coalesce(sum(u.dropped_jobs), 0)::bigint,
        coalesce(sum(u.dropped_dead_letters), 0)::bigint
    FROM skein_usage u
    WHERE u.queue = queue_name
        AND u.transaction_id >= (SELECT * FROM _skein_usage_horizon(queue_name))
$$;

-- The lowest `(rank, id)` among the jobs or the dead letters of a queue, or NULL.
CREATE OR REPLACE FUNCTION _skein_first_to_drop(queue_name TEXT, of_letters BOOLEAN)
RETURNS BIGINT[] LANGUAGE plpgsql STABLE SET enable_sort = off AS $$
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

-- Locks the rows of a queue's usage that nobody else has locked. A transaction with its own
-- snapshot fails on a row that others have written since. It tries only once there are many, to
-- spare a subtransaction.
CREATE OR REPLACE FUNCTION _skein_lock_free_usage(queue_name TEXT, start BIGINT)
RETURNS TID[] LANGUAGE plpgsql AS $$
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

-- Adds a change to a queue's usage, and merges all unlocked rows into one. Drops raise that row's
-- low watermarks, which hides nothing: a job that is not visible yet is committed together with
-- another row.
CREATE OR REPLACE FUNCTION _skein_add_usage(queue_name TEXT, more_jobs BIGINT = 0,
    more_bytes BIGINT = 0, more_letters BIGINT = 0, job_drops BIGINT = 0, letter_drops BIGINT = 0,
    first_new_job BIGINT[] = NULL, first_new_letter BIGINT[] = NULL, drop_time BIGINT = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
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
