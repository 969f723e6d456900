-- The version of each schema in the file, and which optional triggers are installed. A skein that
-- finds a higher version than it knows refuses the file.
--
-- The rows "revision of <script>" record compatible changes. A skein that finds a higher revision
-- than it knows uses the objects of that script, and leaves them as they are.

CREATE TABLE IF NOT EXISTS _skein_meta (
    name TEXT PRIMARY KEY,
    version INTEGER NOT NULL
);
