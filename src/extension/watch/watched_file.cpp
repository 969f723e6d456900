#include "extension/watch/watched_file.hpp"

#include "platform/paths.hpp"

#include <algorithm>
#include <filesystem>

namespace skein::extension {

namespace {

/// The pause between two attempts to open a file that SQLite has refused.
constexpr std::chrono::milliseconds retry_interval{100};

bool exists(const std::string& path)
{
    std::error_code unknown;
    // If the status is unknown, SQLite tries to open the file and reports why it cannot.
    return std::filesystem::status(platform::from_utf8(path), unknown).type() !=
           std::filesystem::file_type::not_found;
}

bool is_lock_conflict(const sqlite::api_error& cause)
{
    return cause.is_busy() || cause.primary_code() == SQLITE_LOCKED;
}

} // namespace

watched_file::own_connection::own_connection(const std::string& path)
{
    // Writable, since a file may need recovery before it can be read. Private, since commits of the
    // program through a shared cache would look like our own.
    constexpr int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;
    const int code = sqlite3_open_v2(path.c_str(), &handle_, flags, nullptr);
    if (code != SQLITE_OK) {
        const sqlite::api_error failure = handle_ == nullptr
                                              ? sqlite::api_error(code, sqlite3_errstr(code))
                                              : view().last_error();
        sqlite3_close(handle_);
        throw sqlite::api_error(failure.extended_code(), failure.what());
    }
    sqlite3_extended_result_codes(handle_, 1);
}

watched_file::own_connection::~own_connection()
{
    if (sqlite::has_moved(view()) || has_lost_log()) {
        view().skip_checkpoint_on_close(); // its name may now belong to another log
    }
    sqlite3_close(handle_);
}

void watched_file::own_connection::find_log()
{
    const auto is_known = [](const sqlite::file_identity& file) { return file.is_known(); };
    if (std::ranges::none_of(log_, is_known)) {
        log_ = sqlite::log_files(view());
    }
}

bool watched_file::own_connection::has_lost_log() const noexcept
{
    return std::ranges::any_of(log_, [](const auto& file) { return file.is_replaced(); });
}

bool watched_file::poll()
{
    const bool was_open = is_open();
    try {
        return was_open ? has_changed() : open();
    } catch (const sqlite::api_error& cause) {
        if (is_lock_conflict(cause)) {
            return false;
        }
        fail();
        return was_open;
    }
}

void watched_file::close() noexcept
{
    version_.reset();
    connection_.reset();
    last_version_.reset();
    failure_ = nullptr;
    next_try_ = {};
}

bool watched_file::open()
{
    if (std::chrono::steady_clock::now() < next_try_) {
        return false;
    }
    if (!exists(path_)) {
        close();
        return false;
    }
    connection_ = std::make_unique<own_connection>(path_);
    version_.emplace(connection_->view());
    const bool has_commit = has_changed();
    if (sqlite::has_moved(connection_->view())) {
        close(); // it was replaced meanwhile
        return false;
    }
    if (sqlite::has_deleted_index(connection_->view())) {
        throw sqlite::api_error(SQLITE_READONLY_DBMOVED,
                                path_ +
                                    ": its -shm was deleted while this program had it open; close "
                                    "all connections to it first");
    }
    return has_commit;
}

bool watched_file::has_changed()
{
    const std::int64_t version = version_->read();
    const bool has_commit = version != last_version_;
    last_version_ = version;
    failure_ = nullptr;
    if (has_commit) {
        connection_->find_log();
    }
    return has_commit;
}

/// Call it only from an exception handler.
void watched_file::fail() noexcept
{
    close();
    failure_ = std::current_exception();
    next_try_ = std::chrono::steady_clock::now() + retry_interval;
}

} // namespace skein::extension
