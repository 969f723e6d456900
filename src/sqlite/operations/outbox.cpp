#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/arguments/messages.hpp"
#include "api/arguments/streams.hpp"
#include "runtime/time.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/sql/file.hpp"
#include "sqlite/store/disk_space.hpp"
#include "sqlite/store/foreign_connection.hpp"
#include "sqlite/store/log.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/schema/file_tables.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/workflow/signals.hpp"
#include <SQLiteCpp/Database.h>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <skein/clock.hpp>
#include <skein/error.hpp>
#include <skein/outbox.hpp>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::operations {

/// A schema that an outbox writes to.
struct outbox_schema {
    store::schema definition;
    /// Set once the schema has been current. The outbox is not told when the user's transaction
    /// ends, so a rollback may have removed the tables since.
    session* db = nullptr;
};

/// A user's connection, and the statements prepared on it.
class outbox_state {
public:
    /// Throws `errc::invalid_argument`.
    outbox_state(sqlite::connection connection, const outbox_options& options);

    outbox_schema main_tables{store::main_schema()};
    outbox_schema transport_tables;

    [[nodiscard]] std::size_t length_limit() const noexcept { return connection_.length_limit(); }
    [[nodiscard]] clock::wall_time wall_now() const noexcept { return clock_->wall_now(); }
    [[nodiscard]] store::disk_space& space() noexcept { return space_; }
    [[nodiscard]] bool fair_turns() const noexcept { return fair_turns_; }

    /// Runs `work(db, now)` atomically, with `now` in epoch seconds, and returns its
    /// result. Calls it again if the tables turn out to have vanished. Throws `skein::error`.
    template <class Work>
    auto write(outbox_schema& tables, Work work)
    {
        const sqlite::last_rowid_guard users_rowid(connection_);
        const auto add = [&](session& db, std::int64_t now) {
            space_.begin_write();
            auto result = work(db, now);
            space_.check_write();
            return result;
        };
        try {
            return write_with_retry(tables, add);
        } catch (...) {
            rethrow(std::current_exception());
        }
    }

private:
    template <class Work>
    auto write_with_retry(outbox_schema& tables, Work& work)
    {
        if (tables.db != nullptr) {
            try {
                return atomic_.run([&] {
                    // Take the lock before reading the clock, because taking it may block.
                    take_write_lock_.run();
                    file_.need_new_numbers();
                    return work(*tables.db, now());
                });
            } catch (const sqlite::api_error& failure) {
                if (failure.primary_code() != SQLITE_ERROR || file_.is_current(tables.definition)) {
                    throw;
                }
            }
        }
        return atomic_.run([&] {
            session& db = open(tables);
            return work(db, now());
        });
    }

    [[nodiscard]] session& open(outbox_schema& tables);
    [[nodiscard]] std::int64_t now() const { return runtime::to_seconds(clock_->wall_now()); }
    [[noreturn]] void rethrow(const std::exception_ptr& thrown) const;

    sqlite::connection connection_;
    bool create_schema_;
    bool fair_turns_;
    std::shared_ptr<clock> clock_;
    sqlite::atomic_write atomic_;
    sqlite::statement take_write_lock_;
    store::disk_space space_;
    store::file_tables file_;
};

namespace {

std::string file_of(sqlite::connection connection)
{
    const std::string file = sqlite::database_file(connection);
    return file.empty() ? ":memory:" : file;
}

error to_busy_error(const sqlite::api_error& failure, const std::string& file)
{
    if (std::string_view(failure.what()).contains("statements in progress")) {
        return {errc::invalid_argument,
                file + ": a statement of this transaction is unfinished, such as an INSERT with "
                       "RETURNING; step it to its end, or reset it, before the outbox is used",
                failure.extended_code()};
    }
    const bool is_stale_snapshot = failure.extended_code() == SQLITE_BUSY_SNAPSHOT;
    return {errc::busy,
            file + ": " +
                (is_stale_snapshot
                     ? "another connection has committed since this transaction's first read; "
                       "begin the transaction with BEGIN IMMEDIATE"
                     : "another connection held the lock longer than the busy timeout"),
            failure.extended_code()};
}

} // namespace

outbox_state::outbox_state(sqlite::connection connection, const outbox_options& options)
    : transport_tables{arguments::checked([&] { return store::transport_schema(options.prefix); })},
      connection_(connection), create_schema_(options.create_schema),
      fair_turns_(options.fair_turns), clock_(options.clock ? options.clock : system_clock()),
      atomic_(connection, "skein_outbox"), take_write_lock_(connection, sql::file::take_write_lock),
      space_(connection), file_(connection)
{
    try {
        store::protect_foreign_connection(connection);
    } catch (const api_error& failure) {
        throw engine::to_error(failure, database_file(connection));
    }
}

/// Creates or upgrades the schema if it is not current and `create_schema` allows that.
session& outbox_state::open(outbox_schema& tables)
{
    tables.db = nullptr;
    if (create_schema_) {
        file_.upgrade(tables.definition, now());
    }
    tables.db = &file_.to_write(tables.definition);
    return *tables.db;
}

void outbox_state::rethrow(const std::exception_ptr& thrown) const
{
    const std::string file = file_of(connection_);
    try {
        std::rethrow_exception(thrown);
    } catch (const sqlite::api_error& failure) {
        if (failure.is_busy()) {
            throw to_busy_error(failure, file);
        }
        throw engine::to_error(failure, file);
    } catch (...) {
        std::rethrow_exception(engine::translate(std::current_exception(), file));
    }
}

} // namespace skein::sqlite::operations

namespace skein::inline v1_0 {

namespace {

std::vector<enqueued_job> write_jobs(sqlite::operations::outbox_state& state,
                                     std::span<backend::job_request> checked)
{
    const auto enqueue = [&](sqlite::session& db, std::int64_t /*now*/) {
        const clock::wall_time now = state.wall_now();
        std::vector<enqueued_job> enqueued;
        enqueued.reserve(checked.size());
        const std::int64_t changes_before = db.connection().total_changes();
        for (backend::job_request& request : checked) {
            state.space().note_job(db, request.job.queue, request.job.payload.size());
            request.count_from(now);
            enqueued.push_back(sqlite::store::enqueue_job(db, request.job, request.keys(),
                                                          runtime::to_exact_time(now)));
        }
        // Without a capacity, a plain job changes one row, and so needs no further statement.
        if (db.connection().total_changes() - changes_before != std::ssize(checked)) {
            sqlite::store::mark_dropped_jobs(db, checked.front().job.queue, enqueued);
        }
        return enqueued;
    };
    return state.write(state.main_tables, enqueue);
}

std::vector<published_message> write_messages(sqlite::operations::outbox_state& state,
                                              const backend::new_messages& messages)
{
    return state.write(state.transport_tables, [&](sqlite::session& db, std::int64_t /*now*/) {
        state.space().note_new_work();
        std::vector<sqlite::store::new_message> rows;
        for (const backend::new_message& message : messages) {
            rows.push_back(sqlite::operations::to_stored(message));
        }
        std::vector<published_message> results;
        for (const auto [seq, is_new] :
             sqlite::store::publish_messages(db, rows, runtime::to_epoch(state.wall_now()))) {
            results.push_back({seq, is_new});
        }
        return results;
    });
}

sqlite::store::new_entry entry_for(std::string_view name, const backend::new_event& event)
{
    return {.name = name, .payload = event.payload, .key = event.key, .headers = event.headers};
}

std::vector<std::int64_t> write_events(sqlite::operations::outbox_state& state,
                                       std::string_view topic, const backend::new_events& checked)
{
    return state.write(state.main_tables, [&](sqlite::session& db, std::int64_t now) {
        state.space().note_new_work();
        std::vector<std::int64_t> offsets;
        offsets.reserve(checked.size());
        for (const backend::new_event& event : checked) {
            offsets.push_back(sqlite::store::append(db, sqlite::store::log_kind::events,
                                                    entry_for(topic, event), now));
        }
        return offsets;
    });
}

sqlite::connection checked_connection(sqlite3* handle)
{
    if (handle == nullptr) {
        throw error(errc::invalid_argument, "connection: null; pass an open connection");
    }
    return sqlite::connection(handle);
}

} // namespace

outbox::outbox(sqlite3* connection, const outbox_options& options)
    : state_(std::make_unique<sqlite::operations::outbox_state>(checked_connection(connection),
                                                                options))
{
}

outbox::outbox(SQLite::Database& connection, const outbox_options& options)
    : outbox(connection.getHandle(), options)
{
}

outbox::outbox(outbox&& other) noexcept = default;
outbox& outbox::operator=(outbox&& other) noexcept = default;
outbox::~outbox() = default;

enqueued_job outbox::enqueue(std::string_view queue, const new_payload& payload,
                             enqueue_options options)
{
    detail::apply_defaults(payload.kind(), options);
    std::string encoded;
    backend::new_jobs checked =
        arguments::checked_jobs({queue, state_->length_limit()}, payload.text(encoded), options);
    return write_jobs(*state_, checked.jobs).front();
}

std::vector<enqueued_job> outbox::enqueue_many(std::string_view queue, range_of<new_job> jobs)
{
    backend::new_jobs checked = arguments::checked_jobs({queue, state_->length_limit()}, jobs);
    return write_jobs(*state_, checked.jobs);
}

bool outbox::signal(std::string_view name, const new_payload& value, time_to_live ttl)
{
    const core::new_signal checked =
        arguments::checked_signal(state_->length_limit(), name, value, ttl);
    return state_->write(state_->main_tables, [&](sqlite::session& db, std::int64_t /*now*/) {
        const sqlite::store::signal_outcome outcome =
            sqlite::store::send_signal(db, checked, runtime::to_exact_time(state_->wall_now()));
        if (outcome.is_stored && !outcome.has_woken_jobs) {
            state_->space().note_new_work();
        }
        return outcome.is_stored;
    });
}

published_message outbox::publish(std::string_view group, const new_payload& payload,
                                  const publish_options& options)
{
    std::string encoded;
    return write_messages(*state_,
                          arguments::checked_messages(group, payload.text(encoded), options,
                                                      state_->fair_turns(), state_->length_limit()))
        .front();
}

std::vector<published_message> outbox::publish_many(range_of<new_message> messages)
{
    return write_messages(*state_, arguments::checked_messages(messages, state_->fair_turns(),
                                                               state_->length_limit()));
}

std::int64_t outbox::notify(std::string_view channel, const new_payload& payload,
                            const notification_options& options)
{
    std::string encoded;
    const backend::new_event checked = arguments::checked_notification(
        channel, payload.text(encoded), options, state_->length_limit());
    return state_->write(state_->main_tables, [&](sqlite::session& db, std::int64_t now) {
        state_->space().note_new_work();
        return sqlite::store::append(db, sqlite::store::log_kind::notifications,
                                     entry_for(channel, checked), now);
    });
}

std::int64_t outbox::publish_event(std::string_view topic, const new_payload& payload,
                                   const event_options& options)
{
    std::string encoded;
    const backend::new_events checked =
        arguments::checked_events(topic, payload.text(encoded), options, state_->length_limit());
    return write_events(*state_, topic, checked).front();
}

std::vector<std::int64_t> outbox::publish_events(std::string_view topic, range_of<new_event> events)
{
    return write_events(*state_, topic,
                        arguments::checked_events(topic, events, state_->length_limit()));
}

} // namespace skein::inline v1_0
