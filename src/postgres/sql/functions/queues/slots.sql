-- Concurrency keys.
--
-- A key has a number of slots. Its pending and processing jobs each occupy one, and its other due
-- jobs are held. So claims need not know about keys: they take any pending job. Whoever adds,
-- changes or ends a job of a key calls `_skein_assign_slots` afterwards. The number of slots is the
-- producer's limit, unless settings.sql says otherwise.
--
-- slot_requests.sql decides when that happens, because it locks the key's row. That row is seldom
-- rewritten, since each lookup would walk over its old versions beside a backup.
-- Its column `first` is a low watermark for the positions of the key's due jobs.

-- The position of a job within its key.
CREATE OR REPLACE FUNCTION _skein_key_position(job skein_jobs) RETURNS BIGINT[]
LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY[~job.priority, job.run_at, job.id]
$$;

-- The first jobs of a key in one state, from the position `first` on. The subquery hides the state
-- from the planner, which could otherwise choose the index of all pending jobs.
CREATE OR REPLACE FUNCTION _skein_jobs_of_key(queue_name TEXT, key_name TEXT, first BIGINT[],
    job_state INTEGER, max_jobs BIGINT)
RETURNS TABLE (id BIGINT, worker TEXT, job_position BIGINT[]) LANGUAGE sql STABLE AS $$
    SELECT j.id, j.worker, _skein_key_position(j) FROM skein_jobs j
    WHERE j.queue = queue_name AND j.limit_key = key_name AND j.state = (SELECT job_state)
        AND _skein_key_position(j) >= first
    ORDER BY _skein_key_position(j) LIMIT max_jobs
$$;

-- Locks and returns the row of a key; NULL if the key's first request is still to be served. New
-- settings create the row, too, so that they cannot miss one that another transaction is creating.
CREATE OR REPLACE FUNCTION _skein_lock_limit(request skein_slot_requests)
RETURNS skein_job_limits LANGUAGE plpgsql AS $$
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

-- Applies a request to the locked row of its key, and returns the row with the key's present number
-- of slots in `slot_count`. Returns NULL if there is no row.
CREATE OR REPLACE FUNCTION _skein_update_limit(stored skein_job_limits,
    request skein_slot_requests, has_settings BOOLEAN)
RETURNS skein_job_limits LANGUAGE plpgsql AS $$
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

-- Holds pending jobs, and returns how many. Jobs that have a worker keep their slots. So do locked
-- ones, which may be in the middle of a claim. The lock of a skipped duplicate does not count: it
-- stays on the held job.
CREATE OR REPLACE FUNCTION _skein_take_slots_back(ids BIGINT[]) RETURNS BIGINT
LANGUAGE plpgsql AS $$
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

-- Holds the pending jobs of a key that are not among its first in claim order. Returns how many.
CREATE OR REPLACE FUNCTION _skein_hold_displaced(stored skein_job_limits) RETURNS BIGINT
LANGUAGE plpgsql AS $$
BEGIN
    RETURN _skein_take_slots_back(ARRAY(
        SELECT job.id
        FROM (VALUES (_skein_pending(), NULL), (_skein_processing(), NULL),
            (_skein_held(), stored.slot_count))
            AS s (state, max_jobs),
            _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, s.max_jobs) AS job
        ORDER BY job.worker IS NULL, job.job_position OFFSET stored.slot_count));
END $$;

CREATE OR REPLACE FUNCTION _skein_end_reservation(queue_name TEXT, key_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_job_limits l SET reserved_ids = NULL, max_holders = NULL
    WHERE l.queue = queue_name AND l.key = key_name AND l.reserved_ids IS NOT NULL;
END $$;

-- Whether a locked key has slots for all of `held_ids`. If that array is empty or the result is
-- false, the caller must count the jobs that have slots.
--
-- With a high limit, that count would make each enqueue as slow as the backlog is long. So a count
-- that finds many free slots reserves half of them for the next ids. No two jobs share an id, so
-- however many jobs of `reserved_ids` get slots, no more than `max_holders` jobs have one. Every
-- grant to another job checks that this is still true, or else renews or ends the reservation.
CREATE OR REPLACE FUNCTION _skein_reserve_slots(stored skein_job_limits, held_ids BIGINT[])
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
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

-- Gives the slot of a held job that another transaction has locked to a later job of its key. If
-- there is none, the next claim tries again, since that transaction may roll back.
CREATE OR REPLACE FUNCTION _skein_grant_stand_in(queue_name TEXT, key_name TEXT, arrivals BIGINT[],
    now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Gives the slots of locked keys to their first jobs in claim order, and holds the others. All keys
-- share the statements, and one without held jobs costs a single lookup.
--
-- `arrivals` are the jobs that have only just become held. They have not waited, so they get no
-- turn. If a higher limit would release more than a slice of other jobs, claims release the rest.
CREATE OR REPLACE FUNCTION _skein_grant_slots(limits skein_job_limits[],
    arrivals BIGINT[], now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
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

-- Raises the low watermark of a locked key to its first due job.
CREATE OR REPLACE FUNCTION _skein_raise_key_watermark(stored skein_job_limits) RETURNS VOID
LANGUAGE plpgsql AS $$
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

-- A job whose lease has lapsed keeps its slot and its worker until a held job comes before it in
-- claim order, or until its key has more jobs with workers than a lowered limit allows. This takes
-- both from such jobs, so that they compete for slots again.
CREATE OR REPLACE FUNCTION _skein_hold_overtaken(queue_name TEXT, clock DOUBLE PRECISION = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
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
