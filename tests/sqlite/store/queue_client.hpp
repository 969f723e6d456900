#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/claim.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/sweep.hpp"
#include "support/plain_connection.hpp"
#include "support/write_transaction.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::sqlite::store {

/// Creates or repairs the main schema in a transaction of its own.
void create_queue_tables(const support::plain_connection& file);

/// One connection to a file with queues; each call is a transaction of its own, as the runtime
/// would run it. The queue is "q" unless another is named.
class queue_client {
public:
    explicit queue_client(const std::filesystem::path& path);

    std::int64_t enqueue(const core::new_job& job, std::int64_t now);
    std::int64_t enqueue(std::string_view payload, std::int64_t now);

    std::optional<core::claimed_job> claim(std::int64_t now, std::int64_t visibility = 30,
                                           std::string_view worker = "w");
    std::vector<core::claimed_job> claim_many(std::int64_t max_count, std::int64_t now,
                                              std::int64_t visibility = 30,
                                              std::string_view worker = "w");

    job_claim_result claim_some(std::int64_t max_count, std::int64_t now);

    /// The payload of a claim, or "none".
    std::string claim_payload(std::int64_t now, std::int64_t visibility = 30);

    bool has_work(std::int64_t now) { return has_claim_work(db_, "q", now); }
    std::optional<std::int64_t> next_claim_at(std::int64_t now)
    {
        const auto next = next_job_claim_at(db_, "q", now);
        return next ? std::optional(next->rounded_up()) : std::nullopt;
    }
    std::optional<std::int64_t> next_change_at(std::int64_t now)
    {
        const auto next = forecast_queue(db_, "q", now).next_change;
        return next ? std::optional(next->rounded_up()) : std::nullopt;
    }
    std::int64_t sweep_expired(std::int64_t now);

    bool ack(const core::job_fence& fence, std::int64_t now);
    retry_outcome retry(const core::job_fence& fence, std::int64_t delay, std::string_view error,
                        std::int64_t now);
    bool fail(const core::job_fence& fence, std::string_view error, std::int64_t now);
    bool extend(const core::job_fence& fence, std::int64_t seconds, std::int64_t now);
    bool release(const core::job_fence& fence, std::int64_t now);
    bool snooze(const core::job_fence& fence, std::int64_t delay, std::int64_t now);
    bool cancel(std::int64_t id);
    bool cancel(std::string_view queue, std::int64_t id);

    [[nodiscard]] const support::plain_connection& file() const noexcept { return file_; }
    [[nodiscard]] session& db() noexcept { return db_; }

    /// Runs `function` in a write transaction.
    template <class Function>
    auto write(Function&& function)
    {
        return support::in_write_transaction(file_, std::forward<Function>(function));
    }

    /// Columns of a live job or a dead letter, joined by "|"; empty if there is no such row.
    [[nodiscard]] std::string live(std::int64_t id, const std::string& columns) const;
    [[nodiscard]] std::string dead(std::int64_t id, const std::string& columns) const;

private:
    support::plain_connection file_;
    session db_;
};

/// The fence as programs have it that know only their worker's name.
[[nodiscard]] core::job_fence unfenced(const core::job_fence& fence);

} // namespace skein::sqlite::store
