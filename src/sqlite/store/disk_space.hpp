#pragma once

#include "sqlite/c_api/connection.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace skein::sqlite::store {

/// Keeps a full disk from becoming a trap. Finishing, cancelling and purging jobs are writes too,
/// so the way out of a full disk needs some of that disk. Three rules leave room for it:
///
/// - The write-ahead log may use only a part of what is left.
/// - New jobs, messages and events are refused while less than a reserve is left. Free pages in the
///   file count as room, so they are accepted again once enough jobs have ended.
/// - No write may add more pages than a checkpoint can copy into the file. Otherwise the log could
///   never start again, and every later write would fail.
///
/// While the disk has ample room, this class asks the system once a second and runs no statement.
/// The functions that refuse a write throw `sqlite::api_error` with the code SQLITE_FULL. Call them
/// under the write lock.
class disk_space {
public:
    /// For `log_size`, see `sqlite_options::log_size`.
    explicit disk_space(sqlite::connection connection, std::optional<std::uint64_t> log_size = {});

    /// Asks the system again.
    void measure() noexcept;

    /// The size in bytes at which the log should be checkpointed, as of the last measurement.
    [[nodiscard]] std::uint64_t log_size() const noexcept;

    /// Refuses to add jobs, messages or events. Call it after they were written, and undo them if
    /// it throws; or before, with the number of bytes that they will take.
    void require_room_to_add(std::uint64_t bytes = 0);

    /// Notes the size of the database at the beginning of a transaction.
    void begin_write();

    /// Refuses any other write, but only if the database has grown since `begin_write`.
    void require_room_for_growth();

    /// Whether `require_room_for_growth` has refused a write since the last call.
    [[nodiscard]] bool take_refused_growth() noexcept;

    /// Whether room is scarce, and the log's file is much larger than the log should be. A large
    /// transaction of any connection leaves it so, even if it is rolled back.
    [[nodiscard]] bool is_log_file_wasteful() const noexcept;

    /// The size of the log's file, and of the end of the file that the database no longer uses.
    [[nodiscard]] std::uint64_t returnable_bytes() const;

    /// Whether the reserve was free at the last measurement. Otherwise the log must keep its file,
    /// since the program that fills the disk would take that space too.
    [[nodiscard]] bool can_spare_log_file() const noexcept;

private:
    /// Measures if the last result may be out of date. Returns whether the room is ample.
    [[nodiscard]] bool is_ample() noexcept;
    [[nodiscard]] std::uint32_t pages_written() const noexcept;
    [[nodiscard]] std::uint64_t bytes_in(const char* page_count_pragma) const;
    [[nodiscard]] std::uint64_t growth_to(std::uint64_t database_size) const noexcept;
    [[nodiscard]] std::uint64_t shrinkage_to(std::uint64_t database_size) const noexcept;
    [[nodiscard]] std::uint64_t usual_log_size() const noexcept;
    [[nodiscard]] std::uint64_t reserve() const noexcept;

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

    std::uint64_t size_at_begin_ = 0; ///< zero if the room was ample then
    bool has_refused_growth_ = false;
};

} // namespace skein::sqlite::store
