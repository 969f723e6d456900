-- What the shared format does not record about the attempts of live jobs and dead letters; see
-- core/attempts.hpp. A job without a row has none of either kind.

-- The claims of a job that do not count as attempts.
CREATE TABLE IF NOT EXISTS _skein_uncounted_attempts (
    id INTEGER PRIMARY KEY,
    attempts INTEGER NOT NULL
);

-- The attempts of a job whose lease has lapsed. Whoever takes such a lease from its worker counts
-- it.
CREATE TABLE IF NOT EXISTS _skein_job_lapses (
    job_id INTEGER PRIMARY KEY,
    lapses INTEGER NOT NULL
);

-- A job that is given back has its max_attempts raised, unless that is the largest integer.
CREATE TRIGGER IF NOT EXISTS _skein_count_uncounted
AFTER UPDATE OF max_attempts ON _honker_live
WHEN OLD.state = 'processing' AND NEW.state <> 'processing'
    AND NEW.max_attempts = min(OLD.max_attempts, 9223372036854775807 /* MAX_INTEGER */ - 1) + 1
BEGIN
    INSERT INTO _skein_uncounted_attempts (id, attempts) VALUES (NEW.id, 1)
    ON CONFLICT (id) DO UPDATE SET attempts = attempts + 1;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter_attempts
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_job_lapses (job_id, lapses)
    SELECT NEW.id, lapses FROM _skein_job_lapses WHERE job_id = OLD.id;

    INSERT INTO _skein_uncounted_attempts (id, attempts)
    SELECT NEW.id, attempts FROM _skein_uncounted_attempts WHERE id = OLD.id
    ON CONFLICT (id) DO UPDATE SET attempts = excluded.attempts;
END;

-- ---- Removing the rows of jobs that are gone ---------------------------------------------------
-- A trigger on the end of a job would slow down every ack. Instead, a cursor goes round
-- _skein_uncounted_attempts, and checks three rows for each one that is added.

-- The one row has the ids that were checked last: those above after_id, up to last_id.
CREATE TABLE IF NOT EXISTS _skein_checked_attempts (
    id INTEGER PRIMARY KEY,
    after_id INTEGER NOT NULL,
    last_id INTEGER NOT NULL
);

-- Lets the cursor find a job that has only lapses.
CREATE TRIGGER IF NOT EXISTS _skein_list_lapsed_job
AFTER INSERT ON _skein_job_lapses
BEGIN
    INSERT INTO _skein_uncounted_attempts (id, attempts) VALUES (NEW.job_id, 0)
    ON CONFLICT (id) DO NOTHING;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_lapses
AFTER DELETE ON _skein_uncounted_attempts
BEGIN
    DELETE FROM _skein_job_lapses WHERE job_id = OLD.id;
END;

-- At the end of the table, last_id becomes 0, which begins the next round.
CREATE TRIGGER IF NOT EXISTS _skein_limit_uncounted
AFTER INSERT ON _skein_uncounted_attempts
BEGIN
    INSERT INTO _skein_checked_attempts (id, after_id, last_id) VALUES (1, 0, 0)
    ON CONFLICT (id) DO UPDATE SET after_id = last_id, last_id = (
        SELECT iif(count(*) = 3, max(id), 0) FROM (
            SELECT id FROM _skein_uncounted_attempts
            WHERE id > _skein_checked_attempts.last_id ORDER BY id LIMIT 3));

    DELETE FROM _skein_uncounted_attempts
    WHERE id > (SELECT after_id FROM _skein_checked_attempts)
        AND id <= (SELECT last_id FROM _skein_checked_attempts)
        AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = _skein_uncounted_attempts.id)
        AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = _skein_uncounted_attempts.id);
END;
