#include <skein/postgres/database.hpp>

#include "arguments/jobs.hpp"
#include "arguments/locks.hpp"
#include "arguments/messages.hpp"
#include "arguments/misuse.hpp"
#include "arguments/rate_limits.hpp"
#include "arguments/retention.hpp"
#include "arguments/texts.hpp"
#include "postgres/commit_waiter.hpp"
#include "postgres/connector.hpp"
#include "postgres/database_owner.hpp"
#include "postgres/inventory.hpp"
#include "postgres/lock/server_lock.hpp"
#include "postgres/log/server_channel.hpp"
#include "postgres/log/server_topic.hpp"
#include "postgres/queue/any_queue.hpp"
#include "postgres/queue/server_queue.hpp"
#include "postgres/queue/server_results.hpp"
#include "postgres/rate_limit/server_rate_limit.hpp"
#include "postgres/schedule/server_scheduler.hpp"
#include "postgres/server_upkeep.hpp"
#include "postgres/transaction/server_transaction.hpp"
#include "postgres/transaction/user_transaction.hpp"
#include "postgres/transport/server_transport.hpp"
#include "rules/messages.hpp"
#include "runtime/awaiting.hpp"

#include <skein/error.hpp>

namespace skein::postgres {

namespace {

database_options checked(database_options options)
{
    if (options.connections == 0) {
        throw error(errc::invalid_argument, "connections: 0 is not accepted; 1 and more is");
    }
    return options;
}

} // namespace

database::database(std::string connection, database_options options)
    : database(std::make_shared<database_owner>(checked_connection(std::move(connection)),
                                                checked(std::move(options))))
{
}

database::database(asio::any_io_executor executor, std::string connection, database_options options)
    : database(std::make_shared<database_owner>(executor, checked_connection(std::move(connection)),
                                                checked(std::move(options))))
{
    owner_->engine()->remember_users_executor(executor);
}

database::database(std::shared_ptr<database_owner> owner) noexcept
    : database_handle(*owner->engine()), owner_(std::move(owner))
{
}

skein::transport database::transport(const transport_options& options) const
{
    const std::string prefix =
        arguments::checked([&] { return rules::checked_prefix(options.prefix); });
    return skein::transport(std::make_shared<server_transport>(
        owner_->engine(), std::make_shared<transport_calls>(prefix),
        arguments::checked_lease(options.visibility), options.fair_turns));
}

skein::queue database::queue(std::string_view name, const queue_options& options) const
{
    return skein::queue(std::make_shared<server_queue>(
        owner_->engine(), arguments::owned_text(*owner_->engine(), "name", name),
        arguments::checked_settings(options)));
}

skein::results database::results() const
{
    return skein::results(std::make_shared<server_results>(owner_->engine()));
}

named_lock database::lock(std::string_view name, duration ttl, std::string_view owner) const
{
    return named_lock(std::make_shared<server_lock>(
        owner_->engine(), arguments::checked_lock(*owner_->engine(), name, ttl, owner)));
}

skein::stream database::stream(std::string_view topic) const
{
    return skein::stream(std::make_shared<server_topic>(
        owner_->engine(), arguments::owned_text(*owner_->engine(), "topic", topic)));
}

skein::channel database::channel(std::string_view name) const
{
    return skein::channel(std::make_shared<server_channel>(
        owner_->engine(), arguments::owned_text(*owner_->engine(), "name", name)));
}

asio::awaitable<std::size_t> database::prune_notifications(retention limits) const
{
    const rules::dead_letter_limits checked = arguments::checked_limits(limits);
    return postgres::prune_notifications(owner_->engine(), checked.older_than, checked.keep);
}

skein::rate_limit database::rate_limit(std::string_view name,
                                       const rate_limit_options& options) const
{
    return skein::rate_limit(std::make_shared<server_rate_limit>(
        owner_->engine(), arguments::checked_rate_limit(*owner_->engine(), name, options)));
}

asio::awaitable<std::size_t> database::prune_rate_limits(duration older_than) const
{
    return postgres::prune_rate_limits(owner_->engine(), arguments::checked_age(older_than));
}

asio::awaitable<void> database::maintain(maintenance_options options, std::stop_token stop) const
{
    return api::maintain(make_upkeep(owner_->engine(), options), options, std::move(stop));
}

asio::awaitable<maintenance_report> database::maintain_once(maintenance_options options) const
{
    return api::maintain_once(make_upkeep(owner_->engine(), options), options);
}

skein::scheduler database::scheduler() const
{
    return skein::scheduler(std::make_shared<server_scheduler>(owner_->engine()));
}

asio::awaitable<std::optional<job_info>> database::find_job(std::int64_t id) const
{
    return postgres::find_job(owner_->engine(), id);
}

asio::awaitable<bool> database::cancel_job(std::int64_t id) const
{
    owner_->engine()->require_outside_callback("cancel_job(tx, id)");
    return postgres::cancel_job(owner_->engine(), id);
}

bool database::cancel_job(postgres::transaction& tx, std::int64_t id) const
{
    return postgres::cancel_job(tx.server_, owner_->engine(), id);
}

asio::awaitable<std::map<std::string, queue_counts>> database::queues() const
{
    return postgres::count_queues(owner_->engine());
}

asio::awaitable<inventory> database::inspect() const
{
    return take_inventory(owner_->engine());
}

asio::awaitable<void> database::count_throughput(bool is_on) const
{
    return postgres::count_throughput(owner_->engine(), is_on);
}

asio::awaitable<std::vector<finding>> database::check() const
{
    return check_server(owner_->engine());
}

asio::awaitable<std::int64_t> database::changed(std::int64_t seen) const
{
    return runtime::await_result(owner_->engine(), std::make_shared<commit_waiter>(seen));
}

asio::awaitable<void>
database::run_transaction(std::function<void(postgres::transaction&)> work) const
{
    return runtime::await_operation(owner_->engine(),
                                    std::make_shared<user_transaction>(std::move(work)));
}

asio::awaitable<void> database::close() const
{
    return runtime::await_closing(owner_->engine());
}

} // namespace skein::postgres
