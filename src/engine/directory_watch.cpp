#include "engine/directory_watch.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#ifdef STATX_CTIME
#include <sys/sysmacros.h>
#endif

#include <filesystem>

namespace skein::engine {

namespace {

// The kernel's clock for files moves in steps of up to 10 ms. Changes within one get the same time.
constexpr std::chrono::milliseconds longer_than_a_step{50};

constexpr std::chrono::milliseconds longest_trust{50};

} // namespace

directory_watch::directory_watch(const std::string& file)
    : path_(std::filesystem::path(file).parent_path().string())
{
}

bool directory_watch::is_unchanged() noexcept
{
    const moment now = std::chrono::system_clock::now(); // files know no test's clock
    const std::optional<state> found = read();
    if (found && found == seen_ && seen_at_ <= now && now < seen_at_ + longest_trust) {
        return true;
    }
    seen_ = found && found->changed_at + longer_than_a_step < now ? found : std::nullopt;
    seen_at_ = now;
    return false;
}

/// Nothing where times are whole seconds.
std::optional<directory_watch::state> directory_watch::read() const noexcept
{
#ifdef STATX_CTIME
    struct statx found = {};
    if (statx(AT_FDCWD, path_.c_str(), 0, STATX_INO | STATX_CTIME, &found) == 0 &&
        (found.stx_mask & STATX_CTIME) != 0 && found.stx_ctime.tv_nsec != 0) {
        const moment second{std::chrono::seconds{found.stx_ctime.tv_sec}};
        return state{makedev(found.stx_dev_major, found.stx_dev_minor), found.stx_ino,
                     second + std::chrono::nanoseconds{found.stx_ctime.tv_nsec}};
    }
#endif
    return std::nullopt;
}

} // namespace skein::engine
