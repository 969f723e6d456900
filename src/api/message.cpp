#include "api/arguments/messages.hpp"
#include "api/leases.hpp"
#include "api/settle_message.hpp"
#include "backend/transport.hpp"
#include "core/envelope.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/message.hpp>

#include <string>
#include <vector>

namespace skein::inline v1_0 {

namespace {

namespace message_actions = arguments::message_actions;

using api::message_lease_handle;

backend::message_action fail_action(const backend::message_lease& lease, std::string_view error,
                                    const message_destination& destination)
{
    return message_actions::fail(*lease.transport, lease.fence.group_id, error, destination);
}

const backend::message_lease& touched(const message_lease_handle& lease) noexcept
{
    lease->note_touch();
    return *lease;
}

} // namespace

message::message() noexcept = default;

message::message(message_lease_handle lease) noexcept : lease_(std::move(lease))
{
    lease_->hold.begin(lease_->engine());
}

message::message(message&& other) noexcept : lease_(std::move(other.lease_))
{
    api::take_over(lease_);
}

message& message::operator=(message&& other) noexcept
{
    if (this != &other) {
        drop();
        lease_ = std::move(other.lease_);
        api::take_over(lease_);
    }
    return *this;
}

message::~message()
{
    drop();
}

void message::drop() noexcept
{
    if (lease_ != nullptr) {
        api::drop(lease_);
    }
}

std::string_view message::payload_text() const noexcept
{
    return touched(lease_).payload;
}

std::string message::kind() const
{
    return core::kind_of(touched(lease_).payload);
}

const skein::headers& message::headers() const noexcept
{
    return touched(lease_).headers;
}

std::int64_t message::attempt() const noexcept
{
    return touched(lease_).attempt;
}

std::optional<clock::wall_time> message::published_at() const noexcept
{
    return touched(lease_).published_at;
}

std::string_view message::group() const noexcept
{
    return touched(lease_).fence.group_id;
}

std::optional<std::string_view> message::routing_key() const noexcept
{
    return touched(lease_).routing_key;
}

std::int64_t message::seq() const noexcept
{
    return touched(lease_).fence.seq;
}

clock::wall_time message::leased_until() const noexcept
{
    return runtime::from_epoch(touched(lease_).leased_until);
}

decision<bool> message::ack()
{
    return api::settle(lease_, [&] { return message_actions::ack(); });
}

decision<bool> message::nack(duration delay, std::string_view error)
{
    return api::settle(lease_, [&] { return message_actions::nack(delay, error); });
}

decision<bool> message::snooze(duration delay)
{
    return api::settle(lease_, [&] { return message_actions::snooze(delay); });
}

decision<bool> message::fail(std::string_view error, const message_destination& destination)
{
    return api::settle(lease_, [&] { return fail_action(*lease_, error, destination); });
}

asio::awaitable<bool> message::extend(duration visibility)
{
    return runtime::await_verb(lease_->transport->engine(), runtime::only_one(), [&] {
        return api::finish_request(lease_, message_actions::extend(visibility));
    });
}

void message::ack(transaction& tx)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::finish_in(open, lease_, message_actions::ack());
    });
}

void message::nack(transaction& tx, duration delay, std::string_view error)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::finish_in(open, lease_, message_actions::nack(delay, error));
    });
}

void message::snooze(transaction& tx, duration delay)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::finish_in(open, lease_, message_actions::snooze(delay));
    });
}

void message::fail(transaction& tx, std::string_view error, const message_destination& destination)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::finish_in(open, lease_, fail_action(*lease_, error, destination));
    });
}

void message::extend(transaction& tx, duration visibility)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::finish_in(open, lease_, message_actions::extend(visibility));
    });
}

message_fence message::detach()
{
    message_fence fence(seq(), lease_->fence.group_id, lease_->fence.locked_by);
    lease_->advance_to(backend::lease_stage::left);
    drop();
    lease_.reset();
    return fence;
}

} // namespace skein::inline v1_0
