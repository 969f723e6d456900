#include "api/arguments/messages.hpp"
#include "api/settle_message.hpp"
#include "backend/transport.hpp"

#include <skein/error.hpp>
#include <skein/message_batch.hpp>

#include <string>

namespace skein::inline v1_0 {

namespace {

/// Lists the messages between the first one and `end`.
void finish_before(backend::message_action& action, const backend::message_lease& lease,
                   std::size_t end)
{
    for (const message_info& entry : std::span(lease.batch).first(end).subspan(1)) {
        action.followers.push_back(entry.seq);
    }
}

backend::message_action ack_of_batch(const backend::message_lease& lease)
{
    backend::message_action action = arguments::message_actions::ack();
    finish_before(action, lease, lease.batch.size());
    return action;
}

backend::message_action nack_in_batch(const backend::message_lease& lease, std::size_t index,
                                      duration delay, std::string_view error)
{
    if (index >= lease.batch.size()) {
        throw skein::error(errc::invalid_argument, "index: " + std::to_string(index) +
                                                       " is not accepted; expected 0 to " +
                                                       std::to_string(lease.batch.size() - 1));
    }
    backend::message_action action = arguments::message_actions::nack(delay, error);
    if (index != 0) {
        finish_before(action, lease, index);
        action.failed_follower = lease.batch[index].seq;
    }
    return action;
}

} // namespace

std::span<const message_info> message_batch::messages() const noexcept
{
    backend::message_lease& lease = *backend::message_lease::of(first_);
    lease.note_touch();
    return lease.batch;
}

decision<bool> message_batch::ack()
{
    const auto& lease = backend::message_lease::of(first_);
    return api::settle(lease, [&] { return ack_of_batch(*lease); });
}

decision<bool> message_batch::nack_at(std::size_t index, duration delay, std::string_view error)
{
    const auto& lease = backend::message_lease::of(first_);
    return api::settle(lease, [&] { return nack_in_batch(*lease, index, delay, error); });
}

void message_batch::ack(transaction& tx)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        const auto& lease = backend::message_lease::of(first_);
        api::finish_in(open, lease, ack_of_batch(*lease));
    });
}

void message_batch::nack_at(transaction& tx, std::size_t index, duration delay,
                            std::string_view error)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        const auto& lease = backend::message_lease::of(first_);
        api::finish_in(open, lease, nack_in_batch(*lease, index, delay, error));
    });
}

} // namespace skein::inline v1_0
