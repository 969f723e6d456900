#include "sqlite/engine/batch.hpp"

#include "runtime/time.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/engine/user_sql.hpp"
#include "sqlite/engine/wait_queue.hpp"
#include "sqlite/sql/event_log.hpp"

#include <skein/inspection/storage_event.hpp>
#include <skein/observer_events.hpp>

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <utility>

namespace skein::sqlite::engine {

void event_log::prepare(sqlite::connection connection)
{
    connection.execute(sql::event_log::create_table);
    connection.execute(sql::event_log::insert_row);
    connection.execute(sql::event_log::create_drops);
}

event_log::event_log(runtime::event_sink& sink, sqlite::connection connection)
    : sink_(sink), db_(connection)
{
}

void event_log::add(event emitter)
{
    if (callback_begin_ && entries_.size() != *callback_begin_) {
        discard_undone();
    }
    entries_.push_back({++last_number_, std::move(emitter)});
    if (callback_begin_) {
        sql::event_log::write_last(db_, {.number = last_number_});
    }
}

void event_log::discard_from(std::size_t first) noexcept
{
    while (entries_.size() > first) {
        entries_.pop_back();
    }
}

void event_log::discard_undone()
{
    const std::int64_t last = sql::event_log::read_last(db_).value_or(0);
    while (entries_.size() > *callback_begin_ && entries_.back().number > last) {
        entries_.pop_back();
    }
}

void event_log::flush()
{
    for (const entry& recorded : entries_) {
        recorded.emitter(sink_);
    }
    entries_.clear();
}

batch::batch(file_engine& owner, SQLite::Database& database, const clock& time, wait_list& waiters,
             event_log& events)
    : owner_(owner), database_(database), time_(time), waiters_(waiters), events_(events)
{
}

const runtime::engine& batch::owner() const noexcept
{
    return owner_;
}

void batch::run(const std::shared_ptr<runtime::operation>& op)
{
    owner_.require_not_forked();
    const sqlite::last_rowid_guard users_rowid(connection());
    static_cast<file_operation&>(*op).run_inside(*this);
    at_end([this, op] { static_cast<file_operation&>(*op).transaction_ends(*this); });
    after_commit([op] { static_cast<file_operation&>(*op).committed(); });
}

runtime::statement_result batch::execute(std::string_view text,
                                         const std::vector<sql_value>& values)
{
    owner_.require_not_forked();
    return run_user_sql(database_, owner_.name(), runtime::callback_mode::writing, text, values);
}

sqlite::connection batch::connection() const noexcept
{
    return sqlite::connection(database_.getHandle());
}

session& batch::tables(const store::schema& target)
{
    store::file_tables& file = owner_.tables();
    session* db = file.if_settled(target);
    if (db == nullptr) {
        if (owner_.options().create_schema && !file.is_current(target)) {
            owner_.require_writable("an upgrade of the schema");
            upgrade(target);
        }
        db = &file.to_write(target);
    }
    db->limits = limits_;
    return *db;
}

store::disk_space& batch::space() const noexcept
{
    return owner_.space();
}

session& batch::tables_to_read(const store::schema& target)
{
    return owner_.tables().to_read(target);
}

/// Creating the tables of a new file is not reported.
void batch::upgrade(const store::schema& target)
{
    store::file_tables& file = owner_.tables();
    const store::upgrade_plan plan = file.plan(target);
    const runtime::steady_time begin = time_.steady_now();
    file.upgrade(target, runtime::to_seconds(now()));
    const std::chrono::nanoseconds duration = time_.steady_now() - begin;

    for (const std::string& warning : plan.warnings) {
        after_commit([&database = owner_, warning] { database.log(log_level::warning, warning); });
    }
    const auto is_ours = [](const std::string& table) { return table.starts_with("_skein_"); };
    if (std::ranges::all_of(plan.existing_tables, is_ours)) {
        return;
    }
    const std::string& name = target.record.name;
    after_commit([&database = owner_, converted = plan.converts_older_honker,
                  text = "the schema \"" + name + "\" was upgraded or repaired"] {
        if (converted) {
            database.log(
                log_level::warning,
                "the queues were upgraded to the state 'scheduled': workers of a honker "
                "release without that state no longer claim delayed jobs, and must be upgraded");
        }
        database.log(log_level::info, text);
    });
    if (is_observed()) {
        record_event([name, duration](runtime::event_sink& sink) {
            sink.emit_storage(storage_event::schema_upgraded{duration, name});
        });
    }
}

void batch::notify_waiters(const wait_source& source)
{
    waiters_.set_dirty(source);
}

void batch::notify_waiters_by_prefix(const std::string& prefix)
{
    waiters_.set_dirty_by_prefix(prefix);
}

bool batch::has_waiters(wait_source& source) const noexcept
{
    return waiters_.has_queues_for(source);
}

void batch::notify_all_waiters()
{
    waiters_.set_all_dirty();
}

void batch::run_checks()
{
    for (const auto& check : checks_) {
        check();
    }
    checks_.clear();
}

void batch::run_actions() noexcept
{
    for (const auto& action : actions_) {
        action();
    }
}

} // namespace skein::sqlite::engine
