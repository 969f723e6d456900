#pragma once

#include "backend/workflows.hpp"
#include "runtime/engine.hpp"

#include <memory>

namespace skein::sqlite::operations {

[[nodiscard]] std::shared_ptr<const backend::workflows>
make_file_workflows(std::shared_ptr<runtime::engine> engine);

} // namespace skein::sqlite::operations
