#include "backend/events.hpp"
#include "backend/headers.hpp"
#include "backend/transport.hpp"
#include "core/error.hpp"
#include "core/message.hpp"
#include "postgres/operations/lease_command.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/transport.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

using backend::message_action;
using action_kind = message_action::kind;

/// The verb of `_skein_harel_finish` for an action.
std::string_view verb_of(const message_action& action) noexcept
{
    switch (action.what) {
    case action_kind::ack:
        return "ack";
    case action_kind::nack:
    case action_kind::snooze:
        return action.seconds > 0 ? "park" : "release";
    case action_kind::extend:
        return "extend";
    case action_kind::fail:
        break;
    }
    return action.destination->dead_letter_queue == nullptr ? "move" : "shelve";
}

/// Whether the attempt that the claim has counted is taken back.
bool is_unattempted(const backend::message_update& update) noexcept
{
    return update.action.what == action_kind::snooze || update.action.is_unattempted;
}

/// What a message that has failed for good becomes: a dead letter or another message.
core::moved_message to_moved(const backend::message_lease& failed, const message_action& action)
{
    const core::claimed_message claimed{
        .fence = failed.fence,
        .payload = failed.payload,
        .metadata = {backend::header_text(failed.headers), failed.attempt}};
    return action.destination->dead_letter_queue != nullptr
               ? core::as_job(claimed)
               : core::as_message(claimed, core::storable_error_text(action.error));
}

void add_destination(sql::transport::finish_parameters& arguments,
                     const backend::failure_destination& destination,
                     const core::moved_message& moved)
{
    arguments.new_groups.add(destination.group);
    arguments.new_keys.add_optional(optional_view(destination.routing_key));
    arguments.new_payloads.add(moved.payload);
    arguments.new_headers.add(moved.headers);
    if (destination.dead_letter_queue != nullptr) {
        arguments.dead_letter_queues.add(destination.dead_letter_queue->name());
    } else {
        arguments.dead_letter_queues.add_null();
    }
}

/// Lists the messages of a batch that are finished besides the one that the verb concerns.
void add_finished(sql::transport::finish_parameters& arguments,
                  const backend::message_update& update, std::int64_t number)
{
    const auto add = [&](std::int64_t seq) {
        arguments.finished_numbers.add(number);
        arguments.finished_seqs.add(seq);
    };
    if (update.action.failed_follower) {
        add(update.lease->fence.seq);
    }
    std::ranges::for_each(update.action.followers, add);
}

void add_message_update(sql::transport::finish_parameters& arguments,
                        const backend::message_update& update)
{
    const auto& [lease, action] = update;
    arguments.seqs.add(action.failed_follower.value_or(lease->fence.seq));
    arguments.groups.add(lease->fence.group_id);
    arguments.tokens.add(lease->fence.locked_by);
    arguments.actions.add(verb_of(action));
    arguments.lengths.add_if(action.what != action_kind::ack, action.seconds);
    arguments.unattempted.add(is_unattempted(update));
    const bool has_failed = action.what == action_kind::fail;
    arguments.errors.add_if(
        has_failed || !action.error.empty(),
        has_failed ? core::storable_error_text(action.error)
                   : core::storable_error_text(action.error, core::max_attempt_error_bytes));
    if (has_failed) {
        add_destination(arguments, *action.destination, to_moved(*lease, action));
        return;
    }
    // Only a message that has failed for good has a destination.
    for (array<std::string_view>* unused :
         {&arguments.new_groups, &arguments.new_keys, &arguments.new_payloads,
          &arguments.new_headers, &arguments.dead_letter_queues}) {
        unused->add_null();
    }
}

/// A dead letter needs the tables of queues. Those of the transport exist, since there was a claim.
shared_module schema_for(const server_transport& transport, const backend::message_updates& updates)
{
    const auto makes_dead_letter = [](const backend::message_update& update) {
        return update.action.destination && update.action.destination->dead_letter_queue != nullptr;
    };
    return std::ranges::any_of(updates, makes_dead_letter) ? queue_schema()
                                                           : transport.statements->schema;
}

/// Applies the actions of the holders of messages.
class message_finish final
    : public backend::finish_operation<lease_command, backend::message_update> {
public:
    /// `transport`: that of the messages, or any other with the same prefix.
    message_finish(std::shared_ptr<const server_transport> transport,
                   backend::message_updates updates, backend::lock_wait waiting)
        : finish_operation(std::move(updates), schema_for(*transport, updates), waiting),
          result(updates_.size()), transport_(std::move(transport)), lease_ends_(updates_.size())
    {
    }

    const void* kind() const noexcept override;
    bool is_plain_ack() const noexcept override;
    std::size_t size() const noexcept override { return updates_.size(); }
    call encode(std::span<const std::shared_ptr<command>> commands) const override;
    void decode(rows row) override;
    void set_in_transaction(bool is_inside) noexcept override;
    void committed() noexcept override;
    void report(runtime::event_sink& sink) const override;

    std::vector<bool> result; ///< whether each lease still held

private:
    const std::shared_ptr<const server_transport> transport_;
    runtime::small_vector<double> lease_ends_; ///< of the extended leases, in epoch seconds
};

bool message_finish::is_plain_ack() const noexcept
{
    return std::ranges::all_of(updates_, [](const backend::message_update& update) {
        return update.action.what == action_kind::ack;
    });
}

/// Heartbeats are a kind of their own, so that they never wait for a lock that another action
/// needs.
const void* message_finish::kind() const noexcept
{
    const std::shared_ptr<const statement>& finish = transport_->statements->finish;
    if (!updates_.empty() && updates_.front().action.what == action_kind::extend) {
        return &finish;
    }
    return finish.get();
}

call message_finish::encode(std::span<const std::shared_ptr<command>> commands) const
{
    sql::transport::finish_parameters arguments{};
    arguments.clock = transport_->clock_argument();
    std::int64_t number = 0;
    for (const std::shared_ptr<command>& member : commands) {
        for (const auto& update : static_cast<const message_finish&>(*member).updates_) {
            add_message_update(arguments, update);
            add_finished(arguments, update, ++number);
        }
    }
    return sql::transport::finish.with(transport_->statements->finish, arguments);
}

void message_finish::decode(rows row)
{
    for (const auto& finished : sql::transport::finish.read(std::move(row))) {
        result[finished.number] = true;
        lease_ends_[finished.number] = finished.lease_end;
    }
}

void message_finish::set_in_transaction(bool is_inside) noexcept
{
    for (const backend::message_update& update : updates_) {
        update.lease->is_in_transaction = is_inside;
    }
}

void message_finish::committed() noexcept
{
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const bool is_extended =
            updates_[index].action.what == action_kind::extend && result[index];
        apply_commit(updates_[index],
                     is_extended ? std::optional(lease_ends_[index]) : std::nullopt, result[index]);
    }
}

void message_finish::report(runtime::event_sink& sink) const
{
    const std::string& prefix = transport_->statements->prefix;
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const auto& [lease, action] = updates_[index];
        if (result[index] && action.what == action_kind::fail &&
            action.destination->dead_letter_queue == nullptr) {
            backend::emit_message_published(sink, prefix, action.destination->group,
                                            to_moved(*lease, action).headers);
        }
        backend::emit_outcome(sink, prefix, lease->fence,
                              backend::time_since(*transport_->engine(), lease->held_since), action,
                              result[index]);
    }
}

} // namespace

runtime::request<std::vector<bool>> server_transport::finish(backend::message_updates&& updates,
                                                             backend::lock_wait waiting) const
{
    return std::make_shared<message_finish>(self(), std::move(updates), waiting);
}

} // namespace skein::postgres
