-- What a worker does with a job that it has leased. Each statement checks the lease's fence: the
-- job's id, worker and attempt. A pending job passes that check if its lease has lapsed and no
-- other worker has claimed it since.

-- name: finish(clock, ids, workers, attempts, actions, seconds, reasons, delays, max_delays,
--     randoms, retentions, results, result_ttls, progresses, progress_texts)
-- columns: number, is_dead, lease_end, is_stopping
-- `functions/queues/finish.sql` describes the actions.
SELECT * FROM skein_finish(:clock, :ids, :workers, :attempts, :actions, :seconds, :reasons, :delays,
    :max_delays, :randoms, :retentions, :results, :result_ttls, :progresses, :progress_texts);

-- name: check_leases(ids, workers, attempts)
-- columns: number, is_stopping
-- Returns a row for each fence that holds.
SELECT fence.number, j.stopping_attempt = j.attempts AS is_stopping
FROM unnest(:ids::bigint[], :workers::text[], :attempts::bigint[]) WITH ORDINALITY
    AS fence (id, worker, attempt, number)
JOIN skein_jobs j ON j.id = fence.id
    AND (j.worker = fence.worker AND j.attempts = fence.attempt
        AND j.state IN (skein_pending(), skein_processing())) IS TRUE;

-- name: save_checkpoint(id, worker, attempt, checkpoint, progress, progress_text)
-- Returns a row if the fence holds. New progress wakes those who wait for it.
UPDATE skein_jobs SET
    checkpoint = :checkpoint,
    progress = coalesce(:progress, progress),
    progress_text = coalesce(:progress_text, progress_text)
WHERE id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (skein_pending(), skein_processing())
RETURNING
    CASE WHEN :progress::float8 IS NOT NULL THEN skein_announce_progress(queue, id)::text END;
