#pragma once

#include "backend/driver.hpp"
#include "postgres/engine/engine.hpp"

#include <memory>
#include <string>
#include <vector>

namespace skein::postgres {

// The steps of maintenance that concern no single queue or topic; see `backend::driver`. None of
// them creates tables.

[[nodiscard]] runtime::request<bool> has_tables(backend::feature feature);
[[nodiscard]] runtime::request<std::vector<std::string>> queues_with_dead_letters();
[[nodiscard]] runtime::request<std::vector<std::string>> queues_with_notices();
[[nodiscard]] runtime::request<std::vector<std::string>> topics();
[[nodiscard]] runtime::request<bool> stop_cleanup(std::string_view rows);
[[nodiscard]] backend::bulk_operation
prune_finished_jobs(const std::shared_ptr<server_engine>& server);
[[nodiscard]] backend::bulk_operation
prune_unique_keys(const std::shared_ptr<server_engine>& server);
[[nodiscard]] backend::bulk_operation repair_queues(const std::shared_ptr<server_engine>& server);

} // namespace skein::postgres
