#pragma once

#include "postgres/engine/schema_module.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/rows.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

// The operations that the engine runs. Each encodes itself into a call, usually together with
// others of its kind, and decodes its own rows of the result.

namespace skein::postgres {

class server_engine;
class server_transaction;

/// A time of the machine's clock. Waits for the server use it even if the database has another.
using real_time = std::chrono::steady_clock::time_point;

/// An operation on the server: a `command`, a `waiter` or a `user_transaction`.
class op : public runtime::operation {
public:
    /// `schema`: the module that must exist before it runs; null if it needs none.
    explicit op(shared_module schema) noexcept : schema_(std::move(schema)) {}

    [[nodiscard]] const shared_module& required_schema() const noexcept { return schema_; }

    /// Passes `self` to the engine as its derived type. Called on the strand.
    virtual void add_to(server_engine& engine, std::shared_ptr<op> self) = 0;

    /// Runs at once in a user's transaction, or throws `std::logic_error`.
    virtual void run_inside(server_transaction& tx, const std::shared_ptr<op>& self);

    /// Called with true before it runs in a user's transaction, and with false once that has ended.
    virtual void set_in_transaction(bool /*is_inside*/) noexcept {}

    // The engine calls these on the strand, after the commit of each result that was decoded.

    /// Applies the commit to this process, for example by releasing a lease.
    virtual void committed() noexcept {}

    /// Reports to the user's observer. Called only if there is one.
    virtual void report(runtime::event_sink& /*sink*/) const {}

    // Set by the engine.

    real_time gives_up_at; ///< until then it is tried again, if it lacks a connection or a lock
    bool is_sent = false;  ///< whether the server has it, and has not answered yet

private:
    const shared_module schema_;
};

/// What becomes of a command that needs rows which another transaction has locked.
enum class on_lock {
    retry,
    fail,     ///< it is in a hurry, and does not wait long for the server either
    withdraw, ///< it ends as if it were cancelled
};

/// An operation that runs once. Commands of one kind that arrive together share a call.
class command : public op {
public:
    using op::op;

    void add_to(server_engine& engine, std::shared_ptr<op> self) final;
    void run_inside(server_transaction& tx, const std::shared_ptr<op>& self) final;

    /// Equal for commands that can share a call; null for one that cannot.
    [[nodiscard]] virtual const void* kind() const noexcept = 0;

    /// Commands with the same lane would block each other on the server, and another program's
    /// transaction may block them all. They run one call at a time, in batches of their own, so
    /// that they occupy one connection and delay no other command. Empty for most commands.
    [[nodiscard]] virtual const std::string& lane() const noexcept;

    /// Whether it only reads. It then neither creates nor upgrades tables. If they are missing, it
    /// is not sent, and its result stays empty.
    [[nodiscard]] virtual bool only_reads() const noexcept { return false; }

    /// Whether it extends, checks or ends a lease. Such commands share a batch with no others, and
    /// one connection is reserved for them.
    [[nodiscard]] virtual bool is_about_leases() const noexcept { return false; }

    /// Whether it only acknowledges plain jobs, or messages. A plain poll may then share its
    /// commit.
    [[nodiscard]] virtual bool is_plain_ack() const noexcept { return false; }

    [[nodiscard]] virtual on_lock lock_policy() const noexcept { return on_lock::retry; }

    /// How many elements it adds to the arrays of the call.
    [[nodiscard]] virtual std::size_t size() const noexcept = 0;

    /// The size of the payloads that it sends.
    [[nodiscard]] virtual std::size_t bytes() const noexcept { return 0; }

    /// The call for all `commands`, of which this is the first.
    [[nodiscard]] virtual call encode(std::span<const std::shared_ptr<command>> commands) const = 0;

    /// Reads this command's rows of the result; with a null kind, all rows. In a user's transaction
    /// they are not committed yet.
    virtual void decode(rows row) = 0;

    /// Decodes this command's share of a result.
    void decode_next(result_splitter& splitter)
    {
        decode(kind() == nullptr ? splitter.rest() : splitter.next(size()));
    }
};

/// For `command::bytes`: the total size of the members `payload`.
template <class Items>
[[nodiscard]] std::size_t payload_bytes(const Items& items) noexcept
{
    std::size_t sum = 0;
    for (const auto& item : items) {
        sum += item.payload.size();
    }
    return sum;
}

/// A `waiter::wait_key` that no other waiter has.
[[nodiscard]] std::string unique_wait_key();

/// An operation that is repeated until the server has something for it, such as a job.
class waiter : public op {
public:
    waiter(shared_module schema, runtime::timeout timeout) noexcept
        : op(std::move(schema)), timeout_(timeout)
    {
    }

    void add_to(server_engine& engine, std::shared_ptr<op> self) final;

    /// Polls without waiting.
    void run_inside(server_transaction& tx, const std::shared_ptr<op>& self) final;

    /// What must change before another poll can find something, such as "queue emails". The
    /// server's functions name them with `_skein_wake`. Empty if only time matters.
    [[nodiscard]] virtual std::vector<std::string> sources() const = 0;

    /// Equal for waiters that wait for the same thing. They form a wait queue, and share calls.
    [[nodiscard]] virtual const std::string& wait_key() const noexcept = 0;

    /// How many elements it adds to the arrays of the call.
    [[nodiscard]] virtual std::size_t size() const noexcept = 0;

    /// The call for all `waiters`, of which this is the first.
    [[nodiscard]] virtual call encode(std::span<const std::shared_ptr<waiter>> waiters) const = 0;

    /// Whether it may poll in one call with the waiters of other wait queues; see `call_plan`. If
    /// such a call has no row for it, it gets a call of its own next.
    [[nodiscard]] virtual bool can_share_call() const noexcept { return false; }

    /// Whether it fits into the call of `others`, which is not empty.
    [[nodiscard]] virtual bool
    can_join(std::span<const std::shared_ptr<waiter>> /*others*/) const noexcept
    {
        return false;
    }

    /// Whether a poll that is sent at `now` would be a plain claim, which waits for no lock.
    [[nodiscard]] virtual bool is_plain_poll(clock::wall_time /*now*/) const noexcept
    {
        return false;
    }

    /// Reads this waiter's rows of the result. Returns false if it keeps waiting.
    [[nodiscard]] virtual bool decode(rows row) = 0;

    /// Whether the last result has led to another call, which is to be sent at once, even if the
    /// timeout has passed. A waiter that does not wait is still entitled to a complete search.
    [[nodiscard]] virtual bool has_follow_up() const noexcept
    {
        return is_search_unfinished && timeout_.is_immediate();
    }

    /// How soon to poll again at the latest, if something can change without a notification.
    [[nodiscard]] virtual std::optional<duration> poll_interval() const noexcept { return {}; }

    /// Called if it ends without a result, with the pause that the server has just reported.
    virtual void on_refused(duration /*pause*/) noexcept {}

    [[nodiscard]] const runtime::timeout& timeout() const noexcept { return timeout_; }

    // Set by `wait_list`.

    runtime::steady_time deadline = runtime::steady_time::max();
    std::uint64_t arrival_number = 0;
    /// Whether the result of an earlier call was lost. That call may have taken effect.
    bool has_lost_answer = false;
    /// Whether the last poll of its queue has stopped after a slice of cleaning up.
    bool is_search_unfinished = false;
    runtime::clock_reading polled_at; ///< just before its last poll was sent

private:
    const runtime::timeout timeout_;
};

} // namespace skein::postgres
