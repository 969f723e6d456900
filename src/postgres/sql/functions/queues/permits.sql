-- The stored rates of queues and of concurrency keys. Each is a `core::token_bucket`, and each
-- claimed job takes a permit of both, except those of begun_jobs.sql. Unless they are a `clock` or
-- an `instant`, the times here are epoch microseconds.
--
-- A key with a rate has only as many slots as it has processing jobs and permits at hand. Its other
-- jobs are held, and only the key has a time: `wakes_at`, at which a claim assigns its slots again.

-- The time at which a bucket had no permit, if it has been filling ever since. A later time than
-- `now` was stored before the clock went back.
CREATE OR REPLACE FUNCTION _skein_empty_at(arrival BIGINT, spacing BIGINT, burst BIGINT, now BIGINT)
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS $$
    SELECT least(greatest(arrival, now) - spacing * burst, now)
$$;

-- The permits at hand, and when one more arrives if the bucket has room. Both are NULL without a
-- rate.
CREATE OR REPLACE FUNCTION _skein_bucket(arrival BIGINT, spacing BIGINT, burst BIGINT, now BIGINT)
RETURNS TABLE (permits BIGINT, next_permit_at BIGINT) LANGUAGE sql IMMUTABLE AS $$
    SELECT filling / spacing, now + spacing - filling % spacing
    FROM (SELECT now - _skein_empty_at(arrival, spacing, burst, now)) AS bucket (filling)
$$;

-- The arrival of a bucket after some of its permits are taken.
CREATE OR REPLACE FUNCTION _skein_arrival_after(taken BIGINT, arrival BIGINT, spacing BIGINT,
    burst BIGINT, now BIGINT)
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS $$
    SELECT _skein_empty_at(arrival, spacing, burst, now) + spacing * burst + spacing * taken
$$;

-- The slots of a locked key with a rate, and when a held job gets a permit. The function is STABLE,
-- so it sees both or neither of a claim's jobs and permits.
--
-- Only `has_new_settings` takes slots away, because other callers may know only an earlier time. A
-- claim checks the permits again in any case.
CREATE OR REPLACE FUNCTION _skein_paced_slots(stored skein_job_limits, key_limit BIGINT, now BIGINT,
    has_new_settings BOOLEAN, OUT slots BIGINT, OUT wakes_at BIGINT)
LANGUAGE plpgsql STABLE AS $$
DECLARE
    processing_count CONSTANT BIGINT := (SELECT count(*)
        FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_processing(), NULL));
    holder_count CONSTANT BIGINT := processing_count + (SELECT count(*)
        FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_pending(), NULL));
    bucket RECORD;
BEGIN
    SELECT b.*, b.permits = s.burst AS is_full INTO bucket
    FROM _skein_find_key_settings(stored.queue, stored.key) AS s,
        _skein_bucket(s.arrival, s.spacing, s.burst, now) AS b;
    slots := least(key_limit, greatest(_skein_add(processing_count, bucket.permits),
        CASE WHEN NOT has_new_settings THEN holder_count END));
    IF slots < key_limit AND NOT bucket.is_full AND slots < holder_count + (
        SELECT count(*)
        FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_held(),
            greatest(slots - holder_count + 1, 0)))
    THEN
        wakes_at := bucket.next_permit_at;
    END IF;
END $$;

-- Assigns the slots of keys whose permits have changed. A claim may have locked other keys before,
-- and waiting for these could deadlock, so it leaves a locked key to the next claim.
CREATE OR REPLACE FUNCTION _skein_assign_paced_slots(queue_name TEXT, keys TEXT[],
    clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    own_keys TEXT[] := keys;
BEGIN
    IF _skein_commits_at_once() THEN
        own_keys := ARRAY(SELECT unlocked.key FROM unnest(keys) AS n (key), LATERAL (
            SELECT l.key FROM skein_job_limits l
            WHERE l.queue = queue_name AND l.key BETWEEN n.key AND n.key
            ORDER BY l.key DESC LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED) AS unlocked);
        INSERT INTO skein_slot_requests (queue, key, is_for_claims)
        SELECT queue_name, others.key, true
        FROM (SELECT unnest(keys) EXCEPT SELECT unnest(own_keys)) AS others (key);
    END IF;
    PERFORM _skein_serve_in_claim(_skein_requests_for(queue_name, own_keys, false), clock);
END $$;

-- Releases the jobs of one slice of the keys whose next permit has come, and corrects the buckets
-- that were used before the clock went back. One that is ahead only within the current second stays
-- empty until the clock catches up. Returns whether the next claim can go on with more.
CREATE OR REPLACE FUNCTION _skein_wake_paced_keys(queue_name TEXT, clock DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    keys TEXT[];
BEGIN
    WITH corrected AS (
        UPDATE skein_key_settings s
        SET arrival = _skein_arrival_after(0, s.arrival, s.spacing, s.burst,
            _skein_exact_now(clock))
        WHERE s.ctid = ANY (ARRAY(
            SELECT ahead.ctid FROM skein_key_settings ahead
            WHERE ahead.queue COLLATE "POSIX" = queue_name AND ahead.permits IS NOT NULL
                AND ahead.empty_second > now / 1000000
            ORDER BY ahead.empty_second LIMIT _skein_slice_size()
            FOR NO KEY UPDATE SKIP LOCKED))
        RETURNING s.key
    )
    SELECT ARRAY(SELECT c.key FROM corrected c) || ARRAY(
        SELECT l.key FROM skein_job_limits l
        WHERE l.queue COLLATE "POSIX" = queue_name AND l.wakes_at <= now
        ORDER BY l.wakes_at LIMIT _skein_slice_size())
    INTO keys;
    IF keys = '{}' THEN
        RETURN false;
    END IF;
    PERFORM _skein_assign_paced_slots(queue_name, keys, clock);
    RETURN cardinality(keys) >= _skein_slice_size() AND NOT EXISTS (SELECT FROM skein_job_limits l
        WHERE l.queue = queue_name AND l.key = keys[1] AND (l.wakes_at <= now) IS TRUE);
END $$;

-- When a claim should look again for the keys of a queue, or NULL. `now` is when the claim began,
-- so a key with an earlier time is being served by another transaction, or in this one's commit.
CREATE OR REPLACE FUNCTION _skein_next_key_wake(queue_name TEXT, now BIGINT) RETURNS BIGINT
LANGUAGE plpgsql STABLE AS $$
DECLARE
    pause_for_others CONSTANT BIGINT := 100000;
BEGIN
    RETURN (SELECT CASE WHEN l.wakes_at > now THEN l.wakes_at ELSE now + pause_for_others END
        FROM skein_job_limits l
        WHERE l.queue COLLATE "POSIX" = queue_name AND l.wakes_at IS NOT NULL
        ORDER BY l.wakes_at LIMIT 1);
END $$;

-- Takes the permits for jobs that a claim has leased. It has locked their buckets, except those of
-- rates that have been set since.
CREATE OR REPLACE FUNCTION _skein_take_permits(queue_name TEXT, ids BIGINT[],
    clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_exact_now(clock);
    taken RECORD;
    paced_keys TEXT[];
BEGIN
    SELECT count(*), array_remove(array_agg(j.limit_key), NULL) AS keys INTO taken
    FROM skein_jobs j WHERE j.id = ANY (ids) AND NOT j.has_begun;
    IF taken.count = 0 THEN
        RETURN;
    END IF;
    UPDATE skein_queue_settings s
    SET arrival = _skein_arrival_after(taken.count, s.arrival, s.spacing, s.burst, now)
    WHERE s.ctid = (SELECT own.ctid FROM skein_queue_settings own
        WHERE own.ctid = (SELECT * FROM _skein_find_settings_tid(queue_name))
            AND own.permits IS NOT NULL
        FOR NO KEY UPDATE SKIP LOCKED);
    WITH paced AS (
        UPDATE skein_key_settings s SET arrival = _skein_arrival_after(
            cardinality(array_positions(taken.keys, s.key)), s.arrival, s.spacing, s.burst, now)
        WHERE s.ctid = ANY (ARRAY(SELECT (SELECT own.ctid FROM skein_key_settings own
                WHERE own.queue = queue_name AND own.key BETWEEN n.key AND n.key
                    AND (own.permits IS NOT NULL) IS TRUE
                ORDER BY own.key DESC LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED)
            FROM unnest(taken.keys) AS n (key)))
        RETURNING s.key
    )
    SELECT array_agg(p.key) INTO paced_keys FROM paced p;
    IF paced_keys IS NOT NULL THEN
        PERFORM _skein_assign_paced_slots(queue_name, paced_keys, clock);
    END IF;
    PERFORM _skein_wake('queue ' || queue_name); -- others may have skipped the locked buckets
END $$;
