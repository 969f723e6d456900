#pragma once

#include "backend/workflows.hpp"
#include "postgres/engine/engine.hpp"

#include <memory>

namespace skein::postgres {

[[nodiscard]] std::shared_ptr<const backend::workflows>
make_workflows(std::shared_ptr<server_engine> engine);

} // namespace skein::postgres
