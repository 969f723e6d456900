#include "api/inspection/future_times.hpp"

#include "api/bulk.hpp"
#include "api/inspection/wording.hpp"
#include "core/schedule.hpp"
#include "core/true_time.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <optional>
#include <string>
#include <utility>

namespace skein::api {

namespace {

bool is_clock_set(const inventory& contents)
{
    return runtime::to_seconds(contents.at) >= core::earliest_true_time;
}

asio::awaitable<std::vector<schedule>>
list_schedules_out_of_reach(std::shared_ptr<const backend::scheduler> scheduler, std::int64_t now)
{
    std::vector<schedule> found;
    std::optional<std::string> after;
    do {
        const auto request = scheduler->list({}, backend::slice_size, after);
        const auto page = co_await runtime::await_request(scheduler->engine(), request);
        for (const schedule& entry : page) {
            if (entry.next_at &&
                core::is_out_of_reach(entry.expression, runtime::to_seconds(*entry.next_at), now)) {
                found.push_back(entry);
            }
        }
        after = page.next;
    } while (after);
    co_return found;
}

} // namespace

asio::awaitable<std::vector<finding>>
find_future_times(std::shared_ptr<const backend::driver> driver, const inventory* contents)
{
    const std::string advice =
        is_clock_set(*contents)
            ? "if the clock is behind, set it; if it is right now, run `skein check --repair`"
            : "set the clock";
    std::vector<finding> findings;
    const auto report = [&](finding_subject subject, const std::string& name, std::string what) {
        findings.push_back({finding_kind::wrong_clock, log_level::warning, std::move(what), advice,
                            subject, name});
    };
    for (const auto& [name, vitals] : contents->queue_vitals) {
        if (vitals.future_times != 0) {
            report(finding_subject::queue, name,
                   "the queue " + in_quotes(name) +
                       " has leases or delays that begin in the future");
        }
    }
    for (const auto& [prefix, vitals] : contents->transport_vitals) {
        if (vitals.future_times != 0) {
            report(finding_subject::transport, prefix,
                   "the transport " + in_quotes(prefix) +
                       " has leases or parks that begin in the future");
        }
    }
    if (contents->next_schedule_at) {
        const auto schedules = co_await list_schedules_out_of_reach(
            driver->make_scheduler(), runtime::to_seconds(contents->at));
        for (const schedule& entry : schedules) {
            report(finding_subject::schedule, entry.name,
                   "the schedule " + in_quotes(entry.name) +
                       " skips occurrences that are still to come");
        }
    }
    co_return findings;
}

asio::awaitable<std::size_t> repair_future_times(std::shared_ptr<const backend::driver> driver,
                                                 const inventory* contents)
{
    if (!is_clock_set(*contents)) {
        co_return 0;
    }
    backend::bulk_operation steps;
    for (const auto& [name, vitals] : contents->queue_vitals) {
        if (vitals.future_times != 0) {
            steps.push_back(driver->make_queue(name, {})->repair_future_times());
        }
    }
    for (const auto& [prefix, vitals] : contents->transport_vitals) {
        if (vitals.future_times != 0) {
            steps.push_back(driver->make_transport({.prefix = prefix, .folded_prefix = prefix})
                                ->repair_future_times());
        }
    }
    auto moving = run_bulk(driver->engine(), std::move(steps));
    std::size_t count = co_await std::move(moving);
    const auto scheduler = driver->make_scheduler();
    const auto schedules =
        co_await list_schedules_out_of_reach(scheduler, runtime::to_seconds(contents->at));
    for (const schedule& entry : schedules) {
        // A change of the expression, even to the same one, computes the next occurrence anew.
        backend::schedule_change restart;
        restart.expression = entry.expression;
        const auto request = scheduler->update(entry.name, std::move(restart));
        const bool is_changed = co_await runtime::await_request(driver->engine(), request);
        count += is_changed ? 1 : 0;
    }
    co_return count;
}

} // namespace skein::api
