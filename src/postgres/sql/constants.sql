-- Named constants. The planner replaces a call with its value, so partial indexes still match. In
-- query files the build does that, so that reads also work on the tables of a transport that only
-- other programs have used.
-- Most of these values are stored in rows, and must never change.

-- The limits of BIGINT.
CREATE OR REPLACE FUNCTION _skein_min_bigint() RETURNS BIGINT
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT (-9223372036854775807 - 1)';

CREATE OR REPLACE FUNCTION _skein_max_bigint() RETURNS BIGINT
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 9223372036854775807';

-- The value of `core::earliest_true_time`: a clock that shows an earlier time has not been set.
CREATE OR REPLACE FUNCTION _skein_earliest_true_time() RETURNS BIGINT
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1767225600';

-- The value of `core::max_clock_skew`: the seconds by which the clocks of clients may differ.
CREATE OR REPLACE FUNCTION _skein_max_clock_skew() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 300';

-- How many seconds pass between two sweeps of a queue that consider all past times.
CREATE OR REPLACE FUNCTION _skein_full_sweep_interval() RETURNS BIGINT
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 10';

-- How many rows one transaction of a bulk operation changes.
CREATE OR REPLACE FUNCTION _skein_slice_size() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 500';

-- The states of a job, as `skein_jobs.state` stores them. A job is live while its state is below
-- `_skein_finished()`. `tables/jobs.sql` has the diagram.
CREATE OR REPLACE FUNCTION _skein_pending() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 0';

CREATE OR REPLACE FUNCTION _skein_scheduled() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1';

CREATE OR REPLACE FUNCTION _skein_processing() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2';

CREATE OR REPLACE FUNCTION _skein_held() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 3';

-- Held for a stored reason other than a concurrency key; see `functions/queues/waiting_lists.sql`.
CREATE OR REPLACE FUNCTION _skein_waiting() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT -1';

CREATE OR REPLACE FUNCTION _skein_finished() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 4';

CREATE OR REPLACE FUNCTION _skein_dead() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 5';

-- The states that users see, in `skein_shown_jobs.shown`. They are the values of `job_state`.
CREATE OR REPLACE FUNCTION _skein_shown_pending() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 0';

CREATE OR REPLACE FUNCTION _skein_shown_scheduled() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1';

CREATE OR REPLACE FUNCTION _skein_shown_held() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2';

CREATE OR REPLACE FUNCTION _skein_shown_suspended() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 3';

CREATE OR REPLACE FUNCTION _skein_shown_processing() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 4';

CREATE OR REPLACE FUNCTION _skein_shown_finished() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 5';

CREATE OR REPLACE FUNCTION _skein_shown_dead() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 6';

-- The order of the live states in a list of jobs, in `skein_shown_jobs.turn`.
CREATE OR REPLACE FUNCTION _skein_turn_scheduled() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 0';

CREATE OR REPLACE FUNCTION _skein_turn_pending() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1';

CREATE OR REPLACE FUNCTION _skein_turn_processing() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2';

-- How a job has ended, as `_skein_find_end` reports it.
CREATE OR REPLACE FUNCTION _skein_outcome_finished() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 0';

CREATE OR REPLACE FUNCTION _skein_outcome_dead() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1';

CREATE OR REPLACE FUNCTION _skein_outcome_cancelled() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2';

CREATE OR REPLACE FUNCTION _skein_outcome_gone() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 3';

CREATE OR REPLACE FUNCTION _skein_outcome_unknown() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 4';

CREATE OR REPLACE FUNCTION _skein_outcome_dropped() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 5';

-- The number of failed attempts whose errors a job keeps, and the characters kept of each.
CREATE OR REPLACE FUNCTION _skein_kept_errors() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 10';

CREATE OR REPLACE FUNCTION _skein_max_error_length() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1024';

-- A backoff grows for at most this many attempts, which keeps its power of two finite.
CREATE OR REPLACE FUNCTION _skein_max_doublings() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1000';

-- The attempts of a job that is redriven from the dead letter of a message.
CREATE OR REPLACE FUNCTION _skein_default_max_attempts() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 3';

-- The value of `core::default_signal_ttl`: 400 days, in seconds.
CREATE OR REPLACE FUNCTION _skein_default_signal_ttl() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 34560000';

-- The number of removed jobs whose end `skein_job_ends` remembers.
CREATE OR REPLACE FUNCTION _skein_kept_ends() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 10000';

-- A page of jobs ends with the job whose payload brings it to this many bytes.
CREATE OR REPLACE FUNCTION _skein_max_page_bytes() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1048576';

-- The most rows of each kind that one sweep changes.
CREATE OR REPLACE FUNCTION _skein_sweep_size() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1000';

-- How many jobs that cannot run a prediction of the next claim passes over, in each index.
CREATE OR REPLACE FUNCTION _skein_max_skipped_jobs() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 64';

-- The seconds for which the row of a unique key or a concurrency key is kept without a check.
CREATE OR REPLACE FUNCTION _skein_key_lifetime() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 60';

-- A concurrency key reserves slots once this many are occupied, if as many are still free.
CREATE OR REPLACE FUNCTION _skein_min_reservation() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 200';

-- The seconds after which a waiting claim asks again, even if nothing has woken it.
CREATE OR REPLACE FUNCTION _skein_poll_interval() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 5';

-- The pause that a claim reports if it has stopped at the limit of a slice, and should go on at
-- once.
CREATE OR REPLACE FUNCTION _skein_unfinished_pause() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT -1000000';

-- Claims raise a low watermark once in about this many jobs: often enough to keep index scans
-- short, and seldom enough to write little.
CREATE OR REPLACE FUNCTION _skein_jobs_per_watermark_step() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 50';

-- A watermark with more ranges than this, or as many requests, is not worth reading.
CREATE OR REPLACE FUNCTION _skein_max_ranges() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 32';

-- The states of a transport's group, as `group_state` numbers them.
CREATE OR REPLACE FUNCTION _skein_group_free() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 0';

CREATE OR REPLACE FUNCTION _skein_group_in_flight() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 1';

CREATE OR REPLACE FUNCTION _skein_group_parked() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2';

-- Subtracted from the turn of a group that was never served, which puts it before all others.
CREATE OR REPLACE FUNCTION _skein_new_turn_offset() RETURNS BIGINT
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 4611686018427387904';

-- A group's priority class is its priority, up to this one.
CREATE OR REPLACE FUNCTION _skein_top_class() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 4';

-- The next three are explained in functions/transport/low_watermarks.sql.
CREATE OR REPLACE FUNCTION _skein_class_count() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 5';

CREATE OR REPLACE FUNCTION _skein_blocked_level() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 10';

CREATE OR REPLACE FUNCTION _skein_turn_lag() RETURNS INTEGER
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS 'SELECT 2000';
