#include "command/shell.hpp"

#include <gmock/gmock.h>

namespace {

using ::testing::HasSubstr;

class CommandConfigure : public skein::support::shell {};

TEST_F(CommandConfigure, ChangesOnlyTheSettingsThatAreGiven)
{
    output_of(
        "skein init; skein configure q --concurrency 8 --rate 100/s --burst 10;"
        "skein configure q --key-concurrency 2 --rate 5/2min;"
        "skein configure q --key a --rate 1/250ms; skein configure q --key b --concurrency 3");
    EXPECT_EQ(
        output_of("skein configure q --json"),
        R"({"queue":"q","concurrency":8,"key_concurrency":2,"rate":{"permits":5,"per_s":120.0,"burst":10}}
{"queue":"q","key":"a","rate":{"permits":1,"per_s":0.25,"burst":1}}
{"queue":"q","key":"b","concurrency":3}
)");
    EXPECT_EQ(output_of("skein configure q --concurrency none"),
              "concurrency:     none\n"
              "key concurrency: 2\n"
              "rate:            5 in 120 s, with a burst of 10\n");
    EXPECT_EQ(output_of("skein configure q --key a --rate none --json"),
              "{\"queue\":\"q\",\"key\":\"a\"}\n");
    EXPECT_THAT(output_of("skein ls"), HasSubstr("limited"));
}

TEST_F(CommandConfigure, LimitsClaimsAndWhySaysSo)
{
    output_of("skein enqueue q 1 2; skein configure q --concurrency 1; skein claim q");
    EXPECT_EQ(run("skein claim q").code, 1);
    EXPECT_THAT(output_of("skein why 2"), HasSubstr("skein configure q --concurrency"));
}

TEST_F(CommandConfigure, RefusesWhatMakesNoSense)
{
    output_of("skein init");
    for (const std::string options :
         {"--concurrency 0", "--concurrency many", "--rate 5", "--rate 2.5/s", "--rate 5/day",
          "--rate 5/0s", "--burst 2", "--key a --key-concurrency 1"}) {
        EXPECT_EQ(run("skein configure q " + options).code, 2) << options;
    }
    EXPECT_EQ(output_of("skein configure q --json"), "{\"queue\":\"q\"}\n");
}

} // namespace
