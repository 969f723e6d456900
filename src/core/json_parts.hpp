#pragma once

#include <string_view>
#include <vector>

namespace skein::core {

/// Splits a valid JSON array into its elements, or an object into its names and values, in turn.
/// Each part is JSON, byte for byte as it is in `text`, which a parser would not preserve.
[[nodiscard]] std::vector<std::string_view> split_json(std::string_view text);

} // namespace skein::core
