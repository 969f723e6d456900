// Listing, redriving and pruning dead letters.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "extension/options.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/metadata.hpp"

#include <limits>

namespace skein::extension {

namespace {

json to_json(const store::dead_job& job)
{
    return {{"attempts", job.attempts},
            {"created_at", job.created_at},
            {"died_at", job.died_at.second},
            {"id", job.id},
            {"last_error", or_null(job.last_error)},
            {"max_attempts", job.max_attempts},
            {"payload", job.payload},
            {"priority", job.priority},
            {"queue", job.queue},
            {"run_at", job.run_at}};
}

/// A negative limit means no limit, as everywhere in SQL.
void list_dead_letters(function_call& call)
{
    const core::dead_letter_filter filter{std::string(call.text(0))};
    const std::int64_t limit = call.integer(1);
    const std::int64_t max_count = limit < 0 ? std::numeric_limits<std::int64_t>::max() : limit;
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, type_checks::dead_letters, {.queue = filter.queue, .limit = limit});
    json jobs = json::array();
    const auto oldest_first = store::time_direction::ascending;
    for (const store::dead_job& job :
         store::list_dead_jobs(db, filter, oldest_first, {}, max_count).jobs) {
        json object = to_json(job);
        add_headers(object, store::find_job_metadata(db, job.id).headers);
        if (const auto origin = sqlite::sql::queue::dead_letters::find_origin(db, {.id = job.id})) {
            object["transport"] = origin->transport;
            object["group"] = origin->group_id;
        }
        jobs.push_back(std::move(object));
    }
    call.result(text_of(jobs));
}

store::transport_sessions transports_of(host_connection& host)
{
    return [&host](const std::string& prefix) -> sqlite::session& {
        return transport_to_write(host, prefix);
    };
}

void redrive(function_call& call)
{
    const std::string_view queue = call.text(0);
    const std::int64_t id = call.integer(1);
    host_connection& host = call.host();
    const std::optional<store::redriven_letter> redriven = host.atomically(call, [&] {
        return store::redrive_letter(host.tables(), transports_of(host), queue, id, call.now());
    });
    if (redriven) {
        call.result(redriven->id);
    } else {
        call.result_null();
    }
}

void redrive_all(function_call& call)
{
    const std::string_view queue = call.text(0);
    host_connection& host = call.host();
    call.result(host.atomically(call, [&] {
        return store::redrive_all_letters(host.tables(), transports_of(host), queue, call.now());
    }));
}

void prune(function_call& call)
{
    const std::string_view queue = call.text(0);
    const retention limits = retention_of(call, 1);
    call.result(call.host().atomically(call, [&] {
        return store::prune_dead_jobs(call.host().tables(), queue,
                                      {.older_than = limits.older_than, .keep = limits.keep},
                                      call.now());
    }));
}

} // namespace

std::vector<function> dead_letter_functions()
{
    return {{"skein_dead_letters", {"queue", "limit"}, list_dead_letters},
            {"skein_dead_letter_redrive", {"queue", "job_id"}, redrive},
            {"skein_dead_letter_redrive_all", {"queue"}, redrive_all},
            {"skein_dead_letter_prune", {"queue", "older_than_s", "keep"}, prune}};
}

} // namespace skein::extension
