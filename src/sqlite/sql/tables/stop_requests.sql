-- The claims whose workers were asked to stop. A request names the attempt, so the next claim of
-- the same job does not see it.

CREATE TABLE IF NOT EXISTS _skein_stop_requests (
    id INTEGER PRIMARY KEY,
    attempts INTEGER NOT NULL
);

CREATE TRIGGER IF NOT EXISTS _skein_forget_stop_request
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_stop_requests WHERE id = OLD.id;
END;
