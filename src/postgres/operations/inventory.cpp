#include "postgres/operations/inventory.hpp"

#include "backend/capacity.hpp"
#include "backend/rate_limit.hpp"
#include "core/pace.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/census.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/operations/vitals.hpp"
#include "postgres/sql/inventory.hpp"
#include "postgres/sql/queue/capacity.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/sql/transport.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

using shared_engine = std::shared_ptr<server_engine>;

/// Like `fetch`, for a query whose only parameter is the clock.
template <class Query>
auto fetch_with_clock(const shared_engine& engine, const Query& source)
{
    return fetch(engine, source.unprepared({.clock = engine->clock_argument()}));
}

/// Like `fetch`, for what a hosted server may withhold. The result is then empty.
template <class Result, class Value = decltype(read_result(Result(), std::declval<rows>()))>
asio::awaitable<Value> fetch_if_allowed(shared_engine engine, typed_call<Result> request)
{
    try {
        co_return co_await fetch(engine, std::move(request));
    } catch (const error& refusal) {
        if (refusal.sqlstate() != "42501") { // insufficient_privilege
            throw;
        }
    }
    co_return Value();
}

asio::awaitable<std::int64_t> fetch_last_serial(const shared_engine& engine, std::string_view table,
                                                std::string_view column)
{
    const auto find = make_query(
        nullptr,
        sql::inventory::last_serial.unprepared({.table_name = table, .column_name = column}),
        [](std::optional<std::int64_t> last) { return last.value_or(0); });
    return runtime::await_result(engine, find);
}

inventory describe_server(const sql::inventory::server_row& server)
{
    inventory contents;
    contents.engine = "PostgreSQL";
    contents.version = server.version;
    contents.place = server.database;
    contents.page_size = static_cast<std::uint64_t>(server.page_size);
    contents.at = runtime::from_epoch(server.now);
    return contents;
}

/// `key`: a `backend::rate_limit::key`, such as "permit 1/60000000/5 name". Times are microseconds.
std::optional<rate_limit_inventory> parse_paced_limit(std::string_view key, std::int64_t arrival,
                                                      std::int64_t now)
{
    constexpr std::string_view start = "permit ";
    const std::size_t blank = key.find(' ', start.size());
    if (!key.starts_with(start) || blank == key.npos) {
        return std::nullopt;
    }
    const auto pace = core::read_pace(key.substr(start.size(), blank - start.size()));
    if (!pace) {
        return std::nullopt;
    }
    return rate_limit_inventory{.name = std::string(key.substr(blank + 1)),
                                .pace = backend::public_pace(*pace),
                                .taken = core::permits_in_use(*pace, arrival, now),
                                .window = std::nullopt};
}

// Each of these fills a part of the inventory of `take_inventory`, which awaits them.

asio::awaitable<void> inspect_transports(shared_engine engine, inventory* contents)
{
    const std::vector<std::string> prefixes = co_await fetch(engine, sql::transport::prefixes);
    for (const std::string& prefix : prefixes) {
        const std::string table = prefix + "_transport_messages";
        const transport_counts counts = co_await survey_transport(engine, prefix, contents->at);
        const std::int64_t last_seq = co_await fetch_last_serial(engine, table, "seq");
        contents->transports[prefix] = counts;
        contents->last_seqs[prefix] = last_seq;
    }
}

asio::awaitable<void> inspect_queues(shared_engine engine, inventory* contents)
{
    const auto paused = co_await fetch(engine, sql::inventory::paused_queues);
    for (const auto& row : paused) {
        contents->paused_queues.insert(row.queue);
        if (row.former_key_rates) {
            contents->former_key_rates.emplace(row.queue, *row.former_key_rates);
        }
    }
    co_await survey_queues(engine, contents);
    for (const std::string& name : contents->paused_queues) {
        contents->queues.try_emplace(name);
    }
    contents->last_job = co_await fetch_last_serial(engine, "skein_jobs", "id");
}

asio::awaitable<void> inspect_settings(shared_engine engine, inventory* contents)
{
    const auto configured = co_await fetch(engine, sql::inventory::configured_queues);
    for (const auto& row : configured) {
        queue_settings& settings = contents->configured_queues[row.queue];
        settings.concurrency = row.concurrency;
        settings.key_concurrency = row.key_concurrency;
        settings.on_death = row.on_death;
        if (row.keep_finished) {
            settings.keep_finished = std::chrono::seconds(*row.keep_finished);
        }
        if (row.permits) {
            settings.rate = backend::public_pace({*row.permits, row.per, row.burst});
        }
        contents->queues.try_emplace(row.queue);
    }
    const auto bounded = co_await fetch(engine, sql::queue::capacity::list);
    for (const auto& row : bounded) {
        const backend::capacity_status status = backend::capacity_status_in(row);
        backend::set_capacity(contents->configured_queues[row.queue], status.limits);
        contents->bounded_queues[row.queue] = status.usage;
        contents->queues.try_emplace(row.queue);
    }
}

asio::awaitable<void> inspect_logs(shared_engine engine, inventory* contents)
{
    const auto streams = co_await fetch(engine, sql::inventory::streams);
    for (const auto& row : streams) {
        contents->streams[row.topic] = {row.first_offset, row.last_offset,
                                        static_cast<std::size_t>(row.consumers)};
    }
    co_await survey_channels(engine, contents);
}

asio::awaitable<void> inspect_schedules(shared_engine engine, inventory* contents)
{
    const auto active = co_await fetch(engine, sql::inventory::active_schedules);
    if (active && active->next_at) {
        contents->active_schedules = static_cast<std::size_t>(active->count);
        contents->next_schedule_at = runtime::from_seconds(*active->next_at);
    }
}

asio::awaitable<void> inspect_locks(shared_engine engine, inventory* contents)
{
    const auto locks = co_await fetch_with_clock(engine, sql::inventory::locks);
    for (const auto& row : locks) {
        contents->locks[row.name] = {row.owner, runtime::from_seconds(row.expires_at),
                                     std::optional<lock_fence>(row.fence)};
    }
}

asio::awaitable<void> inspect_rate_limits(shared_engine engine, inventory* contents)
{
    const auto windows = co_await fetch(engine, sql::inventory::rate_windows);
    for (const auto& row : windows) {
        contents->rate_limits.push_back({.name = row.name,
                                         .pace = std::nullopt,
                                         .taken = row.taken,
                                         .window = runtime::from_seconds(row.starts_at)});
    }
    const auto paced = co_await fetch(engine, sql::inventory::paced_limits);
    const std::int64_t now = runtime::to_microseconds(contents->at);
    for (const auto& row : paced) {
        if (auto limit = parse_paced_limit(row.name, row.arrival, now)) {
            contents->rate_limits.push_back(*std::move(limit));
        }
    }
}

/// Descriptions of transactions, by their virtual ids.
using transaction_descriptions = std::map<std::string, std::string>;

/// The transactions that keep rows of skein's tables locked for a second. Only privileged roles can
/// see when those of others began, so this looks several times. It pauses here, because a
/// `pg_sleep` would occupy a connection, and last longer if the server's clock were set back.
asio::awaitable<transaction_descriptions> find_lasting_writers(shared_engine engine)
{
    constexpr int looks = 5;
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    transaction_descriptions lasting;
    for (int look = 0; look != looks && (look == 0 || !lasting.empty()); ++look) {
        if (look != 0) {
            asio::steady_timer pause(executor, std::chrono::milliseconds{250});
            co_await pause.async_wait(asio::use_awaitable);
        }
        auto request = sql::inventory::writers.unprepared();
        const auto found = co_await fetch_if_allowed(engine, std::move(request));
        transaction_descriptions writers;
        for (const auto& row : found) {
            if (look == 0 || lasting.contains(row.virtual_id)) {
                writers.emplace(row.virtual_id, row.description);
            }
        }
        lasting = std::move(writers);
    }
    co_return lasting;
}

/// `check` has an inventory, and must outlive the coroutine.
asio::awaitable<void> find_missing_jobs(shared_engine engine, backend::storage_check* check)
{
    sql::inventory::damaged_queues_parameters parameters{};
    for (const auto& queue : check->contents.value().queues) {
        parameters.queues.add(queue.first);
    }
    auto request = sql::inventory::damaged_queues.unprepared(parameters);
    const auto damaged = co_await fetch(engine, std::move(request));
    for (const auto& row : damaged) {
        check->findings.push_back(
            {finding_kind::missing_jobs, log_level::error,
             "the queue \"" + runtime::in_one_line(row.queue) + "\" " + row.description,
             "run `skein check --repair`, and from now on remove jobs with `skein cancel`",
             finding_subject::queue, row.queue});
    }
}

asio::awaitable<void> find_unsafe_wrappers(shared_engine engine, backend::storage_check* check)
{
    auto request = sql::inventory::unsafe_wrappers.unprepared();
    const auto wrappers = co_await fetch_if_allowed(engine, std::move(request));
    for (const auto& row : wrappers) {
        check->findings.push_back(
            {finding_kind::unsafe_wrapper, log_level::warning,
             "the role " + row.caller + " may call both skein's functions and " + row.wrapper +
                 ", and so can run its own code as the owner of that function",
             "revoke EXECUTE on one of the two from that role and from PUBLIC; see SECURITY.md"});
    }
}

void report_schema_doubts(const schema_choice& schema, std::vector<finding>& findings)
{
    if (!schema.ambiguity.empty()) {
        findings.push_back({finding_kind::ambiguous_schema, log_level::warning, schema.ambiguity,
                            ambiguity_remedy});
    }
    if (!schema.leading_tables.empty()) {
        findings.push_back({finding_kind::ambiguous_schema, log_level::warning,
                            schema.leading_tables, leading_tables_remedy});
    }
}

} // namespace

asio::awaitable<bool> has_any_tables(std::shared_ptr<server_engine> engine)
{
    const auto server = co_await fetch_with_clock(engine, sql::inventory::server);
    if (server.value().has_modules) {
        co_return true;
    }
    const std::vector<std::string> prefixes = co_await fetch(engine, sql::transport::prefixes);
    co_return !prefixes.empty();
}

asio::awaitable<inventory> take_inventory(std::shared_ptr<server_engine> engine)
{
    const auto server = co_await fetch_with_clock(engine, sql::inventory::server);
    inventory contents = describe_server(server.value());
    auto size_call = sql::inventory::database_size.unprepared();
    const std::optional<std::int64_t> size =
        co_await fetch_if_allowed(engine, std::move(size_call));
    contents.size = static_cast<std::uint64_t>(size.value_or(0));
    if (server->has_modules) {
        // This read names its module, so that the engine refuses a schema of another version.
        const auto read_versions = make_read(common_schema(), sql::schema::versions.unprepared());
        for (const auto& recorded : co_await runtime::await_result(engine, read_versions)) {
            contents.additions[recorded.name] = recorded.version;
        }
    }
    co_await inspect_transports(engine, &contents);
    co_await read_message_vitals(engine, &contents);
    if (contents.additions.contains("queues")) {
        co_await inspect_queues(engine, &contents);
        co_await inspect_settings(engine, &contents);
        co_await read_job_vitals(engine, &contents);
    }
    if (contents.additions.contains("logs")) {
        co_await inspect_logs(engine, &contents);
    }
    if (contents.additions.contains("schedules")) {
        co_await inspect_schedules(engine, &contents);
    }
    if (contents.additions.contains("locks")) {
        co_await inspect_locks(engine, &contents);
    }
    if (contents.additions.contains("rate limits")) {
        co_await inspect_rate_limits(engine, &contents);
    }
    co_return contents;
}

asio::awaitable<backend::storage_check> check_server(std::shared_ptr<server_engine> engine)
{
    backend::storage_check check;
    std::vector<finding>& findings = check.findings;
    const transaction_descriptions writers = co_await find_lasting_writers(engine);
    for (const auto& [id, description] : writers) {
        findings.push_back({finding_kind::open_transaction, log_level::warning,
                            description + " and stays open, so calls that need the same rows wait",
                            "commit it or roll it back; pg_terminate_backend ends it"});
    }
    try {
        inventory contents = co_await take_inventory(engine);
        check.contents = std::move(contents);
        if (check.contents->additions.contains("queues")) {
            co_await find_missing_jobs(engine, &check);
        }
    } catch (const error& failure) {
        if (failure.code() != errc::busy ||
            writers.empty()) { // one of them has locked a whole table
            throw;
        }
    }
    co_await find_unsafe_wrappers(engine, &check);
    auto hours_call = sql::inventory::hours_of_oldest_transaction.unprepared();
    const std::optional<std::int64_t> hours =
        co_await fetch_if_allowed(engine, std::move(hours_call));
    report_schema_doubts(engine->connections().schema(), findings);
    if (hours && *hours != 0) {
        findings.push_back(
            {finding_kind::open_transaction, log_level::warning,
             "a transaction has been open for " + std::to_string(*hours) +
                 " h, so PostgreSQL cannot vacuum the rows that were deleted since it began",
             "end it; pg_stat_activity shows whose it is"});
    }
    co_return check;
}

} // namespace skein::postgres
