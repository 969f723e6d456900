// The file systems that Linux identifies by the magic number of `statfs`, or by their type in FUSE.

#pragma once

#include "platform/files.hpp"

#include <algorithm>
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
        bool may_serve_one_host = false;
    };
    // From linux/magic.h and the sources of these file systems. FUSE has its own function.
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
            return remote_file_system{std::string(candidate.name), candidate.may_serve_one_host};
        }
    }
    return std::nullopt;
}

inline constexpr std::uint32_t fuse_magic = 0x65735546; // FUSE_SUPER_MAGIC

/// The same for a file system in user space, whose `type` is as in /proc/self/mountinfo. One that
/// is not known may be backed by a local disk.
[[nodiscard]] inline std::optional<remote_file_system> fuse_file_system(std::string_view type)
{
    constexpr auto remote_types = std::to_array<std::string_view>(
        {"fuse.sshfs", "fuse.glusterfs", "fuse.ceph", "fuse.ceph-fuse", "fuse.juicefs", "fuse.mfs",
         "fuse.lizardfs", "fuse.seaweedfs", "fuse.rclone", "fuse.s3fs", "fuse.gcsfuse",
         "fuse.goofys", "fuse.geesefs", "fuse.blobfuse", "fuse.blobfuse2", "fuse.curlftpfs",
         "fuse.gvfsd-fuse"});
    if (type == "fuse.fuse-overlayfs") { // the root of a container without privileges
        return std::nullopt;
    }
    return remote_file_system{std::string(type), !std::ranges::contains(remote_types, type)};
}

} // namespace skein::platform
