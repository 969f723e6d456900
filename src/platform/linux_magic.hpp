// The file systems that Linux identifies by the magic number of `statfs`.

#pragma once

#include "platform/files.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::platform {

/// The network file system with this magic number, if it is one.
[[nodiscard]] inline std::optional<remote_file_system> network_file_system(std::uint32_t magic)
{
    struct file_system {
        std::uint32_t magic;
        std::string_view name;
        bool is_folder_of_host = false;
    };
    // From linux/magic.h and the sources of these file systems. FUSE is left out, because it may be
    // backed by a local disk.
    constexpr auto network_file_systems = std::to_array<file_system>({
        {0x6969, "NFS"},              // NFS_SUPER_MAGIC
        {0x517B, "SMB"},              // SMB_SUPER_MAGIC
        {0xFF534D42, "SMB"},          // CIFS_SUPER_MAGIC
        {0xFE534D42, "SMB"},          // SMB2_SUPER_MAGIC
        {0x01021997, "9p", true},     // V9FS_MAGIC, also of WSL
        {0x786F4256, "vboxsf", true}, // VBOXSF_SUPER_MAGIC
        {0x5346414F, "AFS"},          // AFS_SUPER_MAGIC
        {0x6B414653, "AFS"},          // AFS_FS_MAGIC, the kernel's own client
        {0x73757245, "Coda"},         // CODA_SUPER_MAGIC
        {0x564C, "NCP"},              // NCP_SUPER_MAGIC
        {0x00C36400, "Ceph"},         // CEPH_SUPER_MAGIC
        {0x0BD00BD0, "Lustre"},       // LL_SUPER_MAGIC
        {0x47504653, "GPFS"},         // GPFS_SUPER_MAGIC
        {0x7461636F, "OCFS2"},        // OCFS2_SUPER_MAGIC
        {0x01161970, "GFS2"},         // GFS2_MAGIC
    });
    for (const file_system& candidate : network_file_systems) {
        if (candidate.magic == magic) {
            return remote_file_system{std::string(candidate.name), candidate.is_folder_of_host};
        }
    }
    return std::nullopt;
}

} // namespace skein::platform
