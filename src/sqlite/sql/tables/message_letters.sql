-- The messages behind dead letters, as a redrive publishes them again. A dead letter without a row
-- here is redriven as a job.

-- transport is the prefix in lower case. priority and routing_key are those that the group had.
-- payload is NULL if it equals that of the dead letter, which is always JSON.
CREATE TABLE IF NOT EXISTS _skein_message_letters (
    id INTEGER PRIMARY KEY,
    transport TEXT NOT NULL,
    group_id TEXT NOT NULL,
    priority INTEGER NOT NULL,
    routing_key TEXT,
    payload TEXT,
    headers TEXT
);

CREATE TRIGGER IF NOT EXISTS _skein_renumber_message_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_message_letters SET id = NEW.id WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_message_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_message_letters WHERE id = OLD.id;
END;

-- Removes the messages of dead letters that were deleted while the trigger was missing.
DELETE FROM _skein_message_letters WHERE id NOT IN (SELECT id FROM _honker_dead);
