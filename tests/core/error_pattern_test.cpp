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

TEST(ErrorPattern, KeepsStatusCodes)
{
    for (const char* const error :
         {"HTTP 503", "HTTP Error 410: Gone", "404 Client Error", "GET failed: 502", "exit code 2",
          "[Errno 111] refused", "status_code=429", R"({"statusCode":301})", "SQLSTATE 40P01",
          "the server returned 500", "upstream said 503 Service Unavailable"}) {
        EXPECT_EQ(error_pattern(error), error);
    }
    EXPECT_EQ(error_pattern("HTTP/1.1 503 for order 503"), "HTTP/# 503 for order #");
    EXPECT_EQ(error_pattern("550 5.1.1 ann@example.org"), "550 # #");
}

TEST(ErrorPattern, MasksNumbersThatOnlyResembleStatusCodes)
{
    EXPECT_EQ(error_pattern("Error: 17 rows, zip code 10115"), "Error: # rows, zip code #");
    EXPECT_EQ(error_pattern("status 10.0.0.7:443 Refused"), "status # Refused");
    EXPECT_EQ(error_pattern("batch with 412 rows failed"), "batch with # rows failed");
    EXPECT_EQ(error_pattern("404@example.org got 500ms"), "# got #ms");
}

TEST(ErrorPattern, KeepsWords)
{
    for (const char* const error :
         {"", "a bad feed", "NullPointerException", "ERR_UNAUTHENTICATED", "Größe\n\xff @"}) {
        EXPECT_EQ(error_pattern(error), error);
    }
}

} // namespace
