#include "sqlite/store/disk_space.hpp"

#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

namespace skein::sqlite::store {

namespace {

constexpr std::uint64_t kilobyte = 1024;

// Four times SQLite's default. A batch can change a thousand pages, mostly the same ones as the
// previous batch, and a checkpoint copies each page only once.
constexpr std::uint64_t largest_default_log = 16'000 * kilobyte;

// Room for a few small transactions.
constexpr std::uint64_t smallest_log = 128 * kilobyte;

// Between two measurements, a connection writes at most this many pages, and holds as many changed
// pages in its cache as fit there. The margin covers both, for several connections.
constexpr std::uint32_t pages_between_measurements = 1024;
constexpr std::uint64_t unmeasured_margin = 128'000 * kilobyte;

// For what other programs write.
constexpr std::chrono::seconds time_between_measurements{1};

std::uint64_t size_on_disk(const std::filesystem::path& file) noexcept
{
    std::error_code failure;
    const std::uintmax_t size = std::filesystem::file_size(file, failure);
    return failure ? 0 : size;
}

std::uint64_t default_log_size(const std::optional<std::filesystem::space_info>& disk) noexcept
{
    return disk ? std::clamp<std::uint64_t>(disk->capacity / 16, smallest_log, largest_default_log)
                : largest_default_log;
}

std::string in_kilobytes(std::uint64_t bytes)
{
    return std::to_string(bytes / kilobyte) + " kB";
}

} // namespace

disk_space::disk_space(sqlite::connection connection, std::optional<std::uint64_t> log_size)
    : connection_(connection), configured_log_size_(log_size)
{
    if (const std::string file = sqlite::database_file(connection); !file.empty()) {
        file_ = platform::from_utf8(file);
        log_file_ = platform::from_utf8(file + "-wal");
    }
    measure();
}

void disk_space::measure() noexcept
{
    measured_at_ = std::chrono::steady_clock::now();
    pages_written_then_ = pages_written();
    // A database in memory has no disk, and MinGW's `space` ends the process for an empty path.
    if (file_.empty()) {
        return;
    }
    std::error_code failure;
    disk_ = std::filesystem::space(file_, failure);
    if (failure || disk_->capacity == 0) {
        disk_.reset();
    }
    log_file_size_ = size_on_disk(log_file_);
    is_ample_ = !disk_ || disk_->available >= reserve() + 2 * log_file_size_ + unmeasured_margin;
}

std::uint64_t disk_space::log_size() const noexcept
{
    if (!disk_) {
        return usual_log_size();
    }
    // The rest is for the batch that exceeds this size, and for the pages that the file gains.
    const std::uint64_t share = (disk_->available + log_file_size_) / 4;
    return std::min(std::max(share, smallest_log), usual_log_size());
}

// New pages need room twice: in the log, and then in the file.

void disk_space::require_room_to_add(std::uint64_t bytes)
{
    if (is_ample() && (!disk_ || bytes < unmeasured_margin / 4)) {
        return;
    }
    const std::uint64_t size = bytes_in("PRAGMA page_count");
    const std::uint64_t growth = growth_to(size);
    const std::uint64_t in_file = bytes_in("PRAGMA freelist_count") + shrinkage_to(size);
    const std::uint64_t on_disk = disk_->available + std::min(log_file_size_, usual_log_size());
    if (on_disk + in_file < reserve() + 2 * (growth + bytes)) {
        throw sqlite::api_error(
            SQLITE_FULL, "the disk is full: the last " + in_kilobytes(reserve()) +
                             " are reserved for finishing jobs. New jobs, messages and events are "
                             "accepted again once others have ended or were removed, or the disk "
                             "has more room");
    }
}

void disk_space::begin_write()
{
    size_at_begin_ = is_ample() ? 0 : bytes_in("PRAGMA page_count");
}

void disk_space::require_room_for_growth()
{
    if (is_ample()) {
        return;
    }
    const std::uint64_t size = bytes_in("PRAGMA page_count");
    const std::uint64_t usable =
        platform::may_use_reserved_blocks() ? disk_->free : disk_->available;
    if (size > size_at_begin_ && usable < 2 * growth_to(size) + 2 * smallest_log) {
        has_refused_growth_ = true;
        throw sqlite::api_error(SQLITE_FULL, "the disk is full: " + in_kilobytes(usable) +
                                                 " are left, so the database cannot grow");
    }
}

bool disk_space::take_refused_growth() noexcept
{
    return std::exchange(has_refused_growth_, false);
}

bool disk_space::is_log_file_wasteful() const noexcept
{
    return !is_ample_ && log_file_size_ > 2 * usual_log_size();
}

std::uint64_t disk_space::returnable_bytes() const
{
    return size_on_disk(log_file_) + shrinkage_to(bytes_in("PRAGMA page_count"));
}

bool disk_space::can_spare_log_file() const noexcept
{
    return !disk_ || disk_->available >= reserve();
}

bool disk_space::is_ample() noexcept
{
    if (!is_ample_ || pages_written() - pages_written_then_ >= pages_between_measurements ||
        std::chrono::steady_clock::now() - measured_at_ >= time_between_measurements) {
        measure();
    }
    return is_ample_;
}

/// Includes the pages that a large transaction has written before its commit. It wraps around.
std::uint32_t disk_space::pages_written() const noexcept
{
    int pages = 0;
    int highest = 0;
    sqlite3_db_status(connection_.handle(), SQLITE_DBSTATUS_CACHE_WRITE, &pages, &highest, 0);
    return static_cast<std::uint32_t>(pages);
}

std::uint64_t disk_space::bytes_in(const char* page_count_pragma) const
{
    const std::int64_t pages = sqlite::query_integer(connection_, page_count_pragma).value_or(0);
    const std::int64_t size = sqlite::query_integer(connection_, "PRAGMA page_size").value_or(0);
    return static_cast<std::uint64_t>(pages * size);
}

/// How much the file grows when the log is copied into it.
std::uint64_t disk_space::growth_to(std::uint64_t database_size) const noexcept
{
    return database_size - std::min(database_size, size_on_disk(file_));
}

/// How much the file shrinks when the log is copied into it, because free pages were removed.
std::uint64_t disk_space::shrinkage_to(std::uint64_t database_size) const noexcept
{
    return std::max(database_size, size_on_disk(file_)) - database_size;
}

std::uint64_t disk_space::usual_log_size() const noexcept
{
    return configured_log_size_.value_or(default_log_size(disk_));
}

/// One half is for the log, and the other for what finishing jobs adds: errors, results and so on.
std::uint64_t disk_space::reserve() const noexcept
{
    return 2 * std::max(usual_log_size(), default_log_size(disk_));
}

} // namespace skein::sqlite::store
