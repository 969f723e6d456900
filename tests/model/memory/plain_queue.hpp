#pragma once

#include "backend/queue.hpp"
#include "model/memory/plain_engine.hpp"
#include "runtime/time.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::memory {

class plain_queue final : public backend::queue {
public:
    plain_queue(const std::shared_ptr<plain_engine>& engine, std::string_view name,
                backend::queue_defaults settings)
        : queue(engine, settings), jobs_(engine->jobs()), name_(name)
    {
    }

    // Used by steps.

    [[nodiscard]] kept_jobs& jobs() const noexcept { return jobs_; }
    [[nodiscard]] std::int64_t now() const noexcept
    {
        return runtime::to_seconds(engine()->wall_now());
    }

    const std::string& name() const noexcept override { return name_; }
    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return nullptr;
    }
    runtime::request<core::job_standing> standing(std::int64_t /*id*/) const override
    {
        throw std::logic_error("the model does not explain jobs");
    }
    runtime::request<core::list_standing> standing_at_list(std::string /*list*/,
                                                           core::job_fence /*fence*/) const override
    {
        throw std::logic_error("the model has no rate limits");
    }
    runtime::request<bool> speed_up_lists(core::list_rate /*rate*/) const override
    {
        throw std::logic_error("the model has no rate limits");
    }
    std::shared_ptr<const backend::scheduler> make_scheduler() const override { return nullptr; }
    bool is_same_as(const backend::queue& other) const noexcept override;
    std::shared_ptr<const backend::claim_source>
    choice(std::vector<std::shared_ptr<const backend::queue>> all) const override;
    runtime::request<std::vector<job>> claim(backend::job_claim_request wish,
                                             runtime::timeout timeout) const override;
    runtime::request<std::vector<enqueued_job>> enqueue(backend::new_jobs&& jobs) const override;
    runtime::request<std::vector<retry_outcome>> finish(backend::job_updates&& ended,
                                                        backend::lock_wait waiting) const override;
    runtime::request<std::shared_ptr<backend::job_lease>>
    attach(core::job_fence fence) const override;
    runtime::request<std::vector<backend::lease_status>>
    check(std::vector<std::shared_ptr<backend::job_lease>> leases) const override;
    runtime::request<bool> save_checkpoint(std::shared_ptr<backend::job_lease> lease,
                                           std::string state) const override;
    runtime::request<std::optional<job_info>> find(std::int64_t id) const override;
    runtime::request<list_page<job_info>> list(core::job_filter filter,
                                               const std::optional<backend::job_cursor>& after,
                                               std::int64_t limit) const override;
    runtime::request<list_page<job_info>>
    list_finished(const std::optional<backend::job_cursor>& after,
                  std::int64_t limit) const override;
    runtime::request<queue_counts> counts() const override;
    runtime::request<std::vector<key_count>> key_counts(std::int64_t limit) const override;
    runtime::request<bool> is_paused() const override;
    runtime::request<std::optional<clock::wall_time>> next_due() const override;
    runtime::request<bool> cancel(std::int64_t id) const override;
    backend::bulk_operation cancel_many(core::job_filter filter) const override;
    runtime::request<bool> change(std::int64_t id, core::job_change requested) const override;
    backend::bulk_operation change_many(core::job_filter filter,
                                        core::job_change changes) const override;
    runtime::request<bool> request_stop(std::int64_t id) const override;
    backend::bulk_operation set_paused(bool is_paused) const override;
    runtime::request<bool> replace_settings(queue_settings stored) const override;
    runtime::request<bool> replace_key_settings(std::string key,
                                                key_settings stored) const override;
    runtime::request<queue_settings> find_settings() const override { refuse_settings(); }
    runtime::request<queue_excess> count_excess(core::capacity /*limits*/) const override
    {
        refuse_settings();
    }
    backend::bulk_operation count_earlier_jobs() const override { refuse_settings(); }
    runtime::request<queue_usage> usage() const override { refuse_settings(); }
    runtime::request<std::optional<backend::capacity_status>>
    next_capacity_status(std::optional<backend::capacity_status> /*known*/,
                         runtime::timeout /*timeout*/) const override
    {
        refuse_settings();
    }
    runtime::request<key_settings> find_key_settings(std::string /*key*/) const override
    {
        refuse_settings();
    }
    runtime::request<list_page<configured_key>>
    configured_keys(std::optional<std::string> /*after*/, std::int64_t /*limit*/) const override
    {
        refuse_settings();
    }
    backend::bulk_operation sweep() const override;
    runtime::request<std::optional<job_info>> find_dead_letter(std::int64_t id) const override;
    runtime::request<list_page<job_info>>
    list_dead_letters(core::dead_letter_filter filter,
                      const std::optional<backend::job_cursor>& after,
                      std::int64_t limit) const override;
    runtime::request<bool> redrive(std::int64_t id,
                                   std::optional<std::string> new_payload) const override;
    backend::bulk_operation redrive_many(core::dead_letter_filter filter) const override;
    runtime::request<bool> remove_dead_letter(std::int64_t id) const override;
    backend::bulk_operation remove_dead_letters(core::dead_letter_filter filter,
                                                core::retention_limits limits) const override;

private:
    [[noreturn]] static void refuse_settings()
    {
        throw std::logic_error("the model only applies keep_finished and the limits of keys");
    }

    [[nodiscard]] std::shared_ptr<const plain_queue> self() const
    {
        return std::static_pointer_cast<const plain_queue>(shared_from_this());
    }

    kept_jobs& jobs_; ///< owned by the engine
    const std::string name_;
};

} // namespace skein::memory
