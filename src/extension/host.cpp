#include "extension/host.hpp"

#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/extension/host.hpp"

#include <algorithm>
#include <chrono>

namespace skein::extension {

namespace host_sql = sqlite::sql::extension::host;

namespace {

/// Protects the stack: SQLite's own limit does not count triggers that fire each other through
/// functions.
constexpr std::size_t max_call_depth = 32;

/// Whether `honker_bootstrap` has never run on the file, or a shared table was dropped afterwards.
bool lacks_shared_tables(const store::upgrade_plan& plan)
{
    // Loading the extension creates the table of notifications.
    const auto is_shared = [](const std::string& table) {
        return table.starts_with("_honker_") && table != "_honker_notifications";
    };
    return std::ranges::any_of(plan.missing_tables, is_shared) &&
           (plan.is_recorded || std::ranges::none_of(plan.existing_tables, is_shared));
}

/// Whether the file lacks a table, a column, an index or a trigger. An index that the file only
/// defines differently, as honker defines `_honker_live_expiry`, does not count.
bool lacks_additions(const store::upgrade_plan& plan)
{
    const auto adds = [](const std::string& statement) {
        return statement.starts_with("CREATE ") || statement.starts_with("ALTER ");
    };
    return std::ranges::count_if(plan.statements, adds) > std::ssize(plan.altered_indexes);
}

/// SQLite drops no table or index while the caller's statement runs, so that part of an upgrade is
/// left to `honker_bootstrap`.
store::upgrade_plan without_drops(store::upgrade_plan plan)
{
    std::erase_if(plan.statements, [](const std::string& statement) {
        return statement.starts_with("DROP INDEX") || statement.starts_with("DROP TABLE");
    });
    return plan;
}

/// The time of the library's default clock.
core::exact_time system_time()
{
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    return core::exact_time::from_microseconds(
        std::chrono::floor<std::chrono::microseconds>(since_epoch).count());
}

} // namespace

void host_connection::enter()
{
    if (depth_ == max_call_depth) {
        throw bad_argument("honker: triggers call functions that fire triggers, " +
                           std::to_string(max_call_depth) + " deep");
    }
    statements_.resize(depth_ + 1);
    ++depth_;
}

/// Drops the statements after a failure, since their tables may no longer exist.
void host_connection::leave(bool has_failed) noexcept
{
    --depth_;
    const bool is_inside_another = depth_ > 0;
    if (is_closing_ || has_failed || is_inside_another) {
        statements_.pop_back();
    }
}

prepared_statements& host_connection::prepared()
{
    std::unique_ptr<prepared_statements>& statements = statements_.at(depth_ - 1);
    if (!statements) {
        statements = std::make_unique<prepared_statements>(connection_);
    }
    return *statements;
}

/// The program may drop all tables between two calls, and create only those of the shared format.
store::file_tables& host_connection::checked_file()
{
    store::file_tables& file = prepared().tables;
    if (!connection_.has_table("_skein_meta")) {
        file.unsettle();
    }
    return file;
}

sqlite::session& host_connection::tables()
{
    store::file_tables& file = checked_file();
    const store::upgrade_plan& plan = file.plan();
    if (plan.empty()) {
        return with_limits(file.to_write());
    }
    if (lacks_shared_tables(plan)) {
        return file.unchecked();
    }
    if (plan.converts_older_honker || plan.converts_preview) {
        throw bad_argument(
            "honker: the tables of this file need an upgrade; run SELECT honker_bootstrap() first");
    }
    if (lacks_additions(plan)) {
        const store::upgrade_plan additions = without_drops(plan);
        // `with_write_lock` opens no savepoint in a transaction that already has the lock.
        atomically_anywhere([&] {
            store::run_upgrade(connection_, additions, read_clock());
            return true;
        });
    }
    file.need_new_numbers();
    return file.unchecked();
}

sqlite::session& host_connection::with_limits(sqlite::session& db)
{
    db.limits = space_.begin_write();
    return db;
}

void host_connection::require_room(std::size_t bytes)
{
    space_.begin_write();
    space_.note_new_work();
    space_.check_write(bytes);
}

void host_connection::require_room_for_job(std::string_view queue, std::size_t bytes)
{
    sqlite::session& db = tables();
    space_.begin_write();
    space_.note_job(db, queue, bytes);
    space_.check_write(bytes);
}

sqlite::session& host_connection::tables_to_read()
{
    store::file_tables& file = checked_file();
    return lacks_shared_tables(file.plan()) ? file.unchecked() : file.to_read();
}

void host_connection::release() noexcept
{
    is_closing_ = true;
    if (depth_ == 0) {
        statements_.clear();
    }
}

std::int64_t host_connection::read_clock() const
{
    // Prepared each time, since a kept statement would not notice that the function was replaced.
    sqlite::session db(connection_);
    return host_sql::read_clock(db).value_or(0);
}

core::exact_time host_connection::read_exact_time() const
{
    const core::exact_time start = system_time();
    sqlite::session db(connection_);
    const host_sql::read_exact_clock_row now =
        host_sql::read_exact_clock(db).value_or(host_sql::read_exact_clock_row());
    if (now.seconds != now.system_seconds) {
        return now.seconds;
    }
    // SQLite rounds down to milliseconds, so its time can lie before one that the library has just
    // stored. A lag of a second or more means that the VFS has a clock of its own.
    const core::exact_time rounded(now.seconds, static_cast<std::int64_t>(now.milliseconds) * 1000);
    const std::int64_t lag = start.microseconds() - rounded.microseconds();
    return lag > 0 && lag < core::exact_time::microseconds_per_second ? start : rounded;
}

double host_connection::read_exact_clock() const
{
    const core::exact_time now = read_exact_time();
    return static_cast<double>(now.second) + static_cast<double>(now.microsecond) / 1e6;
}

void host_connection::require_separate_select(const function_call& call)
{
    begin(call);
    prepared().savepoint.release();
}

void host_connection::take_write_lock()
{
    if (!connection_.has_write_lock()) {
        prepared().take_write_lock.run();
    }
}

void host_connection::begin(const function_call& call)
{
    try {
        prepared().savepoint.begin();
    } catch (const sqlite::api_error& failure) {
        if (!failure.is_busy()) {
            throw;
        }
        // SQLite reports this as busy, but waiting does not help, so it must not look like a lock.
        throw bad_argument(
            std::string(failure.what()) + "; honker: " + std::string(call.function()) +
            " requires a separate SELECT after you finish all write/RETURNING cursors; do not call"
            " it from a trigger or write statement. An explicit surrounding transaction is"
            " supported");
    }
}

bool host_connection::try_begin()
{
    return prepared().savepoint.try_begin();
}

void host_connection::undo(const char* reason, bool is_outermost)
{
    const bool is_undone = sqlite::retry_undo([&] { undo_once(is_outermost); });
    if (!is_undone) {
        throw std::runtime_error(std::string(reason) + "; additionally, undoing SAVEPOINT " +
                                 std::string(savepoint_name) +
                                 " left the connection in an unknown state");
    }
}

void host_connection::undo_once(bool is_outermost)
{
    if (!connection_.in_transaction()) {
        return; // SQLite has already undone all of it
    }
    try {
        if (is_outermost) {
            // Releasing the outermost savepoint would commit, which a reader may have blocked.
            connection_.execute("ROLLBACK");
        } else {
            prepared().savepoint.undo();
        }
    } catch (const std::exception&) {
        // SQLite refuses every statement now, but a refused one still rolls the transaction back.
        // After a lack of memory any statement does that; after an interrupt only a write does.
        try {
            prepared().savepoint.begin();
            prepared().savepoint.release();
        } catch (const std::exception&) {
            prepared().take_write_lock.run();
        }
        throw;
    }
}

} // namespace skein::extension
