#include "runtime/time.hpp"

#include "core/immortal.hpp"
#include "runtime/asio.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>
#include <skein/testing/manual_clock.hpp>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

namespace skein::inline v1_0 {

namespace {

// Long enough for any use, and short enough that adding it to the current time cannot overflow.
constexpr std::chrono::nanoseconds max_wait = std::chrono::hours{24 * 365};

class timer_alarm final : public alarm {
public:
    explicit timer_alarm(const asio::any_io_executor& executor)
        : state_(std::make_shared<state>(executor))
    {
    }

    void set(std::chrono::nanoseconds delay, std::function<void()> ring) override
    {
        const std::uint64_t generation = ++state_->generation;
        state_->ring = std::move(ring);
        state_->timer.expires_after(std::min(delay, max_wait));
        state_->timer.async_wait(
            [owner = std::weak_ptr<state>(state_), generation](const asio_error_code& failure) {
                if (!failure) {
                    state::ring_if_set(owner, generation);
                }
            });
    }

    void clear() noexcept override
    {
        ++state_->generation;
        state_->ring = nullptr;
        state_->timer.cancel();
    }

private:
    struct state {
        explicit state(const asio::any_io_executor& executor) : timer(executor) {}

        /// Asio cannot cancel a wait that has already completed, so the handler checks that its
        /// `generation` is still the current one.
        static void ring_if_set(const std::weak_ptr<state>& owner, std::uint64_t generation)
        {
            const std::shared_ptr<state> live_state = owner.lock();
            if (live_state && live_state->generation == generation) {
                std::exchange(live_state->ring, nullptr)(); // the callback may set the alarm again
            }
        }

        asio::steady_timer timer;
        std::uint64_t generation = 0;
        std::function<void()> ring;
    };

    std::shared_ptr<state> state_;
};

class machine_clock final : public clock {
public:
    wall_time wall_now() const noexcept override { return std::chrono::system_clock::now(); }

    runtime::steady_time steady_now() const noexcept override
    {
        return std::chrono::steady_clock::now();
    }

    std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) override
    {
        return std::make_unique<timer_alarm>(executor);
    }
};

} // namespace

std::shared_ptr<clock> system_clock()
{
    static const core::immortal instance(std::make_shared<machine_clock>());
    return *instance;
}

} // namespace skein::inline v1_0

namespace skein::testing::inline v1_0 {

struct manual_clock::state {
    struct setting {
        runtime::steady_time due;
        asio::any_io_executor executor;
        std::shared_ptr<std::uint64_t> current; ///< used on the executor only
        std::uint64_t number = 0;
        std::function<void()> ring;
        std::uint64_t turn = 0; ///< orders the alarms that are due at the same time
    };

    /// Calls the alarm's function on its executor, unless the alarm is set again or cleared first.
    static void post(setting due)
    {
        asio::any_io_executor executor = due.executor;
        asio::post(executor, [due = std::move(due)] {
            if (*due.current == due.number) {
                due.ring();
            }
        });
    }

    std::mutex mutex;
    wall_time wall;
    runtime::steady_time steady{};
    std::map<const void*, setting> settings;
    std::uint64_t last_turn = 0;
};

class manual_clock::manual_alarm final : public alarm {
public:
    manual_alarm(std::shared_ptr<state> clock, asio::any_io_executor executor)
        : clock_(std::move(clock)), executor_(std::move(executor))
    {
    }

    ~manual_alarm() override { manual_alarm::clear(); }

    void set(std::chrono::nanoseconds delay, std::function<void()> ring) override
    {
        ++*number_;
        const std::lock_guard lock(clock_->mutex);
        const runtime::steady_time last = runtime::steady_time::max();
        const runtime::steady_time due =
            delay < last - clock_->steady ? clock_->steady + delay : last;
        state::setting setting{due,      executor_,       number_,
                               *number_, std::move(ring), ++clock_->last_turn};
        if (delay <= std::chrono::nanoseconds::zero()) {
            clock_->settings.erase(this);
            state::post(std::move(setting));
        } else {
            clock_->settings.insert_or_assign(this, std::move(setting));
        }
    }

    void clear() noexcept override
    {
        ++*number_;
        const std::lock_guard lock(clock_->mutex);
        clock_->settings.erase(this);
    }

private:
    std::shared_ptr<state> clock_;
    asio::any_io_executor executor_;
    std::shared_ptr<std::uint64_t> number_ = std::make_shared<std::uint64_t>(0);
};

manual_clock::manual_clock(clamped_time start) : state_(std::make_shared<state>())
{
    state_->wall = start;
}

manual_clock::~manual_clock() = default;

std::chrono::nanoseconds manual_clock::checked_step(duration step)
{
    if (std::isnan(step.count()) || step < duration::zero() || step > std::chrono::years{100}) {
        throw error(errc::invalid_argument, "step: must be between zero and 100 years");
    }
    return std::chrono::round<std::chrono::nanoseconds>(step);
}

void manual_clock::advance(std::chrono::nanoseconds step)
{
    std::map<std::pair<runtime::steady_time, std::uint64_t>, state::setting> due;
    {
        const std::lock_guard lock(state_->mutex);
        // The wall clock may be coarser. Rounding each step by itself would make it fall behind.
        state_->wall += std::chrono::floor<wall_time::duration>(state_->steady + step) -
                        std::chrono::floor<wall_time::duration>(state_->steady);
        state_->steady += step;
        for (auto entry = state_->settings.begin(); entry != state_->settings.end();) {
            if (entry->second.due <= state_->steady) {
                const std::pair order{entry->second.due, entry->second.turn};
                due.emplace(order, std::move(entry->second));
                entry = state_->settings.erase(entry);
            } else {
                ++entry;
            }
        }
    }
    for (auto& [order, setting] : due) {
        state::post(std::move(setting));
    }
}

void manual_clock::set_wall(clamped_time now)
{
    const std::lock_guard lock(state_->mutex);
    state_->wall = now;
}

std::size_t manual_clock::alarms() const
{
    const std::lock_guard lock(state_->mutex);
    return state_->settings.size();
}

clock::wall_time manual_clock::wall_now() const noexcept
{
    const std::lock_guard lock(state_->mutex);
    return state_->wall;
}

runtime::steady_time manual_clock::steady_now() const noexcept
{
    const std::lock_guard lock(state_->mutex);
    return state_->steady;
}

std::unique_ptr<alarm> manual_clock::make_alarm(asio::any_io_executor executor)
{
    return std::make_unique<manual_alarm>(state_, std::move(executor));
}

} // namespace skein::testing::inline v1_0
