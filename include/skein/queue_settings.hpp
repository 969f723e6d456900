#pragma once

#include <skein/rate_limit.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v0_3 {

/// The settings of a queue that the database stores; see `queue::configure`. What is absent is not
/// limited.
///
/// They apply to every claim of skein in any process: in C++, in the command, and through the SQL
/// functions. A program that claims with a statement of its own, or with honker's own code, obeys
/// only the limits of keys. Its jobs count towards `concurrency`, but it takes no permits.
struct queue_settings {
    /// How many jobs of the queue run at once, across all workers; at least 1. A job whose lease
    /// has lapsed keeps its place until a claim needs it. Each claim counts the jobs that run, and
    /// on a server the claims of the queue wait for each other.
    std::optional<std::int64_t> concurrency = {};

    /// How many jobs with the same concurrency key run at once, unless the key has a limit of its
    /// own; at least 1. Absent: the limit that the key's latest job was enqueued with applies.
    std::optional<std::int64_t> key_concurrency = {};

    /// How many jobs of the queue are claimed in a period, across all workers. Each claim of a job
    /// takes a permit, even if the job is then given back. A permit that is taken late is not made
    /// up for, so give a burst to a rate of more than about ten a second: `paced(100, 1s, 10)`.
    std::optional<paced> rate = {};

    friend bool operator==(const queue_settings&, const queue_settings&) = default;
};

/// The settings of one concurrency key that the database stores; see `queue::configure`. They stay
/// when the key has no jobs.
struct key_settings {
    /// How many jobs with the key run at once; at least 1. Absent:
    /// `queue_settings::key_concurrency` applies.
    std::optional<std::int64_t> concurrency = {};

    /// How many jobs with the key are claimed in a period; see `queue_settings::rate`. While the
    /// key has no permit, its jobs are held, so they delay no other job. Only a claim of skein
    /// releases them. Absent: only the queue's rate applies.
    std::optional<paced> rate = {};

    friend bool operator==(const key_settings&, const key_settings&) = default;
};

/// A concurrency key that has settings; see `queue::configured_keys`.
struct configured_key {
    std::string key;
    key_settings settings; ///< never empty

    friend bool operator==(const configured_key&, const configured_key&) = default;
};

} // namespace skein::inline v0_3
