#pragma once

#include "backend/scheduler.hpp"
#include "postgres/engine/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::postgres {

/// The schedules of a database.
class server_scheduler final : public backend::scheduler {
public:
    explicit server_scheduler(const std::shared_ptr<server_engine>& engine) : scheduler(engine) {}

    /// See `server_engine::clock_argument`.
    [[nodiscard]] std::optional<double> clock_argument() const
    {
        return static_cast<const server_engine&>(*engine()).clock_argument();
    }

    runtime::request<void> add(backend::new_schedule definition) const override;
    runtime::request<bool> update(std::string name, backend::schedule_change change) const override;
    runtime::request<bool> remove(std::string name) const override;
    runtime::request<bool> pause(std::string name) const override;
    runtime::request<bool> resume(std::string name) const override;
    runtime::request<std::optional<enqueued_job>> run_now(std::string name) const override;
    runtime::request<std::vector<schedule>> list() const override;
    runtime::request<list_page<schedule>> list(backend::schedule_filter filter, std::int64_t limit,
                                               std::optional<std::string> after) const override;
    runtime::request<std::optional<schedule>> find(std::string name) const override;
    runtime::request<std::optional<clock::wall_time>> next_due() const override;
    runtime::request<std::optional<backend::tick_backoff>>
    tick(const std::optional<backend::tick_backoff>& last, bool waits) const override;

private:
    [[nodiscard]] std::shared_ptr<const server_scheduler> self() const
    {
        return std::static_pointer_cast<const server_scheduler>(shared_from_this());
    }
};

} // namespace skein::postgres
