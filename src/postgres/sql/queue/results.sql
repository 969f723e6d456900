-- Saves, reads and prunes the results of jobs. `:clock` is the user's time in epoch seconds, or
-- NULL for the server's.

-- name: save(clock: real?, ids: int[], results: text[], ttls: int[]) -> exists
-- Of several results of one job, the last one counts. They are passed on after they are saved,
-- because saving may wait for the ack that gives the dependents their copy.
SELECT count(_skein_pass_on_result(r.id, r.result)), _skein_wake('results')
FROM (SELECT array_agg(id) AS ids, array_agg(result) AS results,
        _skein_save_results(_skein_now(:clock), array_agg(id), array_agg(result), array_agg(ttl))
    FROM (SELECT DISTINCT ON (id) * FROM unnest(:ids::bigint[], :results::text[], :ttls::bigint[])
        WITH ORDINALITY AS given (id, result, ttl, number) ORDER BY id, number DESC) AS latest
    ) AS saved, unnest(saved.ids, saved.results) AS r (id, result);

-- name: get(id: int, clock: real?) -> one text
SELECT result FROM skein_job_results
WHERE id = :id AND NOT _skein_has_expired(expires_at, _skein_now(:clock));

-- name: find_ends(clock: real?, ids: int[])
--     -> one (number: int, pause: real?, outcome: int?, result: text?, last_error: text?,
--     died_at: int?, progress: real?, progress_text: text?, queue: text?)
-- Returns a row about each job. `pause` has the seconds until asking again may help.
SELECT r.number, e.pause, e.outcome, e.result, e.last_error, e.died_at, e.progress,
    e.progress_text, e.queue
FROM (SELECT * FROM unnest(:ids::bigint[]) WITH ORDINALITY AS r (id, number)
        ORDER BY id OFFSET 0) AS r,
    _skein_find_end(:clock, r.id)
        AS e (outcome, result, last_error, died_at, progress, progress_text, pause, queue);

-- fragment: first_true_time
(SELECT _skein_first_true_time(_skein_now(:clock)))

-- name: prune_slice(clock: real?, older_than: int?, keep: int?, limit: int) -> one int
-- Removes results that have expired, are older than `:older_than` seconds, or are not among the
-- newest `:keep`, not counting those that are dated in the future. Returns how many it has removed.
WITH removed AS (
    DELETE FROM skein_job_results WHERE id = ANY (ARRAY(
        SELECT id FROM (
            SELECT id FROM skein_job_results
            WHERE expires_at BETWEEN {{first_true_time}} AND (SELECT _skein_now(:clock))
            ORDER BY expires_at LIMIT :limit FOR UPDATE SKIP LOCKED) AS expired
        UNION
        SELECT id FROM (
            SELECT id FROM skein_job_results
            WHERE created_at >= {{first_true_time}}
                AND created_at < (SELECT _skein_add(_skein_now(:clock), -:older_than::bigint))
            ORDER BY created_at, id LIMIT :limit FOR UPDATE SKIP LOCKED) AS too_old
        UNION
        SELECT id FROM (
            SELECT id FROM skein_job_results
            WHERE :keep::bigint IS NOT NULL AND created_at IS NOT NULL AND (created_at, id) <= (
                SELECT created_at, id FROM skein_job_results
                WHERE created_at <= (SELECT _skein_now(:clock) + _skein_max_clock_skew())
                ORDER BY created_at DESC, id DESC OFFSET :keep LIMIT 1)
            ORDER BY created_at, id LIMIT :limit FOR UPDATE SKIP LOCKED) AS too_many
        LIMIT :limit))
    RETURNING 1
)
SELECT count(*) FROM removed;
