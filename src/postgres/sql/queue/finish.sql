-- What a worker does with a job that it has leased. Each statement checks the lease's fence: the
-- job's id, worker and attempt. A pending job passes that check if its lease has lapsed and no
-- other worker has claimed it since.

-- name: finish(clock: real?, ids: int[], workers: text[], attempts: int[], actions: text[],
--     seconds: int[], reasons: text[], delays: real[], max_delays: real[], randoms: real[],
--     acked_queues: text[], results: text[], result_ttls: int[], progresses: real[],
--     progress_texts: text[])
--     -> many (number: index, is_dead: bool, lease_end: int, is_stopping: bool)
-- `functions/queues/finish.sql` describes the actions.
SELECT *
FROM _skein_finish(:clock, :ids, :workers, :attempts, :actions, :seconds, :reasons, :delays,
    :max_delays, :randoms, :acked_queues, :results, :result_ttls, :progresses, :progress_texts);

-- name: finish_with_waits(clock: real?, ids: int[], workers: text[], attempts: int[],
--     actions: text[], seconds: int[], reasons: text[], delays: real[], max_delays: real[],
--     randoms: real[], acked_queues: text[], results: text[], result_ttls: int[],
--     progresses: real[], progress_texts: text[], queues: text[], lists: text[],
--     limit_names: text[], spacings: int[], batches: int[], slacks: int[], until_permits: int[],
--     step_numbers: int[])
--     -> many (number: index, is_dead: bool, lease_end: int, is_stopping: bool)
-- For calls that put jobs in waiting lists, or suspend them in the steps `:step_numbers`.
SELECT *
FROM _skein_finish_with_lists(:clock, :ids, :workers, :attempts, :actions, :seconds, :reasons,
    :delays, :max_delays, :randoms, :acked_queues, :results, :result_ttls, :progresses,
    :progress_texts, :queues, :lists, :limit_names, :spacings, :batches, :slacks,
    :until_permits) AS f
WHERE CASE WHEN (:step_numbers::bigint[])[f.number] IS NULL THEN true
    ELSE _skein_suspend(:clock, (:ids::bigint[])[f.number], (:attempts::bigint[])[f.number],
        (:step_numbers::bigint[])[f.number]) END;

-- name: check_leases(ids: int[], workers: text[], attempts: int[])
--     -> many (number: index, is_stopping: bool)
-- Returns a row for each fence that holds.
SELECT fence.number, j.stopping_attempt = j.attempts AS is_stopping
FROM unnest(:ids::bigint[], :workers::text[], :attempts::bigint[]) WITH ORDINALITY
    AS fence (id, worker, attempt, number)
JOIN skein_jobs j ON j.id = fence.id
    AND (j.worker = fence.worker AND j.attempts = fence.attempt
        AND j.state IN (_skein_pending(), _skein_processing())) IS TRUE;

-- name: save_checkpoint(id: int, worker: text, attempt: int?, checkpoint: text,
--     progress: real?, progress_text: text?) -> exists
-- Returns a row if the fence holds. New progress wakes those who wait for it.
UPDATE skein_jobs SET
    checkpoint = :checkpoint,
    progress = coalesce(:progress, progress),
    progress_text = coalesce(:progress_text, progress_text)
WHERE id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (_skein_pending(), _skein_processing())
RETURNING
    CASE WHEN :progress::float8 IS NOT NULL THEN _skein_announce_progress(queue, id)::text END;

-- name: renew_lapsed(clock: real?, look_back: real, length: real, step: real)
--     -> one real
SELECT _skein_renew_lapsed_jobs(:clock, :look_back, :length, :step) AS new_end;
