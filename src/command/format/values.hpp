#pragma once

#include "text/format.hpp"

#include <skein/clock.hpp>
#include <skein/job_keys.hpp>

#include <CLI/App.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

// The functions that read a value throw `CLI::ValidationError`.

/// Reads a decimal integer without a plus sign or leading zeros.
[[nodiscard]] std::int64_t parse_integer(const std::string& text, std::int64_t minimum);

/// Reads "90s", "1.5h", "500ms", "2min", "1h30m", "7d", "0" or "forever".
[[nodiscard]] duration parse_duration(const std::string& text);

/// Reads "2026-12-24", "2026-12-24 9:00", "2026-12-24T18:00:30.5" or "10min ago". The time is local
/// unless "Z", "UTC" or an offset such as "+01:00" follows. A local time must occur exactly once.
[[nodiscard]] clock::wall_time parse_time(const std::string& text);

/// Adds an option whose value `read` parses and stores. Its errors get the name of the option.
CLI::Option& add_parsed(CLI::App& command, const std::string& name, const std::string& type,
                        const std::function<void(const std::string&)>& read,
                        const std::string& description);

/// Add an option that takes a duration or a timestamp.
CLI::Option& add_duration(CLI::App& command, const std::string& name, duration& value,
                          const std::string& description);
CLI::Option& add_duration(CLI::App& command, const std::string& name,
                          std::optional<duration>& value, const std::string& description);
CLI::Option& add_time(CLI::App& command, const std::string& name,
                      std::optional<clamped_time>& value, const std::string& description);

/// The values of `--delay` and `--at`.
struct due_arguments {
    std::optional<duration> delay;
    std::optional<clamped_time> moment;

    /// Returns the one that was given, if any. Throws `failure` if both were.
    [[nodiscard]] std::optional<due_time> time() const;
};

using text::counted;
using text::distance;
using text::grouped;

/// Format an optional time for JSON output, and relative to now.
[[nodiscard]] std::optional<std::string> json_time(const std::optional<clock::wall_time>& time);
[[nodiscard]] std::string distance(const std::optional<clock::wall_time>& time);

/// Formats a local time: "Thu 2026-12-24 18:00:00 CET".
///
/// `zone`: "Europe/Berlin"; empty: the zone of the process. It becomes the zone of the process.
[[nodiscard]] std::string local_time(clock::wall_time time, const std::string& zone = {});

/// Quotes a name for a shell, if it needs that.
[[nodiscard]] std::string shell_word(const std::string& name);

/// Accepts these words in any case. As the `transform` of an option, it corrects their spelling.
[[nodiscard]] CLI::Validator one_of(const std::vector<std::string>& keywords);

} // namespace skein::command
