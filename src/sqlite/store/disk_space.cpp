#include "sqlite/store/disk_space.hpp"

#include "core/capacity.hpp"
#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/sql/queue/capacity.hpp"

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

// Below this much free space, skein prepares for another program taking the rest. That costs syncs.
constexpr std::uint64_t small_disk = 64'000 * kilobyte;

// Between two measurements, a connection writes at most this many pages, and holds as many changed
// pages in its cache as fit there. The margin covers both, for several connections.
constexpr std::uint32_t pages_between_measurements = 1024;
constexpr std::uint64_t unmeasured_margin = 128'000 * kilobyte;

// Other programs use the disk too, so a measurement also expires with time.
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

std::uint64_t excess_of(std::uint64_t bytes, std::uint64_t limit) noexcept
{
    return bytes - std::min(bytes, limit);
}

/// Asks SQLite to preallocate the log's file, which it does only while the file has a chunk size.
/// Needs the write lock. A failure only leaves the file shorter.
void preallocate_log(sqlite::connection connection, std::uint64_t bytes)
{
    sqlite::statement journal_mode(connection, "PRAGMA main.journal_mode");
    sqlite3_file* log = nullptr;
    if (sqlite::execution row = journal_mode.start(); row.step() && row.text(0) == "wal") {
        sqlite3_file_control(connection.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                             static_cast<void*>(&log));
    }
    if (log == nullptr || log->pMethods == nullptr) {
        return;
    }
    int chunk_size = 4096;
    int no_chunks = 0;
    auto size = static_cast<sqlite3_int64>(bytes);
    log->pMethods->xFileControl(log, SQLITE_FCNTL_CHUNK_SIZE, &chunk_size);
    log->pMethods->xFileControl(log, SQLITE_FCNTL_SIZE_HINT, &size);
    log->pMethods->xFileControl(log, SQLITE_FCNTL_CHUNK_SIZE, &no_chunks);
}

/// Whether the queue is so full that it drops its oldest job for a new one of this size.
bool replaces_oldest(session& db, std::string_view queue, std::uint64_t bytes)
{
    if (!db.connection().has_table("_skein_queues")) {
        return false;
    }
    const auto row = sql::queue::capacity::find(db, {.queue = queue});
    if (!row) {
        return false;
    }
    // Dropping a large job leaves a gap below `max_bytes`. If the jobs that fit into that gap were
    // refused, the queue would never drop another.
    const std::int64_t gap = row->bytes / 8;
    const core::capacity limits = core::capacity_in(*row);
    return limits.when_full == overflow_policy::drop_oldest &&
           !limits.holds({row->jobs + 1, row->bytes + gap + static_cast<std::int64_t>(bytes)});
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
    if (file_.empty()) { // a database in memory has no disk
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

std::string disk_space::describe_shortage()
{
    // The room of a small batch, since a producer is refused before the last byte is used.
    constexpr std::uint64_t batch_bytes = 128'000;
    if (refresh()) {
        return {};
    }
    const usage now = read_usage();
    if (now.growth > usable_bytes() || is_running_out(now)) {
        return "new work is refused, and the reserve is running out: jobs may stall until there is "
               "more room";
    }
    return leaves_reserve(now, batch_bytes)
               ? ""
               : "new work is refused, and the errors of attempts may not be recorded";
}

// ---- One write ----------------------------------------------------------------------------------

write_limits disk_space::begin_write()
{
    write_ = {};
    if (refresh()) {
        return {};
    }
    write_.before = read_usage();
    const std::uint64_t rows = (usable_bytes() + log_file_size_) / (2 * smallest_log);
    return {.max_rows = std::max<std::int64_t>(static_cast<std::int64_t>(rows), 1),
            .keeps_details = write_.before.room >= reserve()};
}

void disk_space::note_job(session& db, std::string_view queue, std::uint64_t bytes)
{
    if (is_ample_ || write_.adds_work || !replaces_oldest(db, queue, bytes)) {
        note_new_work();
    }
}

void disk_space::check_write(std::uint64_t bytes_to_come)
{
    if (!write_.adds_work || write_.makes_progress) {
        return;
    }
    const bool is_huge = bytes_to_come >= unmeasured_margin / 4;
    if ((!refresh() || is_huge) && disk_ && !leaves_reserve(read_usage(), bytes_to_come)) {
        throw reserve_reached("the disk is full: the last " + in_kilobytes(reserve()) +
                              " are reserved for finishing jobs. This is accepted again once jobs "
                              "have ended or were removed, or the disk has more room");
    }
}

bool disk_space::leaves_reserve(const usage& now, std::uint64_t bytes_to_come) const noexcept
{
    // New pages also need room in the log. What a reader has added to the log is not room. Nor are
    // the blocks that the file system keeps for its administrator.
    const std::uint64_t excluded = excess_of(log_file_size_, default_log_size(disk_)) +
                                   excess_of(usable_bytes(), disk_->available);
    return now.room >= reserve() + now.growth + 2 * bytes_to_come + excluded;
}

bool disk_space::has_grown_into_last_room() const
{
    if (is_ample_) {
        return false;
    }
    const usage now = read_usage();
    return now.size > write_.before.size && is_running_out(now);
}

/// Whether half of the reserve is gone.
bool disk_space::is_running_out(const usage& now) const noexcept
{
    return now.room < reserve() / 2;
}

// ---- Transactions, and the write-ahead log ------------------------------------------------------

void disk_space::begin_transaction()
{
    size_at_begin_ = refresh() ? 0 : read_usage().size;
    if (!is_small()) {
        return;
    }
    // Leave half of the room for the growth of the database file.
    const std::uint64_t size = std::min(kept_log_size(), (usable_bytes() + log_file_size_) / 2);
    if (size_on_disk(log_file_) < size) {
        preallocate_log(connection_, size);
        measure();
    }
}

void disk_space::check_transaction()
{
    constexpr std::uint64_t room_for_commit = 16 * kilobyte;
    const usage now = refresh() ? usage() : read_usage();
    if (now.size <= size_at_begin_ || now.growth == 0 || log_file_size_ == 0) {
        return;
    }
    // Only writing the changed pages shows how much of the disk the log takes.
    const int code = sqlite3_db_cacheflush(connection_.handle());
    if (code != SQLITE_OK && code != SQLITE_BUSY) {
        throw sqlite::api_error(code, sqlite3_errstr(code));
    }
    measure();
    if (disk_ && usable_bytes() < now.growth + room_for_commit) {
        has_refused_growth_ = true;
        throw reserve_reached("the disk is full: " + in_kilobytes(usable_bytes()) +
                              " are left, so the database cannot grow");
    }
}

bool disk_space::take_refused_growth() noexcept
{
    return std::exchange(has_refused_growth_, false);
}

bool disk_space::has_growth_at_risk() const noexcept
{
    try {
        return is_small() && read_usage().growth != 0;
    } catch (const std::exception&) {
        return false; // the next write reports the trouble
    }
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

std::uint64_t disk_space::read_log_file_size() const noexcept
{
    return size_on_disk(log_file_);
}

std::uint64_t disk_space::log_file_limit() const noexcept
{
    return std::max(is_ample_ ? 2 * log_size() : log_size() * 5 / 4, kept_log_size());
}

bool disk_space::is_log_file_wasteful() const noexcept
{
    return !is_ample_ && log_file_size_ > 2 * usual_log_size();
}

std::uint64_t disk_space::returnable_bytes() const
{
    return size_on_disk(log_file_) + excess_of(size_on_disk(file_), read_usage().size);
}

bool disk_space::is_small() const noexcept
{
    return disk_ && disk_->available < small_disk;
}

bool disk_space::is_nearly_full() const noexcept
{
    return disk_ && disk_->available < reserve();
}

// ---- Measurements -------------------------------------------------------------------------------

bool disk_space::refresh() noexcept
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

disk_space::usage disk_space::read_usage() const
{
    const auto read = [this](const char* pragma) {
        return static_cast<std::uint64_t>(sqlite::query_integer(connection_, pragma).value_or(0));
    };
    const std::uint64_t file_size = size_on_disk(file_);
    const std::uint64_t page_size = read("PRAGMA page_size");
    usage now;
    now.size = read("PRAGMA page_count") * page_size;
    now.growth = excess_of(now.size, file_size);
    const std::uint64_t used = excess_of(now.size, read("PRAGMA freelist_count") * page_size);
    now.room = excess_of(usable_bytes() + log_file_size_ + file_size, used);
    return now;
}

std::uint64_t disk_space::usable_bytes() const noexcept
{
    if (!disk_) {
        return 0;
    }
    return platform::may_use_reserved_blocks() ? disk_->free : disk_->available;
}

/// The size of the log file that lets a worker continue when the disk has no byte left.
std::uint64_t disk_space::kept_log_size() const noexcept
{
    return std::min(8 * smallest_log, usual_log_size());
}

std::uint64_t disk_space::usual_log_size() const noexcept
{
    return configured_log_size_.value_or(default_log_size(disk_));
}

/// One half is for the log, and the other for what jobs add until they end.
std::uint64_t disk_space::reserve() const noexcept
{
    return 2 * default_log_size(disk_);
}

} // namespace skein::sqlite::store
