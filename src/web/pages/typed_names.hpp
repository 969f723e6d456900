#pragma once

#include "web/pages/page.hpp"

namespace skein::web {

/// Returns the request without the spaces around the names that were typed into its fields. A name
/// keeps them if the database has it so.
[[nodiscard]] asio::awaitable<context_ptr> with_trimmed_names(context_ptr ctx);

} // namespace skein::web
