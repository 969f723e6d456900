-- The low watermarks of queues; `functions/common/low_watermarks.sql` explains how they move.
--
-- A position is `(~priority, run_at, id)`, which sorts like the index of pending jobs. A job's turn
-- replaces the last two; see turns.sql. Each range ends with a whole priority. A queue in steady
-- use has these ranges, however many priorities it had:
--
-- * the priorities above and below all that were claimed;
-- * what is enqueued from now on with the priority 0;
-- * the jobs that are pending.

CREATE OR REPLACE FUNCTION _skein_job_position(priority BIGINT, run_at BIGINT, id BIGINT)
RETURNS BIGINT[] LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY[~priority, run_at, id]
$$;

CREATE OR REPLACE FUNCTION _skein_ready_time(job skein_jobs) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT coalesce(job.released_at, job.run_at)
$$;

-- The position of a pending job among those of its queue.
CREATE OR REPLACE FUNCTION _skein_ready_position(job skein_jobs) RETURNS BIGINT[]
LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY[~job.priority, _skein_ready_time(job), coalesce(job.release_number, job.id)]
$$;

-- The range from a position to the end of its priority.
CREATE OR REPLACE FUNCTION _skein_rest_of_priority(priority BIGINT, run_at BIGINT, id BIGINT)
RETURNS skein_range LANGUAGE sql IMMUTABLE AS $$
    SELECT skein_range(ARRAY[~priority, run_at, id],
        ARRAY[~priority, _skein_max_bigint(), _skein_max_bigint()])
$$;

-- The first and the last position of each range, in claim order. An empty array sorts before all
-- positions, and one that begins with NULL after them.
CREATE OR REPLACE FUNCTION _skein_job_scans(ranges skein_ranges)
RETURNS TABLE (low BIGINT[], high BIGINT[]) LANGUAGE sql IMMUTABLE AS $$
    SELECT coalesce(lower(r), '{}'), coalesce(upper(r), ARRAY[NULL::bigint])
    FROM (SELECT unnest(ranges) AS r) AS parts
$$;

-- The first pending jobs in some ranges, in claim order, including those that have expired.
CREATE OR REPLACE FUNCTION _skein_first_jobs(queue_name TEXT, ranges skein_ranges, max_jobs BIGINT)
RETURNS TABLE (job_position BIGINT[], id BIGINT, attempts BIGINT, expires_at BIGINT, limit_key TEXT,
    is_lapsed BOOLEAN, is_suspect BOOLEAN)
LANGUAGE sql STABLE AS $$
    SELECT job.* FROM _skein_job_scans(ranges) AS scan CROSS JOIN LATERAL (
        SELECT _skein_ready_position(j), j.id, j.attempts, j.expires_at, j.limit_key,
            j.worker IS NOT NULL, _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker)
        FROM skein_jobs j
        WHERE j.queue = queue_name AND j.state = _skein_pending()
            AND _skein_ready_position(j) BETWEEN scan.low AND scan.high
        ORDER BY 1 LIMIT max_jobs) AS job
    LIMIT max_jobs
$$;

-- The pending jobs of a queue whose leases have lapsed, with the columns of `_skein_first_jobs`.
CREATE OR REPLACE FUNCTION _skein_lapsed_jobs(queue_name TEXT)
RETURNS TABLE (job_position BIGINT[], id BIGINT, attempts BIGINT, expires_at BIGINT, limit_key TEXT,
    is_lapsed BOOLEAN, is_suspect BOOLEAN)
LANGUAGE sql STABLE AS $$
    SELECT _skein_ready_position(j), j.id, j.attempts, j.expires_at, j.limit_key, true,
        _skein_is_suspect(j.attempts, j.max_attempts, j.lapses, j.worker)
    FROM skein_jobs j
    WHERE j.queue = queue_name AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE
$$;

-- Lowers the watermarks to new jobs that are due now. The arrays have an element for each job. A
-- few priorities of a queue get a range each, and many share one.
CREATE OR REPLACE FUNCTION _skein_cover_new_jobs(queues TEXT[], priorities BIGINT[], now BIGINT,
    first_id BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF queues[1] = ALL (queues) AND priorities[1] = ALL (priorities) THEN -- the usual call
        PERFORM _skein_lower_watermark('queue ' || queues[1],
            _skein_rest_of_priority(priorities[1], now, first_id), priorities[1] = 0);
        RETURN;
    END IF;
    PERFORM _skein_lower_watermark('queue ' || new.queue,
        range_merge(_skein_rest_of_priority(max(new.priority), now, first_id),
            _skein_rest_of_priority(min(new.priority), now, first_id)),
        bool_and(new.priority = 0))
    FROM (SELECT n.*, count(*) OVER (PARTITION BY n.queue) > _skein_max_ranges() / 2 AS are_many
        FROM (SELECT DISTINCT unnest(queues) AS queue, unnest(priorities) AS priority) AS n) AS new
    GROUP BY new.queue, CASE WHEN NOT new.are_many THEN new.priority END;
END $$;

CREATE OR REPLACE FUNCTION _skein_lower_job_watermark() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    PERFORM _skein_lower_watermark('queue ' || NEW.queue,
        _skein_rest_of_priority(NEW.priority, _skein_ready_time(NEW),
            coalesce(NEW.release_number, NEW.id)));
    RETURN NULL;
END $$;

-- Both triggers spell out the value of `_skein_pending()`. PostgreSQL compiles the condition of a
-- trigger anew for each statement, so each term of it slows down every claim.
CREATE OR REPLACE TRIGGER skein_jobs_early AFTER INSERT ON skein_jobs
FOR EACH ROW WHEN (NEW.state = 0 /* pending */ AND NEW.run_at < NEW.created_at)
EXECUTE FUNCTION _skein_lower_job_watermark();

CREATE OR REPLACE TRIGGER skein_jobs_ready_again
AFTER UPDATE OF state, priority, run_at ON skein_jobs
FOR EACH ROW WHEN (NEW.state = 0 /* pending */)
EXECUTE FUNCTION _skein_lower_job_watermark();

-- Ranges that cover the pending jobs. They are exact for the first few priorities.
CREATE OR REPLACE FUNCTION _skein_pending_ranges(queue_name TEXT, ranges skein_ranges)
RETURNS skein_ranges LANGUAGE plpgsql STABLE AS $$
DECLARE
    priorities_left INT := 4;
    first BIGINT[];
    seen skein_ranges := '{}';
BEGIN
    LOOP
        SELECT job.job_position INTO first FROM _skein_first_jobs(queue_name, ranges, 1) AS job;
        EXIT WHEN NOT FOUND;
        priorities_left := priorities_left - 1;
        IF priorities_left = 0 THEN
            RETURN seen + skein_ranges(skein_range(first, NULL));
        END IF;
        seen := seen + skein_ranges(_skein_rest_of_priority(~first[1], first[2], first[3]));
        ranges := ranges * skein_ranges(skein_range(upper(seen), NULL));
    END LOOP;
    RETURN seen;
END $$;

-- Whether the claim of the jobs `ids` should raise the watermark; see `_skein_is_time_to_raise`.
-- The jobs of one claim share its walk over deleted rows, so each of them counts for less.
CREATE OR REPLACE FUNCTION _skein_is_time_to_raise_jobs(number BIGINT, ids BIGINT[])
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT _skein_is_time_to_raise(number, (cardinality(ids) + 3) / 4,
        _skein_jobs_per_watermark_step())
$$;

-- Takes one step in raising the watermark of a queue, after a claim of jobs with the priorities
-- from `high` to `low`. New jobs have higher ids than `claimed_id`, the id of a claimed job.
-- If these three are NULL, it only carries on with the current proposal.
CREATE OR REPLACE FUNCTION _skein_raise_job_watermark(queue_name TEXT, now BIGINT, high BIGINT,
    low BIGINT, claimed_id BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        _skein_lock_watermark('queue ' || queue_name, 'skein_jobs');
    -- Where jobs may appear.
    expected skein_ranges := coalesce(watermark.proposed, watermark.ranges);
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    ELSIF high IS NOT NULL THEN
        SELECT range_agg(part) INTO expected FROM (
            SELECT r * skein_range(NULL, upper(_skein_rest_of_priority(_skein_add(high, 1), 0, 0)))
            FROM unnest(expected) AS r WHERE lower_inf(r)
            UNION ALL
            SELECT skein_range(_skein_job_position(least(low, ~(lower(r))[1]), now, claimed_id),
                NULL)
            FROM unnest(expected) AS r WHERE upper_inf(r)
            UNION ALL
            SELECT _skein_rest_of_priority(0, now, claimed_id)) AS parts (part);
    END IF;
    PERFORM _skein_raise_watermark(watermark,
        expected + _skein_pending_ranges(queue_name, watermark.ranges));
END $$;

-- Lowers the watermark of a queue to any pending jobs that it hides. A transaction with an old
-- snapshot can put a job there if the clock steps back while it is open.
CREATE OR REPLACE FUNCTION _skein_repair_job_watermarks(queue_name TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_lower_watermark('queue ' || queue_name, skein_range(job.job_position, NULL))
    FROM _skein_read_watermark('queue ' || queue_name) AS m, unnest('{(,)}' - m.ranges) AS gap,
        _skein_first_jobs(queue_name, skein_ranges(gap), 1) AS job
    WHERE NOT m.ranges @> job.job_position;
END $$;
