#pragma once

#include <skein/inventory.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skein::web {

/// The load of a queue or a transport during one step of a series. Unknown values are NaN.
struct sample {
    static constexpr float unknown = std::numeric_limits<float>::quiet_NaN();

    float pending = unknown;
    float processing = unknown;
    float added = unknown;  ///< arrivals in the step; for a queue, an estimate that can be negative
    float ended = unknown;  ///< how many finished, were cancelled or died
    float failed = unknown; ///< failed attempts, as workers have reported them
};

/// The samples of the last hour.
class series {
public:
    /// Records the current counts, and the arrivals and departures since the last call.
    void add(clock::wall_time time, const sample& current);

    /// Returns whether there was nothing for an hour.
    [[nodiscard]] bool is_quiet() const;

    /// Returns one of the numbers in steps of a minute, the present one last: the highest of each
    /// minute or, for `added`, `ended` and `failed`, their sum, which is at least zero.
    [[nodiscard]] std::vector<float> minutes(float sample::* metric) const;

    /// Returns the sum of one of those three over the last minute.
    [[nodiscard]] std::size_t last_minute(float sample::* metric) const;

private:
    static constexpr std::int64_t length = 10; ///< of a step, in seconds
    static constexpr std::int64_t steps = 360;

    [[nodiscard]] const sample& before(std::int64_t steps_ago) const
    {
        return samples_.at(static_cast<std::size_t>((last_ - steps_ago + steps) % steps));
    }

    std::array<sample, steps> samples_{};
    std::int64_t last_ = 0; ///< the present step, counted from the epoch
};

/// The load of a database during the last hour.
class history {
public:
    /// Records an inventory.
    void add(inventory current);

    /// Returns the latest inventory; nothing before the first one. A database forgets a queue with
    /// its last job; here, it remains for an hour.
    [[nodiscard]] const std::optional<inventory>& latest() const noexcept { return latest_; }

    /// Return the series of all queues together, of a queue or of a transport; nothing if it has
    /// none.
    [[nodiscard]] const series& jobs() const noexcept { return jobs_; }
    [[nodiscard]] const series* queue(const std::string& name) const;
    [[nodiscard]] const series* transport(const std::string& prefix) const;

private:
    void add_queues(inventory& current);

    std::optional<inventory> latest_;
    clock::wall_time begin_; ///< of the first inventory
    series jobs_;
    std::map<std::string, series> queues_;
    std::map<std::string, series> transports_;
};

} // namespace skein::web
