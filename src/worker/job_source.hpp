#pragma once

#include "backend/events.hpp"
#include "backend/queue.hpp"
#include "worker/run_settings.hpp"
#include "worker/task.hpp"

#include <skein/job.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace skein::worker {

/// A job that a worker holds.
class job_task final : public held_task<job, backend::job_lease> {
public:
    job_task(job claimed, std::int64_t spare_attempts)
        : held_task(std::move(claimed)), prefetch_{.spare_attempts = spare_attempts}
    {
    }

    std::string name() const override { return backend::name_of_job(held()->queue->name(), id()); }
    const std::string& source_name() const noexcept override { return held()->queue->name(); }
    std::optional<duration> time_in_queue() const noexcept override
    {
        return held()->time_in_queue();
    }
    testing::failed_attempt identity() const override
    {
        return {.source = held()->queue->name(), .id = id(), .attempt = attempt()};
    }
    bool is_crash_suspect() const noexcept override { return held()->is_crash_suspect(); }
    bool can_be_prefetched() const noexcept override
    {
        return prefetch_.admits(attempt(), held()->max_attempts, held()->had_lapsed);
    }
    std::shared_ptr<const core::suspended_wait> overrule(handled& outcome) const override;
    std::int64_t attempt() const noexcept override { return held()->attempt; }

    [[nodiscard]] std::int64_t id() const noexcept { return held()->fence.id; }

private:
    const core::prefetch_limits prefetch_;
};

/// Supplies the jobs of one or more queues in one database.
class job_source final : public task_source {
public:
    /// Throws `errc::invalid_argument`.
    job_source(std::shared_ptr<const backend::claim_source> source, run_settings settings,
               handler_function<job> handler);

    const std::shared_ptr<runtime::engine>& engine() const noexcept override
    {
        return source_->engine();
    }
    const char* item_name() const noexcept override { return "jobs"; }
    duration shortest_lease() const override;
    bool has_growing_lease(const task& claimed) const override;
    std::shared_ptr<const backend::scheduler> make_scheduler() const override
    {
        return source_->queues().front()->make_scheduler();
    }
    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return source_->queues().front()->make_registry();
    }
    worker_info describe() const override;
    task_claim make_claim(const claim_size& size, claim_kind kind) override;
    asio::awaitable<handled> handle(task& claimed) override;
    const detail::batch_function* batch_handler() const override { return handler_.batches.get(); }
    asio::awaitable<bool> has_backlog() const override;
    std::int64_t count_refusal(const task& refused) override;
    finish_request finish(const std::vector<ended_task>& ended,
                          backend::lock_wait waiting) const override;
    std::vector<throttled_queue> throttled_queues() const override;
    void check_result(const std::string& result) const override;
    void on_recorded(const task& ended, const verdict& decision, task_end end) override;

private:
    [[nodiscard]] std::shared_ptr<task> make_task(job claimed) const;
    [[nodiscard]] backend::job_action action_for(const verdict& decision) const;

    const std::shared_ptr<const backend::claim_source> source_;
    const run_settings settings_;
    const handler_function<job> handler_;
};

} // namespace skein::worker
