-- Unique keys, concurrency keys and waiting lists. Each secondary index has a collation of its own,
-- so that no plan uses it instead of the primary key, or instead of another index.

-- See functions/queues/keys.sql. Times are epoch seconds, unless a comment says otherwise.
CREATE TABLE IF NOT EXISTS skein_job_keys (
    queue TEXT,
    key TEXT,
    id BIGINT NOT NULL, -- the last job that was created with the key
    ends_at BIGINT, -- the end of the period in which that job keeps the key in any state
    look_at BIGINT NOT NULL, -- when `_skein_forget_keys` next checks whether the row is needed
    taken_at BIGINT, -- the start of the period
    requested_at BIGINT, -- the first request of a debounce with a longest wait, in microseconds
    first_id BIGINT NOT NULL DEFAULT 0, -- a low watermark: no live job with the key has a lower id
    PRIMARY KEY (queue, key)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_job_keys IS 'Internal: the unique keys that are in use.';

CREATE INDEX IF NOT EXISTS skein_job_keys_due ON skein_job_keys (queue COLLATE "C", look_at);

-- ---- Concurrency keys; see functions/queues/slots.sql -------------------------------------------

CREATE TABLE IF NOT EXISTS skein_job_limits (
    queue TEXT,
    key TEXT,
    slot_count BIGINT NOT NULL, -- the producer's limit, which stored settings override
    look_at BIGINT NOT NULL, -- as in `skein_job_keys`
    -- A low watermark: where the scans for the key's due jobs begin; see `_skein_jobs_of_key`.
    first BIGINT[] NOT NULL DEFAULT '{-9223372036854775808,-9223372036854775808,0}',
    -- The new jobs for which a key with a high limit has reserved slots, and its limit then.
    reserved_ids INT8RANGE,
    max_holders BIGINT,
    PRIMARY KEY (queue, key)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_job_limits IS 'Internal: the concurrency keys that are in use.';

CREATE INDEX IF NOT EXISTS skein_job_limits_due ON skein_job_limits (queue COLLATE "C", look_at);

CREATE TABLE IF NOT EXISTS skein_slot_requests (
    id UUID PRIMARY KEY DEFAULT gen_random_uuid(),
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slots BIGINT, -- the producer's limit; NULL keeps the stored one
    first BIGINT[], -- the position to which the key's low watermark must be lowered
    enqueued_at BIGINT,
    is_for_claims BOOLEAN NOT NULL, -- whether the next claim serves it, and not its own commit
    transaction_id BIGINT NOT NULL DEFAULT txid_current(),
    requested_at TIMESTAMPTZ NOT NULL DEFAULT clock_timestamp(),
    arrivals BIGINT[], -- the jobs that the request has made held
    has_new_settings BOOLEAN NOT NULL DEFAULT false,
    instant DOUBLE PRECISION -- the caller's time, or NULL for the server's
) WITH (vacuum_truncate = off);

COMMENT ON TABLE skein_slot_requests IS
    'Internal: concurrency keys whose slots a commit or the next claim must assign.';

CREATE INDEX IF NOT EXISTS skein_slot_requests_for_claims
ON skein_slot_requests (queue, transaction_id) WHERE is_for_claims;

CREATE INDEX IF NOT EXISTS skein_slot_requests_for_commits ON skein_slot_requests (transaction_id)
WHERE NOT is_for_claims;

-- ---- Waiting lists; see functions/queues/waiting_lists.sql --------------------------------------

-- Times and durations are in microseconds.
CREATE TABLE IF NOT EXISTS skein_waiting_lists (
    queue TEXT,
    name TEXT,
    limit_name TEXT NOT NULL,
    -- The pace of the list; see core/waiting_list.hpp.
    spacing BIGINT NOT NULL,
    batch BIGINT NOT NULL,
    slack BIGINT NOT NULL,
    release_at BIGINT NOT NULL,
    set_at BIGINT NOT NULL, -- when `release_at` was written; shows whether the clock was set back
    PRIMARY KEY (queue, name)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_waiting_lists IS
    'Internal: when each waiting list of throttled jobs next releases jobs.';

CREATE INDEX IF NOT EXISTS skein_waiting_lists_due
ON skein_waiting_lists (queue COLLATE "C", release_at);

CREATE INDEX IF NOT EXISTS skein_waiting_lists_set
ON skein_waiting_lists (queue COLLATE "POSIX", set_at);

CREATE INDEX IF NOT EXISTS skein_waiting_lists_by_rate
ON skein_waiting_lists (limit_name, queue COLLATE "C", (spacing / batch));
