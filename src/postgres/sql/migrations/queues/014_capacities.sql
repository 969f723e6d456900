-- compatible: older programs reach the new tables only through functions.
--
-- The capacities of queues; see functions/queues/capacity.sql.

-- A queue has a row while it has a limit. `when_full` is the name of an `overflow_policy`. The jobs that
-- the queue had before are counted in slices; `counted_through` is their last id, and then NULL.
CREATE TABLE IF NOT EXISTS skein_capacities (
    queue TEXT PRIMARY KEY,
    max_jobs BIGINT,
    max_bytes BIGINT,
    when_full TEXT NOT NULL,
    max_dead_letters BIGINT,
    counted_through BIGINT
);

-- The live jobs and the dead letters of those queues, as they are counted.
CREATE TABLE IF NOT EXISTS skein_bounded_jobs (
    id BIGINT PRIMARY KEY,
    queue TEXT NOT NULL,
    is_dead BOOLEAN NOT NULL,
    rank BIGINT NOT NULL, -- the priority of a job, or when a letter died
    bytes BIGINT NOT NULL -- 0 for a dead letter
);

-- The order in which they are dropped. The expression keeps lookups by id from using this index.
CREATE INDEX IF NOT EXISTS skein_bounded_jobs_by_rank ON skein_bounded_jobs (queue, is_dead, rank, (id + 0));

-- The usage of a queue is the sum of its rows, so that each open transaction can have a row of its own.
CREATE TABLE IF NOT EXISTS skein_usage (
    id UUID PRIMARY KEY DEFAULT gen_random_uuid(),
    queue TEXT NOT NULL,
    jobs BIGINT NOT NULL DEFAULT 0,
    bytes BIGINT NOT NULL DEFAULT 0,
    dead_letters BIGINT NOT NULL DEFAULT 0,
    dropped_jobs BIGINT NOT NULL DEFAULT 0,
    dropped_dead_letters BIGINT NOT NULL DEFAULT 0
);

CREATE INDEX IF NOT EXISTS skein_usage_by_queue ON skein_usage (queue);

-- The jobs that full queues have dropped. They can be very many, so they do not share `skein_job_ends`.
CREATE TABLE IF NOT EXISTS skein_dropped_jobs (
    id BIGINT PRIMARY KEY
);

SELECT skein_copy_grants('skein_jobs', target), skein_vacuum_early(target)
FROM unnest('{skein_capacities,skein_bounded_jobs,skein_usage,skein_dropped_jobs}'::regclass[]) AS target;

-- These get more parameters.
DROP FUNCTION IF EXISTS skein_announce_ends(TEXT[]), skein_cancel(TEXT, BIGINT[], DOUBLE PRECISION);
