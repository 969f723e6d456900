#pragma once

#include "backend/bulk.hpp"
#include "runtime/engine.hpp"

#include <skein/asio.hpp>
#include <skein/parameters.hpp>

#include <cstddef>
#include <memory>

namespace skein::api {

/// Runs a bulk operation slice by slice, and returns how many rows it has changed or removed. A
/// cancellation or an error ends it between two slices; see `error::completed`.
[[nodiscard]] asio::awaitable<std::size_t> run_bulk(std::shared_ptr<runtime::engine> engine,
                                                    backend::bulk_operation steps,
                                                    progress_callback on_progress = {});

} // namespace skein::api
