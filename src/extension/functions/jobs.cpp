// Enqueueing, claiming, inspecting and finishing jobs.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "extension/options.hpp"
#include "extension/type_checks.hpp"
#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/store/queue/claim.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/sweep.hpp"

namespace skein::extension {

namespace {

void enqueue(function_call& call)
{
    core::new_job job;
    job.queue = call.text(0);
    job.payload = call.text(1);
    job.run_at = call.integer_or_null(2);
    job.delay = call.integer_or_null(3);
    job.priority = call.integer(4);
    job.max_attempts = call.integer(5);
    job.expires_in = call.integer_or_null(6);
    core::require_job(job);
    host_connection& host = call.host();
    const auto add_job = [&] {
        return host.with_write_lock([&] {
            host.require_room_for_job(job.queue, job.payload.size());

            // The contract fixes `run_at`, even if the clock has gone back.
            const std::int64_t now = call.now();
            job.run_at = job.run_at.value_or(now);
            return store::enqueue_job(host.tables(), job, now);
        });
    };
    // A due time takes a second statement. A job without one does not pay for a savepoint.
    call.result(job.run_at || job.delay ? host.atomically_anywhere(add_job) : add_job());
}

json to_json(const core::claimed_job& job, std::string_view queue)
{
    json object{{"attempts", job.fence.attempts.value_or(0)},
                {"claim_expires_at", job.claim_expires_at},
                {"claimed_at", job.claimed_at},
                {"id", job.fence.id},
                {"payload", job.payload},
                {"queue", queue},
                {"worker_id", job.fence.worker_id}};
    add_headers(object, job.metadata.headers);
    return object;
}

void claim_batch(function_call& call)
{
    const store::job_claim claim{call.text(0), call.text(1), call.integer(3)};
    const std::int64_t max_count = call.integer(2);
    const std::string claimed = call.host().atomically(call, [&] {
        json jobs = json::array();
        for (const auto& job :
             store::claim_jobs(call.host().tables(), claim, max_count, call.exact_now())) {
            jobs.push_back(to_json(job, claim.queue));
        }
        return text_of(jobs);
    });
    call.result(claimed);
}

void queue_next_claim_at(function_call& call)
{
    const std::string_view queue = call.text(0);
    sqlite::session& db = call.host().tables_to_read();
    const auto next = store::next_job_claim_at(db, queue, call.exact_now());
    if (!next) {
        require_types(db, "_honker_live", type_checks::due_times, {.queue = queue});
    }
    // A job that can be claimed at once is reported with the current second.
    call.result(next == call.exact_now() ? next->second : next.value_or(0).rounded_up());
}

json to_json(const store::live_job& job)
{
    return {{"attempts", job.attempts},
            {"claim_expires_at", or_null(job.claim_expires_at)},
            {"claimed_at", or_null(job.claimed_at)},
            {"created_at", job.created_at},
            {"expires_at", or_null(job.expires_at)},
            {"id", job.id},
            {"max_attempts", job.max_attempts},
            {"payload", job.payload},
            {"priority", job.priority},
            {"queue", job.queue},
            {"run_at", job.run_at},
            {"state", job.state},
            {"worker_id", or_null(job.worker_id)}};
}

void get_job(function_call& call)
{
    const std::int64_t id = call.integer(0);
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, "_honker_live", type_checks::job, {.id = id});
    const auto job = store::find_live_job(db, id);
    if (!job) {
        call.result(std::string_view()); // a literal would convert to bool
        return;
    }
    json object = to_json(*job);
    add_headers(object, store::find_job_metadata(db, id).headers);
    call.result(text_of(object));
}

void cancel(function_call& call)
{
    host_connection& host = call.host();
    call.result(
        host.with_write_lock([&] { return store::cancel_job(host.tables(), call.integer(0)); }));
}

void cancel_in_queue(function_call& call)
{
    host_connection& host = call.host();
    call.result(host.with_write_lock(
        [&] { return store::cancel_job(host.tables(), call.text(0), call.integer(1)); }));
}

void sweep_expired(function_call& call)
{
    const std::string_view queue = call.text(0);
    call.result(call.host().atomically(call, [&] {
        return static_cast<std::int64_t>(
            store::sweep_expired_jobs(call.host().tables(), queue, call.now()).size());
    }));
}

/// Ends or extends a lease with one statement, which also works inside a trigger.
template <class Work>
void finish(function_call& call, Work work)
{
    host_connection& host = call.host();
    call.result(host.with_write_lock([&] { return work(host.tables()); }));
}

/// Reads the id and the worker, and the attempt if the call has one. That limits the fence to one
/// claim.
core::job_fence fence_of(const function_call& call, std::size_t attempt_index)
{
    core::job_fence fence{call.integer(0), std::string(call.text(1))};
    if (call.count() > attempt_index) {
        fence.attempts = call.integer(attempt_index);
    }
    return fence;
}

/// Returns the result of `ack`. Only an ack that keeps finished jobs pays for a savepoint.
template <class Ack>
std::int64_t keep_and_ack(function_call& call, const store::jobs_to_keep& jobs, Ack ack)
{
    if (jobs.empty()) {
        return ack();
    }
    return call.host().atomically_anywhere([&] {
        std::int64_t count = 0;
        store::keep_and_ack(call.host().tables(), jobs, call.now(), [&] { count = ack(); });
        return count;
    });
}

void ack(function_call& call)
{
    const core::job_fence fence = fence_of(call, 2);
    finish(call, [&](sqlite::session& db) {
        return keep_and_ack(call, store::find_job_to_keep(db, fence, call.now()),
                            [&] { return store::ack_job(db, fence, call.now()) ? 1 : 0; });
    });
}

void ack_batch(function_call& call)
{
    const std::string_view jobs = call.text(0);
    const std::string_view worker = call.text(1);
    finish(call, [&](sqlite::session& db) {
        const std::int64_t now = call.now();
        return keep_and_ack(call, store::find_listed_jobs_to_keep(db, jobs, worker, now), [&] {
            return sqlite::sql::queue::finish::ack_json_list(
                db, {.list = jobs, .worker = worker, .now = now});
        });
    });
}

/// For a job with attempts left, this also works inside a trigger. Moving a job to the dead letters
/// requires a savepoint.
void retry(function_call& call)
{
    const core::job_fence fence = fence_of(call, 4);
    const std::int64_t delay = call.integer(2);
    const std::string_view error = call.text(3);
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        sqlite::session& db = host.tables();
        const std::int64_t now = call.now();
        if (store::requeue_job(db, fence, delay, error, now)) {
            return true;
        }
        return store::is_job_exhausted(db, fence, now) && host.atomically(call, [&] {
            return store::dead_letter_exhausted_job(db, fence, error, now);
        });
    }));
}

void fail(function_call& call)
{
    const core::job_fence fence = fence_of(call, 3);
    const std::string_view error = call.text(2);
    call.result(call.host().atomically(
        call, [&] { return store::fail_job(call.host().tables(), fence, error, call.now()); }));
}

void heartbeat(function_call& call)
{
    const core::job_fence fence = fence_of(call, 3);
    const std::int64_t seconds = call.integer(2);
    finish(call,
           [&](sqlite::session& db) { return store::extend_job(db, fence, seconds, call.now()); });
}

} // namespace

std::vector<function> job_functions()
{
    return {{"honker_enqueue",
             {"queue", "payload", "run_at", "delay", "priority", "max_attempts", "expires"},
             enqueue},
            {"honker_claim_batch", {"queue", "worker_id", "n", "timeout_s"}, claim_batch},
            {"honker_queue_next_claim_at", {"queue"}, queue_next_claim_at},
            {"honker_get_job", {"job_id"}, get_job},
            {"honker_cancel", {"job_id"}, cancel},
            {"honker_cancel", {"queue", "job_id"}, cancel_in_queue},
            {"honker_sweep_expired", {"queue"}, sweep_expired},
            {"honker_ack", {"job_id", "worker_id"}, ack},
            {"honker_ack", {"job_id", "worker_id", "attempt"}, ack},
            {"honker_ack_batch", {"ids_json", "worker_id"}, ack_batch},
            {"honker_retry", {"job_id", "worker_id", "delay_s", "error"}, retry},
            {"honker_retry", {"job_id", "worker_id", "delay_s", "error", "attempt"}, retry},
            {"honker_fail", {"job_id", "worker_id", "error"}, fail},
            {"honker_fail", {"job_id", "worker_id", "error", "attempt"}, fail},
            {"honker_heartbeat", {"job_id", "worker_id", "extend_s"}, heartbeat},
            {"honker_heartbeat", {"job_id", "worker_id", "extend_s", "attempt"}, heartbeat}};
}

} // namespace skein::extension
