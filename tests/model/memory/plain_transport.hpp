#pragma once

#include "backend/transport.hpp"
#include "model/memory/plain_engine.hpp"
#include "runtime/time.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skein::memory {

class plain_transport final : public backend::transport {
public:
    plain_transport(const std::shared_ptr<plain_engine>& engine, message_groups& groups,
                    const backend::transport_settings& settings)
        : transport(engine, settings), groups_(groups)
    {
    }

    // Used by steps.

    [[nodiscard]] message_groups& groups() const noexcept { return groups_; }
    [[nodiscard]] double now() const noexcept { return runtime::to_epoch(engine()->wall_now()); }

    bool is_same_as(const backend::transport& other) const noexcept override;
    runtime::request<std::vector<published_message>>
    publish(backend::new_messages messages) const override;
    runtime::request<std::vector<message>> claim(backend::message_claim_request wish,
                                                 runtime::timeout timeout) const override;
    runtime::request<std::vector<std::string>>
    next_keys_with_work(std::shared_ptr<const backend::routing_key_set> keys) const override;
    runtime::request<std::vector<bool>> finish(backend::message_updates&& ended,
                                               backend::lock_wait waiting) const override;
    runtime::request<std::shared_ptr<backend::message_lease>>
    attach(core::message_fence fence) const override;
    runtime::request<transport_counts> counts() const override;
    runtime::request<list_page<transport_group>> groups(backend::group_query wish) const override;
    runtime::request<bool> unpark(std::string group) const override;
    backend::bulk_operation repair() const override;
    std::shared_ptr<const backend::queue> make_queue(std::string_view name) const override;
    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return nullptr;
    }
    runtime::request<std::vector<core::claimed_message>>
    messages(std::string group, std::int64_t after_seq, std::int64_t limit) const override;
    backend::bulk_operation purge(std::string group, message_range range) const override;

private:
    [[nodiscard]] std::shared_ptr<const plain_transport> self() const
    {
        return std::static_pointer_cast<const plain_transport>(shared_from_this());
    }

    message_groups& groups_; ///< owned by the engine
};

} // namespace skein::memory
