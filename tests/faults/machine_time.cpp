#include "faults/machine_time.hpp"

#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <ctime>
#include <utility>

namespace {

std::atomic<const std::function<skein::clock::wall_time()>*> told_time = nullptr;

} // namespace

skein::support::machine_time::machine_time(std::function<clock::wall_time()> wall)
    : wall_(std::move(wall))
{
    told_time = &wall_;
}

skein::support::machine_time::~machine_time()
{
    told_time = nullptr;
}

// These take the place of the C library's: the first for C++, the second for SQLite.

extern "C" int clock_gettime(clockid_t which, timespec* now) noexcept
{
    const auto* const told = told_time.load();
    if (told == nullptr || which != CLOCK_REALTIME) {
        return static_cast<int>(syscall(SYS_clock_gettime, which, now));
    }
    const std::chrono::nanoseconds since = (*told)().time_since_epoch();
    *now = {.tv_sec = since.count() / std::nano::den, .tv_nsec = since.count() % std::nano::den};
    return 0;
}

extern "C" int gettimeofday(timeval* now, void* /*zone*/) noexcept
{
    timespec exact{};
    clock_gettime(CLOCK_REALTIME, &exact);
    *now = {.tv_sec = exact.tv_sec, .tv_usec = exact.tv_nsec / 1000};
    return 0;
}
