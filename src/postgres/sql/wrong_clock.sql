-- Corrects one slice of the timestamps that were written before the clock was set; see
-- core/true_time.hpp. The age of those rows is unknown, so it counts from now. Each statement
-- returns how many rows it has changed. `:clock` is the user's time in epoch seconds, or NULL for
-- the server's.

-- fragment: now
(SELECT _skein_now(:clock))

-- fragment: first_true_time
(SELECT CASE WHEN _skein_now(:clock) >= _skein_earliest_true_time() THEN _skein_earliest_true_time()
    ELSE _skein_min_bigint() END)

-- name: redate_dead_letters(clock: real?, queue: text) -> one int
WITH redated AS (
    UPDATE skein_jobs SET ended_at = {{now}} WHERE id = ANY (ARRAY(
        SELECT id FROM skein_jobs
        WHERE queue = :queue AND state = _skein_dead() AND ended_at < {{first_true_time}}
        ORDER BY ended_at, id LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM redated;

-- name: redate_finished_jobs(clock: real?) -> one int
WITH redated AS (
    UPDATE skein_jobs SET ended_at = {{now}}, kept_until = {{now}} + (kept_until - ended_at)
    WHERE id = ANY (ARRAY(
        SELECT id FROM skein_jobs
        WHERE state = _skein_finished() AND kept_until < {{first_true_time}}
        ORDER BY kept_until LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM redated;

-- name: redate_results(clock: real?) -> one int
WITH redated AS (
    UPDATE skein_job_results SET created_at = {{now}},
        expires_at = CASE WHEN expires_at < _skein_earliest_true_time()
            THEN {{now}} + (expires_at - created_at) ELSE expires_at END
    WHERE id = ANY (ARRAY(
        SELECT id FROM skein_job_results WHERE created_at < {{first_true_time}}
        ORDER BY created_at, id LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM redated;

-- name: redate_signals(clock: real?) -> one int
WITH redated AS (
    UPDATE skein_signals SET expires_at = {{now}} + (expires_at - sent_at / 1000000)
    WHERE name = ANY (ARRAY(
        SELECT name FROM skein_signals WHERE expires_at < {{first_true_time}}
        ORDER BY expires_at LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM redated;

-- name: redate_notifications(clock: real?) -> one int
WITH redated AS (
    UPDATE skein_notifications SET created_at = {{now}} WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM skein_notifications WHERE created_at < {{first_true_time}}
        ORDER BY created_at, id LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM redated;
