#pragma once

#include <skein/clock.hpp>
#include <skein/parameters.hpp>

#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// Who claims a job, and for how long.
struct claim_options {
    /// The worker's name, stored with the lease for inspection, and part of the fence. Leases are
    /// safe even if several workers share a name. At most 1,000 bytes. Empty: "host:pid".
    std::string worker = {};

    /// How long the job is leased. Zero or more. skein does not renew such a lease. Absent:
    /// `queue_options::visibility`.
    std::optional<duration> visibility = {};
};

/// Selects the groups of a transport by their `publish_options::routing_key`.
struct routing_options {
    /// Accepts only groups with one of these keys; an empty list matches nothing. Absent:
    /// groups with any key, or none.
    required<std::optional<std::vector<std::string>>> keys;

    /// Also accepts groups without a key.
    bool or_without_key = false;
};

/// Who claims a message, which groups the claim accepts, and for how long it leases the message.
struct message_claim_options {
    /// The worker's name, as in `claim_options`.
    std::string worker = {};

    /// The lowest accepted priority, 0 to 4. The priority only filters groups, and does not order
    /// them: among accepted groups, the least recently claimed goes first.
    int min_priority = 0;

    /// The accepted routing keys: `{.keys = {"gpu"}}`. By default groups with any key, or none.
    routing_options routing = {.keys = detail::left_out};

    /// How long the message is leased. Zero or more. skein does not renew such a lease. Absent:
    /// `transport_options::visibility`.
    std::optional<duration> visibility = {};
};

} // namespace skein::inline v1_0
