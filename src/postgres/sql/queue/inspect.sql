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
--     is_paused: bool, holding_key: text?, list: text?, awaits_jobs: bool)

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
SELECT j.id, j.queue, j.payload, j.shown, j.priority, j.run_at, j.is_held, j.worker, j.leased_until,
    CASE WHEN j.leased_until >= (SELECT skein_now(:clock)) THEN j.claimed_at END AS claimed_at,
    j.attempts, j.max_attempts, j.created_at, j.expires_at, j.ended_at, j.headers, j.errors,
    j.progress, j.progress_text, j.last_error, j.turn_priority,
    {{due_at}} AS due_at, {{exact_now}} AS exact_now, j.turn_time, j.uncounted,
    {{lapses}} AS lapses, {{origin_columns}}, {{is_due}} AS is_due,
    j.is_held AND EXISTS (SELECT FROM skein_paused_queues p WHERE p.queue = j.queue) AS is_paused,
    CASE WHEN j.state = skein_held() THEN j.limit_key END AS holding_key, {{list}} AS list,
    {{awaits_jobs}} AS awaits_jobs
FROM skein_shown_jobs j

-- name: find(queue: text, id: int, clock: real?) -> one job_row
{{select_job_info}} WHERE j.queue = :queue AND j.id = :id;

-- name: find_in_any_queue(id: int, clock: real?) -> one job_row
{{select_job_info}} WHERE j.id = :id;

-- fragment: job_columns
id, queue, payload, shown, priority, run_at, is_held, worker, leased_until, claimed_at, attempts,
    max_attempts, created_at, expires_at, ended_at, headers, errors, progress, progress_text,
    last_error, turn_priority, due_at, exact_now, turn_time, uncounted, lapses,
    origin_transport, origin_group, is_due, is_paused, holding_key, list, awaits_jobs

-- fragment: bytes_before
-- A page ends with the job whose payload makes it long enough. PostgreSQL knows the length of a
-- payload without reading it, and the window keeps the order of the rows.
sum(octet_length(job.payload)) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)

-- fragment: may_be_of_kind
-- The payload has the kind in quotes, or a member that could be `kind` has a text with an escape.
-- The client decides among these candidates; see `operations/queue/candidates.hpp`.
(:kind::text IS NULL OR strpos(j.payload, '"' || :kind || '"') > 0
    OR j.payload ~ E'(d|0064)"\\s*:\\s*"[^"]*\\\\')

-- name: list_live(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, due_before: int?, payload_part: text?, kind: text?,
--     is_retrying: bool, after_turn: int?, after_priority: int?, after_time: int?, after_id: int?,
--     limit: int, clock: real?) -> many job_row
-- `control.sql` has the same filter.
SELECT {{job_columns}} FROM (SELECT job.*, {{bytes_before}} AS bytes_before FROM (
    {{select_job_info}}
    WHERE j.queue = :queue AND j.state < skein_finished()
        AND (:state::bigint IS NULL
            OR :state = CASE WHEN {{is_due}} THEN skein_shown_pending() ELSE j.shown END)
        AND (:unique_key::text IS NULL OR j.unique_key = :unique_key)
        AND (:limit_key::text IS NULL OR j.limit_key = :limit_key)
        AND (:min_priority::bigint IS NULL OR j.priority >= :min_priority)
        AND (:created_before::bigint IS NULL OR j.created_at < :created_before)
        AND (:due_before::bigint IS NULL OR j.run_at < :due_before)
        AND (:payload_part::text IS NULL OR strpos(j.payload, :payload_part) > 0)
        AND {{may_be_of_kind}}
        AND (NOT :is_retrying::bool OR j.attempts - j.is_claimed::int > j.uncounted)
        AND (:after_turn::bigint IS NULL OR (j.turn, -j.turn_priority::numeric, j.turn_time, j.id)
            > (:after_turn, -:after_priority::bigint::numeric, :after_time::bigint,
                :after_id::bigint))
    ORDER BY j.turn, j.turn_priority DESC, j.turn_time, j.id LIMIT :limit
) AS job) AS page
WHERE coalesce(page.bytes_before, 0) < skein_max_page_bytes();

-- fragment: matches_ended_filter
-- `:state` is finished or dead. The constant condition on the state lets a generic plan use the
-- index of ended jobs. `dead_letters.sql` has the same filter.
j.queue = :queue AND j.state = :state::bigint AND j.state >= skein_finished()
    AND (:ended_before::bigint IS NULL OR j.ended_at < :ended_before)
    AND (:ended_since::bigint IS NULL OR j.ended_at >= :ended_since)
    AND (:last_error::text IS NULL OR j.last_error = :last_error)
    AND (:error_part::text IS NULL OR strpos(j.last_error, :error_part) > 0)
    AND (:payload_part::text IS NULL OR strpos(j.payload, :payload_part) > 0)
    AND {{may_be_of_kind}}

-- name: list_ended(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, payload_part: text?, kind: text?, after_time: int?,
--     after_id: int?, limit: int, clock: real?) -> many job_row
SELECT {{job_columns}} FROM (SELECT job.*, {{bytes_before}} AS bytes_before FROM (
    {{select_job_info}}
    WHERE {{matches_ended_filter}}
        AND (:after_time::bigint IS NULL OR (j.ended_at, j.id) > (:after_time, :after_id::bigint))
    ORDER BY j.ended_at, j.id LIMIT :limit
) AS job) AS page
WHERE coalesce(page.bytes_before, 0) < skein_max_page_bytes();

-- name: list_ended_newest_first(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, payload_part: text?, kind: text?, after_time: int?,
--     after_id: int?, limit: int, clock: real?) -> many job_row
SELECT {{job_columns}} FROM (SELECT job.*, {{bytes_before}} AS bytes_before FROM (
    {{select_job_info}}
    WHERE {{matches_ended_filter}}
        AND (:after_time::bigint IS NULL OR (j.ended_at, j.id) < (:after_time, :after_id::bigint))
    ORDER BY j.ended_at DESC, j.id DESC LIMIT :limit
) AS job) AS page
WHERE coalesce(page.bytes_before, 0) < skein_max_page_bytes();

-- row: counts_row(queue: text, pending: int, scheduled: int, held: int, processing: int,
--     lapsed: int, finished: int, dead: int, oldest_pending: int?, next_due: int?,
--     oldest_due_at: int?, next_due_at: int?)
-- The last two are the exact forms of the two before them, in microseconds, if they have any.

-- fragment: select_counts
SELECT j.queue,
    count(*) FILTER (WHERE j.shown = skein_shown_pending() OR {{is_due}}) AS pending,
    count(*) FILTER (WHERE j.shown = skein_shown_scheduled() AND NOT {{is_due}}) AS scheduled,
    count(*) FILTER (WHERE j.is_held) AS held,
    count(*) FILTER (WHERE j.shown = skein_shown_processing()) AS processing,
    count(*) FILTER (WHERE j.shown = skein_shown_processing()
        AND j.leased_until < skein_now(:clock)) AS lapsed,
    count(*) FILTER (WHERE j.shown = skein_shown_finished()) AS finished,
    count(*) FILTER (WHERE j.shown = skein_shown_dead()) AS dead,
    min(j.run_at) FILTER (WHERE j.shown = skein_shown_pending() OR {{is_due}}) AS oldest_pending,
    min(j.run_at) FILTER (WHERE j.shown = skein_shown_scheduled() AND NOT j.is_held
        AND NOT {{is_due}}) AS next_due
FROM skein_shown_jobs j

-- fragment: exact_times_of_counts
(SELECT {{first_due_at}} FROM (SELECT c.queue, c.oldest_pending, NULL::bigint)
    AS span (queue, second, after)) AS oldest_due_at,
(SELECT {{first_due_at}} FROM (SELECT c.queue, c.next_due, {{exact_now}})
    AS span (queue, second, after)) AS next_due_at

-- name: count_queue(clock: real?, queue: text) -> one counts_row
SELECT c.*, {{exact_times_of_counts}} FROM ({{select_counts}} WHERE j.queue = :queue GROUP BY j.queue) AS c;

-- name: count_all_queues(clock: real?) -> many counts_row
SELECT c.*, {{exact_times_of_counts}} FROM ({{select_counts}} GROUP BY j.queue) AS c;

-- row: standing_row(jobs_ahead: int, limit_key: text?, slots: int?, claimed_of_key: int,
--     is_delayed: bool)

-- fragment: count_ready_jobs
SELECT count(*) FROM skein_shown_jobs j
WHERE j.queue = own.queue AND (j.shown = skein_shown_pending() OR {{is_due}})

-- fragment: producers_limit
(SELECT l.most FROM skein_job_limits l WHERE l.queue = own.queue AND l.key = own.limit_key)

-- fragment: claims_and_delay
(SELECT count(*) FROM skein_jobs j
        WHERE j.queue = own.queue AND j.limit_key = own.limit_key AND j.state = skein_processing())
        AS claimed_of_key,
    own.state = skein_scheduled() AS is_delayed

-- name: standing(id: int, clock: real?) -> one standing_row
SELECT ({{count_ready_jobs}}
        AND coalesce((SELECT skein_ready_position(r) FROM skein_jobs r
                WHERE r.id = j.id AND j.state = skein_pending() AND j.limit_key IS NOT NULL),
            skein_job_position(j.priority, j.run_at, j.id))
        < CASE WHEN own.state = skein_pending() THEN skein_ready_position(own)
            ELSE skein_job_position(own.priority, own.run_at, own.id) END) AS jobs_ahead,
    own.limit_key,
    coalesce(
        (SELECT s.concurrency FROM skein_key_settings s WHERE s.queue = own.queue AND s.key = own.limit_key),
        (SELECT s.key_concurrency FROM skein_queue_settings s
        WHERE s.queue = own.queue AND own.limit_key IS NOT NULL),
        {{producers_limit}}) AS slots,
    {{claims_and_delay}}
FROM skein_jobs own WHERE own.id = :id;

-- name: standing_without_settings(id: int, clock: real?) -> one standing_row
-- For a schema from before the turns and the settings.
SELECT ({{count_ready_jobs}} AND (own.priority, j.run_at, j.id) < (j.priority, own.run_at, own.id))
        AS jobs_ahead,
    own.limit_key, {{producers_limit}} AS slots, {{claims_and_delay}}
FROM skein_jobs own WHERE own.id = :id;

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
