#include "sqlite/engine/poller.hpp"

#include "runtime/errors.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace skein::sqlite::engine {

poller::poller(wait_list& waiters, store::file_tables& tables, skein::clock& clock,
               std::string file)
    : waiters_(waiters), tables_(tables), clock_(clock), file_(std::move(file)),
      begin_read_(tables.connection(), sql::catalog::begin_read)
{
}

bool poller::any_has_work()
{
    bool has_work = false;
    waiters_.visit_dirty([&](wait_queue& queue) {
        has_work = poll_or_fail(queue);
        return !has_work;
    });
    return has_work;
}

void poller::serve_readers()
{
    waiters_.visit_dirty([&](wait_queue& queue) {
        if (queue.waiters.front()->role() != waiter::kind::taker) {
            poll_or_fail(queue);
        }
        return true;
    });
}

void poller::fail_writers(const error& reason)
{
    waiters_.visit_dirty([&](wait_queue& queue) {
        if (poll_or_fail(queue)) {
            waiters_.fail(queue, reason);
        }
        return true;
    });
}

/// Returns whether the queue has work for a batch.
bool poller::poll_or_fail(wait_queue& queue) // NOLINT(misc-no-recursion): once for each change
{
    try {
        return poll(queue);
    } catch (const sqlite::api_error& failure) {
        if (failure.is_busy()) {
            throw;
        }
        if (failure.primary_code() == SQLITE_ERROR && tables_.notice_changes()) {
            return poll_or_fail(queue); // its tables were dropped
        }
        waiters_.fail(queue, to_error(failure, file_));
    } catch (const store::schema_too_new& too_new) {
        waiters_.fail(queue, error(errc::schema_too_new, file_ + ": " + too_new.what()));
    } catch (const store::outdated_schema& outdated) {
        waiters_.fail(queue, error(errc::storage_failure, file_ + ": " + outdated.what()));
    }
    return false;
}

/// Returns what the first waiter finds, and the time at which it has looked.
std::pair<poll_result, clock::wall_time> poller::look_for_work(const wait_queue& queue)
{
    // A permit that another process takes after `now` would make the next one seem not yet free.
    // Callers that do not wait get no second look, so their snapshot must be older than `now`.
    sqlite::execution snapshot = begin_read_.start();
    if (queue.immediate_count != 0) {
        snapshot.step();
    }
    const clock::wall_time now = clock_.wall_now();
    return {queue.waiters.front()->poll(tables_, now), now};
}

bool poller::poll(wait_queue& queue)
{
    const auto [result, now] = look_for_work(queue);
    if (result.what == poll_result::kind::nothing) {
        const auto unserved = waiters_.put_to_sleep(queue, now, result.next_poll);
        runtime::caller_group callers;
        for (const std::shared_ptr<waiter>& member : unserved) {
            member->complete(nullptr, callers);
        }
    } else if (result.what == poll_result::kind::answer) {
        serve_all(queue);
    } else {
        queue.has_work = true;
        return true;
    }
    return false;
}

/// The first waiter's answer serves the whole queue. All waiters receive it before the first
/// completes, because its caller then moves the answer out on another thread.
void poller::serve_all(wait_queue& queue)
{
    const std::vector<std::shared_ptr<waiter>> owners(queue.waiters.begin(), queue.waiters.end());
    std::vector<waiter*> members;
    members.reserve(owners.size());
    for (const std::shared_ptr<waiter>& member : owners) {
        members.push_back(member.get());
    }
    static_cast<void>(members.front()->serve(members, nullptr));
    runtime::caller_group callers;
    for (waiter* member : members) {
        waiters_.remove(*member)->complete(nullptr, callers);
    }
}

} // namespace skein::sqlite::engine
