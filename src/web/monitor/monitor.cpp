#include "web/monitor/monitor.hpp"

#include "text/inventories.hpp"
#include "text/partial_work.hpp"

#include <skein/error.hpp>

#include <asio/bind_cancellation_slot.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/redirect_error.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <exception>
#include <iterator>
#include <random>
#include <system_error>
#include <utility>

namespace skein::web {

void event_count::notify()
{
    ++count_;
    for (asio::steady_timer* const timer : waiters_) {
        timer->cancel();
    }
}

asio::awaitable<std::uint64_t> event_count::wait(std::uint64_t seen,
                                                 std::chrono::milliseconds limit)
{
    struct entry {
        ~entry() { std::erase(waiters, &timer); }
        std::vector<asio::steady_timer*>& waiters;
        asio::steady_timer timer;
    };
    if (count_ <= seen) {
        const asio::any_io_executor executor = co_await asio::this_coro::executor;
        entry waiter{waiters_, asio::steady_timer(executor, limit)};
        waiters_.push_back(&waiter.timer);
        asio::error_code ignored;
        co_await waiter.timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    co_return count_;
}

asio::awaitable<void> sleep_for(std::chrono::steady_clock::duration length)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, length);
    co_await timer.async_wait(asio::use_awaitable);
}

namespace {

using steady = std::chrono::steady_clock;
using namespace std::chrono_literals;

/// How many finished tasks, notices and unanswered questions are kept.
constexpr std::size_t kept_entries = 50;

template <class Value>
void keep_newest(std::map<std::int64_t, Value>& entries)
{
    while (entries.size() > kept_entries) {
        entries.erase(entries.begin());
    }
}

asio::awaitable<void> work_on_all(std::shared_ptr<monitor> state, std::shared_ptr<bulk_task> task,
                                  bulk_task_actions actions)
{
    if (actions.in_bulk) {
        const auto show = [&](std::size_t count) {
            task->changed = count;
            state->updates.notify();
        };
        co_await actions.in_bulk(show);
    } else {
        // A changed job may move within the list, so all ids are collected first.
        const std::vector<std::int64_t> ids = co_await list_ids(actions.find);
        task->changed = co_await act_on(ids, actions.one_by_one);
    }
    task->state = bulk_task::phase::done;
}

} // namespace

monitor::monitor(asio::any_io_executor executor, skein::database database,
                 dashboard_options options)
    : db(std::move(database)), guard(std::move(options)), executor_(std::move(executor))
{
    work_findings = diagnose(inventory(), guard.options().thresholds); // refuses invalid ones
}

void monitor::start()
{
    asio::co_spawn(executor_, commit_loop(shared_from_this()), asio::detached);
    asio::co_spawn(executor_, refresh_loop(shared_from_this()), asio::detached);
    asio::co_spawn(executor_, check_loop(shared_from_this()), asio::detached);
}

asio::awaitable<void> monitor::commit_loop(pointer self)
{
    std::int64_t seen = 0;
    while (true) {
        std::string failure;
        try {
            seen = co_await self->db.changed(seen);
        } catch (const error& thrown) {
            failure = thrown.what();
            seen = 0; // a database that is opened again counts from the start
        }
        self->commits_.notify();
        co_await sleep_for(failure.empty() ? 1s : 5s);
    }
}

asio::awaitable<void> monitor::refresh_loop(pointer self)
{
    std::uint64_t seen = 0;
    while (true) {
        const steady::time_point begin = steady::now();
        co_await self->refresh();
        const steady::duration cost = self->last_error.empty() ? steady::now() - begin : 0s;
        co_await sleep_for(std::max<steady::duration>(1s, 9 * cost));
        // Refresh even without a commit, because leases lapse over time.
        const std::chrono::seconds limit = self->last_error.empty() ? 10s : 1s;
        seen = co_await self->commits_.wait(seen, limit);
    }
}

asio::awaitable<void> monitor::refresh()
{
    const pointer self = shared_from_this();
    // Refresh one at a time: an older inventory must not replace a newer one.
    while (is_refreshing_) {
        co_await updates.wait(updates.count(), 10s);
    }
    is_refreshing_ = true;
    std::string failure;
    try {
        if (must_reopen_) {
            co_await db.close(); // closing it later could release the new connection's file locks
            db = guard.options().reopen();
            reopened_at = std::chrono::system_clock::now();
            storage_findings.clear();
        }
        co_await db.ping(); // an inventory would wait much longer for a server that is down
        inventory snapshot = co_await db.inspect();
        work_findings = diagnose(snapshot, guard.options().thresholds);
        latest = std::move(snapshot);
    } catch (const error& thrown) {
        failure = thrown.what();
        must_reopen_ |= thrown.code() == errc::file_replaced && guard.options().reopen;
        forms.end_era();
        questions_.clear();
    }
    must_reopen_ &= !failure.empty();
    is_refreshing_ = false;
    last_error = failure;
    updates.notify();
}

/// A check may read a whole file, so checks are spaced to take at most 2 % of the time.
asio::awaitable<void> monitor::check_loop(pointer self)
{
    while (true) {
        const std::uint64_t seen = self->commits_.count();
        steady::time_point begin = steady::now();
        try {
            std::vector<finding> found = co_await self->db.check();
            std::erase_if(found, [](const finding& problem) {
                return problem.subject != finding_subject::database &&
                       problem.kind != finding_kind::missing_jobs;
            });
            self->unlocked_at_ = self->lock() != nullptr ? steady::now() : self->unlocked_at_;
            self->storage_findings = std::move(found);
            // Most of such a check is a wait, and the end of the lock should show soon.
            begin = self->lock() != nullptr ? steady::now() : begin;
            self->is_checked = true;
            self->updates.notify();
        } catch (const error& thrown) {
            self->last_error = thrown.what();
            begin = steady::now(); // waiting for a server has cost it nothing
        }
        co_await sleep_for(std::max<steady::duration>(3s, 50 * (steady::now() - begin)));
        co_await self->commits_.wait(seen, 7s); // taking a lock is no commit
    }
}

asio::awaitable<void> monitor::ready()
{
    const pointer self = shared_from_this();
    while (!latest && last_error.empty()) {
        co_await updates.wait(updates.count(), 10s);
    }
    if (!last_error.empty()) {
        throw error(errc::unavailable, last_error);
    }
}

std::vector<finding> monitor::findings() const
{
    std::vector<finding> all = storage_findings;
    const bool is_locked = may_miss_reports();
    std::ranges::copy_if(work_findings, std::back_inserter(all), [&](const finding& problem) {
        return !is_locked || !text::may_be_due_to_lock(problem);
    });
    return all;
}

const finding* monitor::lock() const
{
    const auto match = std::ranges::find(storage_findings, finding_kind::locked, &finding::kind);
    return match == storage_findings.end() ? nullptr : &*match;
}

bool monitor::may_miss_reports() const
{
    return lock() != nullptr || (unlocked_at_ && steady::now() < *unlocked_at_ + 30s);
}

std::int64_t monitor::begin(std::unique_ptr<bulk_task> task, bulk_task_actions actions)
{
    const std::shared_ptr<bulk_task> shared_task(std::move(task));
    shared_task->id = ++last_number_;
    tasks_.emplace(shared_task->id, shared_task);
    keep_newest(tasks_);
    // The handler keeps the task alive, because its cancellation signal must outlive the work.
    const auto ended = [shared_task](const std::exception_ptr&) {};
    asio::co_spawn(executor_, run(shared_from_this(), shared_task, std::move(actions)),
                   asio::bind_cancellation_slot(shared_task->stop.slot(), ended));
    return shared_task->id;
}

asio::awaitable<void> monitor::run(pointer self, std::shared_ptr<bulk_task> task,
                                   bulk_task_actions actions)
{
    const log_function& log = self->guard.options().audit_log;
    task->audit.write(log, 0, "started");
    try {
        co_await work_on_all(self, task, std::move(actions));
        task->audit.write(log, task->changed, "finished");
    } catch (const error& thrown) {
        task->state = bulk_task::phase::failed;
        task->changed = thrown.completed();
        task->last_error = text::reason_for_operator(thrown);
        task->audit.write(log, task->changed, "failed");
    } catch (const std::system_error&) {
        task->state = bulk_task::phase::stopped;
        task->audit.write(log, task->changed, "stopped");
    }
    self->updates.notify();
}

bulk_task* monitor::find_task(std::int64_t id) const
{
    const auto entry = tasks_.find(id);
    return entry == tasks_.end() ? nullptr : entry->second.get();
}

std::string monitor::keep_question(std::vector<std::int64_t> ids)
{
    // The key is random, so that the page of an earlier process never answers a new question.
    std::random_device random;
    std::string key = std::to_string(random()) + '-' + std::to_string(random());
    questions_.emplace_back(key, std::make_shared<const std::vector<std::int64_t>>(std::move(ids)));
    if (questions_.size() > kept_entries) {
        questions_.pop_front();
    }
    return key;
}

counted_ids monitor::take_question(std::string_view key)
{
    const auto entry = std::ranges::find(questions_, key, &open_question::first);
    if (entry == questions_.end()) {
        return nullptr;
    }
    counted_ids ids = std::move(entry->second);
    questions_.erase(entry);
    return ids;
}

std::int64_t monitor::keep_notice(std::string text)
{
    notices_.emplace(++last_number_, std::move(text));
    keep_newest(notices_);
    return last_number_;
}

std::string monitor::notice(std::int64_t number) const
{
    const auto entry = notices_.find(number);
    return entry == notices_.end() ? "" : entry->second;
}

} // namespace skein::web
