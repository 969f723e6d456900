#pragma once

#include "backend/transport.hpp"
#include "postgres/engine/engine.hpp"
#include "postgres/engine/schema_module.hpp"
#include "postgres/sql/transport.hpp"
#include "postgres/wire/query.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::postgres {

/// The statement of a query for one prefix, which each connection prepares once.
template <class Parameters, class Result>
[[nodiscard]] std::shared_ptr<const statement> prefixed(const query<Parameters, Result>& original,
                                                        const std::string& prefix)
{
    return make_statement(statement_name(original) + '_' + prefix,
                          with_prefix(original.text, prefix));
}

/// The call of a query for one prefix, if it runs too seldom to stay prepared.
template <class Parameters, class Result>
[[nodiscard]] typed_call<Result> prefixed_call(const query<Parameters, Result>& original,
                                               const std::string& prefix,
                                               const Parameters& arguments = {})
{
    return original.with(make_statement({}, with_prefix(original.text, prefix)), arguments);
}

/// The statements of `sql/transport.sql` for one prefix.
struct transport_statements {
    /// `table_prefix`: checked, in lower case.
    explicit transport_statements(std::string table_prefix);

    const std::string prefix;
    const shared_module schema;
    const std::string source; ///< see `waiter::sources`

    const std::shared_ptr<const statement> publish;
    const std::shared_ptr<const statement> publish_once;
    const std::shared_ptr<const statement> claim;
    const std::shared_ptr<const statement> claim_batches;
    const std::shared_ptr<const statement> keys_with_work;
    const std::shared_ptr<const statement> finish;
    const std::shared_ptr<const statement> attach;
    const std::shared_ptr<const statement> unpark;
    const std::shared_ptr<const statement> counts;
    const std::shared_ptr<const statement> groups;
};

/// Converts the result of `sql::transport::counts`.
[[nodiscard]] transport_counts to_transport_counts(std::optional<sql::transport::counts_row> row);

/// How often a claim looks for messages of other programs, which send no notifications.
inline constexpr std::chrono::milliseconds message_poll_interval{250};

/// A transport on PostgreSQL. Its larger operations are in files of their own.
class server_transport final : public backend::transport {
public:
    server_transport(const std::shared_ptr<server_engine>& engine,
                     const backend::transport_settings& settings,
                     std::shared_ptr<const transport_statements> shared)
        : transport(engine, settings), statements(std::move(shared))
    {
    }

    const std::shared_ptr<const transport_statements> statements;

    /// See `server_engine::clock_argument`.
    [[nodiscard]] std::optional<double> clock_argument() const
    {
        return static_cast<const server_engine&>(*engine()).clock_argument();
    }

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
    runtime::request<list_page<transport_group>> groups(backend::group_query filter) const override;
    runtime::request<std::vector<core::claimed_message>>
    messages(std::string group, std::int64_t after_seq, std::int64_t limit) const override;
    backend::bulk_operation purge(std::string group, message_range range) const override;
    runtime::request<bool> unpark(std::string group) const override;
    backend::bulk_operation repair() const override;
    backend::bulk_step repair_future_times() const override;
    std::shared_ptr<const backend::queue> make_queue(std::string_view name) const override;
    std::shared_ptr<const backend::worker_registry> make_registry() const override;

private:
    [[nodiscard]] std::shared_ptr<const server_transport> self() const
    {
        return std::static_pointer_cast<const server_transport>(shared_from_this());
    }
};

} // namespace skein::postgres
