#include "sqlite/operations/lock.hpp"

#include "backend/lock.hpp"
#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/store/locks.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::operations {

/// A lock of a file that is held, or about to be.
class held_file_lock final : public backend::held_lock {
public:
    explicit held_file_lock(std::shared_ptr<const file_lock> lock);

    [[nodiscard]] const file_lock& lock() const noexcept
    {
        return static_cast<const file_lock&>(held_lock::lock());
    }

    // These functions run inside a batch and take effect when it commits.

    /// Takes the lock if it is free; otherwise returns when it expires, in epoch seconds.
    std::optional<std::int64_t> take(engine::batch& batch);
    /// Both return false if this holder no longer has the lock.
    bool renew_in(engine::batch& batch);
    bool release_in(engine::batch& batch);

    runtime::request<bool> renew() override;
    runtime::request<bool> release() override;

private:
    void confirm(engine::batch& batch);
    [[nodiscard]] std::shared_ptr<held_file_lock> self()
    {
        return std::static_pointer_cast<held_file_lock>(shared_from_this());
    }
};

/// Returns the wait key of a lock. It is unique and never a prefix of another lock's key.
[[nodiscard]] std::string lock_wait_key(std::string_view name);

/// Waits until a lock is free, and takes it.
class lock_waiter final : public engine::waiter {
public:
    lock_waiter(std::shared_ptr<const file_lock> lock, runtime::timeout timeout);

    engine::wait_source& origin() const noexcept override { return lock_->source(); }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    void committed() noexcept override;
    void run_inside(engine::batch& tx) override;

    std::optional<lock_guard> result;

private:
    std::shared_ptr<const file_lock> lock_;
    std::string wait_key_;
    std::shared_ptr<held_file_lock> held_; ///< created when the waiter is served
};

namespace {

/// The TTL, plus one second if now is not a whole second: the file rounds now down, and the lock
/// must last for its full TTL.
std::int64_t lease_seconds(const file_lock& lock, clock::wall_time now)
{
    return core::saturating_add(lock.settings().ttl,
                                runtime::to_seconds_or_later(now) - runtime::to_seconds(now));
}

/// `since` was read before `now`, so the lock never seems to be held for longer than it is.
backend::lock_time lock_time_of(std::int64_t leased_until, runtime::steady_time since,
                                clock::wall_time now)
{
    const clock::wall_time end = runtime::from_seconds(leased_until);
    // Clamp before converting: a wall clock that counts microseconds has a wider range than
    // nanoseconds.
    constexpr auto longest = std::chrono::floor<clock::wall_time::duration>(backend::longest_hold);
    return {leased_until, since + std::min(std::max(end, now) - now, longest), end};
}

} // namespace

held_file_lock::held_file_lock(std::shared_ptr<const file_lock> lock) : held_lock(std::move(lock))
{
}

std::optional<std::int64_t> held_file_lock::take(engine::batch& batch)
{
    const clock::wall_time now = batch.now();
    const store::lock_attempt attempt = store::acquire_lock(
        batch.tables(), {name(), owner(), lease_seconds(lock(), now)}, runtime::to_seconds(now));
    if (!attempt.is_held) {
        return attempt.expires_at;
    }
    set_fence(attempt.fence);
    batch.at_end([self = self(), &batch] { self->confirm(batch); });
    return std::nullopt;
}

bool held_file_lock::renew_in(engine::batch& batch)
{
    const clock::wall_time now = batch.now();
    const bool is_ours =
        may_be_held() &&
        store::renew_lock(batch.tables(), {name(), owner(), lease_seconds(lock(), now)},
                          runtime::to_seconds(now));
    if (is_ours) {
        batch.at_end([self = self(), &batch] { self->confirm(batch); });
    } else {
        end();
    }
    return is_ours;
}

bool held_file_lock::release_in(engine::batch& batch)
{
    // An expired lock is released too. Its row blocks nobody, but would otherwise remain.
    const bool had_row =
        sql::locks::release(batch.tables(), {.name = name(), .owner = owner()}) == 1;
    const bool is_ours = had_row && may_be_held();
    batch.notify_waiters_by_prefix(lock_wait_key(name()));
    batch.at_end([self = self(), &batch] { self->confirm(batch); });
    return is_ours;
}

/// Adopts the lock's final state in the file when the batch commits, because the user may have
/// undone earlier steps with a savepoint.
void held_file_lock::confirm(engine::batch& batch)
{
    const runtime::steady_time since = engine()->steady_now();
    const clock::wall_time now = batch.now();
    const std::optional<sql::locks::lock_row> state =
        sql::locks::find(batch.tables_to_read(), {.name = name()});
    if (!state || state->owner != owner()) {
        batch.after_commit([self = self()] { self->end(); });
        return;
    }
    const backend::lock_time until = lock_time_of(state->expires_at, since, now);
    batch.after_commit([self = self(), until] { self->hold_until(until); });
}

runtime::request<bool> held_file_lock::renew()
{
    return make_write_op([held = self()](engine::batch& batch) { return held->renew_in(batch); });
}

runtime::request<bool> held_file_lock::release()
{
    return make_write_op([held = self()](engine::batch& batch) { return held->release_in(batch); });
}

std::string lock_wait_key(std::string_view name)
{
    return "lock " + std::to_string(name.size()) + ':' + std::string(name) + '@';
}

namespace {

/// Returns when to poll a held lock again, or nothing if it has expired. A user's trigger may keep
/// a free lock from being taken.
std::optional<clock::wall_time> next_poll_time(clock::wall_time now, std::int64_t expires_at)
{
    const clock::wall_time expiry = runtime::from_seconds(expires_at);
    return expiry > now ? std::optional(expiry) : std::nullopt;
}

} // namespace

lock_waiter::lock_waiter(std::shared_ptr<const file_lock> lock, runtime::timeout timeout)
    : waiter(kind::taker, timeout), lock_(std::move(lock)), wait_key_(lock_wait_key(lock_->name()))
{
}

engine::poll_result lock_waiter::poll(store::file_tables& file, clock::wall_time now)
{
    if (!file.is_current()) {
        return engine::work_if(true); // whoever takes the lock creates the tables
    }
    const std::optional<std::int64_t> expiry =
        store::next_lock_expiry(file.to_read(), lock_->name(), runtime::to_seconds(now));
    return expiry ? engine::poll_result{.next_poll = next_poll_time(now, *expiry)}
                  : engine::work_if(true);
}

engine::serve_result lock_waiter::serve(std::span<waiter* const> /*waiters*/, engine::batch* tx)
{
    if (held_ == nullptr) {
        held_ = std::make_shared<held_file_lock>(lock_);
    }
    const std::optional<std::int64_t> expiry = held_->take(*tx);
    if (expiry) {
        return {.served = 0, .next_poll = next_poll_time(tx->now(), *expiry)};
    }
    // This is a lower bound for the remaining waiters, whose own polls find the exact time.
    const std::int64_t soonest =
        core::saturating_add(runtime::to_seconds(tx->now()), lock_->settings().ttl);
    return {.served = 1, .next_poll = runtime::from_seconds(soonest)};
}

void lock_waiter::committed() noexcept
{
    if (held_) { // null inside a user's transaction, where the guard was returned earlier
        result = backend::held_lock::make_guard(held_);
    }
}

void lock_waiter::run_inside(engine::batch& tx)
{
    auto held = std::make_shared<held_file_lock>(lock_);
    const bool is_taken = !held->take(tx);
    if (is_taken) {
        result = backend::held_lock::make_guard(std::move(held));
    }
}

lock_holder public_holder(sql::locks::lock_row lock)
{
    return {std::move(lock.owner), runtime::from_seconds(lock.expires_at),
            std::optional<lock_fence>(lock.fence)};
}

file_lock::file_lock(const std::shared_ptr<engine::file_engine>& engine,
                     backend::lock_settings settings)
    : named_lock(engine, std::move(settings)),
      source_(engine->registry().share<engine::wait_source>("locks"))
{
}

runtime::request<std::optional<lock_guard>> file_lock::acquire(runtime::timeout timeout) const
{
    return std::make_shared<lock_waiter>(
        std::static_pointer_cast<const file_lock>(shared_from_this()), timeout);
}

runtime::request<std::optional<lock_holder>> file_lock::holder() const
{
    return make_read_op(engine(), [lock_name = name()](session& db, std::int64_t now) {
        std::optional<sql::locks::lock_row> lock = store::find_lock_holder(db, lock_name, now);
        return lock ? std::optional(public_holder(*std::move(lock))) : std::nullopt;
    });
}

} // namespace skein::sqlite::operations
