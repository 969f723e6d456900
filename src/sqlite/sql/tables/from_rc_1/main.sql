-- Removes what only 1.0.0-rc.1 had. This script runs last, when no trigger needs any of it.

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DROP INDEX IF EXISTS _skein_due_times_by_start;

DROP INDEX IF EXISTS _skein_due_times_by_true_start;

ALTER TABLE _skein_due_times DROP COLUMN delayed_at;

ALTER TABLE _skein_due_times DROP COLUMN true_start;
