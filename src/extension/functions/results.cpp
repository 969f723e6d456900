// The results of jobs.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "extension/host.hpp"
#include "sqlite/store/queue/results.hpp"

namespace skein::extension {

namespace {

void save(function_call& call)
{
    const std::int64_t job = call.integer(0);
    const std::string_view value = call.text(1);
    const std::int64_t ttl = call.integer(2);
    core::require_json(value);
    call.result(call.host().with_write_lock([&] {
        store::save_job_result(call.host().tables(), job, value, ttl, call.now());
        return true;
    }));
}

void get(function_call& call)
{
    const std::int64_t job = call.integer(0);
    const auto value = store::find_job_result(call.host().tables_to_read(), job, call.now());
    if (value) {
        call.result(*value);
    } else {
        call.result_null();
    }
}

void sweep_results(function_call& call)
{
    call.result(call.host().with_write_lock([&]() -> std::int64_t {
        return sqlite::sql::queue::results::prune_expired_results(
            call.host().tables(), {.now = call.now(), .limit = no_limit});
    }));
}

} // namespace

std::vector<function> result_functions()
{
    return {{"honker_result_save", {"job_id", "value", "ttl_s"}, save},
            {"honker_result_get", {"job_id"}, get},
            {"honker_result_sweep", {}, sweep_results}};
}

} // namespace skein::extension
