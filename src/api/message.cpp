#include "api/arguments/messages.hpp"
#include "api/leases.hpp"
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

using message_lease_handle = std::shared_ptr<backend::message_lease>;

runtime::request<std::vector<bool>> finish_request(const message_lease_handle& lease,
                                                   backend::message_action&& action)
{
    backend::message_updates updates;
    lease->note_touch();
    action.is_holders_decision = true;
    updates.emplace_back(lease, std::move(action));
    return lease->transport->finish(std::move(updates));
}

void finish_in(runtime::open_transaction& tx, const message_lease_handle& lease,
               backend::message_action&& action)
{
    const bool is_held =
        runtime::run_in(tx, *lease->transport->engine(), finish_request(lease, std::move(action)))
            .front();
    api::require_lease(tx, *lease, is_held);
}

backend::message_action fail_action(const backend::message_lease& lease, std::string_view error,
                                    const message_destination& destination)
{
    return message_actions::fail(*lease.transport, lease.fence.group_id, error, destination);
}

/// Implements `ack`, `nack`, `snooze` and `fail`.
template <class Convert, class MakeAction>
auto settle(const message_lease_handle& lease, Convert convert, MakeAction make_action)
{
    lease->note_touch();
    return runtime::decision_verb(lease->transport->engine(), [&] {
        backend::message_updates updates;
        updates.emplace_back(lease, make_action());
        return runtime::decide(
            std::make_shared<api::message_decision>(lease->transport, std::move(updates)), convert);
    });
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

std::optional<std::int64_t> message::attempt() const noexcept
{
    return touched(lease_).attempt;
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
    return settle(lease_, runtime::only_one(), [&] { return message_actions::ack(); });
}

decision<bool> message::nack(duration delay, std::string_view error)
{
    return settle(lease_, runtime::only_one(), [&] { return api::nack_of(*lease_, delay, error); });
}

decision<bool> message::snooze(duration delay)
{
    return settle(lease_, runtime::only_one(), [&] { return message_actions::snooze(delay); });
}

decision<bool> message::fail(std::string_view error, const message_destination& destination)
{
    return settle(lease_, runtime::only_one(),
                  [&] { return fail_action(*lease_, error, destination); });
}

asio::awaitable<bool> message::extend(duration visibility)
{
    return runtime::await_verb(lease_->transport->engine(), runtime::only_one(), [&] {
        return finish_request(lease_, message_actions::extend(visibility));
    });
}

void message::ack(transaction& tx)
{
    finish_in(tx.open_, lease_, message_actions::ack());
}

void message::nack(transaction& tx, duration delay, std::string_view error)
{
    finish_in(tx.open_, lease_, api::nack_of(*lease_, delay, error));
}

void message::snooze(transaction& tx, duration delay)
{
    finish_in(tx.open_, lease_, message_actions::snooze(delay));
}

void message::fail(transaction& tx, std::string_view error, const message_destination& destination)
{
    finish_in(tx.open_, lease_, fail_action(*lease_, error, destination));
}

void message::extend(transaction& tx, duration visibility)
{
    finish_in(tx.open_, lease_, message_actions::extend(visibility));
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
