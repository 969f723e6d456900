// The commands that repair what one tenant, or one mistake, has done to a queue or a group.

#include "command/shell.hpp"

#include <gmock/gmock.h>

namespace {

using skein::support::script_end;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class CommandTenants : public skein::support::shell {};

TEST_F(CommandTenants, ShowsTheKeysOfAJobEverywhere)
{
    output_of("skein enqueue q 1 --unique-key u --concurrency-key c");
    const auto has_keys = HasSubstr(R"("unique_key":"u","concurrency_key":"c")");
    EXPECT_THAT(output_of("skein jobs q --json"), has_keys);
    EXPECT_THAT(output_of("skein claim q --json --lease 0; sleep 1.1"), has_keys);
    EXPECT_THAT(output_of("skein work q --until-empty -- sh -c "
                          "'echo $SKEIN_UNIQUE_KEY/$SKEIN_CONCURRENCY_KEY'"),
                HasSubstr("u/c\n"));
}

TEST_F(CommandTenants, SelectsDeadLettersByKey)
{
    output_of("skein enqueue q 1 --concurrency-key a; skein enqueue q 2 --concurrency-key b;"
              "for n in 1 2; do skein fail $(skein claim q | head -n 1) --error broken; done");
    EXPECT_THAT(output_of("skein jobs q --state dead --concurrency-key b --json"),
                AllOf(HasSubstr(R"("id":2)"), Not(HasSubstr(R"("id":1)"))));
    EXPECT_EQ(output_of("skein dead redrive --queue q --concurrency-key a --yes"), "1 redriven\n");
}

TEST_F(CommandTenants, FindsAndPausesTheLargestTenant)
{
    output_of(
        "skein enqueue q 1 --concurrency-key small; skein enqueue q 2 3 --concurrency-key big;"
        "skein configure q --concurrency-key big --concurrency 0; skein claim q");
    EXPECT_EQ(output_of("skein keys q"), "KEY    JOBS  PROCESSING  STORED LIMIT\n"
                                         "big       2           0  0 (paused)\n"
                                         "small     1           1  none\n");
    EXPECT_EQ(run("skein claim q").code, 1);
    EXPECT_THAT(output_of("skein why 2"),
                AllOf(HasSubstr("is paused by a limit of 0"),
                      HasSubstr("skein configure q --concurrency-key=big --concurrency none")));
    EXPECT_EQ(run("skein check").code, 0);
    EXPECT_THAT(run("skein configure q --concurrency 0").text, HasSubstr("skein pause q"));
    EXPECT_EQ(run("skein configure q --key-concurrency 0").code, 2);
}

TEST_F(CommandTenants, CancelsOnlyRecentJobs)
{
    output_of("skein enqueue q 1 2");
    EXPECT_EQ(run("skein cancel --queue q --created-since 2100-01-01 --yes").code, 1);
    EXPECT_EQ(output_of("skein cancel --queue q --created-since '10min ago' --yes"),
              "2 cancelled\n");
}

TEST_F(CommandTenants, SaysHowManyJobsHaveStayed)
{
    output_of("skein enqueue q 1 2 3 4; skein claim q; skein configure slow --max-jobs 2");
    EXPECT_THAT(output_of("skein change --queue q --all --set-queue slow"),
                HasSubstr("2 changed, 2 stayed\n"));
    const script_end refused = run("skein change 4 --set-queue slow");
    EXPECT_EQ(refused.code, 1);
    EXPECT_THAT(refused.text, AllOf(HasSubstr("job 4 stays"), HasSubstr("0 changed, 1 stayed")));
    EXPECT_EQ(output_of("skein change 2 3 --set-queue q --set-priority 5 --json"),
              "{\"changed\":2,\"stayed\":0}\n");
}

TEST_F(CommandTenants, DoesNotAdviseToHurryAJobThatWasGivenBack)
{
    output_of("skein enqueue q 1; skein release $(skein claim q | head -n 1) --delay 1h");
    EXPECT_THAT(output_of("skein why 1"),
                AllOf(HasSubstr("skein check"), Not(HasSubstr("--delay 0"))));
}

TEST_F(CommandTenants, ListsAndPurgesTheMessagesOfAGroup)
{
    output_of("skein publish g a b c --routing-key gpu; skein publish other x");
    EXPECT_THAT(output_of("skein group ls"), AllOf(HasSubstr("ROUTING KEY"), HasSubstr("gpu")));
    EXPECT_THAT(output_of("skein group show g"), HasSubstr("gpu"));
    EXPECT_THAT(output_of("skein group messages g -n 2 --json"),
                AllOf(HasSubstr(R"("seq":2)"), Not(HasSubstr(R"("seq":3)"))));
    EXPECT_THAT(run("skein group purge g").text, HasSubstr("--yes"));
    EXPECT_EQ(output_of("skein group purge g --from-seq 2 --dry-run"),
              "2 messages would be removed\n");
    EXPECT_EQ(output_of("skein group purge g --from-seq 3 --yes"), "1 removed\n");
    EXPECT_THAT(output_of("skein group work --routing-key gpu --until-empty -- sh -c "
                          "'echo $SKEIN_ROUTING_KEY; skein group purge g --yes 2>&1'"),
                AllOf(HasSubstr("gpu\n"), HasSubstr("message 1 is in flight, and stays"),
                      HasSubstr("1 removed")));
    EXPECT_EQ(run("skein group messages g").code, 1);
}

} // namespace
