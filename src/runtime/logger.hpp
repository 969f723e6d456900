#pragma once

#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/log.hpp>

#include <cstddef>
#include <map>
#include <string>

namespace skein::runtime {

/// Passes the lines of one database to the user's log, and summarizes repeated warnings. It has no
/// timer, which would keep the user's context running. Used on the strand only.
///
/// A line is dropped if logging fails, for example when memory runs out.
class logger {
public:
    logger(std::string database, log_function target, const clock& time);

    void log(log_level level, const std::string& text) noexcept;

    /// Logs a warning about a lasting condition, unless the same one was logged in the last minute.
    void warn_occasionally(const std::string& text) noexcept;

    /// Writes the summaries whose minute is over, or all of them.
    void summarize_due() noexcept;
    void summarize_all() noexcept { summarize(steady_time::max()); }

    /// Stops calling the user's function, whose captures may be about to end.
    void fall_back_to_default() noexcept;

private:
    /// The similar warnings of one minute.
    struct repetition {
        steady_time ends_at;
        std::size_t count = 0;
        std::string last_omitted = {}; ///< empty if all have been written
    };

    [[nodiscard]] repetition& count(const std::string& pattern);
    void summarize(steady_time now) noexcept;
    void write(log_level level, const std::string& text) const;

    const std::string database_;
    log_function target_;
    const clock& clock_;
    std::map<std::string, repetition> repetitions_; ///< by pattern
    steady_time next_end_ = steady_time::max();
};

} // namespace skein::runtime
