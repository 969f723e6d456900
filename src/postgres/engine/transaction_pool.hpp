#pragma once

#include "postgres/engine/connection_pool.hpp"
#include "postgres/engine/op.hpp"
#include "runtime/engine.hpp"

#include <skein/asio.hpp>
#include <skein/transaction.hpp>

#include <cstddef>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

/// A user's function, to be run in a transaction.
class user_transaction final : public op {
public:
    user_transaction(std::function<void(transaction&)> work, runtime::callback_mode access)
        : op(nullptr), mode(access), work_(std::move(work))
    {
    }

    void add_to(server_engine& engine, std::shared_ptr<op> self) override;

    /// Runs the function, unless its caller is gone or has cancelled it.
    void call(server_transaction& tx);

    const runtime::callback_mode mode;
    /// Without statements of the user, the session's isolation level does not apply.
    bool has_user_sql = true;

    // These are set once the transaction has ended.
    std::vector<std::shared_ptr<op>> ops;           ///< the operations that have run in it
    std::exception_ptr failure;                     ///< null if it was committed
    std::optional<runtime::steady_time> started_at; ///< set only if there is an observer
    std::set<std::string> sources;                  ///< see `outcome::sources`
    std::set<std::string> warnings;                 ///< see `outcome::warnings`
    std::vector<dropped_job> drops;                 ///< see `outcome::drops`
    /// Set besides `failure` if it has not begun, and may get a connection later.
    std::exception_ptr connection_failure;
    int attempts = 0;

private:
    std::function<void(transaction&)> work_;
};

class transaction_thread;

/// Runs users' transactions, several at the same time, each on a thread and a connection of its
/// own. Threads are started on demand, and kept. Used on the strand.
class transaction_pool {
public:
    /// `owner` must outlive this. `max_running`: how many run at the same time.
    transaction_pool(server_engine& owner, std::size_t max_running);
    transaction_pool(const transaction_pool&) = delete;
    transaction_pool& operator=(const transaction_pool&) = delete;
    ~transaction_pool();

    void add(std::shared_ptr<user_transaction> arrived) { waiting_.push_back(std::move(arrived)); }

    /// Completes a cancelled transaction, unless it has begun.
    void cancel(const std::shared_ptr<user_transaction>& cancelled);

    /// The next transaction to run; null if there is none, or if the limit is reached.
    [[nodiscard]] std::shared_ptr<user_transaction> take_next();

    /// Returns when the transaction has ended, with or without a commit.
    [[nodiscard]] asio::awaitable<void> run(std::shared_ptr<user_transaction> request);

    /// Queues a transaction again that got no connection, after a pause.
    [[nodiscard]] asio::awaitable<void> retry(std::shared_ptr<user_transaction> request);

    /// Limits the pool to the number of running transactions. Returns false if there is none.
    bool shrink() noexcept;

    /// Closes the connections that run no transaction.
    void close_idle() noexcept;

    [[nodiscard]] bool has_waiting() const noexcept { return !waiting_.empty(); }
    [[nodiscard]] bool is_idle() const noexcept
    {
        return waiting_.empty() && running_.empty() && pausing_.empty();
    }

    /// Stops and joins the threads. Returns the transactions that have not been settled:
    /// those that have just ended, and those that will not begin.
    [[nodiscard]] std::vector<std::shared_ptr<user_transaction>> finish() noexcept;

private:
    [[nodiscard]] transaction_thread& idle_thread();

    server_engine& owner_;
    pool_limit limit_;
    std::deque<std::shared_ptr<user_transaction>> waiting_;
    std::vector<std::shared_ptr<user_transaction>> running_;
    std::vector<std::shared_ptr<user_transaction>> pausing_; ///< see `retry`
    std::vector<std::unique_ptr<transaction_thread>> threads_;
    std::vector<transaction_thread*> idle_threads_;
};

} // namespace skein::postgres
