#include "backend/stream.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/streams.hpp"
#include "api/consumer.hpp"
#include "api/inspection/listing.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"

#include <skein/error.hpp>
#include <skein/stream.hpp>

#include <utility>

namespace skein::inline v1_0 {

namespace {

/// Throws `errc::invalid_payload`, `errc::payload_too_large` and `errc::invalid_argument`.
runtime::request<std::vector<std::int64_t>> publish_request(const backend::topic& topic,
                                                            const new_payload& payload,
                                                            const event_options& options)
{
    std::string encoded;
    return topic.publish(arguments::checked_events(topic.name(), payload.text(encoded), options,
                                                   topic.engine()->length_limit()));
}

runtime::request<std::vector<std::int64_t>> publish_request(const backend::topic& topic,
                                                            range_of<new_event> events)
{
    return topic.publish(
        arguments::checked_events(topic.name(), events, topic.engine()->length_limit()));
}

runtime::request<list_page<stream_event, std::int64_t>> read_request(const backend::topic& topic,
                                                                     std::int64_t offset,
                                                                     const event_filter& filter,
                                                                     std::size_t max_count)
{
    const auto limit = static_cast<std::int64_t>(arguments::checked_max_count(max_count));
    if (!filter.key && !filter.created_since) {
        return topic.read_since(offset, limit);
    }
    return topic.read_since(offset, arguments::checked_filter(*topic.engine(), filter), limit);
}

} // namespace

stream::stream(std::shared_ptr<const backend::topic> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

std::string_view stream::topic() const noexcept
{
    return state_->name();
}

asio::awaitable<std::int64_t> stream::publish(const new_payload& payload,
                                              const event_options& options) const
{
    return runtime::await_verb(state_->engine(), runtime::only_one(),
                               [&] { return publish_request(*state_, payload, options); });
}

std::int64_t stream::publish(transaction& tx, const new_payload& payload,
                             const event_options& options) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), publish_request(*state_, payload, options))
            .front();
    });
}

asio::awaitable<std::vector<std::int64_t>> stream::publish_many(range_of<new_event> events) const
{
    return runtime::await_verb(state_->engine(), [&] { return publish_request(*state_, events); });
}

std::vector<std::int64_t> stream::publish_many(transaction& tx, range_of<new_event> events) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), publish_request(*state_, events));
    });
}

asio::awaitable<list_page<stream_event, std::int64_t>>
stream::read_since(std::int64_t offset, std::size_t max_count, const event_filter& filter) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return read_request(*state_, offset, filter, max_count); });
}

list_page<stream_event, std::int64_t> stream::read_since(transaction& tx, std::int64_t offset,
                                                         std::size_t max_count,
                                                         const event_filter& filter) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(),
                               read_request(*state_, offset, filter, max_count));
    });
}

asio::awaitable<std::int64_t> stream::first_offset() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->first_offset(); });
}

asio::awaitable<std::int64_t> stream::last_offset() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->last_offset(); });
}

asio::awaitable<skein::consumer> stream::consumer(std::string_view name,
                                                  consumer_options options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::consumer_state::make(state_, arguments::owned_name("name", name), options);
    });
}

asio::awaitable<std::map<std::string, std::int64_t>> stream::consumers() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->consumers(); });
}

asio::awaitable<bool> stream::forget_consumer(std::string_view name) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->forget_consumer(arguments::owned_name("name", name));
    });
}

asio::awaitable<stream_backlog> stream::backlog(std::string_view consumer) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->backlog(arguments::owned_name("consumer", consumer));
    });
}

asio::awaitable<std::size_t> stream::prune(event_retention limits) const
{
    return runtime::await_verb(state_->engine(), [&] { return api::prune_topic(state_, limits); });
}

bool stream::operator==(const stream& other) const noexcept
{
    return state_->engine() == other.state_->engine() && state_->name() == other.state_->name();
}

} // namespace skein::inline v1_0
