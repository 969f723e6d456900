#include "postgres/operations/lock.hpp"

#include "postgres/engine/op.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/lock.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>

#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

namespace {

/// The source that is notified when a lock is released; see `waiter::sources`.
std::string lock_source(std::string_view name)
{
    return "lock " + std::string(name);
}

/// Reads until when a lock is held. The server's clock may differ from ours, so this counts the
/// seconds that are left from `sent_at`, which was before the server read its clock.
template <class Row>
backend::lock_time read_lock_time(const Row& row, const runtime::clock_reading& sent_at)
{
    const auto time_left = std::chrono::duration_cast<std::chrono::nanoseconds>(
        std::min(duration(row.seconds_left), duration(backend::longest_hold)));
    return {row.expires_at, sent_at.steady + time_left,
            sent_at.wall + std::chrono::floor<clock::wall_time::duration>(time_left)};
}

/// One acquisition of a lock.
class held_server_lock final : public backend::held_lock {
public:
    explicit held_server_lock(std::shared_ptr<const server_lock> lock) : held_lock(std::move(lock))
    {
    }

    using held_lock::hold_until;
    using held_lock::may_be_held;
    using held_lock::owner;
    using held_lock::set_fence;

    [[nodiscard]] const server_lock& lock() const noexcept
    {
        return static_cast<const server_lock&>(held_lock::lock());
    }

    runtime::request<bool> renew() override;
    runtime::request<bool> release() override;

private:
    [[nodiscard]] std::shared_ptr<held_server_lock> self()
    {
        return std::static_pointer_cast<held_server_lock>(shared_from_this());
    }
};

/// Waits until a lock is free, and takes it.
class lock_acquisition final : public waiter {
public:
    lock_acquisition(const std::shared_ptr<const server_lock>& lock, runtime::timeout timeout)
        : waiter(lock_schema(), timeout), held_(std::make_shared<held_server_lock>(lock)),
          source_(lock_source(lock->name()))
    {
    }

    std::vector<std::string> sources() const override { return {source_}; }
    const std::string& wait_key() const noexcept override { return source_; }
    std::size_t size() const noexcept override { return 1; }

    bool can_share_call() const noexcept override { return true; }

    bool can_join(std::span<const std::shared_ptr<waiter>> others) const noexcept override
    {
        return dynamic_cast<const lock_acquisition*>(others.front().get()) != nullptr;
    }

    /// Of one wait queue, it asks only for the first, since no other can get the lock.
    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        if (waiters.back()->wait_key() != wait_key()) {
            return encode_for_several_locks(waiters);
        }
        const server_lock& lock = held_->lock();
        sent_at_ = lock.server().read_clocks();
        return sql::lock::acquire({.clock = lock.server().clock_argument(),
                                   .name = lock.name(),
                                   .owner = held_->owner(),
                                   .ttl = lock.settings().ttl});
    }

    bool decode(rows row) override
    {
        const auto acquired = sql::lock::acquire.read(std::move(row));
        if (!acquired) {
            return false;
        }
        held_->set_fence(acquired->fence);
        held_until_ = read_lock_time(*acquired, sent_at_);
        result = backend::held_lock::make_guard(held_);
        return true;
    }

    void committed() noexcept override
    {
        // A guard that was dropped before the commit could not release the lock, so do it now.
        if (held_until_ && !held_->hold_until(*held_until_)) {
            held_->engine()->submit(held_->release().op);
        }
    }

    std::optional<lock_guard> result;

private:
    [[nodiscard]] call
    encode_for_several_locks(std::span<const std::shared_ptr<waiter>> waiters) const
    {
        const server_engine& server = held_->lock().server();
        const runtime::clock_reading now = server.read_clocks();
        sql::lock::acquire_several_parameters arguments{};
        arguments.clock = server.clock_argument();
        for (const std::shared_ptr<waiter>& member : waiters) {
            const auto& acquisition = static_cast<const lock_acquisition&>(*member);
            acquisition.sent_at_ = now;
            arguments.names.add(acquisition.held_->name());
            arguments.owners.add(acquisition.held_->owner());
            arguments.ttls.add(acquisition.held_->lock().settings().ttl);
        }
        return sql::lock::acquire_several(arguments);
    }

    const std::shared_ptr<held_server_lock> held_;
    const std::string source_;
    mutable runtime::clock_reading sent_at_;
    std::optional<backend::lock_time> held_until_; ///< set once the lock is taken
};

/// Extends the time for which a lock is held.
class lock_renewal final : public command {
public:
    explicit lock_renewal(std::shared_ptr<held_server_lock> held)
        : command(lock_schema()), held_(std::move(held))
    {
    }

    const void* kind() const noexcept override { return &sql::lock::renew; }
    bool is_about_leases() const noexcept override { return true; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        server_engine& server = held_->lock().server();
        sql::lock::renew_parameters arguments{};
        for (const std::shared_ptr<command>& member : commands) {
            const auto& renewal = static_cast<const lock_renewal&>(*member);
            renewal.sent_at_ = server.read_clocks();
            arguments.names.add(renewal.held_->name());
            arguments.owners.add(renewal.held_->owner());
            arguments.ttls.add(renewal.held_->lock().settings().ttl);
        }
        arguments.clock = server.clock_argument();
        return sql::lock::renew(arguments);
    }

    void decode(rows row) override
    {
        const auto renewed = sql::lock::renew.read(std::move(row));
        result = renewed && held_->may_be_held();
        if (result) {
            held_until_ = read_lock_time(*renewed, sent_at_);
        } else {
            held_->end(); // the lock is lost, whether or not the transaction commits
        }
    }

    void committed() noexcept override
    {
        if (held_until_) {
            held_->hold_until(*held_until_);
        } else {
            held_->end();
        }
    }

    bool result = false; ///< whether the lock was still held

private:
    const std::shared_ptr<held_server_lock> held_;
    mutable runtime::clock_reading sent_at_;
    std::optional<backend::lock_time> held_until_;
};

/// Gives a lock back.
class lock_release final : public command {
public:
    explicit lock_release(std::shared_ptr<held_server_lock> held)
        : command(lock_schema()), held_(std::move(held))
    {
    }

    const void* kind() const noexcept override { return &sql::lock::release; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        sql::lock::release_parameters arguments{};
        for (const std::shared_ptr<command>& member : commands) {
            const held_server_lock& held = *static_cast<const lock_release&>(*member).held_;
            arguments.names.add(held.name());
            arguments.owners.add(held.owner());
        }
        return sql::lock::release(arguments);
    }

    void decode(rows row) override
    {
        result = sql::lock::release.read(std::move(row)) && held_->may_be_held();
    }

    void committed() noexcept override { held_->end(); }

    bool result = false; ///< whether the lock was still held

private:
    const std::shared_ptr<held_server_lock> held_;
};

runtime::request<bool> held_server_lock::renew()
{
    return std::make_shared<lock_renewal>(self());
}

runtime::request<bool> held_server_lock::release()
{
    return std::make_shared<lock_release>(self());
}

std::optional<lock_holder> to_lock_holder(std::optional<sql::lock::find_holder_row> row)
{
    if (!row) {
        return std::nullopt;
    }
    return lock_holder{std::move(row->owner), runtime::from_seconds(row->expires_at),
                       lock_fence(row->fence)};
}

} // namespace

runtime::request<std::optional<lock_guard>> server_lock::acquire(runtime::timeout timeout) const
{
    return std::make_shared<lock_acquisition>(
        std::static_pointer_cast<const server_lock>(shared_from_this()), timeout);
}

runtime::request<std::optional<lock_holder>> server_lock::holder() const
{
    return make_read(lock_schema(),
                     sql::lock::find_holder({.name = name(), .clock = server().clock_argument()}),
                     to_lock_holder);
}

} // namespace skein::postgres
