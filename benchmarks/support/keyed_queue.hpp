#pragma once

#include "scratch_file.hpp"

#include <skein/skein.hpp>

#include <asio/io_context.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace benchmarks {

/// Whether the file uses keys, pauses and stop requests.
enum class features { unused, used };

/// Jobs that a file has in large numbers, and the features that it uses.
struct keyed_crowd {
    features usage = features::used;

    /// Each writes `{count}` jobs. The queue "paused" is paused, and the key "full" of the queues
    /// "q" and "other" is full.
    std::vector<std::string_view> statements = {};

    /// The options of the measured jobs.
    skein::enqueue_options own = {};
};

[[nodiscard]] keyed_crowd nobody_uses_anything();
[[nodiscard]] keyed_crowd paused_jobs();
[[nodiscard]] keyed_crowd blocked_jobs();
[[nodiscard]] keyed_crowd unique_jobs();
/// All of these, in other queues.
[[nodiscard]] keyed_crowd another_queue_uses_all();

/// A file with a crowd, and a database on it in this thread, durability normal.
class keyed_queue {
public:
    keyed_queue(keyed_crowd population, int count);

    struct times {
        double enqueue = 0;
        double claim_and_ack = 0;
    };

    /// Enqueues a job, claims and acknowledges it. Returns the microseconds that each step took.
    times run_a_job();

private:
    asio::awaitable<void> step(times& microseconds);

    const keyed_crowd population_;
    const scratch_file file_;
    asio::io_context io_;
    std::optional<skein::database> database_;
    std::optional<skein::queue> queue_;
};

} // namespace benchmarks
