#pragma once

#include <skein/clock.hpp>

#include <optional>
#include <span>
#include <string_view>

namespace skein::inline v0_2 {

/// Who claims, what the claim accepts, and for how long it leases.
///
/// Some members are for transports only. If one of them is set, a claim of jobs throws
/// `errc::invalid_argument` from the call itself.
struct claim_options {
    /// The worker's name, stored with the lease for inspection, and part of the fence. It does not
    /// protect the lease, so workers may share one. Empty: an id of the database object.
    std::string_view worker = {};

    /// For transports only: the lowest accepted priority, 0 to 4. It is a floor, not an order:
    /// among accepted groups, the least recently claimed goes first.
    int min_priority = 0;

    /// For transports only. Absent: groups with any key, or none. Present: only groups with one of
    /// these keys; an empty list matches nothing.
    std::optional<std::span<const std::string_view>> routing_keys = {};

    /// For transports only, with `routing_keys`: also accepts groups without a key.
    bool or_without_key = false;

    /// How long the job or message is leased. Zero or more. Absent: `queue_options::visibility` or
    /// `transport_options::visibility`.
    std::optional<duration> visibility = {};

    /// For transports only: whether the file counts this claim as an attempt, see
    /// `message::attempt`. Costs one more write. A queue counts every claim.
    bool counts_attempt = false;
};

} // namespace skein::inline v0_2
