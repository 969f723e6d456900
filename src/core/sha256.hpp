#pragma once

#include <string>
#include <string_view>

namespace skein::core {

/// Returns the SHA-256 of the bytes (FIPS 180-4) as 64 hexadecimal digits in lower case. None of
/// skein's dependencies exports one.
[[nodiscard]] std::string sha256(std::string_view bytes);

} // namespace skein::core
