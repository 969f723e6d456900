#include "postgres/operations/workers.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/sql/workers.hpp"
#include "runtime/await.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

typed_call<core::exists> report_call(const core::worker_report& report, std::optional<double> now)
{
    sql::workers::report_parameters arguments{};
    arguments.clock = now;
    arguments.id = report.id;
    arguments.description = optional_view(report.description);
    arguments.uptime = report.uptime;
    for (const core::stored_totals& increment : report.increments) {
        arguments.are_transports.add(increment.is_transport);
        arguments.names.add(increment.name);
        arguments.increments.add(increment.counters);
    }
    arguments.worker_retention = core::worker_retention;
    arguments.totals_retention = core::totals_retention;
    for (const core::history_entry& entry : report.history) {
        arguments.entry_scopes.add(entry.source.scope);
        arguments.entry_names.add(entry.source.name);
        arguments.entry_kinds.add(entry.kind);
        arguments.entry_counters.add(entry.counters);
    }
    arguments.backlog_limit = report.backlog_limit;
    return sql::workers::report(arguments);
}

using registry_probe = sql::workers::probe_row;

asio::awaitable<registry_probe> probe_registry(const std::shared_ptr<server_engine>& engine)
{
    const auto probe =
        make_query(nullptr, sql::workers::probe.unprepared({.clock = engine->clock_argument()}),
                   [](std::optional<registry_probe> row) { return row.value(); });
    return runtime::await_result(engine, probe);
}

std::vector<core::stored_worker>
to_stored_workers(std::vector<sql::workers::list_workers_row> found)
{
    std::vector<core::stored_worker> workers;
    workers.reserve(found.size());
    for (auto& row : found) {
        workers.push_back({std::move(row.description), row.started_at, row.reported_at});
    }
    return workers;
}

std::vector<core::stored_totals> to_stored_totals(std::vector<sql::workers::list_totals_row> found)
{
    std::vector<core::stored_totals> totals;
    totals.reserve(found.size());
    for (auto& row : found) {
        totals.push_back({row.is_transport, std::move(row.name), std::move(row.counters)});
    }
    return totals;
}

asio::awaitable<core::registry_rows> read_registry(std::shared_ptr<server_engine> engine)
{
    const registry_probe probe = co_await probe_registry(engine);
    core::registry_rows registry{.now = probe.now};
    if (probe.has_tables) {
        const auto workers =
            make_read(common_schema(), sql::workers::list_workers.unprepared(), to_stored_workers);
        const auto totals =
            make_read(common_schema(), sql::workers::list_totals.unprepared(), to_stored_totals);
        registry.workers = co_await runtime::await_result(engine, workers);
        registry.totals = co_await runtime::await_result(engine, totals);
    }
    co_return registry;
}

auto history_call(const core::history_request& request, std::int64_t now)
{
    sql::workers::list_history_parameters arguments{};
    for (const core::history_source& source : request.sources) {
        arguments.scopes.add(source.scope);
        arguments.names.add(source.name);
    }
    for (const core::history_tier& tier : core::history_tiers) {
        if (tier.width <= request.tier.width) {
            arguments.widths.add(tier.width);
        }
    }
    arguments.after = now - request.tier.span;
    arguments.now = now;
    arguments.includes_kinds = request.includes_kinds;
    return sql::workers::list_history.unprepared(arguments);
}

std::vector<core::history_row> to_history_rows(std::vector<sql::workers::list_history_row> found)
{
    std::vector<core::history_row> converted;
    converted.reserve(found.size());
    for (auto& row : found) {
        converted.push_back({row.starts_at,
                             {{std::move(row.scope), std::move(row.name)},
                              std::move(row.kind),
                              std::move(row.counters)},
                             row.backlog,
                             row.is_capped});
    }
    return converted;
}

asio::awaitable<core::history_rows> read_stored_history(std::shared_ptr<server_engine> engine,
                                                        core::history_request request)
{
    const registry_probe probe = co_await probe_registry(engine);
    core::history_rows history{.now = probe.now};
    if (probe.has_tables) {
        const auto list =
            make_read(common_schema(), history_call(request, probe.now), to_history_rows);
        history.rows = co_await runtime::await_result(engine, list);
    }
    co_return history;
}

asio::awaitable<std::optional<std::string>> read_error(std::shared_ptr<server_engine> engine,
                                                       std::string transport, std::int64_t seq)
{
    const registry_probe probe = co_await probe_registry(engine);
    if (!probe.has_tables) {
        co_return std::nullopt;
    }
    const auto find = make_read(
        common_schema(), sql::workers::find_error.unprepared({.transport = transport, .seq = seq}));
    co_return co_await runtime::await_result(engine, find);
}

class server_worker_registry final : public backend::worker_registry {
public:
    explicit server_worker_registry(std::shared_ptr<server_engine> engine)
        : server_(std::move(engine))
    {
    }

    runtime::request<void> write(core::worker_report report) const override
    {
        const auto request =
            make_query(common_schema(), report_call(report, server_->clock_argument()));
        request->own_lane = "workers"; // the workers of a queue share the row of its totals
        return request;
    }

    asio::awaitable<core::registry_rows> read() const override { return read_registry(server_); }

    asio::awaitable<core::history_rows> read_history(core::history_request request) const override
    {
        return read_stored_history(server_, std::move(request));
    }

    asio::awaitable<std::optional<std::string>> find_error(std::string transport,
                                                           std::int64_t seq) const override
    {
        return read_error(server_, std::move(transport), seq);
    }

private:
    const std::shared_ptr<server_engine> server_;
};

} // namespace

std::shared_ptr<const backend::worker_registry>
make_worker_registry(std::shared_ptr<server_engine> engine)
{
    return std::make_shared<server_worker_registry>(std::move(engine));
}

} // namespace skein::postgres
