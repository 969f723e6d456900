#include "command/shell.hpp"

#include <gmock/gmock.h>

namespace {

using ::testing::HasSubstr;

class CommandConfigure : public skein::support::shell {};

TEST_F(CommandConfigure, ChangesOnlyTheSettingsThatAreGiven)
{
    output_of("skein configure q --concurrency 8 --rate 100/s --burst 10;"
              "skein configure q --key-concurrency 2 --rate 5/2min;"
              "skein configure q --concurrency-key a --concurrency 1; skein configure q "
              "--concurrency-key b --concurrency 3");
    EXPECT_EQ(
        output_of("skein configure q --json"),
        R"({"queue":"q","concurrency":8,"key_concurrency":2,"rate":{"permits":5,"per_s":120.0,"burst":10}}
{"queue":"q","concurrency_key":"a","concurrency":1}
{"queue":"q","concurrency_key":"b","concurrency":3}
)");
    EXPECT_EQ(output_of("skein configure q --concurrency none"),
              "concurrency:     none\n"
              "key concurrency: 2\n"
              "rate:            5/2min, with a burst of 10\n");
    EXPECT_EQ(run("skein configure q --concurrency-key a --rate 1/s").code, 2);
    EXPECT_EQ(output_of("skein configure q --concurrency-key a --concurrency none --json"),
              "{\"queue\":\"q\",\"concurrency_key\":\"a\"}\n");
    EXPECT_THAT(output_of("skein ls"), HasSubstr("limited"));
}

TEST_F(CommandConfigure, KeepsFinishedJobsForEveryProcess)
{
    output_of("skein enqueue q 1 2; skein configure q --keep-finished 1h;"
              "skein ack $(skein claim q | head -n 1); skein work q --until-empty -- true");
    EXPECT_THAT(output_of("skein ls"),
                ::testing::AllOf(HasSubstr("2 finished"), ::testing::Not(HasSubstr("limited"))));
    EXPECT_EQ(output_of("skein configure q --concurrency 1 --json"),
              "{\"queue\":\"q\",\"concurrency\":1,\"keep_finished_s\":3600.0}\n");
    EXPECT_THAT(output_of("skein configure q"), HasSubstr("keep finished:   1h\n"));
    EXPECT_EQ(output_of("skein configure q --keep-finished none --json"),
              "{\"queue\":\"q\",\"concurrency\":1}\n");
    EXPECT_EQ(run("skein configure q --keep-finished 0").code, 2);
    EXPECT_EQ(run("skein configure q --concurrency-key k --keep-finished 1h").code, 2);
}

TEST_F(CommandConfigure, NamesTheQueueForNoticesOfDeaths)
{
    output_of("skein enqueue q 7 --attempts 1");
    EXPECT_THAT(output_of("skein configure q --on-death deaths"),
                HasSubstr("on death:        deaths\n"));
    EXPECT_EQ(
        output_of(
            "skein fail $(skein claim q | head -n 1) --error no; skein claim deaths | tail -n 1"),
        "{\"id\":1,\"queue\":\"q\",\"error\":\"no\",\"payload\":7}\n");
    EXPECT_EQ(output_of("skein configure q --json"), "{\"queue\":\"q\",\"on_death\":\"deaths\"}\n");
    EXPECT_EQ(output_of("skein configure q --on-death none --json"), "{\"queue\":\"q\"}\n");
    EXPECT_EQ(run("skein configure q --on-death ''").code, 2);
}

TEST_F(CommandConfigure, LimitsClaimsAndWhySaysSo)
{
    output_of("skein enqueue q 1 2; skein configure q --concurrency 1; skein claim q");
    EXPECT_EQ(run("skein claim q").code, 1);
    EXPECT_THAT(output_of("skein why 2"), HasSubstr("skein configure q --concurrency"));
}

TEST_F(CommandConfigure, BoundsAQueueAndReportsItsDrops)
{
    output_of("skein configure q --max-jobs 2 --max-bytes 1KiB --when-full drop-oldest;"
              "skein configure q --max-dead-letters 9; skein enqueue q 1 2 3");
    EXPECT_EQ(
        output_of("skein configure q --json"),
        R"({"queue":"q","max_jobs":2,"max_bytes":1024,"when_full":"drop_oldest","max_dead_letters":9,)"
        R"("jobs":2,"bytes":2,"dropped_jobs":1,"dropped_dead_letters":0})"
        "\n");
    EXPECT_THAT(output_of("skein metrics"), HasSubstr("skein_jobs_dropped_total{queue=\"q\"} 1\n"));
    EXPECT_THAT(output_of("skein configure q --when-full refuse --max-bytes 2kB"),
                HasSubstr("2 jobs and 2,000 bytes"));
    EXPECT_EQ(run("skein enqueue q 4").code, 75);
    output_of("skein configure q --max-jobs none --max-bytes none; skein enqueue q 4");
}

TEST_F(CommandConfigure, LetsAPipeOfAnyLengthWaitForASmallQueue)
{
    output_of("skein configure q --max-jobs 2");
    output_of("seq 5 | skein enqueue q --timeout forever & for n in 1 2 3 4 5; do"
              " skein ack \"$(skein claim q --wait forever | sed -n 1p)\"; done; wait $!");
    EXPECT_THAT(output_of("skein configure q"), HasSubstr("0 jobs and 0 bytes"));
}

TEST_F(CommandConfigure, LetsAnEnqueueWaitForRoomOnlyUntilItsTimeout)
{
    output_of("skein enqueue q 1; skein configure q --max-jobs 2");
    EXPECT_EQ(run("skein enqueue q 2 3 --timeout 10ms").code, 75);
    EXPECT_THAT(run("seq 2 | skein enqueue q --timeout 10ms").text, HasSubstr("stopped after 1 "));
    EXPECT_THAT(output_of("skein configure q"), HasSubstr("2 jobs and 2 bytes"));
}

TEST_F(CommandConfigure, ProducersSayHowManyJobsTheyPushOut)
{
    output_of("skein enqueue q 1 2; skein configure q --max-jobs 2 --when-full drop-oldest;"
              "skein schedule add s q @daily");
    EXPECT_THAT(output_of("skein enqueue q 3 4 5"), HasSubstr("has dropped 3 jobs"));
    EXPECT_THAT(output_of("skein schedule fire s"), HasSubstr("has dropped 1 job"));
}

} // namespace
