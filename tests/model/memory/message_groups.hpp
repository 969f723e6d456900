#pragma once

#include "backend/transport.hpp"
#include "core/message.hpp"

#include <skein/transport.hpp>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skein::memory {

/// The worker and the header that stand for another program. Its claims count no attempt, and its
/// new groups always go first.
inline constexpr const char* stranger = "stranger";

/// The messages of one transport. Times are epoch seconds.
///
/// Functions that take a fence return false, or nothing, and change nothing when it is stale.
class message_groups {
public:
    published_message publish(backend::new_message message, double now);

    /// Leases the oldest message of the group whose turn it is.
    [[nodiscard]] std::optional<core::claimed_message>
    claim(const backend::message_claim_request& wish, double now, bool skips_suspects);

    /// The end of the earliest lease or delay that still holds.
    [[nodiscard]] std::optional<double> next_lapse(double now) const;

    /// The message as it was claimed.
    [[nodiscard]] std::optional<core::claimed_message> find(const core::message_fence& fence);

    /// Removes the message and returns it.
    std::optional<core::claimed_message> take_out(const core::message_fence& fence);

    /// Removes those of the messages that are behind the claimed one.
    void remove_followers(const core::message_fence& fence, const std::vector<std::int64_t>& seqs);
    /// Counts the attempt of a group's first message, if it is this one, and parks it until `end`.
    void nack_first(const std::string& name, std::int64_t seq, std::optional<double> end);
    /// Prepares a skip: returns a fence that holds, unless the marker in `fence` does not fit.
    [[nodiscard]] std::optional<core::message_fence> seize(const core::message_fence& fence,
                                                           double now);

    bool release(const core::message_fence& fence);
    /// Gives the message back and blocks its group until `end`.
    bool park(const core::message_fence& fence, double end);
    bool extend(const core::message_fence& fence, double end);
    /// Takes back the attempt that the claim counted.
    void forget_attempt(const core::message_fence& fence);

    bool unpark(const std::string& name, double now);
    std::size_t purge(const std::string& name, message_range range, double now);

    [[nodiscard]] std::vector<core::claimed_message>
    messages(const std::string& name, std::int64_t after_seq, std::int64_t limit) const;

    [[nodiscard]] transport_counts counts(double now) const;
    [[nodiscard]] list_page<transport_group> list(const backend::group_query& wish,
                                                  double now) const;

private:
    struct kept_message {
        std::int64_t seq = 0;
        std::string payload;
        core::message_metadata metadata;
        double published_at = 0;
    };

    struct message_lock {
        std::string name; ///< of the claim; empty when the message is parked
        double end = 0;   ///< the last moment at which it holds
    };

    struct taken_key {
        std::int64_t seq = 0;
        double published_at = 0;
        double expires_at = 0;
    };

    /// Exists as long as it has messages.
    struct group {
        int priority = 0;
        std::optional<std::string> routing_key;
        double last_claimed_at = 0;
        double waits_since = 0;  ///< its last claim, or when it was sent to the back
        std::int64_t number = 0; ///< in the order of creation
        std::deque<kept_message> messages;
        std::optional<message_lock> lock; ///< of the first message, even when it has ended

        [[nodiscard]] bool is_free(double now) const { return !lock || lock->end < now; }
    };

    [[nodiscard]] static transport_group shown(const std::string& name, const group& which,
                                               double now);
    [[nodiscard]] group* find_held(const core::message_fence& fence);
    [[nodiscard]] double last_stamp() const;
    [[nodiscard]] bool is_any_starving(double now) const;
    void apply_hold_up(const std::string& name);

    std::map<std::string, group> groups_;
    std::map<std::string, taken_key> keys_;
    std::map<std::string, double> held_up_until_; ///< by a skipped message that was in flight
    std::int64_t last_seq_ = 0;
    std::int64_t last_group_ = 0;
    std::int64_t last_claim_ = 0;
};

} // namespace skein::memory
