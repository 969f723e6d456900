#pragma once

#include "log_file.hpp"

#include <skein/transport.hpp>

#include <asio/io_context.hpp>

#include <cstddef>
#include <vector>

namespace package_log {

/// Publishes each entry into the group of its package, in the log's order within each package.
///
/// Increments `published` for each committed entry. `entries` and `published` must live until all
/// are published.
void start_publishing(asio::io_context& context, const skein::transport& events,
                      const std::vector<log_entry>& entries, std::size_t& published);

} // namespace package_log
