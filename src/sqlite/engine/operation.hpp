#pragma once

#include "runtime/operation.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/engine/registry.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace SQLite {
class Database;
}

namespace skein::sqlite::engine {

/// An operation of the SQLite engine: a `write_op`, a `read_op` or a `waiter`.
class file_operation : public runtime::operation {
public:
    /// Which of the three derived classes it is, and so which of the engine's queues it enters.
    enum class category : std::uint8_t { write, read, wait };

    explicit file_operation(category of_operation) noexcept : category_(of_operation) {}

    [[nodiscard]] category op_category() const noexcept { return category_; }

    /// Whether it waits, up to the busy timeout, while another process holds the lock. Otherwise it
    /// fails at once with `errc::busy`. Called on the strand.
    [[nodiscard]] virtual bool waits_for_lock() const noexcept { return true; }

    /// Called after the commit that made its effect durable, before the caller is resumed. It must
    /// not fail, so anything that it needs must be allocated beforehand.
    virtual void committed() noexcept {}

    /// Runs inside a user's transaction. Throws `std::logic_error` unless overridden.
    virtual void run_inside(batch& tx);

    /// Called at the end of that transaction, after any rollback by the user to a savepoint.
    virtual void transaction_ends(batch& /*tx*/) {}

private:
    const category category_;
};

/// An operation that writes, as part of a batch.
class write_op : public file_operation {
public:
    write_op() noexcept : file_operation(category::write) {}

    /// Does the work inside the batch's transaction. An exception undoes only this write.
    ///
    /// If another write of the batch fails, this one may be undone and run again, unless it is a
    /// callback.
    virtual void run(batch& batch) = 0;

    /// Consecutive writes of the same kind form a group for `run_together`. A write whose kind is
    /// null runs alone.
    [[nodiscard]] virtual const void* kind() const noexcept { return nullptr; }

    /// Does the work of a group that begins with this write, in as few statements as possible. The
    /// effect must be that of calling `run` for each, in order. An exception undoes the whole
    /// group; its writes then run one by one, so that only the faulty one fails.
    virtual void run_together(std::span<write_op* const> group, batch& batch);

    /// Whether it runs user code, which cannot be repeated and may leave the connection in any
    /// state.
    [[nodiscard]] virtual bool is_callback() const noexcept { return false; }

    void run_inside(batch& tx) final;
    bool can_join_batch() const noexcept override { return true; }

    /// When it began to wait for another process's lock.
    std::optional<runtime::steady_time> locked_since;
};

/// How long a read may take, which decides where it runs.
enum class read_length {
    /// Always short. Runs on the strand, between two batches.
    lookup,
    /// A count or a listing by the library. Runs on a read thread.
    scan,
    /// A user's own query, which may take minutes. Runs on a second read thread.
    report,
};

/// The connection on which a read runs.
struct read_context {
    const SQLite::Database& database;
    store::file_tables& tables; ///< of that connection
};

struct read_outcome {
    std::exception_ptr failure;
    std::chrono::nanoseconds duration{}; ///< measured only if there is an observer
};

/// An operation that only reads: on the strand between two batches or, if it may take long, on a
/// read thread.
class read_op : public file_operation {
public:
    explicit read_op(read_length length = read_length::lookup) noexcept
        : file_operation(category::read), length_(length)
    {
    }

    /// Reads from one snapshot of the database.
    virtual void run(const read_context& context) = 0;

    [[nodiscard]] read_length length() const noexcept { return length_; }

    /// When it began to wait for another process's lock.
    std::optional<runtime::steady_time> locked_since;

    /// Set once it has run; the strand then completes it.
    std::optional<read_outcome> outcome;

private:
    read_length length_;
};

struct wait_queue;

/// What a wait queue has found in the database.
struct poll_result {
    enum class kind {
        nothing,
        answer, ///< the result is known, and nothing needs to be written
        work,   ///< something to claim or to write, in a batch
    };
    kind what = kind::nothing;
    /// When to poll again even without a commit. Empty if only a commit can change the result, or
    /// if the source's `next_due` covers it.
    std::optional<clock::wall_time> next_poll = {};
};

[[nodiscard]] inline poll_result work_if(bool has_work) noexcept
{
    return {has_work ? poll_result::kind::work : poll_result::kind::nothing};
}

struct serve_result {
    std::size_t served = 0; ///< how many waiters, from the front, have their result
    /// Whether nothing is left for the other waiters. If false, the next batch continues.
    bool is_finished = true;
    /// Like `poll_result::next_poll`, for the waiters that were not served.
    std::optional<clock::wall_time> next_poll = {};
};

/// An operation that waits until a source has something for it, such as a job to claim.
class waiter : public file_operation {
public:
    enum class kind {
        taker,  ///< competes for what it gets; can be served in the batch that produces it
        reader, ///< sees only committed data, and enters a batch only if `poll` finds work
    };

    waiter(kind role, runtime::timeout timeout)
        : file_operation(category::wait), role_(role), timeout_(timeout)
    {
    }

    [[nodiscard]] kind role() const noexcept { return role_; }
    [[nodiscard]] const runtime::timeout& timeout() const noexcept { return timeout_; }

    [[nodiscard]] virtual wait_source& origin() const noexcept = 0;

    /// Describes what it waits for. Waiters with equal keys have the same type and share one wait
    /// queue.
    [[nodiscard]] virtual const std::string& wait_key() const noexcept = 0;

    /// Checks the database on behalf of the whole wait queue. Must not write. A taker reports
    /// work if its schema is not current, so that a batch creates the tables or refuses.
    [[nodiscard]] virtual poll_result poll(store::file_tables& file, clock::wall_time now) = 0;

    /// Serves `waiters`, the front of one wait queue, beginning with this waiter. If `poll` has
    /// just found an answer, `tx` is null and all of them receive it. Otherwise they claim or write
    /// in the open transaction, where the data may have changed since `poll`.
    ///
    /// If it throws for several waiters, it is undone and called for each of them alone.
    [[nodiscard]] virtual serve_result serve(std::span<waiter* const> waiters, batch* tx) = 0;

    /// Whether it claims jobs or messages. Such a waiter has no result before the commit, so it can
    /// wait again if its batch does not fit on the disk.
    [[nodiscard]] virtual bool is_claim() const noexcept { return false; }

    /// False if it waits only for jobs, and for none of these queues. `names` is sorted.
    [[nodiscard]] virtual bool may_need_queue_of(std::span<const std::string> /*names*/) const
    {
        return true;
    }

    /// Called if it does not wait and gets nothing, with the time until its queue's next poll.
    virtual void on_refused(duration /*pause*/) noexcept {}

    bool can_join_batch() const noexcept override { return true; }

private:
    friend class wait_list;

    kind role_;
    runtime::timeout timeout_;
    std::uint64_t ticket_ = 0; ///< the order of arrival
    wait_queue* queue_ = nullptr;
    std::list<std::shared_ptr<waiter>>::iterator position_;
    std::optional<std::multimap<runtime::steady_time, waiter*>::iterator> deadline_;
};

} // namespace skein::sqlite::engine
