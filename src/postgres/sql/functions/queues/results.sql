-- The results of jobs, and how jobs have ended.

-- Saves results, each for its element of `ttls` in seconds; 0 keeps it until it is pruned. It also
-- removes up to two expired results for each new one, so that they never pile up.
CREATE OR REPLACE FUNCTION _skein_save_results(now BIGINT, ids BIGINT[], results TEXT[],
    ttls BIGINT[])
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- The id that lies `distance` jobs before another. Ids that a failover has skipped do not count.
CREATE OR REPLACE FUNCTION _skein_earlier_id(job_id BIGINT, distance BIGINT, OUT id BIGINT)
LANGUAGE plpgsql STABLE STRICT SET jit = off AS $$
DECLARE
    gap INT8RANGE;
BEGIN
    id := job_id - distance;
    FOR gap IN SELECT unnest(range_agg(h.skipped_job_ids)) FROM skein_home h
        WHERE upper(h.skipped_job_ids) <= job_id ORDER BY 1 DESC
    LOOP
        EXIT WHEN upper(gap) <= id;
        id := id - (upper(gap) - lower(gap));
    END LOOP;
END $$;

-- Shrinks all but the newest ends to one bit each, and keeps those bits for ten million ids. Many
-- jobs share a row of bits, so only one transaction at a time does this, and the others pass.
CREATE OR REPLACE FUNCTION _skein_forget_old_ends() RETURNS VOID LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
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
            SELECT _skein_earlier_id(l.block * 64 + 63, 10000000) >> 6 FROM skein_forgotten_jobs l
            ORDER BY l.block DESC LIMIT 1)
        ORDER BY f.block DESC LIMIT 1);
END $$;

-- The first block of `skein_forgotten_jobs`, or NULL if no job has been forgotten.
CREATE OR REPLACE FUNCTION _skein_first_known_block() RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT f.block FROM skein_forgotten_jobs f ORDER BY f.block LIMIT 1);
END $$;

-- Records the ends of jobs whose rows are being removed. The death time of a cancelled job is NULL.
CREATE OR REPLACE FUNCTION _skein_record_ends(ids BIGINT[], death_times BIGINT[]) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- Of the drops that lie a million ids before the last one, only the highest is kept. It marks the
-- ids below which a missing record proves nothing. NULL if there is no such drop.
CREATE OR REPLACE FUNCTION _skein_last_old_drop() RETURNS BIGINT LANGUAGE plpgsql STABLE AS $$
DECLARE
    first_kept_id CONSTANT BIGINT := _skein_earlier_id(
        (SELECT l.id FROM skein_dropped_jobs l ORDER BY l.id DESC LIMIT 1), 1000000);
BEGIN
    RETURN (SELECT d.id FROM skein_dropped_jobs d WHERE d.id < first_kept_id
        ORDER BY d.id DESC LIMIT 1);
END $$;

CREATE OR REPLACE FUNCTION _skein_record_drops(ids BIGINT[]) RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Whether a job was cancelled or dropped, or its dead letter was removed, as far as is known.
CREATE OR REPLACE FUNCTION _skein_was_removed(job_id BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN NOT EXISTS (SELECT FROM skein_jobs j WHERE j.id = job_id) AND (
        EXISTS (SELECT FROM skein_job_ends e WHERE e.id = job_id)
        OR EXISTS (SELECT FROM skein_dropped_jobs d WHERE d.id = job_id)
        OR EXISTS (SELECT FROM skein_forgotten_jobs f
            WHERE f.block = job_id >> 6 AND f.bits >> (job_id & 63)::int & 1 = 1));
END $$;

-- An ack leaves no trace, so a job that cannot be seen looks finished. A transaction that gives out
-- the ids of its jobs before its commit therefore holds advisory locks on them. The server has room
-- for few locks, so after its first jobs it locks whole blocks of ids.
CREATE OR REPLACE FUNCTION _skein_new_job_lock(job_id BIGINT, is_block BOOLEAN) RETURNS BIGINT
LANGUAGE sql STABLE AS $$
    SELECT hashint8extended(CASE WHEN is_block THEN ~(job_id / 16384) ELSE job_id END,
        'skein_jobs'::regclass::oid::bigint)
$$;

CREATE OR REPLACE FUNCTION _skein_lock_new_jobs(ids BIGINT[]) RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Asks the unique indexes, which see all rows, about a job that this transaction cannot see. It
-- waits if the job is uncommitted, and raises a serialization failure if the job was committed
-- after the snapshot. The inserts are undone.
CREATE OR REPLACE FUNCTION _skein_require_visible_end(absent_id BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- Whether a job without a row may belong to an open transaction. Within a locked block or with an
-- old snapshot, it takes a write to rule that out. The exception undoes the locks and the setting.
CREATE OR REPLACE FUNCTION _skein_may_be_uncommitted(job_id BIGINT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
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

-- Reports how a job has ended. While the job is live, `outcome` is NULL and the last four results
-- are set: `pause` is the seconds until time alone may end the job, or NULL if it cannot.
CREATE OR REPLACE FUNCTION _skein_find_end(clock DOUBLE PRECISION, job_id BIGINT,
    OUT outcome BIGINT, OUT result TEXT, OUT last_error TEXT, OUT died_at BIGINT,
    OUT progress DOUBLE PRECISION, OUT progress_text TEXT, OUT pause DOUBLE PRECISION,
    OUT queue TEXT)
LANGUAGE plpgsql AS $$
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
