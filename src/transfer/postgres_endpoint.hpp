#pragma once

#include "transfer/endpoint.hpp"

#include <memory>
#include <string>

namespace skein::transfer {

/// Connects to a server, and waits until no other transfer uses the schema.
/// `schema`: as in `transfer_options`.
[[nodiscard]] std::unique_ptr<endpoint> open_postgres(const std::string& connection_string,
                                                      const std::string& schema);

} // namespace skein::transfer
