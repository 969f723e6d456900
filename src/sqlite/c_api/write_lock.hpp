#pragma once

#include "sqlite/c_api/connection.hpp"

#include <cstdint>
#include <optional>

namespace skein::sqlite {

/// Finds out whether another connection is writing to a file in WAL mode. It needs no permission to
/// write, and starts no transaction. Call it after the connection's first read.
///
/// Returns: nothing if nobody writes; otherwise a number that changes with each commit.
[[nodiscard]] std::optional<std::uint32_t> find_open_write(connection reader);

} // namespace skein::sqlite
