#include "api/arguments/common.hpp"
#include "api/arguments/streams.hpp"
#include "api/log_follower.hpp"
#include "backend/stream.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"

#include <skein/channel.hpp>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace skein::api {

/// The state behind a `listener`.
class listener_state {
public:
    listener_state(std::shared_ptr<const backend::channel> channel,
                   const backend::log_cursor& start)
        : follower_(std::move(channel), start)
    {
    }

    [[nodiscard]] const auto& log() const noexcept { return follower_.log(); }

    /// Returns the next notification, or `nullopt` on timeout.
    static asio::awaitable<std::optional<notification>> next(std::shared_ptr<listener_state> self,
                                                             runtime::timeout timeout);

    /// Creates a listener that starts after the channel's latest notification.
    static asio::awaitable<listener> listen(std::shared_ptr<const backend::channel> channel);

private:
    log_follower<notification> follower_;
};

namespace {

// The number of notifications that a listener reads at once and buffers.
constexpr std::size_t listener_page_size = 100;

} // namespace

asio::awaitable<std::optional<notification>>
listener_state::next(std::shared_ptr<listener_state> self, runtime::timeout timeout)
{
    log_follower<notification>& follower = self->follower_;
    const log_follower<notification>::call_guard guard(follower);
    if (follower.is_empty()) {
        co_await follower.fetch(listener_page_size, timeout);
    } else {
        co_await follower.suspend_once();
    }
    std::optional<notification> first;
    std::vector<notification> entries = follower.take(1);
    if (!entries.empty()) {
        first = std::move(entries.front());
    }
    co_return first;
}

asio::awaitable<listener> listener_state::listen(std::shared_ptr<const backend::channel> channel)
{
    const backend::log_cursor end = co_await channel->end();
    co_return listener(std::make_shared<listener_state>(channel, end));
}

} // namespace skein::api

namespace skein::inline v1_0 {

namespace {

asio::awaitable<notification> expect_notification(asio::awaitable<std::optional<notification>> wait)
{
    std::optional<notification> entry = co_await std::move(wait);
    co_return *std::move(entry);
}

/// Throws `errc::invalid_payload`, `errc::payload_too_large` and `errc::invalid_argument`.
runtime::request<std::int64_t> notify_request(const backend::channel& channel,
                                              std::string_view payload,
                                              const notification_options& options)
{
    backend::new_event checked = arguments::checked_notification(channel.name(), payload, options,
                                                                 channel.engine()->length_limit());
    return channel.notify(std::move(checked.payload), std::move(checked.headers));
}

} // namespace

listener::listener(std::shared_ptr<api::listener_state> state) noexcept : state_(std::move(state))
{
}

listener::listener(listener&& other) noexcept = default;
listener& listener::operator=(listener&& other) noexcept = default;
listener::~listener() = default;

std::string_view listener::channel() const noexcept
{
    return state_->log().name();
}

asio::awaitable<notification> listener::next()
{
    return runtime::await_verb(state_->log().engine(), [&] {
        return expect_notification(api::listener_state::next(state_, {}));
    });
}

asio::awaitable<std::optional<notification>> listener::next_within(duration limit)
{
    return runtime::await_verb(state_->log().engine(), [&] {
        return api::listener_state::next(state_, arguments::checked_timeout(limit));
    });
}

asio::awaitable<std::optional<notification>> listener::try_next()
{
    return next_within(duration::zero());
}

channel::channel(std::shared_ptr<const backend::channel> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

std::string_view channel::name() const noexcept
{
    return state_->name();
}

asio::awaitable<std::int64_t> channel::notify(const new_payload& payload,
                                              const notification_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        std::string encoded;
        return notify_request(*state_, payload.text(encoded), options);
    });
}

std::int64_t channel::notify(transaction& tx, const new_payload& payload,
                             const notification_options& options) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        std::string encoded;
        return runtime::run_in(open, *state_->engine(),
                               notify_request(*state_, payload.text(encoded), options));
    });
}

asio::awaitable<listener> channel::listen() const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return api::listener_state::listen(state_); });
}

bool channel::operator==(const channel& other) const noexcept
{
    return state_->engine() == other.state_->engine() && state_->name() == other.state_->name();
}

} // namespace skein::inline v1_0
