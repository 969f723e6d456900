#pragma once

#include <skein/skein.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace benchmarks {

/// What one coroutine works with. The names that have its number are its own.
struct caller {
    caller(skein::database database, const std::string& prefix, int number)
        : db(std::move(database)), name(prefix + std::to_string(number)), jobs(db.queue(prefix)),
          messages(db.transport()), events(db.stream(prefix)), lock(db.lock(name)),
          limit(db.rate_limit(name, skein::paced(1'000'000, std::chrono::seconds{1}, 1000))),
          shared_limit(
              db.rate_limit(prefix, skein::paced(1'000'000, std::chrono::seconds{1}, 1000)))
    {
    }

    [[nodiscard]] std::int64_t id(std::size_t round) const { return ids.at(round); }

    skein::database db;
    std::string name;
    skein::queue jobs;
    skein::transport messages;
    skein::stream events;
    skein::named_lock lock;
    skein::rate_limit limit;
    skein::rate_limit shared_limit;
    std::string payload = '"' + std::string(298, 'x') + '"';
    std::vector<std::int64_t> ids; ///< of its jobs, one for each round
    std::optional<skein::job> job;
    std::optional<skein::message> message;
    std::optional<skein::lock_guard> guard;
    std::optional<skein::consumer> consumer;
    std::optional<skein::listener> listener;
};

using verb = asio::awaitable<void> (*)(caller* self, std::size_t round);

struct timed_verb {
    const char* name = nullptr;
    verb run = nullptr;
    verb prepare = nullptr; ///< runs for each round before, and is not timed
};

/// The public verbs. The `try_` and `_within` forms of a verb run the
/// same operation, and the verbs that run until they are stopped have benchmarks of their own.
[[nodiscard]] std::span<const timed_verb> all_verbs();

} // namespace benchmarks
