#pragma once

#include "backend/driver.hpp"
#include "runtime/operation.hpp"
#include "sqlite/engine/engine.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <memory>
#include <vector>

namespace skein::sqlite::operations {

[[nodiscard]] runtime::request<bool> has_any_tables();

[[nodiscard]] runtime::request<inventory>
take_inventory(const std::shared_ptr<engine::file_engine>& engine);

[[nodiscard]] runtime::request<backend::storage_check>
check_file(const std::shared_ptr<engine::file_engine>& engine);

/// See `sqlite::find_open_write`.
[[nodiscard]] runtime::request<std::optional<std::uint32_t>> look_for_open_write();

} // namespace skein::sqlite::operations
