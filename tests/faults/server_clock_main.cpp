// A library that is preloaded into a PostgreSQL server, so that a test can set the server's clock.
// The time is in the file `clock` of the data directory, as seconds since 1970.
//
// The server also reads the time in its handler of SIGALRM, so this code must be async-signal-safe.
// That rules out libfaketime, which allocates memory to read its file and so corrupts the heap.

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>

extern "C" int gettimeofday(timeval* now, void* zone) noexcept
{
    const int callers_errno = errno;
    const int file = open("clock", O_RDONLY | O_CLOEXEC);
    if (file < 0) { // the clock has not been set yet
        errno = callers_errno;
        return static_cast<int>(syscall(SYS_gettimeofday, now, zone));
    }
    std::array<char, 24> digits{};
    const bool was_read = read(file, digits.data(), digits.size()) > 0;
    close(file);
    *now = {};
    std::from_chars(digits.data(), digits.data() + digits.size(), now->tv_sec);
    return was_read ? 0 : -1;
}
