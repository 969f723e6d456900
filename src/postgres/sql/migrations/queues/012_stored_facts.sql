-- compatible: new columns have defaults, and the functions of 0.3 keep their results.

-- How many of a job's leases have lapsed since it last got its attempts anew.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS lapses BIGINT NOT NULL DEFAULT 0;

-- It has a new parameter.
DROP FUNCTION IF EXISTS skein_record_passed_jobs(TEXT, skein_ranges, BIGINT[], BIGINT);

-- The turn of a pending job that its key has held; see functions/queues/turns.sql.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS released_at BIGINT,
    ADD COLUMN IF NOT EXISTS release_number BIGINT;

DO $$
BEGIN
    IF pg_get_indexdef('skein_jobs_ready'::regclass) NOT LIKE '%released_at%' THEN
        DROP INDEX skein_jobs_ready;
        CREATE INDEX skein_jobs_ready ON skein_jobs
            (queue, priority DESC, coalesce(released_at, run_at), coalesce(release_number, id))
        WHERE state = skein_pending();
    END IF;
END $$;

-- A limit on a whole queue also counts the lapsed jobs that have no key.
DROP INDEX IF EXISTS skein_jobs_lapsed_limited;

-- Its conditions have a form that matches no other partial index, so a plan has no choice.
CREATE INDEX IF NOT EXISTS skein_jobs_lapsed ON skein_jobs (queue, num_nonnulls(limit_key))
WHERE (state = skein_pending() AND worker IS NOT NULL) IS TRUE;

-- The jobs that a request has made held, whether the key's settings have changed, and the time of
-- the caller, which is NULL for that of the server.
ALTER TABLE skein_slot_requests ADD COLUMN IF NOT EXISTS arrivals BIGINT[],
    ADD COLUMN IF NOT EXISTS has_new_settings BOOLEAN NOT NULL DEFAULT false,
    ADD COLUMN IF NOT EXISTS instant DOUBLE PRECISION;

-- These have new parameters or results. Those that 0.3 calls take its arguments as before.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 12) THEN
        DROP FUNCTION IF EXISTS skein_assign_slots, skein_cancel, skein_first_jobs, skein_grant_slots,
            skein_grant_stand_in, skein_hold_overtaken, skein_lock_limit, skein_prepare_slots,
            skein_serve_slot_requests, skein_submit_slot_requests, skein_take_slot_requests;
    END IF;
END $$;

-- The stored settings; see functions/queues/settings.sql. NULL is no limit, and a row is removed
-- once it holds nothing. A rate is `permits` in `per` microseconds, with a `burst`. Its `arrival` is
-- the epoch microsecond from which the whole burst is available, or NULL if no permit was taken.
-- `spacing` is the interval of `core::permit_spacing`.
CREATE TABLE IF NOT EXISTS skein_queue_settings (
    queue TEXT PRIMARY KEY,
    concurrency BIGINT,
    key_concurrency BIGINT,
    permits BIGINT,
    per BIGINT,
    burst BIGINT,
    arrival BIGINT,
    spacing BIGINT GENERATED ALWAYS AS
        (least((per - 1) / permits + 1, 4611686018427387903 / burst + (burst > 4611686018427387903)::int)) STORED,
    next_key TEXT -- the first key to which `key_concurrency` is still to be applied, or NULL
);

CREATE TABLE IF NOT EXISTS skein_key_settings (
    queue TEXT,
    key TEXT,
    concurrency BIGINT,
    permits BIGINT,
    per BIGINT,
    burst BIGINT,
    arrival BIGINT,
    spacing BIGINT GENERATED ALWAYS AS
        (least((per - 1) / permits + 1, 4611686018427387903 / burst + (burst > 4611686018427387903)::int)) STORED,
    PRIMARY KEY (queue, key)
);

-- As in the baseline, the collation keeps a plan from using these instead of the primary key.
CREATE INDEX IF NOT EXISTS skein_key_settings_by_bytes
ON skein_key_settings (queue COLLATE "C", key COLLATE "C");

-- The keys that have a rate, by the time at which their bucket was empty.
CREATE INDEX IF NOT EXISTS skein_key_settings_paced
ON skein_key_settings (queue COLLATE "POSIX", (arrival - spacing * burst)) WHERE permits IS NOT NULL;

-- `most` remains the producer's limit. `wakes_at` is the epoch microsecond of the next permit, if a
-- held job waits for it. A time that is too early does no harm: the next claim corrects it.
ALTER TABLE skein_job_limits ADD COLUMN IF NOT EXISTS wakes_at BIGINT;

CREATE INDEX IF NOT EXISTS skein_job_limits_waking ON skein_job_limits (queue COLLATE "POSIX", wakes_at)
WHERE wakes_at IS NOT NULL;

SELECT skein_copy_grants('skein_job_limits', target), skein_vacuum_early(target)
FROM unnest('{skein_queue_settings,skein_key_settings}'::regclass[]) AS target;

-- The message behind a dead letter, as a redrive publishes it again. The priority and the routing
-- key are those that its group had. The payload is NULL if it equals that of the dead letter.
ALTER TABLE skein_jobs
    ADD COLUMN IF NOT EXISTS origin_transport TEXT,
    ADD COLUMN IF NOT EXISTS origin_group TEXT,
    ADD COLUMN IF NOT EXISTS origin_priority BIGINT,
    ADD COLUMN IF NOT EXISTS origin_routing_key TEXT,
    ADD COLUMN IF NOT EXISTS origin_payload TEXT,
    ADD COLUMN IF NOT EXISTS origin_headers TEXT;

-- When the period of a unique key began.
ALTER TABLE skein_job_keys ADD COLUMN IF NOT EXISTS taken_at BIGINT;

-- Exact due times; see functions/queues/due_times.sql.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS due_at BIGINT, ADD COLUMN IF NOT EXISTS delayed_at BIGINT;

-- Queries test the state in the same form, which keeps a plan from using `skein_jobs_scheduled`.
CREATE INDEX IF NOT EXISTS skein_jobs_due ON skein_jobs (queue, due_at)
WHERE (state = skein_scheduled()) IS TRUE AND due_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS skein_jobs_delayed ON skein_jobs (queue, delayed_at)
WHERE (state = skein_scheduled()) IS TRUE AND delayed_at IS NOT NULL;

-- When the key's job was first requested, in microseconds, if that request had a longest wait.
ALTER TABLE skein_job_keys ADD COLUMN IF NOT EXISTS requested_at BIGINT;

-- These functions get more parameters.
DROP FUNCTION IF EXISTS skein_promote_due(TEXT, BIGINT, BIGINT),
    skein_change(TEXT, BIGINT, BIGINT, TEXT, BIGINT, BIGINT, BIGINT),
    skein_give_key(TEXT, TEXT, BIGINT, BIGINT, BIGINT), skein_pass_key(TEXT, TEXT, BIGINT, BIGINT, BIGINT),
    skein_enqueue_keyed(BIGINT, TEXT, TEXT, BIGINT, BIGINT, BIGINT, BIGINT, TEXT, TEXT, BOOLEAN, BIGINT,
        TEXT, TEXT),
    skein_enqueue_batch(DOUBLE PRECISION, TEXT[], TEXT[], BIGINT[], BIGINT[], BIGINT[], BIGINT[], BIGINT[],
        TEXT[], TEXT[], BOOLEAN[], BIGINT[], TEXT[], TEXT[], BIGINT[], DOUBLE PRECISION[],
        DOUBLE PRECISION[], DOUBLE PRECISION[], REGCLASS),
    skein_enqueue(TEXT, JSON, BIGINT, INTERVAL, TIMESTAMPTZ, BIGINT, INTERVAL, JSON, TEXT, BOOLEAN,
        INTERVAL, TEXT, TEXT, BIGINT, REGCLASS);

-- A job in the state `skein_waiting()` waits for a subject, whose kind is the reason. With the reason
-- 'rate_limit', the subject is the name of a waiting list. The place orders the jobs of one subject.
-- The columns stay when the job is released, so that it can return to its place in the claim that
-- follows `hold_attempt`.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS hold_reason TEXT,
    ADD COLUMN IF NOT EXISTS hold_subject TEXT,
    ADD COLUMN IF NOT EXISTS hold_place BIGINT,
    ADD COLUMN IF NOT EXISTS hold_attempt BIGINT;

CREATE INDEX IF NOT EXISTS skein_jobs_waiting
ON skein_jobs (queue COLLATE "C", hold_reason, hold_subject, hold_place, id) WHERE state = skein_waiting();

-- See functions/queues/waiting_lists.sql. `set_at` is when `release_at` was written, and so shows
-- whether the clock has been set back. Both are epoch microseconds.
CREATE TABLE IF NOT EXISTS skein_waiting_lists (
    queue TEXT,
    name TEXT,
    limit_name TEXT NOT NULL,
    spacing BIGINT NOT NULL,
    batch BIGINT NOT NULL,
    slack BIGINT NOT NULL,
    release_at BIGINT NOT NULL,
    set_at BIGINT NOT NULL,
    PRIMARY KEY (queue, name)
);

CREATE INDEX IF NOT EXISTS skein_waiting_lists_due ON skein_waiting_lists (queue COLLATE "C", release_at);

CREATE INDEX IF NOT EXISTS skein_waiting_lists_set ON skein_waiting_lists (queue COLLATE "POSIX", set_at);

CREATE INDEX IF NOT EXISTS skein_waiting_lists_by_rate
ON skein_waiting_lists (limit_name, queue COLLATE "C", (spacing / batch));

SELECT skein_copy_grants('skein_job_limits', 'skein_waiting_lists'),
    skein_vacuum_early('skein_waiting_lists');
