#include "backend/driver.hpp"
#include "core/immortal.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/engine/user_sql.hpp"
#include "sqlite/engine/watch.hpp"
#include "sqlite/operations/backup.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/inventory.hpp"
#include "sqlite/operations/lock.hpp"
#include "sqlite/operations/notifications.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/queue/results.hpp"
#include "sqlite/operations/rate_limit.hpp"
#include "sqlite/operations/scheduler.hpp"
#include "sqlite/operations/shrink.hpp"
#include "sqlite/operations/stream.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/operations/workers.hpp"
#include "sqlite/operations/workflows.hpp"
#include "sqlite/sql/queue/death_notices.hpp"
#include "sqlite/sql/queue/results.hpp"
#include "sqlite/sql/retention.hpp"
#include "sqlite/sql/streams.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/unique_keys.hpp"
#include <algorithm>
#include <filesystem>
#include <skein/database.hpp>
#include <skein/database_options.hpp>
#include <skein/error.hpp>
#include <system_error>

namespace skein::sqlite::operations {

/// Returns the function that opens a file as a backend. The arguments must outlive it.
[[nodiscard]] backend::driver::factory file_factory(const std::filesystem::path& path,
                                                    const database_options& options);

namespace {

/// Before any read, the engine checks that the file is still in place and takes a snapshot of it.
/// A ping needs nothing more.
class ping_op final : public engine::read_op {
public:
    void run(const engine::read_context& /*context*/) override {}
};

class callback_read_op final : public engine::read_op, private runtime::open_read {
public:
    callback_read_op(std::function<void(read_transaction&)> work, engine::read_length length,
                     std::string file)
        : read_op(length), work_(std::move(work)), file_(std::move(file))
    {
    }

    void run(const engine::read_context& context) override
    {
        database_ = &context.database;
        read_transaction tx = handle();
        run_for_caller([&] { work_(tx); });
    }

private:
    runtime::statement_result execute(std::string_view text,
                                      const std::vector<sql_value>& values) override
    {
        return engine::run_user_sql(*database_, file_, runtime::callback_mode::reading, text,
                                    values);
    }

    const SQLite::Database& database() const override { return *database_; }

    std::function<void(read_transaction&)> work_;
    const std::string file_;
    const SQLite::Database* database_ = nullptr; ///< valid during `run`
};

/// Whether any program has used the feature, so that maintenance creates no tables in a file that
/// has nothing to maintain.
bool has_tables_of(backend::feature tables, engine::batch& batch)
{
    const std::vector<std::string>& existing = batch.engine().tables().plan().existing_tables;
    const auto has = [&](std::string_view table) { return std::ranges::contains(existing, table); };
    switch (tables) {
    case backend::feature::jobs:
    case backend::feature::finished_jobs:
    case backend::feature::unique_keys:
        return has("_honker_live") || has("_honker_dead") || has("_honker_results");
    case backend::feature::signals:
        return has("_skein_signals");
    case backend::feature::notifications:
        return has("_honker_notifications");
    case backend::feature::streams:
        return has("_honker_stream") || has("_honker_stream_consumers");
    case backend::feature::rate_limits:
        break;
    }
    return has("_honker_rate_limits");
}

std::vector<std::string> list_queues_with_dead_letters(engine::batch& batch)
{
    session& db = batch.tables();
    std::vector<std::string> names;
    for (auto name = store::first_queue_name(db); name; name = store::next_queue_name(db, *name)) {
        if (store::newest_dead_job_but(db, *name, 0)) {
            names.push_back(*name);
        }
    }
    return names;
}

class file_driver final : public backend::driver {
public:
    explicit file_driver(const std::shared_ptr<engine::file_engine>& engine)
        : driver(engine), file_(engine)
    {
    }

    engine_kind kind() const noexcept override { return engine_kind::sqlite; }

    std::shared_ptr<const backend::transport>
    make_transport(backend::transport_settings settings) const override
    {
        return std::make_shared<operations::file_transport>(file_, settings);
    }

    std::shared_ptr<const backend::queue>
    make_queue(std::string name, backend::queue_defaults settings) const override
    {
        return std::make_shared<operations::file_queue>(file_, name, settings);
    }

    std::shared_ptr<const backend::results> make_results() const override
    {
        return std::make_shared<operations::file_results>(file_);
    }

    std::shared_ptr<const backend::named_lock>
    make_lock(backend::lock_settings settings) const override
    {
        return std::make_shared<operations::file_lock>(file_, std::move(settings));
    }

    std::shared_ptr<const backend::topic> make_topic(std::string name) const override
    {
        return std::make_shared<operations::file_topic>(file_, std::move(name));
    }

    std::shared_ptr<const backend::channel> make_channel(std::string name) const override
    {
        return std::make_shared<operations::file_channel>(file_, std::move(name));
    }

    std::shared_ptr<const backend::rate_limit>
    make_rate_limit(backend::rate_limit_settings settings) const override
    {
        return std::make_shared<operations::file_rate_limit>(file_, std::move(settings));
    }

    std::shared_ptr<const backend::scheduler> make_scheduler() const override
    {
        return std::make_shared<operations::file_scheduler>(file_);
    }

    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return make_worker_registry(file_);
    }

    std::shared_ptr<const backend::workflows> make_workflows() const override
    {
        return make_file_workflows(file_);
    }

    runtime::request<void> transaction(std::function<void(skein::transaction&)> work) const override
    {
        return std::make_shared<transaction_op>(std::move(work));
    }

    runtime::request<void> read(std::function<void(read_transaction&)> work,
                                backend::read_kind length) const override
    {
        const bool is_brief = length == backend::read_kind::brief;
        return std::make_shared<callback_read_op>(
            std::move(work), is_brief ? engine::read_length::lookup : engine::read_length::report,
            file_->name());
    }

    runtime::request<std::optional<job_info>> find_job(std::int64_t id) const override
    {
        return operations::find_job(*file_, id);
    }

    runtime::request<std::vector<backend::job_texts>>
    read_job_texts(std::int64_t highest_id, std::int64_t limit,
                   std::optional<job_state> state) const override
    {
        return operations::read_job_texts(*file_, highest_id, limit, state);
    }

    runtime::request<std::map<std::string, queue_counts>> queues() const override
    {
        return operations::count_queues(*file_);
    }

    runtime::request<std::int64_t> changed(std::int64_t seen) const override
    {
        auto commits = file_->registry().get<engine::commit_source>();
        return std::make_shared<engine::commit_waiter>(std::move(commits), seen);
    }

    runtime::request<void> ping() const override { return std::make_shared<ping_op>(); }

    asio::awaitable<bool> has_any_tables() const override
    {
        return runtime::await_request(file_, operations::has_any_tables());
    }

    asio::awaitable<inventory> inspect() const override
    {
        return runtime::await_request(file_, operations::take_inventory(file_));
    }

    asio::awaitable<backend::storage_check> check() const override
    {
        return runtime::await_request(file_, operations::check_file(file_));
    }

    asio::awaitable<std::optional<std::uint32_t>> find_open_write() const override
    {
        return runtime::await_request(file_, operations::look_for_open_write());
    }

    runtime::request<bool> has_tables(backend::feature tables) const override
    {
        return operations::make_write_op(
            [tables](engine::batch& batch) { return has_tables_of(tables, batch); });
    }

    runtime::request<std::vector<std::string>> queues_with_dead_letters() const override
    {
        return operations::make_write_op(list_queues_with_dead_letters);
    }

    runtime::request<std::vector<std::string>> queues_with_notices() const override
    {
        return operations::make_write_op([](engine::batch& batch) {
            return sql::queue::death_notices::list_queues(batch.tables());
        });
    }

    runtime::request<std::vector<std::string>> topics() const override
    {
        return operations::make_write_op(
            [](engine::batch& batch) { return sql::streams::list_topics(batch.tables()); });
    }

    runtime::request<bool> stop_cleanup(backend::feature rows) const override
    {
        return operations::make_write_op([rows](engine::batch& batch) {
            const bool are_limits = rows == backend::feature::rate_limits;
            return sql::retention::stop_cleanup(
                       batch.tables(), {.rows = are_limits ? "rate limits" : "notifications"}) == 1;
        });
    }

    backend::bulk_operation prune_finished_jobs() const override
    {
        const auto remove = [](engine::batch& batch, std::int64_t limit) {
            return sql::queue::results::prune_finished(
                batch.tables(), {.now = runtime::to_seconds(batch.now()), .limit = limit});
        };
        return {operations::make_removal(remove)};
    }

    backend::bulk_operation prune_unique_keys() const override
    {
        return {operations::make_removal([](engine::batch& batch, std::int64_t limit) {
            return store::prune_unique_keys(batch.tables(), limit,
                                            runtime::to_seconds(batch.now()));
        })};
    }

    backend::bulk_operation prune_notifications(core::retention_limits limits) const override
    {
        return operations::prune_notifications(limits);
    }

    backend::bulk_operation prune_rate_limits(std::int64_t older_than) const override
    {
        return operations::prune_rate_limits(*file_, older_than);
    }

    backend::bulk_operation shrink() const override { return shrink_file(); }

private:
    const std::shared_ptr<engine::file_engine> file_;
};

} // namespace

backend::driver::factory file_factory(const std::filesystem::path& path,
                                      const database_options& options)
{
    return [&path, &options](const asio::any_io_executor& strand) {
        return std::make_shared<const file_driver>(
            engine::file_engine::open(strand, path, options));
    };
}

} // namespace skein::sqlite::operations

// The functions of `database` that only SQLite supports. The others are in api/database.cpp.

namespace skein::inline v1_0 {

database::database(const std::filesystem::path& path, database_options options)
    : database(backend::driver::make_database(runtime::io_thread::idle_mode::busy_poll,
                                              sqlite::operations::file_factory(path, options)))
{
    backend::driver::of(*this).engine()->log(
        log_level::info,
        "under load, the database's thread polls for 0.1 ms before it sleeps, which uses CPU");
}

database::database(asio::any_io_executor executor, const std::filesystem::path& path,
                   database_options options)
    : database(
          backend::driver::make_database(executor, sqlite::operations::file_factory(path, options)))
{
}

const std::filesystem::path& database::path() const noexcept
{
    static const core::immortal<std::filesystem::path> empty_path;
    const auto* const file =
        dynamic_cast<const sqlite::engine::file_engine*>(backend::driver::of(*this).engine().get());
    return file == nullptr ? *empty_path : file->path();
}

asio::awaitable<void> database::backup(const std::filesystem::path& to) const
{
    return runtime::await_verb(backend::driver::of(*this).engine(), [&] {
        const auto file = std::dynamic_pointer_cast<sqlite::engine::file_engine>(
            backend::driver::of(*this).engine());
        if (file == nullptr) {
            throw error(errc::invalid_argument,
                        "backup: this database is PostgreSQL, and only a SQLite file can be backed "
                        "up this way. For a server, use pg_dump");
        }
        sqlite::engine::require_path("to", to);
        std::error_code ignored;
        const std::filesystem::path target = std::filesystem::absolute(to);
        if (std::filesystem::equivalent(target, file->path(), ignored)) {
            throw error(errc::invalid_argument,
                        "to: the path names the database itself; choose another path");
        }
        return runtime::await_operation(file,
                                        std::make_shared<sqlite::operations::backup>(file, target));
    });
}

} // namespace skein::inline v1_0
