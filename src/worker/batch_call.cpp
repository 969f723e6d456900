#include "worker/batch_call.hpp"

#include "backend/step_log.hpp"
#include "worker/job_source.hpp"

#include <skein/middleware.hpp>

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

namespace skein::worker {

namespace {

bool is_suspended(const std::shared_ptr<task>& member)
{
    return member->lease().handler.is_suspended;
}

/// Whether `outcome` is the `step_failure` that the latest step of this job has thrown.
bool has_caused(const task& member, const handled& outcome)
{
    const auto& steps = static_cast<const job_task&>(member).held()->steps;
    return outcome.how == handled::way::failed_for_good && steps && steps->last_failure &&
           steps->last_failure->text == outcome.reason;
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

/// After a suspension has escaped, the handler is called again for the other jobs. After a second
/// one, it is called for each of them alone; otherwise n jobs would be handled n * n / 2 times.
asio::awaitable<handled> batch_call::handle(const detail::batch_function* handler)
{
    handled outcome;
    for (int round = 0; round != 2; ++round) {
        auto call = detail::outcome_of(handler->call(entries_));
        outcome = co_await std::move(call);
        if (outcome.how != handled::way::suspended || !prepare_next_call()) {
            co_return outcome;
        }
    }
    for (detail::batch_entry& entry : entries_) {
        if (entry.mark || is_interrupted()) {
            continue;
        }
        auto call = detail::outcome_of(handler->call({&entry, 1}));
        handled own_outcome = co_await std::move(call);
        if (own_outcome.how == handled::way::unavailable) {
            co_return own_outcome;
        }
        const auto& lease = backend::job_lease::of(*entry.held);
        if (!entry.mark && lease && !lease->handler.is_withdrawn) {
            entry.mark = std::move(own_outcome);
        }
    }
    co_return outcome;
}

bool batch_call::is_interrupted() const
{
    const backend::handler_state& state = tasks.front()->lease().handler;
    return *state.is_worker_stopping || state.is_cancelled();
}

/// Marks the jobs whose claims have ended, which hides them from the handler, and rewinds the steps
/// of the others. Returns whether the handler should be called again.
bool batch_call::prepare_next_call()
{
    bool has_open_jobs = false;
    for (std::size_t index = 0; index != tasks.size(); ++index) {
        detail::batch_entry& entry = entries_[index];
        if (entry.mark) {
            continue;
        }
        const auto& member = static_cast<job_task&>(*tasks[index]);
        if (member.is_moved_away() || !member.lease().is_unfinished() ||
            member.held()->ending() != nullptr) {
            entry.mark.emplace().how = handled::way::released;
        } else {
            std::optional<std::size_t> start = 0;
            detail::leave_steps(*entry.held);
            detail::rewind_steps(*entry.held, start);
            has_open_jobs = true;
        }
    }
    return has_open_jobs && std::ranges::any_of(tasks, is_suspended) &&
           !tasks.front()->is_moved_away() && !is_interrupted();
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
    bool is_cause_known = outcome.how == way::suspended && std::ranges::any_of(tasks, is_suspended);
    for (std::size_t index = 0; index != tasks.size(); ++index) {
        if (!entries_[index].mark && !tasks[index]->is_moved_away() &&
            has_caused(*tasks[index], outcome)) {
            entries_[index].mark = outcome;
            is_cause_known = true;
        }
    }
    if (is_cause_known) {
        outcome.how = way::released;
        outcome.reason.clear();
    } else if (outcome.how == way::failed_for_good && tasks.size() > 1) {
        outcome.how = way::failed; // the bad job shows itself when it runs alone
    }
    const bool concerns_one_job =
        reason == cancel_reason::lost || reason == cancel_reason::stop_requested;

    std::vector<ending> endings;
    endings.reserve(tasks.size());
    for (std::size_t index = 0; index != tasks.size(); ++index) {
        ending end{tasks[index], std::move(entries_[index].mark).value_or(outcome), reason};
        if (is_suspended(end.claimed)) {
            end.outcome.how = way::suspended; // a batch handler may catch that without a warning
        } else if (outcome.how == way::unavailable && end.outcome.how == way::failed) {
            end.outcome = outcome; // the outage may be the cause of that mark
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
    for (const batch_entry& entry : batch_access::entries(held)) {
        if (const auto& lease = backend::job_lease::of(*entry.held)) {
            std::ignore = lease->handler.stop_token(); // its steps can see a cancellation, too
        }
    }
    return stop_token_of(batch_access::first_job(held));
}

void require_uninterrupted(const batch_base& held)
{
    for (const batch_entry& entry : batch_access::entries(held)) {
        if (!entry.mark) {
            require_uninterrupted(*entry.held);
        }
    }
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

void leave_steps(const batch_base& held) noexcept
{
    for (const batch_entry& entry : batch_access::entries(held)) {
        leave_steps(*entry.held);
    }
}

} // namespace skein::detail
