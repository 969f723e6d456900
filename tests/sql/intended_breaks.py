"""What this major version has changed on purpose, for released_test.py. The changelog explains each entry."""

# The programs of these releases are refused, so their queries and their tables need not stay.
REFUSED_RELEASES = {"0.4.0"}

# Each pattern matches the beginning of facts that those releases have stored, and that no longer hold.
LOST_FACTS = [
    r"an insert into |.* has version |.* accepts programs from ",
    # Only a file had these functions.
    r"function skein_(dead_letters|dead_letter_(prune|redrive|redrive_all)|job_(change|request_stop)) ",
    r"function skein_(queues|queue_(counts|pause|resume|is_paused)|lock_holder|(notification|result)_prune) ",
    r"function skein_(scheduler_(change|find|list|run_now)|transport_(counts|groups|repair|unpark)) ",
    r"function skein_stream_(consumers|forget_consumer|trim|trim_passed) ",
    # The command has other ways to do these.
    r"skein (bench|dead show|lock ls|limit|limit ls|upgrade|upgrade --dry-run):",
    r"skein web: option --(read-)?token$",
    r"(TYPE|metric) skein_(jobs_enqueued_total|overdue_schedules)\b",
    # It has one more column, at the end.
    r"function skein_settings\(",
    # The calls below show what has become of these.
    r"function skein_(heartbeat|configure|configure_key)\b",
    r"function skein_enqueue\(|column \d of skein_enqueue ",
    r"function skein_(claim|ack|retry|fail|release|snooze)\(|column [23] of skein_claim ",
]

# Calls in the form of 0.4, each with a pattern for its error. One form cannot fail: on a file,
# `skein_enqueue(q, p, options) ->> 'id'` is now NULL, because the function returns the id itself.
REFUSED_CALLS = {
    "skein_heartbeat(1, 'w', 1)": "skein_heartbeat",
    "skein_configure('q', '{}')": "skein_configure",
    "skein_configure_key('q', 'k', '{}')": "skein_configure_key",
    """skein_ack(1, 'w', 1, NULL, '{"keep_finished_s":9}')""": "keep_finished_s",
    "attempt FROM skein_claim('q', 'w')": "column.*attempt",
    "max_attempts FROM skein_claim('q', 'w')": "column.*max_attempts",
    "id FROM skein_enqueue('q', '1', '{}')": 'no such table|column "id"',
    """skein_enqueue('q', '1', '{"unique_key":"k","unique_scope":"waiting"}')""": "unique_holds_while_running",
    """skein_enqueue('q', '1', '{"unique_key":"k","on_conflict":"skip"}')""": "unique_replaces_payload",
    """skein_scheduler_add('s', 'q', '@daily', '1', '{"unique_key":"k","on_conflict":"skip"}')""":
        "unique_replaces_payload",
}

REFUSED_SERVER_CALLS = {
    "(skein_enqueue('q', '1', '{}')).*": "not composite",
    "skein_enqueue('q', '1', unique_key => 'k', unique_while_running => true)": "does not exist",
    "skein_enqueue('q', '1', unique_key => 'k', on_conflict => 'skip')": "does not exist",
    "skein_enqueue('q', '1', 0, NULL, NULL, 3, NULL, NULL, 'k', false, NULL, 'skip')": "boolean",
    "skein_ack(1, 'w', attempt => 1)": "does not exist",
}
