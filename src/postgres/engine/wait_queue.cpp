#include "postgres/engine/wait_queue.hpp"

#include "postgres/sql/constants.hpp"
#include "postgres/wire/errors.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <new>
#include <optional>
#include <utility>

namespace skein::postgres {

namespace {

using time_point = wait_list::time_point;

// If all waiters of a poll are served, the next ones follow in another.
constexpr std::size_t max_waiters_per_poll = 256;

// Distributing a result to this many waiters takes as long as a round trip.
constexpr std::size_t min_waiters_to_pipeline = 64;

// Notifications can be lost with a connection, so all waiters also poll at this interval.
constexpr std::chrono::seconds fallback_poll_interval{5};

constexpr std::chrono::milliseconds first_notice_backoff{2};

time_point deadline_of(const runtime::timeout& timeout, time_point now)
{
    if (!timeout.limit) {
        return time_point::max();
    }
    const time_point::duration limit = std::max(*timeout.limit, timeout.limit->zero());
    return limit < time_point::max() - now ? now + limit : time_point::max();
}

} // namespace

wait_list::wait_list(std::string database, runtime::event_sink& sink, time_point now,
                     time_point::duration max_backoff)
    : database_(std::move(database)), sink_(sink), max_backoff_(max_backoff),
      next_fallback_poll_(now + fallback_poll_interval)
{
}

void wait_list::add(std::shared_ptr<waiter> arrived, time_point now)
{
    wait_queue& queue = queues_[arrived->wait_key()];
    if (queue.waiting.empty()) {
        queue.sources = arrived->sources();
    }
    queue.is_dirty = queue.is_dirty || !queue.sources.empty();
    arrived->arrival_number = ++last_arrival_number_;
    arrived->deadline = deadline_of(arrived->timeout(), now);
    if (arrived->deadline != time_point::max()) {
        deadlines_.emplace(arrived->deadline, arrived);
    }
    queue.waiting.push_back(std::move(arrived));
}

void wait_list::cancel(const std::shared_ptr<waiter>& cancelled)
{
    remove(cancelled, runtime::cancelled_failure());
}

void wait_list::remove(const std::shared_ptr<waiter>& leaving, std::exception_ptr failure)
{
    const auto entry = queues_.find(leaving->wait_key());
    if (entry != queues_.end() && std::erase(entry->second.waiting, leaving) != 0) {
        leaving->complete(std::move(failure)); // the caller must be its only owner
    }
}

void wait_list::close()
{
    is_closed_ = true;
    for (auto& [key, queue] : queues_) {
        for (const std::shared_ptr<waiter>& member : queue.waiting) {
            member->complete(closed_failure(database_));
        }
        queue.waiting.clear();
    }
}

std::vector<wait_list::waiters> wait_list::take_due(time_point now)
{
    std::erase_if(queues_, [](const auto& entry) {
        return entry.second.waiting.empty() && !entry.second.is_polling;
    });
    std::vector<wait_queue*> due;
    for (auto& [key, queue] : queues_) {
        if (queue.is_due(now)) {
            due.push_back(&queue);
        }
    }
    std::ranges::sort(
        due, {}, [](const wait_queue* queue) { return queue->waiting.front()->arrival_number; });
    std::vector<waiters> polls;
    polls.reserve(due.size());
    for (wait_queue* const queue : due) {
        polls.push_back(take_first(*queue));
    }
    return polls;
}

wait_list::waiters wait_list::take_plain(const runtime::clock_reading& now)
{
    const auto is_plain = [&](const auto& member) { return member->is_plain_poll(now.wall); };
    for (auto& [key, queue] : queues_) {
        if (queue.is_due(now.steady) && std::ranges::all_of(queue.waiting, is_plain)) {
            return take_first(queue);
        }
    }
    return {};
}

void wait_list::give_back(const waiters& polled)
{
    put_back(queue_of(polled), polled);
    drop_poll(*polled.front());
    if (is_closed_) {
        close();
    }
}

wait_list::waiters wait_list::take_first(wait_queue& queue) const
{
    waiters taken;
    while (taken.size() != max_waiters_per_poll && !queue.waiting.empty()) {
        taken.push_back(std::move(queue.waiting.front()));
        queue.waiting.pop_front();
    }
    queue.is_dirty = false;
    queue.is_polling = true;
    queue.polls_for_notice = std::exchange(queue.has_notice, false);
    queue.polled_through = last_arrival_number_;
    return taken;
}

/// Recreates the queue if it is gone, as it may be when a failed call is repeated waiter by waiter.
wait_list::wait_queue& wait_list::queue_of(const waiters& polled)
{
    return queues_[polled.front()->wait_key()];
}

void wait_list::put_back(wait_queue& queue, const waiters& unserved)
{
    queue.waiting.insert(queue.waiting.begin(), unserved.begin(), unserved.end());
}

void wait_list::settle(const waiters& polled, result_splitter splitter, time_point now)
{
    queue_of(polled).is_polling = false;
    distribute(polled, std::move(splitter), now);
}

wait_list::waiters wait_list::take_next(const waiters& polled, const shared_result& result)
{
    std::size_t requested = 0;
    for (const std::shared_ptr<waiter>& member : polled) {
        requested += member->size();
    }
    if (polled.size() < min_waiters_to_pipeline || !result_splitter(result).reaches(requested)) {
        return {};
    }
    wait_queue& queue = queue_of(polled);
    return queue.waiting.empty() ? waiters() : take_first(queue);
}

void wait_list::distribute(const waiters& polled, result_splitter splitter, time_point now)
{
    wait_queue& queue = queue_of(polled);
    const std::optional<double> pause = splitter.take_pause();
    waiters unserved;
    runtime::caller_group callers;
    for (const std::shared_ptr<waiter>& member : polled) {
        std::exception_ptr failure;
        bool is_served = true;
        try {
            is_served = member->decode(splitter.next(member->size()));
            member->committed();
        } catch (...) {
            failure = after_commit_failure(std::current_exception(), database_);
        }
        announce(*member);
        if (is_served) {
            member->complete(std::move(failure), callers);
        } else {
            unserved.push_back(member);
        }
    }
    update_backoff(queue, unserved.size() != polled.size(), now);
    if (unserved.empty()) {
        queue.is_dirty = true; // the server may have more
        return;
    }
    const waiter& first = *unserved.front();
    const bool is_unfinished = pause && *pause <= double{sql::constants::unfinished_pause};
    if (!is_unfinished && (pause || first.poll_interval())) {
        const duration longest = first.poll_interval().value_or(fallback_poll_interval);
        // The server has measured the pause during the poll, so a slow answer must not add to it.
        queue.next_poll =
            first.polled_at.steady + std::chrono::duration_cast<time_point::duration>(
                                         pause ? std::min(duration(*pause), longest) : longest);
    }
    // If decoding has added a source, its notification may have been missed.
    const std::vector<std::string> old_sources = std::exchange(queue.sources, first.sources());
    const bool has_new_sources = queue.sources.size() > old_sources.size();
    put_back(queue, unserved);
    for (const std::shared_ptr<waiter>& member : queue.waiting) {
        member->is_search_unfinished = is_unfinished;
    }
    queue.is_dirty = queue.is_dirty || has_new_sources || is_unfinished || first.has_follow_up();
    complete_expired(queue, now, duration(pause.value_or(0)));
}

void wait_list::update_backoff(wait_queue& queue, bool has_found_any, time_point now) const
{
    if (has_found_any) {
        queue.backoff = {};
    } else if (queue.polls_for_notice) {
        queue.backoff = std::min(
            std::max<time_point::duration>(2 * queue.backoff, first_notice_backoff), max_backoff_);
    } else {
        return;
    }
    queue.backoff_ends = now + queue.backoff;
}

/// Called when the server has no more for a queue. Completes the waiters that cannot wait longer.
void wait_list::complete_expired(wait_queue& queue, time_point now, duration pause) const
{
    for (const std::shared_ptr<waiter>& member : queue.waiting) {
        if (is_closed_) {
            member->complete(closed_failure(database_));
        } else if (member->is_abandoned()) {
            member->complete(runtime::cancelled_failure());
        } else if (member->deadline <= now && member->arrival_number <= queue.polled_through &&
                   !member->has_follow_up()) {
            member->on_refused(pause);
            member->complete();
        }
    }
    std::erase_if(queue.waiting, [](const auto& member) { return member->is_complete(); });
}

void wait_list::fail(const waiters& polled, const std::exception_ptr& failure, bool was_sent,
                     time_point now)
{
    wait_queue& queue = queue_of(polled);
    queue.is_polling = false;
    const bool is_out_of_memory = holds<std::bad_alloc>(failure); // then nothing was sent
    const bool is_answer_lost = was_sent && !is_out_of_memory;
    for (const std::shared_ptr<waiter>& member : polled) {
        member->has_lost_answer = member->has_lost_answer || is_answer_lost;
    }
    if (is_answer_lost && !is_closed_) {
        queue.sources = polled.front()->sources();
        for (const std::shared_ptr<waiter>& member : polled) {
            if (member->deadline <= now && holds<silent_server>(failure)) {
                member->complete(to_public_error(failure, database_, true));
            }
        }
        put_back(queue, polled);
        queue.is_dirty = true;
        return;
    }
    for (const std::shared_ptr<waiter>& member : polled) {
        const bool may_have_happened = member->has_lost_answer && is_out_of_memory;
        member->complete(may_have_happened ? after_commit_failure(failure, database_)
                                           : to_public_error(failure, database_, false));
    }
}

void wait_list::drop_poll(const waiter& last)
{
    wait_queue& queue = queues_[last.wait_key()];
    queue.is_polling = false;
    queue.is_dirty = true; // for the waiters behind them
}

void wait_list::on_notice(const std::string& source)
{
    prepared_.forget(source);
    for (auto& [key, queue] : queues_) {
        queue.has_notice = queue.has_notice || std::ranges::count(queue.sources, source) != 0;
    }
}

void wait_list::notify_waiters(const std::string& source)
{
    prepared_.forget(source);
    for (auto& [key, queue] : queues_) {
        queue.is_dirty = queue.is_dirty || std::ranges::count(queue.sources, source) != 0;
    }
}

void wait_list::notify_all_waiters()
{
    prepared_.forget_all();
    for (auto& [key, queue] : queues_) {
        queue.is_dirty = !queue.sources.empty();
    }
}

bool wait_list::has_waiters() const noexcept
{
    return std::ranges::any_of(queues_,
                               [](const auto& entry) { return !entry.second.waiting.empty(); });
}

void wait_list::announce(const op& committed)
{
    try {
        if (sink_.has_observer()) {
            committed.report(sink_);
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the observer misses it
    }
}

time_point wait_list::next_alarm() const
{
    if (queues_.empty()) {
        return time_point::max();
    }
    time_point next = next_fallback_poll_;
    for (const auto& [key, queue] : queues_) {
        next = std::min(next, queue.next_poll);
        if (queue.has_notice && !queue.is_polling && !queue.is_dirty) {
            next = std::min(next, queue.backoff_ends);
        }
    }
    return deadlines_.empty() ? next : std::min(next, deadlines_.begin()->first);
}

void wait_list::on_alarm(time_point now)
{
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        const std::shared_ptr<waiter> expired = deadlines_.begin()->second.lock();
        deadlines_.erase(deadlines_.begin());
        const auto entry = expired ? queues_.find(expired->wait_key()) : queues_.end();
        if (entry == queues_.end()) {
            continue;
        }
        // Otherwise `complete_expired` completes it, after the poll that is due or under way.
        const wait_queue& queue = entry->second;
        if (!queue.is_polling && !expired->has_follow_up() &&
            (queue.sources.empty() || expired->arrival_number <= queue.polled_through)) {
            remove(expired, nullptr);
        }
    }
    for (auto& [key, queue] : queues_) {
        if (queue.next_poll <= now) {
            queue.next_poll = time_point::max();
            queue.is_dirty = true;
        }
        if (queue.has_notice && !queue.is_polling && queue.backoff_ends <= now) {
            queue.is_dirty = true;
        }
    }
    if (next_fallback_poll_ <= now) {
        next_fallback_poll_ = now + fallback_poll_interval;
        notify_all_waiters();
    }
}

} // namespace skein::postgres
