-- Adds jobs. `_skein_enqueue_batch` takes any jobs, and `_skein_enqueue_plain` the most common one.

-- Calls `_skein_wake` for each of the queues. `kind` begins the source: 'queue ' wakes claims, and
-- 'jobs of ' those who wait for the end or the progress of a job.
CREATE OR REPLACE FUNCTION _skein_wake_queues(kind TEXT, queues TEXT[]) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF queues[1] = ALL (queues) THEN -- the usual call, which needs no sort
        PERFORM _skein_wake(kind || queues[1]) WHERE queues <> '{}';
    ELSE
        PERFORM _skein_wake(kind || q) FROM (SELECT DISTINCT unnest(queues) AS q) AS n;
    END IF;
END $$;

-- The state of a new job. `_skein_assign_slots` decides whether a held one stays so.
CREATE OR REPLACE FUNCTION _skein_first_state(due_at BIGINT, now BIGINT, limit_key TEXT)
RETURNS INTEGER LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN due_at > now THEN _skein_scheduled()
        WHEN limit_key IS NOT NULL THEN _skein_held()
        ELSE _skein_pending() END
$$;

-- Adds one job that is due now and has neither a key nor an expiry. For a single job, unpacking
-- the arrays of a batch would cost more than the insert.
CREATE OR REPLACE FUNCTION _skein_enqueue_plain(clock DOUBLE PRECISION, queue_name TEXT,
    new_payload TEXT, new_priority BIGINT, new_max_attempts BIGINT, new_headers TEXT,
    OUT id BIGINT, OUT outcome TEXT)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    job RECORD;
BEGIN
    -- For the low watermarks, the transaction gets its id and locks the table before it reads the
    -- clock.
    PERFORM pg_current_xact_id(), _skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
        created_at, headers)
    SELECT queue_name, _skein_pending(), new_payload, new_priority, now, new_max_attempts, now,
        new_headers
    FROM (SELECT _skein_now(clock)) AS once (now)
    RETURNING skein_jobs.id, run_at INTO job;
    PERFORM _skein_lower_watermark('queue ' || queue_name,
            _skein_rest_of_priority(new_priority, job.run_at, job.id), new_priority = 0),
        _skein_wake('queue ' || queue_name);
    PERFORM _skein_enforce_capacity(c, ARRAY[job.id], _skein_instant(clock))
    FROM skein_capacities c WHERE c.queue = queue_name;
    id := job.id;
    outcome := CASE WHEN FOUND THEN _skein_outcome_after_drops(id, 'created') ELSE 'created' END;
    IF NOT _skein_commits_at_once() THEN
        PERFORM _skein_lock_new_jobs(ARRAY[job.id]);
    END IF;
END $$;

-- Adds one job that may have a unique key or a concurrency key. If another job holds the unique
-- key, `on_conflict` decides whether that job is changed. `outcome` is 'created', 'changed' or
-- 'skipped'. The caller assigns the slots. due_times.sql describes the two parts of the due time.
CREATE OR REPLACE FUNCTION _skein_enqueue_keyed(now BIGINT, queue_name TEXT, new_payload TEXT,
    new_priority BIGINT, new_run_at BIGINT, new_max_attempts BIGINT, new_expires_at BIGINT,
    new_headers TEXT, unique_name TEXT, keeps_key_running BOOLEAN, unique_period BIGINT,
    on_conflict TEXT, limit_name TEXT, new_due_at BIGINT = NULL,
    max_wait DOUBLE PRECISION = NULL, instant DOUBLE PRECISION = NULL, OUT id BIGINT,
    OUT outcome TEXT)
LANGUAGE plpgsql AS $$
BEGIN
    IF unique_name IS NOT NULL THEN
        id := _skein_key_holder(queue_name, unique_name, now);
        IF id IS NOT NULL THEN
            outcome := 'skipped';
            IF on_conflict = 'skip' OR _skein_is_passed_over(id, now)
                AND _skein_key_outlasts_claim(queue_name, unique_name, id, now)
            THEN
                RETURN;
            ELSIF max_wait IS NOT NULL THEN
                SELECT * INTO new_run_at, new_due_at FROM _skein_limit_wait(instant,
                    _skein_first_request(queue_name, unique_name, id), max_wait, new_run_at,
                    new_due_at);
            END IF;
            IF _skein_change(queue_name, id, now,
                CASE WHEN on_conflict LIKE 'replace%' THEN new_payload END, NULL,
                CASE WHEN on_conflict LIKE '%move%' THEN new_run_at END, new_due_at,
                skips_begun => true)
            THEN
                UPDATE skein_jobs j SET expires_at = new_expires_at,
                    max_attempts = CASE WHEN on_conflict LIKE 'replace%'
                        THEN _skein_add(j.attempts, new_max_attempts) ELSE j.max_attempts END,
                    uncounted = CASE WHEN on_conflict LIKE 'replace%'
                        THEN j.attempts ELSE j.uncounted END,
                    lapses = CASE WHEN on_conflict LIKE 'replace%' THEN 0 ELSE j.lapses END,
                    headers = CASE WHEN on_conflict LIKE 'replace%'
                        THEN new_headers ELSE j.headers END
                WHERE j.id = _skein_enqueue_keyed.id;
                outcome := 'changed';
            END IF;
            RETURN;
        END IF;
    END IF;

    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at,
        expires_at, headers, unique_key, is_unique_running, limit_key, due_at)
    VALUES (queue_name, _skein_first_state(new_run_at, now, limit_name),
        new_payload, new_priority, new_run_at, new_max_attempts, now, new_expires_at, new_headers,
        unique_name, keeps_key_running, limit_name, new_due_at)
    RETURNING skein_jobs.id INTO id;
    outcome := 'created';

    IF unique_name IS NOT NULL THEN
        PERFORM _skein_give_key(queue_name, unique_name, id, _skein_add(now, unique_period), now,
            CASE WHEN max_wait IS NOT NULL THEN _skein_to_microseconds(instant) END);
    END IF;
END $$;

-- Adds one job for each element of the arrays, and returns a row for each. An array may end early:
-- its missing elements count as NULL.
--
-- `delays`, `lifetimes` and `unique_periods` count from the start of the current second, as
-- schedules do. Their exact forms count from the current instant, and take precedence.
-- `exact_run_ats` is in microseconds.
--
-- Each of `after_ids` is a dependency of the job with its element of `after_numbers`. If one is
-- unknown, nothing is added, and the only row has that id and the outcome 'unknown'.
CREATE OR REPLACE FUNCTION _skein_enqueue_batch(clock DOUBLE PRECISION, queues TEXT[],
    payloads TEXT[], priorities BIGINT[], run_ats BIGINT[], delays BIGINT[],
    all_max_attempts BIGINT[], lifetimes BIGINT[], all_headers TEXT[], unique_keys TEXT[],
    are_unique_running BOOLEAN[], unique_periods BIGINT[], on_conflicts TEXT[], limit_keys TEXT[],
    limits BIGINT[], exact_delays DOUBLE PRECISION[] = '{}',
    exact_lifetimes DOUBLE PRECISION[] = '{}', exact_unique_periods DOUBLE PRECISION[] = '{}',
    exact_run_ats BIGINT[] = '{}', max_waits DOUBLE PRECISION[] = '{}',
    after_numbers BIGINT[] = NULL, after_ids BIGINT[] = NULL, even_if_faileds BOOLEAN[] = NULL,
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (number BIGINT, id BIGINT, outcome TEXT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    -- These two are evaluated for their effects. Low watermarks wait for transactions that have an
    -- id and a lock on their table, and this one must have both before it reads the clock.
    transaction_id CONSTANT XID8 := pg_current_xact_id();
    uses_watermarks CONSTANT BOOLEAN := NOT EXISTS (SELECT FROM skein_watermarks LIMIT 0);
    exact_now DOUBLE PRECISION;
    now BIGINT;
    unique_count CONSTANT INT := coalesce(num_nonnulls(VARIADIC unique_keys), 0);
    new_key_count BIGINT := 0;
    due_ats BIGINT[];
    expiries BIGINT[];
    job RECORD;
    first_id BIGINT;
    ids BIGINT[];
    new_ids BIGINT[];
    result_ids BIGINT[];
    outcomes TEXT[];
BEGIN
    PERFORM _skein_need_new_numbers();
    IF after_ids IS NOT NULL THEN
        id := _skein_first_unknown_job(clock, after_ids);
        IF id IS NOT NULL THEN
            RETURN QUERY SELECT 1::BIGINT, _skein_enqueue_batch.id, 'unknown';
            RETURN;
        END IF;
    END IF;
    IF unique_count > 0 THEN
        new_key_count := _skein_lock_keys(_skein_now(clock), queues, unique_keys);
    END IF;
    -- A time from before the wait for a key would shorten the delay that its last holder has set.
    exact_now := _skein_instant(clock);
    now := floor(exact_now);

    -- Turn all lengths of time into due times, `expiries` and `unique_periods`.
    IF num_nonnulls(VARIADIC delays || lifetimes || exact_run_ats) > 0
        OR num_nonnulls(VARIADIC exact_delays || exact_lifetimes || exact_unique_periods) > 0
    THEN
        SELECT array_agg(coalesce(due.run_at, _skein_add(now, n.delay), n.run_at)),
            array_agg(due.due_at),
            array_agg(coalesce(_skein_end_of(exact_now, n.exact_lifetime),
                _skein_add(now, n.lifetime))),
            array_agg(coalesce(_skein_end_of(exact_now, n.exact_period) - now, n.period))
        INTO run_ats, due_ats, expiries, unique_periods
        FROM unnest(run_ats, delays, exact_delays, lifetimes, exact_lifetimes, unique_periods,
                exact_unique_periods, exact_run_ats)
            AS n (run_at, delay, exact_delay, lifetime, exact_lifetime, period, exact_period,
                exact_run_at),
            _skein_due_time(exact_now, n.exact_delay, n.exact_run_at) AS due;
    END IF;
    IF num_nonnulls(VARIADIC max_waits) > 0 THEN
        SELECT array_agg(due.run_at), array_agg(due.due_at) INTO run_ats, due_ats
        FROM unnest(max_waits, run_ats, due_ats) AS n (max_wait, run_at, due_at),
            _skein_limit_wait(exact_now, _skein_to_microseconds(exact_now), n.max_wait, n.run_at,
                n.due_at) AS due;
    END IF;

    IF new_key_count = unique_count THEN
        -- No job conflicts with another, so one statement adds them all.
        WITH added AS (
            INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
                created_at, expires_at, headers, unique_key, is_unique_running, limit_key, due_at)
            SELECT j.queue, _skein_first_state(j.run_at, now, j.limit_key), j.payload, j.priority,
                coalesce(j.run_at, now), j.max_attempts, now, j.expires_at, j.headers, j.unique_key,
                coalesce(j.is_unique_running, false), j.limit_key, j.due_at
            FROM (SELECT unnest(queues) AS queue, unnest(payloads) AS payload,
                unnest(priorities) AS priority, unnest(run_ats) AS run_at,
                unnest(all_max_attempts) AS max_attempts, unnest(expiries) AS expires_at,
                unnest(all_headers) AS headers, unnest(unique_keys) AS unique_key,
                unnest(are_unique_running) AS is_unique_running, unnest(limit_keys) AS limit_key,
                unnest(due_ats) AS due_at) AS j
            RETURNING skein_jobs.id
        )
        SELECT array_agg(a.id), min(a.id) INTO ids, first_id FROM added a;
        new_ids := ids;
        IF unique_count > 0 THEN
            PERFORM _skein_give_key(n.queue, n.key, n.id, _skein_add(now, n.period), now,
                CASE WHEN n.max_wait IS NOT NULL THEN _skein_to_microseconds(exact_now) END)
            FROM unnest(queues, unique_keys, ids, unique_periods, max_waits)
                AS n (queue, key, id, period, max_wait)
            WHERE n.key IS NOT NULL;
        END IF;
        result_ids := ids;
        outcomes := array_fill('created'::text, ARRAY[cardinality(queues)]);
    ELSE
        FOR job IN
            SELECT * FROM unnest(queues, payloads, priorities, run_ats, all_max_attempts, expiries,
                all_headers, unique_keys, are_unique_running, unique_periods, on_conflicts,
                limit_keys, due_ats, max_waits)
            WITH ORDINALITY AS n (queue, payload, priority, run_at, max_attempts, expires_at,
                headers, unique_key, is_unique_running, period, on_conflict, limit_key, due_at,
                max_wait, number)
        LOOP
            number := job.number;
            SELECT k.id, k.outcome INTO id, outcome FROM _skein_enqueue_keyed(now, job.queue,
                job.payload, job.priority, coalesce(job.run_at, now), job.max_attempts,
                job.expires_at, job.headers, job.unique_key, coalesce(job.is_unique_running, false),
                job.period, job.on_conflict, job.limit_key, job.due_at, job.max_wait,
                exact_now) AS k;
            ids[number] := CASE WHEN outcome = 'created' THEN id END;
            IF outcome = 'created' THEN
                first_id := least(first_id, id);
                new_ids := new_ids || id;
            END IF;
            limit_keys[number] := CASE WHEN outcome = 'created' THEN job.limit_key END;
            result_ids[number] := id;
            outcomes[number] := outcome;
        END LOOP;
    END IF;

    IF first_id IS NOT NULL THEN
        PERFORM _skein_cover_new_jobs(queues, priorities, now, first_id);
        IF NOT _skein_commits_at_once() THEN
            PERFORM _skein_lock_new_jobs(new_ids);
        END IF;
        IF after_ids IS NOT NULL THEN
            PERFORM _skein_hold_new_jobs(clock, ids, even_if_faileds, after_numbers, after_ids);
        END IF;
    END IF;
    IF num_nonnulls(VARIADIC limit_keys) > 0 THEN
        PERFORM _skein_assign_slots(queues, limit_keys, ids, limits, exact_now);
    END IF;
    PERFORM _skein_wake_queues('queue ', queues);
    PERFORM _skein_enforce_capacity(c, new_ids, exact_now)
    FROM skein_capacities c WHERE c.queue = ANY (queues);
    IF FOUND THEN
        outcomes := ARRAY(SELECT _skein_outcome_after_drops(unnest(result_ids), unnest(outcomes)));
    END IF;
    RETURN QUERY
    SELECT generate_subscripts(result_ids, 1)::bigint, unnest(result_ids), unnest(outcomes);
END $$;
