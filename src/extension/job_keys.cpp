#include "extension/job_keys.hpp"

#include "core/job.hpp"
#include "extension/interface/arguments.hpp"

namespace skein::extension {

namespace {

void read_unique(const json_options& options, core::job_keys& keys)
{
    keys.unique = {checked_name("unique_key", options.text("unique_key"))};
    keys.unique->while_running = options.flag("unique_holds_while_running");
    keys.unique->period = rounded_up(options.positive_seconds("unique_period_s"));
    keys.unique->max_wait = options.positive_seconds("unique_max_wait_s");
    using enum core::on_conflict;
    const bool replaces_payload = options.flag("unique_replaces_payload");
    if (options.flag("unique_moves_due_time")) {
        keys.on_conflict = replaces_payload ? replace_and_move : move_due_time;
    } else {
        keys.on_conflict = replaces_payload ? replace_payload : skip;
    }
}

} // namespace

core::job_keys read_keys(const json_options& options)
{
    options.require_with("unique_key",
                         {"unique_holds_while_running", "unique_period_s", "unique_max_wait_s",
                          "unique_replaces_payload", "unique_moves_due_time"});
    options.require_with("concurrency_key", {"concurrency_limit"});
    core::job_keys keys;
    if (options.has("unique_key")) {
        read_unique(options, keys);
    }
    if (options.has("concurrency_key")) {
        keys.limit = {checked_name("concurrency_key", options.text("concurrency_key")),
                      options.number_or_null("concurrency_limit", 1).value_or(1)};
    }
    return keys;
}

} // namespace skein::extension
