-- compatible: programs of the previous version call the same functions, and need no new table.
-- Only their `count_throughput` fails, so that they cannot bring back its triggers.
--
-- No work is deferred to a commit whose role may lack the privileges for it.
-- A claim reports every slice at which it has stopped, and a prefetch is bounded in bytes.
-- `skein_renew_lapsed_jobs` is new.

-- Earlier versions could count each job with triggers, which CASCADE drops with their function.
DROP FUNCTION IF EXISTS skein_count_throughput, skein_add_throughput, skein_note_throughput CASCADE;

DROP TABLE IF EXISTS skein_throughput;

-- See functions/queues/leases.sql.
CREATE TABLE IF NOT EXISTS skein_heartbeats (
    id BIGINT,
    attempt BIGINT,
    queue TEXT NOT NULL,
    leased_until BIGINT NOT NULL,
    progress DOUBLE PRECISION,
    progress_text TEXT,
    PRIMARY KEY (id, attempt)
);

CREATE INDEX IF NOT EXISTS skein_heartbeats_by_end ON skein_heartbeats (queue, leased_until);

SELECT skein_copy_grants('skein_jobs', 'skein_heartbeats'), skein_vacuum_early('skein_heartbeats');

-- See functions/queues/passed_jobs.sql.
CREATE TABLE IF NOT EXISTS skein_passed_jobs (
    id BIGINT,
    attempts BIGINT,
    passed_at BIGINT,
    PRIMARY KEY (id, attempts, passed_at)
) WITH (vacuum_truncate = off);

CREATE INDEX IF NOT EXISTS skein_passed_jobs_by_time ON skein_passed_jobs (passed_at);

SELECT skein_copy_grants('skein_jobs', 'skein_passed_jobs');
