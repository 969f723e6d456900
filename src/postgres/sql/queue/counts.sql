-- Counts jobs exactly; census.sql has the bounded counts. `:clock` is the user's time in epoch
-- seconds, or NULL for the server's.

-- fragment: has_fallen_due
-- A scheduled job whose time has come, although only the next claim makes it pending.
_skein_falls_due_at(j.state, j.run_at, j.due_at) <= (SELECT _skein_exact_now(:clock))

-- ---- By state -----------------------------------------------------------------------------------

-- row: counts_row(queue: text, pending: int, scheduled: int, held: int, suspended: int,
--     processing: int, lapsed: int, finished: int, dead: int, oldest_pending: int?, next_due: int?,
--     oldest_due_at: int?, next_due_at: int?)
-- `oldest_due_at` and `next_due_at` are `oldest_pending` and `next_due` in microseconds, or NULL if
-- those jobs have no exact due time.

-- fragment: select_states
SELECT * FROM _skein_job_states(:clock) AS j

-- fragment: select_counts
SELECT queue,
    count(*) FILTER (WHERE state = 'pending') AS pending,
    count(*) FILTER (WHERE state = 'scheduled') AS scheduled,
    count(*) FILTER (WHERE state = 'held') AS held,
    count(*) FILTER (WHERE state = 'suspended') AS suspended,
    count(*) FILTER (WHERE state = 'processing') AS processing,
    count(*) FILTER (WHERE state = 'processing' AND (SELECT s.leased_until FROM skein_shown_jobs s
        WHERE s.id = j.id) < (SELECT _skein_now(:clock))) AS lapsed,
    count(*) FILTER (WHERE state = 'finished') AS finished,
    count(*) FILTER (WHERE state = 'dead') AS dead,
    min(run_at) FILTER (WHERE state = 'pending') AS oldest_pending,
    min(run_at) FILTER (WHERE is_timed) AS next_due

-- fragment: exact_times
_skein_first_due_at(c.queue, c.oldest_pending) AS oldest_due_at,
_skein_first_due_at(c.queue, c.next_due, after => (SELECT _skein_exact_now(:clock))) AS next_due_at

-- name: count_queue(clock: real?, queue: text) -> one counts_row
SELECT c.*, {{exact_times}} FROM (
    {{select_counts}} FROM ({{select_states}} WHERE j.queue = :queue OFFSET 0) AS j GROUP BY queue
) AS c;

-- name: count_all_queues(clock: real?) -> many counts_row
SELECT c.*, {{exact_times}} FROM (
    {{select_counts}} FROM ({{select_states}} OFFSET 0) AS j GROUP BY queue
) AS c;

-- ---- What stands between one job and a worker ---------------------------------------------------
--
-- `s` is the row of `subject`.

-- fragment: subject
-- The job that was asked about. `place` sorts in the order of claims.
SELECT j.queue, j.state, j.limit_key, j.attempts, j.stopping_attempt,
    j.queue IN (SELECT queue FROM skein_paused_queues) AS is_paused,
    CASE WHEN j.state = _skein_pending() THEN _skein_ready_position(j)
        ELSE _skein_key_position(j) END AS place
FROM skein_jobs j WHERE j.id = :id OFFSET 0

-- fragment: pending_ahead
SELECT count(*) FILTER (WHERE is_ahead) AS ahead FROM (
    SELECT _skein_ready_position(j) < s.place AS is_ahead FROM skein_jobs j
    WHERE NOT s.is_paused AND j.queue = s.queue AND j.state = _skein_pending() AND j.worker IS NULL
    ORDER BY _skein_ready_position(j) LIMIT :limit) AS front

-- fragment: due_ahead
-- Scheduled jobs are not in the order of claims, so an unchecked one may also be ahead.
SELECT count(*) FILTER (WHERE is_ahead) AS ahead, count(*) AS checked FROM (
    SELECT {{has_fallen_due}} AND _skein_key_position(j) < s.place AS is_ahead
    FROM skein_jobs j
    WHERE NOT s.is_paused AND j.queue = s.queue AND j.state = _skein_scheduled()
        AND j.run_at <= (SELECT _skein_now(:clock) + 1)
    ORDER BY j.run_at LIMIT :limit) AS front

-- fragment: key_holders
SELECT h.* FROM unnest(ARRAY[_skein_processing(), _skein_pending()]) AS wanted (state), LATERAL (
    SELECT j.id, j.worker IS NULL AS is_pending FROM skein_jobs j
    WHERE j.queue = s.queue AND j.limit_key = s.limit_key AND j.state = wanted.state
    ORDER BY _skein_key_position(j) LIMIT :holders) AS h
WHERE NOT (s.is_paused AND h.is_pending)

-- fragment: slots_of_key
coalesce(
    (SELECT concurrency FROM skein_key_settings WHERE queue = s.queue AND key = s.limit_key),
    (SELECT key_concurrency FROM skein_queue_settings
        WHERE queue = s.queue AND s.limit_key IS NOT NULL),
    (SELECT slot_count FROM skein_job_limits WHERE queue = s.queue AND key = s.limit_key))

-- fragment: count_in_queue
SELECT count(*) FROM skein_jobs j WHERE j.queue = s.queue

-- name: standing(id: int, clock: real?, limit: int, holders: int)
--     -> many (slots: int?, limit_key: text?, jobs_ahead: int, may_have_more_ahead: bool,
--     claimed_of_key: int, claimed_of_queue: int, is_delayed: bool, has_been_claimed: bool,
--     key_holder: int?, former_key_rates: text?, is_stop_requested: bool)
-- There is a row for each holder of the job's concurrency key, and at least one.
SELECT {{slots_of_key}} AS slots, s.limit_key,
    least(pending.ahead + due.ahead, :limit::bigint) AS jobs_ahead,
    pending.ahead + due.checked >= :limit AS may_have_more_ahead,
    ({{count_in_queue}} AND j.limit_key = s.limit_key AND j.state = _skein_processing())
        AS claimed_of_key,
    ({{count_in_queue}} AND j.state = _skein_processing())
        + ({{count_in_queue}} AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE)
        AS claimed_of_queue,
    s.state = _skein_scheduled() AS is_delayed, s.attempts > 0 AS has_been_claimed,
    holder.id AS key_holder,
    (SELECT p.former_key_rates FROM skein_paused_queues p WHERE p.queue = s.queue)
        AS former_key_rates,
    (s.stopping_attempt = s.attempts) IS TRUE AS is_stop_requested
FROM ({{subject}}) AS s, LATERAL ({{pending_ahead}}) AS pending, LATERAL ({{due_ahead}}) AS due
    LEFT JOIN LATERAL ({{key_holders}}) AS holder ON true
ORDER BY holder.is_pending, holder.id LIMIT :holders;
