-- The stored settings of queues and of concurrency keys. admission.sql applies them to claims.
--
-- A change locks only the row of the settings, and requests new slots like a change of a job.
-- After a new `key_concurrency`, claims go through the keys of the queue, from its `next_key` on.

-- The advisory lock that keeps two changes of a queue's settings apart. Nobody else takes it.
CREATE OR REPLACE FUNCTION _skein_settings_lock(queue_name TEXT)
RETURNS BIGINT LANGUAGE sql STABLE AS $$
    SELECT hashtextextended(queue_name, 'skein_queue_settings'::regclass::oid::bigint)
$$;

-- The advisory lock that transactions share while they create keys of a queue. Nobody waits for it.
CREATE OR REPLACE FUNCTION _skein_new_keys_lock(queue_name TEXT)
RETURNS BIGINT LANGUAGE sql STABLE AS $$
    SELECT hashtextextended(queue_name, 'skein_key_settings'::regclass::oid::bigint)
$$;

-- Keeps a new `key_concurrency` from missing a key that is not committed yet. Claims do not get
-- past the first slice of keys while `_skein_new_keys_lock` is taken. To let that lock become free,
-- the keys that are created meanwhile leave a request instead.
CREATE OR REPLACE FUNCTION _skein_announce_new_key(queue_name TEXT, key_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM _skein_find_settings(queue_name) AS s WHERE s.next_key = '')
        OR NOT pg_try_advisory_xact_lock_shared(_skein_new_keys_lock(queue_name))
    THEN
        INSERT INTO skein_slot_requests (queue, key, has_new_settings, is_for_claims)
        VALUES (queue_name, key_name, true, true);
    END IF;
END $$;

-- Applies a new `key_concurrency` to the next slice of keys, and removes the row of a queue that
-- has nothing left in it. The caller has locked that row. Returns whether the next claim can go on.
--
-- The first slice is repeated until the change and all keys with the old limit are committed.
CREATE OR REPLACE FUNCTION _skein_apply_key_concurrency(queue_name TEXT, clock DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    first_key TEXT;
    is_repeated BOOLEAN;
    keys TEXT[];
BEGIN
    SELECT s.next_key, s.next_key = ''
        AND (age(s.xmin) <= 0 OR _skein_is_lock_taken(_skein_new_keys_lock(queue_name)))
    INTO first_key, is_repeated FROM skein_queue_settings s WHERE s.queue = queue_name;
    keys := ARRAY(SELECT l.key FROM skein_job_limits l
        WHERE l.queue = queue_name AND l.key >= first_key
        ORDER BY l.key LIMIT _skein_slice_size() + 1);
    UPDATE skein_queue_settings s
    SET next_key = CASE WHEN is_repeated THEN first_key ELSE keys[_skein_slice_size() + 1] END
    WHERE s.queue = queue_name;
    DELETE FROM skein_queue_settings s WHERE s.queue = queue_name
        AND num_nonnulls(s.concurrency, s.key_concurrency, s.permits, s.next_key,
            s.keep_finished, s.on_death) = 0;
    PERFORM _skein_serve_in_claim(_skein_requests_for(queue_name, keys[:_skein_slice_size()], true),
        clock);
    RETURN cardinality(keys) > _skein_slice_size() AND NOT is_repeated;
END $$;

-- Replaces the settings of a queue, and returns whether they have changed.
CREATE OR REPLACE FUNCTION _skein_set_queue_settings(clock DOUBLE PRECISION, queue_name TEXT,
    new_concurrency BIGINT, new_key_concurrency BIGINT, new_permits BIGINT, new_per BIGINT,
    new_burst BIGINT, new_keep_finished BIGINT = NULL, new_on_death TEXT = NULL)
RETURNS BOOLEAN LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    old skein_queue_settings;
    keeps_rate BOOLEAN;
BEGIN
    PERFORM pg_advisory_xact_lock(_skein_settings_lock(queue_name));
    SELECT * INTO old FROM skein_queue_settings s WHERE s.queue = queue_name;
    keeps_rate :=
        (old.permits, old.per, old.burst) IS NOT DISTINCT FROM (new_permits, new_per, new_burst);
    IF keeps_rate AND (old.concurrency, old.key_concurrency, old.keep_finished, old.on_death)
        IS NOT DISTINCT FROM (new_concurrency, new_key_concurrency, new_keep_finished, new_on_death)
    THEN
        RETURN false;
    END IF;
    INSERT INTO skein_queue_settings AS s (queue) VALUES (queue_name)
    ON CONFLICT (queue) DO UPDATE SET next_key = s.next_key WHERE false; -- locks the row
    UPDATE skein_queue_settings s
    SET concurrency = new_concurrency, key_concurrency = new_key_concurrency,
        permits = new_permits, per = new_per, burst = new_burst, keep_finished = new_keep_finished,
        on_death = new_on_death, arrival = CASE WHEN keeps_rate THEN s.arrival END,
        next_key = CASE WHEN s.key_concurrency IS DISTINCT FROM new_key_concurrency THEN ''
            ELSE s.next_key END
    WHERE s.queue = queue_name;
    PERFORM _skein_apply_key_concurrency(queue_name, clock), _skein_wake('queue ' || queue_name);
    RETURN true;
END $$;

-- Replaces the settings of a concurrency key, and returns whether they have changed.
CREATE OR REPLACE FUNCTION _skein_set_key_settings(clock DOUBLE PRECISION, queue_name TEXT,
    key_name TEXT, new_concurrency BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
BEGIN
    IF new_concurrency IS NULL THEN
        DELETE FROM skein_key_settings s WHERE s.queue = queue_name AND s.key = key_name;
    ELSE
        INSERT INTO skein_key_settings AS s (queue, key, concurrency)
        VALUES (queue_name, key_name, new_concurrency)
        ON CONFLICT (queue, key) DO UPDATE SET concurrency = new_concurrency
        WHERE s.concurrency <> new_concurrency;
    END IF;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_serve_in_claim(_skein_requests_for(queue_name, ARRAY[key_name], true), clock),
        _skein_wake('queue ' || queue_name);
    RETURN true;
END $$;

-- Counts jobs that may have ended, if their queue is bounded, and wakes the claims that wait for
-- their places.
CREATE OR REPLACE FUNCTION _skein_count_ends(queues TEXT[], ids BIGINT[])
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_wake('queue ' || s.queue) FROM _skein_find_all_settings(queues) AS s
    WHERE s.concurrency IS NOT NULL;
    PERFORM _skein_count_jobs(c.queue, ids) FROM skein_capacities c WHERE c.queue = ANY (queues);
END $$;

-- Calls `_skein_count_ends`, and wakes those who wait for the end of a job of these queues, or for
-- room in them.
CREATE OR REPLACE FUNCTION _skein_announce_ends(queues TEXT[], ids BIGINT[])
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_count_ends(queues, ids), _skein_wake_queues('jobs of ', queues);
END $$;
