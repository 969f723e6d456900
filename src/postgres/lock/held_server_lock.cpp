#include "postgres/lock/held_server_lock.hpp"

#include "postgres/coroutines.hpp"
#include "postgres/lock/lock_calls.hpp"
#include "postgres/step.hpp"
#include "postgres/waiting_lines.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/memory.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <new>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

// The pause after a renewal that has failed.
constexpr std::chrono::nanoseconds pause_after_failure = std::chrono::seconds{1};

/// Renews a lock, or releases it.
class lock_update final : public verb {
public:
    enum class kind_of { renewal, release };

    lock_update(std::shared_ptr<held_server_lock> held, kind_of what)
        : verb(lock_calls::all().schema), held_(std::move(held)), what_(what)
    {
    }

    const void* kind() const noexcept override { return statement_of().get(); }
    std::size_t size() const noexcept override { return 1; }

    call ask(std::span<const std::shared_ptr<verb>> alike) const override
    {
        array<std::string_view> names;
        array<std::string_view> owners;
        array<std::int64_t> ttls;
        for (const std::shared_ptr<verb>& each : alike) {
            const auto& update = static_cast<const lock_update&>(*each);
            update.asked_at_ = read_clocks(*held_->engine());
            names.add(update.held_->name());
            owners.add(update.held_->owner());
            ttls.add(update.held_->lock().settings().ttl);
        }
        if (what_ == kind_of::release) {
            return {statement_of(), {names.take(), owners.take()}};
        }
        return {statement_of(),
                {held_->lock().server().moment(), names.take(), owners.take(), ttls.take()}};
    }

    void take(rows found) override
    {
        result = found.next() && held_->may_be_held();
        if (result && what_ == kind_of::renewal) {
            until_ = held_time(found, asked_at_);
        } else if (what_ == kind_of::renewal) {
            held_->end(); // another has it, however the transaction ends
        }
    }

    void committed() noexcept override { until_ ? held_->set_time(*until_) : held_->lose(); }

    void touch(waiting_lines& lines) const override
    {
        if (what_ == kind_of::release) {
            lines.touch(source_of_lock(held_->name()));
        }
    }

    bool result = false; ///< whether it was still held

private:
    [[nodiscard]] const std::shared_ptr<const statement>& statement_of() const noexcept
    {
        return what_ == kind_of::renewal ? lock_calls::all().renew : lock_calls::all().release;
    }

    const std::shared_ptr<held_server_lock> held_;
    const kind_of what_;
    mutable clock_reading asked_at_;
    std::optional<port::lock_time> until_; ///< nothing if it is no longer held
};

/// Waits until a lock is no longer held. Its holder knows that, not the server.
class lock_loss final : public waiter {
public:
    lock_loss(std::shared_ptr<const held_server_lock> held, std::string line,
              runtime::patience how_long)
        : waiter(nullptr, how_long), held_(std::move(held)), line_(std::move(line))
    {
    }

    bool is_met() const noexcept override { return !held_->is_held(); }
    std::vector<std::string> sources() const override { return {}; }
    const std::string& accepts() const noexcept override { return line_; }
    std::size_t size() const noexcept override { return 0; }
    call ask(std::span<const std::shared_ptr<waiter>> /*line*/) const override { return {}; }
    bool take(rows /*found*/) override { return false; }

private:
    const std::shared_ptr<const held_server_lock> held_;
    const std::string line_;
};

} // namespace

clock_reading read_clocks(const runtime::engine& here)
{
    return {here.steady_now(), here.wall_now()};
}

port::lock_time held_time(const rows& found, const clock_reading& asked_at)
{
    const duration left = std::min(duration(found.real(1)), duration(port::longest_hold));
    const auto length = std::chrono::duration_cast<std::chrono::nanoseconds>(left);
    return {found.integer(2), asked_at.steady + length, asked_at.wall + length};
}

held_server_lock::held_server_lock(std::shared_ptr<const server_lock> lock)
    : held_lock(std::move(lock)), line_("held " + owner())
{
}

void held_server_lock::start(port::lock_time until) noexcept
{
    set_time(until);
    if (begin()) {
        spawn(lock().server().strand(), [held = self()] { return keep(held); });
    } else { // its guard was dropped before the commit, when there was nothing to release
        runtime::once_there_is_memory([&] { engine()->submit(release().wanted); });
    }
}

void held_server_lock::lose() noexcept
{
    end();
    lock().server().end_waiters(line_);
}

/// Renews the lock until it is no longer held. After a failure it tries again, while there is time.
asio::awaitable<void> held_server_lock::keep(std::shared_ptr<held_server_lock> held)
{
    const std::shared_ptr<runtime::engine> here = held->engine();
    std::chrono::nanoseconds pause = held->renewal_pause();
    while (held->is_held()) {
        const runtime::patience length{std::min(pause, held->held_until() - here->steady_now())};
        try {
            const auto loss = std::make_shared<lock_loss>(held, held->line_, length);
            co_await runtime::await_operation(here, loss);
        } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): it renews early
        }
        if (!held->is_held()) {
            break;
        }
        pause = held->renewal_pause();
        try {
            const runtime::request<bool> renewal = held->renew();
            co_await runtime::await_request(here, renewal);
        } catch (const std::exception&) {
            pause = std::min(pause, pause_after_failure); // if it is closed, the next wait throws
        }
    }
    held->lose();
}

runtime::request<bool> held_server_lock::renew()
{
    return std::make_shared<lock_update>(self(), lock_update::kind_of::renewal);
}

runtime::request<bool> held_server_lock::release()
{
    return std::make_shared<lock_update>(self(), lock_update::kind_of::release);
}

runtime::request<void> held_server_lock::wait_for_loss()
{
    return std::make_shared<lock_loss>(self(), line_, runtime::patience());
}

} // namespace skein::postgres
