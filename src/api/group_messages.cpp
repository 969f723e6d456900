// What operators do with the stored messages of one group: read, skip and remove them.

#include "api/arguments/common.hpp"
#include "api/arguments/messages.hpp"
#include "api/bulk.hpp"
#include "backend/transport.hpp"
#include "backend/worker_registry.hpp"
#include "core/page_size.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>
#include <skein/transport.hpp>

#include <charconv>
#include <limits>
#include <string>
#include <utility>

namespace skein::inline v1_0 {

namespace {

constexpr std::int64_t before_first_seq = std::numeric_limits<std::int64_t>::min();

std::int64_t seq_of_cursor(const std::optional<std::string_view>& cursor)
{
    std::int64_t seq = before_first_seq;
    if (cursor) {
        const char* const end = std::to_address(cursor->end());
        const auto parsed = std::from_chars(std::to_address(cursor->begin()), end, seq);
        if (parsed.ec != std::errc() || parsed.ptr != end) {
            throw error(errc::invalid_argument, "after: must be the cursor of a page");
        }
    }
    return seq;
}

asio::awaitable<list_page<message_info>>
read_messages(std::shared_ptr<const backend::transport> transport, std::string group,
              std::int64_t after_seq, std::int64_t limit)
{
    const auto request = transport->messages(std::move(group), after_seq, limit);
    auto messages = co_await runtime::await_request(transport->engine(), request);
    list_page<message_info> page;
    for (core::claimed_message& stored : messages) {
        page.push_back(backend::to_message_info(std::move(stored)));
    }
    if (std::cmp_equal(page.size(), limit) || core::fills_a_page(page)) {
        page.next = std::to_string(page.back().seq);
    }
    // Only the first message of a group can have been tried.
    const auto registry = transport->make_registry();
    if (registry && after_seq == before_first_seq && !page.empty()) {
        auto last_error = co_await registry->find_error(transport->prefix(), page.front().seq);
        page.front().last_error = std::move(last_error);
    }
    co_return page;
}

asio::awaitable<std::optional<message_info>>
read_first_message(std::shared_ptr<const backend::transport> transport, std::string group)
{
    auto page = co_await read_messages(transport, group, before_first_seq, 1);
    co_return page.empty() ? std::nullopt : std::optional(std::move(page.front()));
}

/// The message fails like a claimed one. The engine decides whether `marker` stands for its lock.
asio::awaitable<bool> skip_message(std::shared_ptr<const backend::transport> transport,
                                   std::string group, std::int64_t seq,
                                   backend::message_action failure, std::string_view marker)
{
    const auto request = transport->messages(std::move(group), before_first_seq, 1);
    auto messages = co_await runtime::await_request(transport->engine(), request);
    if (messages.empty() || messages.front().fence.seq != seq) {
        co_return false;
    }
    if (const auto registry = transport->make_registry()) {
        const auto last_error = co_await registry->find_error(transport->prefix(), seq);
        failure.error = last_error.value_or(failure.error);
    }
    core::claimed_message& first = messages.front();
    first.fence.locked_by = marker;
    backend::message_updates updates;
    updates.push_back({std::make_shared<backend::message_lease>(transport, std::move(first), 0),
                       std::move(failure)});
    const auto finish = transport->finish(std::move(updates));
    const std::vector<bool> were_skipped =
        co_await runtime::await_request(transport->engine(), finish);
    co_return were_skipped.front();
}

} // namespace

asio::awaitable<std::optional<message_info>> transport::peek(std::string_view group) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return read_first_message(state_, arguments::owned_text(*state_->engine(), "group", group));
    });
}

asio::awaitable<list_page<message_info>> transport::messages(std::string_view group,
                                                             const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        const std::int64_t after_seq = seq_of_cursor(options.after);
        return read_messages(state_, arguments::owned_text(*state_->engine(), "group", group),
                             after_seq, limit);
    });
}

asio::awaitable<std::size_t> transport::purge(std::string_view group, message_range range,
                                              const progress_callback& on_progress) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(
            state_->engine(),
            state_->purge(arguments::owned_text(*state_->engine(), "group", group), range),
            on_progress);
    });
}

asio::awaitable<bool> transport::skip(std::string_view group, std::int64_t seq,
                                      const message_destination& destination,
                                      const skip_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return skip_message(
            state_, arguments::owned_text(*state_->engine(), "group", group), seq,
            arguments::message_actions::fail(*state_, group, "skipped", destination),
            options.includes_in_flight ? core::any_marker : core::idle_marker);
    });
}

} // namespace skein::inline v1_0
