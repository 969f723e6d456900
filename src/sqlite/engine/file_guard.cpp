#include "sqlite/engine/file_guard.hpp"

#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"

#include <algorithm>

namespace skein::sqlite::engine {

namespace {

// Waiters learn of a loss within a second, at the cost of eight calls of stat per second.
constexpr std::chrono::milliseconds check_interval{500};

std::vector<sqlite::file_identity> files_of(sqlite::connection connection)
{
    const std::string database = sqlite::database_file(connection);
    if (database.empty()) {
        return {};
    }
    std::vector<sqlite::file_identity> files = sqlite::log_files(connection);
    files.emplace(files.begin(), database);
    // A `-wal` file may also exist next to a database that does not use it. In exclusive locking
    // mode, SQLite keeps the index on the heap, and would never close one that the check maps.
    const bool has_index = journal_of(connection) == "wal" && !sqlite::is_unlocked(connection) &&
                           !is_locked_exclusively(connection);
    if (sqlite::has_moved(connection) || (has_index && sqlite::has_deleted_index(connection))) {
        throw file_replaced_error(database);
    }
    return files;
}

/// Returns a value that changes when another program writes to the database, whose commits go to
/// the log first.
std::filesystem::file_time_type version_of(const sqlite::file_identity& file) noexcept
{
    std::error_code ignored;
    try {
        const std::filesystem::path log = platform::from_utf8(file.path() + "-wal");
        const bool has_commits = std::filesystem::file_size(log, ignored) != 0 && !ignored;
        if (has_commits &&
            std::filesystem::exists(platform::from_utf8(file.path() + "-shm"), ignored)) {
            return std::filesystem::file_time_type::max();
        }
        return std::filesystem::last_write_time(
            has_commits ? log : platform::from_utf8(file.path()), ignored);
    } catch (const std::bad_alloc&) {
        return std::filesystem::file_time_type::max();
    }
}

} // namespace

file_guard::file_guard(sqlite::connection connection, std::unique_ptr<alarm> timer,
                       std::function<void()> on_lost)
    : connection_(connection), files_(files_of(connection)), timer_(std::move(timer)),
      on_lost_(std::move(on_lost))
{
    if (sqlite::is_unlocked(connection)) {
        unlocked_version_ = version_of(files_.front());
    }
}

file_guard::~file_guard()
{
    is_replaced_or_gone(); // closing must not touch the files of others
}

void file_guard::check()
{
    if (is_replaced_or_gone()) {
        throw file_replaced_error(lost_->path());
    }
}

void file_guard::start()
{
    if (!is_watching_ && !files_.empty()) {
        is_watching_ = true;
        arm();
    }
}

void file_guard::stop() noexcept
{
    if (is_watching_) {
        is_watching_ = false;
        timer_->clear();
    }
}

void file_guard::arm()
{
    timer_->set(check_interval, [this] {
        arm();
        if (is_replaced_or_gone()) {
            on_lost_();
        }
    });
}

bool file_guard::is_replaced_or_gone() noexcept
{
    if (unlocked_version_ && *unlocked_version_ != version_of(files_.front())) {
        lost_ = &files_.front();
    }
    if (lost_ == nullptr) {
        const auto replaced =
            std::ranges::find_if(files_, [](const auto& file) { return file.is_replaced(); });
        if (replaced != files_.end()) {
            lost_ = &*replaced;
            // The names now belong to other files, which closing the connection must not delete.
            connection_.skip_checkpoint_on_close();
        }
    }
    return lost_ != nullptr;
}

} // namespace skein::sqlite::engine
