// The report of a worker. backend/worker_registry.cpp reads the JSON that is written here.

#include "extension/interface/interface.hpp"

#include "core/message.hpp"
#include "core/saturating.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "sqlite/sql/workers.hpp"
#include "sqlite/store/workers.hpp"
#include "text/percent_codes.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace skein::extension {

namespace {

constexpr std::array report_options{"queue", "prefix",     "host",     "pid",
                                    "slots", "busy_slots", "finished", "retried",
                                    "dead",  "running_s",  "kind",     "has_stopped"};

std::int64_t count_of(const json_options& options, const char* name)
{
    return options.number_or_null(name, 0).value_or(0);
}

json counters_of(const json_options& options)
{
    const json& durations = options.value("running_s");
    const auto is_duration = [](const json& value) {
        return value.is_number() && value >= 0 && value < 1e9;
    };
    if (options.has("running_s") &&
        !(durations.is_array() && std::ranges::all_of(durations, is_duration))) {
        options.refuse("running_s", "must be an array of seconds, each from 0 to below 1e9");
    }
    json counters = json::object();
    for (const char* const name : {"finished", "retried", "dead"}) {
        if (count_of(options, name) != 0) {
            counters[name] = count_of(options, name);
        }
    }
    for (const double seconds : durations) {
        const auto index = std::ranges::count_if(core::duration_bounds,
                                                 [&](double bound) { return bound < seconds; });
        const std::string bucket = "running_" + core::bucket_name(static_cast<std::size_t>(index));
        counters[bucket] = counters.value(bucket, 0) + 1;
        counters["running_seconds"] = counters.value("running_seconds", 0.0) + seconds;
    }
    return counters;
}

/// The queue or the transport of the worker, and what the report adds to its totals.
core::stored_totals increment_of(const json_options& options)
{
    options.refuse_together("queue", "prefix");
    const bool is_transport = options.has("prefix");
    return {is_transport,
            is_transport ? core::checked_prefix(options.text("prefix"))
                         : std::string(checked_name("queue", options.text("queue"))),
            text_of(counters_of(options))};
}

json description_of(std::string_view worker, const core::stored_totals& source,
                    const json_options& options)
{
    json description{{"name", text::percent_encoded(worker)},
                     {"host", text::percent_encoded(options.text_or_null("host").value_or(""))},
                     {"pid", count_of(options, "pid")},
                     {"version", "SQL"},
                     {"queues", json::array()},
                     {"slots", options.number_or_null("slots", 1).value_or(1)},
                     {"busy_slots", count_of(options, "busy_slots")}};
    if (source.is_transport) {
        description["transport"] = source.name;
    } else {
        description["queues"].push_back(text::percent_encoded(source.name));
    }
    return description;
}

std::vector<core::history_entry> history_entries_of(const core::stored_totals& increment,
                                                    const json_options& options)
{
    const core::history_source source{increment.is_transport ? core::history_scope::transport
                                                             : core::history_scope::queue,
                                      increment.name};
    const std::string kind(options.text_or_null("kind").value_or(""));
    const bool has_work = increment.counters != "{}";
    std::vector<core::history_entry> entries;
    if (has_work || count_of(options, "busy_slots") != 0) {
        entries.push_back({source, "", increment.counters});
    }
    if (has_work && !kind.empty() && kind.size() <= core::max_history_kind_bytes) {
        entries.push_back({source, text::percent_encoded(kind), increment.counters});
    }
    return entries;
}

void report_worker(function_call& call)
{
    const std::string_view worker = checked_name("worker", call.text(0));
    const json_options options(call, 1, report_options);
    const core::stored_totals increment = increment_of(options);
    json description = description_of(worker, increment, options);
    core::worker_report report;
    report.id = text_of(json::array({worker, increment.is_transport, increment.name}));
    if (increment.counters != "{}") {
        report.increments = {increment};
    }
    report.history = history_entries_of(increment, options);
    call.result(call.host().atomically_anywhere([&] {
        sqlite::session& db = call.host().tables();
        const auto last = sqlite::sql::workers::find_worker(db, {.id = report.id})
                              .value_or(sqlite::sql::workers::find_worker_row{call.now(), 0, 0});
        description["finished"] =
            core::saturating_add(last.finished, count_of(options, "finished"));
        description["failed"] =
            core::saturating_add(last.failed, core::saturating_add(count_of(options, "retried"),
                                                                   count_of(options, "dead")));
        report.uptime = core::saturating_subtract(call.now(), last.started_at);
        if (!options.flag("has_stopped")) {
            report.description = text_of(description);
        }
        store::write_report(db, report, call.now());
        return true;
    }));
}

} // namespace

interface_functions report_interface()
{
    return {.values = {{"skein_report", {"worker", "report"}, report_worker}}, .tables = {}};
}

} // namespace skein::extension
