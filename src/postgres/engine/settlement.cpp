#include "postgres/engine/settlement.hpp"

#include "core/envelope.hpp"
#include "postgres/engine/renewal_command.hpp"
#include "postgres/wire/errors.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <new>
#include <typeinfo>
#include <utility>

namespace skein::postgres {

namespace {

constexpr std::chrono::minutes log_line_interval{1};

} // namespace

std::size_t count_reported(const call_group& group) noexcept
{
    if (group.commands.size() != 1) {
        return group.size();
    }
    const command& only = *group.commands.front();
    return notifier::is_notification(only) || typeid(only) == typeid(renewal_command) ? 0 : 1;
}

void settlement::settle(const call_group& group, result_splitter splitter,
                        const std::vector<dropped_job>& drops)
{
    if (group.commands.empty()) {
        waits_.settle(group.waiters, std::move(splitter), engine_.steady_now());
        report_drops(drops);
        return;
    }
    runtime::caller_group callers;
    for (const std::shared_ptr<command>& member : group.commands) {
        std::exception_ptr failure;
        try {
            member->decode_next(splitter);
            member->committed();
            waits_.announce(*member);
        } catch (...) {
            failure = after_commit_failure(std::current_exception(), engine_.name());
        }
        member->complete(std::move(failure), callers);
    }
    report_drops(drops); // before the callers resume
}

void settlement::settle(user_transaction& tx)
{
    // The caller must be the exception's only owner, since it may be on another thread.
    std::exception_ptr failure = std::exchange(tx.failure, nullptr);
    if (failure && !tx.ops.empty()) {
        waits_.notify_all_waiters(); // claims have skipped the rows that it had locked
    }
    for (const std::shared_ptr<op>& member : tx.ops) {
        if (!failure) {
            member->committed();
            waits_.announce(*member);
        }
        member->set_in_transaction(false);
    }
    if (!failure) {
        report_drops(tx.drops);
        for (const std::string& source : tx.sources) {
            wake(source);
        }
        for (const std::string& warning : tx.warnings) {
            engine_.warn_occasionally(warning);
        }
    }
    report_single(tx.started_at, failure != nullptr);
    tx.complete(std::move(failure));
}

void settlement::fail(const call_group& group, const std::exception_ptr& failure, bool was_sent)
{
    for (const std::shared_ptr<command>& member : group.commands) {
        member->complete(to_error_of(engine_, failure, was_sent && !member->only_reads()));
    }
    if (!group.waiters.empty()) {
        waits_.fail(group.waiters,
                    is_read_only_refusal(failure) ? to_error_of(engine_, failure, false) : failure,
                    was_sent, engine_.steady_now());
    }
}

void settlement::fail(const batch& groups, const std::exception_ptr& failure, bool was_sent)
{
    std::size_t count = 0;
    for (const call_group& group : groups) {
        fail(group, failure, was_sent);
        count += count_reported(group);
    }
    if (count == 0) {
        return;
    }
    engine_.events().emit([&](observer& target) {
        try {
            std::rethrow_exception(to_error_of(engine_, failure, was_sent));
        } catch (const error& reason) {
            target.on_storage({storage_event::commit_failed{count, reason}});
        } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): no batch was sent
        }
    });
}

void settlement::drop_cancelled(batch& groups)
{
    const auto is_complete = [](const auto& member) { return member->is_complete(); };
    for (call_group& group : groups) {
        group.for_each([](op& member) {
            if (member.is_abandoned()) {
                member.complete(runtime::cancelled_failure());
            }
        });
        if (!group.waiters.empty() && std::ranges::all_of(group.waiters, is_complete)) {
            waits_.drop_poll(*group.waiters.front());
        }
        std::erase_if(group.commands, is_complete);
        std::erase_if(group.waiters, is_complete);
    }
    std::erase_if(groups, [](const call_group& group) { return group.size() == 0; });
}

void settlement::pass_on_notices(const outcome& answer)
{
    log_throttled(answer.log_line);
    if (answer.failure && holds<server_error>(answer.failure)) {
        return; // it was rolled back
    }
    for (const std::string& source : answer.sources) {
        wake(source);
    }
    for (const std::string& warning : answer.warnings) {
        engine_.warn_occasionally(warning);
    }
}

void settlement::add_notification(batch& groups) noexcept
{
    try {
        if (std::shared_ptr<command> due = notifier_.take_due(std::chrono::steady_clock::now())) {
            groups.push_back({{std::move(due)}, {}});
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the next batch sends it
    }
}

void settlement::report_single(const std::optional<runtime::steady_time>& started_at,
                               bool has_failed) noexcept
{
    engine_.events().emit_storage(storage_event::commit_finished{
        .duration = started_at ? engine_.steady_now() - *started_at : std::chrono::nanoseconds(),
        .operations = 1,
        .failed = has_failed ? 1U : 0U,
        .commit = std::nullopt});
}

void settlement::report_drops(const std::vector<dropped_job>& drops) noexcept
{
    for (const dropped_job& job : drops) {
        engine_.events().emit([&](observer& target) {
            target.on_job({job.queue, job.id, core::kind_of(job.payload), job_event::dropped{}});
        });
    }
}

/// Wakes the waiters of all processes, after a commit of this one.
void settlement::wake(const std::string& source) noexcept
{
    waits_.notify_waiters(source);
    try {
        notifier_.add(source);
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the others poll
    }
}

/// The server repeats a log line with many calls, for as long as its cause lasts.
void settlement::log_throttled(const std::string& text)
{
    if (!text.empty() && engine_.steady_now() >= next_log_line_at_) {
        next_log_line_at_ = engine_.steady_now() + log_line_interval;
        engine_.log(log_level::info, text);
    }
}

std::exception_ptr to_error_of(const runtime::engine& database, const std::exception_ptr& failure,
                               bool was_sent)
{
    std::exception_ptr translated = to_public_error(failure, database.name(), was_sent);
    if (database.is_read_only() || !is_read_only_refusal(failure)) {
        return translated;
    }
    return std::make_exception_ptr(
        error(errc::unavailable, runtime::text_of(translated), read_only_state));
}

} // namespace skein::postgres
