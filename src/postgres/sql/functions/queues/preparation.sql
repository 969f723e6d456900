-- The chores of a claim: what it does before it searches a queue. No background process runs, and
-- users' transactions leave to claims whatever would make them lock rows that others share.

-- Which chores a queue has. Each is one index lookup; OFFSET keeps a plan from reading a whole
-- table once, instead of looking up each queue. If a queue has no settings, `plain_until` says when
-- time brings its next chore. That and `exact_now` are in microseconds.
CREATE OR REPLACE FUNCTION _skein_chores(queue_name TEXT, now BIGINT, exact_now BIGINT)
RETURNS TABLE (are_any BOOLEAN, plain_until BIGINT, needs_sweep BOOLEAN, has_due_jobs BOOLEAN,
    has_waits BOOLEAN, is_paused BOOLEAN, has_lists BOOLEAN, has_slot_requests BOOLEAN,
    has_lapsed_slots BOOLEAN, has_limits BOOLEAN)
LANGUAGE sql STABLE AS $$
    SELECT needs_sweep OR has_due_jobs OR has_waits OR is_paused OR has_lists OR has_slot_requests
        OR has_lapsed_slots OR has_limits, *
    FROM (SELECT
        CASE WHEN settings.queue IS NULL
            AND NOT EXISTS (SELECT FROM skein_capacities c WHERE c.queue = queue_name OFFSET 0)
            THEN least(first_due.at, (now + 1) * 1000000) END AS plain_until,
        sweep.swept_at IS DISTINCT FROM now AS needs_sweep,
        (first_due.at <= exact_now) IS TRUE AS has_due_jobs,
        EXISTS (SELECT FROM skein_review_requests r
            WHERE r.queue = queue_name AND r.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0)
            OR EXISTS (SELECT FROM skein_signal_deliveries d
                WHERE d.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0)
            AS has_waits,
        EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name OFFSET 0) AS is_paused,
        EXISTS (SELECT FROM skein_waiting_lists l WHERE l.queue = queue_name OFFSET 0) AS has_lists,
        EXISTS (SELECT FROM skein_slot_requests r
            WHERE r.queue = queue_name AND r.is_for_claims
                AND r.transaction_id >= coalesce(sweep.horizon, 0) OFFSET 0) AS has_slot_requests,
        EXISTS (SELECT FROM _skein_lapsed_jobs(queue_name) AS j
            WHERE num_nonnulls(j.limit_key) = 1 OFFSET 0) AS has_lapsed_slots,
        num_nonnulls(settings.concurrency, settings.permits, settings.next_key) > 0 AS has_limits
        FROM (SELECT (SELECT j.due_at FROM skein_jobs j
                WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
                    AND j.due_at > exact_now - 1000000 AND j.due_at < exact_now + 1000000
                ORDER BY j.due_at LIMIT 1) OFFSET 0) AS first_due (at)
            LEFT JOIN _skein_find_sweep(queue_name) AS sweep ON true
            LEFT JOIN _skein_find_settings(queue_name) AS settings ON true
        OFFSET 0) AS chores
$$;

-- Holds the pending jobs that exceed a new limit whose request has not been served: the key may be
-- kept, or this claim may serve it only in its commit. An ack may still count on these jobs, since
-- the key is not locked, so they get a request of their own.
CREATE OR REPLACE FUNCTION _skein_hold_surplus(queue_name TEXT, key_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    first CONSTANT BIGINT[] :=
        (SELECT l.first FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name);
BEGIN
    IF _skein_take_slots_back(ARRAY(
        SELECT job.id
        FROM _skein_jobs_of_key(queue_name, key_name, first, _skein_pending(), NULL) AS job
        ORDER BY job.worker IS NULL, job.job_position
        OFFSET greatest(_skein_key_places(queue_name, key_name), 0))) > 0
    THEN
        INSERT INTO skein_slot_requests (queue, key, is_for_claims)
        VALUES (queue_name, key_name, true);
    END IF;
END $$;

-- Assigns the slots of concurrency keys where others have left that to claims. A claim that has put
-- requests back cannot tell that it has made progress, and so does not go on at once.
CREATE OR REPLACE FUNCTION _skein_prepare_slots(INOUT search skein_search, clock DOUBLE PRECISION)
LANGUAGE plpgsql AS $$
DECLARE
    horizon CONSTANT BIGINT := _skein_request_horizon(search.queue);
BEGIN
    IF NOT EXISTS (SELECT FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon)
    THEN
        RETURN;
    END IF;
    PERFORM _skein_hold_surplus(search.queue, request.key) FROM (
        SELECT r.key, r.has_new_settings FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon
        LIMIT _skein_sweep_size()) AS request
    WHERE request.has_new_settings GROUP BY request.key;
    PERFORM _skein_take_slot_requests(search.queue, clock);
    IF EXISTS (SELECT FROM skein_slot_requests r
        WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon)
    THEN
        search.retry_at := least(search.retry_at, _skein_exact_now(clock) + _skein_locked_pause());
        search.is_unfinished := search.is_unfinished OR EXISTS (SELECT FROM skein_slot_requests r
                WHERE r.queue = search.queue AND r.is_for_claims AND r.transaction_id >= horizon
                    AND _skein_may_lock_key(r.queue, r.key)
                FOR UPDATE SKIP LOCKED)
            AND NOT EXISTS (SELECT FROM skein_slot_requests r
                WHERE r.queue = search.queue AND r.is_for_claims
                    AND r.transaction_id = txid_current_if_assigned());
    END IF;
END $$;

-- For a queue with more expired jobs than one sweep removes, in which a scan could take any time.
-- Locks jobs among the first ones and those behind the job that has expired last. Returns their
-- positions.
CREATE OR REPLACE FUNCTION _skein_lock_among_expired(queue_name TEXT, ranges skein_ranges,
    now BIGINT, max_jobs BIGINT)
RETURNS skein_ranges LANGUAGE plpgsql AS $$
DECLARE
    last_expired CONSTANT BIGINT[] := (
        SELECT _skein_ready_position(j) FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state < _skein_finished() AND j.expires_at <= now
        ORDER BY j.expires_at DESC LIMIT 1);
    candidate RECORD;
    job_position BIGINT[];
    locked skein_ranges := '{}';
BEGIN
    FOR candidate IN SELECT DISTINCT job.job_position, job.id
        FROM (VALUES (ranges), (ranges * skein_ranges(skein_range(last_expired, NULL))))
            AS part (ranges),
            _skein_first_jobs(queue_name, part.ranges, 2 * _skein_sweep_size()) AS job
        WHERE NOT _skein_has_expired(job.expires_at, now)
        ORDER BY job.job_position
    LOOP
        SELECT _skein_ready_position(j) INTO job_position FROM skein_jobs j
        WHERE j.id = candidate.id
            AND (j.state = _skein_pending()
                AND NOT _skein_has_expired(j.expires_at, now)) IS TRUE
        FOR UPDATE SKIP LOCKED;
        CONTINUE WHEN NOT FOUND;
        locked := locked + skein_ranges(skein_range(job_position, job_position, '[]'));
        max_jobs := max_jobs - 1;
        EXIT WHEN max_jobs = 0;
    END LOOP;
    RETURN locked;
END $$;

-- Does one slice of what the ends of jobs and signals have left to claims. Signals also reach the
-- jobs of other queues, unless a long transaction might keep those locked, or one of them might
-- take the key slot of a job that this call has chosen.
CREATE OR REPLACE FUNCTION _skein_serve_waits(INOUT search skein_search, clock DOUBLE PRECISION)
LANGUAGE plpgsql AS $$
DECLARE
    signals CONSTANT RECORD := _skein_deliver_signals(search.queue, clock,
        _skein_commits_at_once() AND NOT search.follows_chosen_jobs);
    reviews CONSTANT RECORD := _skein_serve_reviews(search.queue, clock);
BEGIN
    search.dead_ids := search.dead_ids || reviews.dead_ids;
    IF signals.has_more OR reviews.has_more THEN
        search.is_unfinished := true;
        -- This claim may find a job, and not come back.
        PERFORM _skein_wake('queue ' || search.queue);
    ELSIF signals.has_locked_jobs OR reviews.has_locked_jobs THEN
        search.retry_at := _skein_exact_now(clock) + _skein_locked_pause();
    END IF;
END $$;

-- Does one slice of each chore, and restricts the search to the jobs that the claim may take.
-- `began_at` is the microsecond in which the claim began.
CREATE OR REPLACE FUNCTION _skein_prepare_search(INOUT search skein_search, clock DOUBLE PRECISION,
    began_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_to_seconds(began_at);
    chores RECORD;
    has_more_dead BOOLEAN;
BEGIN
    SELECT * INTO chores FROM _skein_chores(search.queue, now, began_at);
    IF chores.needs_sweep THEN
        search.has_swept := true;
        SELECT * INTO search.dead_ids, search.is_unfinished
        FROM _skein_sweep_slice(search.queue, now);
        SELECT * INTO chores FROM _skein_chores(search.queue, now, began_at); -- it can cause more
    END IF;
    has_more_dead := cardinality(search.dead_ids) >= _skein_slice_size();
    IF chores.has_due_jobs AND _skein_promote_between_sweeps(search.queue, began_at) THEN
        search.is_unfinished := true;
    END IF;
    IF chores.has_waits THEN
        search := _skein_serve_waits(search, clock);
    END IF;
    IF chores.is_paused THEN
        search.is_paused := true;
        search.ranges := '{}';
        RETURN;
    END IF;

    IF chores.has_lists THEN
        search.is_unfinished := _skein_serve_lists(search.queue, clock) OR search.is_unfinished;
        search.retry_at := least(search.retry_at, _skein_next_release(search.queue, clock));
    END IF;
    -- The chores above may have made requests, too.
    IF chores.has_slot_requests OR chores.has_due_jobs OR chores.has_waits THEN
        search := _skein_prepare_slots(search, clock);
    END IF;
    IF chores.has_lapsed_slots THEN
        PERFORM _skein_hold_overtaken(search.queue, clock);
    END IF;

    search.ranges := (_skein_read_watermark('queue ' || search.queue)).ranges;
    IF has_more_dead THEN
        search.ranges :=
            _skein_lock_among_expired(search.queue, search.ranges, now, search.max_jobs);
    END IF;
    IF chores.has_limits THEN
        search := _skein_admit_jobs(search, clock, now);
    END IF;
END $$;

-- Describes the dead letters that chores have made, for the client's log and observer, and then
-- drops those for which their queues have no room. `lapsed_attempt` is 0 for a job that had no
-- worker. An observer needs the payloads for their kinds, but the size of a JSON value is limited.
CREATE OR REPLACE FUNCTION _skein_report_dead_letters(queues TEXT[], ids BIGINT[],
    is_observed BOOLEAN, OUT letters JSON)
LANGUAGE plpgsql AS $$
DECLARE
    max_payload_bytes CONSTANT BIGINT := 100000000;
BEGIN
    SELECT json_agg(letter) INTO letters FROM (
        SELECT j.id, j.queue, j.last_error AS error,
            CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts - j.uncounted END AS lapsed_attempt,
            CASE WHEN is_observed
                    AND sum(octet_length(j.payload)) OVER (ORDER BY j.id) <= max_payload_bytes
                THEN j.payload ELSE '' END AS payload
        FROM skein_jobs j WHERE j.id = ANY (ids) ORDER BY j.id) AS letter;
    PERFORM _skein_drop_dead_letters(queues, cardinality(ids));
END $$;
