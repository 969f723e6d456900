#pragma once

#include "backend/worker_registry.hpp"
#include "sqlite/engine/engine.hpp"

#include <memory>

namespace skein::sqlite::operations {

[[nodiscard]] std::shared_ptr<const backend::worker_registry>
make_worker_registry(std::shared_ptr<engine::file_engine> engine);

} // namespace skein::sqlite::operations
