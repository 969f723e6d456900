-- Removes what only 1.0.0-rc.1 had. This script runs last, when no trigger needs any of it.
--
-- Its columns stay, unused. DROP COLUMN would rewrite the quotes in the application's own
-- definitions, and fails if one of its views or triggers needs a module that is not loaded.

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DROP INDEX IF EXISTS _skein_due_times_by_start;

DROP INDEX IF EXISTS _skein_due_times_by_true_start;

DROP INDEX IF EXISTS _skein_job_limits_to_review;

DROP INDEX IF EXISTS _skein_job_limits_reviewed;

DROP INDEX IF EXISTS _skein_begun_jobs_ready;

DROP INDEX IF EXISTS _skein_limited_jobs_in_order;

DROP INDEX IF EXISTS _skein_limited_jobs_begun;

DROP INDEX IF EXISTS _skein_limited_jobs_begun_by_turn;
