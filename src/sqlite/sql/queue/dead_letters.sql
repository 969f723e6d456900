-- Dead letters: moving jobs there, reading, redriving and removing them. A worker dead-letters its
-- own job in finish.sql. Times are epoch seconds.

-- ---- Dead-lettering ----------------------------------------------------------------------------

-- name: copy_from_live(error: text, now: int, ids: int[])
INSERT INTO _honker_dead (
    id, queue, payload, priority, run_at, attempts, max_attempts, last_error, created_at, died_at)
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, :error, created_at, :now
FROM _honker_live WHERE id IN :ids;

-- name: delete_live(ids: int[])
DELETE FROM _honker_live WHERE id IN :ids;

-- name: select_used_ids(ids: int[]) -> many int
-- Other programs requeue dead jobs without removing them, or restore them from elsewhere, so a live
-- job and a dead one can share an id. The dead one is renumbered before the live one dies.
SELECT id FROM _honker_dead WHERE id IN :ids;

-- name: has_id_collision(id: int) -> exists
SELECT 1 FROM _honker_dead WHERE id = :id AND EXISTS (SELECT 1 FROM _honker_live WHERE id = :id);

-- name: renumber(id: int) -> many int
-- Changes at most one row. It is declared as `many` so that the statement runs to its end.
UPDATE _honker_dead
SET id = 1 + max(
    (SELECT max(id) FROM _honker_dead),
    (SELECT max(seq) FROM sqlite_sequence WHERE name = '_honker_live'))
WHERE id = :id
RETURNING id;

-- name: reserve_dead_ids()
-- Keeps new jobs from getting the id of a renumbered dead job.
UPDATE sqlite_sequence SET seq = max(seq, (SELECT max(id) FROM _honker_dead))
WHERE name = '_honker_live';

-- ---- Reading -----------------------------------------------------------------------------------

-- row: dead_job_row(id: int, queue: text, payload: text, priority: int, run_at: int,
--     attempts: int, max_attempts: int, last_error: text?, created_at: int, died_at: time)

-- name: find(id: int) -> one dead_job_row
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, last_error, created_at, died_at
FROM _honker_dead WHERE id = :id;

-- name: matches_texts(id: int, last_error: text?, error_part: text?, unique_key: text?,
--     concurrency_key: text?) -> exists
SELECT 1 FROM _honker_dead LEFT JOIN _skein_jobs USING (id)
WHERE id = :id
    AND (:last_error IS NULL OR last_error = :last_error)
    AND (:error_part IS NULL OR instr(last_error, :error_part))
    AND (:unique_key IS NULL OR unique_key = :unique_key)
    AND (:concurrency_key IS NULL OR limit_key = :concurrency_key);

-- name: rows_of_queue(queue: text) -> many (id: int, time: time)
-- The <rows> of time_order.sql.
SELECT id, died_at AS time FROM _honker_dead WHERE queue = :queue;

-- name: count_undated(queue: text) -> one int
-- Dead jobs whose time of death is infinite or not a number. They count as the newest.
SELECT count(*) FROM _honker_dead WHERE queue = :queue AND died_at >= :MAX_INTEGER;

-- name: count_future(queue: text, now: int) -> one int
SELECT count(*) FROM _honker_dead
WHERE queue = :queue AND died_at > :now + :MAX_CLOCK_SKEW AND died_at < :MAX_INTEGER;

-- name: find_nth_newest(queue: text, offset: int) -> one (id: int, died_at: time)
SELECT id, died_at FROM _honker_dead WHERE queue = :queue AND died_at < :MAX_INTEGER
ORDER BY died_at DESC, id DESC LIMIT 1 OFFSET :offset;

-- ---- Redriving and removing --------------------------------------------------------------------

-- name: copy_to_live(id: int, state: text, run_at: int, payload: text?)
-- The job keeps its attempts, which are part of its fences.
INSERT INTO _honker_live (
    id, queue, payload, state, priority, run_at, attempts, max_attempts, created_at)
SELECT id, queue, coalesce(:payload, payload), :state, priority, :run_at, attempts, max_attempts,
    created_at
FROM _honker_dead WHERE id = :id;

-- name: forget_removal(id: int)
-- There is such a record if another program has requeued the job, and that copy was cancelled. The
-- first row stays, because it marks where the records begin.
DELETE FROM _skein_job_ends WHERE id = :id AND id > (SELECT min(id) FROM _skein_job_ends);

-- name: remove(id: int, queue: text)
DELETE FROM _honker_dead WHERE id = :id AND queue = :queue;

-- ---- The messages behind dead letters ----------------------------------------------------------

-- name: add_message(id: int, transport: text, group_id: text, priority: int, routing_key: text?,
--     payload: text?, headers: text?)
INSERT INTO _skein_job_contents (id, origin_transport, origin_group, origin_priority,
    origin_routing_key, origin_payload, origin_headers)
VALUES (:id, :transport, :group_id, :priority, :routing_key, :payload, :headers)
ON CONFLICT (id) DO UPDATE
SET origin_transport = :transport, origin_group = :group_id, origin_priority = :priority,
    origin_routing_key = :routing_key, origin_payload = :payload, origin_headers = :headers;

-- name: find_origin(id: int) -> one (transport: text, group_id: text)
SELECT origin_transport AS transport, origin_group AS group_id
FROM _skein_job_contents WHERE id = :id AND origin_transport IS NOT NULL;

-- name: find_message(id: int)
--     -> one (transport: text, group_id: text, priority: int, routing_key: text?, payload: text?,
--     headers: text?)
SELECT origin_transport AS transport, origin_group AS group_id, origin_priority AS priority,
    origin_routing_key AS routing_key, origin_payload AS payload, origin_headers AS headers
FROM _skein_job_contents WHERE id = :id AND origin_transport IS NOT NULL;
