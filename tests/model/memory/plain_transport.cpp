#include "model/memory/plain_transport.hpp"

#include "backend/heartbeat.hpp"
#include "backend/local_state.hpp"
#include "backend/transport.hpp"
#include "core/error.hpp"
#include "core/message.hpp"
#include "model/memory/plain_queue.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <optional>
#include <utility>

namespace skein::memory {

namespace {

using backend::message_action;
using message_verb = message_action::kind;
using transport_handle = std::shared_ptr<const plain_transport>;

const plain_transport& transport_of(const backend::message_lease& lease)
{
    return static_cast<const plain_transport&>(*lease.transport);
}

/// In seconds. A lease still holds at its very end, and a double is coarser than the clock.
constexpr double after_end = 1e-6;

class key_search final : public step {
public:
    key_search(transport_handle from, std::shared_ptr<const backend::routing_key_set> keys)
        : step(runtime::timeout()), from_(std::move(from)), keys_(std::move(keys))
    {
    }

    tried attempt(plain_engine& engine) override
    {
        const double now = from_->now();
        for (const std::string& key : *keys_) {
            backend::group_query wish;
            wish.state = group_state::free;
            wish.routing_key = key;
            if (!from_->groups().list(wish, now).empty()) {
                result.push_back(key);
            }
        }
        if (const std::optional<double> end = from_->groups().next_lapse(now)) {
            engine.try_again_at(runtime::from_epoch(*end + after_end));
        }
        return result.empty() ? tried::waits : tried::done;
    }

    std::vector<std::string> result;

private:
    const transport_handle from_;
    const std::shared_ptr<const backend::routing_key_set> keys_;
};

class message_claim final : public step {
public:
    message_claim(transport_handle from, backend::message_claim_request wish,
                  runtime::timeout timeout)
        : step(timeout), from_(std::move(from)), wish_(std::move(wish))
    {
    }

    tried attempt(plain_engine& engine) override
    {
        const double now = from_->now();
        backend::suspect_gate& gate = backend::local_state::of(engine).suspects;
        while (result.size() < wish_.max_count) {
            std::optional<core::claimed_message> claimed = from_->groups().claim(
                wish_, now, !gate.is_open(from_->prefix(), engine.steady_now()));
            if (!claimed) {
                break;
            }
            result.push_back(
                backend::message_lease::make_message(std::make_shared<backend::message_lease>(
                    from_, *std::move(claimed), wish_.visibility)));
            backend::renew_if_wanted(wish_, backend::message_lease::of(result.back()));
            backend::message_lease& lease = *backend::message_lease::of(result.back());
            fill_batch(lease);
            if (lease.is_crash_suspect(wish_.max_attempts)) {
                lease.suspect_pass = gate.enter(from_->prefix(), engine.steady_now());
            }
        }
        if (!result.empty()) {
            return tried::done;
        }
        if (const std::optional<double> end = from_->groups().next_lapse(now)) {
            engine.try_again_at(runtime::from_epoch(*end + after_end));
        }
        if (gate.is_in_use()) {
            engine.try_again_at(engine.wall_now() + backend::suspect_gate::poll_interval);
        }
        return tried::waits;
    }

    std::vector<message> result;

private:
    void fill_batch(backend::message_lease& first) const
    {
        if (wish_.batch_size == 0) {
            return;
        }
        first.begin_batch();
        const auto count = first.attempt > 1 ? 0 : static_cast<std::int64_t>(wish_.batch_size) - 1;
        std::size_t bytes = first.payload.size();
        for (auto& next : from_->groups().messages(first.fence.group_id, first.fence.seq, count)) {
            bytes += next.payload.size();
            if (bytes <= core::max_message_batch_bytes) {
                first.batch.push_back(backend::to_message_info(std::move(next)));
            }
        }
    }

    const transport_handle from_;
    const backend::message_claim_request wish_;
};

/// Moves a message that failed for good to `action.destination`. Returns false when the fence is
/// stale.
bool move(const plain_transport& from, const core::message_fence& fence,
          const message_action& action)
{
    const std::optional<core::claimed_message> failed = from.groups().take_out(fence);
    if (!failed) {
        return false;
    }
    const backend::failure_destination& place = *action.destination;
    const std::string error = core::storable_error_text(action.error);
    if (place.dead_letter_queue != nullptr) {
        const auto& queue = static_cast<const plain_queue&>(*place.dead_letter_queue);
        queue.jobs().dead_letter(queue.name(), *failed, error, queue.now());
        return true;
    }
    core::moved_message moved = core::as_message(*failed, error);
    from.groups().publish({.group = place.group,
                           .payload = std::move(moved.payload),
                           .routing_key = place.routing_key,
                           .headers = std::move(moved.headers)},
                          from.now());
    return true;
}

/// Returns false when the fence is stale.
bool finish_one(const plain_transport& from, const core::message_fence& fence,
                const message_action& action, double now)
{
    message_groups& stored_groups = from.groups();
    if (action.what == message_verb::snooze || action.is_unattempted) {
        stored_groups.forget_attempt(fence);
    }
    stored_groups.remove_followers(fence, action.followers);
    switch (action.what) {
    case message_verb::ack:
        return stored_groups.take_out(fence).has_value();
    case message_verb::nack:
        if (action.failed_follower) {
            const bool is_held = stored_groups.take_out(fence).has_value();
            if (is_held) {
                stored_groups.nack_first(fence.group_id, *action.failed_follower,
                                         action.seconds > 0 ? std::optional(now + action.seconds)
                                                            : std::nullopt);
            }
            return is_held;
        }
        [[fallthrough]];
    case message_verb::snooze:
        return action.seconds > 0 ? stored_groups.park(fence, now + action.seconds)
                                  : stored_groups.release(fence);
    case message_verb::extend:
        return stored_groups.extend(fence, now + action.seconds);
    case message_verb::fail:
        break;
    }
    if (fence.locked_by != core::idle_marker && fence.locked_by != core::any_marker) {
        return move(from, fence, action);
    }
    const std::optional<core::message_fence> seized = stored_groups.seize(fence, now);
    return seized && move(from, *seized, action);
}

class message_finish final : public backend::finish_operation<step, backend::message_update> {
public:
    using finish_operation::finish_operation;

    tried attempt(plain_engine& /*here*/) override
    {
        for (const backend::message_update& ended : updates_) {
            const auto& [lease, action] = ended;
            const plain_transport& from = transport_of(*lease);
            const double now = from.now();
            result.push_back(finish_one(from, lease->fence, action, now));
            const bool is_extended = result.back() && action.what == message_verb::extend;
            apply_commit(ended, is_extended ? std::optional(now + action.seconds) : std::nullopt,
                         result.back());
        }
        return tried::done;
    }

    std::vector<bool> result;
};

} // namespace

bool plain_transport::is_same_as(const backend::transport& other) const noexcept
{
    return engine() == other.engine() &&
           &groups_ == &static_cast<const plain_transport&>(other).groups_;
}

runtime::request<std::vector<published_message>>
plain_transport::publish(backend::new_messages messages) const
{
    return make_step([to = self(), all = std::move(messages)] {
        std::vector<published_message> results;
        for (const backend::new_message& published : all) {
            results.push_back(to->groups().publish(published, to->now()));
        }
        return results;
    });
}

runtime::request<std::vector<message>> plain_transport::claim(backend::message_claim_request wish,
                                                              runtime::timeout timeout) const
{
    return std::make_shared<message_claim>(self(), std::move(wish), timeout);
}

runtime::request<std::vector<std::string>>
plain_transport::next_keys_with_work(std::shared_ptr<const backend::routing_key_set> keys) const
{
    return std::make_shared<key_search>(self(), std::move(keys));
}

runtime::request<std::vector<bool>> plain_transport::finish(backend::message_updates&& ended,
                                                            backend::lock_wait /*waiting*/) const
{
    return std::make_shared<message_finish>(std::move(ended));
}

runtime::request<std::shared_ptr<backend::message_lease>>
plain_transport::attach(core::message_fence fence) const
{
    return make_step([of = self(), held = std::move(fence)] {
        std::optional<core::claimed_message> found = of->groups().find(held);
        return found ? std::make_shared<backend::message_lease>(of, *std::move(found),
                                                                of->visibility())
                     : nullptr;
    });
}

runtime::request<transport_counts> plain_transport::counts() const
{
    return make_step([of = self()] { return of->groups().counts(of->now()); });
}

runtime::request<list_page<transport_group>>
plain_transport::groups(backend::group_query wish) const
{
    return make_step([of = self(), criteria = std::move(wish)] {
        return of->groups().list(criteria, of->now());
    });
}

runtime::request<bool> plain_transport::unpark(std::string group) const
{
    return make_step(
        [of = self(), name = std::move(group)] { return of->groups().unpark(name, of->now()); });
}

runtime::request<std::vector<core::claimed_message>>
plain_transport::messages(std::string group, std::int64_t after_seq, std::int64_t limit) const
{
    return make_step([of = self(), name = std::move(group), after_seq, limit] {
        return of->groups().messages(name, after_seq, limit);
    });
}

backend::bulk_operation plain_transport::purge(std::string group, message_range range) const
{
    return all_at_once([of = self(), name = std::move(group), range] {
        return of->groups().purge(name, range, of->now());
    });
}

backend::bulk_operation plain_transport::repair() const
{
    return {};
}

std::shared_ptr<const backend::queue> plain_transport::make_queue(std::string_view name) const
{
    return std::make_shared<plain_queue>(std::static_pointer_cast<plain_engine>(engine()), name,
                                         backend::queue_defaults{});
}

} // namespace skein::memory
