// Changing jobs, asking their workers to stop, and pausing queues.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "extension/options.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/held_jobs.hpp"

#include <array>
#include <string>

namespace skein::extension {

namespace {

constexpr std::array change_options{"priority", "run_at", "delay_s"};

void change_job(function_call& call)
{
    const std::string_view queue = call.text(0);
    const std::int64_t id = call.integer(1);
    core::job_change change;
    change.payload = call.text_or_null(2);
    const json_options options(call, 3, change_options);
    options.refuse_together("run_at", "delay_s");
    options.read_number("priority", change.priority);
    change.run_at = options.seconds("run_at");
    change.delay = options.seconds("delay_s");
    core::require_change(change);
    call.result(call.host().atomically(call, [&] {
        return store::change_job(call.host().tables(), queue, id, change, call.exact_now());
    }));
}

void request_stop(function_call& call)
{
    const std::string_view queue = call.text(0);
    const std::int64_t id = call.integer(1);
    host_connection& host = call.host();
    call.result(host.atomically(
        call, [&] { return store::request_job_stop(host.tables(), queue, id, call.now()); }));
}

/// The most jobs that one call moves, since it holds the write lock meanwhile.
constexpr std::int64_t max_jobs_per_call = 1000;

/// Records the pause or its end, then holds or releases the next slice of jobs. Returns their
/// number.
void move_jobs(function_call& call, bool pauses)
{
    const std::string_view queue = call.text(0);
    host_connection& host = call.host();
    call.result(host.atomically(call, [&] {
        sqlite::session& db = host.tables();
        store::set_queue_paused(db, queue, pauses);
        return store::move_paused_jobs(db, queue, max_jobs_per_call).rows;
    }));
}

void pause_queue(function_call& call)
{
    move_jobs(call, true);
}

void resume_queue(function_call& call)
{
    move_jobs(call, false);
}

void is_paused(function_call& call)
{
    const std::string_view queue = call.text(0);
    call.result(
        sqlite::sql::queue::held_jobs::is_paused(call.host().tables_to_read(), {.queue = queue}));
}

} // namespace

std::vector<function> job_control_functions()
{
    return {{"skein_job_change", {"queue", "job_id", "payload", "options"}, change_job},
            {"skein_job_request_stop", {"queue", "job_id"}, request_stop},
            {"skein_queue_pause", {"queue"}, pause_queue},
            {"skein_queue_resume", {"queue"}, resume_queue},
            {"skein_queue_is_paused", {"queue"}, is_paused}};
}

} // namespace skein::extension
