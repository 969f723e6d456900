#pragma once

#include "backend/bulk.hpp"
#include "backend/headers.hpp"
#include "backend/lease.hpp"
#include "backend/queue.hpp"
#include "core/message.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/message.hpp>
#include <skein/payload.hpp>
#include <skein/transport.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {

struct message_lease;

/// A message to publish. It owns its strings.
struct new_message {
    std::string group;
    std::string payload;
    // The priority and the routing key apply only if the message creates its group.
    int priority = 0;
    std::optional<std::string> routing_key;
    /// Whether a new group takes its turn after all existing groups.
    bool takes_last_turn = false;
    std::optional<std::string> headers; ///< see `header_text`
    std::optional<std::string> unique_key = {};
    double unique_period = core::default_unique_period; ///< seconds
};
using new_messages = runtime::small_vector<new_message>;

/// The length of a lease in seconds, if neither the claim nor the transport gives one.
inline constexpr double default_message_visibility = 30;

/// The checked arguments of a claim.
struct message_claim_request {
    std::size_t max_count = 1;
    std::string worker;
    double visibility = 0; ///< seconds
    /// Whether the leases are renewed while their handles live; see `renew_if_wanted`.
    bool renews_handles = false;
    /// For `claim_batch`: the most messages that the lease's `batch` may have. Otherwise 0.
    std::size_t batch_size = 0;
    /// A worker's limit of attempts, or 0. With a limit, the claim takes crash suspects only as
    /// `suspect_gate` allows; see `core::is_suspect_message`.
    std::int64_t max_attempts = 0;
    core::claim_filter filter;
};

using routing_key_set = std::set<std::string>;

/// Where a permanently failed message is moved: the checked form of `message_destination`.
struct failure_destination {
    std::shared_ptr<const queue> dead_letter_queue; ///< if null, the message moves to `group`
    std::string group;
    std::optional<std::string> routing_key;

    /// A message cannot move to the group that it is already in.
    [[nodiscard]] bool accepts(std::string_view source_group) const noexcept
    {
        return dead_letter_queue != nullptr || group != source_group;
    }
};

/// What the holder of a lease does with its message; see `transport::finish`.
struct message_action {
    enum class kind {
        ack,    ///< the message is done
        nack,   ///< it failed; deliver it again after a delay
        snooze, ///< deliver it again after a delay; the attempt does not count
        extend, ///< renew the lease, as a heartbeat does
        fail,   ///< it failed permanently; move it to its destination
    };

    kind what = kind::ack;
    double seconds = 0;     ///< the delay, or the new length of the lease
    std::string error = {}; ///< `fail` and `nack`
    std::shared_ptr<const failure_destination> destination; ///< `fail`
    /// The claim counted an attempt, but no handler ran, so the engine takes that attempt back.
    bool is_unattempted = false;
    /// `extend`: see `job_action::is_heartbeat`.
    bool is_heartbeat = false;
    /// See `job_action::is_holders_decision`.
    bool is_holders_decision = false;
    /// Of a batch: the messages behind the leased one that are finished with it.
    std::vector<std::int64_t> followers = {};
    /// Of a batch: the message that a `nack` gives back. The leased one is finished instead.
    std::optional<std::int64_t> failed_follower = {};

    [[nodiscard]] lease_stage final_stage() const noexcept
    {
        return what == kind::ack    ? lease_stage::acked
               : what == kind::nack ? lease_stage::retried
               : what == kind::fail ? lease_stage::failed
                                    : lease_stage::left;
    }
};

/// An action, and the message that it applies to.
struct message_update {
    std::shared_ptr<message_lease> lease;
    message_action action;
};
using message_updates = runtime::small_vector<message_update>;

/// The checked form of `group_filter`, with the bounds of a page.
struct group_query {
    std::int64_t limit = 1;
    std::optional<std::string> after;
    std::string name_prefix;
    std::optional<group_state> state;
    std::optional<std::int64_t> min_priority;
    std::optional<std::string> routing_key;
};

/// The checked form of `transport_options`.
struct transport_settings {
    std::string prefix;                    ///< as the user wrote it
    std::string folded_prefix;             ///< equal for prefixes that name the same tables
    std::optional<double> visibility = {}; ///< seconds
    bool has_fair_turns = false;
};

/// The object behind a `transport` handle.
class transport : public std::enable_shared_from_this<transport> {
public:
    transport(const transport&) = delete;
    transport& operator=(const transport&) = delete;
    virtual ~transport() = default;

    [[nodiscard]] static const std::shared_ptr<const transport>&
    of(const skein::transport& handle) noexcept
    {
        return handle.state_;
    }

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }

    /// In lower case.
    [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }

    /// The default length of a lease, in seconds.
    [[nodiscard]] double visibility() const noexcept
    {
        return visibility_.value_or(default_message_visibility);
    }
    [[nodiscard]] bool has_named_visibility() const noexcept { return visibility_.has_value(); }
    [[nodiscard]] bool has_fair_turns() const noexcept { return has_fair_turns_; }

    /// Whether both are the same transport of one database object.
    [[nodiscard]] virtual bool is_same_as(const transport& other) const noexcept = 0;

    /// Appends messages, all or none, except the duplicates.
    [[nodiscard]] virtual runtime::request<std::vector<published_message>>
    publish(new_messages messages) const = 0;

    /// Waits for messages and claims between one and `max_count`. The result is empty on timeout.
    /// The engine wraps each message in its handle at the commit, so that the message is given back
    /// if the caller is gone.
    [[nodiscard]] virtual runtime::request<std::vector<message>>
    claim(message_claim_request request, runtime::timeout timeout) const = 0;

    /// Waits until a group with one of the keys may be free, and returns such keys. `keys` changes
    /// on the strand meanwhile. Only one such request of a transport may be under way.
    [[nodiscard]] virtual runtime::request<std::vector<std::string>>
    next_keys_with_work(std::shared_ptr<const routing_key_set> keys) const = 0;

    /// Applies the actions in one transaction; see `finish_operation`. The result says for each
    /// update whether its fence was valid. A skip is a `fail` whose fence has `core::idle_marker`
    /// or `core::any_marker`.
    [[nodiscard]] virtual runtime::request<std::vector<bool>>
    finish(message_updates&& updates, lock_wait waiting = lock_wait::wait) const = 0;

    /// Rebuilds the lease of an existing claim. The result is null if the fence is stale.
    [[nodiscard]] virtual runtime::request<std::shared_ptr<message_lease>>
    attach(core::message_fence fence) const = 0;

    [[nodiscard]] virtual runtime::request<transport_counts> counts() const = 0;
    [[nodiscard]] virtual runtime::request<list_page<transport_group>>
    groups(group_query query) const = 0;
    /// Reads the messages of a group that follow `after_seq`, until they fill a page. Their fences
    /// have no `locked_by`.
    [[nodiscard]] virtual runtime::request<std::vector<core::claimed_message>>
    messages(std::string group, std::int64_t after_seq, std::int64_t limit) const = 0;

    /// Removes messages that are not in flight, the newest first.
    [[nodiscard]] virtual bulk_operation purge(std::string group, message_range range) const = 0;
    [[nodiscard]] virtual runtime::request<bool> unpark(std::string group) const = 0;

    /// Repairs the inconsistencies that other programs have left behind.
    [[nodiscard]] virtual bulk_operation repair() const = 0;
    /// Moves the leases and parks that begin in the future to now; see
    /// `database::repair_future_times`.
    [[nodiscard]] virtual bulk_step repair_future_times() const { return {}; }

    /// Returns a queue of the same database, to receive failed messages as dead letters.
    [[nodiscard]] virtual std::shared_ptr<const queue> make_queue(std::string_view name) const = 0;
    /// The workers of the same database. Null if the engine has none.
    [[nodiscard]] virtual std::shared_ptr<const worker_registry> make_registry() const = 0;

protected:
    transport(std::shared_ptr<runtime::engine> engine, const transport_settings& settings)
        : engine_(std::move(engine)), prefix_(settings.folded_prefix),
          visibility_(settings.visibility), has_fair_turns_(settings.has_fair_turns)
    {
    }

private:
    const std::shared_ptr<runtime::engine> engine_;
    const std::string prefix_;
    const std::optional<double> visibility_;
    const bool has_fair_turns_;
};

/// Converts a stored time. Other programs may leave it out, or write anything.
[[nodiscard]] inline std::optional<clock::wall_time>
to_publish_time(std::optional<double> stored) noexcept
{
    constexpr double latest = 1e15;
    return stored && *stored >= 0 && *stored <= latest ? std::optional(runtime::from_epoch(*stored))
                                                       : std::nullopt;
}

[[nodiscard]] inline message_info to_message_info(core::claimed_message&& stored)
{
    return {stored.fence.seq,
            std::move(stored.payload),
            stored.metadata.headers ? read_headers(*stored.metadata.headers) : headers(),
            {},
            to_publish_time(stored.published_at)};
}

/// The state behind a `message` handle.
struct message_lease final : lease {
    /// `lease_seconds` is the length of the lease, which each heartbeat renews.
    message_lease(std::shared_ptr<const backend::transport> source, core::claimed_message&& claimed,
                  double lease_seconds)
        : lease(source->engine()->read_clocks(), duration(lease_seconds)),
          transport(std::move(source)), fence(std::move(claimed.fence)),
          payload(std::move(claimed.payload)),
          headers(claimed.metadata.headers ? read_headers(*claimed.metadata.headers)
                                           : skein::headers()),
          routing_key(std::move(claimed.routing_key)),
          attempt(std::max<std::int64_t>(claimed.metadata.attempts, 1)),
          published_at(to_publish_time(claimed.published_at)), visibility(lease_seconds),
          leased_until(claimed.expires_at)
    {
        had_lapsed = claimed.had_lapsed;
    }

    [[nodiscard]] static message make_message(std::shared_ptr<message_lease> lease)
    {
        return message(std::move(lease));
    }

    [[nodiscard]] static message_batch make_batch(message first) noexcept
    {
        message_batch made;
        made.first_ = std::move(first);
        return made;
    }

    /// Makes this message the first of a batch.
    void begin_batch() { batch.push_back({fence.seq, payload, headers, {}, published_at}); }

    /// Returns null for an empty handle.
    [[nodiscard]] static const std::shared_ptr<message_lease>& of(const message& handle) noexcept
    {
        return handle.lease_;
    }

    [[nodiscard]] runtime::engine& engine() const noexcept { return *transport->engine(); }

    /// Returns its name in log lines: "message 7 of 'chat'".
    [[nodiscard]] std::string name() const { return name_of(fence.seq); }
    [[nodiscard]] std::string name_of(std::int64_t seq) const
    {
        return "message " + std::to_string(seq) + " of '" + transport->prefix() + "'";
    }

    void take_slot(std::shared_ptr<loop_worker> worker) noexcept
    {
        slot.begin_work(std::move(worker), nullptr);
    }

    /// `max_attempts` is that of the claim.
    [[nodiscard]] bool is_crash_suspect(std::int64_t max_attempts) const noexcept
    {
        return core::is_suspect_message(attempt, max_attempts, had_lapsed);
    }

    const std::shared_ptr<const backend::transport> transport;
    const core::message_fence fence;
    const std::string payload;
    const skein::headers headers;
    const std::optional<std::string> routing_key;
    const std::int64_t attempt;
    const std::optional<clock::wall_time> published_at;
    const double visibility;          ///< seconds
    std::atomic<double> leased_until; ///< epoch seconds
    /// The messages of a `claim_batch`, including this one. Set before the handle exists.
    std::vector<message_info> batch;
    /// See `job_lease::unwritten_decision`.
    std::optional<message_action> unwritten_decision;
};

} // namespace skein::backend
