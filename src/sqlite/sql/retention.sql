-- The cleanups that writes do; see core/retention.hpp. `:now` is in epoch seconds.

-- name: stop_cleanup(rows: text)
INSERT OR IGNORE INTO _skein_meta (name, version) VALUES ('own retention of ' || :rows, 1);

-- name: delete_notifications(age: int, now: int, limit: int)
DELETE FROM _honker_notifications WHERE id IN (
    SELECT id FROM _honker_notifications
    WHERE created_at >= {{first_true_time}} AND created_at < :now - :age
        AND NOT EXISTS (SELECT 1 FROM _skein_meta WHERE name = 'own retention of notifications')
    ORDER BY created_at, id LIMIT :limit);

-- fragment: cleans_rate_limits
NOT EXISTS (SELECT 1 FROM _skein_meta WHERE name = 'own retention of rate limits')

-- name: delete_windows(age: int, now: int)
DELETE FROM _honker_rate_limits WHERE rowid IN (
    SELECT rowid FROM _honker_rate_limits
    WHERE window_start < :now - :age AND {{cleans_rate_limits}}
    ORDER BY window_start LIMIT 2);

-- name: delete_paced_limits like delete_windows
DELETE FROM _skein_rate_limits WHERE name IN (
    SELECT name FROM _skein_rate_limits
    WHERE arrival < (:now - :age) * 1000000 AND {{cleans_rate_limits}}
    ORDER BY arrival LIMIT 2);
