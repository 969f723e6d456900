-- Makes, redrives and removes dead letters. `:clock` is the user's time in epoch seconds, or NULL
-- for the server's. With `:is_observed`, statements also return the payloads of their jobs.

-- name: sweep(queue: text, clock: real?, max_jobs: int, is_observed: bool)
--     -> many (id: int, lapsed_attempt: int, has_expired: bool, dependency_error: text?,
--     payload: text?)
SELECT d.*, CASE WHEN :is_observed::bool
    THEN (SELECT j.payload FROM skein_jobs j WHERE j.id = d.id) END AS payload
FROM (
    SELECT *, NULL AS dependency_error
    FROM _skein_dead_letter_all_expired(:queue, :clock, :max_jobs)
    UNION ALL
    SELECT id, 0, false, last_error FROM _skein_serve_all_reviews(:queue, :clock, :max_jobs)) AS d;

-- row: redriven_row(died_at: int, id: int, headers: text?, payload: text?, transport: text?,
--     group_id: text?, rival_id: int?)

-- fragment: select_redriven
-- Redrives the letters of `slice`. `transport` and `group_id` are set if a letter has become a
-- message, and `rival_id` if it has stayed.
SELECT s.ended_at AS died_at, s.id,
    CASE WHEN s.origin_transport IS NULL THEN r.new_headers ELSE s.origin_headers END AS headers,
    s.payload, s.origin_transport AS transport, s.origin_group AS group_id, r.rival_id
FROM slice s, _skein_redrive(:clock, :queue, s.id, :new_payload) AS r
WHERE coalesce(r.new_id, r.rival_id) IS NOT NULL

-- fragment: redriven_columns
j.ended_at, j.id, j.limit_key,
    CASE WHEN :is_observed::bool THEN coalesce(:new_payload::text, j.payload) END AS payload,
    j.origin_transport, j.origin_group, j.origin_headers

-- name: redrive(clock: real?, queue: text, id: int, new_payload: text?, is_observed: bool)
--     -> one redriven_row
WITH slice AS MATERIALIZED (SELECT {{redriven_columns}} FROM skein_jobs j WHERE j.id = :id::bigint)
{{select_redriven}};

-- name: remove(queue: text, id: int) -> one int
SELECT _skein_remove_dead_letters(ARRAY(
    SELECT id FROM skein_jobs WHERE queue = :queue AND id = :id));

-- name: last_dead_letter(queue: text, clock: real?, older_than: int?, keep: int?)
--     -> one (time: int, id: int?)
-- Returns the upper bound of a bulk operation, as a time and an id. It covers the dead letters that
-- are older than `:older_than` seconds, or else not among the newest `:keep`, or else all. Those
-- that a wrong clock has dated in the future do not count among the newest.
SELECT _skein_age_limit(:older_than, _skein_now(:clock)) AS time, 0::bigint AS id
WHERE _skein_age_limit(:older_than, _skein_now(:clock)) IS NOT NULL
UNION ALL
(SELECT j.ended_at, j.id FROM skein_jobs j
WHERE :older_than IS NULL AND j.queue = :queue AND j.state = _skein_dead() AND j.ended_at <= (
    SELECT CASE WHEN :keep::bigint IS NULL THEN _skein_max_bigint()
        ELSE _skein_now(:clock) + _skein_max_clock_skew() END)
ORDER BY j.ended_at DESC, j.id DESC OFFSET coalesce(:keep, 0) LIMIT 1);

-- fragment: may_be_of_kind
-- As in `list.sql`.
(:kind::text IS NULL OR strpos(j.payload, '"' || :kind || '"') > 0
    OR j.payload ~ E'(d|0064)"\\s*:\\s*"[^"]*\\\\')

-- fragment: letters_in_slice
-- The dead letters between two positions that match a filter, which is that of `list_ended` in
-- `list.sql`.
skein_jobs j
WHERE j.queue = :queue AND j.state = :state::bigint AND j.state >= _skein_finished()
    AND (:ended_before::bigint IS NULL OR j.ended_at < :ended_before)
    AND (:ended_since::bigint IS NULL OR j.ended_at >= :ended_since)
    AND (:last_error::text IS NULL OR j.last_error = :last_error)
    AND (:error_part::text IS NULL OR strpos(j.last_error, :error_part) > 0)
    AND (:unique_key::text IS NULL OR j.unique_key = :unique_key)
    AND (:limit_key::text IS NULL OR j.limit_key = :limit_key)
    AND (:payload_part::text IS NULL OR _skein_may_contain(j.payload, :payload_part))
    AND {{may_be_of_kind}} AND (:ids::bigint[] IS NULL OR j.id = ANY (:ids))
    AND (j.ended_at, j.id) > (:after_time::bigint, :after_id::bigint)
    AND (j.ended_at, j.id) <= (:last_time::bigint, :last_id::bigint)
ORDER BY j.ended_at, j.id LIMIT :limit

-- name: find_candidates(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, unique_key: text?, limit_key: text?,
--     payload_part: text?, kind: text?, ids: int[]?, after_time: int, after_id: int,
--     last_time: int, last_id: int, limit: int) -> many (time: int, id: int, payload: text,
--     last_error: text?)
-- Returns the next dead letters that may match, no more than a page of a list holds.
SELECT page.time, page.id, page.payload, page.last_error FROM (
    SELECT job.*, sum(octet_length(job.payload))
        OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM (SELECT j.ended_at AS time, j.id, j.payload, j.last_error FROM {{letters_in_slice}}) AS job
) AS page
WHERE coalesce(page.bytes_before, 0) < _skein_max_page_bytes();

-- name: redrive_slice(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, unique_key: text?, limit_key: text?,
--     payload_part: text?, kind: text?, ids: int[]?, after_time: int, after_id: int,
--     last_time: int, last_id: int, limit: int, clock: real?, new_payload: text?,
--     is_observed: bool) -> many redriven_row
-- The redrives would lock their concurrency keys in the order of the dead letters, and could
-- deadlock. So this locks all keys first, in the order of their names; counting them forces that.
WITH slice AS MATERIALIZED (
    SELECT {{redriven_columns}} FROM {{letters_in_slice}} FOR UPDATE
), keys AS MATERIALIZED (
    SELECT FROM skein_job_limits l
    WHERE l.queue = :queue AND l.key = ANY (ARRAY(SELECT limit_key FROM slice))
    ORDER BY l.key COLLATE "default" FOR NO KEY UPDATE
)
{{select_redriven}} AND (SELECT count(*) FROM keys) >= 0;

-- name: remove_slice(queue: text, state: int, ended_before: int?, ended_since: int?,
--     last_error: text?, error_part: text?, unique_key: text?, limit_key: text?,
--     payload_part: text?, kind: text?, ids: int[]?, after_time: int, after_id: int,
--     last_time: int, last_id: int, limit: int) -> one (count: int, time: int, id: int)
-- Returns how many dead letters it has removed, and the time and the id of the last.
WITH slice AS MATERIALIZED (SELECT j.ended_at, j.id FROM {{letters_in_slice}} FOR UPDATE)
SELECT _skein_remove_dead_letters(array_agg(id)) AS count, (max(ARRAY[ended_at, id]))[1] AS time,
    (max(ARRAY[ended_at, id]))[2] AS id
FROM slice;
