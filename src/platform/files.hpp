// What `std::filesystem` cannot do. Names are UTF-8, as in SQLite.

#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace skein::platform {

/// Identifies a file, whatever its name.
struct file_id {
    std::uint64_t device = 0;
    std::uint64_t index = 0; ///< the inode

    friend bool operator==(const file_id&, const file_id&) = default;
};

/// The file that a name leads to.
struct file_lookup {
    std::optional<file_id> id;
    bool is_missing = false; ///< false after other failures, such as a lack of rights
};

/// Looks up a file without releasing the locks that this process holds on it.
[[nodiscard]] file_lookup look_up_file(const std::string& name) noexcept;

/// Whether the file that is mapped at this address has been deleted.
[[nodiscard]] bool is_mapped_file_deleted(const volatile void* address);

struct remote_file_system {
    std::string name;
    /// Whether no other host may have it, as with a folder that a virtual machine shares with its
    /// own.
    bool may_serve_one_host = false;
};

/// The network file system that holds a file or a folder; empty if it is local or unknown.
[[nodiscard]] std::optional<remote_file_system> network_file_system_of(const std::string& name);

/// Whether the file is a mount point, as after `docker run -v app.db:/app.db`. Linux reports this
/// since version 5.8.
[[nodiscard]] bool is_mounted_alone(const std::string& name) noexcept;

/// Whether this process may use the blocks that a file system keeps back for its administrator.
[[nodiscard]] bool may_use_reserved_blocks() noexcept;

/// Whether the owner of a database could write to `-wal` and `-shm` files that this process
/// creates. SQLite copies the database's permissions to them, but only root can copy its owner.
[[nodiscard]] bool can_create_files_for_owner_of(const std::string& name);

/// Creates an empty file that only its owner and its group may read, unless it exists. Reports no
/// failure, since opening the file will.
void create_private_file(const std::string& name) noexcept;

/// Makes a rename survive a power failure, if the file system supports that.
void sync_folder_of(const std::filesystem::path& file);

/// A new file with a unique name. It is locked, which distinguishes it from one that a killed
/// process has left. Functions throw `std::system_error`.
class temporary_file {
public:
    /// The number of characters that follow the prefix.
    static constexpr std::size_t suffix_length = 6;

    explicit temporary_file(const std::string& prefix);
    temporary_file(const temporary_file&) = delete;
    temporary_file& operator=(const temporary_file&) = delete;

    /// Removes the file, unless it was renamed.
    ~temporary_file();

    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// Flushes the file to the disk, and renames it durably. Replaces the target.
    void rename_to(const std::filesystem::path& target) const;

    /// Removes a file of this kind, unless its owner is alive. Ignores failures.
    static void remove_if_abandoned(const std::filesystem::path& file) noexcept;

private:
    std::string name_;
    int handle_ = -1;
};

} // namespace skein::platform
