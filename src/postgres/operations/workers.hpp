#pragma once

#include "backend/worker_registry.hpp"
#include "postgres/engine/engine.hpp"

#include <memory>

namespace skein::postgres {

[[nodiscard]] std::shared_ptr<const backend::worker_registry>
make_worker_registry(std::shared_ptr<server_engine> engine);

} // namespace skein::postgres
