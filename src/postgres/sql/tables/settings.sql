-- What is stored about queues and keys: pauses, limits, rates and capacities. NULL is no limit, and
-- a row is removed once it holds nothing.

CREATE TABLE IF NOT EXISTS skein_paused_queues (
    queue TEXT PRIMARY KEY,
    former_key_rates TEXT -- in words, if an upgrade has paused the queue because its keys had rates
);

COMMENT ON TABLE skein_paused_queues IS 'Internal: the queues that are paused.';

-- ---- Limits and rates; see functions/queues/settings.sql ----------------------------------------

CREATE TABLE IF NOT EXISTS skein_queue_settings (
    queue TEXT PRIMARY KEY,
    concurrency BIGINT,
    key_concurrency BIGINT,
    -- The rate is `permits` in `per` microseconds, with a `burst`.
    permits BIGINT,
    per BIGINT,
    burst BIGINT,
    -- The epoch microsecond from which the whole burst is available; NULL if no permit was taken.
    arrival BIGINT,
    next_key TEXT, -- the first key to which `key_concurrency` is still to be applied, or NULL
    keep_finished BIGINT, -- for how many seconds an acknowledged job is kept; NULL deletes it
    -- The time between two permits, as `core::pace::interval` has it.
    spacing BIGINT GENERATED ALWAYS AS
        (CASE WHEN permits > 0 THEN least((per - 1) / permits + 1, 3155760000000000000) END) STORED,
    on_death TEXT -- the queue that gets the notices of this one's deaths, or NULL
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_queue_settings IS 'Internal: the settings of queues. Call skein_settings.';

CREATE TABLE IF NOT EXISTS skein_key_settings (
    queue TEXT,
    key TEXT,
    concurrency BIGINT,
    PRIMARY KEY (queue, key)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_key_settings IS 'Internal: the settings of concurrency keys.';

-- The collations keep a plan from using this index instead of the primary key.
CREATE INDEX IF NOT EXISTS skein_key_settings_by_bytes
ON skein_key_settings (queue COLLATE "C", key COLLATE "C");

-- See functions/queues/places.sql.
CREATE TABLE IF NOT EXISTS skein_place_watermarks (
    queue TEXT,
    server_started_at TIMESTAMPTZ, -- another server has other transaction ids
    next_transaction BIGINT, -- this transaction and all later ones had not ended
    open_transactions BIGINT[] NOT NULL, -- the earlier ones that had not ended
    ids BIGINT[] NOT NULL, -- the jobs that were running
    PRIMARY KEY (queue, server_started_at, next_transaction)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_place_watermarks IS
    'Internal: where to look for the running jobs of each queue that has a concurrency limit.';

-- ---- Capacities; see functions/queues/capacity.sql ----------------------------------------------

CREATE TABLE IF NOT EXISTS skein_capacities (
    queue TEXT PRIMARY KEY,
    max_jobs BIGINT,
    max_bytes BIGINT,
    when_full TEXT NOT NULL, -- the name of an `overflow_policy`
    max_dead_letters BIGINT,
    -- The jobs that the queue had before are counted in slices. This is the last id that was
    -- counted, and NULL once all have been.
    counted_through BIGINT
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_capacities IS 'Internal: the limits of bounded queues.';

CREATE TABLE IF NOT EXISTS skein_bounded_jobs (
    id BIGINT PRIMARY KEY,
    queue TEXT NOT NULL,
    is_dead BOOLEAN NOT NULL,
    rank BIGINT, -- the priority of a job, or when a letter died; NULL for a job that has begun
    bytes BIGINT NOT NULL -- 0 for a dead letter
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_bounded_jobs IS
    'Internal: the live jobs and dead letters of bounded queues, as they are counted.';

-- The order in which they are dropped. The expression keeps lookups by id from using this index.
CREATE INDEX IF NOT EXISTS skein_bounded_jobs_by_rank
ON skein_bounded_jobs (queue, is_dead, rank, (id + 0));

-- A queue has several rows, so that each open transaction can have one of its own.
CREATE TABLE IF NOT EXISTS skein_usage (
    id UUID PRIMARY KEY DEFAULT gen_random_uuid(),
    queue TEXT NOT NULL,
    jobs BIGINT NOT NULL DEFAULT 0,
    bytes BIGINT NOT NULL DEFAULT 0,
    dead_letters BIGINT NOT NULL DEFAULT 0,
    dropped_jobs BIGINT NOT NULL DEFAULT 0,
    dropped_dead_letters BIGINT NOT NULL DEFAULT 0,
    transaction_id BIGINT NOT NULL DEFAULT txid_current(),
    horizon BIGINT NOT NULL DEFAULT 0, -- the queue has no row with a lower `transaction_id`
    -- Low watermarks: no job or letter that this row has counted has a lower `(rank, id)`.
    first_job BIGINT[] DEFAULT '{-9223372036854775808,0}',
    first_letter BIGINT[] DEFAULT '{-9223372036854775808,0}',
    dropped_at BIGINT -- the epoch second of the last drop
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_usage IS 'Internal: the usage of a bounded queue is the sum of its rows.';

CREATE INDEX IF NOT EXISTS skein_usage_by_queue ON skein_usage (queue, transaction_id);
