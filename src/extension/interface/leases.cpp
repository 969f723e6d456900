// What a worker does: it claims jobs, extends their leases, and ends them.

#include "extension/interface/interface.hpp"

#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/claim.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/results.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>

namespace skein::extension {

namespace {

/// Reads the length of a lease in whole seconds, which is the only option of its functions.
std::int64_t visibility_of(const function_call& call, std::size_t index)
{
    constexpr std::int64_t default_seconds = 300;
    const json_options options(call, index, std::array{"visibility_s"});
    return rounded_up(options.nonnegative_seconds("visibility_s")).value_or(default_seconds);
}

result_rows claim(function_call& call)
{
    const store::job_claim request{.queue = checked_name("queue", call.text(0)),
                                   .worker_id = call.text(1),
                                   .visibility = visibility_of(call, 3),
                                   .lapse_error = core::lapsed_error};
    const std::int64_t max_count = max_count_of(call, 2, 1);
    host_connection& host = call.host();
    return host.atomically(call, [&] {
        sqlite::session& db = host.tables();
        const core::exact_time now = call.exact_now();
        store::job_claim_result claimed = store::claim_some_jobs(db, request, max_count, now);
        host.next_claim_at = 0.0;
        if (claimed.is_finished && std::ssize(claimed.jobs) < max_count) {
            const auto next = store::forecast_queue(db, request.queue, now).next_change;
            host.next_claim_at = next.transform(core::seconds_of_length);
        }
        result_rows rows;
        for (core::claimed_job& job : claimed.jobs) {
            rows.push_back({job.fence.id, std::move(job.payload), nullable(job.fence.attempts),
                            job.max_attempts, nullable(job.metadata.headers)});
        }
        return rows;
    });
}

/// The result is capped as on PostgreSQL. On SQLite, the cap bounds how long a worker oversleeps
/// after the clock has jumped.
void next_claim_in(function_call& call)
{
    constexpr double max_seconds = 5;
    const host_connection& host = call.host();
    call.result(host.next_claim_at
                    ? std::clamp(*host.next_claim_at - host.read_exact_clock(), 0.0, max_seconds)
                    : max_seconds);
}

/// Calls `work` with the session and the fence, which is the first three arguments.
template <class Work>
void with_fence(function_call& call, Work work)
{
    const core::job_fence fence{call.integer(0), std::string(call.text(1)), call.integer(2)};
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] { return work(host.tables(), fence); }));
}

void extend(function_call& call)
{
    const std::int64_t visibility = visibility_of(call, 3);
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) -> std::string_view {
        if (!store::extend_job(db, fence, visibility, call.now())) {
            return "stale";
        }
        return store::is_job_stop_requested(db, fence) ? "stop_requested" : "extended";
    });
}

void ack(function_call& call)
{
    std::optional<std::string_view> result = call.count() > 3 ? call.text_or_null(3) : std::nullopt;
    if (result) {
        result = checked_json("result", *result);
    }
    const json_options options(call, 4, std::array{"result_ttl_s"});
    const std::int64_t result_ttl = time_to_live_of(options, "result_ttl_s");
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) {
        const std::int64_t now = call.now();
        bool is_acked = false;
        store::keep_and_ack(db, store::find_job_to_keep(db, fence, now), now,
                            [&] { is_acked = store::ack_job(db, fence, now); });
        if (is_acked && result) {
            store::save_job_result_and_prune(db, fence.id, *result, result_ttl, now);
        }
        return is_acked;
    });
}

/// A pause with the defaults of `skein::backoff`: between half and all of a limit that doubles.
core::exact_length default_backoff(sqlite::session& db, const core::job_fence& fence)
{
    constexpr double initial_seconds = 5;
    constexpr double max_seconds = 3600;
    const std::int64_t claims = std::max<std::int64_t>(fence.attempts.value_or(1), 1);
    const std::int64_t failures =
        store::find_attempt_history(db, fence.id, claims).attempts_of(claims);
    const double limit = initial_seconds * std::exp2(static_cast<double>(failures) - 1);
    std::uint32_t random = 0;
    sqlite3_randomness(sizeof random, &random);
    return core::length_of_seconds(std::min(limit, max_seconds) * (1 + std::ldexp(random, -32)) /
                                   2);
}

void retry(function_call& call)
{
    const std::string_view error = call.count() > 3 ? call.text_or_null(3).value_or("") : "";
    const auto delay = json_options(call, 4, std::array{"delay_s"}).seconds("delay_s");
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) -> std::string_view {
        const retry_outcome outcome = store::retry_job(
            db, fence, delay ? *delay : default_backoff(db, fence), error, call.exact_now());
        if (outcome == retry_outcome::stale) {
            return "stale";
        }
        return outcome == retry_outcome::dead ? "dead" : "waiting";
    });
}

void fail(function_call& call)
{
    const std::string_view error = call.text(3);
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) {
        return store::fail_job(db, fence, error, call.now());
    });
}

void release(function_call& call)
{
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) {
        return store::release_job(db, fence, call.now());
    });
}

void snooze(function_call& call)
{
    const auto delay = json_options(call, 3, std::array{"delay_s"}).seconds("delay_s");
    with_fence(call, [&](sqlite::session& db, const core::job_fence& fence) {
        return store::snooze_job(db, fence, delay.value_or(0), call.exact_now());
    });
}

} // namespace

interface_functions lease_interface()
{
    return {
        .values = {{"skein_next_claim_in", {}, next_claim_in},
                   {"skein_extend", {"id", "worker", "claim_number"}, {"options"}, extend},
                   {"skein_ack", {"id", "worker", "claim_number"}, {"result", "options"}, ack},
                   {"skein_retry", {"id", "worker", "claim_number"}, {"error", "options"}, retry},
                   {"skein_fail", {"id", "worker", "claim_number", "error"}, fail},
                   {"skein_release", {"id", "worker", "claim_number"}, release},
                   {"skein_snooze", {"id", "worker", "claim_number", "options"}, snooze}},
        .tables = {{.name = "skein_claim",
                    .parameters = {"queue", "worker", "max_count", "options"},
                    .optional_count = 2,
                    .columns = {"id", "payload", "claim_number", "max_claims", "headers"},
                    .writes = true,
                    .run = claim}}};
}

} // namespace skein::extension
