-- The waiting lists of throttled jobs; core/waiting_list.hpp explains them. A job of a list has the
-- state `_skein_waiting()`, and its columns `hold_…` say where it stands.
--
-- A call that adds jobs locks their lists first, and a claim skips the lists that it cannot lock.
-- So neither waits for the other while it has a concurrency key. Only the library's own claims
-- serve lists, because a claim in SQL may be part of a long transaction.

-- Creates a list, or keeps it from being removed until the commit. With `until_permit`, an existing
-- list takes that time and the rate.
CREATE OR REPLACE FUNCTION _skein_open_list(list skein_waiting_lists, until_permit BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM skein_waiting_lists l
    WHERE l.queue = list.queue AND l.name = list.name AND until_permit IS NULL FOR KEY SHARE;
    IF FOUND THEN
        RETURN;
    END IF;
    list.release_at := list.set_at + coalesce(until_permit, 0);
    INSERT INTO skein_waiting_lists VALUES (list.*)
    ON CONFLICT (queue, name) DO UPDATE
    SET limit_name = list.limit_name, spacing = list.spacing, batch = list.batch,
        slack = list.slack, release_at = list.release_at, set_at = list.set_at
    WHERE until_permit IS NOT NULL;
END $$;

-- The jobs of a list. The constant state lets a generic plan use their index.
CREATE OR REPLACE FUNCTION _skein_jobs_of_list(queue_name TEXT, list_name TEXT)
RETURNS TABLE (id BIGINT, place BIGINT) LANGUAGE sql STABLE AS $$
    SELECT j.id, j.hold_place FROM skein_jobs j
    WHERE j.queue COLLATE "C" = queue_name AND j.state = _skein_waiting()
        AND j.hold_reason = 'rate_limit' AND j.hold_subject = list_name
$$;

-- Puts a job that has just been given back at the end of a list, or at the place from which that
-- list has released it. A place is at least the time, so a new job also goes behind those that may
-- return.
CREATE OR REPLACE FUNCTION _skein_place_in_list(queue_name TEXT, list_name TEXT, job_id BIGINT,
    microsecond BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    last_place CONSTANT BIGINT := (
        SELECT job.place FROM _skein_jobs_of_list(queue_name, list_name) AS job
        WHERE job.place >= microsecond ORDER BY job.place DESC LIMIT 1);
BEGIN
    UPDATE skein_jobs j SET hold_reason = 'rate_limit', hold_subject = list_name,
        hold_attempt = j.attempts,
        hold_place = CASE WHEN j.hold_subject = list_name AND j.hold_attempt + 1 = j.attempts
            THEN j.hold_place ELSE greatest(microsecond, last_place + 1) END
    WHERE j.id = job_id;
END $$;

-- `_skein_finish` for calls with the action 'hold'. The arrays from `queues` on have an element for
-- each such action, and NULL for the others. Their lengths of time are in microseconds.
CREATE OR REPLACE FUNCTION _skein_finish_with_lists(clock DOUBLE PRECISION, ids BIGINT[],
    workers TEXT[], all_attempts BIGINT[], actions TEXT[], seconds BIGINT[], reasons TEXT[],
    delays DOUBLE PRECISION[], max_delays DOUBLE PRECISION[], randoms DOUBLE PRECISION[],
    acked_queues TEXT[], results TEXT[], result_ttls BIGINT[], progresses DOUBLE PRECISION[],
    progress_texts TEXT[], queues TEXT[], lists TEXT[], limit_names TEXT[], spacings BIGINT[],
    batches BIGINT[], slacks BIGINT[], until_permits BIGINT[])
RETURNS TABLE (number BIGINT, is_dead BOOLEAN, lease_end BIGINT, is_stopping BOOLEAN)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    wait RECORD;
BEGIN
    FOR wait IN SELECT DISTINCT ON (w.queue, w.list) *
        FROM unnest(queues, lists, limit_names, spacings, batches, slacks, until_permits)
            AS w (queue, list, limit_name, spacing, batch, slack, until_permit)
        WHERE w.list IS NOT NULL ORDER BY w.queue, w.list, w.until_permit
    LOOP
        PERFORM _skein_open_list(ROW(wait.queue, wait.list, wait.limit_name, wait.spacing,
            wait.batch, wait.slack, NULL, microsecond), wait.until_permit);
    END LOOP;
    FOR number, is_dead, lease_end, is_stopping IN
        SELECT *
        FROM _skein_finish(clock, ids, workers, all_attempts, actions, seconds, reasons, delays,
            max_delays, randoms, acked_queues, results, result_ttls, progresses, progress_texts)
    LOOP
        IF lists[number] IS NOT NULL THEN
            PERFORM _skein_place_in_list(queues[number], lists[number], ids[number], microsecond);
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Releases the first jobs of a locked list, as `core::list_release` says, and returns their ids.
-- The caller assigns their slots. A list that has too few jobs is removed, unless others are
-- joining it.
CREATE OR REPLACE FUNCTION _skein_serve_list(list skein_waiting_lists, microsecond BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
DECLARE
    start_at CONSTANT BIGINT :=
        least(greatest(list.release_at, microsecond - list.slack), microsecond);
    steps CONSTANT BIGINT := 1 + (microsecond - start_at) / list.spacing;
    released_ids CONSTANT BIGINT[] := ARRAY(
        SELECT j.id FROM skein_jobs j
        WHERE j.queue COLLATE "C" = list.queue AND j.state = _skein_waiting()
            AND j.hold_reason = 'rate_limit' AND j.hold_subject = list.name
        ORDER BY j.hold_place, j.id LIMIT steps * list.batch FOR NO KEY UPDATE SKIP LOCKED);
BEGIN
    UPDATE skein_jobs j
    SET state = CASE WHEN j.limit_key IS NULL THEN _skein_pending() ELSE _skein_held() END
    WHERE j.id = ANY (released_ids);
    IF cardinality(released_ids) < steps * list.batch AND EXISTS (SELECT FROM skein_waiting_lists l
        WHERE l.queue = list.queue AND l.name = list.name FOR UPDATE SKIP LOCKED)
    THEN -- a statement of its own sees the jobs that have joined until the lock
        DELETE FROM skein_waiting_lists l WHERE l.queue = list.queue AND l.name = list.name
            AND NOT EXISTS (SELECT FROM _skein_jobs_of_list(list.queue, list.name));
    END IF;
    UPDATE skein_waiting_lists l
    SET release_at = start_at + steps * list.spacing, set_at = microsecond
    WHERE l.queue = list.queue AND l.name = list.name;
    RETURN released_ids;
END $$;

-- Serves a slice of the lists that are due. That includes those which got their time more than a
-- second from now, before the clock was set back. Returns whether it has stopped at its limit.
CREATE OR REPLACE FUNCTION _skein_serve_lists(queue_name TEXT, clock DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    list skein_waiting_lists;
    list_count INTEGER := 0;
    released_ids BIGINT[] := '{}';
BEGIN
    IF NOT _skein_commits_at_once() THEN
        RETURN false;
    END IF;
    WHILE greatest(list_count, cardinality(released_ids)) < _skein_slice_size() LOOP
        SELECT * INTO list FROM skein_waiting_lists l
        WHERE l.queue COLLATE "C" = queue_name AND l.release_at <= microsecond
        ORDER BY l.release_at LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            SELECT * INTO list FROM skein_waiting_lists l
            WHERE l.queue COLLATE "POSIX" = queue_name AND l.set_at > microsecond + 1000000
            ORDER BY l.set_at LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED;
            EXIT WHEN NOT FOUND;
        END IF;
        list_count := list_count + 1;
        released_ids := released_ids || _skein_serve_list(list, microsecond);
    END LOOP;
    IF released_ids <> '{}' THEN
        PERFORM _skein_assign_slots(array_agg(j.queue), array_agg(j.limit_key), array_agg(j.id),
            instant => clock)
        FROM skein_jobs j WHERE j.id = ANY (released_ids) AND (j.limit_key IS NOT NULL) IS TRUE
        HAVING count(*) > 0;
        PERFORM _skein_wake('queue ' || queue_name);
    END IF;
    RETURN list.name IS NOT NULL;
END $$;

-- The microsecond at which a claim should serve the lists of a queue, or NULL. A list that is due
-- already was locked, so the claim tries again in a moment.
CREATE OR REPLACE FUNCTION _skein_next_release(queue_name TEXT, clock DOUBLE PRECISION)
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT greatest(l.release_at, _skein_exact_now(clock) + 1000) FROM skein_waiting_lists l
        WHERE l.queue COLLATE "C" = queue_name AND _skein_commits_at_once()
        ORDER BY l.release_at LIMIT 1);
END $$;

-- Gives a rate to a slice of the lists of a limit that are slower, and makes them due. Returns
-- whether there may be more.
CREATE OR REPLACE FUNCTION _skein_speed_up_lists(clock DOUBLE PRECISION, queue_name TEXT,
    name_of_limit TEXT, new_spacing BIGINT, new_batch BIGINT, new_slack BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    microsecond CONSTANT BIGINT := _skein_exact_now(clock);
    changed_count BIGINT;
BEGIN
    UPDATE skein_waiting_lists
    SET spacing = new_spacing, batch = new_batch, slack = new_slack, release_at = microsecond,
        set_at = microsecond
    WHERE ctid = ANY (ARRAY(
        SELECT l.ctid FROM skein_waiting_lists l
        WHERE l.limit_name = name_of_limit AND l.queue COLLATE "C" = queue_name
            AND l.spacing / l.batch > new_spacing / new_batch
        ORDER BY l.spacing / l.batch LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED));
    GET DIAGNOSTICS changed_count = ROW_COUNT;
    PERFORM _skein_wake('queue ' || queue_name) WHERE changed_count > 0;
    RETURN changed_count = _skein_slice_size();
END $$;
