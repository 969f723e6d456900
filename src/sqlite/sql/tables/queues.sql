-- The side rows of queues and of concurrency keys. A NULL limit is absent.

-- A queue without a row is a plain queue. Claims and acks apply the settings, and the triggers of
-- held_jobs.sql and capacities.sql enforce the pause and the capacity.
--
-- has_features is set once the queue has used turns, limits for claims or waiting lists. The claims
-- of other queues look for none of these.
--
-- While a new key_concurrency is being applied, next_key is the first key that has not got it.
-- keep_finished is in seconds; if it is NULL, an ack leaves no copy in _skein_finished_jobs.
--
-- A rate is a token bucket; see core/pace.hpp. per is in microseconds. arrival is in epoch
-- microseconds, and NULL while the bucket is full.
--
-- when_full is the name of an `overflow_policy`, and NULL if the queue has no capacity.
-- capacities.sql explains the columns that follow it.
--
-- former_key_rates describes the rates that the keys of the queue had before an upgrade, which has
-- paused the queue for that reason. Resuming the queue clears it.
--
-- on_death is the queue that gets the notices of this one's deaths, or NULL. Writing the id of a
-- dead letter to new_death enqueues one. Meanwhile, is_taking_notice lifts that queue's capacity.
CREATE TABLE IF NOT EXISTS _skein_queues (
    queue TEXT PRIMARY KEY,
    is_paused INTEGER NOT NULL DEFAULT 0,
    has_features INTEGER NOT NULL DEFAULT 0,
    -- Settings
    concurrency INTEGER,
    key_concurrency INTEGER,
    next_key TEXT,
    keep_finished INTEGER,
    -- The rate
    permits INTEGER,
    per INTEGER,
    burst INTEGER,
    arrival INTEGER,
    -- The capacity
    when_full TEXT,
    max_jobs INTEGER,
    max_bytes INTEGER,
    max_dead_letters INTEGER,
    -- What the capacity has counted
    jobs INTEGER NOT NULL DEFAULT 0,
    bytes INTEGER NOT NULL DEFAULT 0,
    dead_letters INTEGER NOT NULL DEFAULT 0,
    counted_through INTEGER,
    dropped_jobs INTEGER NOT NULL DEFAULT 0,
    dropped_dead_letters INTEGER NOT NULL DEFAULT 0,
    dropped_at INTEGER,
    has_unreported_drops INTEGER NOT NULL DEFAULT 0,
    -- The write that the capacity is checking
    new_job INTEGER,
    new_letter INTEGER,
    is_deferred INTEGER NOT NULL DEFAULT 0,
    is_change INTEGER NOT NULL DEFAULT 0,
    written_at INTEGER,
    -- The pause
    former_key_rates TEXT,
    -- Notices of deaths
    on_death TEXT,
    new_death INTEGER,
    is_taking_notice INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_queues_with_capacity
ON _skein_queues (queue) WHERE when_full IS NOT NULL;

-- A key has a row while it has live jobs or a stored limit, which is concurrency.
--
-- slot_count is the number of its slots. While stored settings determine that number,
-- requested_limit keeps the limit that the producer gave, or 0 if there has been no producer yet.
-- Otherwise it is NULL.
CREATE TABLE IF NOT EXISTS _skein_concurrency_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slot_count INTEGER NOT NULL,
    requested_limit INTEGER,
    concurrency INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_concurrency_keys_configured
ON _skein_concurrency_keys (queue, key) WHERE concurrency IS NOT NULL;
