-- Serves the claims of several queues in one call, and so in one commit.
--
-- Starting a statement costs more than the lookups in it. Most claims need nothing but their first
-- pending jobs, so two statements serve all of those together. The others go to
-- `_skein_claim_jobs`.

-- Whether `_skein_claim_jobs` would find nothing to do before its search. `exact_now` is in
-- microseconds. OFFSET keeps a plan from reading a whole table once, instead of looking up each
-- queue.
CREATE OR REPLACE FUNCTION _skein_is_ready_for_claims(queue_name TEXT, now BIGINT, exact_now BIGINT)
RETURNS SETOF BOOLEAN LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT FROM skein_sweeps s
        WHERE s.queue = queue_name AND s.swept_at = now OFFSET 0)
        AND NOT EXISTS (SELECT FROM skein_jobs j
            WHERE j.queue = queue_name AND (j.state = _skein_scheduled()) IS TRUE
                AND j.due_at > exact_now - 1000000 AND j.due_at <= exact_now OFFSET 0)
        AND NOT EXISTS (SELECT FROM _skein_lapsed_jobs(queue_name) AS j
            WHERE num_nonnulls(j.limit_key) = 1 OFFSET 0)
        AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = queue_name OFFSET 0)
        AND NOT EXISTS (SELECT FROM skein_waiting_lists l WHERE l.queue = queue_name OFFSET 0)
        AND NOT EXISTS (SELECT FROM skein_review_requests r WHERE r.queue = queue_name OFFSET 0)
        AND NOT EXISTS (SELECT FROM skein_slot_requests r
            WHERE r.queue = queue_name AND r.is_for_claims OFFSET 0)
        AND (SELECT d.name FROM skein_signal_deliveries d ORDER BY d.name LIMIT 1) IS NULL
        AND NOT (SELECT * FROM _skein_needs_admission(queue_name))
$$;

-- Locks the first pending jobs of each queue that is ready, and returns a row for every queue.
-- `ranges` is NULL if the queue is not ready. `tids` is in claim order, and NULL without any job.
-- `are_ordinary` says that none of the jobs could end a claim early.
CREATE OR REPLACE FUNCTION _skein_lock_first_jobs(queues TEXT[], counts BIGINT[],
    all_max_suspects BIGINT[], max_bytes BIGINT, spare_attempts BIGINT, now BIGINT,
    exact_now BIGINT)
RETURNS TABLE (queue TEXT, place BIGINT, skips_suspects BOOLEAN, ranges skein_ranges,
    needs_merge BOOLEAN, tids TID[], are_ordinary BOOLEAN, high BIGINT, low BIGINT,
    last_number BIGINT)
LANGUAGE plpgsql SET enable_memoize = off AS $$
BEGIN
    RETURN QUERY
    SELECT r.*, watermark.*, locked.*
    FROM (SELECT queues[n] AS queue, n::bigint AS place,
        (all_max_suspects[n] = 0) IS TRUE AS skips_suspects
        FROM generate_subscripts(queues, 1) AS n OFFSET 0) AS r
    LEFT JOIN LATERAL (SELECT * FROM _skein_ranges_to_scan('queue ' || r.queue)
        WHERE (SELECT * FROM _skein_is_ready_for_claims(r.queue, now, exact_now))
        OFFSET 0) AS watermark ON true
    CROSS JOIN LATERAL (
        SELECT array_agg(first.tid),
            bool_and(first.is_ordinary)
                AND (max_bytes IS NULL OR sum(first.size) <= max_bytes),
            max(first.priority), min(first.priority), max(first.number)
        FROM (SELECT job.* FROM _skein_job_scans(watermark.ranges) AS scan CROSS JOIN LATERAL (
            SELECT j.ctid AS tid, j.priority, coalesce(j.release_number, j.id) AS number,
                octet_length(j.payload) AS size,
                j.worker IS NULL
                    AND j.attempts < j.max_attempts - coalesce(spare_attempts, least(j.lapses, 1))
                    AS is_ordinary
            FROM skein_jobs j
            WHERE j.queue = r.queue AND j.state = _skein_pending()
                AND j.priority BETWEEN scan.low AND scan.high
                AND (_skein_ready_time(j), coalesce(j.release_number, j.id))
                    >= (scan.run_at, scan.id)
                AND (j.expires_at IS NULL OR j.expires_at > now)
                AND NOT (r.skips_suspects
                    AND _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
            ORDER BY j.priority DESC, _skein_ready_time(j), coalesce(j.release_number, j.id)
            LIMIT counts[r.place] FOR UPDATE SKIP LOCKED) AS job
        LIMIT counts[r.place]) AS first) AS locked;
END $$;

-- Makes one claim from each of `queues`, which must differ, for up to its element of `counts`.
--
-- It returns the rows of `_skein_claim_jobs`, and `queue_index` says to which claim each belongs.
-- Those of one claim follow each other. A claim that gets some jobs may have no row with a pause.
--
-- A claim without any row needs a call of its own, because this one keeps its locks until all are
-- served. That concerns a queue whose claims take turns, and those that are left when sweeps have
-- taken too long. A single claim always gets rows.
CREATE OR REPLACE FUNCTION _skein_claim_from_each(clock DOUBLE PRECISION, queues TEXT[],
    counts BIGINT[], all_max_suspects BIGINT[], worker_name TEXT, lease_length BIGINT,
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
    lease_end CONSTANT BIGINT := _skein_add(now, lease_length);
    deadline CONSTANT TIMESTAMPTZ := clock_timestamp() + INTERVAL '50 ms';
    claim RECORD;
    chosen_rows TID[] := '{}';
    owners BIGINT[]; -- for each of them, the index of its claim
    offsets BIGINT[]; -- for each claim, how many of them belong to earlier ones
    raises BIGINT[][]; -- the arguments for the watermarks that are to be raised
    others BIGINT[];
    other BIGINT;
BEGIN
    FOR claim IN SELECT *
    FROM _skein_lock_first_jobs(queues, counts, all_max_suspects, max_bytes, spare_attempts, now,
        exact_now)
    LOOP
        IF claim.are_ordinary THEN
            offsets[claim.place] := cardinality(chosen_rows);
            chosen_rows := chosen_rows || claim.tids;
            owners := owners || array_fill(claim.place, ARRAY[cardinality(claim.tids)]);
            IF claim.needs_merge
                OR _skein_is_time_to_raise(claim.last_number, cardinality(claim.tids),
                    _skein_jobs_per_watermark_step())
            THEN
                raises := raises || ARRAY[[claim.place, claim.high, claim.low, claim.last_number]];
            END IF;
        ELSIF claim.ranges IS NULL OR claim.tids IS NOT NULL THEN
            others := others || claim.place;
        ELSE
            number := 0;
            queue_index := claim.place;
            pause := least(_skein_pause_of_claim(ARRAY[claim.queue], clock, exact_now), CASE
                WHEN claim.skips_suspects
                THEN (_skein_retry_for_suspects(claim.queue, exact_now)
                    - exact_now) / 1e6::float8 END);
            RETURN NEXT;
            PERFORM _skein_record_passed_jobs(claim.queue, claim.ranges, NULL, now,
                claim.skips_suspects)
            WHERE EXISTS (SELECT FROM skein_passed_jobs p
                WHERE p.passed_at > now - _skein_poll_interval());
        END IF;
    END LOOP;

    IF chosen_rows <> '{}' THEN
        RETURN QUERY
        WITH leased AS (
            UPDATE skein_jobs j SET state = _skein_processing(), worker = worker_name,
                released_at = NULL, release_number = NULL, claimed_at = now,
                attempts = j.attempts + 1, leased_until = lease_end
            FROM unnest(chosen_rows) WITH ORDINALITY AS c (tid, n) WHERE j.ctid = c.tid
            RETURNING c.n - offsets[owners[c.n]], NULL::float8, owners[c.n], j.id, j.payload,
                j.attempts, j.max_attempts, lease_end, j.run_at, now, j.headers, j.checkpoint,
                false, j.uncounted, j.lapses, j.has_begun)
        SELECT * FROM leased ORDER BY 3, 1;
    END IF;
    FOR n IN 1 .. coalesce(array_length(raises, 1), 0) LOOP
        PERFORM _skein_raise_job_watermark(queues[raises[n][1]], now, raises[n][2], raises[n][3],
            raises[n][4]);
    END LOOP;
    IF others IS NULL THEN
        RETURN;
    END IF;
    FOR other IN SELECT n FROM unnest(others) AS n
        WHERE cardinality(queues) = 1 OR NOT (SELECT * FROM _skein_needs_admission(queues[n]))
        ORDER BY queues[n] -- the order in which all calls lock concurrency keys
    LOOP
        RETURN QUERY
        SELECT c.number, c.pause, other, c.id, c.payload, c.attempts, c.max_attempts,
            c.leased_until, c.run_at, c.claimed_at, c.headers, c.checkpoint, c.had_lapsed,
            c.uncounted, c.lapses, c.has_begun
        FROM _skein_claim_jobs(clock, ARRAY[queues[other]], ARRAY[lease_length],
            array_fill(worker_name, ARRAY[counts[other]::int]), '{}', all_max_suspects[other],
            max_bytes, spare_attempts) AS c;
        EXIT WHEN clock_timestamp() > deadline;
    END LOOP;
END $$;
