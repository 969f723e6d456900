#include "postgres/operations/inventory.hpp"

#include "backend/rate_limit.hpp"
#include "core/pace.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/inventory.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/sql/transport.hpp"
#include "runtime/await.hpp"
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

/// Runs a statement, without creating or upgrading tables, and returns `read(rows)`.
template <class Read>
auto fetch(const shared_engine& engine, std::string_view text, Read read)
{
    return runtime::await_result(engine, make_query(nullptr, make_call(text), read));
}

/// The same for a statement whose only parameter is the clock.
template <class Read>
auto fetch_with_clock(const shared_engine& engine, std::string_view text, Read read)
{
    return runtime::await_result(
        engine, make_query(nullptr, make_call(text, {engine->now_parameter()}), read));
}

/// Like `fetch`, for what a hosted server may withhold. The result is then empty.
template <class Read>
asio::awaitable<std::invoke_result_t<Read&, rows>> fetch_if_allowed(shared_engine engine,
                                                                    call request, Read read)
{
    try {
        auto result =
            co_await runtime::await_result(engine, make_query(nullptr, std::move(request), read));
        co_return result;
    } catch (const error& refusal) {
        if (refusal.sqlstate() != "42501") { // insufficient_privilege
            throw;
        }
    }
    co_return std::invoke_result_t<Read&, rows>();
}

asio::awaitable<std::int64_t> fetch_last_serial(const shared_engine& engine, std::string_view table,
                                                std::string_view column)
{
    call request = make_call(sql::inventory::last_serial, {value_of(table), value_of(column)});
    return runtime::await_result(engine,
                                 make_query(nullptr, std::move(request), read_single_integer));
}

struct server_facts {
    inventory contents;
    bool has_modules = false;
};

server_facts read_server_facts(rows row)
{
    using column = sql::inventory::server_columns;
    row.next();
    server_facts facts;
    facts.contents.engine = "PostgreSQL";
    facts.contents.version = row.text(column::version);
    facts.contents.place = row.text(column::database);
    facts.contents.page_size = static_cast<std::uint64_t>(row.integer(column::page_size));
    facts.contents.at = runtime::from_epoch(row.real(column::now));
    facts.has_modules = row.flag(column::has_modules);
    return facts;
}

std::map<std::string, stream_inventory> read_streams(rows row)
{
    using column = sql::inventory::streams_columns;
    std::map<std::string, stream_inventory> streams;
    while (row.next()) {
        streams[std::string(row.text(column::topic))] = {row.integer(column::first_offset),
                                                         row.integer(column::last_offset),
                                                         row.count(column::consumers)};
    }
    return streams;
}

std::map<std::string, std::size_t> read_channels(rows row)
{
    using column = sql::inventory::channels_columns;
    std::map<std::string, std::size_t> channels;
    while (row.next()) {
        channels.emplace(row.text(column::channel), row.count(column::notifications));
    }
    return channels;
}

struct schedule_counts {
    std::size_t active = 0;
    std::optional<clock::wall_time> next_at;
};

schedule_counts read_schedule_counts(rows row)
{
    using column = sql::inventory::active_schedules_columns;
    if (!row.next() || row.count(column::count) == 0) {
        return {};
    }
    return {row.count(column::count), runtime::from_seconds(row.integer(column::next_at))};
}

std::map<std::string, lock_holder> read_locks(rows row)
{
    using column = sql::inventory::locks_columns;
    std::map<std::string, lock_holder> locks;
    while (row.next()) {
        locks[std::string(row.text(column::name))] = {
            std::string(row.text(column::owner)),
            runtime::from_seconds(row.integer(column::expires_at)),
            std::optional<lock_fence>(row.optional_integer(column::fence))};
    }
    return locks;
}

std::vector<rate_limit_inventory> read_rate_windows(rows row)
{
    using column = sql::inventory::rate_windows_columns;
    std::vector<rate_limit_inventory> limits;
    while (row.next()) {
        limits.push_back({.name = std::string(row.text(column::name)),
                          .pace = std::nullopt,
                          .taken = row.integer(column::taken),
                          .window = runtime::from_seconds(row.integer(column::starts_at))});
    }
    return limits;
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
    const std::vector<std::string> prefixes =
        co_await fetch(engine, sql::transport::prefixes, read_text_column);
    for (const std::string& prefix : prefixes) {
        const std::string count_messages = with_prefix(sql::transport::counts, prefix);
        const std::string table = prefix + "_transport_messages";
        const transport_counts counts =
            co_await fetch_with_clock(engine, count_messages, read_transport_counts);
        const std::int64_t last_seq = co_await fetch_last_serial(engine, table, "seq");
        contents->transports[prefix] = counts;
        contents->last_seqs[prefix] = last_seq;
    }
}

asio::awaitable<void> inspect_queues(shared_engine engine, inventory* contents)
{
    contents->queues = co_await runtime::await_request(engine, count_queues(*engine));
    const std::vector<std::string> paused =
        co_await fetch(engine, sql::inventory::paused_queues, read_text_column);
    for (const std::string& name : paused) {
        contents->queues.try_emplace(name);
        contents->paused_queues.insert(name);
    }
    contents->last_job = co_await fetch_last_serial(engine, "skein_jobs", "id");
}

asio::awaitable<void> inspect_rate_limits(shared_engine engine, inventory* contents)
{
    const auto read_paced = [now = runtime::to_microseconds(contents->at)](rows row) {
        using column = sql::inventory::paced_limits_columns;
        std::vector<rate_limit_inventory> limits;
        while (row.next()) {
            if (auto limit =
                    parse_paced_limit(row.text(column::key), row.integer(column::arrival), now)) {
                limits.push_back(*std::move(limit));
            }
        }
        return limits;
    };
    contents->rate_limits = co_await fetch(engine, sql::inventory::rate_windows, read_rate_windows);
    const std::vector<rate_limit_inventory> paced =
        co_await fetch(engine, sql::inventory::paced_limits, read_paced);
    contents->rate_limits.insert(contents->rate_limits.end(), paced.begin(), paced.end());
}

/// Descriptions of transactions, by their virtual ids.
using transaction_descriptions = std::map<std::string, std::string>;

transaction_descriptions read_writers(rows row)
{
    using column = sql::inventory::writers_columns;
    transaction_descriptions writers;
    while (row.next()) {
        writers.emplace(row.text(column::transaction), row.text(column::description));
    }
    return writers;
}

/// The transactions that keep rows of skein's tables locked for a second. Only privileged roles can
/// see when those of others began, so this looks several times.
asio::awaitable<transaction_descriptions> find_lasting_writers(shared_engine engine)
{
    constexpr int looks = 5;
    constexpr double pause = 0.25;
    transaction_descriptions lasting;
    for (int look = 0; look != looks && (look == 0 || !lasting.empty()); ++look) {
        call request = make_call(sql::inventory::writers, {value_of(look == 0 ? 0.0 : pause)});
        transaction_descriptions writers =
            co_await fetch_if_allowed(engine, std::move(request), read_writers);
        if (look != 0) {
            std::erase_if(writers,
                          [&](const auto& entry) { return !lasting.contains(entry.first); });
        }
        lasting = std::move(writers);
    }
    co_return lasting;
}

} // namespace

asio::awaitable<inventory> take_inventory(std::shared_ptr<server_engine> engine)
{
    server_facts facts =
        co_await fetch_with_clock(engine, sql::inventory::server, read_server_facts);
    inventory& contents = facts.contents;
    call size_call = make_call(sql::inventory::database_size);
    const std::int64_t size =
        co_await fetch_if_allowed(engine, std::move(size_call), read_single_integer);
    contents.size = static_cast<std::uint64_t>(size);
    co_await inspect_transports(engine, &contents);
    if (!facts.has_modules) {
        co_return std::move(contents);
    }
    const module_versions modules =
        co_await fetch(engine, sql::schema::versions, read_module_versions);
    for (const auto& [name, recorded] : modules) {
        contents.additions[name] = recorded.version;
    }
    if (modules.contains("queues")) {
        co_await inspect_queues(engine, &contents);
    }
    if (modules.contains("logs")) {
        contents.streams = co_await fetch(engine, sql::inventory::streams, read_streams);
        contents.channels = co_await fetch(engine, sql::inventory::channels, read_channels);
    }
    if (modules.contains("schedules")) {
        const schedule_counts schedules =
            co_await fetch(engine, sql::inventory::active_schedules, read_schedule_counts);
        contents.active_schedules = schedules.active;
        contents.next_schedule_at = schedules.next_at;
    }
    if (modules.contains("locks")) {
        contents.locks = co_await fetch_with_clock(engine, sql::inventory::locks, read_locks);
    }
    if (modules.contains("rate limits")) {
        co_await inspect_rate_limits(engine, &contents);
    }
    co_return std::move(contents);
}

asio::awaitable<backend::storage_check> check_server(std::shared_ptr<server_engine> engine)
{
    backend::storage_check check;
    std::vector<finding>& findings = check.findings;
    const transaction_descriptions writers = co_await find_lasting_writers(engine);
    for (const auto& [id, description] : writers) {
        findings.push_back({log_level::warning,
                            description + " and stays open, so calls that need the same rows wait",
                            "commit it or roll it back; pg_terminate_backend ends it"});
    }
    try {
        inventory contents = co_await take_inventory(engine);
        check.contents = std::move(contents);
    } catch (const error& failure) {
        if (failure.code() != errc::busy ||
            writers.empty()) { // one of them has locked a whole table
            throw;
        }
    }
    call hours_call = make_call(sql::inventory::hours_of_oldest_transaction);
    const std::int64_t hours =
        co_await fetch_if_allowed(engine, std::move(hours_call), read_single_integer);
    const bool has_unsafe_function =
        co_await fetch(engine, sql::inventory::has_unsafe_function, read_has_row);
    if (has_unsafe_function) {
        findings.push_back(
            {log_level::error,
             "any role can run code as the owner of the schema, through the function "
             "skein_move_in of skein 0.2",
             "upgrade the schema: run `skein init` as its owner, or the text of "
             "skein::postgres::schema_text"});
    }
    if (const schema_choice schema = engine->connections().schema(); !schema.ambiguity.empty()) {
        findings.push_back({log_level::warning, schema.ambiguity, ambiguity_remedy});
    }
    if (hours != 0) {
        findings.push_back({log_level::warning,
                            "a transaction has been open for " + std::to_string(hours) +
                                " h, so that PostgreSQL keeps all rows deleted since",
                            "end it; pg_stat_activity shows whose it is"});
    }
    co_return check;
}

} // namespace skein::postgres
