-- Counts the jobs of bounded queues, and keeps them within their capacity.
--
-- Whoever adds, changes or ends jobs of such a queue calls `_skein_count_jobs`, which compares them
-- with `skein_bounded_jobs` and adds the difference to `skein_usage`. Nobody waits for a row of
-- that table. A writer therefore does not see what other open transactions add, and together they
-- can exceed the capacity by that much.

-- Adds to the jobs and bytes by which this transaction has enlarged a queue, and returns the sums.
CREATE OR REPLACE FUNCTION _skein_own_growth(queue_name TEXT, INOUT jobs BIGINT = 0,
    INOUT bytes BIGINT = 0)
LANGUAGE plpgsql AS $$
DECLARE
    by_queue CONSTANT JSONB := coalesce(nullif(current_setting('skein.growth', true), ''), '{}');
    name CONSTANT TEXT := _skein_settings_lock(queue_name); -- identifies the queue and its schema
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
CREATE OR REPLACE FUNCTION _skein_count_drops(queue_name TEXT, drops BIGINT, now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_add_usage(queue_name, job_drops => drops, drop_time => now);
    RAISE INFO USING ERRCODE = 'SK003',
        MESSAGE = format('the queue ''%s'' is full, and has dropped jobs', queue_name);
END $$;

-- Tells a client that has an observer which jobs are about to be dropped; see `outcome::drops`.
CREATE OR REPLACE FUNCTION _skein_report_drops(ids BIGINT[]) RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Concurrent transactions see the same excess, but skip each other's victims, and would each drop
-- that much. So only the one that gets this lock removes an excess that it has not caused.
CREATE OR REPLACE FUNCTION _skein_may_drop_excess(queue_name TEXT, of_letters BOOLEAN)
RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT pg_try_advisory_xact_lock(
        hashtextextended(queue_name, 'skein_capacities'::regclass::oid::bigint) # of_letters::int)
$$;

-- Locks a job if it may be dropped, and returns whether it may.
CREATE OR REPLACE FUNCTION _skein_lock_for_drop(job_id BIGINT, now BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
BEGIN
    SELECT j.state, j.attempts, j.leased_until INTO job FROM skein_jobs j
    WHERE j.id = job_id AND _skein_is_droppable(j, now)
    FOR UPDATE SKIP LOCKED;
    RETURN FOUND AND (job.state <> _skein_processing()
        OR NOT _skein_is_still_leased(job_id, job.attempts, job.leased_until, now));
END $$;

-- Locks and returns the first jobs whose removal frees the excess, which includes the growth. Far
-- above a lowered limit, the growth and one more slice are enough.
--
-- If dropping other jobs cannot make room for a single job, none of them is dropped. The result is
-- then that single job if it is new, and NULL if it was changed.
CREATE OR REPLACE FUNCTION _skein_choose_drops(queue_name TEXT, ids BIGINT[], is_change BOOLEAN,
    excess_jobs BIGINT, excess_bytes BIGINT, added_jobs BIGINT, added_bytes BIGINT, now BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql SET enable_sort = off AS $$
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
    IF current_setting('skein.reports_drops', true) = 'on' AND _skein_is_own_role() THEN
        PERFORM _skein_report_drops(victims);
    END IF;
    PERFORM _skein_count_drops(capacity.queue, count(*), floor(instant)::bigint)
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

CREATE OR REPLACE FUNCTION _skein_forget_counted_jobs(queue_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- Sets, changes or lifts a capacity, and returns whether it has changed. A transaction that was
-- open when a capacity was lifted may have left counted jobs behind, so a new capacity forgets
-- them, too.
CREATE OR REPLACE FUNCTION _skein_set_capacity(queue_name TEXT, new_max_jobs BIGINT,
    new_max_bytes BIGINT, new_when_full TEXT, new_max_dead_letters BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off AS $$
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
    -- Claims skip the locked jobs, and must be woken after the commit.
    PERFORM _skein_count_jobs(queue_name, locked_ids), _skein_wake('queue ' || queue_name)
    WHERE locked_ids IS NOT NULL;
    UPDATE skein_capacities c SET counted_through = ids[_skein_slice_size()]
    WHERE c.queue = queue_name;
    RETURN cardinality(ids) = _skein_slice_size();
END $$;

-- Setting or lifting a capacity locks a row for each job of the queue, so a transaction that may
-- stay open leaves that to its commit. If the role that commits has no privileges, the call has
-- done it. The library counts in slices after its commit.
CREATE OR REPLACE FUNCTION _skein_count_in_commit() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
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

DO $$
BEGIN
    CREATE CONSTRAINT TRIGGER skein_count_in_commit
    AFTER INSERT OR DELETE OR UPDATE OF max_jobs ON skein_capacities
    INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION _skein_count_in_commit();
EXCEPTION WHEN duplicate_object THEN
    NULL; -- such a trigger cannot be replaced
END $$;
