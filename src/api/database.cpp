#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/arguments/messages.hpp"
#include "api/arguments/rate_limits.hpp"
#include "api/read_group.hpp"
#include "backend/driver.hpp"
#include "core/message.hpp"
#include "runtime/await.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/wait.hpp"
#include "text/database_names.hpp"

#include <skein/database.hpp>
#include <skein/database_handle.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/error.hpp>
#include <skein/open.hpp>
#include <skein/transaction.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Maintenance is in maintenance.cpp, signals are in workflow/, and what looks at the whole database
// is in inspection/. The constructors that open a file, and the functions that only SQLite offers,
// are in sqlite/operations.

namespace skein::inline v1_0 {

using backend::driver;

namespace {

[[noreturn]] void throw_no_answer(const runtime::engine& engine, duration limit)
{
    const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(limit).count();
    const std::string text =
        engine.name() + ": no answer within " + std::to_string(milliseconds) + " ms";
    // An engine keeps trying to connect, usually for longer than a ping waits.
    if (const std::optional<error> cause = engine.connection_failure()) {
        throw error(errc::unavailable, text + "; the last attempt to connect: " + cause->what(),
                    cause->sqlstate());
    }
    throw error(errc::unavailable, text);
}

asio::awaitable<void> expect_answer(std::shared_ptr<runtime::engine> engine,
                                    runtime::request<void> ping, duration limit)
{
    std::vector<std::shared_ptr<runtime::operation>> reads(1, ping.op);
    const runtime::timeout timeout = arguments::checked_timeout(limit);
    const bool has_answered = co_await api::await_reads(engine, std::move(reads), timeout);
    if (!has_answered) {
        throw_no_answer(*engine, limit);
    }
}

} // namespace

engine_kind engine_of(std::string_view name)
{
    return text::names_postgres(name) ? engine_kind::postgres : engine_kind::sqlite;
}

database::database(std::shared_ptr<backend::database_owner> owner) noexcept
    : database_handle(*owner->driver()->engine()), owner_(std::move(owner))
{
}

engine_kind database::engine() const noexcept
{
    return driver::of(*this).kind();
}

skein::transport database::transport(const transport_options& options) const
{
    std::string folded = arguments::checked([&] { return core::checked_prefix(options.prefix); });
    std::optional<double> visibility;
    if (options.visibility) {
        visibility = arguments::checked_lease(*options.visibility);
    }
    return skein::transport(driver::of(*this).make_transport(
        {options.prefix, std::move(folded), visibility, options.fair_turns}));
}

skein::queue database::queue(std::string_view name, const queue_options& options) const
{
    const driver& impl = driver::of(*this);
    const backend::queue_defaults settings = arguments::checked_settings(options);
    return skein::queue(impl.make_queue(arguments::owned_name("name", name), settings));
}

skein::results database::results() const
{
    return skein::results(driver::of(*this).make_results());
}

named_lock database::lock(std::string_view name, duration ttl, std::string_view owner) const
{
    const driver& impl = driver::of(*this);
    return named_lock(impl.make_lock(arguments::checked_lock(*impl.engine(), name, ttl, owner)));
}

skein::stream database::stream(std::string_view topic) const
{
    const driver& impl = driver::of(*this);
    return skein::stream(impl.make_topic(arguments::owned_name("topic", topic)));
}

skein::channel database::channel(std::string_view name) const
{
    const driver& impl = driver::of(*this);
    return skein::channel(impl.make_channel(arguments::owned_name("name", name)));
}

skein::rate_limit database::rate_limit(std::string_view name,
                                       const rate_limit_options& options) const
{
    const driver& impl = driver::of(*this);
    return skein::rate_limit(impl.make_rate_limit(arguments::checked_rate_limit(name, options)));
}

skein::scheduler database::scheduler() const
{
    return skein::scheduler(driver::of(*this).make_scheduler());
}

asio::awaitable<std::optional<job_info>> database::find_job(std::int64_t id) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] { return impl.find_job(id); });
}

asio::awaitable<std::map<std::string, queue_counts>> database::queues() const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] { return impl.queues(); });
}

asio::awaitable<void> database::ping(duration limit) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] {
        arguments::checked_length("limit", limit, arguments::accepted_length::more_than_zero);
        return expect_answer(impl.engine(), impl.ping(), limit);
    });
}

asio::awaitable<std::int64_t> database::changed(std::int64_t seen) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] {
        return runtime::await_wait(impl.engine(), {},
                                   [source = owner_->driver(), seen](runtime::timeout /*none*/) {
                                       return source->changed(seen);
                                   });
    });
}

asio::awaitable<void> database::run_transaction(std::function<void(skein::transaction&)> work) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_request(impl.engine(), impl.transaction(std::move(work)));
}

asio::awaitable<void> database::run_read(std::function<void(read_transaction&)> work) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_request(impl.engine(),
                                  impl.read(std::move(work), backend::read_kind::brief));
}

asio::awaitable<void> database::run_long_read(std::function<void(read_transaction&)> work) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_request(impl.engine(),
                                  impl.read(std::move(work), backend::read_kind::lengthy));
}

asio::awaitable<void> database::close() const
{
    return detail::defer_errors([&] { return runtime::await_closing(driver::of(*this).engine()); });
}

asio::any_io_executor database_handle::get_executor() const
{
    engine_->require_not_forked();
    return engine_->user_executor();
}

sql_result read_transaction::execute(std::string_view sql,
                                     const std::vector<sql_value>& values) const
{
    return sql_result(open_.execute(sql, values));
}

sql_result transaction::execute(std::string_view sql, const std::vector<sql_value>& values) const
{
    return runtime::verb_in(*this, [&](runtime::open_transaction& open) {
        return sql_result(open.execute(sql, values));
    });
}

void transaction::fail(std::exception_ptr failure) const
{
    runtime::verb_in(*this, [&](runtime::open_transaction&) { std::rethrow_exception(failure); });
}

const SQLite::Database& read_transaction::sqlite() const
{
    return open_.database();
}

SQLite::Database& transaction::sqlite() const
{
    return *runtime::verb_in(*this,
                             [](runtime::open_transaction& open) { return &open.database(); });
}

} // namespace skein::inline v1_0

namespace skein::detail {

void refuse_unlinked_postgres(std::string_view name)
{
    if (engine_of(name) == engine_kind::postgres) {
        throw error(errc::invalid_argument,
                    "name: this is a PostgreSQL connection string, but this program was built "
                    "without PostgreSQL. Pass a file path, or link skein::postgres to the code "
                    "that calls skein::open");
    }
}

} // namespace skein::detail
