#pragma once

#include "backend/transport.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/table_store.hpp"
#include "sqlite/store/transport/failed_messages.hpp"
#include "sqlite/store/transport/inspect.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/repair.hpp"
#include "sqlite/store/transport/schema.hpp"
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::operations {

/// The statements on the tables of one transport, each prepared on first use.
struct transport_statements {
    transport_statements(sqlite::connection connection, const store::transport_names& names,
                         store::schema_state state)
        : messages(connection, names, state), failed(connection), repair(connection, names, state),
          inspection(connection, names, store::find_transport(connection, names))
    {
    }

    store::transport messages;
    store::failed_messages failed; ///< for moving messages
    store::transport_repair repair;
    store::transport_inspection inspection; ///< also reads tables of an older schema version
};

/// The tables of one transport; see `table_store`.
struct transport_tables {
    using statements = transport_statements;

    store::transport_names names;

    [[nodiscard]] store::schema_state inspect(sqlite::connection connection) const
    {
        return store::inspect_transport(connection, names);
    }
    [[nodiscard]] bool is_outdated(sqlite::connection connection) const
    {
        return store::has_outdated_triggers(connection, names);
    }
    void create(sqlite::connection connection, std::int64_t /*now*/,
                std::int64_t /*last*/ = 0) const
    {
        store::create_transport(connection, names);
    }
    [[nodiscard]] std::unique_ptr<statements> open(sqlite::connection connection,
                                                   store::schema_state state) const
    {
        return std::make_unique<statements>(connection, names, state);
    }
    [[nodiscard]] bool is_large(sqlite::connection connection) const
    {
        return store::has_large_transport(connection, names);
    }
    [[nodiscard]] std::optional<std::int64_t>
    upgrade_slice(sqlite::connection connection, std::int64_t last, std::int64_t /*now*/) const
    {
        return store::upgrade_transport_slice(connection, names, last);
    }
    [[nodiscard]] std::string upgrade_name(sqlite::connection connection,
                                           store::schema_state /*state*/) const
    {
        return connection.has_table(names.messages.c_str()) ? store::transport_module(names).name
                                                            : std::string();
    }
    [[nodiscard]] std::unique_ptr<statements> find_older(sqlite::connection connection,
                                                         std::int64_t /*now*/) const
    {
        return store::find_transport(connection, names).has_messages
                   ? open(connection, store::schema_state::missing)
                   : nullptr;
    }
};

/// One transport of the file, shared by all its handles. Used on the strand only.
class transport_store final : public table_store<transport_tables> {
public:
    using table_store::table_store;

    transport_store(bool creates_schema, std::string_view prefix)
        : table_store(creates_schema, {store::transport_names(prefix)})
    {
    }

    [[nodiscard]] const store::transport_names& names() const noexcept { return tables().names; }
    [[nodiscard]] const std::string& name() const noexcept { return names().key; }

    /// Whether a claim is worth a write transaction. Only reads.
    bool has_work(sqlite::connection connection, const core::claim_filter& filter, double now);

    std::optional<clock::wall_time> next_due(sqlite::connection connection,
                                             clock::wall_time since) override;
};

/// Counts the messages and groups of a transport. `now` is in epoch seconds.
[[nodiscard]] transport_counts count_messages(store::transport_inspection& inspection, double now);

class file_transport final : public backend::transport {
public:
    file_transport(std::shared_ptr<engine::file_engine> engine,
                   std::shared_ptr<transport_store> shared_store,
                   const backend::transport_settings& settings)
        : transport(std::move(engine), settings), store(std::move(shared_store))
    {
    }

    bool is_same_as(const backend::transport& other) const noexcept override;

    runtime::request<void> publish(backend::new_messages messages) const override;
    runtime::request<std::vector<message>> claim(backend::message_claim_request request,
                                                 runtime::timeout timeout) const override;
    runtime::request<std::vector<bool>> finish(backend::message_updates&& updates,
                                               backend::lock_wait waiting) const override;
    runtime::request<std::shared_ptr<backend::message_lease>>
    attach(core::message_fence fence) const override;
    runtime::request<transport_counts> counts() const override;
    runtime::request<list_page<transport_group>> groups(backend::group_query query) const override;
    runtime::request<std::optional<core::claimed_message>> peek(std::string group) const override;
    runtime::request<bool> unpark(std::string group) const override;
    backend::bulk_operation repair() const override;
    runtime::request<std::size_t> repair_at_once() const override;
    runtime::request<bool> adopt_unprefixed_tables() const override;
    std::shared_ptr<const backend::queue> make_queue(std::string_view name) const override;
    std::shared_ptr<const backend::worker_registry> make_registry() const override;

    // For operations, on the strand.

    const std::shared_ptr<transport_store> store; ///< shared by all handles of this transport

    [[nodiscard]] const std::string& name() const noexcept { return store->name(); }

    [[nodiscard]] store::transport& ready(engine::batch& batch) const
    {
        return store->ready(batch).messages;
    }

    /// Like `ready`, with the message metadata table, which is created now if skein owns the
    /// schema.
    [[nodiscard]] store::transport& ready_with_metadata(engine::batch& batch) const;

private:
    [[nodiscard]] std::shared_ptr<const file_transport> self() const
    {
        return std::static_pointer_cast<const file_transport>(shared_from_this());
    }
};

} // namespace skein::sqlite::operations
