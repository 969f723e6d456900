#include "model/memory/plain_engine.hpp"

#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <exception>
#include <utility>

namespace skein::memory {

namespace {

using skein::clock;

// SQLite's default, in bytes.
constexpr std::size_t longest_row = 1'000'000'000;

// The wall clock may step while the steady clock waits, so it is read at least this often.
constexpr std::chrono::seconds longest_sleep{60};

runtime::steady_time end_of(const step& arrived, runtime::steady_time now)
{
    constexpr runtime::steady_time never = runtime::steady_time::max();
    if (!arrived.timeout() || !arrived.timeout()->limit) {
        return never;
    }
    const runtime::steady_time::duration limit = *arrived.timeout()->limit;
    return limit < never - now ? now + std::max(limit, limit.zero()) : never;
}

} // namespace

std::shared_ptr<plain_engine> plain_engine::make(const asio::any_io_executor& strand,
                                                 const database_options& options,
                                                 std::optional<unsigned> reordering)
{
    return adopt(new plain_engine(strand, options, reordering));
}

plain_engine::plain_engine(asio::any_io_executor strand, const database_options& options,
                           std::optional<unsigned> reordering)
    : engine("memory", std::move(strand), options), random_(reordering),
      alarm_(make_alarm(engine::strand()))
{
    set_length_limit(longest_row);
}

message_groups& plain_engine::messages(const std::string& transport)
{
    const std::lock_guard lock(transports_mutex_);
    return transports_[transport];
}

void plain_engine::try_again_at(runtime::steady_time due_time) noexcept
{
    next_try_ = std::min(next_try_, due_time);
}

void plain_engine::try_again_at(clock::wall_time due_time) noexcept
{
    const clock::wall_time now = wall_now();
    const clock::wall_time latest = now + longest_sleep; // the moment may be the last of all
    try_again_at(steady_now() + (std::clamp(due_time, now, latest) - now));
}

/// Runs on the strand, as does everything below.
void plain_engine::accept(const std::shared_ptr<runtime::operation>& arrived)
{
    delayed_.push_back(std::static_pointer_cast<step>(arrived));
}

/// If it reorders, each step stays back for a random number of turns of the strand.
void plain_engine::work()
{
    std::vector<std::shared_ptr<step>> arrived = std::exchange(delayed_, {});
    if (random_) {
        std::ranges::shuffle(arrived, *random_);
    }
    for (const std::shared_ptr<step>& next : arrived) {
        if (random_ && (*random_)() % 4 != 0) {
            delayed_.push_back(next);
        } else {
            enter(next);
        }
    }
    run_all();
    if (!delayed_.empty()) {
        schedule_work();
    }
}

void plain_engine::enter(const std::shared_ptr<step>& arrived)
{
    waiting_.push_back({arrived, end_of(*arrived, steady_now())});
}

void plain_engine::shut_down()
{
    std::ranges::for_each(std::exchange(delayed_, {}), [this](const auto& late) { enter(late); });
    // A claim made now could no longer be acknowledged.
    for (const waiting_step& entry : waiting_) {
        if (entry.who->timeout()) {
            entry.who->complete(std::make_exception_ptr(closed()));
        }
    }
    run_all();
    finish_closing();
}

void plain_engine::ring()
{
    expire();
    run_all();
}

/// A step that gets nothing keeps its place: when something changes, it is tried before later ones.
void plain_engine::run_all()
{
    for (const std::shared_ptr<runtime::operation>& heartbeat : overdue_heartbeats()) {
        static_cast<void>(try_one(static_cast<step&>(*heartbeat)));
    }
    next_try_ = steady_now() + longest_sleep;
    for (auto index = waiting_.begin(); index != waiting_.end();) {
        const tried outcome = try_one(*index->who);
        if (outcome == tried::waits) {
            ++index;
            continue;
        }
        if (outcome == tried::done) {
            waiting_.erase(index);
        }
        index = waiting_.begin();
    }
    expire();
    set_alarm();
}

tried plain_engine::try_one(step& next)
{
    if (next.is_complete()) {
        return tried::done;
    }
    std::exception_ptr failure;
    try {
        if (next.is_abandoned()) {
            failure = runtime::cancelled_failure();
        } else if (const tried outcome = next.attempt(*this); outcome != tried::done) {
            return outcome;
        }
    } catch (...) {
        failure = std::current_exception();
    }
    next.complete(std::move(failure));
    return tried::done;
}

/// Steps whose time is up complete without a result.
void plain_engine::expire()
{
    const runtime::steady_time now = steady_now();
    for (const waiting_step& parked : waiting_) {
        if (parked.end <= now) {
            parked.who->complete();
        }
    }
    std::erase_if(waiting_, [](const waiting_step& parked) { return parked.who->is_complete(); });
}

void plain_engine::set_alarm()
{
    if (waiting_.empty()) {
        alarm_->clear();
        return;
    }
    for (const waiting_step& parked : waiting_) {
        try_again_at(parked.end);
    }
    alarm_->set(next_try_ - steady_now(), [this] { ring(); });
    // The delay counts from the call of `set`. A clock that a test moves may have passed the moment
    // in between, and then stand still.
    if (steady_now() >= next_try_) {
        alarm_->set({}, [this] { ring(); });
    }
}

void plain_engine::release() noexcept
{
    std::ranges::for_each(std::exchange(delayed_, {}), [this](const auto& late) { enter(late); });
    for (const waiting_step& entry : std::exchange(waiting_, {})) {
        entry.who->complete(std::make_exception_ptr(closed()));
    }
    alarm_.reset();
}

} // namespace skein::memory
