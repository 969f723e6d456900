-- Transactions that span several calls.

-- name: begin()
BEGIN;

-- name: begin_read_committed()
BEGIN ISOLATION LEVEL READ COMMITTED;

-- name: begin_read()
BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY;

-- name: take_snapshot()
-- The first query fixes the state that a read sees. After it, SET TRANSACTION cannot allow writes.
SELECT;

-- name: commit()
-- After a failure, this rolls back.
COMMIT;

-- name: roll_back()
ROLLBACK;

-- name: use_own_path(schema: text)
-- Makes the following statements resolve names in skein's schema alone.
SELECT set_config('search_path', quote_ident(:schema::text) || ', pg_temp', true)
FROM set_config('skein.user_path', current_setting('search_path'), true);

-- name: restore_user_path()
-- Undoes `use_own_path`, or what upgrade/prepare.sql has done.
SELECT set_config('search_path', current_setting('skein.user_path'), true);
