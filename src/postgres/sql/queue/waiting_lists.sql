-- The waiting lists of throttled jobs; see `functions/queues/waiting_lists.sql`.

-- name: find_standing(queue: text, list: text, id: int, attempt: int?)
--     -> one (is_released: bool, has_list: bool)
SELECT EXISTS (SELECT FROM skein_jobs j WHERE j.id = :id AND j.hold_attempt + 1 = :attempt)
        AS is_released,
    EXISTS (SELECT FROM skein_waiting_lists l
        WHERE l.queue = :queue AND l.name = :list) AS has_list;

-- name: speed_up(clock: real?, queue: text, limit_name: text, spacing: int, batch: int, slack: int)
--     -> exists
-- Returns a row if there may be more to do.
SELECT 1 WHERE _skein_speed_up_lists(:clock, :queue, :limit_name, :spacing, :batch, :slack);
