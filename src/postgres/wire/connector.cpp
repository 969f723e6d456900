#include "postgres/wire/connector.hpp"

#include "postgres/sql/schema.hpp"
#include "postgres/sql/session.hpp"
#include "postgres/wire/errors.hpp"

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/error.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

// The server's timeouts are 32-bit numbers of milliseconds.
constexpr std::chrono::hours max_timeout{24 * 24};

constexpr std::chrono::milliseconds min_silence_limit{1000};

} // namespace

std::chrono::milliseconds retry_pause(int failures) noexcept
{
    return std::chrono::milliseconds(25 << std::clamp(failures, 1, 5));
}

connector::connector(std::string settings, const database_options& options,
                     std::function<void(std::string)> warn)
    : settings_(std::move(settings)), options_(options),
      timeout_(std::chrono::ceil<std::chrono::milliseconds>(
          std::min<duration>(options.postgres.timeout, max_timeout))),
      warn_(std::move(warn)), schema_{.name = options.postgres.schema}
{
}

std::chrono::milliseconds connector::silence_limit() const noexcept
{
    return std::max<std::chrono::milliseconds>(timeout_, min_silence_limit);
}

shared_connection connector::make(const asio::any_io_executor& strand, session kind) const
{
    const std::string& direct = options_.postgres.listen_connection;
    // The server needs the time to report that a call has waited for its locks in vain.
    return std::make_shared<connection>(
        strand, kind == session::listener && !direct.empty() ? direct : settings_,
        silence_limit() + min_silence_limit / 2);
}

asio::awaitable<void> connector::open(shared_connection link, session kind,
                                      std::chrono::steady_clock::time_point deadline) const
{
    link->close_if_ended();
    if (link->is_open()) {
        co_return;
    }
    std::chrono::nanoseconds time = silence_limit();
    if (last_failure()) {
        time = std::clamp<std::chrono::nanoseconds>(deadline - std::chrono::steady_clock::now(),
                                                    min_silence_limit, time);
    }
    try {
        co_await link->open(time);
        co_await set_up(link, kind);
        if (kind != session::listener) {
            set_last_failure(std::nullopt);
        }
    } catch (const connection_error& refusal) {
        if (kind != session::listener) {
            set_last_failure(error(errc::unavailable, refusal.what(), refusal.state()));
        }
        throw;
    } catch (...) {
        link->close(); // a connection without its settings must not be used
        throw;
    }
}

std::optional<error> connector::last_failure() const
{
    const std::lock_guard lock(mutex_);
    return last_failure_;
}

void connector::set_last_failure(std::optional<error> failure) const
{
    const std::lock_guard lock(mutex_);
    last_failure_ = std::move(failure);
}

schema_choice connector::schema() const
{
    const std::lock_guard lock(mutex_);
    return schema_;
}

/// Later connections keep the choice, even if the search path leads elsewhere by then.
asio::awaitable<void> connector::choose_schema_once(shared_connection link) const
{
    if (const std::lock_guard lock(mutex_); has_chosen_) {
        co_return;
    }
    const std::string& named = options_.postgres.schema;
    std::vector<call> calls;
    if (named.empty()) {
        calls.push_back(sql::schema::search_path.unprepared());
    } else {
        calls.push_back(sql::schema::leading_tables.unprepared({.schema = named}));
    }
    const std::vector<outcome> outcomes = co_await link->run(std::move(calls));
    require_success(outcomes);
    const shared_result& found = outcomes.front().result;
    schema_choice choice =
        named.empty() ? choose_schema(rows(found)) : named_schema(named, rows(found));
    const std::lock_guard lock(mutex_);
    if (has_chosen_) {
        co_return; // another connection has been faster
    }
    if (!choice.ambiguity.empty()) {
        warn_(choice.ambiguity + "; " + ambiguity_remedy);
    }
    has_chosen_ = !choice.name.empty();
    schema_ = std::move(choice);
}

void connector::warn_of_leading_tables() const
{
    const std::lock_guard lock(mutex_);
    if (!schema_.leading_tables.empty() && !std::exchange(has_warned_of_tables_, true)) {
        warn_(schema_.leading_tables + "; " + leading_tables_remedy);
    }
}

call connector::configure_call(session kind, bool is_local) const
{
    const bool is_engine = kind == session::internal;
    const std::int64_t lock_timeout = (is_engine ? usual_lock_timeout : silence_limit()).count();
    // Only the option changes where a user's statements find their tables.
    const schema_choice chosen = schema();
    const std::string& added_schema = is_engine ? chosen.name : options_.postgres.schema;
    return sql::session::configure.unprepared(
        {.is_local = is_local,
         .is_engine = is_engine,
         .schema = added_schema,
         .is_schema_first = !chosen.leading_tables.empty(),
         .is_durable = options_.durability == durability::full,
         .is_read_only = options_.read_only,
         .lock_timeout = lock_timeout,
         .is_observed = options_.observer != nullptr});
}

/// Through a pooler, no setting may outlive its transaction: other clients get the same session.
asio::awaitable<void> connector::set_up(shared_connection link, session kind) const
{
    std::vector<call> calls;
    if (kind == session::listener) {
        const std::int64_t limit = silence_limit().count();
        calls.push_back(sql::session::end_if_unread.unprepared({.milliseconds = limit}));
    } else {
        co_await choose_schema_once(link);
        if (kind == session::user) {
            warn_of_leading_tables();
        }
        if (kind == session::internal && link->is_pooled()) {
            calls.push_back(sql::session::use_read_committed.unprepared());
        }
        calls.push_back(configure_call(kind, link->is_pooled()));
    }
    if (options_.read_only) {
        link->expect_read_only();
    }
    if (link->is_pooled()) {
        link->begin_transactions_with(std::move(calls));
        co_return;
    }
    const std::vector<outcome> outcomes = co_await link->run(std::move(calls));
    require_success(outcomes);
}

} // namespace skein::postgres
