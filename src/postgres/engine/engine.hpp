#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/engine/call_plan.hpp"
#include "postgres/engine/connection_pool.hpp"
#include "postgres/engine/migrator.hpp"
#include "postgres/engine/notifications.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/renewal_command.hpp"
#include "postgres/engine/retry_queue.hpp"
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

private:
    /// A batch that has a connection.
    struct running_batch : pending_batch {
        shared_connection link;
        real_time started_at;
        bool has_new_connection = false;
        bool is_probing = false; ///< its next calls only find out which of them are blocked
        batch blocked = {};      ///< the groups that have waited for a lock in vain
        std::exception_ptr lock_failure = {};
        std::exception_ptr read_only_refusal = {}; ///< of `groups`, which need another server
    };
    using shared_batch = std::shared_ptr<running_batch>;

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
    [[nodiscard]] batch next_batch();
    void start_batch(pending_batch pending);

    // Running them, in batch_run.cpp.
    [[nodiscard]] asio::awaitable<void> run_batch(shared_batch current);
    [[nodiscard]] asio::awaitable<void> prepare(shared_batch current);
    [[nodiscard]] asio::awaitable<void> complete_reads_without_tables(shared_batch current);
    [[nodiscard]] asio::awaitable<void> send_until_settled(shared_batch current);
    [[nodiscard]] std::vector<call> encode(const running_batch& current,
                                           const call_plan& plan) const;
    void drop_cancelled(batch& groups);
    void put_heartbeats_first(batch& groups);
    [[nodiscard]] std::vector<std::shared_ptr<renewal_command>> due_renewals();
    void put_renewals_first(batch& groups);
    void note_answers(const batch& groups, const call_plan& plan,
                      const std::vector<outcome>& outcomes, runtime::steady_time started_at,
                      real_time really_started_at) noexcept;
    void add_notification(batch& groups) noexcept;
    void on_connection_failure(const std::exception_ptr& failure);
    void end_batch(const shared_batch& current);

    // Their outcomes, in batch_run.cpp.
    bool settle_or_repeat(running_batch& current, const call_plan& plan,
                          const std::vector<outcome>& outcomes, int attempt,
                          runtime::steady_time started_at) noexcept;
    void pass_on_notices(const outcome& answer);
    [[nodiscard]] bool plan_repetition(running_batch& current, const call_group& group,
                                       const std::exception_ptr& failure, int attempt) const;
    [[nodiscard]] bool pipeline_next_poll(const call_group& group, const shared_result& result,
                                          batch& next);
    void settle(const call_group& group, result_splitter splitter);
    void fail(const call_group& group, const std::exception_ptr& failure, bool was_sent);
    void fail(const batch& groups, const std::exception_ptr& failure, bool was_sent);
    void retry_later(running_batch& current, batch groups, batch_role role,
                     const std::exception_ptr& failure);
    void report_single(const std::optional<runtime::steady_time>& started_at,
                       bool has_failed) noexcept;
    void log_throttled(const std::string& text);

    // Users' transactions.
    void start_transactions();
    [[nodiscard]] asio::awaitable<void> run_transaction(std::shared_ptr<user_transaction> tx);
    void settle(user_transaction& tx);

    // Waking waiters, and the other connections.
    void wake(const std::string& source) noexcept;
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
    std::shared_ptr<commit_listener> listener_;
    real_time listens_until_ = real_time::max(); ///< see `stop_listening_if_idle`
    transaction_pool transactions_;
    std::shared_ptr<command> barrier_; ///< see `start_transactions`
    runtime::steady_time next_log_line_at_ = runtime::steady_time::min();
    bool was_last_blocked_ = false; ///< whether the last batch to start was a blocked one
    bool is_closing_ = false;
    /// Set while closing: the last handle may be gone, and an alarm does not own the engine.
    std::shared_ptr<runtime::engine> self_;
};

} // namespace skein::postgres
