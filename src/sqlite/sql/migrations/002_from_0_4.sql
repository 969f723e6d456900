-- Gives a file of 0.4 the tables of 1.0.0-rc.1 that the next migration reads.
--
-- No statement renames a column. SQLite would rewrite the quotes in the application's own
-- definitions, and would fail if one of its views or triggers needs a module that is not loaded.

-- ---- Jobs --------------------------------------------------------------------------------------

SELECT 1 FROM origin WHERE first_migration <= 2 AND has_jobs;

DROP TRIGGER IF EXISTS _skein_count_new_job;

DROP TRIGGER IF EXISTS _skein_count_ended_job;

DROP TABLE IF EXISTS _skein_throughput;

DELETE FROM _skein_meta WHERE name IN (
    'throughput', 'queue', 'streams', 'locks', 'rate_limits', 'schedules', 'scheduled_jobs',
    'finished_jobs');

INSERT INTO _skein_meta (name, version) VALUES ('side_rows', 1) ON CONFLICT DO NOTHING;

-- A suspended job has made progress since its failures, which 0.4 went on counting.
UPDATE _honker_live
SET max_attempts = min(9223372036854775807, max_attempts + max(0, attempts
    - coalesce((SELECT attempts FROM _skein_uncounted_attempts WHERE id = _honker_live.id), 0)))
WHERE (id, attempts) IN (SELECT job_id, suspended_attempt FROM _skein_steps);

INSERT INTO _skein_uncounted_attempts (id, attempts)
SELECT id, attempts FROM _honker_live
WHERE (id, attempts) IN (SELECT job_id, suspended_attempt FROM _skein_steps)
ON CONFLICT (id) DO UPDATE SET attempts = excluded.attempts;

DELETE FROM _skein_job_lapses WHERE job_id IN (
    SELECT id FROM _honker_live
    WHERE (id, attempts) IN (SELECT job_id, suspended_attempt FROM _skein_steps));

-- A job that has begun no longer expires.
UPDATE _honker_live SET expires_at = NULL
WHERE id IN (SELECT job_id FROM _skein_steps) AND expires_at IS NOT NULL;

ALTER TABLE _skein_steps ADD COLUMN error TEXT;

CREATE TABLE IF NOT EXISTS _skein_begun_jobs (id INTEGER PRIMARY KEY, state, run_at);

INSERT INTO _skein_begun_jobs (id, state, run_at)
SELECT id, state, run_at FROM _honker_live WHERE id IN (SELECT job_id FROM _skein_steps);

CREATE TABLE IF NOT EXISTS _skein_children (id INTEGER PRIMARY KEY, parent_id, root_id);

-- Children were recorded only as dependencies. One that is older than its parent has merely held a
-- unique key.
INSERT INTO _skein_children (id, parent_id, root_id)
WITH RECURSIVE links (id, parent_id) AS MATERIALIZED (
    SELECT dependency_id, min(job_id) FROM _skein_dependencies
    WHERE is_child AND dependency_id > job_id GROUP BY dependency_id
), tree (id, parent_id, root_id) AS (
    SELECT id, parent_id, parent_id FROM links WHERE parent_id NOT IN (SELECT id FROM links)
    UNION ALL
    SELECT links.id, links.parent_id, root_id FROM tree JOIN links ON links.parent_id = tree.id
)
SELECT id, parent_id, root_id FROM tree;

ALTER TABLE _skein_queue_settings ADD COLUMN keep_finished;

ALTER TABLE _skein_capacities ADD COLUMN dropped_at;

-- The upgrade creates the successors of these triggers.
DROP TRIGGER IF EXISTS _skein_settle_places;

DROP TRIGGER IF EXISTS _skein_free_place;

DROP TRIGGER IF EXISTS _skein_limit_job;

DROP TRIGGER IF EXISTS _skein_hold_waiting_job;

ALTER TABLE _skein_job_limits ADD COLUMN slot_count;

ALTER TABLE _skein_job_limits ADD COLUMN requested_limit;

UPDATE _skein_job_limits SET slot_count = most, requested_limit = asked;

ALTER TABLE _skein_limited_letters ADD COLUMN requested_limit;

UPDATE _skein_limited_letters SET requested_limit = most;

-- ---- Jobs with a concurrency key ---------------------------------------------------------------

SELECT 1 FROM pragma_table_info('_skein_limited_jobs') WHERE name = 'place';

CREATE TABLE IF NOT EXISTS _skein_old_rows AS SELECT * FROM _skein_limited_jobs;

DROP TABLE IF EXISTS _skein_limited_jobs;

CREATE TABLE IF NOT EXISTS _skein_limited_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slot_state INTEGER NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    turn INTEGER,
    behind_run_at INTEGER,
    behind_id INTEGER
);

INSERT INTO _skein_limited_jobs
SELECT id, queue, key, place, priority, run_at, turn, behind_run_at, behind_id FROM _skein_old_rows;

DROP TABLE IF EXISTS _skein_old_rows;

-- ---- The errors of messages --------------------------------------------------------------------

SELECT 1 FROM pragma_table_info('_skein_message_errors') WHERE name = 'error';

CREATE TABLE IF NOT EXISTS _skein_old_rows AS SELECT * FROM _skein_message_errors;

DROP TABLE IF EXISTS _skein_message_errors;

CREATE TABLE IF NOT EXISTS _skein_message_errors (
    transport TEXT NOT NULL,
    seq INTEGER NOT NULL,
    last_error TEXT NOT NULL,
    expires_at INTEGER NOT NULL,
    PRIMARY KEY (transport, seq)
) WITHOUT ROWID;

INSERT INTO _skein_message_errors SELECT transport, seq, error, expires_at FROM _skein_old_rows;

DROP TABLE IF EXISTS _skein_old_rows;

-- ---- Rate limits -------------------------------------------------------------------------------

SELECT 1 FROM origin WHERE first_migration <= 2;

-- 0.3 kept the turns of throttled jobs among the limits. Their names end in a blank, "0/", and more
-- digits and slashes.
DELETE FROM _skein_rate_limits
WHERE substr(CAST(name AS BLOB), length(CAST(rtrim(name, '0123456789/') AS BLOB)), 3)
    = CAST(' 0/' AS BLOB);

-- ---- Transports --------------------------------------------------------------------------------

SELECT 1 FROM sqlite_schema WHERE lower(name) = '_skein_harel_free_by_priority';

DROP INDEX IF EXISTS _skein_harel_free_by_priority;

DROP INDEX IF EXISTS _skein_harel_free_by_key;

DROP INDEX IF EXISTS _skein_harel_free_by_key_and_priority;
