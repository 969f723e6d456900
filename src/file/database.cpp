#include <skein/database.hpp>

#include "arguments/jobs.hpp"
#include "arguments/locks.hpp"
#include "arguments/messages.hpp"
#include "arguments/misuse.hpp"
#include "arguments/rate_limits.hpp"
#include "arguments/retention.hpp"
#include "arguments/texts.hpp"
#include "engine/commit_waiter.hpp"
#include "engine/opening.hpp"
#include "engine/reading.hpp"
#include "engine/unit.hpp"
#include "file/database_owner.hpp"
#include "operations/backup.hpp"
#include "operations/inventory.hpp"
#include "operations/lock/file_lock.hpp"
#include "operations/log/file_channel.hpp"
#include "operations/log/file_topic.hpp"
#include "operations/log/notification_upkeep.hpp"
#include "operations/queue/any_queue.hpp"
#include "operations/queue/file_queue.hpp"
#include "operations/queue/file_results.hpp"
#include "operations/rate_limit/file_rate_limit.hpp"
#include "operations/rate_limit/rate_limit_upkeep.hpp"
#include "operations/schedule/file_scheduler.hpp"
#include "operations/transport/file_transport.hpp"
#include "rules/messages.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/open_transaction.hpp"

#include <skein/error.hpp>

#include <system_error>

namespace skein::file {

class transaction_unit final : public engine::unit {
public:
    explicit transaction_unit(std::function<void(transaction&)> work) : work_(std::move(work)) {}

    bool is_callback() const noexcept override { return true; }

    void run(engine::batch& batch) override
    {
        transaction tx(batch);
        batch.touch_everything();
        work_(tx);
    }

private:
    std::function<void(transaction&)> work_;
};

} // namespace skein::file

namespace skein::inline v0_2 {

namespace {

class callback_reading final : public engine::reading {
public:
    callback_reading(std::function<void(const SQLite::Database&)> work,
                     engine::reading_length length)
        : reading(length), work_(std::move(work))
    {
    }

    void run(const engine::reading_place& here) override
    {
        run_for_caller([&] { work_(here.database); });
    }

private:
    std::function<void(const SQLite::Database&)> work_;
};

} // namespace

database::database(const std::filesystem::path& path, database_options options)
    : database(std::make_shared<file::database_owner>(path, std::move(options)))
{
}

database::database(asio::any_io_executor executor, const std::filesystem::path& path,
                   database_options options)
    : database(std::make_shared<file::database_owner>(executor, path, std::move(options)))
{
    owner_->engine()->remember_users_executor(executor);
}

database::database(std::shared_ptr<file::database_owner> owner) noexcept
    : database_handle(*owner->engine()), owner_(std::move(owner))
{
}

skein::transport database::transport(const transport_options& options) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    const std::string key =
        arguments::checked([&] { return rules::checked_prefix(options.prefix); });
    auto store = engine->sources().keep<operations::transport_store>(
        "transport " + key, engine->creates_schema(), options.prefix);
    return skein::transport(std::make_shared<operations::file_transport>(
        engine, std::move(store), options, arguments::checked_lease(options.visibility)));
}

skein::queue database::queue(std::string_view name, const queue_options& options) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    const port::queue_settings settings = arguments::checked_settings(options);
    return skein::queue(std::make_shared<operations::file_queue>(
        engine, arguments::owned_text(*engine, "name", name), settings));
}

skein::rate_limit database::rate_limit(std::string_view name,
                                       const rate_limit_options& options) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return skein::rate_limit(std::make_shared<operations::file_rate_limit>(
        engine, arguments::checked_rate_limit(*engine, name, options)));
}

asio::awaitable<std::size_t> database::prune_rate_limits(duration older_than) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return operations::remove_in_slices(
        engine, operations::rate_limit_removals(operations::rate_limit_store_of(*engine),
                                                arguments::checked_age(older_than)));
}

skein::results database::results() const
{
    return skein::results(std::make_shared<operations::file_results>(owner_->engine()));
}

skein::scheduler database::scheduler() const
{
    return skein::scheduler(std::make_shared<operations::file_scheduler>(owner_->engine()));
}

named_lock database::lock(std::string_view name, duration ttl, std::string_view owner) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return named_lock(std::make_shared<operations::file_lock>(
        engine, arguments::checked_lock(*engine, name, ttl, owner)));
}

skein::stream database::stream(std::string_view topic) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return skein::stream(std::make_shared<operations::file_topic>(
        engine, arguments::owned_text(*engine, "topic", topic)));
}

skein::channel database::channel(std::string_view name) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return skein::channel(std::make_shared<operations::file_channel>(
        engine, arguments::owned_text(*engine, "name", name)));
}

asio::awaitable<std::size_t> database::prune_notifications(retention limits) const
{
    const rules::dead_letter_limits checked = arguments::checked_limits(limits);
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return operations::remove_in_slices(
        engine, operations::notification_removals(operations::notification_store_of(*engine),
                                                  checked.older_than, checked.keep));
}

asio::awaitable<std::optional<job_info>> database::find_job(std::int64_t id) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return runtime::await_request(engine, operations::find_job(*engine, id));
}

asio::awaitable<std::map<std::string, queue_counts>> database::queues() const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return runtime::await_request(engine, operations::count_queues(*engine));
}

asio::awaitable<inventory> database::inspect() const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return runtime::await_request(engine, operations::take_inventory(engine));
}

asio::awaitable<void> database::count_throughput(bool is_on) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return runtime::await_operation(engine, operations::count_throughput(*engine, is_on).wanted);
}

asio::awaitable<std::vector<finding>> database::check() const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    return runtime::await_request(engine, operations::check_file(engine));
}

asio::awaitable<void> database::backup(const std::filesystem::path& to) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    engine::require_path("to", to);
    std::error_code unknown;
    const std::filesystem::path copy = std::filesystem::absolute(to);
    if (std::filesystem::equivalent(copy, engine->path(), unknown)) {
        throw error(errc::invalid_argument,
                    "to: the path of the database itself, or none; another path is accepted");
    }
    return runtime::await_operation(engine, std::make_shared<operations::backup>(engine, copy));
}

asio::awaitable<std::int64_t> database::changed(std::int64_t seen) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    auto commits = engine->sources().keep<engine::commit_source>("commits");
    return runtime::await_result(engine,
                                 std::make_shared<engine::commit_waiter>(std::move(commits), seen));
}

asio::awaitable<bool> database::cancel_job(std::int64_t id) const
{
    const std::shared_ptr<engine::file_engine>& engine = owner_->engine();
    engine->require_outside_callback("cancel_job(tx, id)");
    return runtime::await_request(engine, operations::cancel_job(*engine, id));
}

bool database::cancel_job(skein::transaction& tx, std::int64_t id) const
{
    engine::file_engine& engine = *owner_->engine();
    return runtime::run_in(tx.open_, engine, operations::cancel_job(engine, id));
}

asio::awaitable<void> database::close() const
{
    return runtime::await_closing(owner_->engine());
}

const std::filesystem::path& database::path() const noexcept
{
    return owner_->engine()->path();
}

asio::awaitable<void> database::run_transaction(std::function<void(skein::transaction&)> work) const
{
    return runtime::await_operation(owner_->engine(),
                                    std::make_shared<file::transaction_unit>(std::move(work)));
}

asio::awaitable<void> database::run_read(std::function<void(const SQLite::Database&)> work) const
{
    return runtime::await_operation(
        owner_->engine(),
        std::make_shared<callback_reading>(std::move(work), engine::reading_length::short_look));
}

asio::awaitable<void>
database::run_long_read(std::function<void(const SQLite::Database&)> work) const
{
    return runtime::await_operation(
        owner_->engine(),
        std::make_shared<callback_reading>(std::move(work), engine::reading_length::report));
}

} // namespace skein::inline v0_2
