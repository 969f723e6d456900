#pragma once

#include <cstddef>
#include <string_view>

namespace skein::core {

/// Deeper than any real message, and shallow enough for every decoder's stack.
inline constexpr int max_json_depth = 128;

/// The size limit of a payload's headers, encoded as JSON.
inline constexpr std::size_t max_headers_bytes = 8192;

/// Throws `core::invalid_payload` unless `text` is one JSON value that every strict decoder can
/// read: any value at the top, valid UTF-8, no byte order mark, no comments. Also refuses lone
/// surrogates, numbers that a double cannot hold, and nesting deeper than `max_json_depth`.
///
/// The text begins with "payload must be valid JSON: " or "payload is valid JSON but cannot be
/// decoded: ". Except for nesting, it ends with "at line N column N"; columns count bytes from 1.
void require_json(std::string_view text);

/// Whether `require_json` accepts the text.
[[nodiscard]] bool is_json(std::string_view text);

/// The fast path of `require_json`: one pass, ten times as fast as a parser. `true` means that the
/// text is accepted. `false` is inconclusive: it is also returned for rare valid texts, such as
/// those with an escaped surrogate pair or a very long number.
[[nodiscard]] bool is_plain_json(std::string_view text) noexcept;

} // namespace skein::core
