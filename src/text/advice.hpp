#pragma once

#include <string_view>

namespace skein::text {

/// Ends the library's error for a payload that is not text. It is for programmers, so the command
/// removes it.
inline constexpr std::string_view binary_payload_advice =
    ". For binary data, pass a value whose payload_codec has payload_format::bytes";

/// Occurs in an `errc::queue_full` for jobs that exceed the whole capacity. The command looks for
/// it, because its exit code must not suggest a retry then.
inline constexpr const char* never_fits_phrase = " can never fit into the queue ";

} // namespace skein::text
