#pragma once

#include "backend/driver.hpp"
#include "postgres/engine/engine.hpp"

#include <skein/asio.hpp>
#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <memory>
#include <vector>

namespace skein::postgres {

// `database::has_tables`, `inspect` and `check`. None of them creates or upgrades tables.

[[nodiscard]] asio::awaitable<bool> has_any_tables(std::shared_ptr<server_engine> engine);

[[nodiscard]] asio::awaitable<inventory> take_inventory(std::shared_ptr<server_engine> engine);

[[nodiscard]] asio::awaitable<backend::storage_check>
check_server(std::shared_ptr<server_engine> engine);

} // namespace skein::postgres
