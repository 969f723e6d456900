#pragma once

#include "core/true_time.hpp"
#include "runtime/time.hpp"

#include <skein/inspection/inventory.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>

// The rules by which both engines fill `job_vitals` and `message_vitals`, which document them.

namespace skein::backend {

inline constexpr std::int64_t sampled_payloads = 16;
inline constexpr std::int64_t sampled_message_errors = 10'000;
inline constexpr std::int64_t sampled_leases = 1000;
/// One more than the default of `check_options::max_dead_letters`. So if the sample misses a
/// crashed job, the number of dead letters raises a warning anyway.
inline constexpr std::int64_t sampled_dead_letters = 101;
inline constexpr std::int64_t sampled_publish_times = 100;
inline constexpr std::int64_t sampled_future_times = 100;
inline constexpr std::int64_t crash_memory_seconds = 3600;

/// The range of stored timestamps, in epoch seconds, that are plausible at `now`.
struct credible_times {
    explicit credible_times(clock::wall_time now)
        : earliest(core::is_untrue_time(1, runtime::to_seconds(now)) ? core::earliest_true_time
                                                                     : 1),
          latest(runtime::to_seconds(now) + core::max_clock_skew)
    {
    }

    std::int64_t earliest;
    std::int64_t latest;
};

[[nodiscard]] inline std::optional<clock::wall_time> time_if_any(std::optional<std::int64_t> second)
{
    return second.transform(runtime::from_seconds);
}

/// Converts the row of an engine's query `ages`.
template <class Row>
void add_ages(job_vitals& vitals, const Row& row)
{
    vitals.dead_since = time_if_any(row.dead_since);
    vitals.dropped_at = time_if_any(row.dropped_at);
    vitals.paused_due_since = time_if_any(row.paused_due_since);
    vitals.lapsed_since = time_if_any(row.lapsed_since);
    vitals.resumable_since = time_if_any(row.resumable_since);
}

/// Converts the row of an engine's query `oldest_held`, which has either a key or a list.
template <class Row>
void add_oldest_held(job_vitals& vitals, const Row& row)
{
    (row.is_key_paused ? vitals.key_paused_since : vitals.held_since) =
        runtime::from_seconds(row.run_at);
    vitals.held_job = row.id;
    vitals.hold = row.list ? job_hold{hold_reason::rate_limit, *row.list}
                           : job_hold{hold_reason::concurrency_key, row.key.value_or("")};
}

/// Estimates the size of many payloads from a sample of each state that they are stored in.
class size_estimate {
public:
    /// `is_cut`: whether the state may have more rows than the sample.
    void add_sample(std::int64_t rows, std::int64_t bytes, bool is_cut) noexcept
    {
        all_.add(rows, bytes);
        if (is_cut) {
            cut_.add(rows, bytes);
        }
    }

    /// Returns the bytes of `count` rows. The unseen ones resemble the samples that were cut.
    [[nodiscard]] std::uint64_t of(std::uint64_t count) const noexcept
    {
        const sum& model = cut_.rows != 0 ? cut_ : all_;
        const std::uint64_t unseen = count - std::min(count, all_.rows);
        return all_.bytes + (model.rows == 0 ? 0 : unseen * model.bytes / model.rows);
    }

private:
    struct sum {
        void add(std::int64_t more_rows, std::int64_t more_bytes) noexcept
        {
            rows += static_cast<std::uint64_t>(more_rows);
            bytes += static_cast<std::uint64_t>(more_bytes);
        }

        std::uint64_t rows = 0;
        std::uint64_t bytes = 0;
    };

    sum all_;
    sum cut_;
};

} // namespace skein::backend
