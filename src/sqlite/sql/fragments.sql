-- The fragments that the queries of several files share. :now is in epoch seconds.

-- Timestamps below this bound were written before the clock was set, so nothing expires or is
-- pruned by age because of them; see core/true_time.hpp.
-- fragment: first_true_time
iif(:now >= :EARLIEST_TRUE_TIME, :EARLIEST_TRUE_TIME, :MIN_INTEGER)

-- The job has attempts left and has not expired.
-- fragment: is_runnable
(attempts < max_attempts AND (expires_at IS NULL OR expires_at > :now))
