#pragma once

#include <skein/payload.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {

/// Encodes headers as they are stored: a JSON object of strings. Returns `nullopt` if there are
/// none. Throws `errc::invalid_argument` for invalid headers; see `headers`.
[[nodiscard]] std::optional<std::string> header_text(const headers& values);

/// Decodes stored headers. Another program may have written them, so anything other than the
/// strings of a JSON object is ignored.
[[nodiscard]] headers read_headers(std::string_view text);

} // namespace skein::backend
