-- The settings of a connection, and other statements that concern a session and no table.
--
-- Until skein has set its own search path, another role may have functions on the path, and the
-- server prefers one whose parameters match better. So a statement that runs that early qualifies
-- each function whose parameters have other types than its arguments.

-- name: use_read_committed()
-- Each statement of a function must see the commit for which the statement before it has waited.
-- This form lasts for one transaction, and must be its first statement.
SET transaction_isolation = 'read committed';

-- name: configure(is_local: bool, is_engine: bool, schema: text, is_schema_first: bool,
--     is_durable: bool, is_read_only: bool, lock_timeout: int, is_observed: bool)
-- Applies the settings of a session or, with `:is_local`, of one transaction.
--
-- * PostgreSQL keeps a plan while its table grows, so the engine's plans must use an index however
--   small the table was. They are generic, because planning takes longer than running them.
-- * For the engine, `current_schema()` must be NULL for as long as the schema does not exist. A
--   user's statements search it last, or else a new table in it would hide the user's own.
-- * A stronger `synchronous_commit` is kept, and set explicitly, so that a reload of the server's
--   configuration cannot weaken it.
-- * Only a warning says that a commit has stopped waiting for its standby.
-- * The server ends a statement whose client has gone. On some other systems than Linux it refuses
--   that setting.
-- * common/wake.sql, queues/capacity.sql and common/trust.sql explain skein's own settings.
SELECT pg_catalog.count(set_config(name, value, :is_local::bool)) FROM (VALUES
    ('enable_seqscan', 'off', :is_engine::bool),
    ('enable_bitmapscan', 'off', :is_engine),
    ('enable_hashjoin', 'off', :is_engine),
    ('enable_mergejoin', 'off', :is_engine),
    ('enable_memoize', 'off', :is_engine),
    ('jit', 'off', :is_engine),
    ('plan_cache_mode', 'force_generic_plan', :is_engine),
    ('default_transaction_isolation', 'read committed', :is_engine),
    ('extra_float_digits', '3', true),
    ('array_nulls', 'on', true),
    ('client_min_messages', 'warning', current_setting('client_min_messages') = 'error'),
    ('search_path', pg_catalog.concat_ws(', ',
        CASE WHEN :is_engine OR :is_schema_first::bool THEN quote_ident(:schema::text) END,
        CASE WHEN NOT :is_engine THEN nullif(current_setting('search_path'), '') END,
        CASE WHEN NOT :is_engine AND NOT :is_schema_first THEN quote_ident(:schema) END),
        :schema <> ''),
    ('synchronous_commit', CASE WHEN NOT :is_durable::bool THEN 'off'
        ELSE replace(current_setting('synchronous_commit'), 'off', 'on') END, true),
    (CASE WHEN :is_local::bool THEN '' ELSE 'default_' END || 'transaction_read_only', 'on',
        :is_read_only::bool),
    ('lock_timeout', :lock_timeout::bigint::text, :is_engine
        OR current_setting('lock_timeout') = '0'),
    ('client_connection_check_interval', '500', version() LIKE '%-linux%'),
    ('skein.wakes', 'client', true),
    ('skein.reports_drops', 'on', :is_observed::bool),
    ('skein.commits_at_once', 'on', :is_engine)
) AS setting (name, value, applies) WHERE applies;

-- name: limit_lock_wait(milliseconds: int)
SELECT set_config('lock_timeout', :milliseconds::bigint::text, true);

-- name: server_process() -> one int
SELECT pg_backend_pid();

-- name: listen()
-- All schemas share this channel. It only says when a schema has got a channel of its own.
LISTEN skein;

-- name: configure_listener(schema: text)
SELECT set_config('search_path', quote_ident(:schema::text), false),
    set_config('default_transaction_isolation', 'read committed', false),
    set_config('synchronous_commit', 'off', false), set_config('lock_timeout', '500', false);

-- name: has_own_channel() -> exists
SELECT 1 WHERE to_regproc('_skein_watch_wakes') IS NOT NULL;

-- name: watch() -> many (is_new: bool, pause: real?, changed: text?)
-- Returns at least one row; see functions/common/wake.sql.
SELECT w.is_new, w.pause, changed
FROM _skein_watch_wakes(NULL) AS w LEFT JOIN unnest(w.sources) AS changed ON true;

-- name: end_if_unread(milliseconds: int)
-- A server process that cannot deliver a notification waits inside a transaction, and so keeps
-- vacuum from removing rows. This ends its TCP connection instead.
SELECT set_config('tcp_user_timeout', :milliseconds::bigint::text, false);

-- name: notify(sources: text[])
-- Its transaction writes nothing, so its commit does not wait for the disk.
SELECT _skein_notify_waiters(:sources::text[]);

-- text: outbox_condition
-- An outbox appends this to its call, with 'on' or 'off'. The server evaluates it before the call.
WHERE (SELECT set_config('skein.wakes', '<wakes>', true)) IS NOT NULL;

-- text: outbox_anchor
-- An outbox without a schema adds this argument. The function then works on the first installation
-- of the search path, even if only a later one has that function.
, anchor => 'skein_parts';

-- name: ping() -> exists
SELECT 1;
