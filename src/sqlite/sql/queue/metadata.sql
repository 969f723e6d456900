-- The metadata of jobs: headers, errors of earlier attempts, progress and checkpoint. See
-- tables/side_rows.sql for the tables. The checkpoint is saved in finish.sql, under the fence.

-- name: find(id: int) -> one (headers: text?, errors: text?, progress: real?, progress_text: text)
SELECT (SELECT headers FROM _skein_job_contents WHERE id = :id) AS headers,
    (SELECT errors FROM _skein_job_contents WHERE id = :id) AS errors,
    (SELECT progress FROM _skein_jobs WHERE id = :id) AS progress,
    (SELECT progress_text FROM _skein_jobs WHERE id = :id) AS progress_text;

-- name: select_for_claim(ids: int[])
--     -> many (id: int, headers: text?, checkpoint: text?, unique_key: text?,
--     concurrency_key: text?)
SELECT id, headers, checkpoint, {{keys_of_live_job}}
FROM _honker_live AS job LEFT JOIN _skein_job_contents USING (id) WHERE id IN :ids;

-- row: keys_row(unique_key: text?, concurrency_key: text?)

-- name: find_live_keys(id: int) -> one keys_row
SELECT {{keys_of_live_job}} FROM (SELECT :id AS id) AS job;

-- name: find_dead_keys(id: int) -> one keys_row
SELECT unique_key, limit_key AS concurrency_key FROM _skein_jobs WHERE id = :id;

-- name: select_contents(ids: int[]) -> many int
SELECT id FROM _skein_job_contents WHERE id IN :ids;

-- name: select_side_rows like select_contents
SELECT id FROM _skein_jobs WHERE id IN :ids;

-- name: set_headers(id: int, headers: text?)
INSERT INTO _skein_job_contents (id, headers) VALUES (:id, :headers)
ON CONFLICT (id) DO UPDATE SET headers = excluded.headers;

-- name: clear_headers(id: int)
UPDATE _skein_job_contents SET headers = NULL WHERE id = :id;

-- name: append_error(errors: text?, attempt: int, time: int, text: text, max_errors: int)
--     -> one text
-- Returns :errors with one more error, and without the oldest one if it already has :max_errors.
SELECT json_insert(
    iif(json_array_length(errors) >= :max_errors, json_remove(errors, '$[0]'), errors),
    '$[#]', json_object('attempt', :attempt, 'at', :time, 'text', :text))
FROM (
    SELECT iif(iif(json_valid(:errors), json_type(:errors), '') = 'array', :errors, '[]')
        AS errors);

-- name: find_errors(id: int) -> one (claims: int, errors: text?)
SELECT attempts AS claims, errors FROM _honker_live LEFT JOIN _skein_job_contents USING (id)
WHERE id = :id;

-- name: set_errors(id: int, errors: text)
INSERT INTO _skein_job_contents (id, errors) VALUES (:id, :errors)
ON CONFLICT (id) DO UPDATE SET errors = excluded.errors;

-- name: set_progress(id: int, fraction: real, text: text)
INSERT INTO _skein_jobs (id, queue, progress, progress_text)
SELECT id, queue, :fraction, :text FROM _honker_live WHERE id = :id
ON CONFLICT (id) DO UPDATE SET progress = :fraction, progress_text = :text;

-- name: clear_progress(id: int)
UPDATE _skein_jobs SET progress = NULL, progress_text = NULL WHERE id = :id;

-- name: clear_checkpoint(id: int)
UPDATE _skein_job_contents SET checkpoint = NULL WHERE id = :id;
