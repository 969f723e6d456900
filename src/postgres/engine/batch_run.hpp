#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/engine/call_plan.hpp"
#include "postgres/engine/retry_queue.hpp"
#include "postgres/wire/connection.hpp"

#include <skein/asio.hpp>

#include <chrono>
#include <exception>
#include <utility>
#include <vector>

namespace skein::postgres {

/// What a `batch_run` has not settled. The engine tries it again later, or fails it.
struct batch_leftovers {
    /// The operations that have lost their connection, or that need a new one.
    pending_batch unsettled;
    std::exception_ptr refusal = {}; ///< why they need a new connection, if they do

    batch blocked = {}; ///< the operations that have waited for a lock in vain
    std::exception_ptr lock_failure = {};
};

/// One attempt to run a batch on one connection. Await `prepare` and `send`, and then call `end`
/// even if they throw. Used on the strand.
///
/// What becomes of a call that fails:
///
///     it was shared by several operations    each is repeated alone, so that only one fails
///     a deadlock or a serialization failure  it is repeated, up to ten times in all
///     a lock timeout                         it is left over, as blocked
///     the server has become a standby        it is left over, for another server
///     a table or a function has disappeared  it is left over, until the schema is checked again
///     any other error                        its operation fails
///
/// A batch of leases has a poll only to share one commit: that of plain acks and a plain claim. If
/// the two cannot share it after all, or if either fails, the poll returns to its wait queue, and
/// the acks are sent alone.
class batch_run {
public:
    /// `engine` must outlive the coroutines.
    batch_run(server_engine& engine, pending_batch pending, shared_connection link,
              real_time started_at)
        : engine_(engine), pending_(std::move(pending)), link_(std::move(link)),
          started_at_(started_at)
    {
    }

    /// Opens the connection, and creates the tables that the batch needs. It sends no operation.
    [[nodiscard]] asio::awaitable<void> prepare();

    /// Sends calls until each operation is settled or left over. Throws if the connection fails.
    [[nodiscard]] asio::awaitable<void> send();

    [[nodiscard]] batch_leftovers end() noexcept;

    /// The operations that are under way.
    [[nodiscard]] const batch& groups() const noexcept { return pending_.groups; }
    [[nodiscard]] batch_role role() const noexcept { return pending_.role; }
    [[nodiscard]] const shared_connection& link() const noexcept { return link_; }
    [[nodiscard]] real_time started_at() const noexcept { return started_at_; }

private:
    void block_groups_without_tables();
    [[nodiscard]] asio::awaitable<void> complete_reads_without_tables();
    [[nodiscard]] bool can_share_commit(clock::wall_time now) const noexcept;
    void give_back_polls();
    [[nodiscard]] std::chrono::milliseconds lock_timeout(std::size_t call_count) const;
    [[nodiscard]] std::vector<call> encode(const call_plan& plan, bool shares_commit) const;
    bool settle_or_repeat(const call_plan& plan, const std::vector<outcome>& outcomes,
                          runtime::steady_time started_at) noexcept;
    [[nodiscard]] bool plan_repetition(const call_group& group, const std::exception_ptr& failure);

    server_engine& engine_;
    pending_batch pending_;
    const shared_connection link_;
    const real_time started_at_;
    int attempt_ = 1;
    bool has_new_connection_ = false;
    bool has_checked_schema_ = false;
    bool is_probing_ = false; ///< the next calls only find out which of them are blocked
    batch blocked_;
    std::exception_ptr lock_failure_;
    std::exception_ptr refusal_;
};

} // namespace skein::postgres
