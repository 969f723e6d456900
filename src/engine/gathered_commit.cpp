#include "engine/gathered_commit.hpp"

#include "engine/opening.hpp"
#include "sqlite/file_identity.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>

namespace skein::engine {

namespace {

// SQLite's layer for Unix cannot write 128 kB at once. The largest page has 64 kB.
constexpr std::size_t largest_piece = std::size_t{127} * 1024;

constexpr std::size_t size_of_frame_header = 24;

/// Only the header of a commit's last frame has the size of the database, in its second number.
bool marks_commit(std::span<const char> header) noexcept
{
    return std::ranges::any_of(header.subspan(4, 4), [](char each) { return each != 0; });
}

bool is_page_size(std::size_t size) noexcept
{
    return std::has_single_bit(size);
}

} // namespace

gathered_commit::gathered_commit(sqlite::connection connection)
    : connection_(connection), commit_(connection, "COMMIT"),
      can_gather_(sqlite::layer_of(connection) == "unix" && journal_of(connection) == "wal")
{
    held_.reserve(can_gather_ ? largest_piece : 0);
}

void gathered_commit::run()
{
    if (can_gather_) {
        sqlite3_file_control(connection_.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                             static_cast<void*>(&log_));
    }
    if (log_ == nullptr || log_->pMethods == nullptr) {
        commit_.run();
        return;
    }
    real_ = log_->pMethods;
    next_ = part::header;
    failure_ = SQLITE_OK;
    held_.clear(); // left by a commit that failed: others may have written there since
    detour_ = {*real_, this};
    detour_.functions.xWrite = [](sqlite3_file* log, const void* from, int size, sqlite3_int64 at) {
        return owner_of(log).write({static_cast<const char*>(from), std::size_t(size)}, at);
    };
    detour_.functions.xRead = [](sqlite3_file* log, void* to, int size, sqlite3_int64 at) {
        return owner_of(log).read({static_cast<char*>(to), std::size_t(size)}, at);
    };
    struct restore_at_end {
        gathered_commit& self;
        ~restore_at_end()
        {
            // The program may have changed to a rollback journal after all, which a commit closes.
            if (self.log_->pMethods != nullptr) {
                self.log_->pMethods = self.real_;
            }
        }
    };
    const restore_at_end guard{*this};
    log_->pMethods = &detour_.functions;
    commit_.run();
}

gathered_commit& gathered_commit::owner_of(const sqlite3_file* log) noexcept
{
    return *reinterpret_cast<const detour*>(log->pMethods)->owner;
}

int gathered_commit::write(std::span<const char> bytes, std::int64_t offset) noexcept
{
    const bool is_taken = takes(bytes);
    if (!is_taken || offset != end() || held_.size() + bytes.size() > largest_piece) {
        flush();
        begin_ = offset;
    }
    if (failure_ != SQLITE_OK) {
        return failure_; // a log with a gap must not get a commit
    }
    if (!is_taken) {
        return real_->xWrite(log_, bytes.data(), static_cast<int>(bytes.size()), offset);
    }
    held_.insert(held_.end(), bytes.begin(), bytes.end());
    return next_ == part::rest ? flush() : SQLITE_OK;
}

/// A commit can change more pages than the cache holds, in a full-text index, say. SQLite then
/// writes some early, and may read them again.
int gathered_commit::read(std::span<char> bytes, std::int64_t offset) noexcept
{
    const bool is_held = offset < end() && offset + std::ssize(bytes) > begin_;
    if (is_held) {
        flush();
    }
    if (failure_ != SQLITE_OK) {
        return failure_;
    }
    return real_->xRead(log_, bytes.data(), static_cast<int>(bytes.size()), offset);
}

/// Whether a write is a part of a frame, up to the last frame of the commit. Anything else goes to
/// the file at once.
bool gathered_commit::takes(std::span<const char> bytes) noexcept
{
    const bool is_header = next_ == part::header && bytes.size() == size_of_frame_header;
    const bool is_page =
        (next_ == part::page || next_ == part::last_page) && is_page_size(bytes.size());
    if (is_header) {
        next_ = marks_commit(bytes) ? part::last_page : part::page;
    } else if (next_ != part::header) {
        next_ = is_page && next_ == part::page ? part::header : part::rest;
    }
    return is_header || is_page;
}

int gathered_commit::flush() noexcept
{
    if (!held_.empty()) {
        failure_ = real_->xWrite(log_, held_.data(), static_cast<int>(held_.size()), begin_);
        held_.clear();
    }
    return failure_;
}

} // namespace skein::engine
