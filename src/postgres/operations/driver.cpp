#include "backend/driver.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/engine/transaction_pool.hpp"
#include "postgres/operations/inventory.hpp"
#include "postgres/operations/lock.hpp"
#include "postgres/operations/maintenance.hpp"
#include "postgres/operations/notifications.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/queue/results.hpp"
#include "postgres/operations/queue/workflows.hpp"
#include "postgres/operations/rate_limit.hpp"
#include "postgres/operations/scheduler.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/stream.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/operations/workers.hpp"
#include "postgres/sql/commits.hpp"
#include "postgres/sql/session.hpp"
#include "postgres/wire/connection_string.hpp"
#include "postgres/wire/connector.hpp"

#include <skein/error.hpp>
#include <skein/postgres/open.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace skein::postgres {

namespace {

/// Waits until any transaction has written since the snapshot with the hash `last_seen`. Other
/// programs send no notifications, so it polls often.
class commit_waiter final : public waiter {
public:
    explicit commit_waiter(std::int64_t last_seen)
        : waiter(nullptr, {}), last_seen_(last_seen),
          wait_key_("commits after " + std::to_string(last_seen))
    {
    }

    std::vector<std::string> sources() const override { return {"commits"}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        return sql::commits::poll({.last_seen = last_seen_, .waiters = std::ssize(waiters)});
    }

    bool decode(rows row) override
    {
        const auto change = sql::commits::poll.read(std::move(row));
        if (change) {
            result = change->snapshot;
        }
        return change.has_value();
    }

    std::int64_t result = 0; ///< the hash of the new snapshot

private:
    const std::int64_t last_seen_;
    const std::string wait_key_;
};

/// A user's read is a transaction that the server keeps from writing.
class server_read final : public runtime::open_read {
public:
    explicit server_read(runtime::open_transaction& tx) : tx_(tx) {}

    runtime::statement_result execute(std::string_view text,
                                      const std::vector<sql_value>& values) override
    {
        return tx_.execute(text, values);
    }

    const SQLite::Database& database() const override { return tx_.database(); }

private:
    runtime::open_transaction& tx_;
};

/// Creates the handles and operations of a PostgreSQL database.
class server_driver final : public backend::driver {
public:
    explicit server_driver(const std::shared_ptr<server_engine>& engine)
        : driver(engine), server_(engine)
    {
    }

    engine_kind kind() const noexcept override { return engine_kind::postgres; }

    std::shared_ptr<const backend::transport>
    make_transport(backend::transport_settings settings) const override
    {
        return std::make_shared<server_transport>(server_, settings,
                                                  statements_of(settings.folded_prefix));
    }

    std::shared_ptr<const backend::queue>
    make_queue(std::string name, backend::queue_defaults settings) const override
    {
        return std::make_shared<server_queue>(server_, name, settings);
    }

    std::shared_ptr<const backend::results> make_results() const override
    {
        return std::make_shared<server_results>(server_);
    }

    std::shared_ptr<const backend::named_lock>
    make_lock(backend::lock_settings settings) const override
    {
        return std::make_shared<server_lock>(server_, std::move(settings));
    }

    std::shared_ptr<const backend::topic> make_topic(std::string name) const override
    {
        return std::make_shared<server_topic>(server_, std::move(name));
    }

    std::shared_ptr<const backend::channel> make_channel(std::string name) const override
    {
        return std::make_shared<server_channel>(server_, std::move(name));
    }

    std::shared_ptr<const backend::rate_limit>
    make_rate_limit(backend::rate_limit_settings settings) const override
    {
        return std::make_shared<server_rate_limit>(server_, std::move(settings));
    }

    std::shared_ptr<const backend::scheduler> make_scheduler() const override
    {
        return std::make_shared<server_scheduler>(server_);
    }

    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return make_worker_registry(server_);
    }

    std::shared_ptr<const backend::workflows> make_workflows() const override
    {
        return postgres::make_workflows(server_);
    }

    runtime::request<void> transaction(std::function<void(skein::transaction&)> work) const override
    {
        return std::make_shared<user_transaction>(std::move(work), runtime::callback_mode::writing);
    }

    runtime::request<void> read(std::function<void(read_transaction&)> work,
                                backend::read_kind /*length*/) const override
    {
        auto look = [work = std::move(work)](skein::transaction& tx) {
            server_read reading(runtime::open_transaction::of(tx));
            read_transaction handle = reading.handle();
            work(handle);
        };
        return std::make_shared<user_transaction>(std::move(look), runtime::callback_mode::reading);
    }

    runtime::request<std::optional<job_info>> find_job(std::int64_t id) const override
    {
        return postgres::find_job(*server_, id);
    }

    runtime::request<std::vector<backend::job_texts>>
    read_job_texts(std::int64_t highest_id, std::int64_t limit,
                   std::optional<job_state> state) const override
    {
        return postgres::read_job_texts(*server_, highest_id, limit, state);
    }

    runtime::request<std::map<std::string, queue_counts>> queues() const override
    {
        return count_queues(*server_);
    }

    runtime::request<std::int64_t> changed(std::int64_t seen) const override
    {
        return std::make_shared<commit_waiter>(seen);
    }

    runtime::request<void> ping() const override
    {
        return make_query(nullptr, sql::session::ping.unprepared());
    }

    asio::awaitable<bool> has_any_tables() const override
    {
        return postgres::has_any_tables(server_);
    }

    asio::awaitable<inventory> inspect() const override { return take_inventory(server_); }

    asio::awaitable<backend::storage_check> check() const override { return check_server(server_); }

    runtime::request<bool> has_tables(backend::feature tables) const override
    {
        return postgres::has_tables(tables);
    }

    runtime::request<std::vector<std::string>> queues_with_dead_letters() const override
    {
        return postgres::queues_with_dead_letters();
    }

    runtime::request<std::vector<std::string>> queues_with_notices() const override
    {
        return postgres::queues_with_notices();
    }

    runtime::request<std::vector<std::string>> topics() const override
    {
        return postgres::topics();
    }

    runtime::request<bool> stop_cleanup(backend::feature rows) const override
    {
        return postgres::stop_cleanup(rows == backend::feature::rate_limits ? "rate limits"
                                                                            : "notifications");
    }

    backend::bulk_operation prune_finished_jobs() const override
    {
        return postgres::prune_finished_jobs(server_);
    }

    backend::bulk_operation repair_queues() const override
    {
        return postgres::repair_queues(server_);
    }

    backend::bulk_operation prune_unique_keys() const override
    {
        return postgres::prune_unique_keys(server_);
    }

    backend::bulk_operation prune_notifications(core::retention_limits limits) const override
    {
        return postgres::prune_notifications(server_, limits);
    }

    backend::bulk_operation prune_rate_limits(std::int64_t older_than) const override
    {
        return postgres::prune_rate_limits(server_, older_than);
    }

private:
    using shared_statements = std::shared_ptr<const transport_statements>;

    /// Operations share a call only if they have the same statement, whatever their handles are.
    shared_statements statements_of(const std::string& prefix) const
    {
        if (server_->is_forked_child()) {
            return std::make_shared<transport_statements>(prefix);
        }
        const std::lock_guard lock(statements_mutex_);
        shared_statements& known = statements_[prefix];
        if (known == nullptr) {
            known = std::make_shared<transport_statements>(prefix);
        }
        return known;
    }

    const std::shared_ptr<server_engine> server_;
    mutable std::mutex statements_mutex_;
    mutable std::map<std::string, shared_statements> statements_; ///< by prefix
};

backend::driver::factory server_factory(std::string connection, database_options options)
{
    if (options.postgres.connections == 0) {
        throw error(errc::invalid_argument, "connections: 0 is not accepted; expected 1 or more");
    }
    if (!(options.postgres.timeout >= duration::zero())) {
        throw error(errc::invalid_argument,
                    "timeout: negative or not a number; expected zero or more");
    }
    options.postgres.listen_connection = checked_connection(options.postgres.listen_connection);
    return [settings = checked_connection(std::move(connection)),
            options = std::move(options)](const asio::any_io_executor& strand) {
        return std::make_shared<const server_driver>(
            server_engine::open(strand, settings, options, find_schema_module));
    };
}

} // namespace

database v1_0::open(std::string connection, database_options options)
{
    return backend::driver::make_database(
        runtime::io_thread::idle_mode::block,
        server_factory(std::move(connection), std::move(options)));
}

database v1_0::open(const asio::any_io_executor& executor, std::string connection,
                    database_options options)
{
    return backend::driver::make_database(
        executor, server_factory(std::move(connection), std::move(options)));
}

} // namespace skein::postgres
