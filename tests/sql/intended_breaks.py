"""What this version has changed on purpose, for released_test.py. The changelog explains each entry."""

# The programs of these releases are refused, so their queries and their tables need not stay.
REFUSED_RELEASES = {"sqlite": {"1.0.0-rc.1"}, "postgres": {"1.0.0-rc.1", "1.0.0-rc.2", "1.0.0-rc.3"}}

# Each pattern matches the beginning of facts that those releases have stored, and that no longer hold.
LOST_FACTS = [
    r"notifications has version |.* accepts programs from ",
    r"an insert into (skein_harel_clock|_skein_lock_renewals|_skein_true_occurrences) ",
    r"an insert into _skein_(paused_queues|queue_features|queue_settings|capacities|job_limits|key_settings) ",
    r"an insert into _skein_(uncounted_attempts|checked_attempts|job_lapses|stop_requests|due_times|holds) ",
    r"an insert into _skein_(begun_jobs|children|job_notes|(limited|unique|message)_letters) ",
    r"an insert into _skein_(unique_jobs|earlier_unique_jobs|removed_jobs) ",
    r"an insert into _skein_((event|notification)_headers|removed_(events|notifications)) ",
    r"(unique_jobs|stop_requests|job_notes|due_times|event_headers|notification_headers) has version ",
    r"function skein_settings_of_key\(|column [123] of skein_settings_of_key ",  # a key has no rate
    r"function skein_settings\(",  # its result has one more column, on_death
]
