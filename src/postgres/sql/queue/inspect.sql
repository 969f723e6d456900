-- Finds, lists and counts jobs, in the states that users see. `:clock` is the user's time in epoch
-- seconds, or NULL for the server's. A condition of a filter is off if its parameter is NULL.

-- fragment: exact_now
-- A schema of 0.2 lacks `skein_instant`.
(SELECT round(coalesce(:clock::float8, extract(epoch FROM clock_timestamp())) * 1000000)::bigint)

-- fragment: without_due_at
-- Reads also work on a schema that lacks the column `due_at`. A subquery then finds this one instead.
(SELECT NULL::bigint AS due_at) AS older_schema

-- fragment: due_at
-- The exact due time of a job that is scheduled or held for other jobs, in microseconds, or NULL.
(SELECT (SELECT due_at FROM skein_jobs e WHERE e.id = j.id AND j.state IN (skein_scheduled(), skein_waiting()))
    FROM {{without_due_at}})

-- fragment: first_due_at
-- The first exact due time in the queue `span.queue` that is rounded up to `span.second`, and that is after
-- `span.after`, if that is not NULL.
(SELECT (SELECT due_at FROM skein_jobs e WHERE e.queue = span.queue AND (e.state = skein_scheduled()) IS TRUE
            AND due_at > greatest(span.after, (least(greatest(span.second, -4e12), 4e12)::bigint - 1) * 1000000)
            AND due_at <= least(greatest(span.second, -4e12), 4e12)::bigint * 1000000
        ORDER BY 1 LIMIT 1)
    FROM {{without_due_at}})

-- fragment: is_due
-- A job that has fallen due counts as pending, although only the next claim stores that state.
(j.shown = skein_shown_scheduled() AND NOT j.is_held AND (j.run_at <= (SELECT skein_now(:clock))
    OR j.run_at = (SELECT skein_now(:clock) + 1) AND ({{due_at}} <= {{exact_now}}) IS TRUE))

-- fragment: lapses
-- In a schema that does not have this column yet, the name refers to the outer one.
CASE WHEN j.attempts = j.uncounted THEN 0 ELSE (
    SELECT (SELECT lapses FROM skein_jobs own WHERE own.id = j.id)
    FROM (SELECT 0::bigint AS lapses) AS missing) END

-- row: job_row(id: int, queue: text, payload: text, shown: int, priority: int, run_at: int,
--     is_held: bool, worker: text?, leased_until: int?, claimed_at: int?, attempts: int,
--     max_attempts: int, created_at: int, expires_at: int?, ended_at: int?, headers: text?,
--     errors: text, progress: real?, progress_text: text?, last_error: text?, turn_priority: int,
--     due_at: int?, exact_now: int,
--     turn_time: int, uncounted: int, lapses: int,
--     origin_transport: text?, origin_group: text?, is_due: bool,
--     is_paused: bool, holding_key: text?, list: text?, awaits_jobs: bool,
--     turn: int, turn_number: int, is_match: bool, is_last_checked: bool)
-- The columns named `turn` are the job's position in its list. A page with a filter also has the last job
-- that it has checked, so that the next page can go on from there.

-- fragment: origin_columns
-- In a schema that is not upgraded, the names refer to the NULLs of the enclosing queries.
(SELECT (SELECT origin_transport FROM skein_jobs o WHERE o.id = j.id AND j.state = skein_dead())
        FROM (SELECT NULL::text AS origin_transport) AS missing) AS origin_transport,
    (SELECT (SELECT origin_group FROM skein_jobs o WHERE o.id = j.id AND j.state = skein_dead())
        FROM (SELECT NULL::text AS origin_group) AS missing) AS origin_group

-- fragment: list
-- This and the next two fragments work like the one above.
(SELECT (SELECT hold_subject FROM skein_jobs w WHERE w.id = j.id AND j.state = skein_waiting())
        FROM (SELECT NULL::text AS hold_subject) AS missing)

-- fragment: awaits_jobs
(SELECT (SELECT hold_reason FROM skein_jobs w WHERE w.id = j.id AND j.state = skein_waiting())
        FROM (SELECT NULL::text AS hold_reason) AS missing) IS NOT DISTINCT FROM 'other_jobs'

-- fragment: list_due_at
(SELECT (SELECT list_due_at FROM skein_shown_jobs w WHERE w.id = j.id)
        FROM (SELECT NULL::bigint AS list_due_at) AS missing)

-- fragment: select_job_info
-- `p` has the position of the job.
SELECT j.id, j.queue, j.payload, j.shown, j.priority, j.run_at, j.is_held, j.worker, j.leased_until,
    CASE WHEN j.leased_until >= (SELECT skein_now(:clock)) THEN j.claimed_at END AS claimed_at,
    j.attempts, j.max_attempts, j.created_at, j.expires_at, j.ended_at, j.headers, j.errors,
    j.progress, j.progress_text, j.last_error, p.turn_priority,
    {{due_at}} AS due_at, {{exact_now}} AS exact_now, p.turn_time, j.uncounted,
    {{lapses}} AS lapses, {{origin_columns}}, {{is_due}} AS is_due,
    j.is_held AND EXISTS (SELECT FROM skein_paused_queues q WHERE q.queue = j.queue) AS is_paused,
    CASE WHEN j.state = skein_held() THEN j.limit_key END AS holding_key, {{list}} AS list,
    {{awaits_jobs}} AS awaits_jobs, p.turn, p.turn_number, p.is_match, p.is_last_checked
FROM skein_shown_jobs j

-- fragment: own_position
LATERAL (SELECT j.turn, j.turn_priority, j.turn_time, j.id AS turn_number, true AS is_match,
    false AS is_last_checked) AS p

-- name: find(queue: text, id: int, clock: real?) -> one job_row
{{select_job_info}}, {{own_position}} WHERE j.queue = :queue AND j.id = :id;

-- name: find_in_any_queue(id: int, clock: real?) -> one job_row
{{select_job_info}}, {{own_position}} WHERE j.id = :id;

-- fragment: job_columns
id, queue, payload, shown, priority, run_at, is_held, worker, leased_until, claimed_at, attempts,
    max_attempts, created_at, expires_at, ended_at, headers, errors, progress, progress_text,
    last_error, turn_priority, due_at, exact_now, turn_time, uncounted, lapses,
    origin_transport, origin_group, is_due, is_paused, holding_key, list, awaits_jobs,
    turn, turn_number, is_match, is_last_checked

-- fragment: bytes_before
-- A page ends with the job whose payload makes it long enough. PostgreSQL knows the length of a
-- payload without reading it, and the window keeps the order of the rows.
sum(octet_length(job.payload)) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)

-- fragment: may_be_of_kind
-- The payload has the kind in quotes, or a member that could be `kind` has a text with an escape.
-- The client decides among these candidates; see `operations/queue/candidates.hpp`.
(:kind::text IS NULL OR strpos(j.payload, '"' || :kind || '"') > 0
    OR j.payload ~ E'(d|0064)"\\s*:\\s*"[^"]*\\\\')

-- fragment: max_checked
(least(:limit::bigint, 1000000000) + 1000)

-- fragment: is_last_checked
row_number() OVER (ROWS UNBOUNDED PRECEDING) = {{max_checked}} AS is_last_checked

-- fragment: select_page
-- Nothing here sorts, so `checked` is read only as far as the page needs it.
SELECT {{job_columns}} FROM (
    SELECT job.*, {{bytes_before}} AS bytes_before
    FROM (SELECT * FROM checked WHERE is_match OR is_last_checked LIMIT :limit) AS p,
        LATERAL ({{select_job_info}} WHERE j.id = p.id OFFSET 0) AS job
) AS page
WHERE coalesce(page.bytes_before, 0) < skein_max_page_bytes()

-- fragment: without_turns
-- Like `without_due_at`.
(SELECT NULL::bigint AS released_at, NULL::bigint AS release_number) AS schema_without_turns

-- fragment: ready_order
coalesce(released_at, j.run_at), coalesce(release_number, j.id)

-- fragment: claimed_ids
-- Those of the queue `s.queue`.
SELECT j.id FROM skein_jobs j WHERE j.queue = s.queue AND j.state = skein_processing()
UNION ALL
SELECT j.id FROM skein_jobs j
WHERE j.queue = s.queue AND (j.state = skein_pending() AND j.worker IS NOT NULL) IS TRUE

-- fragment: list_scope
-- A key with few jobs is looked up, and they are sorted. Every other list walks the indexes.
SELECT :queue::text AS queue, skein_now(:clock) AS now, keyed.ids AS keyed_ids,
    EXISTS (SELECT FROM skein_paused_queues WHERE queue = :queue) AS is_paused,
    num_nonnulls(:unique_key::text, :limit_key::text) = 0 OR cardinality(keyed.ids) > 1000 AS walks
FROM (SELECT ARRAY(
    SELECT id FROM skein_jobs WHERE queue = :queue::text AND unique_key = :unique_key::text
        AND state < skein_finished()
    UNION ALL
    SELECT id FROM skein_jobs WHERE queue = :queue AND limit_key = :limit_key::text
        AND state < skein_finished() AND :unique_key IS NULL
    LIMIT 1001) OFFSET 0) AS keyed (ids)
OFFSET 0

-- fragment: scheduled_start
-- A list of scheduled jobs begins behind those that have fallen due.
(greatest(ARRAY[:after_time::bigint, :after_id::bigint],
    CASE WHEN :state::bigint = skein_shown_scheduled() AND NOT s.is_paused
        THEN ARRAY[s.now, skein_max_bigint()] END))

-- fragment: walk_scheduled
SELECT skein_turn_scheduled(), 0::bigint, j.run_at, j.id, j.id FROM skein_jobs j
WHERE s.walks AND :after_turn::bigint = skein_turn_scheduled() AND :after_priority::bigint = 0
    AND (:state::bigint IS NULL OR :state = skein_shown_scheduled()
        OR :state = skein_shown_pending() AND NOT s.is_paused)
    AND j.queue = s.queue AND j.state = skein_scheduled()
    AND (j.run_at, j.id) > ({{scheduled_start}}[1], {{scheduled_start}}[2])
    AND j.run_at <= CASE :state WHEN skein_shown_pending() THEN s.now + 1 ELSE skein_max_bigint() END
ORDER BY j.run_at, j.id

-- fragment: walk_held
-- The priority -1 puts these jobs behind the scheduled ones.
SELECT skein_turn_scheduled(), -1::bigint, 0::bigint, j.id + 0, j.id FROM skein_jobs j
WHERE s.walks AND :after_turn = skein_turn_scheduled()
    AND (:state IS NULL OR :state = skein_shown_scheduled())
    AND j.queue = s.queue AND (j.state IN (skein_held(), skein_waiting())) IS TRUE
    AND j.id + 0 > CASE :after_priority WHEN 0 THEN skein_min_bigint() ELSE :after_id END
ORDER BY j.id + 0

-- fragment: walk_pending
-- A pause changes no rows, so the jobs that it holds keep their positions.
SELECT skein_turn_pending(), j.priority, {{ready_order}}, j.id FROM skein_jobs j
WHERE s.walks AND (:state IS NULL
        OR :state = CASE WHEN s.is_paused THEN skein_shown_scheduled() ELSE skein_shown_pending() END)
    AND j.queue = s.queue AND j.state = skein_pending() AND j.worker IS NULL

-- fragment: sort_others
-- The jobs of a key, or else the claimed ones, whose heartbeats keep any index from having their order.
SELECT o.* FROM unnest(CASE WHEN NOT s.walks THEN s.keyed_ids
        WHEN :state IS NULL OR :state = skein_shown_processing() THEN ARRAY({{claimed_ids}}) END) AS listed (id),
    LATERAL (
        SELECT skein_turn_processing(), 0::bigint, j.leased_until, j.id, j.id FROM skein_shown_jobs j
        WHERE j.id = listed.id AND j.is_claimed IS TRUE
        UNION ALL
        SELECT skein_turn_pending(), j.priority, {{ready_order}}, j.id FROM skein_jobs j
        WHERE NOT s.walks AND j.id = listed.id AND (j.state = skein_pending() AND j.worker IS NULL) IS TRUE
        UNION ALL
        SELECT skein_turn_scheduled(), CASE j.state WHEN skein_scheduled() THEN 0 ELSE -1 END,
            CASE j.state WHEN skein_scheduled() THEN j.run_at ELSE 0 END, j.id, j.id FROM skein_jobs j
        WHERE NOT s.walks AND j.id = listed.id AND j.state NOT IN (skein_pending(), skein_processing())
        OFFSET 0) AS o (turn, priority, time, number, id)
WHERE (o.turn, ~o.priority, o.time, o.number) > (:after_turn, ~ :after_priority, :after_time, :after_id)
ORDER BY o.turn, o.priority DESC, o.time, o.number

-- name: list_live(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, due_before: int?, payload_part: text?, kind: text?,
--     is_retrying: bool, after_turn: int, after_priority: int, after_time: int, after_id: int,
--     limit: int, clock: real?) -> many job_row
-- `control.sql` has the same filter.
WITH positions (turn, turn_priority, turn_time, turn_number, id) AS (
    SELECT walked.* FROM {{without_turns}}, ({{list_scope}}) AS s, LATERAL (
        ({{walk_scheduled}})
        UNION ALL
        ({{walk_held}})
        UNION ALL
        ({{walk_pending}} AND :after_turn = skein_turn_scheduled() ORDER BY j.priority DESC, {{ready_order}})
        UNION ALL
        ({{walk_pending}} AND :after_turn = skein_turn_pending() AND j.priority = :after_priority
            AND ({{ready_order}}) > (:after_time, :after_id) ORDER BY {{ready_order}})
        UNION ALL
        ({{walk_pending}} AND :after_turn = skein_turn_pending() AND j.priority < :after_priority
        ORDER BY j.priority DESC, {{ready_order}})
        UNION ALL
        ({{sort_others}})
        LIMIT {{max_checked}}) AS walked
), checked AS (
    SELECT p.*, {{is_last_checked}}, (
        SELECT (:state IS NULL OR :state = CASE WHEN {{is_due}} THEN skein_shown_pending() ELSE j.shown END)
            AND (:unique_key IS NULL OR j.unique_key = :unique_key)
            AND (:limit_key IS NULL OR j.limit_key = :limit_key)
            AND (:min_priority::bigint IS NULL OR j.priority >= :min_priority)
            AND (:created_before::bigint IS NULL OR j.created_at < :created_before)
            AND (:due_before::bigint IS NULL OR j.run_at < :due_before)
            AND (:payload_part::text IS NULL OR strpos(j.payload, :payload_part) > 0)
            AND {{may_be_of_kind}}
            AND (NOT :is_retrying::bool OR j.attempts - j.is_claimed::int > j.uncounted)
        FROM skein_shown_jobs j WHERE j.id = p.id) AS is_match
    FROM positions p
)
{{select_page}};

-- fragment: walk_ended
-- `:state` is finished or dead. The constant condition on the state lets a generic plan use the
-- index of ended jobs. `dead_letters.sql` has the same filter.
SELECT 0 AS turn, 0 AS turn_priority, j.ended_at AS turn_time, j.id AS turn_number, j.id,
    (:last_error::text IS NULL OR j.last_error = :last_error)
        AND (:error_part::text IS NULL OR strpos(j.last_error, :error_part) > 0)
        AND (:payload_part::text IS NULL OR strpos(j.payload, :payload_part) > 0)
        AND {{may_be_of_kind}} AS is_match
FROM skein_jobs j WHERE j.queue = :queue AND j.state = :state::bigint AND j.state >= skein_finished()

-- fragment: oldest_start
(greatest(ARRAY[:after_time::bigint, :after_id::bigint],
    ARRAY[coalesce(:ended_since::bigint, skein_min_bigint()), skein_min_bigint()]))

-- name: list_ended(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, payload_part: text?, kind: text?, after_time: int,
--     after_id: int, limit: int, clock: real?) -> many job_row
WITH checked AS (
    SELECT *, {{is_last_checked}} FROM (
        {{walk_ended}} AND (j.ended_at, j.id) > ({{oldest_start}}[1], {{oldest_start}}[2])
            AND j.ended_at <= coalesce(skein_add(:ended_before::bigint, -1), skein_max_bigint())
        ORDER BY j.ended_at, j.id LIMIT {{max_checked}}) AS walked
)
{{select_page}};

-- fragment: newest_start
-- In an array, NULL is greater than every number.
(least(ARRAY[:after_time::bigint, :after_id::bigint], ARRAY[:ended_before::bigint, skein_min_bigint()]))

-- name: list_ended_newest_first(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, payload_part: text?, kind: text?, after_time: int,
--     after_id: int, limit: int, clock: real?) -> many job_row
WITH checked AS (
    SELECT *, {{is_last_checked}} FROM (
        {{walk_ended}} AND (j.ended_at, j.id) < ({{newest_start}}[1], {{newest_start}}[2])
            AND j.ended_at >= coalesce(:ended_since::bigint, skein_min_bigint())
        ORDER BY j.ended_at DESC, j.id DESC LIMIT {{max_checked}}) AS walked
)
{{select_page}};

-- row: counts_row(queue: text, pending: int, scheduled: int, held: int, processing: int,
--     lapsed: int, finished: int, dead: int, oldest_pending: int?, next_due: int?,
--     oldest_due_at: int?, next_due_at: int?)
-- The last two are the exact forms of the two before them, in microseconds, if they have any.

-- fragment: has_fallen_due
-- Like `is_due`, for a scheduled row of the table.
(j.run_at <= (SELECT skein_now(:clock))
    OR j.run_at = (SELECT skein_now(:clock) + 1) AND (due_at <= {{exact_now}}) IS TRUE)

-- fragment: select_parts
-- The view would cost lookups for each job. This needs them only for claimed jobs.
SELECT j.queue, j.run_at, CASE
    WHEN j.state = skein_dead() THEN 'dead'
    WHEN j.state = skein_finished() THEN 'finished'
    WHEN j.state = skein_processing() OR j.state = skein_pending() AND j.worker IS NOT NULL THEN (
        SELECT CASE WHEN s.leased_until < (SELECT skein_now(:clock)) THEN 'lapsed' ELSE 'leased' END
        FROM skein_shown_jobs s WHERE s.id = j.id)
    WHEN j.state IN (skein_held(), skein_waiting()) OR j.queue IN (SELECT queue FROM skein_paused_queues)
        THEN 'held'
    WHEN j.state = skein_pending() OR {{has_fallen_due}} THEN 'pending'
    ELSE 'later' END AS part
FROM skein_jobs j

-- fragment: select_counts
SELECT queue,
    count(*) FILTER (WHERE part = 'pending') AS pending,
    count(*) FILTER (WHERE part IN ('later', 'held')) AS scheduled,
    count(*) FILTER (WHERE part = 'held') AS held,
    count(*) FILTER (WHERE part IN ('leased', 'lapsed')) AS processing,
    count(*) FILTER (WHERE part = 'lapsed') AS lapsed,
    count(*) FILTER (WHERE part = 'finished') AS finished,
    count(*) FILTER (WHERE part = 'dead') AS dead,
    min(run_at) FILTER (WHERE part = 'pending') AS oldest_pending,
    min(run_at) FILTER (WHERE part = 'later') AS next_due
FROM {{without_due_at}}

-- fragment: exact_times_of_counts
(SELECT {{first_due_at}} FROM (SELECT c.queue, c.oldest_pending, NULL::bigint)
    AS span (queue, second, after)) AS oldest_due_at,
(SELECT {{first_due_at}} FROM (SELECT c.queue, c.next_due, {{exact_now}})
    AS span (queue, second, after)) AS next_due_at

-- name: count_queue(clock: real?, queue: text) -> one counts_row
SELECT c.*, {{exact_times_of_counts}}
FROM ({{select_counts}}, LATERAL ({{select_parts}} WHERE j.queue = :queue OFFSET 0) AS j GROUP BY queue) AS c;

-- name: count_all_queues(clock: real?) -> many counts_row
SELECT c.*, {{exact_times_of_counts}}
FROM ({{select_counts}}, LATERAL ({{select_parts}} OFFSET 0) AS j GROUP BY queue) AS c;

-- row: standing_row(slots: int?, limit_key: text?, jobs_ahead: int, may_have_more_ahead: bool,
--     claimed_of_key: int, claimed_of_queue: int, is_delayed: bool, key_holder: int?)
-- There is a row for each holder of the key, and at least one.

-- fragment: producers_limit
(SELECT l.most FROM skein_job_limits l WHERE l.queue = s.queue AND l.key = s.limit_key)

-- fragment: rest_of_standing
s.limit_key, least(ready.ahead + due.ahead, :limit::bigint) AS jobs_ahead,
    ready.ahead + due.checked >= :limit AS may_have_more_ahead,
    (SELECT count(*) FROM skein_jobs j
        WHERE j.queue = s.queue AND j.limit_key = s.limit_key AND j.state = skein_processing())
        AS claimed_of_key,
    (SELECT count(*) FROM ({{claimed_ids}}) AS claimed) AS claimed_of_queue,
    s.state = skein_scheduled() AS is_delayed, holder.id AS key_holder
FROM {{without_turns}}, {{without_due_at}}, LATERAL (
    SELECT j.queue, j.state, j.limit_key, j.queue IN (SELECT queue FROM skein_paused_queues) AS is_paused,
        CASE WHEN j.state = skein_pending() THEN ARRAY[~j.priority, {{ready_order}}]
            ELSE ARRAY[~j.priority, j.run_at, j.id] END AS place
    FROM skein_jobs j WHERE j.id = :id OFFSET 0
) AS s, LATERAL (
    SELECT count(*) FILTER (WHERE is_ahead) AS ahead FROM (
        SELECT ARRAY[~j.priority, {{ready_order}}] < s.place AS is_ahead FROM skein_jobs j
        WHERE NOT s.is_paused AND j.queue = s.queue AND j.state = skein_pending() AND j.worker IS NULL
        ORDER BY j.priority DESC, {{ready_order}} LIMIT :limit) AS front
) AS ready, LATERAL (
    SELECT count(*) FILTER (WHERE is_ahead) AS ahead, count(*) AS checked FROM (
        SELECT {{has_fallen_due}} AND ARRAY[~j.priority, j.run_at, j.id] < s.place AS is_ahead FROM skein_jobs j
        WHERE NOT s.is_paused AND j.queue = s.queue AND j.state = skein_scheduled()
            AND j.run_at <= (SELECT skein_now(:clock) + 1)
        ORDER BY j.run_at LIMIT :limit) AS front
) AS due LEFT JOIN LATERAL (
    SELECT h.* FROM unnest(ARRAY[skein_processing(), skein_pending()]) AS wanted (state), LATERAL (
        SELECT j.id, j.worker IS NULL AS is_pending FROM skein_jobs j
        WHERE j.queue = s.queue AND j.limit_key = s.limit_key AND j.state = wanted.state
        ORDER BY j.priority DESC, j.run_at, j.id LIMIT :holders) AS h
    WHERE NOT (s.is_paused AND h.is_pending)
) AS holder ON true
ORDER BY holder.is_pending, holder.id LIMIT :holders

-- name: standing(id: int, clock: real?, limit: int, holders: int) -> many standing_row
SELECT coalesce(
        (SELECT k.concurrency FROM skein_key_settings k WHERE k.queue = s.queue AND k.key = s.limit_key),
        (SELECT q.key_concurrency FROM skein_queue_settings q WHERE q.queue = s.queue AND s.limit_key IS NOT NULL),
        {{producers_limit}}) AS slots,
    {{rest_of_standing}};

-- name: standing_without_settings(id: int, clock: real?, limit: int, holders: int) -> many standing_row
-- For a schema from before the settings.
SELECT {{producers_limit}} AS slots, {{rest_of_standing}};

-- fragment: next_due_job
-- The earliest time at which a job is claimable, or no row. If jobs are held, that includes each lapse
-- of a lease and each expiry, since either may free a slot.
SELECT greatest(earliest.second, earliest.now) AS second,
    (SELECT {{first_due_at}} FROM (SELECT :queue::text, earliest.second, NULL::bigint)
        AS span (queue, second, after) WHERE earliest.second > earliest.now) AS due_at,
    {{exact_now}} AS exact_now
FROM (
    SELECT now, least(
        min(free_at) FILTER (WHERE NOT j.is_held AND j.attempts < j.max_attempts
            AND (j.expires_at IS NULL OR j.expires_at > now)),
        min({{list_due_at}}) FILTER (WHERE j.state = skein_waiting()
            AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = :queue)),
        CASE WHEN bool_or(j.is_held) THEN least(
            min(free_at) FILTER (WHERE j.is_claimed),
            min(j.expires_at) FILTER (WHERE NOT j.is_claimed OR j.expires_at > now)) END) AS second
    FROM skein_now(:clock) AS now, skein_shown_jobs j,
        LATERAL (SELECT CASE WHEN j.is_claimed THEN skein_add(j.leased_until, 1)
            WHEN j.state = skein_pending() THEN now ELSE j.run_at END)
            AS free (free_at)
    WHERE j.queue = :queue AND j.state < skein_finished() GROUP BY now
) AS earliest
WHERE earliest.second IS NOT NULL

-- row: next_due_row(second: int?, due_at: int?, exact_now: int, key_permit_at: int?,
--     queue_permit_at: int?, place_at: int?)

-- name: next_due(queue: text, clock: real?) -> one next_due_row
-- Adds the microseconds at which a held key and the queue get a permit that they lack, and the second
-- in which a lapse frees a place of a full queue.
SELECT job.second, job.due_at, exact.now AS exact_now,
    (SELECT min(l.wakes_at) FROM skein_job_limits l WHERE l.queue COLLATE "POSIX" = :queue
        AND l.wakes_at IS NOT NULL
        AND NOT EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = :queue)) AS key_permit_at,
    (SELECT b.next_permit_at
    FROM skein_queue_settings s, skein_bucket(s.arrival, s.spacing, s.burst, exact.now) AS b
    WHERE s.queue = :queue AND b.permits = 0) AS queue_permit_at,
    (SELECT skein_add(min(j.leased_until), 1) FROM skein_queue_settings s, skein_shown_jobs j
    WHERE s.queue = :queue AND s.concurrency IS NOT NULL AND j.queue = :queue
        AND j.state = skein_processing() AND j.leased_until >= skein_to_seconds(exact.now)
    HAVING count(*) >= min(s.concurrency)) AS place_at
FROM (SELECT {{exact_now}}) AS exact (now) LEFT JOIN ({{next_due_job}}) AS job ON true;

-- name: next_due_without_settings(queue: text, clock: real?) -> one next_due_row
-- For a schema from before the settings.
SELECT job.*, NULL::bigint AS key_permit_at, NULL::bigint AS queue_permit_at, NULL::bigint AS place_at
FROM ({{next_due_job}}) AS job;

-- name: is_paused(queue: text) -> exists
SELECT 1 FROM skein_paused_queues WHERE queue = :queue;
