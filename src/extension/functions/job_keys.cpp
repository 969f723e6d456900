#include "extension/functions/job_keys.hpp"

#include "core/job.hpp"

#include <array>
#include <initializer_list>

namespace skein::extension {

namespace {

std::string_view name_of(enqueue_outcome outcome)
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

void read_unique(const json_options& options, core::job_keys& keys)
{
    keys.unique = {options.text("unique_key")};
    if (options.has("unique_scope")) {
        keys.unique->while_running =
            options.choice("unique_scope", std::array{false, true}, scope_text,
                           R"("waiting" or "waiting_or_running")");
    }
    if (options.has("unique_period_s")) {
        keys.unique->period = options.number("unique_period_s");
    }
    options.read_seconds("unique_max_wait_s", keys.unique->max_wait);
    if (options.has("on_conflict")) {
        using enum core::on_conflict;
        keys.on_conflict = options.choice(
            "on_conflict", std::array{skip, replace_payload, move_due_time, replace_and_move},
            [](core::on_conflict policy) { return core::text_of(policy); },
            R"("skip", "replace_payload", "move_due_time" or "replace_and_move")");
    }
}

/// Refuses options of a key when there is no key.
void require_with(const json_options& options, const char* key,
                  std::initializer_list<const char*> names)
{
    for (const char* name : names) {
        if (!options.has_value(key) && options.has(name)) {
            options.refuse(name, std::string("needs a \"") + key + "\"");
        }
    }
}

} // namespace

core::job_keys read_keys(const json_options& options)
{
    require_with(options, "unique_key",
                 {"unique_scope", "unique_period_s", "unique_max_wait_s", "on_conflict"});
    require_with(options, "concurrency_key", {"concurrency_limit"});
    core::job_keys keys;
    if (options.has_value("unique_key")) {
        read_unique(options, keys);
    }
    if (options.has_value("concurrency_key")) {
        keys.limit = {options.text("concurrency_key")};
        if (options.has("concurrency_limit")) {
            keys.limit->max_concurrent = options.number("concurrency_limit");
        }
    }
    return keys;
}

json outcome_json(const enqueued_job& job)
{
    return {{"id", job.id}, {"outcome", name_of(job.outcome)}};
}

std::string_view scope_text(bool while_running)
{
    return while_running ? "waiting_or_running" : "waiting";
}

} // namespace skein::extension
