#include "simulation/world.hpp"

#include "support/asio.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <ranges>
#include <sstream>
#include <utility>

namespace {

std::atomic<unsigned> next_device_seed = 0;

/// Later than the real time, by which a server stamps the jobs of SQL callers.
constexpr std::chrono::sys_days true_start = std::chrono::year{2090} / 1 / 1;

} // namespace

#ifdef __GLIBCXX__
// skein takes the ids of its workers from `std::random_device`. This definition takes the place of
// the one in libstdc++, so that a run can be replayed.
std::random_device::result_type std::random_device::_M_getval() // NOLINT
{
    return static_cast<result_type>(std::mt19937(next_device_seed++)());
}
#endif

namespace skein::simulation {

/// Unlike `testing::manual_clock`, it can ring the short alarms alone.
/// The time may be read on any thread.
class world::simulated_clock final : public skein::clock {
public:
    struct setting {
        std::chrono::nanoseconds due;
        bool is_short;
        std::function<void()> post_ring;
    };

    wall_time wall_now() const noexcept override
    {
        return wall_time(now.load() + wall_offset.load());
    }

    std::chrono::steady_clock::time_point steady_now() const noexcept override
    {
        return std::chrono::steady_clock::time_point(now.load() + steady_offset);
    }

    std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) override
    {
        return std::make_unique<simulated_alarm>(*this, std::move(executor));
    }

    void advance(instant step, bool rings_only_short_alarms)
    {
        now = now.load() + step;
        std::erase_if(settings_, [&](const auto& numbered) {
            const setting& set = numbered.second;
            const bool rings = set.due <= now.load() && (set.is_short || !rings_only_short_alarms);
            if (rings) {
                set.post_ring();
            }
            return rings;
        });
    }

    std::atomic<instant> now{};
    std::atomic<instant> wall_offset{};
    instant steady_offset{};

private:
    class simulated_alarm final : public alarm {
    public:
        simulated_alarm(simulated_clock& owner, asio::any_io_executor executor)
            : owner_(owner), executor_(std::move(executor))
        {
        }
        ~simulated_alarm() override { simulated_alarm::clear(); }

        void set(std::chrono::nanoseconds delay, std::function<void()> ring) override
        {
            clear();
            ring_ = std::make_shared<std::function<void()>>(std::move(ring));
            if (delay <= delay.zero()) {
                post_ring();
                return;
            }
            number_ = ++owner_.last_number_;
            const auto due =
                owner_.now.load() + std::min<std::chrono::nanoseconds>(delay, std::chrono::days{1});
            owner_.settings_.emplace(number_,
                                     setting{due, delay <= instant{1}, [this] { post_ring(); }});
        }

        void clear() noexcept override
        {
            owner_.settings_.erase(number_);
            ring_.reset();
        }

    private:
        void post_ring() const
        {
            asio::post(executor_, [weak = std::weak_ptr(ring_)] {
                if (const auto ring = weak.lock()) {
                    std::exchange(*ring, nullptr)();
                }
            });
        }

        simulated_clock& owner_;
        const asio::any_io_executor executor_;
        std::shared_ptr<std::function<void()>> ring_;
        std::uint64_t number_ = 0;
    };

    std::map<std::uint64_t, setting> settings_;
    std::uint64_t last_number_ = 0;
};

world::world(unsigned seed)
    : clock_(std::make_shared<simulated_clock>()), random_(seed),
      true_offset_(true_start.time_since_epoch())
{
    next_device_seed = seed << 16U;
    clock_->steady_offset = std::chrono::seconds{seed}; // the jitter of pauses follows from it
    is_clock_set_ = !one_in(6);
    if (is_clock_set_) {
        clock_->wall_offset = true_offset_;
    }
}

std::shared_ptr<skein::clock> world::clock() const
{
    return clock_;
}

instant world::now() const
{
    return clock_->now;
}

void world::advance()
{
    behind_at_ = lag() > instant::zero() ? now() + tick : behind_at_;
    clock_->advance(tick - now() % tick, false);
    latest_wall_ = std::max(latest_wall_, wall_now());
}

instant world::wall_now() const
{
    return now() + clock_->wall_offset.load();
}

void world::ring_short_alarms()
{
    clock_->advance(instant{1}, true);
}

void world::set_wall_clock()
{
    note("", "the wall clock, which has started in 1970, is set");
    clock_->wall_offset = true_offset_;
    is_clock_set_ = true;
    stepped_at_ = set_at_ = now();
}

void world::pass_night()
{
    note("", "a day later, the device boots in 1970");
    true_offset_ += std::chrono::days{1};
    steps_ahead_ += std::chrono::days{1};
    clock_->wall_offset = -now();
    is_clock_set_ = false;
    stepped_at_ = now();
}

void world::step_wall_clock(instant step)
{
    note("", "the wall clock steps by " + in_seconds(step));
    true_offset_ += step;
    clock_->wall_offset = true_offset_;
    was_set_back_ = was_set_back_ || step < instant::zero();
    steps_ahead_ += std::max(step, instant::zero());
    stepped_at_ = now();
}

instant world::milliseconds_up_to(instant longest)
{
    return instant(1 + below(static_cast<std::size_t>(longest.count())));
}

instant world::up_to(instant longest)
{
    return tick * static_cast<int>(1 + below(static_cast<std::size_t>(longest / tick)));
}

void world::note(std::string subject, std::string text)
{
    history_.push_back({now(), std::move(subject), std::move(text)});
}

void world::fail(const std::string& invariant, const std::vector<std::string>& subjects)
{
    constexpr std::size_t max_lines = 30;
    if (failure_) {
        return;
    }
    std::deque<std::string> lines;
    std::size_t line_limit = max_lines;
    bool has_subject = false;
    for (const entry& past : history_ | std::views::reverse) {
        const bool is_of_subject = std::ranges::count(subjects, past.subject) != 0;
        // A stranded item has had its last event long ago, so the count begins again there.
        if (is_of_subject && !std::exchange(has_subject, true)) {
            line_limit = lines.size() + max_lines;
        }
        if ((is_of_subject || past.subject.empty()) && lines.size() < line_limit) {
            lines.push_front(past.line());
        }
    }
    failure_ = invariant + ", at " + in_seconds(now()) + '\n';
    for (const std::string& line : lines) {
        *failure_ += line;
    }
}

std::string world::history() const
{
    std::string text;
    for (const entry& past : history_) {
        text += past.line();
    }
    return text;
}

std::string world::entry::line() const
{
    return "  " + in_seconds(time) + "  " + (subject.empty() ? "" : subject + ": ") + text + '\n';
}

std::string in_seconds(instant length)
{
    std::ostringstream text;
    text << duration(length).count() << " s";
    return text.str();
}

} // namespace skein::simulation
