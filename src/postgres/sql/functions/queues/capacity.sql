-- Counts the jobs of bounded queues, and keeps them within their capacity.
--
-- Whoever adds, changes or ends jobs of such a queue calls `_skein_count_jobs`, which compares them
-- with `skein_bounded_jobs` and adds the difference to `skein_usage`. Nobody waits for a row of
-- that table. A writer therefore does not see what other open transactions add, and together they
-- can exceed the capacity by that much.

-- The totals of a queue; zeros if it has none.
CREATE OR REPLACE FUNCTION _skein_usage_of(queue_name TEXT)
RETURNS TABLE (jobs BIGINT, bytes BIGINT, dead_letters BIGINT, dropped_jobs BIGINT,
    dropped_dead_letters BIGINT)
LANGUAGE sql STABLE AS $$
    SELECT coalesce(sum(u.jobs), 0)::bigint, coalesce(sum(u.bytes), 0)::bigint,
        coalesce(sum(u.dead_letters), 0)::bigint, coalesce(sum(u.dropped_jobs), 0)::bigint,
        coalesce(sum(u.dropped_dead_letters), 0)::bigint
    FROM skein_usage u WHERE u.queue = queue_name
$$;

-- Locks the rows of a queue's usage that nobody else has locked. A transaction with its own
-- snapshot fails on a row that others have written since. It tries only once there are many, to
-- spare a subtransaction.
CREATE OR REPLACE FUNCTION _skein_lock_free_usage(queue_name TEXT)
RETURNS TID[] LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        RETURN ARRAY(SELECT u.ctid FROM skein_usage u WHERE u.queue = queue_name
            FOR UPDATE SKIP LOCKED);
    ELSIF (SELECT count(*) FROM skein_usage u WHERE u.queue = queue_name) < 64 THEN
        RETURN '{}';
    END IF;
    BEGIN
        RETURN ARRAY(SELECT u.ctid FROM skein_usage u WHERE u.queue = queue_name
            FOR UPDATE SKIP LOCKED);
    EXCEPTION WHEN serialization_failure THEN
        RETURN '{}';
    END;
END $$;

-- Merges a change with those rows, or gives it a row of its own.
CREATE OR REPLACE FUNCTION _skein_add_usage(queue_name TEXT, more_jobs BIGINT = 0,
    more_bytes BIGINT = 0, more_letters BIGINT = 0, job_drops BIGINT = 0, letter_drops BIGINT = 0)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    free_rows CONSTANT TID[] := _skein_lock_free_usage(queue_name);
BEGIN
    IF free_rows = '{}' THEN
        INSERT INTO skein_usage (queue, jobs, bytes, dead_letters, dropped_jobs,
            dropped_dead_letters)
        VALUES (queue_name, more_jobs, more_bytes, more_letters, job_drops, letter_drops);
        RETURN;
    END IF;
    WITH merged AS (DELETE FROM skein_usage u WHERE u.ctid = ANY (free_rows[2:]))
    UPDATE skein_usage u SET (jobs, bytes, dead_letters, dropped_jobs, dropped_dead_letters) = (
        SELECT sum(f.jobs) + more_jobs, sum(f.bytes) + more_bytes,
            sum(f.dead_letters) + more_letters,
            sum(f.dropped_jobs) + job_drops, sum(f.dropped_dead_letters) + letter_drops
        FROM skein_usage f WHERE f.ctid = ANY (free_rows))
    WHERE u.ctid = free_rows[1];
END $$;

-- Adds to the jobs and bytes by which this transaction has enlarged a queue, and returns the sums.
CREATE OR REPLACE FUNCTION _skein_own_growth(queue_name TEXT, INOUT jobs BIGINT = 0,
    INOUT bytes BIGINT = 0)
LANGUAGE plpgsql AS $$
DECLARE
    by_queue CONSTANT JSONB := coalesce(nullif(current_setting('skein.growth', true), ''), '{}');
    name CONSTANT TEXT := _skein_claims_lock(queue_name); -- a number for this queue of this schema
BEGIN
    jobs := jobs + coalesce((by_queue -> name -> 0)::bigint, 0);
    bytes := bytes + coalesce((by_queue -> name -> 1)::bigint, 0);
    PERFORM set_config('skein.growth',
        (by_queue || jsonb_build_object(name, ARRAY[jobs, bytes]))::text, true);
END $$;

-- Counts jobs as they are now, and returns by how much the queue has grown. The caller has locked
-- or removed their rows. Jobs of other queues are ignored.
CREATE OR REPLACE FUNCTION _skein_count_jobs(queue_name TEXT, ids BIGINT[], OUT jobs BIGINT,
    OUT bytes BIGINT)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    letters BIGINT;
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
        letters + count(*) FILTER (WHERE n.is_dead)
    INTO jobs, bytes, letters FROM new n;
    PERFORM _skein_add_usage(queue_name, jobs, bytes, letters),
        _skein_own_growth(queue_name, jobs, bytes)
    WHERE (jobs, bytes, letters) <> (0, 0, 0);
END $$;

-- The row that each job has in `skein_bounded_jobs` if its queue is bounded.
CREATE OR REPLACE FUNCTION _skein_countable_jobs() RETURNS SETOF skein_bounded_jobs
LANGUAGE sql STABLE AS $$
    SELECT j.id, j.queue, j.state = _skein_dead(),
        CASE WHEN j.state = _skein_dead() THEN coalesce(j.ended_at, 0)
            WHEN NOT j.has_begun THEN j.priority END,
        CASE WHEN j.state = _skein_dead() THEN 0 ELSE octet_length(j.payload) END::bigint
    FROM skein_jobs j WHERE (j.state <> _skein_finished()) IS TRUE
$$;

-- Counts jobs that a full queue has lost, and has the client log that; see `outcome::warnings`.
CREATE OR REPLACE FUNCTION _skein_count_drops(queue_name TEXT, drops BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_add_usage(queue_name, job_drops => drops);
    RAISE INFO USING ERRCODE = 'SK003',
        MESSAGE = format('the queue ''%s'' is full, and has dropped jobs', queue_name);
END $$;

-- Concurrent transactions see the same excess, but skip each other's victims, and would each drop
-- that much. So only the one that gets this lock removes an excess that it has not caused.
CREATE OR REPLACE FUNCTION _skein_may_drop_excess(queue_name TEXT, of_letters BOOLEAN)
RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT pg_try_advisory_xact_lock(
        hashtextextended(queue_name, 'skein_capacities'::regclass::oid::bigint) # of_letters::int)
$$;

-- Locks a job if it may be dropped, and returns whether it may: it has not begun, and no lease on
-- it holds.
CREATE OR REPLACE FUNCTION _skein_lock_for_drop(job_id BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
BEGIN
    SELECT j.state, j.attempts, j.leased_until INTO job FROM skein_jobs j
    WHERE j.id = job_id AND (j.state < _skein_finished() AND NOT j.has_begun
        AND (j.state <> _skein_processing()
            OR NOT _skein_is_leased(j.id, j.attempts, j.leased_until, now))) IS TRUE
    FOR UPDATE SKIP LOCKED;
    RETURN FOUND AND (job.state <> _skein_processing()
        OR NOT _skein_is_still_leased(job_id, job.attempts, job.leased_until, now));
END $$;

-- Locks and returns the first jobs whose removal frees the excess, which includes the growth. Far
-- above a lowered limit, the growth and one more slice are enough.
--
-- If other jobs cannot make room for a single one, they would go in vain, and stay. The result is
-- then that job if it is new, and NULL if it was changed.
CREATE OR REPLACE FUNCTION _skein_choose_drops(queue_name TEXT, ids BIGINT[], is_change BOOLEAN,
    excess_jobs BIGINT, excess_bytes BIGINT, added_jobs BIGINT, added_bytes BIGINT, now BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql SET enable_sort = off AS $$
DECLARE
    max_rank CONSTANT BIGINT := CASE WHEN is_change
        THEN (SELECT b.rank FROM skein_bounded_jobs b WHERE b.id = ids[1])
        ELSE _skein_max_bigint() END;
    job RECORD;
    victims BIGINT[] := '{}';
    freed_bytes BIGINT := 0;
BEGIN
    FOR job IN SELECT b.id, b.bytes FROM skein_bounded_jobs b
        WHERE b.queue = queue_name AND NOT b.is_dead AND b.rank <= max_rank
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

-- Counts jobs that were added or changed. If they have taken the queue above its capacity, it drops
-- jobs or raises an error. A transaction may refill the room that it has freed, even if others have
-- overfilled the queue: otherwise no handler could replace its job with the next one.
CREATE OR REPLACE FUNCTION _skein_enforce_capacity(capacity skein_capacities, ids BIGINT[],
    instant DOUBLE PRECISION, may_drop BOOLEAN = true, is_change BOOLEAN = false)
RETURNS VOID LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off AS $$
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
    PERFORM _skein_count_drops(capacity.queue, count(*))
    FROM _skein_cancel(capacity.queue, victims, instant, _skein_outcome_dropped());
END $$;

-- The outcome of an enqueue into a bounded queue, once its capacity has been enforced.
CREATE OR REPLACE FUNCTION _skein_outcome_after_drops(job_id BIGINT, outcome TEXT)
RETURNS TEXT LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    RETURN CASE WHEN outcome = 'skipped' OR EXISTS (SELECT FROM skein_jobs j WHERE j.id = job_id)
        THEN outcome ELSE 'dropped' END;
END $$;

-- Removes the oldest dead letters of those of the queues that have too many. Whoever makes dead
-- letters calls it once the new ones have been reported, and says how many they were.
CREATE OR REPLACE FUNCTION _skein_drop_dead_letters(queues TEXT[], deaths BIGINT) RETURNS VOID
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off
SET jit = off AS $$
DECLARE
    bounded skein_capacities;
    excess BIGINT;
BEGIN
    FOR bounded IN SELECT * FROM skein_capacities c
    WHERE c.queue = ANY (queues) AND c.max_dead_letters IS NOT NULL
    LOOP
        CONTINUE WHEN NOT _skein_may_drop_excess(bounded.queue, true);
        excess := (SELECT u.dead_letters
            FROM _skein_usage_of(bounded.queue) AS u) - bounded.max_dead_letters;
        CONTINUE WHEN excess <= 0;
        PERFORM _skein_add_usage(bounded.queue, letter_drops => _skein_remove_dead_letters(ARRAY(
            SELECT letter.id FROM skein_bounded_jobs b CROSS JOIN LATERAL (
                SELECT j.id FROM skein_jobs j WHERE j.id = b.id FOR UPDATE SKIP LOCKED) AS letter
            WHERE b.queue = bounded.queue AND b.is_dead
            ORDER BY b.rank, b.id + 0 LIMIT least(excess, deaths + _skein_slice_size()))));
    END LOOP;
END $$;

-- Sets, changes or lifts a capacity, and returns whether it has changed. A transaction that was
-- open when a capacity was lifted may have left counted jobs behind, so a new capacity forgets
-- them, too.
CREATE OR REPLACE FUNCTION _skein_set_capacity(queue_name TEXT, new_max_jobs BIGINT,
    new_max_bytes BIGINT, new_when_full TEXT, new_max_dead_letters BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off AS $$
BEGIN
    IF num_nonnulls(new_max_jobs, new_max_bytes, new_max_dead_letters) = 0 THEN
        DELETE FROM skein_capacities c WHERE c.queue = queue_name;
    ELSE
        INSERT INTO skein_capacities
        VALUES (queue_name, new_max_jobs, new_max_bytes, new_when_full, new_max_dead_letters,
            _skein_min_bigint())
        ON CONFLICT DO NOTHING;
    END IF;
    IF FOUND THEN
        WITH jobs AS (DELETE FROM skein_bounded_jobs b WHERE b.queue = queue_name RETURNING b.*)
        INSERT INTO skein_usage (queue, jobs, bytes, dead_letters, dropped_jobs,
            dropped_dead_letters)
        SELECT queue_name, -total.jobs, -total.bytes, -total.letters, -u.dropped_jobs,
            -u.dropped_dead_letters
        FROM (SELECT count(*) FILTER (WHERE NOT is_dead) AS jobs, coalesce(sum(bytes), 0) AS bytes,
            count(*) FILTER (WHERE is_dead) AS letters FROM jobs) AS total,
            _skein_usage_of(queue_name) AS u;
        PERFORM _skein_add_usage(queue_name);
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

-- Counts the next slice of the jobs that a queue had before its capacity, and returns whether more
-- follow. It writes their rows, as `_skein_watch_jobs` does, so whoever ends such a job sees the
-- capacity.
CREATE OR REPLACE FUNCTION _skein_count_earlier_jobs(queue_name TEXT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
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
    -- Claims skip them.
    PERFORM _skein_count_jobs(queue_name, locked_ids), _skein_wake('queue ' || queue_name)
    WHERE locked_ids IS NOT NULL;
    UPDATE skein_capacities c SET counted_through = ids[_skein_slice_size()]
    WHERE c.queue = queue_name;
    RETURN cardinality(ids) = _skein_slice_size();
END $$;
