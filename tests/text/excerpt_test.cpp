#include "text/excerpt.hpp"

#include <gtest/gtest.h>

namespace {

TEST(ErrorExcerpt, KeepsTheBeginningAndTheEnd)
{
    using skein::text::error_excerpt;
    EXPECT_EQ(error_excerpt("short\n", 5), "short");
    EXPECT_EQ(error_excerpt("abcdefghijklmnop", 9), "abc … klmnop");
    EXPECT_EQ(error_excerpt("ääääääääää", 9), "ä … äää");
    EXPECT_EQ(error_excerpt("Traceback\n  File a\n  File b\nKeyError: 7\n", 27),
              "Traceback … KeyError: 7");
    EXPECT_EQ(error_excerpt("Traceback\n  File a\nKeyError: a very long key", 15),
              "Trace … KeyError: …");
}

} // namespace
