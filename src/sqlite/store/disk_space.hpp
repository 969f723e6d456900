#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/session.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace skein::sqlite::store {

/// skein has refused a write that SQLite could still have made, so the transaction is intact.
class reserve_reached : public sqlite::api_error {
public:
    explicit reserve_reached(const std::string& message) : api_error(SQLITE_FULL, message) {}
};

/// Keeps a full disk from becoming a trap. Finishing, cancelling and purging jobs are writes too,
/// so the way out of a full disk needs some of that disk. New work must therefore leave a reserve,
/// while every other write may use all the room. *Room* is the free space of the disk, the log's
/// file, and the free pages of the database.
///
/// While the disk has ample room, this class asks the system once a second and runs no statement.
/// The functions that refuse a write throw `sqlite::api_error` with the code SQLITE_FULL. Call them
/// under the write lock.
class disk_space {
public:
    /// For `log_size`, see `sqlite_options::log_size`.
    explicit disk_space(sqlite::connection connection, std::optional<std::uint64_t> log_size = {});

    /// Measures the free disk space and the size of the log.
    void measure() noexcept;

    /// Whether the last measurement found so much room that no write needs a check.
    [[nodiscard]] bool is_ample() const noexcept { return is_ample_; }

    /// Describes for users which writes the full disk prevents. Empty if new work is accepted.
    [[nodiscard]] std::string describe_shortage();

    // ---- One write: begin it, note what it does, and check it -----------------------------------

    /// Returns what the write should leave out, and how many rows surely fit.
    write_limits begin_write();

    /// Notes that the write adds jobs, messages, events, notifications or signals.
    void note_new_work() noexcept { write_.adds_work = true; }

    /// Notes a job that is about to be enqueued. It is new work unless it replaces the oldest job
    /// of a `drop_oldest` queue.
    void note_job(session& db, std::string_view queue, std::uint64_t bytes);

    /// Notes that the write stores a step or acknowledges work. Whatever it adds is then no new
    /// work, since the accepted work could not end without it.
    void note_progress() noexcept { write_.makes_progress = true; }

    /// Refuses new work that does not leave the reserve. Call it after the write, and undo that if
    /// it throws; or before, with its size.
    void check_write(std::uint64_t bytes_to_come = 0);

    /// Whether the write has enlarged the file although half of the reserve is gone.
    [[nodiscard]] bool has_grown_into_last_room() const;

    // ---- Transactions, and the write-ahead log --------------------------------------------------

    /// On a small disk, this lengthens the log's file, since no other program can take that space.
    void begin_transaction();

    /// Refuses a transaction after which a checkpoint could not copy the new pages into the file.
    /// Otherwise the log could never start again, and every later write would fail.
    void check_transaction();

    /// Whether `check_transaction` has refused a transaction since the last call.
    [[nodiscard]] bool take_refused_growth() noexcept;

    /// Whether the next checkpoint must enlarge the file, on a disk that another program could fill
    /// at any time.
    [[nodiscard]] bool has_growth_at_risk() const noexcept;

    /// The size in bytes at which the log should be checkpointed, as of the last measurement.
    [[nodiscard]] std::uint64_t log_size() const noexcept;

    /// Asks the system for the size of the log's file, in bytes.
    [[nodiscard]] std::uint64_t read_log_file_size() const noexcept;

    /// The size in bytes to which the log's file is cut when the log restarts.
    [[nodiscard]] std::uint64_t log_file_limit() const noexcept;

    /// Whether room is scarce, and the log's file is much larger than the log should be. A large
    /// transaction of any connection leaves it so, even if it is rolled back.
    [[nodiscard]] bool is_log_file_wasteful() const noexcept;

    /// The size of the log's file, and of the end of the file that the database no longer uses.
    [[nodiscard]] std::uint64_t returnable_bytes() const;

    /// Whether less than the reserve was free at the last measurement. The log must then keep its
    /// file, since the program that fills the disk would take that space too.
    [[nodiscard]] bool is_nearly_full() const noexcept;

private:
    /// The database as this connection sees it, in bytes.
    struct usage {
        std::uint64_t size = 0;
        std::uint64_t growth = 0; ///< of the file, once the log is copied into it
        std::uint64_t room = 0;   ///< what is left after that growth
    };

    /// Measures if the last result may be out of date. Returns whether the room is ample.
    [[nodiscard]] bool refresh() noexcept;
    [[nodiscard]] bool is_small() const noexcept;
    [[nodiscard]] std::uint32_t pages_written() const noexcept;
    [[nodiscard]] usage read_usage() const;
    [[nodiscard]] bool leaves_reserve(const usage& now, std::uint64_t bytes_to_come) const noexcept;
    [[nodiscard]] bool is_running_out(const usage& now) const noexcept;
    [[nodiscard]] std::uint64_t reserve() const noexcept;
    [[nodiscard]] std::uint64_t usable_bytes() const noexcept;
    [[nodiscard]] std::uint64_t usual_log_size() const noexcept;
    [[nodiscard]] std::uint64_t kept_log_size() const noexcept;

    sqlite::connection connection_;
    std::filesystem::path file_; ///< empty for a database in memory
    std::filesystem::path log_file_;
    std::optional<std::uint64_t> configured_log_size_;

    // The last measurement, with sizes in bytes.
    std::optional<std::filesystem::space_info> disk_; ///< absent if the system does not tell
    std::uint64_t log_file_size_ = 0;
    bool is_ample_ = true;
    std::chrono::steady_clock::time_point measured_at_;
    std::uint32_t pages_written_then_ = 0;

    struct {
        usage before; ///< zero if the room was ample then
        bool adds_work = false;
        bool makes_progress = false;
    } write_;
    std::uint64_t size_at_begin_ = 0; ///< of the transaction; zero if the room was ample then
    bool has_refused_growth_ = false;
};

} // namespace skein::sqlite::store
