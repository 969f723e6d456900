-- Finds and lists jobs, in the states that users see. `:clock` is the user's time in epoch seconds,
-- or NULL for the server's. A condition of a filter is off if its parameter is NULL.
--
-- A list is read in three stages, so that its cost depends on the page and not on the backlog:
--
--     1. Walk an index from the cursor on. This yields the positions of jobs, in order.
--     2. Check each job against the filter, but give up after `max_checked` jobs.
--     3. Read the columns of the matches, until the page is full (`select_page`).

-- ---- One job ------------------------------------------------------------------------------------

-- row: job_row(number: index, id: int, queue: text, payload: text, shown: int, priority: int,
--     run_at: int, worker: text?, leased_until: int?, claimed_at: int?, attempts: int,
--     max_attempts: int, created_at: int, expires_at: int?, ended_at: int?, headers: text?,
--     errors: text, progress: real?, progress_text: text?, last_error: text?, uncounted: int,
--     lapses: int, origin_transport: text?, origin_group: text?, due_at: int?, exact_now: int,
--     is_paused: bool, holding_key: text?, list: text?, wait_kind: text?, wait_name: text,
--     wait_deadline: int?, awaited_job: int?, is_wait_over: bool, unique_key: text?,
--     limit_key: text?, turn: int, turn_priority: int, turn_time: int, turn_number: int,
--     is_match: bool, is_last_checked: bool)
-- The columns named `turn` are the job's position in its list. A page with a filter also has the
-- last job that it has checked, so that the next page can go on from there. Only `find` has a use
-- for `number`.

-- fragment: shown_now
CASE WHEN j.falls_due_at <= (SELECT _skein_exact_now(:clock)) THEN j.shown_when_due ELSE j.shown END

-- fragment: select_job_info
-- `p` has the position of the job.
SELECT j.id, j.queue, j.payload, present.shown, j.priority, j.run_at, j.worker, j.leased_until,
    CASE WHEN j.leased_until >= (SELECT _skein_now(:clock)) THEN j.claimed_at END AS claimed_at,
    j.attempts, j.max_attempts, j.created_at, j.expires_at, j.ended_at, j.headers, j.errors,
    j.progress, j.progress_text, j.last_error, j.uncounted,
    CASE WHEN j.attempts = j.uncounted THEN 0 ELSE j.lapses END AS lapses,
    j.origin_transport, j.origin_group,
    CASE WHEN j.state IN (_skein_scheduled(), _skein_waiting()) THEN j.due_at END AS due_at,
    (SELECT _skein_exact_now(:clock)) AS exact_now,
    j.is_held AND EXISTS (SELECT FROM skein_paused_queues q WHERE q.queue = j.queue) AS is_paused,
    CASE WHEN j.state = _skein_held() THEN j.limit_key END AS holding_key,
    CASE WHEN j.state = _skein_waiting() THEN j.hold_subject END AS list,
    w.wait_kind, w.wait_name, w.wait_deadline, w.awaited_job, w.is_wait_over,
    j.unique_key, j.limit_key,
    p.turn, p.turn_priority, p.turn_time, p.turn_number, p.is_match, p.is_last_checked
FROM skein_shown_jobs j CROSS JOIN LATERAL (SELECT {{shown_now}} OFFSET 0) AS present (shown)
LEFT JOIN LATERAL (SELECT * FROM _skein_wait_of(j.id, j.attempts, :clock)
    WHERE present.shown = _skein_shown_suspended() OFFSET 0) AS w ON true

-- fragment: own_position
LATERAL (SELECT j.turn, j.turn_priority, j.turn_time, j.id AS turn_number, true AS is_match,
    false AS is_last_checked) AS p

-- name: find(ids: int[], clock: real?) -> one job_row
-- Returns a row for each id that a job of any queue has. Each operation reads its own.
SELECT wanted.number, job.* FROM unnest(:ids::bigint[]) WITH ORDINALITY AS wanted (id, number),
    LATERAL ({{select_job_info}}, {{own_position}} WHERE j.id = wanted.id OFFSET 0) AS job;

-- ---- Pages --------------------------------------------------------------------------------------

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
SELECT 0::bigint AS number, id, queue, payload, shown, priority, run_at, worker, leased_until,
    claimed_at, attempts, max_attempts, created_at, expires_at, ended_at, headers, errors, progress,
    progress_text, last_error, uncounted, lapses, origin_transport, origin_group, due_at, exact_now,
    is_paused, holding_key, list, wait_kind, wait_name, wait_deadline, awaited_job, is_wait_over,
    unique_key, limit_key, turn, turn_priority, turn_time, turn_number, is_match, is_last_checked
FROM (
    SELECT job.*, {{bytes_before}} AS bytes_before
    FROM (SELECT * FROM checked WHERE is_match OR is_last_checked LIMIT :limit) AS p,
        LATERAL ({{select_job_info}} WHERE j.id = p.id OFFSET 0) AS job
) AS page
WHERE coalesce(page.bytes_before, 0) < _skein_max_page_bytes()

-- ---- Live jobs ----------------------------------------------------------------------------------
--
-- Each state has its own index, and so its own walk. A walk returns the four columns of a position,
-- and the id. `s` is the row of `list_scope`.

-- fragment: ready_order
_skein_ready_time(j), coalesce(j.release_number, j.id)

-- fragment: claimed_ids
-- The jobs of the queue `s.queue` that have a worker.
SELECT j.id FROM skein_jobs j WHERE j.queue = s.queue AND j.state = _skein_processing()
UNION ALL
SELECT j.id FROM skein_jobs j
WHERE j.queue = s.queue AND (j.state = _skein_pending() AND j.worker IS NOT NULL) IS TRUE

-- fragment: list_scope
-- The jobs of a key that has only a few are looked up and sorted. Every other list walks the
-- indexes.
SELECT :queue::text AS queue, _skein_now(:clock) AS now, keyed.ids AS keyed_ids,
    EXISTS (SELECT FROM skein_paused_queues WHERE queue = :queue) AS is_paused,
    num_nonnulls(:unique_key::text, :limit_key::text) = 0 OR cardinality(keyed.ids) > 1000 AS walks
FROM (SELECT ARRAY(
    SELECT id FROM skein_jobs WHERE queue = :queue::text AND unique_key = :unique_key::text
        AND state < _skein_finished()
    UNION ALL
    SELECT id FROM skein_jobs WHERE queue = :queue AND limit_key = :limit_key::text
        AND state < _skein_finished() AND :unique_key IS NULL
    LIMIT 1001) OFFSET 0) AS keyed (ids)
OFFSET 0

-- fragment: scheduled_start
-- A list of scheduled jobs begins behind those that have fallen due.
(greatest(ARRAY[:after_time::bigint, :after_id::bigint],
    CASE WHEN :state::bigint = _skein_shown_scheduled()
        THEN ARRAY[s.now, _skein_max_bigint()] END))

-- fragment: walk_scheduled
SELECT _skein_turn_scheduled(), 0::bigint, j.run_at, j.id, j.id FROM skein_jobs j
WHERE s.walks AND :after_turn::bigint = _skein_turn_scheduled() AND :after_priority::bigint = 0
    AND (:state::bigint IS NULL OR CASE WHEN s.is_paused THEN :state = _skein_shown_held()
        ELSE :state IN (_skein_shown_scheduled(), _skein_shown_pending()) END)
    AND j.queue = s.queue AND j.state = _skein_scheduled()
    AND (j.run_at, j.id) > ({{scheduled_start}}[1], {{scheduled_start}}[2])
    AND j.run_at <= CASE :state WHEN _skein_shown_pending() THEN s.now + 1
        ELSE _skein_max_bigint() END
ORDER BY j.run_at, j.id

-- fragment: walk_held
-- The priority -1 puts these jobs behind the scheduled ones.
SELECT _skein_turn_scheduled(), -1::bigint, 0::bigint, j.id + 0, j.id FROM skein_jobs j
WHERE s.walks AND :after_turn = _skein_turn_scheduled()
    AND (:state IS NULL OR :state = _skein_shown_held())
    AND j.queue = s.queue AND (j.state IN (_skein_held(), _skein_waiting())) IS TRUE
    AND j.id + 0 > CASE :after_priority WHEN 0 THEN _skein_min_bigint() ELSE :after_id END
ORDER BY j.id + 0

-- fragment: walk_suspended
-- A list of all states meets these jobs in the two walks above.
SELECT _skein_turn_scheduled(), -1::bigint, 0::bigint, j.id + 0, j.id FROM skein_jobs j
WHERE s.walks AND :state = _skein_shown_suspended()
    AND j.queue = s.queue AND _skein_may_be_suspended(j) AND j.id + 0 > :after_id
ORDER BY j.id + 0

-- fragment: walk_pending
-- A pause changes no rows, so the jobs that it holds keep their positions.
SELECT _skein_turn_pending(), j.priority, {{ready_order}}, j.id FROM skein_jobs j
WHERE s.walks AND (:state IS NULL
        OR :state = CASE WHEN s.is_paused THEN _skein_shown_held()
            ELSE _skein_shown_pending() END)
    AND j.queue = s.queue AND j.state = _skein_pending() AND j.worker IS NULL
    AND _skein_ready_position(j) > CASE :after_turn WHEN _skein_turn_scheduled() THEN '{}'
        WHEN _skein_turn_pending() THEN ARRAY[~ :after_priority, :after_time, :after_id] END
ORDER BY _skein_ready_position(j)

-- fragment: sort_others
-- Sorts the jobs of a key, or else the claimed jobs. No index has the order of the latter, because
-- their heartbeats are in another table.
SELECT o.* FROM unnest(CASE WHEN NOT s.walks THEN s.keyed_ids
        WHEN :state IS NULL OR :state = _skein_shown_processing() THEN ARRAY({{claimed_ids}}) END)
        AS listed (id),
    LATERAL (
        SELECT _skein_turn_processing(), 0::bigint, j.leased_until, j.id, j.id
        FROM skein_shown_jobs j
        WHERE j.id = listed.id AND j.is_claimed IS TRUE
        UNION ALL
        SELECT _skein_turn_pending(), j.priority, {{ready_order}}, j.id FROM skein_jobs j
        WHERE NOT s.walks AND j.id = listed.id
            AND (j.state = _skein_pending() AND j.worker IS NULL) IS TRUE
        UNION ALL
        SELECT _skein_turn_scheduled(), CASE j.state WHEN _skein_scheduled() THEN 0 ELSE -1 END,
            CASE j.state WHEN _skein_scheduled() THEN j.run_at ELSE 0 END, j.id, j.id
        FROM skein_jobs j
        WHERE NOT s.walks AND j.id = listed.id
            AND j.state NOT IN (_skein_pending(), _skein_processing())
        OFFSET 0) AS o (turn, priority, time, number, id)
WHERE (o.turn, ~o.priority, o.time, o.number) > (:after_turn, ~ :after_priority,
    :after_time, :after_id)
ORDER BY o.turn, o.priority DESC, o.time, o.number

-- name: list_live(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, created_since: int?, due_before: int?,
--     payload_part: text?, kind: text?, is_retrying: bool, after_turn: int, after_priority: int,
--     after_time: int, after_id: int, limit: int, clock: real?) -> many job_row
-- `control.sql` has the same filter.
WITH positions (turn, turn_priority, turn_time, turn_number, id) AS (
    SELECT walked.* FROM ({{list_scope}}) AS s, LATERAL (
        ({{walk_scheduled}})
        UNION ALL
        ({{walk_held}})
        UNION ALL
        ({{walk_suspended}})
        UNION ALL
        ({{walk_pending}})
        UNION ALL
        ({{sort_others}})
        LIMIT {{max_checked}}) AS walked
), checked AS (
    SELECT p.*, {{is_last_checked}}, (
        SELECT (:state IS NULL OR :state = {{shown_now}})
            AND (:unique_key IS NULL OR j.unique_key = :unique_key)
            AND (:limit_key IS NULL OR j.limit_key = :limit_key)
            AND (:min_priority::bigint IS NULL OR j.priority >= :min_priority)
            AND (:created_before::bigint IS NULL OR j.created_at < :created_before)
            AND (:created_since::bigint IS NULL OR j.created_at >= :created_since)
            AND (:due_before::bigint IS NULL OR j.run_at < :due_before)
            AND (:payload_part::text IS NULL OR _skein_may_contain(j.payload, :payload_part))
            AND {{may_be_of_kind}}
            AND (NOT :is_retrying::bool OR j.attempts - j.is_claimed::int > j.uncounted)
        FROM skein_shown_jobs j WHERE j.id = p.id) AS is_match
    FROM positions p
)
{{select_page}};

-- ---- Finished jobs and dead letters -------------------------------------------------------------

-- fragment: walk_ended
-- `:state` is finished or dead. The constant condition on the state lets a generic plan use the
-- index of ended jobs. `dead_letters.sql` has the same filter.
SELECT 0 AS turn, 0 AS turn_priority, j.ended_at AS turn_time, j.id AS turn_number, j.id,
    (:last_error::text IS NULL OR j.last_error = :last_error)
        AND (:error_part::text IS NULL OR strpos(j.last_error, :error_part) > 0)
        AND (:unique_key::text IS NULL OR j.unique_key = :unique_key)
        AND (:limit_key::text IS NULL OR j.limit_key = :limit_key)
        AND (:payload_part::text IS NULL OR _skein_may_contain(j.payload, :payload_part))
        AND {{may_be_of_kind}} AS is_match
FROM skein_jobs j
WHERE j.queue = :queue AND j.state = :state::bigint AND j.state >= _skein_finished()

-- fragment: oldest_start
(greatest(ARRAY[:after_time::bigint, :after_id::bigint],
    ARRAY[coalesce(:ended_since::bigint, _skein_min_bigint()), _skein_min_bigint()]))

-- name: list_ended(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, unique_key: text?, limit_key: text?,
--     payload_part: text?, kind: text?, after_time: int, after_id: int, limit: int, clock: real?)
--     -> many job_row
WITH checked AS (
    SELECT *, {{is_last_checked}} FROM (
        {{walk_ended}} AND (j.ended_at, j.id) > ({{oldest_start}}[1], {{oldest_start}}[2])
            AND j.ended_at <= coalesce(_skein_add(:ended_before::bigint, -1), _skein_max_bigint())
        ORDER BY j.ended_at, j.id LIMIT {{max_checked}}) AS walked
)
{{select_page}};

-- fragment: newest_start
-- In an array, NULL is greater than every number.
(least(ARRAY[:after_time::bigint, :after_id::bigint],
    ARRAY[:ended_before::bigint, _skein_min_bigint()]))

-- name: list_ended_newest_first(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, unique_key: text?, limit_key: text?,
--     payload_part: text?, kind: text?, after_time: int, after_id: int, limit: int, clock: real?)
--     -> many job_row
WITH checked AS (
    SELECT *, {{is_last_checked}} FROM (
        {{walk_ended}} AND (j.ended_at, j.id) < ({{newest_start}}[1], {{newest_start}}[2])
            AND j.ended_at >= coalesce(:ended_since::bigint, _skein_min_bigint())
        ORDER BY j.ended_at DESC, j.id DESC LIMIT {{max_checked}}) AS walked
)
{{select_page}};
