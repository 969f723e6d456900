#pragma once

#include "operations/lease_keeper.hpp"
#include "operations/queue/file_queue.hpp"
#include "operations/set_unit.hpp"
#include "port/job_lease.hpp"
#include "port/lease_book.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace skein::operations {

/// Finishes jobs of one file by their leases. Neighbours that end alike share a statement.
class finish_jobs_unit final : public set_unit {
public:
    finish_jobs_unit(port::ended_jobs&& ended, bool waits_for_lock)
        : ended_(std::move(ended)), waits_for_lock_(waits_for_lock)
    {
        result.reserve(ended_.size());
    }

    void run_together(std::span<engine::unit* const> alike, engine::batch& batch) override;
    void awaited() noexcept override;
    void transaction_ends(engine::batch& tx) override;
    void committed() noexcept override;
    bool waits_for_lock() const noexcept override { return waits_for_lock_; }

    /// What an extension has found out.
    [[nodiscard]] port::heartbeat heartbeat_of(std::size_t job) const;

    std::vector<retry_outcome> result;

private:
    void find_stopping(engine::batch& batch);

    port::ended_jobs ended_;
    std::vector<port::job_lease*> stopping_; ///< those that were asked to stop
    bool waits_for_lock_;
    /// Until when each job is still leased, because it was extended or a user's savepoint undid its
    /// end. Empty unless a user's transaction has ended.
    std::vector<std::optional<std::int64_t>> still_leased_;
    std::int64_t done_at_ = 0; ///< epoch seconds
};

[[nodiscard]] std::vector<port::heartbeat> extend_jobs(engine::batch& batch,
                                                       lease_keeper::leases held);

} // namespace skein::operations
