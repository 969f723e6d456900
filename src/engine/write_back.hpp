#pragma once

#include <cstdint>
#include <string>

namespace skein::engine {

/// Asks the system to begin writing the first `bytes` of a file to the disk, and does not wait for
/// that. A later sync then has less to wait for. It is only a hint: nothing becomes durable, and
/// that sync still reports every error.
///
/// Not for a file that SQLite locks: this closes a descriptor of it, which would end the locks.
void begin_write_back(const std::string& file, std::int64_t bytes) noexcept;

} // namespace skein::engine
