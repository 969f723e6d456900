#include "worker/batch_call.hpp"

#include "worker/job_source.hpp"

#include <skein/middleware.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace skein::worker {

namespace {

bool is_suspended(const std::shared_ptr<task>& member)
{
    const backend::job_action* const ending = static_cast<job_task&>(*member).held()->ending();
    return ending != nullptr && ending->wait;
}

} // namespace

batch_call::batch_call(std::vector<std::shared_ptr<task>> jobs)
    : tasks(std::move(jobs)), own_reasons_(tasks.size(), cancel_reason::none)
{
    entries_.reserve(tasks.size());
    for (const std::shared_ptr<task>& member : tasks) {
        entries_.push_back({&static_cast<job_task&>(*member).handle()});
    }
}

asio::awaitable<handled> batch_call::handle(const detail::batch_function& handler)
{
    return detail::outcome_of(handler.call(entries_));
}

bool batch_call::blame(const backend::lease& lease, cancel_reason reason)
{
    for (std::size_t index = 0; index != tasks.size(); ++index) {
        if (&tasks[index]->lease() == &lease) {
            own_reasons_[index] = reason;
            return true;
        }
    }
    return false;
}

std::vector<batch_call::ending> batch_call::take_endings(handled outcome, cancel_reason reason)
{
    using way = handled::way;
    if (outcome.how == way::failed_for_good && tasks.size() > 1) {
        outcome.how = way::failed; // the bad job shows itself when it runs alone
    } else if (outcome.how == way::suspended && std::ranges::any_of(tasks, is_suspended)) {
        outcome.how = way::released;
        outcome.reason.clear();
    }
    const bool concerns_one_job =
        reason == cancel_reason::lost || reason == cancel_reason::stop_requested;

    std::vector<ending> endings;
    endings.reserve(tasks.size());
    for (std::size_t index = 0; index != tasks.size(); ++index) {
        ending end{tasks[index], std::move(entries_[index].mark).value_or(outcome), reason};
        if (is_suspended(end.claimed)) {
            end.outcome.how = way::suspended; // a batch handler may catch that without a warning
        }
        if (concerns_one_job) {
            const cancel_reason own = own_reasons_[index];
            end.reason = own == cancel_reason::none ? cancel_reason::other_job : own;
        }
        endings.push_back(std::move(end));
    }
    return endings;
}

} // namespace skein::worker

namespace skein::detail {

std::stop_token stop_token_of(const batch_base& held)
{
    return stop_token_of(batch_access::first_job(held));
}

asio::awaitable<void> run_blocking(const asio::any_io_executor& executor, const batch_base& held,
                                   blocking_work work)
{
    return run_blocking(executor, batch_access::first_job(held), std::move(work));
}

bool runs_database(const asio::any_io_executor& executor, const batch_base& held)
{
    return runs_database(executor, batch_access::first_job(held));
}

/// Here, `position` says where the batch keeps the positions of its jobs for this middleware.
void rewind_steps(batch_base& held, std::optional<std::size_t>& position)
{
    const std::span<const batch_entry> entries = batch_access::entries(held);
    std::vector<std::optional<std::size_t>>& positions = batch_access::step_positions(held);
    if (!position) {
        position = positions.size();
        positions.resize(positions.size() + entries.size());
    }
    for (std::size_t index = 0; index != entries.size(); ++index) {
        rewind_steps(*entries[index].held, positions[*position + index]);
    }
}

} // namespace skein::detail
