#pragma once

#include "command/format/json.hpp"
#include "command/terminal/output.hpp"

#include <skein/channel.hpp>
#include <skein/schedule.hpp>
#include <skein/stream_event.hpp>

#include <array>
#include <string>
#include <string_view>

namespace skein::command {

/// Format an event or a notification as a line of output: its payload or, with `--json`, an object
/// with everything.
[[nodiscard]] std::string line_of(const output& out, std::string_view topic,
                                  const stream_event& event);
[[nodiscard]] std::string line_of(const output& out, const notification& note);

/// The names of `missed_occurrences`, in their order.
inline constexpr std::array<std::string_view, 3> missed_names{"all", "once", "skip"};

/// Returns a schedule as JSON.
[[nodiscard]] json_object object_of(const skein::schedule& schedule);

} // namespace skein::command
