#pragma once

#include "backend/queue.hpp"
#include "runtime/operation.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/queue/sources.hpp"

#include <skein/job_info.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::operations {

class file_queue;

/// The queues that a claim takes from, and where it waits for them.
struct claim_target {
    std::vector<const file_queue*> queues; ///< in order of preference
    std::shared_ptr<engine::wait_source> source;
    std::string wait_key; ///< equal exactly if the queues are equal
};

/// A queue in an SQLite file. Each verb makes an operation, which the engine runs on its strand.
class file_queue final : public backend::queue {
public:
    file_queue(const std::shared_ptr<engine::file_engine>& engine, std::string_view name,
               backend::queue_defaults settings);

    const std::string& name() const noexcept override { return source->name; }
    bool is_same_as(const backend::queue& other) const noexcept override;
    std::shared_ptr<const backend::workflows> make_workflows() const override;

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
    runtime::request<bool> change(std::int64_t id, core::job_change changes) const override;
    backend::bulk_operation change_many(core::job_filter filter,
                                        core::job_change changes) const override;
    runtime::request<bool> request_stop(std::int64_t id) const override;
    backend::bulk_operation set_paused(bool is_paused) const override;
    backend::bulk_step repair_future_times() const override;
    backend::bulk_operation sweep() const override;

    // waiting_lists.cpp
    runtime::request<core::list_standing> standing_at_list(std::string list,
                                                           core::job_fence fence) const override;
    runtime::request<bool> speed_up_lists(core::list_rate rate) const override;

    // inspect.cpp
    runtime::request<std::optional<job_info>> find(std::int64_t id) const override;
    runtime::request<list_page<job_info>> list(core::job_filter filter,
                                               const std::optional<backend::job_cursor>& after,
                                               std::int64_t limit) const override;
    runtime::request<list_page<job_info>>
    list_finished(const std::optional<backend::job_cursor>& after,
                  std::int64_t limit) const override;
    runtime::request<queue_counts> counts() const override;
    runtime::request<core::job_standing> standing(std::int64_t id) const override;
    runtime::request<bool> is_paused() const override;
    runtime::request<std::optional<clock::wall_time>> next_due() const override;

    // key_counts.cpp
    runtime::request<std::vector<key_count>> key_counts(std::int64_t limit) const override;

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

    // For the operations, on the strand.

    const std::shared_ptr<queue_source> source;

    [[nodiscard]] engine::file_engine& file() const noexcept
    {
        return static_cast<engine::file_engine&>(*engine());
    }

    [[nodiscard]] std::shared_ptr<const file_queue> self() const
    {
        return std::static_pointer_cast<const file_queue>(shared_from_this());
    }

private:
    claim_target target_; ///< this queue alone
};

// Operations on the jobs of all queues of a file.

[[nodiscard]] runtime::request<std::optional<job_info>> find_job(engine::file_engine& engine,
                                                                 std::int64_t id);

[[nodiscard]] runtime::request<std::vector<backend::job_texts>>
read_job_texts(engine::file_engine& engine, std::int64_t highest_id, std::int64_t limit,
               std::optional<job_state> state);

[[nodiscard]] runtime::request<std::map<std::string, queue_counts>>
count_queues(engine::file_engine& engine);

/// Counts the jobs of all queues, inside a read operation.
[[nodiscard]] std::map<std::string, queue_counts> count_queues(session& db, core::exact_time now);

[[nodiscard]] queue_settings read_queue_settings(session& db, std::string_view queue);
[[nodiscard]] backend::capacity_status read_capacity(session& db, std::string_view queue);

} // namespace skein::sqlite::operations
