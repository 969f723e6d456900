#pragma once

#include <skein/clock.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v0_3 {

/// What an `inventory` knows about a queue beyond its counts. Each member comes from a bounded
/// number of rows. Those about running jobs consider the 1,000 leases that end last.
struct job_vitals {
    /// The size of the payloads of its live, finished and dead jobs. It is an estimate from at most
    /// 16 jobs in each state, so it can miss a few large jobs among many small ones.
    std::uint64_t payload_bytes = 0;

    /// When the job that has been running longest was claimed. Absent if no lease holds.
    std::optional<clock::wall_time> running_since;
    std::int64_t running_job = 0; ///< the id of that job

    /// The most leases that one of the claimed jobs has lost, including one that has just lapsed.
    std::int64_t most_lapses = 0;
    std::int64_t lapsing_job = 0; ///< the id of that job, unless `most_lapses` is zero

    /// The id of the last dead letter whose last attempt ended with a lost lease. Only the newest
    /// 16 dead letters of the last hour are considered.
    std::optional<std::int64_t> crashed_job;
};

/// What an `inventory` knows about a transport beyond its counts. Each member comes from a bounded
/// number of rows.
struct message_vitals {
    /// The size of its payloads, estimated from at most 16 messages.
    std::uint64_t payload_bytes = 0;

    /// When the oldest waiting message was published. If that message has no time, or one of a
    /// wrong clock, this is the first usable time among the next 100 messages. Absent if there is
    /// none.
    std::optional<clock::wall_time> waiting_since;

    /// When the message that has been in flight longest was claimed, among the 1,000 leases and
    /// delays that end next. Absent if no lease holds.
    std::optional<clock::wall_time> running_since;
    std::string running_group; ///< the group of that message
};

} // namespace skein::inline v0_3
