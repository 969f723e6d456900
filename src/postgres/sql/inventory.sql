-- What `database::inspect` and `check` read.

-- name: server(clock: real?)
--     -> one (version: text, database: text, page_size: int, now: real, has_modules: bool)
SELECT split_part(current_setting('server_version'), ' ', 1) AS version,
    current_database() AS database, current_setting('block_size')::bigint AS page_size,
    coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8) AS now,
    to_regclass('skein_parts') IS NOT NULL AS has_modules;

-- name: database_size() -> one int
SELECT pg_database_size(current_database());

-- name: last_serial(table_name: text, column_name: text) -> one int
-- The last value of a column's sequence; NULL if this role may not read it.
SELECT CASE WHEN has_sequence_privilege(s, 'SELECT, USAGE')
    THEN pg_sequence_last_value(s::regclass) END
FROM pg_get_serial_sequence(:table_name::text, :column_name::text) AS s;

-- name: paused_queues() -> many (queue: text, former_key_rates: text?)
SELECT queue, former_key_rates FROM skein_paused_queues;

-- name: configured_queues()
--     -> many (queue: text, concurrency: int?, key_concurrency: int?, permits: int?, per: int,
--     burst: int, keep_finished: int?, on_death: text?)
SELECT queue, concurrency, key_concurrency, permits, per, burst, keep_finished, on_death
FROM skein_queue_settings
WHERE num_nonnulls(concurrency, key_concurrency, permits, keep_finished, on_death) > 0;

-- name: streams() -> many (topic: text, first_offset: int, last_offset: int, consumers: int)
-- Finds each topic with one index lookup.
WITH RECURSIVE topics (topic) AS (
    (SELECT topic FROM skein_events ORDER BY topic LIMIT 1)
    UNION ALL
    SELECT (SELECT e.topic FROM skein_events e WHERE e.topic > t.topic ORDER BY e.topic LIMIT 1)
    FROM topics t WHERE t.topic IS NOT NULL
)
SELECT t.topic, (SELECT min(id) FROM skein_events e WHERE e.topic = t.topic) AS first_offset,
    greatest((SELECT max(id) FROM skein_events e WHERE e.topic = t.topic),
        (SELECT last FROM skein_removed_events r WHERE r.topic = t.topic)) AS last_offset,
    (SELECT count(*) FROM skein_consumers c WHERE c.topic = t.topic) AS consumers
FROM topics t WHERE t.topic IS NOT NULL;

-- name: active_schedules() -> one (count: int, next_at: int?)
SELECT count(*) AS count, min(next_at) AS next_at FROM skein_schedules
WHERE is_enabled AND next_at IS NOT NULL;

-- name: locks(clock: real?) -> many (name: text, owner: text, expires_at: int, fence: int?)
SELECT name, owner, expires_at, fence FROM skein_locks WHERE expires_at > _skein_now(:clock);

-- name: rate_windows() -> many (name: text, starts_at: int, taken: int)
-- The last window of each limit.
SELECT w.name, w.starts_at, w.taken
FROM (SELECT name, max(starts_at) AS last FROM skein_rate_windows
    GROUP BY name ORDER BY name LIMIT 1000) AS l
JOIN skein_rate_windows w ON w.name = l.name AND w.starts_at = l.last ORDER BY w.name;

-- name: paced_limits() -> many (name: text, arrival: int)
SELECT key AS name, arrival FROM skein_paced_limits ORDER BY key LIMIT 1000;

-- name: hours_of_oldest_transaction() -> one int
SELECT floor(extract(epoch FROM max(now() - xact_start)) / 3600)::bigint FROM pg_stat_activity
WHERE datname = current_database() AND backend_xmin IS NOT NULL;

-- name: writers() -> many (virtual_id: text, description: text)
-- Lists the open transactions that may have locked rows of skein's tables. A vacuum locks none, and
-- a dump only reads.
SELECT l.virtualtransaction AS virtual_id, format('%s has changed or locked %s',
    coalesce('the transaction of server process ' || l.pid, 'a prepared transaction')
        || coalesce((SELECT format(' (role %s, application "%s")', a.usename, a.application_name)
            FROM pg_stat_activity a WHERE a.pid = l.pid), ''),
    string_agg(DISTINCT c.relname, ', ')) AS description
FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
WHERE l.granted AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND l.mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock') AND c.relkind IN ('r', 'p')
    AND c.relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
    AND c.relname ~ '^skein_|_transport_(groups|messages)$'
GROUP BY l.virtualtransaction, l.pid;

-- name: damaged_queues(queues: text[]) -> many (queue: text, description: text)
SELECT damage.queue, string_agg(DISTINCT CASE damage.kind
    WHEN 'capacity' THEN 'counts deleted jobs towards its capacity'
    WHEN 'dependency' THEN 'has jobs that wait for deleted jobs'
    ELSE 'has jobs that wait for a concurrency key that no job occupies'
    END, ', and ') AS description
FROM unnest(:queues::text[]) AS name, _skein_find_damage(_skein_ids_to_check(name)) AS damage
GROUP BY 1 ORDER BY 1;

-- name: unsafe_wrappers() -> many (wrapper: text, caller: text)
-- The SECURITY DEFINER functions that name this installation, each with a lesser role that can run
-- both them and skein's functions; see SECURITY.md. A trigger runs without the privilege EXECUTE.
WITH own AS MATERIALIZED (
    SELECT p.oid, p.pronamespace FROM pg_proc p
    WHERE p.pronamespace = to_regnamespace(quote_ident(current_schema()))
        AND p.proname ~ '^_?skein_' AND p.prosrc LIKE '%DECLARE%' AND NOT p.prosecdef
        AND p.prorettype <> 'trigger'::regtype
), wrappers AS MATERIALIZED (
    SELECT p.oid, p.proowner, p.prorettype FROM pg_proc p
    WHERE p.prosecdef AND NOT starts_with(p.proname, '_skein_') AND (
        strpos(replace(p.prosrc, '"', ''), current_schema() || '.skein_') > 0
        OR strpos(p.prosrc, 'skein_') > 0 AND (p.pronamespace IN (SELECT pronamespace FROM own)
            OR current_schema() = ANY (regexp_split_to_array(
                array_to_string(p.proconfig, ','), '[=", ]+')))
        OR EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_proc'::regclass
            AND d.objid = p.oid AND d.refobjid IN (SELECT oid FROM own)))
)
SELECT w.oid::regprocedure::text AS wrapper, min(r.rolname::text) AS caller
FROM wrappers w, pg_roles r
WHERE CASE WHEN NOT starts_with(r.rolname, 'pg_') AND NOT pg_has_role(r.oid, w.proowner, 'MEMBER')
        AND (w.prorettype = 'trigger'::regtype OR has_function_privilege(r.oid, w.oid, 'EXECUTE'))
    THEN EXISTS (SELECT FROM own WHERE has_function_privilege(r.oid, own.oid, 'EXECUTE')) END
GROUP BY w.oid ORDER BY 1;
