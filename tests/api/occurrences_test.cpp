#include "conformance/schedule/schedule_fixture.hpp"
#include "support/refusal.hpp"

#include <gmock/gmock.h>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Occurrences : public conformance::schedule_fixture {};

TEST_F(Occurrences, MatchTheTimesAtWhichTheScheduleFires)
{
    add("s", "*/5 * * * *");
    EXPECT_THAT(scheduler::occurrences("*/5 * * * *", 3, at(100)),
                ElementsAre(*find("s").next_at, at(600), at(900)));
    EXPECT_THAT(scheduler::occurrences("@every 90s", 2, at(100)), ElementsAre(at(190), at(280)));
    EXPECT_THAT(scheduler::occurrences("CRON_TZ=Asia/Tokyo 0 9 * * *", 1, at(100)),
                ElementsAre(at(86400)));
}

TEST_F(Occurrences, AreFewerIfTheExpressionHasNoMore)
{
    EXPECT_THAT(scheduler::occurrences("0 0 30 2 *", 3, at(100)), IsEmpty());
    EXPECT_THAT(scheduler::occurrences("* * * * *", 0, at(100)), IsEmpty());
}

TEST_F(Occurrences, InvalidExpressionIsRefused)
{
    EXPECT_THAT(support::refusal_of([] { static_cast<void>(scheduler::occurrences("x", 1)); }),
                HasSubstr("requires 5 or 6 cron fields"));
    EXPECT_THAT(support::refusal_of([] {
                    static_cast<void>(scheduler::occurrences("CRON_TZ=No/Where * * * * *", 1));
                }),
                HasSubstr("No/Where"));
}

} // namespace
