#include "platform/files.hpp"
#include "platform/linux_magic.hpp"

#include <gtest/gtest.h>

namespace {

using skein::platform::network_file_system;
using skein::platform::network_file_system_of;

TEST(NetworkFileSystem, IsKnownByItsMagicNumber)
{
    EXPECT_EQ(network_file_system(0x6969).value().name, "NFS");
    EXPECT_EQ(network_file_system(0xFF534D42).value().name, "SMB");
    EXPECT_EQ(network_file_system(0xFE534D42).value().name, "SMB");
    EXPECT_EQ(network_file_system(0x01021997).value().name, "9p");
    EXPECT_EQ(network_file_system(0x00C36400).value().name, "Ceph");
    EXPECT_EQ(network_file_system(0x0BD00BD0).value().name, "Lustre");
}

TEST(NetworkFileSystem, ServesSeveralHostsUnlessItIsTheFolderOfAVirtualMachine)
{
    EXPECT_FALSE(network_file_system(0x6969).value().may_serve_one_host) << "NFS";
    EXPECT_FALSE(network_file_system(0x7461636F).value().may_serve_one_host) << "OCFS2";
    EXPECT_TRUE(network_file_system(0x01021997).value().may_serve_one_host) << "9p";
    EXPECT_TRUE(network_file_system(0x786F4256).value().may_serve_one_host) << "vboxsf";
}

TEST(NetworkFileSystem, ExcludesFileSystemsThatMayBeLocal)
{
    EXPECT_FALSE(network_file_system(0xEF53)) << "ext4";
    EXPECT_FALSE(network_file_system(0x58465342)) << "XFS";
    EXPECT_FALSE(network_file_system(0x9123683E)) << "Btrfs";
    EXPECT_FALSE(network_file_system(0x01021994)) << "tmpfs, one digit from 9p";
    EXPECT_FALSE(network_file_system(0x794C7630)) << "overlayfs";
    EXPECT_FALSE(network_file_system(0x65735546)) << "FUSE";
    EXPECT_FALSE(network_file_system(0));
}

TEST(NetworkFileSystem, InUserSpaceIsKnownByItsType)
{
    using skein::platform::fuse_file_system;
    EXPECT_FALSE(fuse_file_system("fuse.sshfs").value().may_serve_one_host);
    EXPECT_FALSE(fuse_file_system("fuse.glusterfs").value().may_serve_one_host);
    EXPECT_TRUE(fuse_file_system("fuse.bindfs").value().may_serve_one_host);
    EXPECT_TRUE(fuse_file_system("virtiofs").value().may_serve_one_host);
    EXPECT_FALSE(fuse_file_system("fuse.fuse-overlayfs"));
}

TEST(NetworkFileSystem, IsNotReportedForLocalOrMissingFiles)
{
    EXPECT_FALSE(network_file_system_of("/proc/self/status"));
    EXPECT_FALSE(network_file_system_of("/there/is/no/such/file"));
    EXPECT_FALSE(network_file_system_of(""));
}

} // namespace
