-- The metadata of live jobs and dead letters. Triggers remove it, whichever program ends the job or
-- removes the dead letter.
--
-- A live job and a dead one can have the same id, because other programs requeue dead jobs without
-- removing them. The two share a row until the dead one is renumbered.

-- headers is a JSON object of strings. errors is a JSON array, oldest first, of objects with the
-- members attempt, at (epoch seconds) and text.
CREATE TABLE IF NOT EXISTS _skein_job_notes (
    id INTEGER PRIMARY KEY,
    headers TEXT,
    errors TEXT,
    progress REAL,
    progress_text TEXT,
    checkpoint TEXT
);

CREATE TRIGGER IF NOT EXISTS _skein_forget_job_notes
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_letter_notes
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter_notes
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_job_notes (id, headers, errors, progress, progress_text, checkpoint)
    SELECT NEW.id, headers, errors, progress, progress_text, checkpoint
    FROM _skein_job_notes WHERE id = OLD.id;

    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

-- Removes the metadata of jobs that were deleted while a trigger was missing.
DELETE FROM _skein_job_notes
WHERE id NOT IN (SELECT id FROM _honker_live) AND id NOT IN (SELECT id FROM _honker_dead);
