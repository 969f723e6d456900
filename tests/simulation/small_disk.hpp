#pragma once

#include <cstdint>
#include <filesystem>

namespace skein::simulation {

/// Makes a folder look like a file system of its own, without the right to mount one. The system
/// reports its size and free space, and SQLite's writes fail when it is full. One object at a time.
class small_disk {
public:
    /// It replaces functions of the C library, whose names it knows only on 64-bit Linux.
    [[nodiscard]] static bool is_supported();

    small_disk(const std::filesystem::path& folder, std::uint64_t capacity);
    small_disk(const small_disk&) = delete;
    small_disk& operator=(const small_disk&) = delete;
    ~small_disk();

    [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }
    [[nodiscard]] std::uint64_t capacity() const { return capacity_; }
    [[nodiscard]] std::uint64_t free_bytes() const;

    /// Resizes the files of other programs, which can take no more than is free.
    void set_foreign_bytes(std::uint64_t bytes);

private:
    const std::filesystem::path folder_;
    const std::uint64_t capacity_;
    std::uint64_t foreign_bytes_ = 0;
};

} // namespace skein::simulation
