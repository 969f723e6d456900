-- A job with a stored step has begun; backend/workflows.hpp says what follows from that.
--
-- `_skein_sort_time` puts such jobs first in their priority and key. One that its key has held
-- still takes its turn; see turns.sql. They also need no permit, so they overtake the jobs of any
-- priority that wait for one. admission.sql does that for the rate of a queue, and this file for
-- the rate of a key.

-- Called for locked jobs that have got a new step. The current claim becomes their first attempt.
CREATE OR REPLACE FUNCTION _skein_note_new_steps(ids BIGINT[]) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_jobs j SET has_begun = true, expires_at = NULL, lapses = 0,
        uncounted = j.attempts - 1,
        max_attempts = _skein_add(j.max_attempts, j.attempts - 1 - j.uncounted)
    WHERE j.id = ANY (ids) AND (NOT j.has_begun OR j.uncounted < j.attempts - 1);
    IF FOUND THEN
        UPDATE skein_bounded_jobs b SET rank = NULL
        WHERE b.id = ANY (ids) AND (b.rank IS NOT NULL) IS TRUE;
    END IF;
END $$;

-- The jobs that should have the slots of a key with a rate, in claim order: those with a worker,
-- one slice of those that have begun, and as many others as there are permits. As in
-- `_skein_paced_slots`, only `has_new_settings` takes permits away from pending jobs. A job below
-- the key's low watermark could not be counted, and has a request that is still to be served.
CREATE OR REPLACE FUNCTION _skein_choose_by_permits(stored skein_job_limits, permits BIGINT,
    has_new_settings BOOLEAN)
RETURNS BIGINT[] LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(
        WITH begun AS (
            SELECT id, worker, job_position FROM _skein_begun_jobs_of_key(stored.queue, stored.key,
                least(stored.slot_count, _skein_slice_size()))
            WHERE plain_position >= stored.first
        ), front AS (
            SELECT job.*, s.state FROM (VALUES (_skein_processing(), NULL),
                    (_skein_pending(), NULL), (_skein_held(),
                        least(stored.slot_count, _skein_add(permits, (SELECT count(*) FROM begun))))
                ) AS s (state, max_jobs),
                _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, s.max_jobs) job
        ), others AS (
            SELECT * FROM front
            WHERE state <> _skein_processing() AND id NOT IN (SELECT id FROM begun)
        )
        SELECT id FROM (
            SELECT * FROM begun
            UNION SELECT id, worker, job_position FROM front WHERE worker IS NOT NULL
            UNION (SELECT id, worker, job_position FROM others ORDER BY worker IS NULL, job_position
                LIMIT greatest(permits, (SELECT count(*) FROM others
                    WHERE state = _skein_pending() AND NOT has_new_settings)))) AS chosen
        ORDER BY worker IS NULL, job_position LIMIT stored.slot_count);
END $$;

-- Assigns the slots of a locked key that has a rate, and due jobs that have begun. They do not
-- simply go to its first jobs then. Returns the key's `wakes_at`. Times are in microseconds.
CREATE OR REPLACE FUNCTION _skein_grant_by_permits(stored skein_job_limits, rate skein_key_settings,
    request skein_slot_requests, now BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    bucket RECORD;
    chosen_ids BIGINT[];
    holder_ids BIGINT[];
    next_ids BIGINT[];
    granted_ids BIGINT[];
BEGIN
    SELECT * INTO bucket FROM _skein_bucket(rate.arrival, rate.spacing, rate.burst, now);
    chosen_ids := _skein_choose_by_permits(stored, bucket.permits, request.has_new_settings);
    PERFORM _skein_end_reservation(stored.queue, stored.key), _skein_take_slots_back(ARRAY(
        SELECT id
        FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_pending(), NULL)
        EXCEPT SELECT unnest(chosen_ids)));
    holder_ids := ARRAY(
        SELECT job.id FROM (VALUES (_skein_pending()), (_skein_processing())) AS s (state),
            _skein_jobs_of_key(stored.queue, stored.key, stored.first, s.state, NULL) AS job);
    next_ids := ARRAY(SELECT id FROM unnest(chosen_ids) AS id WHERE id <> ALL (holder_ids)
        LIMIT greatest(stored.slot_count - cardinality(holder_ids), 0));
    granted_ids := _skein_release_in_turn(next_ids, request.arrivals, _skein_to_seconds(now));
    PERFORM _skein_wake('queue ' || stored.queue) WHERE granted_ids <> '{}';
    RETURN CASE
        WHEN cardinality(holder_ids || granted_ids) >= stored.slot_count OR NOT EXISTS (
            SELECT FROM _skein_jobs_of_key(stored.queue, stored.key, stored.first, _skein_held(),
                1)) THEN NULL
        -- The next claim goes on after a locked job, or with the next slice.
        WHEN cardinality(granted_ids) < cardinality(next_ids) OR _skein_slice_size() = (
            SELECT count(*)
            FROM _skein_begun_jobs_of_key(stored.queue, stored.key, _skein_slice_size()))
            THEN least(stored.wakes_at, now)
        WHEN bucket.permits < rate.burst THEN bucket.next_permit_at END;
END $$;
