-- Counts the jobs of each concurrency key of a queue. These statements only read.

-- name: has_more_jobs(queue: text, max_jobs: int) -> exists
SELECT 1 FROM _skein_limited_jobs INDEXED BY _skein_limited_jobs_by_key
WHERE queue = :queue LIMIT 1 OFFSET :max_jobs;

-- row: key_row(key: text, jobs: int)

-- name: count(queue: text, limit: int) -> many key_row
SELECT key, count(*) AS jobs FROM _skein_limited_jobs INDEXED BY _skein_limited_jobs_by_key
WHERE queue = :queue GROUP BY key ORDER BY jobs DESC, key LIMIT :limit;

-- name: sample(queue: text, first: int, last: int) -> many text
SELECT key FROM _skein_limited_jobs NOT INDEXED
WHERE id BETWEEN :first AND :last AND queue = :queue;
