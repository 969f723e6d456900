-- Leases jobs to workers.

-- Whether the next claim of a pending job is that of a crash suspect; see core/attempts.hpp. A
-- pending job that has a worker has a lapse that is not counted yet.
CREATE OR REPLACE FUNCTION _skein_is_suspect(attempts BIGINT, max_attempts BIGINT, lapses BIGINT,
    worker TEXT)
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT (lapses > 0 OR worker IS NOT NULL) AND attempts + 1 >= max_attempts
$$;

-- The microsecond at which a claim that skips suspects looks again, or NULL if it has left no job.
-- The pause is `suspect_gate::poll_interval`.
CREATE OR REPLACE FUNCTION _skein_retry_for_suspects(queue_name TEXT, now BIGINT) RETURNS BIGINT
LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT now + 1000000 FROM _skein_ranges_to_scan('queue ' || queue_name) AS watermark,
        _skein_first_jobs(queue_name, watermark.ranges, 1) LIMIT 1);
END $$;

-- Assigns the slots of concurrency keys where others have left that to claims.
CREATE OR REPLACE FUNCTION _skein_prepare_slots(queue_name TEXT, clock DOUBLE PRECISION = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM skein_slot_requests r WHERE r.queue = queue_name AND r.is_for_claims)
    THEN
        PERFORM _skein_take_slot_requests(queue_name, clock);
    END IF;
    IF EXISTS (SELECT FROM _skein_lapsed_jobs(queue_name) AS j WHERE num_nonnulls(j.limit_key) = 1)
    THEN
        PERFORM _skein_hold_overtaken(queue_name, clock);
    END IF;
END $$;

-- Whether `_skein_prepare_slots` has left requests that the next claim can serve. A claim that has
-- put requests back cannot tell that it has made progress, and so reports none.
CREATE OR REPLACE FUNCTION _skein_has_more_slot_requests(queue_name TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_slot_requests r
            WHERE r.queue = queue_name AND r.is_for_claims FOR UPDATE SKIP LOCKED)
        AND NOT EXISTS (SELECT FROM skein_slot_requests r
            WHERE r.queue = queue_name AND r.is_for_claims
            AND (r.transaction_id = txid_current_if_assigned()) IS TRUE);
END $$;

-- For a queue with more expired jobs than one sweep removes, in which a scan could take any time.
-- Locks jobs among the first ones and those behind the job that has expired last. Returns a range
-- for each, which begins with that job.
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
        WHERE job.expires_at IS NULL OR job.expires_at > now
        ORDER BY job.job_position
    LOOP
        SELECT _skein_ready_position(j) INTO job_position FROM skein_jobs j
        WHERE j.id = candidate.id
            AND (j.state = _skein_pending()
                AND (j.expires_at IS NULL OR j.expires_at > now)) IS TRUE
        FOR UPDATE SKIP LOCKED;
        CONTINUE WHEN NOT FOUND;
        locked := locked + skein_ranges(skein_range(job_position, job_position, '[]'));
        max_jobs := max_jobs - 1;
        EXIT WHEN max_jobs = 0;
    END LOOP;
    RETURN locked;
END $$;

-- Does one slice of what the ends of jobs and signals have left to claims. `retry_at` is the
-- microsecond at which to come back for jobs that were locked.
CREATE OR REPLACE FUNCTION _skein_serve_waits(queue_name TEXT, clock DOUBLE PRECISION,
    OUT dead_ids BIGINT[], OUT is_unfinished BOOLEAN, OUT retry_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    signals RECORD;
    reviews RECORD;
BEGIN
    signals := _skein_deliver_signals(queue_name, clock);
    reviews := _skein_serve_reviews(queue_name, clock);
    dead_ids := reviews.dead_ids;
    is_unfinished := signals.has_more OR reviews.has_more;
    IF is_unfinished THEN
        PERFORM _skein_wake('queue ' || queue_name); -- this claim may find a job, and not come back
    ELSIF signals.has_locked_jobs OR reviews.has_locked_jobs THEN
        retry_at := _skein_exact_now(clock) + 250000;
    END IF;
END $$;

-- Leases up to one job for each element of `workers`, from `queues` in order of preference. A lease
-- lasts for the worker's element of `lease_lengths`, or else for the queue's of `visibilities`.
-- It skips crash suspects if `max_suspects` is 0, and ends with the first one if that is 1.
-- `max_bytes` and `spare_attempts` are the `core::prefetch_limits`, or NULL.
--
-- It returns three kinds of rows:
-- * A leased job. `number` is its index in `workers`, and `queue_index` its index in `queues`.
-- * A job that the sweep or a review has made a dead letter. `number` is 0, `payload` holds its
--   error, and `attempts` the attempt whose lease had lapsed, or 0.
-- * A last row with the `number` 0, if there were too few jobs. Its `pause` is the seconds until
--   time alone may make a job claimable, or `_skein_unfinished_pause()` if a sweep, a review or the
--   assignment of slots has more to do.
CREATE OR REPLACE FUNCTION _skein_claim_jobs(clock DOUBLE PRECISION, queues TEXT[],
    visibilities BIGINT[], workers TEXT[], lease_lengths BIGINT[], max_suspects BIGINT = NULL,
    max_bytes BIGINT = NULL, spare_attempts BIGINT = NULL)
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION, queue_index BIGINT, id BIGINT, payload TEXT,
    attempts BIGINT, max_attempts BIGINT, leased_until BIGINT, run_at BIGINT, claimed_at BIGINT,
    headers TEXT, checkpoint TEXT, had_lapsed BOOLEAN, uncounted BIGINT, lapses BIGINT,
    has_begun BOOLEAN)
LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    exact_now CONSTANT BIGINT := _skein_exact_now(clock);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    max_jobs BIGINT := cardinality(workers);
    are_alike CONSTANT BOOLEAN := workers[1] = ALL (workers)
        AND cardinality(lease_lengths) IN (0, max_jobs) AND lease_lengths[1] = ALL (lease_lengths);
    skips_suspects CONSTANT BOOLEAN := (max_suspects = 0) IS TRUE;
    queue_name TEXT;
    needs_sweep BOOLEAN;
    sweep RECORD;
    dead_ids BIGINT[];
    has_more_dead BOOLEAN;
    has_lists BOOLEAN := false;
    is_unfinished BOOLEAN := false;
    is_paused BOOLEAN;
    serves_lists BOOLEAN;
    has_settings BOOLEAN;
    has_requests BOOLEAN;
    served RECORD;
    preparation RECORD;
    admission RECORD;
    retry_at BIGINT; -- the microsecond at which a job that was refused may be taken
    watermark RECORD;
    scan RECORD;
    job_priority BIGINT; -- these three are the position of a job
    job_second BIGINT;
    job_number BIGINT;
    first_priority BIGINT;
    last_priority BIGINT;
    last_second BIGINT;
    last_number BIGINT;
    chosen_rows TID[]; -- indexed by `number`; the rows are locked, so they do not move
    job_row TID;
    count_before BIGINT;
BEGIN
    claimed_at := now;
    number := 0;
    queue_index := 0;
    FOREACH queue_name IN ARRAY queues LOOP
        EXIT WHEN number = max_jobs;
        queue_index := queue_index + 1;

        -- Apply what time has changed, such as lapsed leases. `_skein_is_ready_for_claims` must
        -- know of everything that precedes the search.
        needs_sweep :=
            NOT EXISTS (SELECT FROM skein_sweeps s WHERE s.queue = queue_name AND s.swept_at = now);
        has_more_dead := false;
        dead_ids := '{}';
        IF needs_sweep AND _skein_restart_delays(queue_name, clock) THEN
            is_unfinished := true; -- a sweep would take the remaining jobs for due
        ELSIF needs_sweep THEN
            sweep := _skein_sweep_slice(queue_name, now);
            has_more_dead := cardinality(sweep.dead_ids) >= _skein_slice_size();
            is_unfinished := is_unfinished OR sweep.is_unfinished;
            dead_ids := sweep.dead_ids;
        END IF;
        is_unfinished := _skein_promote_between_sweeps(queue_name, exact_now) OR is_unfinished;
        SELECT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name),
            EXISTS (SELECT FROM skein_waiting_lists l WHERE l.queue = queue_name), is_needed,
            EXISTS (SELECT FROM skein_review_requests r WHERE r.queue = queue_name)
                OR (SELECT d.name FROM skein_signal_deliveries d
                    ORDER BY d.name LIMIT 1) IS NOT NULL
        INTO is_paused, serves_lists, has_settings, has_requests
        FROM _skein_needs_admission(queue_name) AS is_needed;
        IF has_requests THEN
            served := _skein_serve_waits(queue_name, clock);
            dead_ids := dead_ids || served.dead_ids;
            is_unfinished := is_unfinished OR served.is_unfinished;
            retry_at := least(retry_at, served.retry_at);
        END IF;
        IF dead_ids <> '{}' THEN
            RETURN QUERY
            SELECT 0::BIGINT, NULL::DOUBLE PRECISION, queue_index, j.id, j.last_error,
                CASE WHEN j.worker IS NULL THEN 0 ELSE j.attempts - j.uncounted END, NULL::BIGINT,
                NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL, NULL, NULL::BOOLEAN,
                j.uncounted, j.lapses, j.has_begun
            FROM skein_jobs j WHERE j.id = ANY (dead_ids) ORDER BY j.id;
            PERFORM _skein_drop_dead_letters(ARRAY[queue_name], cardinality(dead_ids));
        END IF;
        CONTINUE WHEN is_paused;
        IF serves_lists THEN
            is_unfinished := _skein_serve_lists(queue_name, clock) OR is_unfinished;
            has_lists := true;
        END IF;
        PERFORM _skein_prepare_slots(queue_name, clock);
        IF has_settings THEN
            preparation := _skein_prepare_admission(queue_name, clock);
            is_unfinished := is_unfinished OR preparation.is_unfinished;
        END IF;

        -- Lock and return the first pending jobs, range by range. The index yields them in order,
        -- whereas the rows that an UPDATE returns would need a sort.
        chosen_rows := '{}';
        count_before := number;
        first_priority := NULL;
        watermark := _skein_read_watermark('queue ' || queue_name);
        IF has_more_dead THEN
            watermark.ranges :=
                _skein_lock_among_expired(queue_name, watermark.ranges, now, max_jobs - number);
        END IF;
        IF has_settings THEN
            admission := _skein_admit_jobs(queue_name, watermark.ranges, clock, exact_now,
                max_jobs - number, skips_suspects, has_more_dead, preparation.checks_keys);
            watermark.ranges := admission.ranges;
            retry_at := least(retry_at, admission.retry_at);
        END IF;
        FOR scan IN SELECT * FROM _skein_job_scans(watermark.ranges) LOOP
            FOR job_row, job_priority, job_second, job_number,
                id, payload, attempts, max_attempts, run_at, headers,
                checkpoint, had_lapsed, uncounted, lapses, has_begun
            IN SELECT j.ctid, j.priority, _skein_ready_time(j), coalesce(j.release_number, j.id),
                    j.id, j.payload, j.attempts + 1, j.max_attempts, j.run_at,
                    j.headers, j.checkpoint, j.worker IS NOT NULL, j.uncounted,
                    j.lapses + (j.worker IS NOT NULL)::int, j.has_begun
                FROM skein_jobs j
                WHERE j.queue = queue_name AND j.state = _skein_pending()
                    AND j.priority BETWEEN scan.low AND scan.high
                    AND (_skein_ready_time(j), coalesce(j.release_number, j.id))
                        >= (scan.run_at, scan.id)
                    AND (j.expires_at IS NULL OR j.expires_at > now)
                    AND NOT (skips_suspects
                        AND _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
                ORDER BY 2 DESC, 3, 4
                LIMIT CASE WHEN has_more_dead OR has_settings THEN 1
                    ELSE max_jobs - _skein_claim_jobs.number END
                FOR UPDATE SKIP LOCKED
            LOOP
                IF max_bytes IS NOT NULL THEN
                    max_bytes := max_bytes - octet_length(payload);
                    IF max_bytes < 0 OR attempts > max_attempts - spare_attempts OR had_lapsed THEN
                        max_jobs := number;
                        -- Others have skipped its locked row.
                        PERFORM _skein_wake('queue ' || queue_name);
                        EXIT;
                    END IF;
                END IF;
                number := number + 1;
                leased_until :=
                    _skein_add(now, coalesce(lease_lengths[number], visibilities[queue_index]));
                chosen_rows[number] := job_row;
                first_priority := coalesce(first_priority, job_priority);
                last_priority := job_priority;
                last_second := job_second;
                last_number := job_number;
                RETURN NEXT;
                IF lapses > 0 AND attempts >= max_attempts AND max_suspects = 1 THEN
                    max_jobs := number;
                    -- Others have skipped its locked rows.
                    PERFORM _skein_wake('queue ' || queue_name);
                    EXIT;
                END IF;
            END LOOP;
            EXIT WHEN number = max_jobs;
        END LOOP;
        IF number < max_jobs AND NOT is_unfinished THEN
            is_unfinished := _skein_has_more_slot_requests(queue_name);
        END IF;
        IF skips_suspects AND number < max_jobs THEN
            retry_at := least(retry_at, _skein_retry_for_suspects(queue_name, exact_now));
        END IF;
        IF chosen_rows = '{}' THEN
            -- Claims look for locked jobs once a second, and more often only after finding some.
            PERFORM _skein_record_passed_jobs(queue_name, watermark.ranges, NULL, now,
                skips_suspects)
            WHERE number < max_jobs AND (needs_sweep OR EXISTS (SELECT FROM skein_passed_jobs p
                WHERE p.passed_at > now - _skein_poll_interval()));
            CONTINUE;
        END IF;

        -- Write the leases. The usual call needs no join, which costs a system call for each row.
        IF are_alike THEN
            UPDATE skein_jobs j SET state = _skein_processing(), worker = workers[1],
                lapses = j.lapses + (j.worker IS NOT NULL)::int,
                released_at = NULL, release_number = NULL,
                claimed_at = now, attempts = j.attempts + 1,
                leased_until = _skein_claim_jobs.leased_until
            WHERE j.ctid = ANY (chosen_rows);
        ELSE
            UPDATE skein_jobs j SET state = _skein_processing(), worker = workers[c.number],
                lapses = j.lapses + (j.worker IS NOT NULL)::int,
                released_at = NULL, release_number = NULL,
                claimed_at = now, attempts = j.attempts + 1, leased_until =
                    _skein_add(now, coalesce(lease_lengths[c.number], visibilities[queue_index]))
            FROM (SELECT unnest(chosen_rows) AS tid,
                generate_subscripts(chosen_rows, 1) AS number) AS c
            WHERE j.ctid = c.tid;
        END IF;
        IF has_settings THEN
            PERFORM _skein_take_permits(queue_name, admission.ids, admission.paced_keys, clock);
            retry_at := least(retry_at, _skein_next_key_wake(queue_name, exact_now));
        END IF;
        IF needs_sweep THEN
            PERFORM _skein_record_passed_jobs(queue_name, watermark.ranges,
                _skein_job_position(last_priority, last_second, last_number), now, skips_suspects);
        END IF;
        IF watermark.needs_merge
            OR _skein_is_time_to_raise(last_number, number - count_before,
                _skein_jobs_per_watermark_step())
        THEN
            PERFORM _skein_raise_job_watermark(queue_name, now, first_priority, last_priority,
                last_number);
        END IF;
    END LOOP;

    -- A prefetch may have stopped before its first job. The client would then take the last dead
    -- letter for this row.
    IF number < max_jobs OR number = 0 THEN
        RETURN QUERY
        SELECT 0::BIGINT,
            CASE WHEN is_unfinished THEN _skein_unfinished_pause()
                ELSE least(_skein_pause_of_claim(queues, clock, exact_now),
                    (retry_at - _skein_exact_now(clock)) / 1e6::float8,
                    CASE WHEN has_lists THEN _skein_pause_until_release(queues, clock) END) END,
            NULL::BIGINT, NULL::BIGINT,
            NULL, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL::BIGINT, NULL, NULL,
            NULL::BOOLEAN, NULL::BIGINT, NULL::BIGINT, NULL::BOOLEAN;
    END IF;
END $$;
