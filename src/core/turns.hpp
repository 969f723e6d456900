#pragma once

#include "core/pace.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace skein::core {

/// How the permits of a rate limit are promised to jobs in advance. Times are epoch microseconds.
///
/// The jobs of a limit form a *line*, in which each occupies one *slot* of `spacing()`. A slot
/// determines the job's *turn*: the time at which a permit is free for it, if all jobs before it
/// have taken theirs on time.
class turn_rule {
public:
    /// No slot is later than this, and no length is longer, so that sums cannot overflow.
    static constexpr std::int64_t max_time = permit_spacing::max_time / 4;

    [[nodiscard]] static turn_rule of_pace(const pace& rate);
    /// `per` is in seconds.
    [[nodiscard]] static turn_rule of_windows(std::int64_t permits, std::int64_t per);

    [[nodiscard]] std::int64_t spacing() const noexcept { return spacing_; }

    /// The longest time between two turns of a line that is being served.
    [[nodiscard]] std::int64_t longest_gap() const noexcept;

    [[nodiscard]] std::int64_t turn_of(std::int64_t slot) const noexcept;

    /// The first slot of an empty line, if all permits are free at `now`.
    [[nodiscard]] std::int64_t first_slot(std::int64_t now) const noexcept;

    /// The first slot of an empty line, if no permit is free at `now`, nor for `wait` after it.
    [[nodiscard]] std::int64_t first_slot_after(std::int64_t now, std::int64_t wait) const noexcept;

    /// The last slot whose turn is not after `time`.
    [[nodiscard]] std::int64_t last_slot_until(std::int64_t time) const noexcept;

private:
    turn_rule(std::int64_t spacing, std::int64_t tolerance, std::int64_t window) noexcept;

    std::int64_t spacing_;
    std::int64_t tolerance_; ///< how far a burst lets a turn precede its slot
    std::int64_t window_;    ///< all slots of a window share one turn; 1 for a paced limit
};

/// Returns the stored label of the row that holds the turn of a job or a message. `source` is its
/// queue or its group. A label has only digits and slashes, so it holds the hash of that name.
[[nodiscard]] std::string ticket_label(std::string_view source, std::int64_t id);

} // namespace skein::core
