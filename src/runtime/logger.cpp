#include "runtime/logger.hpp"

#include "core/error_pattern.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

namespace skein::inline v1_0 {

void log_to_stderr(log_level level, std::string_view text)
{
    if (level != log_level::info) {
        // One call for the whole line, so that the lines of several threads do not mix.
        const std::string line =
            "skein: " + to_string(level) + ": " + runtime::in_one_line(std::string(text)) + '\n';
        static_cast<void>(std::fputs(line.c_str(), stderr));
    }
}

} // namespace skein::inline v1_0

namespace skein::runtime {

namespace {

constexpr std::chrono::minutes summary_interval{1};
constexpr std::size_t max_similar_warnings = 5;
constexpr std::size_t max_patterns = 1000;

template <class Write>
void ignore_failure_of(Write write) noexcept
{
    try {
        write();
    } catch (...) { // NOLINT(bugprone-empty-catch): there is nowhere to report it
    }
}

} // namespace

logger::logger(std::string database, log_function target, const clock& time)
    : database_(std::move(database)), target_(std::move(target)), clock_(time)
{
}

void logger::log(log_level level, const std::string& text) noexcept
{
    ignore_failure_of([&] {
        if (target_ && level == log_level::warning) {
            repetition& similar = count(core::error_pattern(text));
            if (similar.count > max_similar_warnings) {
                similar.last_omitted = text;
                return;
            }
        }
        write(level, text);
    });
}

void logger::warn_occasionally(const std::string& text) noexcept
{
    ignore_failure_of([&] {
        if (count(text).count == 1) {
            write(log_level::warning, in_one_line(text));
        }
    });
}

logger::repetition& logger::count(const std::string& pattern)
{
    const steady_time now = clock_.steady_now();
    summarize(repetitions_.size() < max_patterns ? now : steady_time::max());
    repetition& similar =
        repetitions_.try_emplace(pattern, repetition{now + summary_interval}).first->second;
    next_end_ = std::min(next_end_, similar.ends_at);
    ++similar.count;
    return similar;
}

void logger::summarize_due() noexcept
{
    if (!repetitions_.empty()) {
        summarize(clock_.steady_now());
    }
}

void logger::summarize(steady_time now) noexcept
{
    if (now < next_end_) {
        return;
    }
    next_end_ = steady_time::max();
    for (const auto& entry : repetitions_) {
        const repetition& similar = entry.second;
        if (similar.ends_at > now) {
            next_end_ = std::min(next_end_, similar.ends_at);
        } else if (!similar.last_omitted.empty()) {
            ignore_failure_of([&] {
                write(log_level::warning,
                      std::to_string(similar.count - max_similar_warnings) +
                          " more like this within a minute: " + similar.last_omitted);
            });
        }
    }
    std::erase_if(repetitions_, [now](const auto& entry) { return entry.second.ends_at <= now; });
}

void logger::fall_back_to_default() noexcept
{
    if (target_) {
        target_ = log_to_stderr;
    }
}

void logger::write(log_level level, const std::string& text) const
{
    if (target_) {
        target_(level, database_ + ": " + text);
    }
}

} // namespace skein::runtime
