#include "core/error_pattern.hpp"

#include <gtest/gtest.h>

namespace {

using skein::core::error_pattern;

TEST(ErrorPattern, MasksNumbersIdsAndAddresses)
{
    EXPECT_EQ(error_pattern("user17 took 1,024.5ms, then 300000ms"), "user# took #ms, then #ms");
    EXPECT_EQ(error_pattern("10.0.0.7:25 at 2026-12-24 17:00:30"), "# at # #");
    EXPECT_EQ(error_pattern("no abcdefab-abcd-4def-8abc-abcdefabcdef"), "no #");
    EXPECT_EQ(error_pattern("blob 9f3ac2, deadbeef at 0x7ffe"), "blob #, # at #");
    EXPECT_EQ(error_pattern("cus_NffrFeUfNVQHib and ch_3MtwBwLkdI"), "cus_# and ch_#");
    EXPECT_EQ(error_pattern("<ann.lee+a@example.org>: unknown"), "<#>: unknown");
}

TEST(ErrorPattern, KeepsWords)
{
    for (const char* const error :
         {"", "a bad feed", "NullPointerException", "ERR_UNAUTHENTICATED", "Größe\n\xff @"}) {
        EXPECT_EQ(error_pattern(error), error);
    }
}

} // namespace
