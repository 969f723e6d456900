-- What a search through all queues reads. api/inspection/search.cpp decides which jobs match.

-- fragment: headers
(SELECT headers FROM _skein_job_contents WHERE id = job.id)

-- fragment: errors
(SELECT errors FROM _skein_job_contents WHERE id = job.id)

-- name: read_texts(highest_id: int, limit: int)
--     -> many (id: int, queue: text, payload: text, unique_key: text?, concurrency_key: text?,
--     headers: text?, errors: text?, last_error: text?, ending: text?)
-- SQLite merges the three tables in the order of their ids, and sorts nothing.
SELECT job.id AS id, job.queue AS queue, job.payload AS payload,
    {{keys_of_live_job}},
    {{headers}} AS headers, {{errors}} AS errors, NULL AS last_error, NULL AS ending
FROM _honker_live AS job WHERE job.id <= :highest_id
UNION ALL
SELECT job.id, job.queue, job.payload, (SELECT unique_key FROM _skein_jobs WHERE id = job.id),
    (SELECT limit_key FROM _skein_jobs WHERE id = job.id),
    {{headers}}, {{errors}}, job.last_error, 'dead'
FROM _honker_dead AS job WHERE job.id <= :highest_id
UNION ALL
SELECT id, queue, payload, NULL, NULL, headers, errors, NULL, 'finished'
FROM _skein_finished_jobs WHERE id <= :highest_id
ORDER BY 1 DESC LIMIT :limit;
