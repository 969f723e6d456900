#pragma once

#include <skein/clock.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace skein::simulation {

/// Simulated time: a length, or the time since the run began.
using instant = std::chrono::milliseconds;

/// Time passes in steps of this length.
inline constexpr instant tick{50};
inline constexpr instant week = std::chrono::weeks{1};
inline constexpr instant long_ago = -std::chrono::hours{1};

/// What all parts of one run share: its time, its random choices, and its history.
class world {
public:
    explicit world(unsigned seed);

    // Time.

    [[nodiscard]] std::shared_ptr<skein::clock> clock() const;
    [[nodiscard]] instant now() const;
    /// Lets a tick pass, and rings the alarms that are due, in the order in which they were set.
    void advance();
    /// Lets a millisecond pass, and rings only the alarms that were set for so short a time. Those
    /// are the attempts to take the lock of a file.
    void ring_short_alarms();

    // The wall clock. In some runs it starts in 1970, as on a device without a battery.

    [[nodiscard]] bool is_clock_set() const { return is_clock_set_; }
    void set_wall_clock();
    /// Lets a day pass while the device is switched off, and starts the clock in 1970 again.
    void pass_night();
    /// When it was last set after a start in 1970.
    [[nodiscard]] instant set_at() const { return set_at_; }
    /// A negative step sets it back.
    void step_wall_clock(instant step);
    /// When it was last stepped or set.
    [[nodiscard]] instant stepped_at() const { return stepped_at_; }
    [[nodiscard]] bool was_set_back() const { return was_set_back_; }
    [[nodiscard]] instant wall_now() const;
    /// How far the wall clock is behind the latest time that it has shown.
    [[nodiscard]] instant lag() const
    {
        return std::max(latest_wall_ - wall_now(), instant::zero());
    }
    /// The last time at which it had a lag.
    [[nodiscard]] instant behind_at() const { return behind_at_; }
    /// `now` plus all steps ahead, except those from 1970.
    [[nodiscard]] instant apparent_now() const { return now() + steps_ahead_; }

    // The disk. It counts as full from the start of a flood until that has drained.

    void note_full_disk() { disk_full_at_ = now(); }
    [[nodiscard]] bool was_disk_full_since(instant time) const { return disk_full_at_ >= time; }
    [[nodiscard]] bool is_disk_full() const { return was_disk_full_since(now() - tick); }

    // Choices.

    [[nodiscard]] std::size_t below(std::size_t end) { return random_() % end; }
    [[nodiscard]] bool one_in(std::size_t count) { return below(count) == 0; }
    template <class Value>
    [[nodiscard]] Value one_of(std::initializer_list<Value> values)
    {
        return values.begin()[below(values.size())];
    }
    /// Returns a number of ticks up to `longest`, at least one.
    [[nodiscard]] instant up_to(instant longest);
    /// Returns a number of milliseconds up to `longest`.
    [[nodiscard]] instant milliseconds_up_to(instant longest);

    // History.

    /// Records what has happened to `subject`, such as "job 3". An empty subject concerns everyone.
    void note(std::string subject, std::string text);
    /// Records that an invariant is broken. Only the first call counts.
    void fail(const std::string& invariant, const std::vector<std::string>& subjects);

    /// Records that the run has reached a case, which simulation_test.cpp may require.
    void reach(const std::string& name) { reached_cases_.insert(name); }
    [[nodiscard]] const std::set<std::string>& reached_cases() const { return reached_cases_; }

    /// The broken invariant, followed by the latest history of its subjects.
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    [[nodiscard]] std::string history() const;
    [[nodiscard]] std::size_t events() const { return history_.size(); }

private:
    class simulated_clock;
    struct entry {
        instant time;
        std::string subject;
        std::string text;

        [[nodiscard]] std::string line() const;
    };

    std::shared_ptr<simulated_clock> clock_;
    std::mt19937 random_;
    bool is_clock_set_ = false;
    instant true_offset_; ///< of the wall clock from `now`, once it is set
    instant set_at_ = long_ago;
    bool was_set_back_ = false;
    instant latest_wall_{};
    instant behind_at_ = long_ago;
    instant disk_full_at_ = long_ago;
    instant stepped_at_ = long_ago;
    instant steps_ahead_{};
    std::vector<entry> history_;
    std::set<std::string> reached_cases_;
    std::optional<std::string> failure_;
};

/// Returns a text such as "2.05 s".
[[nodiscard]] std::string in_seconds(instant length);

} // namespace skein::simulation
