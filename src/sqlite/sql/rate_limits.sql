-- Rate limits. Fixed windows count in epoch seconds, paced limits in epoch microseconds.

-- name: take_from_window(name: text, window_start: int, permits: int)
-- Changes no row if the window is full.
INSERT INTO _honker_rate_limits (name, window_start, count) VALUES (:name, :window_start, 1)
ON CONFLICT (name, window_start) DO UPDATE SET count = count + 1 WHERE count < :permits;

-- name: take_from_open_window like take_from_window
UPDATE _honker_rate_limits SET count = count + 1
WHERE name = :name AND window_start = :window_start AND count < :permits;

-- name: find_full_window(name: text, window_start: int, permits: int) -> exists
SELECT 1 FROM _honker_rate_limits
WHERE name = :name AND window_start = :window_start AND count >= :permits;

-- name: list_last_windows(limit: int) -> many (name: text, start: int, permits: int)
-- Takes one index lookup per name, however many windows it has. Skips names that are BLOBs.
WITH RECURSIVE names (name) AS (
    SELECT min(name) FROM _honker_rate_limits WHERE name < x''
    UNION ALL
    SELECT (SELECT min(name) FROM _honker_rate_limits WHERE name < x'' AND name > names.name)
    FROM names WHERE name IS NOT NULL
)
SELECT used.name, used.window_start AS start, used.count AS permits
FROM names CROSS JOIN _honker_rate_limits used ON used.name = names.name
    AND used.window_start =
        (SELECT max(window_start) FROM _honker_rate_limits last WHERE last.name = names.name)
LIMIT :limit;

-- name: prune_windows(started_before: int, limit: int)
DELETE FROM _honker_rate_limits WHERE rowid IN (
    SELECT rowid FROM _honker_rate_limits WHERE window_start < :started_before
    ORDER BY window_start LIMIT :limit);

-- name: read_arrival(key: text) -> one int
SELECT arrival FROM _skein_rate_limits WHERE name = :key;

-- name: write_arrival(key: text, arrival: int)
INSERT INTO _skein_rate_limits (name, arrival) VALUES (:key, :arrival)
ON CONFLICT (name) DO UPDATE SET arrival = excluded.arrival;

-- name: list_paced(limit: int) -> many (key: text, arrival: int)
SELECT name AS key, arrival FROM _skein_rate_limits WHERE name < x'' ORDER BY name LIMIT :limit;

-- name: prune_paced(now: int, limit: int)
-- Removes limits whose full burst is available again.
DELETE FROM _skein_rate_limits WHERE name IN (
    SELECT name FROM _skein_rate_limits WHERE arrival <= :now ORDER BY arrival LIMIT :limit);
