-- The uncounted attempts and the lapses of jobs; see tables/side_rows.sql.

-- name: find_history(id: int) -> one (uncounted: int, lapses: int)
SELECT uncounted, lapses FROM _skein_jobs WHERE id = :id;

-- name: count_lapse(id: int)
INSERT INTO _skein_jobs (id, queue, lapses) SELECT id, queue, 1 FROM _honker_live WHERE id = :id
ON CONFLICT (id) DO UPDATE SET lapses = lapses + 1;

-- name: reset_history(id: int, uncounted: int)
INSERT INTO _skein_jobs (id, queue, uncounted)
SELECT id, queue, :uncounted FROM _honker_live WHERE id = :id
ON CONFLICT (id) DO UPDATE SET uncounted = excluded.uncounted, lapses = 0;
