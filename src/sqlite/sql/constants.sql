-- The constants of SQLite's queries. The build puts in their values; to run a query in the sqlite3
-- shell, `.read` this file first.

-- The due time of a held job: in the year 9999, so that no program takes the job.
.parameter set :HELD_UNTIL 253402300797

-- The value of `core::earliest_true_time`: a clock that shows an earlier time has not been set.
.parameter set :EARLIEST_TRUE_TIME 1767225600

-- The value of `core::max_clock_skew`: the seconds by which the clocks of clients may differ.
.parameter set :MAX_CLOCK_SKEW 300

-- The due time of a job that awaits its turn: before the year 1, so that every program takes it.
.parameter set :AWAITING_TURN -62135596801

-- Where a job stands in its concurrency key: the column slot_state of _skein_limited_jobs. See
-- tables/held_jobs.sql.
.parameter set :SLOT_NONE 0
.parameter set :SLOT_GRANTED 1
.parameter set :SLOT_BLOCKED 2
.parameter set :SLOT_CANDIDATE 3

-- The range of SQLite's integers. As a time, the largest never comes; SQLite sorts every TEXT and
-- BLOB after it.
.parameter set :MIN_INTEGER -9223372036854775808
.parameter set :MAX_INTEGER 9223372036854775807

-- The blocks of _skein_dropped_jobs that a million ids take.
.parameter set :KEPT_DROP_BLOCKS 15625

-- The value of `core::default_max_attempts`.
.parameter set :DEFAULT_MAX_ATTEMPTS 10

-- The value of `core::max_notice_payload_bytes`.
.parameter set :MAX_NOTICE_PAYLOAD 4096
