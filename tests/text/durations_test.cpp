#include "text/durations.hpp"
#include "text/rates.hpp"

#include <gtest/gtest.h>

namespace {

TEST(DurationText, IsWhatWasTyped)
{
    for (const char* const typed :
         {"7d", "36h", "90min", "61s", "1500ms", "1ms", "0.0005s", "1.000001s", "0s", "forever"}) {
        const skein::duration length =
            skein::text::parse_duration(typed).value_or(skein::duration(-1));
        EXPECT_EQ(skein::text::duration_text(length), typed);
    }
}

TEST(RateText, IsWhatWasTyped)
{
    for (const char* const typed : {"100/s", "1/100ms", "5/ms", "5/10min", "3/1.000001s", "2/d"}) {
        const skein::paced rate =
            skein::text::parse_rate(typed).value_or(skein::paced(1, skein::duration(7)));
        EXPECT_EQ(skein::text::rate_text(rate), typed);
    }
}

} // namespace
