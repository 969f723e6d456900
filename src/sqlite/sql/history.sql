-- The history of work; see core/history.hpp. Times are epoch seconds.

-- row: stored_row(starts_at: int, scope: text, name: text, kind: text, counters: text,
--     backlog: int?, is_capped: bool)

-- fragment: columns
starts_at, scope, name, kind, counters, backlog, is_capped

-- fragment: is_in_interval
width = :width AND starts_at = :starts_at AND scope = :scope AND name = :name

-- name: merge(width: int, starts_at: int, scope: text, name: text, kind: text, counters: text,
--     backlog: int?, is_capped: bool, max_kinds: int)
-- Adds the counters, and keeps the higher backlog. A kind for which there is no room is left out.
INSERT INTO _skein_history AS stored (width, {{columns}})
SELECT :width, :starts_at, :scope, :name, :kind, :counters, :backlog, :is_capped
WHERE :kind = '' OR :max_kinds > (
    SELECT count(*) FROM _skein_history WHERE {{is_in_interval}} AND kind NOT IN ('', :kind))
ON CONFLICT (width, starts_at, scope, name, kind) DO UPDATE
SET backlog = coalesce(max(stored.backlog, :backlog), stored.backlog, :backlog),
    is_capped = stored.is_capped OR :is_capped,
    counters = json_patch(stored.counters, (
        SELECT json_group_object(key, value + coalesce(json_extract(stored.counters, fullkey), 0))
        FROM json_each(:counters)));

-- name: find_backlog(width: int, starts_at: int, scope: text, name: text) -> one int
SELECT backlog FROM _skein_history WHERE {{is_in_interval}} AND kind = '' AND backlog IS NOT NULL;

-- name: count_backlog(queue: text, now: int, limit: int) -> one int
-- Only a claim makes due jobs pending, and a worker without a free slot does not claim.
SELECT count(*) FROM (
    SELECT 1 FROM _honker_live WHERE queue = :queue AND state = 'pending'
    UNION ALL
    SELECT 1 FROM _honker_live WHERE queue = :queue AND state = 'scheduled' AND run_at <= :now
    LIMIT :limit);

-- name: list_between(width: int, after: int, before: int, limit: int) -> many stored_row
SELECT {{columns}} FROM _skein_history
WHERE width = :width AND starts_at > :after AND starts_at < :before ORDER BY starts_at LIMIT :limit;

-- name: remove_row(width: int, starts_at: int, scope: text, name: text, kind: text)
DELETE FROM _skein_history WHERE {{is_in_interval}} AND kind = :kind;

-- name: next_interval(width: int, after: int, now: int) -> one int
SELECT starts_at FROM _skein_history
WHERE width = :width AND starts_at > :after AND starts_at <= :now ORDER BY starts_at LIMIT 1;

-- name: read_total(width: int, starts_at: int, scope: text, name: text) -> many stored_row
SELECT {{columns}} FROM _skein_history WHERE {{is_in_interval}} AND kind = '';

-- name: read_with_kinds like read_total
SELECT {{columns}} FROM _skein_history WHERE {{is_in_interval}};
