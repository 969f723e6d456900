-- Adds jobs. `functions/queues/enqueue.sql` describes the parameters.

-- row: enqueued_row(number: int, id: int, outcome: text)

-- name: enqueue(clock: real?, queues: text[], payloads: text[], priorities: int[],
--     exact_run_ats: int[], max_attempts: int[], headers: text[], unique_keys: text[],
--     are_unique_running: bool[], on_conflicts: text[], limit_keys: text[], limits: int[],
--     exact_delays: real[], exact_lifetimes: real[], exact_unique_periods: real[],
--     max_waits: real[])
--     -> many enqueued_row
-- The NULLs are times and lengths in whole seconds, which only schedules pass.
SELECT * FROM _skein_enqueue_batch(:clock, :queues, :payloads, :priorities, NULL, NULL,
    :max_attempts, NULL, :headers, :unique_keys, :are_unique_running, NULL,
    :on_conflicts, :limit_keys, :limits, :exact_delays, :exact_lifetimes, :exact_unique_periods,
    :exact_run_ats, :max_waits);

-- name: enqueue_after(clock: real?, queues: text[], payloads: text[], priorities: int[],
--     exact_run_ats: int[], max_attempts: int[], headers: text[], unique_keys: text[],
--     are_unique_running: bool[], on_conflicts: text[], limit_keys: text[], limits: int[],
--     exact_delays: real[], exact_lifetimes: real[], exact_unique_periods: real[],
--     max_waits: real[], after_numbers: int[], after_ids: int[], even_if_faileds: bool[])
--     -> many enqueued_row
-- Adds jobs of which at least one has `enqueue_options::after`.
SELECT * FROM _skein_enqueue_batch(:clock, :queues, :payloads, :priorities, NULL, NULL,
    :max_attempts, NULL, :headers, :unique_keys, :are_unique_running, NULL,
    :on_conflicts, :limit_keys, :limits, :exact_delays, :exact_lifetimes, :exact_unique_periods,
    :exact_run_ats, :max_waits, :after_numbers, :after_ids, :even_if_faileds);

-- name: enqueue_plain(clock: real?, queue: text, payload: text, priority: int,
--     max_attempts: int, headers: text?) -> many enqueued_row
SELECT 1::bigint AS number, id, outcome
FROM _skein_enqueue_plain(:clock, :queue, :payload, :priority, :max_attempts, :headers);
