-- The stored settings of queues and of concurrency keys. Claims and acks apply them, and no trigger
-- reads them. A NULL limit is absent.
--
-- A rate is a token bucket; see core/pace.hpp. Its columns are permits, per (microseconds) and
-- burst, and its state is arrival (epoch microseconds), which is NULL while the bucket is full.

-- While a new key_concurrency is being applied, next_key is the first key that has not got it.
-- keep_finished is in seconds; if it is NULL, an ack leaves no copy in _skein_finished_jobs.
CREATE TABLE IF NOT EXISTS _skein_queue_settings (
    queue TEXT PRIMARY KEY,
    concurrency INTEGER,
    key_concurrency INTEGER,
    permits INTEGER,
    per INTEGER,
    burst INTEGER,
    arrival INTEGER,
    next_key TEXT,
    keep_finished INTEGER
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS _skein_key_settings (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    concurrency INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;
