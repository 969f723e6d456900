-- The full claim, which can lease any job of any queue. It has three phases:
--
--     prepare   does what time and other transactions have left to claims; see preparation.sql
--     choose    locks the first pending jobs that the stored settings admit; see admission.sql
--     lease     gives those jobs to their workers
--
-- For a queue that uses no feature, each phase is one statement. Starting a statement costs more
-- than the lookups in it, so all claims of a call share the first statement and the last one.
-- plain_claim.sql has a shorter way for the most common jobs.

-- Whether the next claim of a pending job is that of a crash suspect; see core/attempts.hpp. A
-- pending job that has a worker has a lapse that is not counted yet.
CREATE OR REPLACE FUNCTION _skein_is_suspect(attempts BIGINT, max_attempts BIGINT, lapses BIGINT,
    worker TEXT)
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT (lapses > 0 OR worker IS NOT NULL) AND attempts + 1 >= max_attempts
$$;

-- Locks the first pending jobs of a search, and records them in it.
CREATE OR REPLACE FUNCTION _skein_choose_jobs(INOUT search skein_search, now BIGINT,
    spare_attempts BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    job RECORD;
    ids BIGINT[];
BEGIN
    FOR job IN SELECT locked.* FROM _skein_job_scans(search.ranges) AS scan CROSS JOIN LATERAL (
        SELECT _skein_ready_position(j) AS position, j.priority, j.id, j.attempts, j.max_attempts,
            j.lapses, j.worker, octet_length(j.payload) AS size
        FROM skein_jobs j
        WHERE j.queue = search.queue AND j.state = _skein_pending()
            AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
            AND NOT _skein_has_expired(j.expires_at, now)
            AND (search.max_suspects IS DISTINCT FROM 0
                OR NOT _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker))
        ORDER BY 1 LIMIT search.max_jobs FOR UPDATE SKIP LOCKED) AS locked
        LIMIT search.max_jobs
    LOOP
        IF search.max_bytes IS NOT NULL THEN
            search.max_bytes := search.max_bytes - job.size;
            search.is_stopped := search.max_bytes < 0 OR job.worker IS NOT NULL
                OR job.attempts >= job.max_attempts - spare_attempts;
            EXIT WHEN search.is_stopped;
        END IF;
        ids := array_append(ids, job.id);
        search.first_priority := coalesce(search.first_priority, job.priority);
        CONTINUE WHEN job.worker IS NULL AND job.lapses = 0;
        IF job.worker IS NOT NULL THEN
            search.lapsed_ids := array_append(search.lapsed_ids, job.id);
        END IF;
        search.is_stopped := search.max_suspects = 1
            AND _skein_is_suspect(job.attempts, job.max_attempts, job.lapses, job.worker);
        EXIT WHEN search.is_stopped;
    END LOOP;
    search.ids := ids;
    search.last_position := job.position;
    search.raises_watermark :=
        search.raises_watermark OR _skein_is_time_to_raise_jobs(job.position[3], ids);
END $$;

-- Ends a search after its jobs have been leased: records the locked jobs that it has skipped, takes
-- permits, and raises the low watermark.
CREATE OR REPLACE FUNCTION _skein_end_search(search skein_search, clock DOUBLE PRECISION,
    now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF search.is_stopped THEN
        PERFORM _skein_wake('queue ' || search.queue); -- others have skipped its spare locked rows
    END IF;
    -- Claims look for locked jobs once a second, and more often only after finding some.
    PERFORM _skein_record_passed_jobs(search.queue, search.ranges, search.last_position, now,
        (search.max_suspects = 0) IS TRUE)
    WHERE search.has_swept OR search.ids IS NULL AND EXISTS (SELECT FROM skein_passed_jobs p
        WHERE p.passed_at > now - _skein_poll_interval());
    IF search.is_paced AND search.ids IS NOT NULL THEN
        PERFORM _skein_take_permits(search.queue, cardinality(search.ids), _skein_exact_now(clock));
    END IF;
    IF search.raises_watermark AND search.ids IS NOT NULL THEN
        PERFORM _skein_raise_job_watermark(search.queue, now, search.first_priority,
            ~search.last_position[1], search.last_position[3]);
    END IF;
END $$;

-- The seconds until a search that has found nothing may find a job without a notification, or NULL.
-- `began_at` is the microsecond in which the claim began.
CREATE OR REPLACE FUNCTION _skein_pause_of_search(search skein_search, clock DOUBLE PRECISION,
    began_at BIGINT)
RETURNS DOUBLE PRECISION LANGUAGE plpgsql AS $$
DECLARE
    suspect_poll_interval CONSTANT BIGINT := 1000000; -- `suspect_gate::poll_interval`
BEGIN
    IF search.is_unfinished THEN
        RETURN _skein_unfinished_pause();
    ELSIF search.max_suspects = 0 AND search.is_paused IS NOT TRUE THEN
        search.retry_at := least(search.retry_at, (SELECT began_at + suspect_poll_interval
            FROM _skein_ranges_to_scan('queue ' || search.queue) AS watermark,
                _skein_first_jobs(search.queue, watermark.ranges, 1)));
    END IF;
    RETURN (least(search.retry_at, _skein_next_change_at(search.queue, began_at))
        - _skein_exact_now(clock)) / 1e6::float8;
END $$;

-- Serves one or more claims.
--
-- Each element of `workers` is a request for one job. Its lease lasts for its element of
-- `lease_lengths`, or else for the queue's element of `visibilities`. Each of `queues`, which must
-- differ, serves its element of `counts` requests, from its element of `first_numbers` on. Either
-- each queue has a claim of its own, or all serve one claim, in order of preference.
--
-- A claim skips crash suspects if its `max_suspects` is 0, and ends with the first one if that is
-- 1. `max_bytes` and `spare_attempts` are the `core::prefetch_limits` of each claim, or NULL.
--
-- Each row answers the request `number`. A claim has a row for each of its jobs, in order, or one
-- row whose job is NULL. `pause` is the seconds after which the claim should ask again, and
-- `dead_letters` is NULL in all rows but one; see `_skein_report_dead_letters`. The call keeps its
-- locks until it ends, so after 50 ms of chores, the remaining claims with chores get no row.
--
-- `plain_for` is the seconds for which plain claims may follow. It is NULL unless the job is plain,
-- and no queue of the call has had chores or has settings.
CREATE OR REPLACE FUNCTION _skein_claim_jobs(clock DOUBLE PRECISION, queues TEXT[],
    visibilities BIGINT[], first_numbers BIGINT[], counts BIGINT[], workers TEXT[],
    lease_lengths BIGINT[] = '{}', max_suspects BIGINT[] = '{}', max_bytes BIGINT = NULL,
    spare_attempts BIGINT = NULL, is_observed BOOLEAN = false)
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION, dead_letters JSON, id BIGINT, queue TEXT,
    payload TEXT, attempts BIGINT, max_attempts BIGINT, leased_until BIGINT, run_at BIGINT,
    claimed_at BIGINT, headers TEXT, checkpoint TEXT, had_lapsed BOOLEAN, uncounted BIGINT,
    lapses BIGINT, plain_for DOUBLE PRECISION, unique_key TEXT, limit_key TEXT)
LANGUAGE plpgsql AS $$
DECLARE
    exact_now CONSTANT BIGINT := _skein_exact_now(clock);
    now CONSTANT BIGINT := _skein_to_seconds(exact_now);
    search skein_search;
    previous skein_search;
    unended skein_search[]; -- the searches that have more to do than to lease their jobs
    deadline TIMESTAMPTZ;
    chosen_ids BIGINT[] := ARRAY[NULL::bigint]; -- the job for each request
    lapsed_ids BIGINT[];
    dead_ids BIGINT[];
    plain_until BIGINT;
BEGIN
    FOR search IN SELECT q.*, max_bytes, watermark.*, chores.are_any,
            CASE WHEN NOT chores.are_any THEN chores.plain_until END
        FROM (SELECT unnest(queues) AS name, unnest(first_numbers), unnest(counts),
                unnest(max_suspects)) AS q,
            _skein_ranges_to_scan('queue ' || q.name) AS watermark,
            _skein_chores(q.name, now, exact_now) AS chores
    LOOP
        IF search.first_number = previous.first_number THEN -- the next queue of the same claim
            search.max_jobs := search.max_jobs - (number - search.first_number);
            search.max_bytes := previous.max_bytes;
            EXIT WHEN search.max_jobs = 0 OR previous.is_stopped;
        ELSE
            CONTINUE WHEN search.has_chores AND clock_timestamp() > deadline;
            number := search.first_number;
        END IF;

        -- Prepare.
        plain_until := least(plain_until, coalesce(search.plain_until, exact_now));
        IF search.has_chores THEN
            deadline := coalesce(deadline, clock_timestamp() + INTERVAL '50 ms');
            search.follows_chosen_jobs := chosen_ids <> ARRAY[NULL::bigint];
            search := _skein_prepare_search(search, clock, exact_now);
            dead_ids := dead_ids || search.dead_ids;
        END IF;

        -- Choose.
        search := _skein_choose_jobs(search, now, spare_attempts);
        IF search.ids IS NOT NULL THEN
            chosen_ids[number:number + cardinality(search.ids) - 1] := search.ids;
            number := number + cardinality(search.ids);
            lapsed_ids := lapsed_ids || search.lapsed_ids;
        END IF;
        IF search.ids IS NULL OR search.has_chores OR search.is_stopped OR search.raises_watermark
        THEN
            unended := unended || search;
        END IF;
        previous := search;
    END LOOP;
    IF dead_ids <> '{}' THEN
        dead_letters := _skein_report_dead_letters(queues, dead_ids, is_observed);
    END IF;

    -- Lease. The only possible plan goes through the requests in their order.
    IF chosen_ids <> ARRAY[NULL::bigint] THEN
        RETURN QUERY
        UPDATE skein_jobs j SET state = _skein_processing(), worker = request.worker,
            attempts = j.attempts + 1, lapses = j.lapses + num_nonnulls(j.worker),
            claimed_at = now, claimed_in = txid_current(),
            leased_until = now + least(_skein_max_bigint() - abs(now),
                coalesce(request.length, visibilities[array_position(queues, j.queue)])),
            released_at = NULL, release_number = NULL
        FROM (SELECT generate_subscripts(chosen_ids, 1) AS number, unnest(chosen_ids) AS id,
            unnest(workers) AS worker, unnest(lease_lengths) AS length) AS request
        WHERE request.id IS NOT NULL AND j.id = ANY (ARRAY[request.id])
            AND (j.state = _skein_pending()) IS TRUE
        RETURNING request.number::bigint, _skein_unfinished_pause()::float8,
            CASE WHEN request.number = first_numbers[1] THEN dead_letters END,
            j.id, j.queue, j.payload, j.attempts, j.max_attempts, j.leased_until, j.run_at, now,
            j.headers, j.checkpoint, j.id = ANY (lapsed_ids), j.uncounted, j.lapses,
            CASE WHEN _skein_is_plain(j) THEN nullif(plain_until - exact_now, 0) / 1e6::float8 END,
            j.unique_key, j.limit_key;
    END IF;
    IF unended IS NOT NULL THEN
        PERFORM _skein_end_search(s, clock, now) FROM unnest(unended) AS s;
        FOR number, pause, dead_letters IN
            SELECT s.first_number, min(_skein_pause_of_search(s, clock, exact_now)),
                CASE WHEN s.first_number = first_numbers[1] THEN dead_letters END
            FROM unnest(unended) AS s WHERE chosen_ids[s.first_number] IS NULL GROUP BY 1
        LOOP
            RETURN NEXT;
        END LOOP;
    END IF;
END $$;
