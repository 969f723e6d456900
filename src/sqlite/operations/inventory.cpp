#include "sqlite/operations/inventory.hpp"

#include "backend/rate_limit.hpp"
#include "core/format.hpp"
#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/wal_reset_bug.hpp"
#include "sqlite/c_api/write_lock.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/census.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/lock.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/operations/vitals.hpp"
#include "sqlite/sql/locks.hpp"
#include "sqlite/sql/queue/capacity.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/sql/queue/vitals.hpp"
#include "sqlite/sql/rate_limits.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/sql/streams.hpp"
#include "sqlite/store/disk_space.hpp"
#include "sqlite/store/file_facts.hpp"
#include "sqlite/store/free_pages.hpp"
#include "sqlite/store/location.hpp"
#include "sqlite/store/log.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "text/format.hpp"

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
constexpr std::int64_t max_checked_bytes = std::int64_t{32} * 1024 * 1024;
constexpr std::uint64_t large_free_bytes = std::uint64_t{64} * 1024 * 1024;

/// Takes the inventory of one snapshot of a file, feature by feature.
class inventory_reader {
public:
    inventory_reader(engine::file_engine& engine, const engine::read_context& context)
        : engine_(engine), tables_(context.tables), connection_(tables_.connection()),
          wall_now_(engine.wall_now()), now_(runtime::to_seconds(wall_now_))
    {
    }

    [[nodiscard]] inventory read()
    {
        inventory_.at = wall_now_;
        read_storage();
        read_transports();
        session& db = tables_.to_read();
        read_queues(db);
        read_streams(db);
        survey_channels(db, inventory_);
        read_schedules(db);
        read_locks(db);
        read_rate_limits(db);
        read_vitals(tables_, inventory_);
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
            session& db = tables_.to_read(store::transport_schema(prefix));
            inventory_.transports[prefix] =
                survey_transport(db, prefix, runtime::to_epoch(wall_now_));
            inventory_.last_seqs[prefix] =
                store::last_number(connection_, prefix + "_transport_messages");
        }
    }

    void read_queues(session& db)
    {
        survey_queues(db, now_, inventory_);
        for (const std::string& name : sql::queue::held_jobs::list_paused(db)) {
            inventory_.queues.try_emplace(name);
            inventory_.paused_queues.insert(name);
            if (auto rates = sql::queue::held_jobs::find_former_key_rates(db, {.queue = name})) {
                inventory_.former_key_rates.emplace(name, *std::move(rates));
            }
        }
        for (const std::string& name : sql::queue::settings::list_configured_queues(db)) {
            inventory_.queues.try_emplace(name);
            inventory_.configured_queues[name] = read_queue_settings(db, name);
        }
        for (const std::string& name : sql::queue::capacity::list_queues(db)) {
            inventory_.queues.try_emplace(name);
            inventory_.configured_queues[name] = read_queue_settings(db, name);
            inventory_.bounded_queues[name] = read_capacity(db, name).usage;
        }
    }

    void read_streams(session& db)
    {
        for (const std::string& topic : sql::streams::list_topics(db)) {
            inventory_.streams[topic] = {
                sql::streams::first_offset(db, {.topic = topic}).value_or(0),
                store::end_of_log(db, {store::log_kind::events, topic}),
                sql::streams::list_consumers(db, {.topic = topic}).size()};
        }
    }

    void read_schedules(session& db)
    {
        constexpr std::int64_t end = std::numeric_limits<std::int64_t>::max();
        inventory_.active_schedules =
            to_size(sql::schedule::read::count_due(db, {.now = end}).value_or(0));
        if (const std::optional<std::int64_t> next = sql::schedule::read::soonest(db)) {
            inventory_.next_schedule_at = runtime::from_seconds(*next);
        }
    }

    void read_locks(session& db)
    {
        for (const sql::locks::lock_row& lock : sql::locks::list_held(db, {.now = now_})) {
            inventory_.locks[lock.name] = public_holder(lock);
        }
    }

    void read_rate_limits(session& db)
    {
        for (auto& window : sql::rate_limits::list_last_windows(db, {.limit = max_rate_limits})) {
            inventory_.rate_limits.push_back({.name = std::move(window.name),
                                              .pace = std::nullopt,
                                              .taken = window.permits,
                                              .window = runtime::from_seconds(window.start)});
        }
        const std::int64_t now = runtime::to_microseconds(wall_now_);
        for (store::paced_limit& limit : store::list_paced_limits(db, max_rate_limits, now)) {
            inventory_.rate_limits.push_back({.name = std::move(limit.name),
                                              .pace = backend::public_pace(limit.pace),
                                              .taken = limit.taken,
                                              .window = std::nullopt});
        }
    }

    engine::file_engine& engine_;
    store::file_tables& tables_;
    sqlite::connection connection_;
    clock::wall_time wall_now_;
    std::int64_t now_; ///< in epoch seconds
    inventory inventory_;
};

finding damage_finding(const std::string& text)
{
    return {finding_kind::damage, log_level::error, "the file is damaged: " + text,
            "stop the programs that use it, keep a copy, and restore a backup; the command "
            "\".recover\" of sqlite3 saves what can still be read"};
}

void check_disk_space(sqlite::connection connection, const engine::file_engine& engine,
                      std::vector<finding>& findings)
{
    std::error_code failure;
    const std::filesystem::space_info space = std::filesystem::space(engine.path(), failure);
    if (failure) {
        return;
    }
    const std::string rest = text::size_in_words(space.available);
    const std::string shortage = store::disk_space(connection).describe_shortage();
    if (!shortage.empty()) {
        findings.push_back({finding_kind::disk_full, log_level::error,
                            "the disk is full, with " + rest + " left, so " + shortage,
                            "make room on the disk, or finish or remove jobs"});
    } else if (space.available < std::min(low_space_threshold, space.capacity / 4)) {
        findings.push_back({finding_kind::low_disk, log_level::warning,
                            "the disk has only " + rest + " left for the file",
                            "make room, since new jobs are refused when the disk is nearly full"});
    }
}

/// The loaded library counts, not the header that skein was compiled with.
void check_sqlite_version(sqlite::connection connection, std::vector<finding>& findings)
{
    if (sqlite::has_wal_reset_bug(sqlite3_libversion_number()) &&
        engine::journal_of(connection) == "wal") {
        findings.push_back(
            {finding_kind::sqlite_bug, log_level::info,
             "SQLite " + std::string(sqlite3_libversion()) +
                 " has the WAL-reset bug. skein avoids it, also on a connection that has its "
                 "extension or an outbox, but a checkpoint of any other connection to this file "
                 "can lose commits",
             "give any other program that writes to the file SQLite 3.51.3 or newer or, if a "
             "worker is always running, run PRAGMA wal_autocheckpoint = 0 on its connections"});
    }
}

void check_pages(sqlite::connection connection, std::vector<finding>& findings)
{
    const store::file_facts facts = store::read_file_facts(connection);
    if ((facts.pages - facts.free_pages) * facts.page_size > max_checked_bytes) {
        findings.push_back(
            {finding_kind::unchecked, log_level::info,
             "the file was not searched for damage, because it holds more than 32 MB",
             "run `sqlite3 -readonly FILE 'PRAGMA quick_check'` now and then, which reads all of "
             "it"});
        return;
    }
    const store::damage_report report = store::find_damage(connection);
    for (const std::string& text : report.damage) {
        findings.push_back(damage_finding(text));
    }
    for (const std::string& table : report.unchecked_tables) {
        findings.push_back(
            {finding_kind::unchecked, log_level::info,
             "the table " + runtime::in_one_line(table) +
                 " was not checked for damage: it needs a collation, a function or a "
                 "module of its application",
             "no action is needed; a program can register those in sqlite_options::on_open"});
    }
}

void check_free_pages(sqlite::connection connection, const inventory& contents,
                      std::vector<finding>& findings)
{
    const std::uint64_t free = contents.free_pages * contents.page_size;
    if (free <= large_free_bytes || free <= contents.size / 2) {
        return;
    }
    findings.push_back({finding_kind::free_pages, log_level::info,
                        core::format("{} of the {} MB of the file are free", free / 1024 / 1024,
                                     contents.size / 1024 / 1024),
                        store::is_shrinkable(connection)
                            ? "no action is needed if the file will grow again; otherwise run "
                              "skein prune or database::maintain"
                            : "no action is needed if the file will grow again; otherwise stop the "
                              "programs and run \"PRAGMA auto_vacuum = INCREMENTAL; VACUUM\" once. "
                              "From then on, maintenance gives free pages back"});
}

void check_schema(sqlite::connection connection, std::int64_t now, std::vector<finding>& findings)
{
    for (const std::string& index : store::find_altered_indexes(connection)) {
        findings.push_back(
            {finding_kind::altered_index, log_level::warning,
             "the index " + index +
                 " is not defined as skein needs it, which makes operations slow",
             "restart a program that may create skein's tables, which then rebuilds it; "
             "and keep tools that dump and load schemas away from it"});
    }
    if (store::has_signs_of_older_workers(connection, now)) {
        findings.push_back(
            {finding_kind::older_program, log_level::warning,
             "a release of honker without the state 'scheduled' uses this file, or was the "
             "last to use it: its workers never claim the delayed jobs of newer programs",
             "upgrade all of its processes, or stop them before skein writes to the queues"});
    }
}

void check_states(session& db, std::vector<finding>& findings)
{
    constexpr std::int64_t examined_jobs = 1000;
    if (const auto row = sql::queue::vitals::find_unknown_state(db, {.limit = examined_jobs})) {
        const std::string id = std::to_string(row->id);
        findings.push_back({finding_kind::unknown_state, log_level::warning,
                            "job " + id + " has the state \"" + runtime::in_one_line(row->state) +
                                "\", which no claim takes",
                            "unless another program needs that state, run \"UPDATE _honker_live "
                            "SET state = 'pending' WHERE id = " +
                                id + '"'});
    }
}

backend::storage_check run_checks(engine::file_engine& engine, const engine::read_context& context)
{
    const sqlite::connection connection(context.database.getHandle());
    backend::storage_check check;
    for (const auto& risk : store::location_risks(sqlite::database_file(connection))) {
        check.findings.push_back(
            {finding_kind::unsafe_location, log_level::warning, risk.problem, risk.advice});
    }
    check_sqlite_version(connection, check.findings);
    try {
        check_disk_space(connection, engine, check.findings);
        check_pages(connection, check.findings);
        check_schema(connection, runtime::to_seconds(engine.wall_now()), check.findings);
        check.contents = inventory_reader(engine, context).read();
        check_states(context.tables.to_read(), check.findings);
        check_free_pages(connection, *check.contents, check.findings);
    } catch (const sqlite::api_error& failure) {
        if (failure.primary_code() != SQLITE_CORRUPT) {
            throw;
        }
        check.findings.push_back(damage_finding(failure.what()));
    }
    return check;
}

} // namespace

runtime::request<bool> has_any_tables()
{
    return make_file_read_op(engine::read_length::lookup, [](const engine::read_context& context) {
        return store::has_own_tables(context.tables.connection());
    });
}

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

runtime::request<std::optional<std::uint32_t>> look_for_open_write()
{
    return make_file_read_op(engine::read_length::lookup, [](const engine::read_context& context) {
        return find_open_write(context.tables.connection());
    });
}

} // namespace skein::sqlite::operations
