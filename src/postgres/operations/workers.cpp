#include "postgres/operations/workers.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/sql/workers.hpp"
#include "runtime/await.hpp"

#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

call report_call(const core::worker_report& report, parameter now)
{
    static const auto prepared =
        make_statement("skein_report_worker", sql::workers::report, stores_names({6}));
    array<bool> are_transports;
    array<std::string_view> names;
    array<std::string_view> increments;
    for (const core::stored_totals& increment : report.increments) {
        are_transports.add(increment.is_transport);
        names.add(increment.name);
        increments.add(increment.counters);
    }
    array<std::int64_t> seqs;
    array<std::string_view> errors;
    array<std::int64_t> retentions;
    for (const core::message_error& failure : report.errors) {
        seqs.add(failure.seq);
        errors.add(failure.text);
        retentions.add(failure.retention);
    }
    return {prepared,
            {std::move(now), value_of(std::string_view(report.id)),
             value_of(optional_view(report.description)), value_of(report.uptime),
             are_transports.take(), names.take(), increments.take(),
             value_of(std::string_view(report.transport)), seqs.take(), errors.take(),
             retentions.take(), value_of(core::worker_retention),
             value_of(core::totals_retention)}};
}

struct registry_probe {
    std::int64_t now = 0;
    bool has_tables = false;
};

asio::awaitable<registry_probe> probe_registry(const std::shared_ptr<server_engine>& engine)
{
    const auto read = [](rows row) {
        using column = sql::workers::probe_columns;
        row.next();
        return registry_probe{row.integer(column::now), row.flag(column::has_tables)};
    };
    return runtime::await_result(
        engine,
        make_query(nullptr, make_call(sql::workers::probe, {engine->now_parameter()}), read));
}

std::vector<core::stored_worker> read_workers(rows row)
{
    using column = sql::workers::list_workers_columns;
    std::vector<core::stored_worker> workers;
    while (row.next()) {
        workers.push_back({std::string(row.text(column::description)),
                           row.integer(column::started_at), row.integer(column::reported_at)});
    }
    return workers;
}

std::vector<core::stored_totals> read_totals(rows row)
{
    using column = sql::workers::list_totals_columns;
    std::vector<core::stored_totals> totals;
    while (row.next()) {
        totals.push_back({row.flag(column::is_transport), std::string(row.text(column::name)),
                          std::string(row.text(column::counters))});
    }
    return totals;
}

asio::awaitable<core::registry_rows> read_registry(std::shared_ptr<server_engine> engine)
{
    const registry_probe probe = co_await probe_registry(engine);
    core::registry_rows registry{.now = probe.now};
    if (probe.has_tables) {
        const auto workers =
            make_query(nullptr, make_call(sql::workers::list_workers), read_workers);
        const auto totals = make_query(nullptr, make_call(sql::workers::list_totals), read_totals);
        registry.workers = co_await runtime::await_result(engine, workers);
        registry.totals = co_await runtime::await_result(engine, totals);
    }
    co_return registry;
}

asio::awaitable<std::optional<std::string>> read_error(std::shared_ptr<server_engine> engine,
                                                       call request)
{
    const registry_probe probe = co_await probe_registry(engine);
    if (!probe.has_tables) {
        co_return std::nullopt;
    }
    const auto find = make_query(nullptr, std::move(request), read_text_column);
    const std::vector<std::string> errors = co_await runtime::await_result(engine, find);
    co_return errors.empty() ? std::nullopt : std::optional(errors.front());
}

class server_worker_registry final : public backend::worker_registry {
public:
    explicit server_worker_registry(std::shared_ptr<server_engine> engine)
        : server_(std::move(engine))
    {
    }

    runtime::request<void> write(core::worker_report report) const override
    {
        const auto request = make_query(
            common_schema(), report_call(report, server_->now_parameter()), read_has_row);
        request->own_lane = "workers"; // the workers of a queue share the row of its totals
        return request;
    }

    asio::awaitable<core::registry_rows> read() const override { return read_registry(server_); }

    asio::awaitable<std::optional<std::string>> find_error(std::string transport,
                                                           std::int64_t seq) const override
    {
        return read_error(server_,
                          make_call(sql::workers::find_error,
                                    {value_of(std::string_view(transport)), value_of(seq)}));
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
