-- The bounded counts of an inventory; see backend/census.hpp. Times are epoch seconds, except for
-- `due_at` and `:exact_now`, which are microseconds.

-- fragment: is_held
(j.state IN (_skein_held(), _skein_waiting())) IS TRUE

-- fragment: is_due
(_skein_falls_due_at(j.state, j.run_at, j.due_at) <= :exact_now::bigint)

-- fragment: is_suspended
(_skein_may_be_suspended(j) IS TRUE AND (j.state = _skein_waiting() OR NOT {{is_due}} AND (
    SELECT true FROM skein_steps step
    WHERE step.job_id = j.id AND step.suspended_attempt = j.attempts
    ORDER BY step.number DESC LIMIT 1) IS TRUE))

-- fragment: has_lapsed
(j.leased_until < :now::bigint AND NOT EXISTS (SELECT FROM skein_heartbeats b
    WHERE b.id = j.id AND b.attempt = j.attempts AND b.leased_until >= :now OFFSET 0))

-- ---- Counting up to a limit --------------------------------------------------------------------

-- fragment: next_name
SELECT j.queue FROM skein_jobs j WHERE j.queue > w.name

-- name: queue_names() -> many text
-- Finds each queue with one lookup in each index that has it. The result always has the empty name.
WITH RECURSIVE walk (part, name) AS (
    SELECT part, ''
    FROM unnest(ARRAY['pending', 'scheduled', 'processing', 'held', 'ended']) AS part
    UNION ALL
    SELECT w.part, CASE w.part
        WHEN 'pending' THEN ({{next_name}} AND j.state = _skein_pending() ORDER BY 1 LIMIT 1)
        WHEN 'scheduled' THEN ({{next_name}} AND j.state = _skein_scheduled() ORDER BY 1 LIMIT 1)
        WHEN 'processing' THEN ({{next_name}} AND j.state = _skein_processing() ORDER BY 1 LIMIT 1)
        WHEN 'held' THEN ({{next_name}} AND {{is_held}} ORDER BY 1 LIMIT 1)
        ELSE ({{next_name}} AND j.state >= _skein_finished() ORDER BY 1 LIMIT 1) END
    FROM walk w WHERE w.name IS NOT NULL
)
SELECT DISTINCT name FROM walk WHERE name IS NOT NULL ORDER BY name;

-- fragment: pending_jobs
skein_jobs j WHERE j.queue = t.name AND j.state = _skein_pending() AND j.worker IS NULL

-- fragment: oldest_of_low_priorities
WITH RECURSIVE levels (level) AS (
    (SELECT ~j.priority FROM {{pending_jobs}} ORDER BY _skein_ready_position(j) DESC LIMIT 1)
    UNION ALL
    SELECT (SELECT ~j.priority FROM {{pending_jobs}} AND _skein_ready_position(j) < ARRAY[level]
        ORDER BY _skein_ready_position(j) DESC LIMIT 1)
    FROM levels WHERE level IS NOT NULL
)
SELECT min((SELECT j.run_at FROM {{pending_jobs}}
    AND _skein_ready_position(j) BETWEEN ARRAY[level] AND ARRAY[level, NULL]
    ORDER BY _skein_ready_position(j) LIMIT 1))
FROM (SELECT level FROM levels LIMIT :priorities) AS lowest

-- name: count_jobs(names: text[], parts: text[], now: int, exact_now: int, limit: int,
--     priorities: int) -> many (count: int, skipped: int, earliest: int?, due_at: int?)
-- Returns a row for each element. `due_at` is the first exact due time, which may be that of a
-- later job.
SELECT c.count, c.skipped, least(c.earliest,
    CASE WHEN t.part = 'pending' AND c.count = :limit::bigint
        THEN ({{oldest_of_low_priorities}}) END) AS earliest,
    c.due_at
FROM unnest(:names::text[], :parts::text[]) WITH ORDINALITY AS t (name, part, number)
CROSS JOIN LATERAL (
    SELECT count(*), count(*) FILTER (WHERE is_skipped) AS skipped, min(run_at) AS earliest,
        min(due_at) AS due_at
    FROM (
        (SELECT j.run_at, NULL::bigint AS due_at, false AS is_skipped
        FROM {{pending_jobs}} AND t.part = 'pending'
        ORDER BY _skein_ready_position(j))
        UNION ALL
        (SELECT j.run_at, j.due_at, false FROM skein_jobs j
        WHERE t.part = 'due' AND j.queue = t.name
            AND j.state = _skein_scheduled() AND j.run_at <= :now::bigint + 1 AND {{is_due}}
        ORDER BY j.run_at)
        UNION ALL
        (SELECT j.run_at, j.due_at, {{is_suspended}} FROM skein_jobs j
        WHERE t.part = 'later' AND j.queue = t.name
            AND j.state = _skein_scheduled() AND j.run_at > :now AND NOT {{is_due}}
        ORDER BY j.run_at)
        UNION ALL
        SELECT NULL, NULL, _skein_may_be_suspended(j) FROM skein_jobs j
        WHERE t.part = 'held' AND j.queue = t.name AND {{is_held}}
        UNION ALL
        SELECT NULL, NULL, NOT {{is_suspended}} FROM skein_jobs j
        WHERE t.part = 'suspended' AND j.queue = t.name AND _skein_may_be_suspended(j)
        UNION ALL
        SELECT NULL, NULL, false FROM skein_jobs j
        WHERE t.part IN ('leased', 'lapsed') AND j.queue = t.name
            AND j.state = _skein_processing() AND {{has_lapsed}} = (t.part = 'lapsed')
        UNION ALL
        SELECT NULL, NULL, false FROM skein_jobs j WHERE t.part = 'lapsed' AND j.queue = t.name
            AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE
        UNION ALL
        SELECT NULL, NULL, false FROM skein_jobs j
        WHERE t.part IN ('finished', 'dead') AND j.queue = t.name
            AND j.state >= _skein_finished()
            AND j.state = CASE t.part WHEN 'dead' THEN _skein_dead() ELSE _skein_finished() END
        LIMIT :limit) AS jobs) AS c
ORDER BY t.number;

-- name: channel_names() -> many text
WITH RECURSIVE walk (name) AS (
    (SELECT channel FROM skein_notifications ORDER BY 1 LIMIT 1)
    UNION ALL
    SELECT (SELECT channel FROM skein_notifications WHERE channel > name ORDER BY 1 LIMIT 1)
    FROM walk WHERE name IS NOT NULL
)
SELECT name FROM walk WHERE name IS NOT NULL;

-- name: count_notifications(names: text[], limit: int) -> many int
SELECT (SELECT count(*)
    FROM (SELECT FROM skein_notifications WHERE channel = t.name LIMIT :limit) AS n)
FROM unnest(:names::text[]) WITH ORDINALITY AS t (name, number) ORDER BY t.number;

-- ---- Samples -----------------------------------------------------------------------------------

-- fragment: sampled_pages
-- Divides the table `t.name` into at most `t.pages` stretches of `stride` pages, and picks one page
-- of each. The same pages are picked until the table has doubled, so an estimate does not jump
-- between two looks. TABLESAMPLE would spread them less evenly, and the planner's statistics lag
-- behind an incident.
LATERAL (
    SELECT stride, format('(%s,0)', number)::tid AS first,
        format('(%s,0)', number + 1)::tid AS beyond
    FROM (SELECT pg_relation_size(t.name) / current_setting('block_size')::int) AS whole (size),
        LATERAL (SELECT 1::bigint << ceil(log(2, greatest(size::numeric / t.pages, 1)))::int
            OFFSET 0) AS s (stride),
        generate_series(0, size - 1, stride) AS start,
        LATERAL (SELECT start + (hashint8(start) & (stride - 1))) AS picked (number)
    OFFSET 0) AS page

-- fragment: is_on_page
ctid >= page.first AND ctid < page.beyond

-- row: sample_row(name: text, part: text, count: int)

-- name: sample_jobs(now: int, exact_now: int) -> many sample_row
SELECT job.name, job.part, count(*) * min(page.stride) AS count
FROM (SELECT 'skein_jobs'::regclass, 2048) AS t (name, pages), {{sampled_pages}}, LATERAL (
    SELECT j.queue COLLATE "C" AS name, CASE j.state
        WHEN _skein_pending() THEN CASE WHEN j.worker IS NULL THEN 'pending' ELSE 'lapsed' END
        WHEN _skein_scheduled() THEN CASE WHEN {{is_due}} THEN 'due'
            WHEN {{is_suspended}} THEN 'suspended' ELSE 'later' END
        WHEN _skein_processing() THEN CASE WHEN {{has_lapsed}} THEN 'lapsed' ELSE 'leased' END
        WHEN _skein_finished() THEN 'finished'
        WHEN _skein_dead() THEN 'dead'
        ELSE CASE WHEN _skein_may_be_suspended(j) THEN 'suspended' ELSE 'held' END
        END COLLATE "C" AS part
    FROM skein_jobs j WHERE {{is_on_page}} OFFSET 0) AS job
GROUP BY job.name, job.part;

-- name: sample_notifications() -> many sample_row
SELECT n.channel AS name, '' AS part, count(*) * min(page.stride) AS count
FROM (SELECT 'skein_notifications'::regclass, 256) AS t (name, pages), {{sampled_pages}},
    LATERAL (SELECT channel FROM skein_notifications WHERE {{is_on_page}} OFFSET 0) AS n
GROUP BY n.channel;

-- ---- Concurrency keys ---------------------------------------------------------------------------

-- fragment: is_live_with_key
j.queue = :queue AND j.limit_key IS NOT NULL AND j.state < _skein_finished()

-- name: count_keys(queue: text, max_jobs: int, limit: int)
--     -> many (key: text, live: int, processing: int, is_estimated: bool, concurrency: int?)
-- The keys with the most jobs. If more than `:max_jobs` jobs have a key, a sample decides.
WITH counted AS MATERIALIZED (
    SELECT j.limit_key AS key, count(*) AS live
    FROM (SELECT j.limit_key FROM skein_jobs j WHERE {{is_live_with_key}}
        ORDER BY j.limit_key LIMIT :max_jobs::bigint + 1) AS j
    GROUP BY j.limit_key
), method AS (
    SELECT sum(live) > :max_jobs AS is_estimated FROM counted
), largest AS (
    SELECT * FROM (
        SELECT * FROM counted WHERE NOT (SELECT is_estimated FROM method)
        UNION ALL
        SELECT job.limit_key, count(*) * min(page.stride)
        FROM (SELECT 'skein_jobs'::regclass, 2048) AS t (name, pages), {{sampled_pages}}, LATERAL (
            SELECT j.limit_key FROM skein_jobs j
            WHERE {{is_on_page}} AND ({{is_live_with_key}}) IS TRUE OFFSET 0) AS job
        WHERE (SELECT is_estimated FROM method) GROUP BY job.limit_key) AS keys
    ORDER BY live DESC, key COLLATE "C" LIMIT :limit
), claimed AS MATERIALIZED (
    SELECT j.limit_key AS key, count(*) AS processing FROM skein_jobs j
    WHERE j.queue = :queue AND (j.state < _skein_finished() AND j.worker IS NOT NULL) IS TRUE
    GROUP BY j.limit_key
)
SELECT k.key, k.live, coalesce(c.processing, 0) AS processing, method.is_estimated,
    (SELECT s.concurrency FROM skein_key_settings s WHERE s.queue = :queue AND s.key = k.key)
        AS concurrency
FROM largest k LEFT JOIN claimed c USING (key), method
ORDER BY k.live DESC, k.key COLLATE "C";

-- ---- Transports, written for the default prefix ------------------------------------------------

-- name: is_large_transport(limit: int) -> exists
SELECT 1 WHERE (SELECT true FROM harel_transport_messages ORDER BY seq OFFSET :limit LIMIT 1)
    OR (SELECT true FROM harel_transport_groups ORDER BY group_id OFFSET :limit LIMIT 1);

-- fragment: is_blocked
(g.locked_by IS NOT NULL AND g.lock_expiry >= :now::float8)

-- name: estimate_transport(now: real, limit: int)
--     -> one (messages: int, groups: int, blocked: int, in_flight: int, orphans: int, ghosts: int,
--     oldest_seq: int?, oldest_group: text)
-- A block is a lease or a park. Leases are short, so they are among the blocks that end first.
-- Nobody claims messages whose group has no row (orphans), so they end up among the oldest.
WITH blocks AS MATERIALIZED (
    SELECT g.locked_by FROM harel_transport_groups g WHERE {{is_blocked}}
    ORDER BY g.lock_expiry LIMIT :limit
), oldest AS MATERIALIZED (
    SELECT m.*, m.seq = min(m.seq) OVER (PARTITION BY m.group_id) AS is_head,
        (SELECT {{is_blocked}} IS TRUE FROM harel_transport_groups g
            WHERE g.group_id = m.group_id) AS is_blocked
    FROM (SELECT seq, group_id FROM harel_transport_messages ORDER BY seq LIMIT :limit) AS m
), first_groups AS MATERIALIZED (
    SELECT group_id FROM harel_transport_groups ORDER BY group_id LIMIT :limit
), sampled AS MATERIALIZED (
    SELECT sum(page.stride) AS groups, sum(page.stride) FILTER (WHERE {{is_blocked}}) AS blocked
    FROM (SELECT 'harel_transport_groups'::regclass, 256) AS t (name, pages), {{sampled_pages}},
        LATERAL (SELECT locked_by, lock_expiry FROM harel_transport_groups
            WHERE {{is_on_page}} OFFSET 0) AS g
)
SELECT greatest((SELECT count(*) FROM oldest), (
        SELECT sum(page.stride * (SELECT count(*) FROM harel_transport_messages
            WHERE {{is_on_page}}))
        FROM (SELECT 'harel_transport_messages'::regclass, 256) AS t (name, pages),
            {{sampled_pages}})) AS messages,
    (SELECT greatest(count(*), CASE WHEN count(*) = :limit THEN sampled.groups END)
        FROM first_groups) AS groups,
    (SELECT greatest(count(*), CASE WHEN count(*) = :limit THEN sampled.blocked END)
        FROM blocks) AS blocked,
    (SELECT count(*) FROM blocks WHERE locked_by <> '__parked__') AS in_flight,
    (SELECT count(*) FROM oldest WHERE is_head AND is_blocked IS NULL) AS orphans,
    (SELECT count(*) FROM first_groups g
        WHERE NOT EXISTS (SELECT FROM harel_transport_messages m
            WHERE m.group_id = g.group_id OFFSET 0)) AS ghosts,
    waiting.seq AS oldest_seq, waiting.group_id AS oldest_group
FROM sampled LEFT JOIN (
    SELECT seq, group_id FROM oldest WHERE (is_head AND is_blocked) IS NOT TRUE
    ORDER BY seq LIMIT 1) AS waiting ON true;
