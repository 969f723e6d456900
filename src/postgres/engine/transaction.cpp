#include "postgres/engine/transaction.hpp"

#include "postgres/engine/engine.hpp"
#include "postgres/engine/settlement.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/sql/transaction.hpp"
#include "postgres/wire/errors.hpp"
#include "postgres/wire/user_sql.hpp"
#include "runtime/asio.hpp"

#include <skein/error.hpp>

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <exception>
#include <iterator>
#include <new>
#include <stdexcept>
#include <thread>
#include <utility>

namespace skein::postgres {

namespace {

thread_local const server_transaction* transaction_of_callback = nullptr;

/// The caller blocks until this has ended, so `outcomes` outlives it.
asio::awaitable<void> run_calls(shared_connection link, std::vector<call> calls,
                                std::vector<outcome>* outcomes)
{
    *outcomes = co_await link->run(std::move(calls));
}

} // namespace

server_transaction::server_transaction(server_engine& owner)
    : owner_(owner), strand_(context_.get_executor()),
      connection_(owner.connections().make(strand_, session::user))
{
}

runtime::callback_mode server_transaction::mode_on_this_thread(const server_engine& owner) noexcept
{
    const server_transaction* const open = transaction_of_callback;
    return open != nullptr && &open->owner_ == &owner ? open->request_->mode
                                                      : runtime::callback_mode::off;
}

bool server_transaction::is_read() const noexcept
{
    return request_->mode == runtime::callback_mode::reading;
}

const runtime::engine& server_transaction::owner() const noexcept
{
    return owner_;
}

SQLite::Database& server_transaction::database() const
{
    throw error(errc::invalid_argument, "tx.sqlite(): this database is PostgreSQL, so it has no "
                                        "SQLite::Database; use tx.execute(sql, values...)");
}

void server_transaction::run_and_commit(user_transaction& request)
{
    request_ = &request;
    refusal_ = nullptr;
    path_ = search_path::of_user;
    const absl::Cleanup forget_actions = [this] { actions_.clear(); };
    begin();
    std::exception_ptr failure;
    transaction_of_callback = this;
    try {
        request.call(*this);
    } catch (...) {
        failure = std::current_exception();
    }
    transaction_of_callback = nullptr;
    if (failure || refusal_) {
        const std::exception_ptr refusal = refusal_;
        roll_back();
        std::rethrow_exception(failure ? failure : to_error_of(owner_, refusal, false));
    }
    commit();
    for (const std::function<void()>& action : actions_) {
        action();
    }
}

void server_transaction::begin()
{
    if (connection_->is_open()) {
        try {
            send_begin();
            if (!connection_->is_demoted()) {
                return;
            }
        } catch (const std::runtime_error&) { // NOLINT(bugprone-empty-catch): it reconnects
        }
        connection_->close();
        refusal_ = nullptr;
    }
    try {
        block_on(owner_.connections().open(connection_, session::user, request_->gives_up_at));
        send_begin();
    } catch (...) {
        const std::exception_ptr failure = std::current_exception();
        request_->connection_failure = is_transient(failure) ? failure : nullptr;
        std::rethrow_exception(to_error_of(owner_, failure, false));
    }
}

void server_transaction::send_begin()
{
    call begin_call = is_read() ? sql::transaction::begin_read.unprepared()
                                : sql::transaction::begin.unprepared();
    if (!request_->has_user_sql) {
        begin_call = sql::transaction::begin_read_committed.unprepared();
    }
    begin_call.precedes_settings = true; // the user may still choose an isolation level
    send(std::move(begin_call), search_path::of_user);
    if (is_read()) {
        send(sql::transaction::take_snapshot.unprepared(), search_path::of_user);
    }
}

void server_transaction::commit()
{
    const bool can_commit = connection_->is_open() && !is_read();
    try {
        // The user's deferred triggers run in the commit.
        send(sql::transaction::commit.unprepared(), search_path::of_user);
    } catch (const std::bad_alloc&) {
        connection_->close(); // or the next transaction would commit this one
        std::rethrow_exception(after_commit_failure(std::current_exception(), owner_.name()));
    } catch (...) {
        std::rethrow_exception(to_error_of(owner_, std::current_exception(), can_commit));
    }
}

void server_transaction::roll_back() noexcept
{
    if (const std::exception_ptr refusal = std::exchange(refusal_, nullptr);
        refusal && is_read_only_refusal(refusal)) {
        connection_->close(); // the next transaction looks for the primary
    }
    try {
        send(sql::transaction::roll_back.unprepared(), path_);
    } catch (...) {
        connection_->close(); // that rolls back, too
    }
}

void server_transaction::run(const std::shared_ptr<runtime::operation>& operation)
{
    const auto next = std::static_pointer_cast<op>(operation);
    request_->ops.push_back(next);
    next->set_in_transaction(true);
    try {
        ensure_schema(*next);
        next->run_inside(*this, next);
    } catch (...) {
        const std::exception_ptr failure = std::current_exception();
        if (holds<std::bad_alloc>(failure)) {
            connection_->close(); // the operation may be half done
        } else if (is_missing_object(failure)) {
            owner_.schema().forget_current(); // so that the next transaction creates the tables
        }
        next->set_in_transaction(false);
        request_->ops.pop_back();
        std::rethrow_exception(to_error_of(owner_, failure, false));
    }
}

runtime::statement_result server_transaction::execute(std::string_view text,
                                                      const std::vector<sql_value>& values)
{
    call request = make_user_call(text, values);
    try {
        return read_user_result(send(std::move(request), search_path::of_user));
    } catch (...) {
        if (is_read() && is_read_only_refusal(std::current_exception())) {
            refusal_ = std::make_exception_ptr(runtime::write_in_read_error());
            throw runtime::write_in_read_error();
        }
        std::rethrow_exception(to_error_of(owner_, std::current_exception(), false));
    }
}

void server_transaction::ensure_schema(const op& operation)
{
    migrator& schema = owner_.schema();
    if (schema.unchecked(operation.required_schema()).empty()) {
        return;
    }
    // Usually the tables are current, and no second connection is needed to find that out.
    if (sql::schema::has_versions.read(rows(send(schema.has_versions_call()))).value_or(false)) {
        const installed_modules installed(rows(send(sql::schema::versions.unprepared())),
                                          owner_.name());
        schema.remember_if_current(operation.required_schema(), installed);
    }
    const std::vector<shared_module> modules = schema.unchecked(operation.required_schema());
    if (!modules.empty()) {
        migrate(modules);
        send(sql::schema::refresh_catalog.unprepared());
    }
}

/// Migrates on another connection, so that others can use the tables before this transaction ends.
void server_transaction::migrate(const std::vector<shared_module>& modules)
{
    const connector& source = owner_.connections();
    const real_time deadline = source.new_deadline();
    for (int attempt = 1;; ++attempt) {
        try {
            const shared_connection link = source.make(strand_, session::internal);
            block_on(source.open(link, session::internal, deadline));
            for (const shared_module& needed : modules) {
                block_on(owner_.schema().ensure(link, needed));
            }
            return;
        } catch (...) {
            const std::exception_ptr failure = std::current_exception();
            if (!is_transient(failure) || deadline <= std::chrono::steady_clock::now()) {
                throw;
            }
            if (is_connection_limit(failure)) {
                owner_.make_room_soon();
            }
        }
        std::this_thread::sleep_for(retry_pause(attempt));
    }
}

shared_result server_transaction::send(call request)
{
    if (schema_.empty()) {
        schema_ = owner_.connections().schema().name;
    }
    return send(std::move(request), schema_.empty() ? search_path::of_user : search_path::of_skein);
}

/// The user's search path may lead to another installation, and may change at any time. A call that
/// switches the path shares the round trip of the request.
shared_result server_transaction::send(call request, search_path needed)
{
    if (refusal_) {
        std::rethrow_exception(refusal_);
    }
    if (!connection_->is_open()) {
        throw connection_error("the connection was lost, and the transaction with it");
    }
    std::vector<outcome> outcomes;
    try {
        std::vector<call> calls;
        if (std::exchange(path_, needed) != needed) {
            if (needed == search_path::of_skein) {
                calls.push_back(sql::transaction::use_own_path({.schema = schema_}));
            } else {
                calls.push_back(sql::transaction::restore_user_path());
            }
        }
        const bool is_reported = !request.is_user_sql;
        calls.push_back(std::move(request));
        block_on(run_calls(connection_, std::move(calls), &outcomes));
        request_->sources.insert(outcomes.back().sources.begin(), outcomes.back().sources.end());
        request_->warnings.insert(outcomes.back().warnings.begin(), outcomes.back().warnings.end());
        if (is_reported) {
            std::ranges::move(outcomes.back().drops, std::back_inserter(request_->drops));
        }
    } catch (const std::bad_alloc&) {
        connection_->close(); // the call may have been made
        throw;
    }
    refusal_ = outcomes.front().failure ? outcomes.front().failure : outcomes.back().failure;
    require_success(outcomes);
    return outcomes.back().result;
}

/// Runs a coroutine to its end on this thread.
void server_transaction::block_on(asio::awaitable<void> coroutine)
{
    std::exception_ptr failure;
    asio::co_spawn(strand_, std::move(coroutine),
                   [&failure](std::exception_ptr thrown) { failure = std::move(thrown); });
    context_.restart();
    context_.run();
    if (failure) {
        std::rethrow_exception(failure);
    }
}

} // namespace skein::postgres
