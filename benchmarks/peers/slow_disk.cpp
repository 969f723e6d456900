// With this library in LD_PRELOAD, each sync of a program takes at least a millisecond.
// Syncs of different threads and processes may overlap.

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <thread>

namespace {

int sync_slowly(long call, int descriptor)
{
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(1);
    const auto result = static_cast<int>(syscall(call, descriptor));
    const int error = errno;
    std::this_thread::sleep_until(end);
    errno = error;
    return result;
}

} // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved

extern "C" int fsync(int descriptor)
{
    return sync_slowly(SYS_fsync, descriptor);
}

extern "C" int fdatasync(int descriptor)
{
    return sync_slowly(SYS_fdatasync, descriptor);
}

// NOLINTEND(readability-inconsistent-declaration-parameter-name)
