"""Changes a database in each way that a later release may, and describes its schema."""
from fixture import ENGINE, ROOT

SCRIPTS = sorted((ROOT / "src/sqlite/sql/tables").glob("*.sql"))

FILE_CHANGES = """
CREATE TABLE _skein_later (id INTEGER);
CREATE INDEX _skein_later_by_payload ON _honker_live (payload);
CREATE TRIGGER _skein_note_later AFTER INSERT ON _honker_live BEGIN INSERT INTO _skein_later VALUES (NEW.id); END;
DROP INDEX _skein_message_errors_by_expiry;
CREATE INDEX _skein_message_errors_by_expiry ON _skein_message_errors (expires_at, seq);
DROP TRIGGER _skein_limit_removed_jobs;
INSERT INTO _skein_meta (name, version) VALUES ('later feature', 3);
"""

SERVER_CHANGES = """
CREATE TABLE skein_later (id BIGINT);
CREATE INDEX skein_later_by_time ON skein_jobs (created_at);
CREATE FUNCTION skein_note_later() RETURNS TRIGGER LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO skein_later VALUES (NEW.id); RETURN NULL; END';
CREATE TRIGGER skein_note_later AFTER INSERT ON skein_jobs FOR EACH ROW EXECUTE FUNCTION skein_note_later();
UPDATE skein_parts SET version = version + 1;
INSERT INTO skein_parts VALUES ('later feature', 3, 3);
"""

# Functions on the server build whole rows of these tables. A release that adds a column to one of them
# also replaces those functions, which this file cannot imitate.
BUILT_BY_FUNCTIONS = {"skein_bounded_jobs", "skein_dependencies", "skein_heartbeats", "skein_slot_requests"}

SERVER_FUNCTIONS = "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = current_schema()::regnamespace"


def column_of(db, query):
    return [row[0] for row in db.execute(query).fetchall()]


def revision_name(script):
    """See `script::name` in src/sqlite/store/schema/schema.hpp."""
    return "revision of " + ("harel_" if script.stem in ("transport", "message_notes", "message_keys") else "") + script.stem


def imitate_on_file(db):
    db.executescript("BEGIN IMMEDIATE;" + FILE_CHANGES)
    for table in column_of(db, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB '_skein_*'"
                               " AND name <> '_skein_later'"):
        db.execute(f"ALTER TABLE {table} ADD COLUMN later INTEGER NOT NULL DEFAULT 7")
    for name, definition in db.execute("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").fetchall():
        db.execute(f"DROP TRIGGER {name}")
        db.execute(definition.replace("BEGIN", "BEGIN SELECT 'later';", 1))
    for script in SCRIPTS:
        db.execute("REPLACE INTO _skein_meta (name, version) VALUES (?, 1000)", [revision_name(script)])
    db.execute("COMMIT")


def imitate_on_server(db):
    tables = column_of(db, "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()")
    for table in set(tables) - BUILT_BY_FUNCTIONS:
        db.execute(f"ALTER TABLE {table} ADD COLUMN later BIGINT DEFAULT 7")
    db.execute(SERVER_CHANGES)
    for definition in column_of(db, SERVER_FUNCTIONS + " AND prosrc LIKE '%BEGIN%'"):
        db.execute(definition.replace("$function$", "$function$ /* later */", 1))


imitate_newer_release = imitate_on_file if ENGINE == "sqlite" else imitate_on_server


def schema_of(db):
    """One string for each object and for each recorded version."""
    if ENGINE == "sqlite":
        return set(column_of(db, "SELECT sql FROM sqlite_schema UNION SELECT name || version FROM _skein_meta"))
    return set(column_of(db, SERVER_FUNCTIONS + """
        UNION SELECT part::text FROM skein_parts part
        UNION SELECT concat(relname, relnatts, pg_get_indexdef(oid),
                            ARRAY(SELECT pg_get_triggerdef(t.oid) FROM pg_trigger t WHERE tgrelid = c.oid ORDER BY 1))
        FROM pg_class c WHERE relnamespace = current_schema()::regnamespace"""))
