-- Signals; see tables/steps.sql. :now is in epoch seconds, and :time in epoch microseconds.

-- fragment: is_kept
(expires_at IS NULL OR expires_at > :now OR expires_at < {{first_true_time}})

-- name: add(name: text, value: text, time: int, expires_at: int?, now: int, replaces: bool)
INSERT INTO _skein_signals (name, sent_at, expires_at, value)
VALUES (:name, :time, :expires_at, :value)
ON CONFLICT (name) DO UPDATE
SET sent_at = iif({{is_kept}}, sent_at, excluded.sent_at),
    expires_at = excluded.expires_at, value = excluded.value
WHERE :replaces OR NOT {{is_kept}};

-- name: find(name: text, now: int) -> one (sent_at: int, value: text)
SELECT sent_at, value FROM _skein_signals WHERE name = :name AND {{is_kept}};

-- name: end_waits(name: text, value: text, time: int) -> many (job_id: int, attempt: int?)
UPDATE _skein_steps INDEXED BY _skein_steps_by_signal
SET ended_at = :time, value = CAST(:value AS BLOB)
WHERE kind = 'signal' AND ended_at IS NULL AND name = :name
    AND (deadline IS NULL
        OR deadline >= (SELECT min(sent_at, :time) FROM _skein_signals WHERE name = :name))
RETURNING job_id, suspended_attempt AS attempt;

-- name: is_still_suspended(job_id: int, attempt: int?) -> exists
SELECT 1 FROM _honker_live WHERE id = :job_id AND attempts = :attempt AND state = 'scheduled';

-- name: prune(now: int, limit: int)
DELETE FROM _skein_signals
WHERE rowid IN (
    SELECT rowid FROM _skein_signals WHERE expires_at BETWEEN {{first_true_time}} AND :now
    ORDER BY expires_at LIMIT :limit);
