-- Detects commits of any program, for `database::changed`.

-- name: poll(last_seen: int, waiters: int) -> one (number: int, pause: real?, snapshot: int)
-- Hashes the server's snapshot, which differs after every transaction that has written. The hash is
-- never 0. If it has changed, each waiter gets a row. The last row is the pause before the next
-- poll.
WITH latest AS (SELECT hashtextextended(pg_current_snapshot()::text, 0) | 1 AS snapshot)
SELECT number, NULL::float8 AS pause, snapshot
FROM latest, generate_series(1, :waiters::bigint) AS number
WHERE snapshot <> :last_seen::bigint
UNION ALL SELECT 0, 0.25, NULL
ORDER BY pause NULLS FIRST, number;
