#include "sqlite/operations/transport/finish.hpp"

#include "runtime/time.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/events.hpp"
#include "sqlite/store/transport/failed_messages.hpp"
#include "sqlite/store/transport/messages.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>

namespace skein::sqlite::operations {

namespace {

using backend::message_action;
using action_kind = message_action::kind;

const file_transport& transport_of(const backend::message_lease& lease)
{
    return static_cast<const file_transport&>(*lease.transport);
}

held_message claim_of(const backend::message_lease& lease)
{
    return {transport_of(lease), lease.fence, lease.held_since};
}

bool move(engine::batch& batch, const held_message& claim, const message_action& action)
{
    const file_transport& transport = claim.transport;
    const backend::failure_destination& destination = *action.destination;
    if (destination.dead_letter_queue != nullptr) {
        const auto& queue = static_cast<const file_queue&>(*destination.dead_letter_queue);
        announce_notices(batch, queue.name()); // also opens the main schema, for the dead letter
        const store::failure_queue target{.name = queue.name(), .origin = transport.name()};
        return store::dead_letter_message(transport.tables(batch), claim.fence, target,
                                          action.error, runtime::to_seconds(batch.now()))
            .has_value();
    }
    const std::optional<core::moved_message> moved = store::move_message(
        transport.tables(batch), claim.fence, {destination.group, destination.routing_key},
        action.error, runtime::to_epoch(batch.now()));
    if (moved) {
        emit_published(batch, transport.source, destination.group, moved->headers);
    }
    return moved.has_value();
}

/// Returns false if the fence is stale; then nothing has changed.
bool run(engine::batch& batch, const held_message& claim, const message_action& action, double now)
{
    session& db = claim.transport.tables(batch);
    if (action.what == action_kind::snooze || action.is_unattempted) {
        store::forget_message_attempt(db, claim.fence);
    }
    switch (action.what) {
    case action_kind::ack:
        return store::ack_batch(db, claim.fence, action.followers);
    case action_kind::nack:
        return action.failed_follower
                   ? store::nack_in_batch(db, claim.fence, action.followers,
                                          *action.failed_follower, {action.seconds, action.error},
                                          now)
                   : store::nack_message(db, claim.fence, {action.seconds, action.error}, now);
    case action_kind::snooze:
        return store::release_message(db, claim.fence, action.seconds, now);
    case action_kind::extend:
        return store::extend_message(db, claim.fence, now + action.seconds);
    case action_kind::fail:
        break;
    }
    if (claim.fence.locked_by != core::idle_marker && claim.fence.locked_by != core::any_marker) {
        return move(batch, claim, action);
    }
    return store::skip_message(db, claim.fence, now, [&](const core::message_fence& seized) {
        move(batch, {claim.transport, seized, claim.since}, action);
    });
}

/// Finishes the message, and notifies the waiters and the observer.
bool finish(engine::batch& batch, const held_message& claim, const message_action& action,
            double now)
{
    const bool is_ours = run(batch, claim, action, now);
    batch.notify_waiters(*claim.transport.source);
    if (batch.is_observed()) {
        emit_finished(batch, claim, action, is_ours);
    }
    return is_ours;
}

using update_span = std::span<const backend::message_update* const>;

/// Returns the leading run of acknowledgements of single messages that belong to one transport.
update_span leading_acks(update_span updates)
{
    const auto run_end = std::ranges::find_if(updates, [&](const backend::message_update* update) {
        return update->action.what != action_kind::ack || !update->action.followers.empty() ||
               transport_of(*update->lease).source != transport_of(*updates.front()->lease).source;
    });
    return {updates.begin(), run_end};
}

/// Like `finish`, for several acknowledgements on one transport.
std::vector<bool> ack_all(engine::batch& batch, update_span updates)
{
    std::vector<const core::message_fence*> fences;
    fences.reserve(updates.size());
    for (const backend::message_update* const update : updates) {
        fences.push_back(&update->lease->fence);
    }
    const file_transport& transport = transport_of(*updates.front()->lease);
    std::vector<bool> are_ours = store::ack_messages(transport.tables(batch), fences);
    batch.notify_waiters(*transport.source);
    for (std::size_t index = 0; batch.is_observed() && index < updates.size(); ++index) {
        emit_finished(batch, claim_of(*updates[index]->lease), updates[index]->action,
                      are_ours[index]);
    }
    return are_ours;
}

} // namespace

void finish_messages_op::run_together(std::span<write_op* const> group, engine::batch& batch)
{
    const double now = runtime::to_epoch(batch.now());
    std::vector<const backend::message_update*> updates;
    updates.reserve(group.size());
    for (const write_op* const op : group) {
        for (const backend::message_update& update :
             static_cast<const finish_messages_op*>(op)->updates_) {
            if (update.action.what == action_kind::ack) {
                batch.engine().throttle().note_ack();
            }
            updates.push_back(&update);
        }
    }
    std::vector<bool> are_ours;
    while (are_ours.size() < updates.size()) {
        const update_span remaining = update_span(updates).subspan(are_ours.size());
        if (const update_span acks = leading_acks(remaining); acks.size() > 1) {
            std::ranges::copy(ack_all(batch, acks), std::back_inserter(are_ours));
        } else {
            const backend::message_update& next = *remaining.front();
            are_ours.push_back(finish(batch, claim_of(*next.lease), next.action, now));
        }
    }
    std::size_t next = 0;
    for (write_op* const op : group) {
        auto& finish_op = static_cast<finish_messages_op&>(*op);
        finish_op.result.clear();
        while (finish_op.result.size() != finish_op.updates_.size()) {
            finish_op.result.push_back(are_ours[next++]);
        }
        finish_op.done_at_ = now;
    }
}

void finish_messages_op::transaction_ends(engine::batch& tx)
{
    for (const backend::message_update& update : updates_) {
        session& db = tx.tables_to_read(transport_of(*update.lease).source->schema);
        const std::optional<core::claimed_message> leased =
            store::find_message(db, update.lease->fence);
        still_leased_.push_back(leased ? std::optional(leased->expires_at) : std::nullopt);
        if (!still_leased_.back() && update.action.what == action_kind::ack) {
            // What the transaction has added takes the place of the message, as in a pipeline.
            tx.space().note_progress();
        }
    }
}

void finish_messages_op::committed() noexcept
{
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const message_action& action = updates_[index].action;
        std::optional<double> leased_until;
        if (!still_leased_.empty()) {
            leased_until = still_leased_[index];
        } else if (action.what == action_kind::extend && result[index]) {
            leased_until = done_at_ + action.seconds;
        }
        apply_commit(updates_[index], leased_until, result[index]);
    }
}

} // namespace skein::sqlite::operations
