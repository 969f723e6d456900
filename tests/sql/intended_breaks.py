"""What this major version has changed on purpose, for released_test.py. The changelog explains each entry."""
import re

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
    r"skein find: option --text$",
    # A job that waits for others is suspended, and no longer held.
    r"skein (show|why) 3: member (is_held|holds)",
    # These exposed internals.
    r"skein (show|ls): member (additions|ghosts) ",
    # It has one more column, at the end.
    r"function skein_settings\(",
    # The calls below show what has become of these.
    r"function skein_(heartbeat|configure|configure_key)\b",
    r"function skein_enqueue\(|column \d of skein_enqueue ",
    r"function skein_(claim|ack|retry|fail|release|snooze)\(|column [23] of skein_claim ",
]

# These facts still hold under other names. The replacements apply in this order.
RENAMED_FACTS = [
    (r"^skein find: option --after", "skein search: option --cursor"),
    (r"^skein find: option --(key|header|error)$", r"skein search: option --\1-contains"),
    (r"^skein find\b", "skein jobs"),
    (r"^skein show: member", "skein info: member"),
    (r"^skein stream trim", "skein stream prune"),
    (r"^skein (stop|change|cancel) q ", r"skein \1 "),
    (r"^skein (dead \w+) harel", r"skein \1 --queue harel"),
    (r"option --(payload|error)$", r"option --\1-contains"),
    (r"option --unique$", "option --unique-key"),
    (r"^(skein dead .* --)(since|before)$", r"\1died-\2"),
    (r"^(skein dead .* --)group$", r"\1error-group"),
    (r"^(skein configure: option --)key$", r"\1concurrency-key"),
    (r"^(skein stream .* --)key\b", r"\1event-key"),
    (r"^(skein stream .* --after)$", r"\1-offset"),
    (r"^(skein group .* --dead)$", r"\1-queue"),
    (r"^(skein prune: option .*)", r"\1-older-than"),
    (r"^(skein dead errors q: member) group ", r"\1 error_group "),
    (r"^(skein stats: member) at ", r"\1 counted_at "),
    (r"^(skein schedule next: member) at ", r"\1 run_at "),
    (r"member (steps.deadline|last_heartbeat|next_due) ", r"member \1_at "),
    (r"member (oldest_ready|waiting_since) ", "member oldest_due_at "),
    (r"member errors.at ", "member errors.failed_at "),
    (r"member has_more_messages ", "member is_partial "),
    (r"member is_estimated .*", "member estimated is an array"),
    (r"member leased_until ", "member lease_ends_at "),
    (r"member next ", "member occurs_at "),
    (r"member orphans ", "member lost_groups "),
    (r"member until ", "member free_at "),
    (r"member waits_for ", "member wait.kind "),
    (r"member window ", "member window_began_at "),
]


def after_renaming(fact):
    for pattern, replacement in RENAMED_FACTS:
        fact = re.sub(pattern, replacement, fact)
    return fact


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
