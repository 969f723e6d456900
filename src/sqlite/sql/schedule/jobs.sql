-- The jobs of schedules: their options, and the last one enqueued. Times are epoch seconds.

-- name: find(name: text)
--     -> one (last_job: int?, enqueued_at: int?, unique_key: text?, while_running: bool,
--     period: int?, on_conflict: text, limit_key: text?, concurrency: int, headers: text?)
SELECT last_job, enqueued_at, unique_key, while_running, period_s AS period, on_conflict, limit_key,
    most AS concurrency, headers
FROM _skein_scheduled_jobs WHERE name = :name;

-- name: put_options(name: text, unique_key: text?, while_running: bool, period: int?,
--     on_conflict: text, limit_key: text?, concurrency: int, headers: text?)
INSERT INTO _skein_scheduled_jobs (name, unique_key, while_running, period_s, on_conflict,
    limit_key, most, headers)
VALUES (:name, :unique_key, :while_running, :period, :on_conflict,
    :limit_key, :concurrency, :headers)
ON CONFLICT (name) DO UPDATE SET
    unique_key = excluded.unique_key, while_running = excluded.while_running,
    period_s = excluded.period_s, on_conflict = excluded.on_conflict,
    limit_key = excluded.limit_key, most = excluded.most, headers = excluded.headers;

-- name: record_last_job(name: text, job: int, now: int)
INSERT INTO _skein_scheduled_jobs (name, last_job, enqueued_at) VALUES (:name, :job, :now)
ON CONFLICT (name) DO UPDATE SET last_job = excluded.last_job, enqueued_at = excluded.enqueued_at;

-- name: find_live_job(job: int, now: int)
--     -> one (created_at: int, is_leased: bool, is_alive: bool, is_exhausted: bool)
-- A job is alive while it is leased or can still be claimed; it may die before anything moves it to
-- the dead letters.
SELECT created_at, {{is_leased}} AS is_leased,
    {{is_leased}} OR {{is_runnable}}
        AS is_alive,
    attempts >= max_attempts AS is_exhausted
FROM _honker_live WHERE id = :job;

-- fragment: is_leased
(state = 'processing' AND (claim_expires_at < :now) IS NOT TRUE)
