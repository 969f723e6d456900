#pragma once

#include "backend/results.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/queue/sources.hpp"
#include "sqlite/store/queue/results.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace skein::sqlite::operations {

/// The results of the jobs of all queues in a file, and waits for their progress and their end.
class file_results final : public backend::results {
public:
    explicit file_results(const std::shared_ptr<engine::file_engine>& engine);

    runtime::request<void> save(std::int64_t job_id, std::string text,
                                std::int64_t ttl) const override;
    runtime::request<std::optional<std::string>> get(std::int64_t job_id) const override;
    runtime::request<std::optional<job_end>> wait(std::int64_t job_id,
                                                  runtime::timeout timeout) const override;
    runtime::request<std::optional<job_progress>>
    next_progress(std::int64_t job_id, std::optional<job_progress> last) const override;
    backend::bulk_operation prune(std::optional<std::int64_t> older_than,
                                  std::optional<std::int64_t> keep) const override;

    // For the operations, on the strand.

    const std::shared_ptr<job_end_source> ends;

    [[nodiscard]] engine::file_engine& file() const noexcept
    {
        return static_cast<engine::file_engine&>(*engine());
    }

private:
    [[nodiscard]] std::shared_ptr<const file_results> self() const
    {
        return std::static_pointer_cast<const file_results>(shared_from_this());
    }
};

[[nodiscard]] job_end public_end(store::stored_job_end stored);

} // namespace skein::sqlite::operations
