#pragma once

#include <skein/clock.hpp>
#include <skein/headers.hpp>
#include <skein/text_ref.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v0_3 {

/// How many messages and groups a transport has. `messages` is the sum of `waiting`, `in_flight`
/// and `parked`.
struct transport_counts {
    std::size_t messages = 0; ///< in any state
    std::size_t groups = 0;   ///< groups that have messages

    /// Messages that are neither in flight nor parked: those that can be claimed now, and those
    /// behind another message of their group. Includes messages whose lease or delay has ended.
    std::size_t waiting = 0;
    std::size_t in_flight = 0; ///< with a lease that holds
    std::size_t parked = 0;    ///< messages given back with a delay that is not over

    /// The waiting message that was published first: its position in the order of all messages.
    /// Absent when none waits. `message_vitals` has its age.
    std::optional<std::int64_t> oldest_waiting_seq;
    std::string oldest_waiting_group; ///< the group of that message; empty when none waits

    /// Groups that claims cannot find, because their row is missing. Another program that publishes
    /// in two commits may be between them right now; a lasting orphan is left from one that died
    /// there, see `transport::repair`.
    std::size_t orphans = 0;
    /// Rows of groups without messages, left in the same way. Claims remove those they find.
    std::size_t ghosts = 0;

    /// Whether the counts are estimates, as in the `inventory` of a transport with more than 20,000
    /// messages or groups. Orphans, ghosts and the oldest waiting message are then searched for
    /// only among the first 5,000 messages and groups.
    bool is_estimated = false;
};

/// The state of a group's oldest message; the others wait behind it.
enum class group_state {
    free,      ///< it can be claimed; also when there is no message
    in_flight, ///< it is leased
    parked,    ///< it was given back with a delay
};

/// A group, as returned by `transport::groups`.
struct transport_group {
    std::string name;
    std::size_t messages = 0; ///< zero: a ghost, see `transport_counts`
    int priority = 0;         ///< 0 to 4
    std::optional<std::string> routing_key;
    std::optional<clock::wall_time> last_claimed_at; ///< absent: not since its first message came
    group_state state = group_state::free;
    /// The last moment of the lease or the delay; absent when the group is free.
    std::optional<clock::wall_time> until;
    /// The worker named in the claim; empty unless the group is in flight.
    std::string worker;
    /// Whether counting has stopped at `messages`. It stops at 100,000 divided by the limit of the
    /// page, but not before 100.
    bool has_more_messages = false;
};

/// The first message of a group, as returned by `transport::peek`.
struct message_info {
    std::int64_t seq = 0; ///< its position in the order of all messages
    std::string payload;
    skein::headers headers;
    /// The first 1024 bytes of the error of its last failed attempt. A worker reports it within
    /// about 2 s; see `message_worker_options::registers`. It is kept for an hour beyond the
    /// longest pause after that attempt.
    std::optional<std::string> last_error;
    /// When it was published, redriven or moved to this group. Older programs do not record that.
    std::optional<clock::wall_time> published_at = {};
};

/// Selects the groups that meet every given condition.
struct group_filter {
    /// Names that begin with this.
    text_ref name_prefix = {};

    std::optional<group_state> state = {};

    /// This priority and higher ones.
    std::optional<int> min_priority = {};

    /// Exactly this key.
    std::optional<text_ref> routing_key = {};
};

} // namespace skein::inline v0_3
