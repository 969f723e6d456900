-- What a search through all queues reads. api/inspection/search.cpp decides which jobs match.

-- name: read_texts(highest_id: int, limit: int, state: text?, clock: real?)
--     -> many (id: int, queue: text, payload: text, unique_key: text?, concurrency_key: text?,
--     headers: text?, errors: text?, last_error: text?, is_in_state: bool)
-- PostgreSQL knows the size of a long value without reading it.
SELECT id, queue, payload,
    CASE WHEN state <> _skein_finished() THEN unique_key END AS unique_key,
    CASE WHEN state <> _skein_finished() THEN limit_key END AS concurrency_key,
    headers, nullif(errors, '[]')::text AS errors,
    CASE WHEN state = _skein_dead() THEN last_error END AS last_error,
    :state::text IS NULL
        OR :state = (SELECT s.state FROM _skein_job_states(:clock) AS s WHERE s.id = page.id)
        AS is_in_state
FROM (
    SELECT id, queue, state, payload, unique_key, limit_key, headers, errors, last_error,
        sum(octet_length(payload) + coalesce(octet_length(headers), 0) + pg_column_size(errors)
                + coalesce(octet_length(last_error), 0))
            OVER (ORDER BY id DESC ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM skein_jobs WHERE id <= :highest_id::bigint ORDER BY id DESC LIMIT :limit
) AS page
WHERE coalesce(bytes_before, 0) < _skein_max_page_bytes() ORDER BY id DESC;
