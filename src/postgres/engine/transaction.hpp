#pragma once

#include "postgres/engine/op.hpp"
#include "postgres/wire/connection.hpp"
#include "runtime/asio.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

class user_transaction;

/// Runs users' transactions one after the other, on a connection of its own. Its functions block,
/// so it needs a thread to itself; see `transaction_pool`.
class server_transaction final : public runtime::open_transaction {
public:
    /// `owner` must outlive this.
    explicit server_transaction(server_engine& owner);

    /// The mode of this engine's callback on the calling thread; `off` without one.
    [[nodiscard]] static runtime::callback_mode
    mode_on_this_thread(const server_engine& owner) noexcept;

    /// Runs a user's function in a transaction and commits it, or rolls it back if the function
    /// throws. Records in `request` what has run.
    ///
    /// Throws: what the function throws; `errc::outcome_unknown` if the connection is lost in the
    /// commit; the errors of a `database`.
    void run_and_commit(user_transaction& request);

    /// Call this only between two transactions.
    void close_connection() noexcept { connection_->close(); }

    // These are called from within the user's function.

    [[nodiscard]] const runtime::engine& owner() const noexcept override;
    void run(const std::shared_ptr<runtime::operation>& operation) override;
    void after_commit(std::function<void()> action) override
    {
        actions_.push_back(std::move(action));
    }
    [[nodiscard]] SQLite::Database& database() const override;
    [[nodiscard]] runtime::statement_result execute(std::string_view text,
                                                    const std::vector<sql_value>& values) override;

    /// Sends a call, and returns its result. For `op::run_inside`.
    ///
    /// After the server has refused a call, it refuses the rest of the transaction. A savepoint
    /// around each call would prevent that, but a transaction with more than 64 of them slows down
    /// all sessions of the server.
    shared_result send(call request);

private:
    /// Where a statement finds the names that it uses.
    enum class search_path { of_user, of_skein };

    shared_result send(call request, search_path needed);

    [[nodiscard]] bool is_read() const noexcept;

    void begin();
    void send_begin();
    void commit();
    void roll_back() noexcept;

    void ensure_schema(const op& operation);
    void migrate(const std::vector<shared_module>& modules);
    void block_on(asio::awaitable<void> coroutine);

    server_engine& owner_;
    asio::io_context context_{1};
    const asio::any_io_executor strand_;
    const shared_connection connection_;
    user_transaction* request_ = nullptr; ///< the one that is running
    std::exception_ptr refusal_;          ///< of the call that has made it fail
    std::string schema_;                  ///< skein's; empty while there is none
    search_path path_ = search_path::of_user;
    std::vector<std::function<void()>> actions_; ///< see `after_commit`
};

} // namespace skein::postgres
