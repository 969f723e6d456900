-- The live jobs and dead letters that another job has created. A row outlives the parent and the
-- root of the tree. Triggers remove it as those of job_notes.sql remove the notes.

CREATE TABLE IF NOT EXISTS _skein_children (
    id INTEGER PRIMARY KEY,
    parent_id INTEGER NOT NULL,
    root_id INTEGER NOT NULL
);

CREATE INDEX IF NOT EXISTS _skein_children_by_parent
ON _skein_children (parent_id);

CREATE INDEX IF NOT EXISTS _skein_children_by_root
ON _skein_children (root_id) WHERE root_id <> parent_id;

CREATE TRIGGER IF NOT EXISTS _skein_forget_child
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_children WHERE id = OLD.id)
    AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id)
BEGIN
    DELETE FROM _skein_children WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_dead_child
AFTER DELETE ON _honker_dead
WHEN NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id)
BEGIN
    DELETE FROM _skein_children WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_dead_child
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_children (id, parent_id, root_id)
    SELECT NEW.id, parent_id, root_id FROM _skein_children WHERE id = OLD.id;

    DELETE FROM _skein_children
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

DELETE FROM _skein_children
WHERE id NOT IN (SELECT id FROM _honker_live) AND id NOT IN (SELECT id FROM _honker_dead);
