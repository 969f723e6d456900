-- Keyset pagination in the order of (time, id), in either direction.
--
-- C++ replaces `placeholder` in each statement with a SELECT of the columns id and time, which an
-- index serves in that order. That SELECT may have the first two parameters, in the same order.
-- SQLite flattens the subquery.
--
-- SQLite cannot seek with a comparison such as (time, id) > (?, ?): it would walk past all rows
-- with the same time. So a walk runs up to four statements, each continuing where the last one
-- ended:
--
--     ascending:   earliest_asc  or same_time_asc,   then later_asc,     then latest_asc
--     descending:  latest_desc   or same_time_desc,  then earlier_desc,  then earliest_desc
--
-- Other programs may store anything in a time column. The "earliest" rows are those at or below the
-- smallest integer. The "latest" rows are those at or above the largest integer, those that are not
-- numbers, and NULL. Within each of these two groups, only the id counts.

-- row: position_row(id: int, time: time)

-- name: placeholder(queue: text, priority: int) -> many position_row
{{rows}};

-- fragment: rows
SELECT NULL AS id, NULL AS time WHERE :queue IS NULL AND :priority IS NULL

-- fragment: cursor_time
-- The exact time of the cursor. It stays an integer unless it has a fraction.
iif(:fraction = 0, :second, :second + :fraction)

-- name: earliest_asc(queue: text, priority: int, id: int) -> many position_row
SELECT id, time FROM ({{rows}}) WHERE time <= :MIN_INTEGER AND id > :id ORDER BY id;

-- name: same_time_asc(queue: text, priority: int, second: int, fraction: real, id: int)
--     -> many position_row
SELECT id, time FROM ({{rows}}) WHERE time = {{cursor_time}} AND id > :id ORDER BY id;

-- name: later_asc(queue: text, priority: int, second: int, fraction: real) -> many position_row
SELECT id, time FROM ({{rows}}) WHERE time > {{cursor_time}} AND time < :MAX_INTEGER
ORDER BY time, id;

-- name: latest_asc like earliest_asc
-- In three parts, so that only the second one needs sorting.
SELECT id, time FROM ({{rows}}) WHERE time = :MAX_INTEGER AND id > :id
UNION ALL
SELECT id, time FROM ({{rows}}) WHERE time > :MAX_INTEGER AND id > :id
UNION ALL
SELECT id, time FROM ({{rows}}) WHERE time IS NULL AND id > :id
ORDER BY id;

-- name: latest_desc like earliest_asc
SELECT id, time FROM ({{rows}}) WHERE time = :MAX_INTEGER AND id < :id
UNION ALL
SELECT id, time FROM ({{rows}}) WHERE time > :MAX_INTEGER AND id < :id
UNION ALL
SELECT id, time FROM ({{rows}}) WHERE time IS NULL AND id < :id
ORDER BY id DESC;

-- name: same_time_desc like same_time_asc
SELECT id, time FROM ({{rows}}) WHERE time = {{cursor_time}} AND id < :id ORDER BY id DESC;

-- name: earlier_desc like later_asc
SELECT id, time FROM ({{rows}}) WHERE time < {{cursor_time}} AND time > :MIN_INTEGER
ORDER BY time DESC, id DESC;

-- name: earliest_desc like earliest_asc
SELECT id, time FROM ({{rows}}) WHERE time <= :MIN_INTEGER AND id < :id ORDER BY id DESC;
