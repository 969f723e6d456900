// What is computed from whole lists: the counts before a bulk operation, and groups of errors.

#include "api/inspection/listing.hpp"

#include "api/arguments/jobs.hpp"
#include "api/arguments/streams.hpp"
#include "api/bulk.hpp"
#include "backend/census.hpp"
#include "core/error_pattern.hpp"
#include "core/saturating.hpp"
#include "core/true_time.hpp"
#include "runtime/await.hpp"

#include <skein/dead_letters.hpp>
#include <skein/queue.hpp>
#include <skein/stream.hpp>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace skein::api {

asio::awaitable<void> visit_jobs(std::shared_ptr<const backend::queue> queue,
                                 std::variant<core::job_filter, core::dead_letter_filter> filter,
                                 std::function<void(job_info&)> visit)
{
    constexpr std::int64_t page_size = 5000;
    const auto* const live = std::get_if<core::job_filter>(&filter);
    const auto* const dead = std::get_if<core::dead_letter_filter>(&filter);
    std::optional<backend::job_cursor> after;
    do {
        const auto request = live != nullptr ? queue->list(*live, after, page_size)
                                             : queue->list_dead_letters(*dead, after, page_size);
        list_page<job_info> page = co_await runtime::await_request(queue->engine(), request);
        std::ranges::for_each(page, visit);
        after = backend::job_cursor::from(page.next);
    } while (after);
}

namespace {

/// Both overloads take the count from the queue's totals, if the filter selects only by state.
std::optional<std::size_t> count_by_state(const core::job_filter& filter,
                                          const queue_counts& counts)
{
    if (filter != core::job_filter{.state = filter.state}) {
        return std::nullopt;
    }
    const auto if_selected = [&](live_state state, std::size_t count) {
        return filter.state.value_or(state) == state ? count : 0;
    };
    return if_selected(live_state::pending, counts.pending) +
           if_selected(live_state::scheduled, counts.scheduled) +
           if_selected(live_state::held, counts.held) +
           if_selected(live_state::suspended, counts.suspended) +
           if_selected(live_state::processing, counts.processing);
}
std::optional<std::size_t> count_by_state(const core::dead_letter_filter& filter,
                                          const queue_counts& counts)
{
    return filter.selects_all() ? std::optional(counts.dead) : std::nullopt;
}

template <class Filter>
asio::awaitable<std::size_t> count_jobs(std::shared_ptr<const backend::queue> queue, Filter filter)
{
    const auto request = queue->counts();
    const queue_counts counts = co_await runtime::await_request(queue->engine(), request);
    if (const std::optional<std::size_t> known = count_by_state(filter, counts)) {
        co_return *known;
    }
    std::size_t count = 0;
    auto visits = visit_jobs(queue, filter, [&](const job_info& /*job*/) { ++count; });
    co_await std::move(visits);
    co_return count;
}

void add_older_letter(std::map<std::string, error_group>& by_id, const job_info& letter)
{
    const std::string error = letter.last_error.value_or("");
    error_group& group = by_id[core::error_group_of(error)];
    group.first_died_at = letter.died_at.value_or(clock::wall_time());
    if (++group.count == 1) {
        group.last_died_at = group.first_died_at;
        group.sample_id = letter.id;
        group.sample_error = error;
    }
}

asio::awaitable<std::vector<error_group>> group_errors(std::shared_ptr<const backend::queue> queue,
                                                       core::dead_letter_filter filter)
{
    std::map<std::string, error_group> by_id;
    filter.newest_first = true;
    std::optional<backend::job_cursor> after;
    std::int64_t left = backend::max_examined_rows + 1; // the last only shows that there are more
    do {
        const auto request = queue->list_dead_letters(filter, after, left);
        const auto page = co_await runtime::await_request(queue->engine(), request);
        for (const job_info& letter : page) {
            if (--left != 0) {
                add_older_letter(by_id, letter);
            }
        }
        after = backend::job_cursor::from(page.next);
    } while (after && left != 0);
    std::vector<error_group> groups;
    for (auto& [id, group] : by_id) {
        group.id = id;
        group.is_partial = left == 0;
        group.pattern = core::error_pattern(group.sample_error);
        groups.push_back(std::move(group));
    }
    std::ranges::sort(groups, [](const error_group& a, const error_group& b) {
        return std::tie(b.count, a.pattern) < std::tie(a.count, b.pattern);
    });
    co_return groups;
}

/// The events at the front of a topic that pruning would remove.
struct prunable_events {
    std::size_t count = 0;
    std::optional<std::int64_t> last_offset; ///< known only under a cap
};

/// Each limit removes events from the front, so the one that reaches furthest decides.
asio::awaitable<prunable_events> find_prunable(std::shared_ptr<const backend::topic> topic,
                                               backend::event_limits limits,
                                               std::optional<std::size_t> cap)
{
    constexpr std::int64_t page_size = 1000;
    const auto offsets_request = topic->consumers();
    const auto offsets = co_await runtime::await_request(topic->engine(), offsets_request);
    const auto slowest =
        std::ranges::min_element(offsets, {}, [](const auto& entry) { return entry.second; });
    const std::int64_t passed = limits.passed_by_all && !offsets.empty() ? slowest->second : 0;
    const std::int64_t now = runtime::to_seconds(topic->engine()->wall_now());
    std::int64_t total = 0;
    std::int64_t leading = 0; // those before the first event that is both young and unread
    bool is_at_front = true;
    std::vector<std::int64_t> first_offsets;
    std::optional<std::int64_t> after = 0;
    while (after && (limits.keep || is_at_front)) {
        const auto request = topic->read_since(*after, page_size);
        const auto page = co_await runtime::await_request(topic->engine(), request);
        for (const stream_event& event : page) {
            const std::int64_t created_at = runtime::to_seconds(event.created_at);
            const std::int64_t age = core::saturating_subtract(now, created_at);
            // An event with a timestamp of a wrong clock counts as old as the next correct one.
            const bool has_true_time =
                !core::is_untrue_time(created_at, now) && age >= -core::max_clock_skew;
            const bool is_old = has_true_time && age > limits.older_than.value_or(age);
            ++total;
            if (is_at_front && (is_old || event.offset <= passed)) {
                leading = total;
            } else if (has_true_time || !limits.older_than) {
                is_at_front = false;
            }
            if (first_offsets.size() < cap.value_or(0)) {
                first_offsets.push_back(event.offset);
            }
        }
        after = page.next;
    }
    prunable_events events;
    events.count = static_cast<std::size_t>(std::max(leading, total - limits.keep.value_or(total)));
    events.count = std::min(events.count, cap.value_or(events.count));
    if (cap && events.count != 0) {
        events.last_offset = first_offsets[events.count - 1];
    }
    co_return events;
}

asio::awaitable<std::size_t> count_events(asio::awaitable<prunable_events> search)
{
    const prunable_events events = co_await std::move(search);
    co_return events.count;
}

asio::awaitable<std::size_t> remove_events(std::shared_ptr<const backend::topic> topic,
                                           asio::awaitable<prunable_events> search)
{
    const prunable_events events = co_await std::move(search);
    backend::event_limits limits;
    limits.through = events.last_offset;
    auto removal = run_bulk(topic->engine(), topic->prune(limits));
    co_return co_await std::move(removal);
}

} // namespace

asio::awaitable<std::size_t> prune_topic(const std::shared_ptr<const backend::topic>& topic,
                                         const event_retention& limits)
{
    const backend::event_limits checked = arguments::checked_event_limits(limits);
    if (!limits.at_most) {
        return run_bulk(topic->engine(), topic->prune(checked));
    }
    return remove_events(topic, find_prunable(topic, checked, limits.at_most));
}

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<std::size_t> queue::count(const job_filter& filter) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::count_jobs(state_, arguments::checked_filter(*state_, filter));
    });
}

asio::awaitable<std::size_t> dead_letters::count(const dead_letter_filter& filter) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::count_jobs(state_, arguments::checked_filter(*state_, filter));
    });
}

asio::awaitable<std::vector<error_group>>
dead_letters::errors(const dead_letter_filter& filter) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::group_errors(state_, arguments::checked_filter(*state_, filter));
    });
}

asio::awaitable<std::size_t> stream::count_prunable(event_retention limits) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::count_events(
            api::find_prunable(state_, arguments::checked_event_limits(limits), limits.at_most));
    });
}

} // namespace skein::inline v1_0
