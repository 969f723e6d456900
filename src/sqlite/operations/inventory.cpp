#include "sqlite/operations/inventory.hpp"

#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/wal_reset_bug.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/lock.hpp"
#include "sqlite/operations/notifications.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/rate_limit.hpp"
#include "sqlite/operations/scheduler.hpp"
#include "sqlite/operations/stream.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/store/file_facts.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/schema.hpp"
#include "sqlite/store/schema_module.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>
#include <system_error>
#include <utility>

namespace skein::sqlite::operations {

namespace {

constexpr std::int64_t max_rate_limits = 1000;

constexpr std::uintmax_t low_space_threshold = std::uintmax_t{100} * 1024 * 1024;

/// Takes the inventory of one snapshot of a file, feature by feature. Tables that do not exist are
/// left out, whoever owns the schema.
class inventory_reader {
public:
    inventory_reader(engine::file_engine& engine, const engine::read_context& context)
        : engine_(engine), context_(context), connection_(context.database.getHandle()),
          wall_now_(engine.wall_now()), now_(runtime::to_seconds(wall_now_)), schema_(connection_)
    {
    }

    [[nodiscard]] inventory read()
    {
        inventory_.at = wall_now_;
        read_storage();
        read_transports();
        read_queues();
        read_streams();
        read_channels();
        read_schedules();
        read_locks();
        read_rate_limits();
        return std::move(inventory_);
    }

private:
    void read_storage()
    {
        store::file_facts facts = store::read_file_facts(connection_);
        inventory_.engine = "SQLite";
        inventory_.version = sqlite3_libversion();
        inventory_.place = platform::to_utf8(engine_.path());
        inventory_.page_size = static_cast<std::uint64_t>(facts.page_size);
        inventory_.size = inventory_.page_size * static_cast<std::uint64_t>(facts.pages);
        inventory_.free_pages = static_cast<std::uint64_t>(facts.free_pages);
        inventory_.additions = std::move(facts.additions);
        std::error_code failure;
        const std::uintmax_t log_size = std::filesystem::file_size(
            platform::from_utf8(sqlite::write_ahead_log_file(connection_)), failure);
        inventory_.log_size = failure ? 0 : log_size;
        inventory_.last_job = facts.last_job;
        if (facts.newest) {
            inventory_.newest = runtime::from_seconds(*facts.newest);
        }
    }

    void read_transports()
    {
        for (const std::string& prefix : store::transport_prefixes(connection_)) {
            const auto store = engine_.registry().get_named<transport_store>(
                prefix, engine_.creates_schema(), prefix);
            read_store(context_, store, now_, [&](transport_statements& statements) {
                inventory_.transports[prefix] =
                    count_messages(statements.inspection, runtime::to_epoch(wall_now_));
                inventory_.last_seqs[prefix] =
                    store::last_number(connection_, prefix + "_transport_messages");
            });
        }
    }

    void read_queues()
    {
        read("_honker_live", queue_store_of(engine_), [&](queue_statements& statements) {
            for (auto& [name, counts] : count_queues(statements.inspection, now_)) {
                inventory_.queues[name] = counts;
            }
            for (const std::string& name : statements.held.paused_queues()) {
                inventory_.queues.try_emplace(name);
                inventory_.paused_queues.insert(name);
            }
        });
    }

    void read_streams()
    {
        read("_honker_stream", stream_store_of(engine_), [&](store::streams& statements) {
            for (const std::string& topic : statements.topics()) {
                inventory_.streams[topic] = {statements.first_offset(topic),
                                             statements.last_offset(topic),
                                             statements.consumers(topic).size()};
            }
        });
    }

    void read_channels()
    {
        read("_honker_notifications", notification_store_of(engine_),
             [&](store::notifications& statements) {
                 for (const store::channel_count& count : statements.channels()) {
                     inventory_.channels[count.channel] =
                         static_cast<std::size_t>(count.notifications);
                 }
             });
    }

    void read_schedules()
    {
        const auto store = engine_.registry().get<schedule_store>(engine_.creates_schema());
        read("_honker_scheduler_tasks", store, [&](schedule_statements& statements) {
            constexpr std::int64_t end = std::numeric_limits<std::int64_t>::max();
            inventory_.active_schedules = static_cast<std::size_t>(statements.rows.count_due(end));
            if (const std::optional<std::int64_t> next = statements.rows.soonest()) {
                inventory_.next_schedule_at = runtime::from_seconds(*next);
            }
        });
    }

    void read_locks()
    {
        const auto store = engine_.registry().get<lock_store>(engine_.creates_schema());
        read("_honker_locks", store, [&](store::named_locks& statements) {
            for (auto& [name, lock] : statements.held(now_)) {
                inventory_.locks[name] = {std::move(lock.owner),
                                          runtime::from_seconds(lock.expires_at),
                                          std::optional<lock_fence>(lock.fence)};
            }
        });
    }

    void read_rate_limits()
    {
        const auto store = rate_limit_store_of(engine_);
        read("_honker_rate_limits", store, [&](rate_limit_statements& statements) {
            for (store::counted_window& window : statements.windows.last_windows(max_rate_limits)) {
                inventory_.rate_limits.push_back({.name = std::move(window.name),
                                                  .pace = std::nullopt,
                                                  .taken = window.permits,
                                                  .window = runtime::from_seconds(window.start)});
            }
        });
        read("_skein_rate_limits", store, [&](rate_limit_statements& statements) {
            const std::int64_t now = runtime::to_microseconds(wall_now_);
            for (store::paced_limit& limit : statements.paced.list(max_rate_limits, now)) {
                inventory_.rate_limits.push_back({.name = std::move(limit.name),
                                                  .pace = backend::public_pace(limit.pace),
                                                  .taken = limit.taken,
                                                  .window = std::nullopt});
            }
        });
    }

    /// Reads the tables of a feature if `table` exists.
    template <class Store, class Read>
    void read(const char* table, const std::shared_ptr<Store>& store, Read read_statements)
    {
        if (schema_.include(table)) {
            read_store(context_, store, now_, read_statements);
        }
    }

    engine::file_engine& engine_;
    const engine::read_context& context_;
    sqlite::connection connection_;
    clock::wall_time wall_now_;
    std::int64_t now_; ///< in epoch seconds
    store::schema_objects schema_;
    inventory inventory_;
};

finding damage_finding(const std::string& text)
{
    return {log_level::error, "the file is damaged: " + text,
            "stop the programs that use it, keep a copy, and restore a backup; the command "
            "\".recover\" of sqlite3 saves what can still be read"};
}

void check_disk_space(const std::filesystem::path& file, std::vector<finding>& findings)
{
    std::error_code failure;
    const std::filesystem::space_info space = std::filesystem::space(file, failure);
    if (!failure && space.available < std::min(low_space_threshold, space.capacity / 4)) {
        findings.push_back({log_level::warning,
                            "the disk has only " + std::to_string(space.available / 1024 / 1024) +
                                " MB left for the file",
                            "make room, since new jobs are refused when the disk is nearly full"});
    }
}

/// The loaded library counts, not the header that skein was compiled with.
void check_sqlite_version(sqlite::connection connection, std::vector<finding>& findings)
{
    if (sqlite::has_wal_reset_bug(sqlite3_libversion_number()) &&
        engine::journal_of(connection) == "wal") {
        findings.push_back(
            {log_level::info,
             "SQLite " + std::string(sqlite3_libversion()) +
                 " has the WAL-reset bug. skein avoids it, but a checkpoint of any other "
                 "connection "
                 "to this file can lose commits, also if that connection has loaded skein's "
                 "extension",
             "nothing if only skein writes to the file. Otherwise run PRAGMA wal_autocheckpoint = "
             "0 "
             "on each other connection, or give those programs SQLite 3.51.3, 3.50.7 or 3.44.6"});
    }
}

void check_pages(sqlite::connection connection, std::vector<finding>& findings)
{
    const store::damage_report report = store::find_damage(connection);
    for (const std::string& text : report.damage) {
        findings.push_back(damage_finding(text));
    }
    for (const std::string& table : report.unchecked_tables) {
        findings.push_back(
            {log_level::info,
             "the table " + runtime::in_one_line(table) +
                 " was not checked for damage: it needs a collation, a function or a "
                 "module of its application",
             "nothing; a program can register those in sqlite_options::on_open"});
    }
}

void check_schema(sqlite::connection connection, std::int64_t now, std::vector<finding>& findings)
{
    for (const std::string& index : store::find_altered_indexes(connection)) {
        findings.push_back(
            {log_level::warning,
             "the index " + index +
                 " is not defined as skein needs it, which makes operations slow",
             "restart a program that may create skein's tables, which then rebuilds it; "
             "and keep tools that dump and load schemas away from it"});
    }
    if (store::has_signs_of_older_workers(connection, now)) {
        findings.push_back(
            {log_level::warning,
             "a release of honker without the state 'scheduled' uses this file, or was the "
             "last to use it: its workers never claim the delayed jobs of newer programs",
             "upgrade all of its processes, or stop them before skein writes to the queues"});
    }
}

backend::storage_check run_checks(engine::file_engine& engine, const engine::read_context& context)
{
    const sqlite::connection connection(context.database.getHandle());
    backend::storage_check check{engine::opening_warnings(connection), std::nullopt};
    check_sqlite_version(connection, check.findings);
    check_disk_space(engine.path(), check.findings);
    try {
        check_pages(connection, check.findings);
        check_schema(connection, runtime::to_seconds(engine.wall_now()), check.findings);
        check.contents = inventory_reader(engine, context).read();
    } catch (const sqlite::api_error& failure) {
        if (failure.primary_code() != SQLITE_CORRUPT) {
            throw;
        }
        check.findings.push_back(damage_finding(failure.what()));
    }
    return check;
}

} // namespace

runtime::request<inventory> take_inventory(const std::shared_ptr<engine::file_engine>& engine)
{
    return make_file_read_op(engine::read_length::scan,
                             [engine](const engine::read_context& context) {
                                 return inventory_reader(*engine, context).read();
                             });
}

runtime::request<backend::storage_check>
check_file(const std::shared_ptr<engine::file_engine>& engine)
{
    return make_file_read_op(
        engine::read_length::report,
        [engine](const engine::read_context& context) { return run_checks(*engine, context); });
}

} // namespace skein::sqlite::operations
