#pragma once

#include "backend/queue.hpp"
#include "postgres/engine/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

class server_queue;

/// The source that is notified when the jobs of a queue change; see `waiter::sources`.
[[nodiscard]] inline std::string queue_source(std::string_view queue)
{
    return "queue " + std::string(queue);
}

/// The queues that a claim takes jobs from, in order of preference.
struct claim_targets {
    void add(const server_queue& queue);

    std::vector<const server_queue*> queues;
    std::string wait_key = "jobs"; ///< see `waiter::wait_key`
};

/// A queue on a PostgreSQL server. Each group of functions is defined in the file that its comment
/// names, and has its statements in the file of the same name in `sql/queue`.
class server_queue final : public backend::queue {
public:
    server_queue(const std::shared_ptr<server_engine>& engine, std::string_view name,
                 backend::queue_defaults settings)
        : queue(engine, settings), name_(name), source_(queue_source(name))
    {
        targets_.add(*this);
    }

    [[nodiscard]] const std::string& name() const noexcept override { return name_; }
    [[nodiscard]] const std::string& source() const noexcept { return source_; }

    [[nodiscard]] std::shared_ptr<const server_queue> self() const
    {
        return std::static_pointer_cast<const server_queue>(shared_from_this());
    }

    /// See `server_engine::clock_argument`.
    [[nodiscard]] std::optional<double> clock_argument() const
    {
        return static_cast<const server_engine&>(*engine()).clock_argument();
    }

    bool is_same_as(const backend::queue& other) const noexcept override
    {
        return engine() == other.engine() && name_ == other.name();
    }

    // enqueue.cpp
    runtime::request<std::vector<enqueued_job>> enqueue(backend::new_jobs&& jobs) const override;

    // claim.cpp
    std::shared_ptr<const backend::scheduler> make_scheduler() const override;
    std::shared_ptr<const backend::worker_registry> make_registry() const override;
    runtime::request<std::vector<job>> claim(backend::job_claim_request request,
                                             runtime::timeout timeout) const override;
    std::shared_ptr<const backend::claim_source>
    choice(std::vector<std::shared_ptr<const backend::queue>> queues) const override;
    runtime::request<std::shared_ptr<backend::job_lease>>
    attach(core::job_fence fence) const override;

    // finish.cpp
    runtime::request<std::vector<retry_outcome>> finish(backend::job_updates&& updates,
                                                        backend::lock_wait waiting) const override;
    runtime::request<std::vector<backend::lease_status>>
    check(std::vector<std::shared_ptr<backend::job_lease>> leases) const override;
    runtime::request<bool> save_checkpoint(std::shared_ptr<backend::job_lease> lease,
                                           std::string state) const override;

    // control.cpp
    runtime::request<bool> cancel(std::int64_t id) const override;
    backend::bulk_operation cancel_many(core::job_filter filter) const override;
    runtime::request<bool> change(std::int64_t id, core::job_change change) const override;
    backend::bulk_operation change_many(core::job_filter filter,
                                        core::job_change changes) const override;
    runtime::request<bool> request_stop(std::int64_t id) const override;
    backend::bulk_operation set_paused(bool is_paused) const override;
    backend::bulk_step repair_future_times() const override;

    // settings.cpp
    runtime::request<bool> replace_settings(queue_settings settings) const override;
    runtime::request<bool> replace_key_settings(std::string key,
                                                key_settings settings) const override;
    runtime::request<queue_settings> find_settings() const override;
    runtime::request<key_settings> find_key_settings(std::string key) const override;
    runtime::request<list_page<configured_key>> configured_keys(std::optional<std::string> after,
                                                                std::int64_t limit) const override;

    // capacity.cpp
    runtime::request<queue_excess> count_excess(core::capacity limits) const override;
    backend::bulk_operation count_earlier_jobs() const override;
    runtime::request<queue_usage> usage() const override;
    runtime::request<std::optional<backend::capacity_status>>
    next_capacity_status(std::optional<backend::capacity_status> known,
                         runtime::timeout timeout) const override;

    // dead_letters.cpp
    backend::bulk_operation sweep() const override;
    runtime::request<bool> redrive(std::int64_t id,
                                   std::optional<std::string> new_payload) const override;
    backend::bulk_operation redrive_many(core::dead_letter_filter filter) const override;
    runtime::request<bool> remove_dead_letter(std::int64_t id) const override;
    backend::bulk_operation remove_dead_letters(core::dead_letter_filter filter,
                                                core::retention_limits limits) const override;

    // waiting_lists.cpp
    runtime::request<core::list_standing> standing_at_list(std::string list,
                                                           core::job_fence fence) const override;
    runtime::request<bool> speed_up_lists(core::list_rate rate) const override;

    // workflows.cpp
    std::shared_ptr<const backend::workflows> make_workflows() const override;

    // inspect.cpp
    runtime::request<std::optional<job_info>> find(std::int64_t id) const override;
    runtime::request<std::optional<job_info>> find_dead_letter(std::int64_t id) const override;
    runtime::request<list_page<job_info>> list(core::job_filter filter,
                                               const std::optional<backend::job_cursor>& after,
                                               std::int64_t limit) const override;
    runtime::request<list_page<job_info>>
    list_finished(const std::optional<backend::job_cursor>& after,
                  std::int64_t limit) const override;
    runtime::request<list_page<job_info>>
    list_dead_letters(core::dead_letter_filter filter,
                      const std::optional<backend::job_cursor>& after,
                      std::int64_t limit) const override;
    runtime::request<queue_counts> counts() const override;
    runtime::request<std::vector<key_count>> key_counts(std::int64_t limit) const override;
    runtime::request<core::job_standing> standing(std::int64_t id) const override;
    runtime::request<bool> is_paused() const override;
    runtime::request<std::optional<clock::wall_time>> next_due() const override;

private:
    const std::string name_;
    const std::string source_;
    claim_targets targets_; ///< this queue alone
};

} // namespace skein::postgres
