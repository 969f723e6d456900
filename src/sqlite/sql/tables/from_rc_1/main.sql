-- Removes what only 1.0.0-rc.1 had. This script runs last, when no trigger needs any of it.

DROP TRIGGER IF EXISTS _skein_forget_lock_renewal;

DROP TABLE IF EXISTS _skein_lock_renewals;

DROP TABLE IF EXISTS _skein_true_occurrences;

DROP INDEX IF EXISTS _skein_due_times_by_start;

DROP INDEX IF EXISTS _skein_due_times_by_true_start;

ALTER TABLE _skein_due_times DROP COLUMN delayed_at;

ALTER TABLE _skein_due_times DROP COLUMN true_start;

DROP INDEX IF EXISTS _skein_job_limits_to_review;

DROP INDEX IF EXISTS _skein_job_limits_reviewed;

ALTER TABLE _skein_job_limits DROP COLUMN review_at;

ALTER TABLE _skein_job_limits DROP COLUMN reviewed_at;

ALTER TABLE _skein_key_settings DROP COLUMN permits;

ALTER TABLE _skein_key_settings DROP COLUMN per;

ALTER TABLE _skein_key_settings DROP COLUMN burst;

ALTER TABLE _skein_key_settings DROP COLUMN arrival;

DROP INDEX IF EXISTS _skein_begun_jobs_ready;

DROP INDEX IF EXISTS _skein_limited_jobs_begun;

DROP INDEX IF EXISTS _skein_limited_jobs_begun_by_turn;

ALTER TABLE _skein_limited_jobs DROP COLUMN has_begun;
