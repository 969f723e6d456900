#pragma once

#include "backend/transport.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/store/schema/schema.hpp"
#include "sqlite/store/transport/publish.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::operations {

/// One transport of the file, shared by all its handles.
class transport_source final : public engine::wait_source {
public:
    explicit transport_source(std::string_view prefix)
        : schema(store::transport_schema(prefix)), name(core::checked_prefix(prefix))
    {
    }

    std::optional<clock::wall_time> next_due(store::file_tables& file,
                                             clock::wall_time since) override;

    const store::schema schema;
    const std::string name; ///< the prefix in lower case, since SQLite ignores case
};

/// Counts the messages and groups of a transport. `now` is in epoch seconds.
[[nodiscard]] transport_counts count_messages(session& db, double now);

class file_transport final : public backend::transport {
public:
    file_transport(const std::shared_ptr<engine::file_engine>& engine,
                   const backend::transport_settings& settings);

    bool is_same_as(const backend::transport& other) const noexcept override;

    runtime::request<std::vector<published_message>>
    publish(backend::new_messages messages) const override;
    runtime::request<std::vector<message>> claim(backend::message_claim_request request,
                                                 runtime::timeout timeout) const override;
    runtime::request<std::vector<std::string>>
    next_keys_with_work(std::shared_ptr<const backend::routing_key_set> keys) const override;
    runtime::request<std::vector<bool>> finish(backend::message_updates&& updates,
                                               backend::lock_wait waiting) const override;
    runtime::request<std::shared_ptr<backend::message_lease>>
    attach(core::message_fence fence) const override;
    runtime::request<transport_counts> counts() const override;
    runtime::request<list_page<transport_group>> groups(backend::group_query query) const override;
    runtime::request<std::vector<core::claimed_message>>
    messages(std::string group, std::int64_t after_seq, std::int64_t limit) const override;
    backend::bulk_operation purge(std::string group, message_range range) const override;
    runtime::request<bool> unpark(std::string group) const override;
    backend::bulk_operation repair() const override;
    backend::bulk_step repair_future_times() const override;
    std::shared_ptr<const backend::queue> make_queue(std::string_view name) const override;
    std::shared_ptr<const backend::worker_registry> make_registry() const override;

    // For operations, on the strand.

    const std::shared_ptr<transport_source> source;

    [[nodiscard]] const std::string& name() const noexcept { return source->name; }

    /// See `batch::tables`.
    [[nodiscard]] session& tables(engine::batch& batch) const
    {
        return batch.tables(source->schema);
    }

private:
    [[nodiscard]] std::shared_ptr<const file_transport> self() const
    {
        return std::static_pointer_cast<const file_transport>(shared_from_this());
    }
};

/// The result refers to `message`.
[[nodiscard]] inline store::new_message to_stored(const backend::new_message& message) noexcept
{
    return {message.group,           message.payload, message.priority,   message.routing_key,
            message.takes_last_turn, message.headers, message.unique_key, message.unique_period};
}

} // namespace skein::sqlite::operations
