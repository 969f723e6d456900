#include "extension/job_keys.hpp"

#include "core/job.hpp"
#include "extension/interface/arguments.hpp"

#include <array>

namespace skein::extension {

namespace {

void read_unique(const json_options& options, core::job_keys& keys)
{
    keys.unique = {checked_name("unique_key", options.text("unique_key"))};
    if (options.has("unique_scope")) {
        keys.unique->while_running =
            options.choice("unique_scope", std::array{false, true}, scope_text,
                           R"("waiting" or "waiting_or_running")");
    }
    keys.unique->period = rounded_up(options.positive_seconds("unique_period_s"));
    keys.unique->max_wait = options.positive_seconds("unique_max_wait_s");
    if (options.has("on_conflict")) {
        using enum core::on_conflict;
        keys.on_conflict = options.choice(
            "on_conflict", std::array{skip, replace_payload, move_due_time, replace_and_move},
            [](core::on_conflict policy) { return core::text_of(policy); },
            R"("skip", "replace_payload", "move_due_time" or "replace_and_move")");
    }
}

} // namespace

core::job_keys read_keys(const json_options& options)
{
    options.require_with("unique_key",
                         {"unique_scope", "unique_period_s", "unique_max_wait_s", "on_conflict"});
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

std::string_view outcome_text(enqueue_outcome outcome)
{
    switch (outcome) {
    case enqueue_outcome::created:
        break;
    case enqueue_outcome::skipped:
        return "skipped";
    case enqueue_outcome::changed:
        return "changed";
    }
    return "created";
}

json outcome_json(const enqueued_job& job)
{
    return {{"id", job.id}, {"outcome", outcome_text(job.outcome)}};
}

std::string_view scope_text(bool while_running)
{
    return while_running ? "waiting_or_running" : "waiting";
}

} // namespace skein::extension
