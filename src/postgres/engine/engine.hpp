#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/engine/batch_run.hpp"
#include "postgres/engine/connection_pool.hpp"
#include "postgres/engine/lease_protection.hpp"
#include "postgres/engine/migrator.hpp"
#include "postgres/engine/notifications.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/retry_queue.hpp"
#include "postgres/engine/settlement.hpp"
#include "postgres/engine/transaction_pool.hpp"
#include "postgres/engine/wait_queue.hpp"
#include "postgres/wire/connector.hpp"
#include "postgres/wire/errors.hpp"
#include "runtime/engine.hpp"

#include <skein/asio.hpp>
#include <skein/database_options.hpp>

#include <cstddef>
#include <deque>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

/// Runs the operations of one PostgreSQL database.
///
/// Whenever a connection is free, it gets a batch of the waiting commands and of the waiters that
/// are due. Operations of one kind share a call, and thus a commit. If a call fails, its operations
/// are repeated one by one, so that each fails alone. One more connection listens for the commits
/// of other processes, and users' transactions have connections of their own.
///
/// No call waits long for a lock, since that would hold up its connection and its batch. What got
/// no lock or no connection waits in the `retry_queue`, until `op::gives_up_at`.
///
/// An operation that ends with `std::bad_alloc` was not sent.
class server_engine final : public runtime::engine {
public:
    /// `strand` must run one function at a time. `settings`: see `connection`.
    [[nodiscard]] static std::shared_ptr<server_engine> open(const asio::any_io_executor& strand,
                                                             std::string settings,
                                                             database_options options,
                                                             module_finder find_module);
    ~server_engine() override = default;

    [[nodiscard]] runtime::callback_mode running_callback() const noexcept override;
    [[nodiscard]] bool is_idle() const noexcept override;

    // From any thread.

    [[nodiscard]] std::optional<error> connection_failure() const override
    {
        return connector_.last_failure();
    }

    /// The time of the user's clock, in epoch seconds. Without such a clock it is NULL, and the
    /// server reads its own.
    [[nodiscard]] std::optional<double> clock_argument() const;

    [[nodiscard]] const connector& connections() const noexcept { return connector_; }
    [[nodiscard]] migrator& schema() noexcept { return migrator_; }

    /// Closes the connections that are not in use, because the server has refused one more.
    void make_room_soon();

    // For `op::add_to`, on the strand.

    void add(std::shared_ptr<command> arrived);
    void add(std::shared_ptr<waiter> arrived);
    void add(std::shared_ptr<user_transaction> arrived) { transactions_.add(std::move(arrived)); }

    /// For claims, on the strand.
    [[nodiscard]] prepared_queues& prepared() noexcept { return waits_.prepared(); }

    // For `batch_run` and `lease_protection`, on the strand.

    using engine::grace;
    using engine::has_finished;
    using engine::has_overdue_leases;
    using engine::overdue_heartbeats;

    [[nodiscard]] settlement& outcomes() noexcept { return outcomes_; }
    [[nodiscard]] lease_protection& leases() noexcept { return leases_; }
    [[nodiscard]] const retry_queue& retries() const noexcept { return retries_; }
    [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }

    /// Whether any operations are being retried because of a lock.
    [[nodiscard]] bool has_blocked_batch() const noexcept
    {
        return retries_.count_blocked() != 0 || pool_.is_running(batch_role::blocked);
    }

    /// Returns a poll that has had no effect to its wait queue, and so to another connection.
    void give_back(const wait_list::waiters& polled);

    /// Lets a busy wait queue keep its connection, if another one is left for other work: adds its
    /// next poll to `next`, and returns true. `result` is then distributed after that poll has been
    /// sent, while the server works on it.
    [[nodiscard]] bool pipeline_next_poll(const call_group& group, const shared_result& result,
                                          batch& next);

private:
    using shared_batch = std::shared_ptr<batch_run>;

    server_engine(asio::any_io_executor strand, std::string settings, database_options options,
                  module_finder find_module);

    void accept(const std::shared_ptr<runtime::operation>& arrived) override;
    void withdraw(const std::shared_ptr<runtime::operation>& cancelled) override;
    void work() override;
    void shut_down() override;
    void release() noexcept override;

    void spawn(asio::awaitable<void> coroutine);
    void set_alarms();
    void hurry(const std::shared_ptr<op>& operation);
    void give_up_hurried();
    void end_abandoned_batches();

    // Starting batches.
    [[nodiscard]] real_time gathers_until(const command_queue& waiting,
                                          batch_role role) const noexcept;
    [[nodiscard]] bool is_due(const command_queue& waiting, batch_role role) const noexcept;
    void start_batches();
    [[nodiscard]] batch next_lease_batch();
    [[nodiscard]] batch next_batch();
    void add_poll(batch& groups, wait_list::waiters polled) const;
    void start_batch(pending_batch pending);

    // Ending batches.
    [[nodiscard]] asio::awaitable<void> run_batch(shared_batch current);
    void check_connection(connection& link, const std::exception_ptr& failure,
                          bool has_refused_write);
    void retry_later(pending_batch& pending, const std::exception_ptr& failure, bool is_locked);

    // Users' transactions.
    void start_transactions();
    [[nodiscard]] asio::awaitable<void> run_transaction(std::shared_ptr<user_transaction> tx);

    // Waking waiters, and the other connections.
    void start_listening();
    void stop_listening_if_idle() noexcept;
    void stop_listening() noexcept;
    void on_notices(const std::vector<connection::notice>& notices);
    void leave_server() noexcept;
    void make_room();

    /// An operation that must end soon, whatever the server does.
    struct hurried_op {
        std::weak_ptr<op> operation;
        real_time ends_at;
    };

    const database_options options_;
    connector connector_;
    std::unique_ptr<skein::alarm> alarm_;      ///< for waiters; null once the engine has ended
    std::unique_ptr<skein::alarm> real_alarm_; ///< for everything that has a `real_time`
    command_queue commands_;
    command_queue lease_commands_;
    migrator migrator_;
    wait_list waits_;
    retry_queue retries_;
    real_time looked_at_; ///< when `start_batches` last looked for what is due
    std::deque<hurried_op> hurried_;
    connection_pool pool_;
    std::vector<shared_batch> running_;
    notifier notifier_;
    settlement outcomes_{*this, waits_, notifier_};
    lease_protection leases_{*this};
    std::shared_ptr<commit_listener> listener_;
    real_time listens_until_ = real_time::max(); ///< see `stop_listening_if_idle`
    transaction_pool transactions_;
    std::shared_ptr<command> barrier_; ///< see `start_transactions`
    bool was_last_blocked_ = false;    ///< whether the last batch to start was a blocked one
    bool is_closing_ = false;
    /// Set while closing: the last handle may be gone, and an alarm does not own the engine.
    std::shared_ptr<runtime::engine> self_;
};

} // namespace skein::postgres
