#pragma once

#include "runtime/caller.hpp"
#include "runtime/errors.hpp"
#include "runtime/user_sql.hpp"

#include <skein/transaction.hpp>

#include <absl/container/inlined_vector.h>

#include <atomic>
#include <exception>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace SQLite {
class Database;
}

namespace skein::runtime {

/// Is notified directly when an operation completes, without a post to an executor.
class completion_listener {
public:
    virtual ~completion_listener() = default;

    /// Called on the strand or, if the engine refuses the operation, inside `engine::submit`. The
    /// listener lives as long as `callers`.
    virtual void on_complete(std::exception_ptr failure, caller_group& callers) noexcept = 0;
};

/// One call by a user, from start to completion. It owns its arguments and its result.
///
/// It is created and cancelled on any thread; everything else happens on the strand. It can be
/// cancelled until it begins to take effect.
class operation {
public:
    operation() = default;
    operation(const operation&) = delete;
    operation& operator=(const operation&) = delete;
    virtual ~operation() = default;

    /// Sets the handler to resume on completion; see `caller::set`. An operation may have none.
    template <class Handler, class OnContextEnd>
    void set_caller(Handler&& handler, OnContextEnd&& on_context_end)
    {
        caller_.set(std::forward<Handler>(handler), std::forward<OnContextEnd>(on_context_end));
    }

    /// Reports the completion to `listener` instead of a caller.
    void set_listener(std::shared_ptr<completion_listener> listener) noexcept
    {
        listener_ = std::move(listener);
    }

    /// Lets the operation run although the database is being closed; see `engine_hold`.
    void allow_while_closing() noexcept { is_allowed_while_closing_ = true; }
    [[nodiscard]] bool is_allowed_while_closing() const noexcept
    {
        return is_allowed_while_closing_;
    }

    /// Lets the operation wait briefly for the next one, with which it can then share a commit. Use
    /// it while nobody waits for the operation, and call `engine::hurry` once somebody does.
    void let_wait_for_company() noexcept { can_wait_for_company_ = true; }
    [[nodiscard]] bool can_wait_for_company() const noexcept { return can_wait_for_company_; }

    /// Safe from any thread. The strand checks it before the operation begins.
    void request_cancel() noexcept { cancel_requested_.store(true, std::memory_order_relaxed); }
    [[nodiscard]] bool is_cancel_requested() const noexcept
    {
        return cancel_requested_.load(std::memory_order_relaxed);
    }

    /// Whether it was cancelled or its caller's context has ended. If so, it should not begin.
    [[nodiscard]] bool is_abandoned() const noexcept
    {
        return is_cancel_requested() || caller_.is_gone();
    }

    /// Whether `runtime::engine` itself runs it; see `local_operation` and `composed_operation`.
    [[nodiscard]] virtual bool is_local() const noexcept { return false; }

    /// Whether the engine may accept it in the middle of a batch, as a part of that batch.
    [[nodiscard]] virtual bool can_join_batch() const noexcept { return false; }

    /// Called if it fails, before the caller is resumed.
    virtual void failed(const std::exception_ptr& /*failure*/) noexcept {}

    /// Runs user code that may refer to the frame of the caller's coroutine, and keeps that frame
    /// alive meanwhile. Throws `operation_aborted` if it has already been destroyed.
    template <class Work>
    void run_for_caller(Work work)
    {
        struct unpin_guard {
            caller& pinned;
            ~unpin_guard() { pinned.unpin(); }
        };
        if (!caller_.pin()) {
            std::rethrow_exception(cancelled_failure());
        }
        const unpin_guard guard{caller_};
        work();
    }

    /// Ends the operation and resumes the caller. Only the first call counts.
    void complete(std::exception_ptr failure = nullptr) noexcept;

    /// Ends the operation, and resumes the caller with the rest of `group`. The operation must live
    /// until then.
    void complete(std::exception_ptr failure, caller_group& group) noexcept;

    [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }

private:
    caller caller_;
    std::shared_ptr<completion_listener> listener_;
    bool is_allowed_while_closing_ = false;
    bool can_wait_for_company_ = false;
    std::atomic<bool> cancel_requested_ = false;
    bool is_complete_ = false;
};

/// An operation that is implemented above the engines, and runs on the strand by starting engine
/// operations. It must complete itself, even when the database is closed.
class composed_operation : public operation {
public:
    bool is_local() const noexcept final { return true; }

    /// Called on the strand. If it throws `std::bad_alloc`, the operation fails with that.
    virtual void begin() = 0;
    /// Called on the strand after a cancellation, which may have overtaken `begin`.
    virtual void withdraw() = 0;
};

/// An operation that an engine has created, and the location of its result.
template <class Result>
struct request {
    /// For an operation with a member `result`.
    template <class Operation>
    request(std::shared_ptr<Operation> created) // NOLINT(google-explicit-constructor)
        : result(&created->result), op(std::move(created))
    {
    }

    /// `storage` must be a member of the operation.
    request(std::shared_ptr<operation> created, Result& storage)
        : result(&storage), op(std::move(created))
    {
    }

    Result* result;
    std::shared_ptr<operation> op;
};

template <>
struct request<void> {
    template <class Operation>
    request(std::shared_ptr<Operation> created) // NOLINT(google-explicit-constructor)
        : op(std::move(created))
    {
    }

    std::shared_ptr<operation> op;
};

class engine;

/// The transaction of a user's callback, as `skein::transaction` refers to it.
class open_transaction {
public:
    open_transaction() = default;
    open_transaction(const open_transaction&) = delete;
    open_transaction& operator=(const open_transaction&) = delete;

    [[nodiscard]] static open_transaction& of(const transaction& handle) noexcept
    {
        return handle.open_;
    }

    /// Runs the user's callback. Throws what it throws, or else what was passed to `fail`.
    void run_callback(const std::function<void(transaction&)>& work);

    /// Throws `failure`. So do all later calls and the end of the callback, even if it catches
    /// them.
    [[noreturn]] void fail(std::exception_ptr failure);
    void require_not_failed() const;

    /// Calls `action` after the commit, which must not throw. It is destroyed before another
    /// transaction of the same caller begins.
    virtual void after_commit(std::function<void()> action) = 0;

    [[nodiscard]] virtual const engine& owner() const noexcept = 0;

    /// Runs an operation of the same engine immediately. If it throws, it may be half done, and the
    /// caller must `fail` the transaction.
    virtual void run(const std::shared_ptr<operation>& op) = 0;

    /// Runs a user's statement, if it passes `check_statement`. Throws public errors.
    [[nodiscard]] virtual statement_result execute(std::string_view text,
                                                   const std::vector<sql_value>& values) = 0;

    /// The connection, for the user's own statements. Throws `errc::invalid_argument` unless the
    /// engine is SQLite.
    [[nodiscard]] virtual SQLite::Database& database() const = 0;

protected:
    ~open_transaction() = default;

private:
    std::exception_ptr failure_; ///< of the callback that is running
};

/// Runs `body`, which is all of a verb that takes a transaction. Whatever it throws fails that
/// transaction, so that a callback which catches the error cannot commit half of its work.
template <class Body>
auto verb_in(const transaction& handle, const Body& body)
{
    open_transaction& tx = open_transaction::of(handle);
    tx.require_not_failed();
    try {
        return body(tx);
    } catch (...) {
        tx.fail(std::current_exception());
    }
}

/// The error of a verb in a transaction whose lease, lock or offset is no longer its own.
[[nodiscard]] error lost_right(const std::string& reason);

/// Throws `errc::invalid_argument` for the transaction of another database.
void require_own(const open_transaction& tx, const engine& database);

/// Runs a request immediately, inside a user's transaction. Throws `errc::invalid_argument` for the
/// transaction of another database.
template <class Result>
Result run_in(open_transaction& tx, const engine& database, const request<Result>& call)
{
    require_own(tx, database);
    tx.run(call.op);
    if constexpr (!std::is_void_v<Result>) {
        if constexpr (std::is_copy_constructible_v<Result>) {
            return *call.result; // the operation may read its result after the commit
        } else {
            return std::move(*call.result);
        }
    }
}

/// Holds an operation's data for each job or message. Most operations have only one, which needs no
/// allocation.
template <class Element>
using small_vector = absl::InlinedVector<Element, 1>;

} // namespace skein::runtime
