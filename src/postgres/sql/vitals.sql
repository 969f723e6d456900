-- Bounded samples, for `job_vitals` and `message_vitals`. Times are epoch seconds.

-- fragment: limit
-- A limit that the planner cannot see makes it follow the index, even if it expects only a few
-- rows.
LIMIT (SELECT :limit::bigint)

-- fragment: sizes
SELECT octet_length(j.payload) AS size FROM skein_jobs j

-- fragment: totals
count(*), coalesce(sum(size), 0)

-- name: job_sizes(queues: text[], have_held: bool[], limit: int)
--     -> many (queue: text, stage: text, jobs: int, bytes: int)
-- A row for each state that a queue has jobs in. The stage is 'live', 'finished' or 'dead'.
SELECT q.name AS queue, sample.*
FROM unnest(:queues::text[], :have_held::boolean[]) AS q (name, has_held) CROSS JOIN LATERAL (
    SELECT 'live', {{totals}} FROM ({{sizes}}
        WHERE j.queue = q.name AND j.state = _skein_pending()
        ORDER BY _skein_ready_position(j) DESC {{limit}}) AS s
    UNION ALL
    SELECT 'live', {{totals}} FROM ({{sizes}}
        WHERE j.queue = q.name AND j.state = _skein_scheduled()
        ORDER BY j.run_at DESC {{limit}}) AS s
    UNION ALL
    SELECT 'live', {{totals}} FROM ({{sizes}}
        WHERE j.queue = q.name AND j.state = _skein_processing()
        ORDER BY j.leased_until DESC {{limit}}) AS s
    UNION ALL
    SELECT 'finished', {{totals}} FROM ({{sizes}}
        WHERE j.queue = q.name AND j.state = _skein_finished()
        ORDER BY j.ended_at DESC {{limit}}) AS s
    UNION ALL
    SELECT 'dead', {{totals}} FROM ({{sizes}}
        WHERE j.queue = q.name AND j.state = _skein_dead()
        ORDER BY j.ended_at DESC {{limit}}) AS s
    UNION ALL
    SELECT 'live', {{totals}} FROM ({{sizes}}
        WHERE q.has_held AND j.queue = q.name
            AND (j.state IN (_skein_held(), _skein_waiting())) IS TRUE
        ORDER BY j.id + 0 DESC {{limit}}) AS s
) AS sample (stage, jobs, bytes)
WHERE sample.jobs > 0;

-- fragment: leases
SELECT j.id, j.claimed_at, j.leased_until, j.lapses FROM skein_jobs j
WHERE j.queue = q.name AND j.state = _skein_processing()

-- fragment: recent_deaths
SELECT j.id, j.ended_at, j.last_error FROM skein_jobs j
WHERE j.queue = q.name AND j.state = _skein_dead() AND j.ended_at >= :died_since::bigint
ORDER BY j.ended_at DESC, j.id DESC LIMIT (SELECT :dead_limit::bigint)

-- name: job_incidents(queues: text[], now: int, earliest: int, limit: int, died_since: int,
--     lapsed_error: text, expired_error: text, dead_limit: int)
--     -> many (queue: text, running_since: int?, running_job: int?, most_lapses: int?,
--     lapsing_job: int?, crashed_job: int?, expired_job: int?)
-- A heartbeat leaves the job's row unchanged, so only the view knows whether a lease has lapsed.
-- For the same reason, the jobs that have run longest are at the beginning of the index.
SELECT q.name AS queue, l.running[1] AS running_since, l.running[2] AS running_job,
    l.lapsing[1] AS most_lapses, -l.lapsing[2] AS lapsing_job,
    (SELECT d.id FROM ({{recent_deaths}}) AS d WHERE d.last_error = :lapsed_error::text
        ORDER BY d.ended_at DESC, d.id DESC LIMIT 1) AS crashed_job,
    (SELECT d.id FROM ({{recent_deaths}}) AS d WHERE d.last_error = :expired_error::text
        ORDER BY d.ended_at DESC, d.id DESC LIMIT 1) AS expired_job
FROM unnest(:queues::text[]) AS q (name), LATERAL (
    SELECT min(ARRAY[c.claimed_at, c.id]) FILTER (
            WHERE NOT c.has_lapsed AND c.claimed_at BETWEEN :earliest::bigint AND :now::bigint)
            AS running,
        max(ARRAY[c.lapses + c.has_lapsed::int, -c.id]) AS lapsing
    FROM (
        SELECT j.*, j.leased_until < :now::bigint
            AND (SELECT s.leased_until < :now::bigint FROM skein_shown_jobs s
                WHERE s.id = j.id) AS has_lapsed
        FROM (({{leases}} ORDER BY j.leased_until DESC {{limit}})
            UNION ({{leases}} ORDER BY j.leased_until LIMIT (SELECT :limit::bigint / 10))) AS j
        OFFSET 0) AS c) AS l;

-- name: oldest_held(queues: text[])
--     -> many (queue: text, id: int, run_at: int, key: text?, list: text?, is_key_paused: bool)
SELECT q.name AS queue, oldest.*, oldest.list IS NULL AND (
    SELECT s.concurrency = 0 FROM skein_key_settings s
    WHERE s.queue = q.name AND s.key = oldest.key) IS TRUE AS is_key_paused
FROM unnest(:queues::text[]) AS q (name), LATERAL (
    SELECT j.id, j.run_at, j.limit_key AS key,
        CASE WHEN j.state = _skein_waiting() THEN j.hold_subject END AS list
    FROM skein_jobs j
    WHERE j.queue = q.name AND CASE j.state WHEN _skein_held() THEN true
        WHEN _skein_waiting() THEN j.hold_reason = 'rate_limit' END
    ORDER BY j.run_at + 0, j.id + 0 LIMIT 1) AS oldest;

-- fragment: next_due_jobs
(SELECT j.run_at FROM skein_jobs j WHERE j.queue = q.name AND j.state = _skein_pending()
    ORDER BY _skein_ready_position(j) {{limit}})
UNION ALL
(SELECT j.run_at FROM skein_jobs j
    WHERE j.queue = q.name AND j.state = _skein_scheduled() AND j.run_at <= :now::bigint
    ORDER BY j.run_at {{limit}})

-- fragment: first_leases
({{leases}} AND j.leased_until < :now::bigint ORDER BY j.leased_until {{limit}})
UNION ALL
(SELECT j.id, j.claimed_at, j.leased_until, j.lapses FROM skein_jobs j
    WHERE j.queue = q.name AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE
    ORDER BY num_nonnulls(j.limit_key) {{limit}})

-- fragment: signalled_jobs
SELECT (SELECT j.queue FROM skein_jobs j WHERE j.id = s.job_id
    AND (j.attempts = s.suspended_attempt AND j.state < _skein_finished()) IS TRUE),
    d.sent_at / 1000000
FROM (SELECT name, sent_at FROM skein_signal_deliveries ORDER BY transaction_id {{limit}}) AS d,
    LATERAL (SELECT job_id, suspended_attempt FROM skein_steps
        WHERE name = d.name AND (kind = 'signal' AND ended_at IS NULL) IS TRUE LIMIT 10) AS s

-- fragment: unreviewed_waits
SELECT (SELECT coalesce((SELECT min(s.began_at) / 1000000 FROM skein_steps s
        WHERE s.job_id = j.id AND s.suspended_attempt = j.attempts), j.run_at)
    FROM skein_jobs j
    WHERE j.id = r.job_id AND _skein_awaits_jobs(j.id, j.attempts, j.state, j.hold_reason)
        AND (_skein_live_dependency(j.id) IS NULL OR _skein_dependency_error(j.id) IS NOT NULL))
FROM (SELECT job_id FROM skein_review_requests WHERE queue = q.name
    ORDER BY transaction_id {{limit}}) AS r

-- name: ages(queues: text[], have_lapsed: bool[], have_suspended: bool[], now: int, earliest: int,
--     limit: int, examined: int)
--     -> many (queue: text, dead_since: int?, dropped_at: int?, paused_due_since: int?,
--     lapsed_since: int?, resumable_since: int?, future_times: int)
WITH signalled (queue, since) AS MATERIALIZED ({{signalled_jobs}})
SELECT q.name AS queue,
    (SELECT j.ended_at FROM skein_jobs j
        WHERE j.queue = q.name AND j.state = _skein_dead() AND j.ended_at >= :earliest::bigint
        ORDER BY j.ended_at LIMIT 1) AS dead_since,
    (SELECT max(u.dropped_at) FROM skein_usage u WHERE u.queue = q.name
        AND u.transaction_id >= (SELECT * FROM _skein_usage_horizon(q.name))) AS dropped_at,
    CASE WHEN q.name IN (SELECT queue FROM skein_paused_queues)
        THEN (SELECT min(run_at) FROM ({{next_due_jobs}}) AS due) END AS paused_due_since,
    CASE WHEN q.has_lapsed THEN (
        SELECT min((SELECT s.leased_until FROM skein_shown_jobs s WHERE s.id = lease.id))
        FROM ({{first_leases}}) AS lease) END AS lapsed_since,
    CASE WHEN q.has_suspended THEN least(
        (SELECT min(since) FROM signalled WHERE queue = q.name),
        (SELECT min(since) FROM ({{unreviewed_waits}}) AS waits (since))) END AS resumable_since,
    (SELECT count(*) FROM _skein_future_jobs(q.name, :now, :examined)) AS future_times
FROM unnest(:queues::text[], :have_lapsed::boolean[], :have_suspended::boolean[])
    AS q (name, has_lapsed, has_suspended);

-- name: messages(oldest_seq: int?, now: real, earliest: int, latest: int, limit: int,
--     time_limit: int, lease_limit: int, examined: int)
--     -> one (messages: int, bytes: int, waiting_since: real?, running_since: real?,
--     running_group: text?, future_times: int)
-- Written for the default prefix. The message `:oldest_seq` is at least as old as any later one.
-- Tables that only other programs have used lack two columns, whose names then refer to `missing`.
SELECT sample.*,
    (SELECT m.published_at FROM (
        SELECT seq, published_at FROM harel_transport_messages WHERE seq >= :oldest_seq::bigint
        ORDER BY seq LIMIT (SELECT :time_limit::bigint)) AS m
    WHERE m.published_at BETWEEN :earliest::bigint AND :latest::bigint
    ORDER BY m.seq LIMIT 1) AS waiting_since,
    running.*,
    (SELECT count(*) FROM (
        SELECT claimed_at, lock_expiry FROM harel_transport_groups
        WHERE locked_by IS NOT NULL AND lock_expiry > :latest::bigint::float8
        ORDER BY lock_expiry DESC LIMIT (SELECT :examined::bigint)) AS g
    WHERE g.claimed_at > :latest::bigint::float8 AND g.claimed_at <= g.lock_expiry) AS future_times
FROM (SELECT NULL::float8 AS published_at, NULL::float8 AS claimed_at) AS missing
CROSS JOIN (SELECT {{totals}} FROM (
    SELECT octet_length(event) AS size FROM harel_transport_messages
    ORDER BY seq DESC {{limit}}) AS s
) AS sample (messages, bytes)
LEFT JOIN LATERAL (
    SELECT g.claimed_at AS running_since, g.group_id AS running_group FROM (
        SELECT group_id, locked_by, claimed_at FROM harel_transport_groups
        WHERE locked_by IS NOT NULL AND lock_expiry >= :now::float8
        ORDER BY lock_expiry LIMIT (SELECT :lease_limit::bigint)) AS g
    WHERE g.locked_by <> '__parked__' AND g.claimed_at BETWEEN :earliest::bigint AND :now::float8
    ORDER BY g.claimed_at LIMIT 1) AS running ON true;

-- name: failing_message(earliest: int, latest: int, limit: int)
--     -> one (group_id: text, published_at: real)
-- Written for the default prefix. An error outlives its message.
SELECT m.group_id, m.published_at FROM (
    SELECT e.seq FROM skein_message_errors e WHERE e.transport = left('harel_', -1)
        AND e.seq >= (SELECT min(seq) FROM harel_transport_messages)
    ORDER BY e.seq LIMIT (SELECT :limit::bigint)) AS failed
CROSS JOIN LATERAL (SELECT group_id, published_at FROM harel_transport_messages
    WHERE seq = failed.seq OFFSET 0) AS m
WHERE m.published_at BETWEEN :earliest::bigint AND :latest::bigint ORDER BY failed.seq LIMIT 1;
