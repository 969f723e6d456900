-- The version of each schema in the file, and which optional triggers are installed. A skein that
-- finds a higher version than it knows refuses the file.

CREATE TABLE IF NOT EXISTS _skein_meta (
    name TEXT PRIMARY KEY,
    version INTEGER NOT NULL
);
