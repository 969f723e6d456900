#pragma once

#include "backend/bulk.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/job_info.hpp>
#include <skein/results.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace skein::backend {

/// The object behind a `results` handle.
class results : public std::enable_shared_from_this<results> {
public:
    results(const results&) = delete;
    results& operator=(const results&) = delete;
    virtual ~results() = default;

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }

    /// Stores JSON text for `ttl` seconds. 0 keeps it until it is pruned.
    [[nodiscard]] virtual runtime::request<void> save(std::int64_t job_id, std::string text,
                                                      std::int64_t ttl) const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<std::string>>
    get(std::int64_t job_id) const = 0;

    /// Waits until the job has ended. The result is empty on timeout.
    [[nodiscard]] virtual runtime::request<std::optional<job_end>>
    wait(std::int64_t job_id, runtime::timeout timeout) const = 0;

    /// Reads how a job that is no longer live has ended. It neither creates nor upgrades tables, so
    /// an engine whose waits do that overrides it.
    [[nodiscard]] virtual runtime::request<std::optional<job_end>>
    find_end(std::int64_t job_id) const
    {
        return wait(job_id, {std::chrono::seconds::zero()});
    }

    /// Waits until the job's progress differs from `last`. The result is empty if the job has
    /// ended.
    [[nodiscard]] virtual runtime::request<std::optional<job_progress>>
    next_progress(std::int64_t job_id, std::optional<job_progress> last) const = 0;

    /// Removes the results that have expired, are more than `older_than` seconds old, or are not
    /// among the newest `keep`.
    [[nodiscard]] virtual bulk_operation prune(std::optional<std::int64_t> older_than,
                                               std::optional<std::int64_t> keep) const = 0;

protected:
    explicit results(std::shared_ptr<runtime::engine> engine) : engine_(std::move(engine)) {}

private:
    const std::shared_ptr<runtime::engine> engine_;
};

} // namespace skein::backend
