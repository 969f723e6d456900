#include "command/shell.hpp"
#include "command/terminal.hpp"

#include <csignal>

namespace {

using skein::support::child_process;
using skein::support::script_end;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

class CommandSchedules : public skein::support::shell {};

TEST_F(CommandSchedules, CronDescribesExpressionsInWords)
{
    const auto words_of = [&](const std::string& expression) {
        return output_of("skein cron '" + expression + "' 2> /dev/null | head -n 1");
    };
    EXPECT_EQ(words_of("0 3 * * MON-FRI"), "at 03:00, on Monday to Friday\n");
    EXPECT_EQ(words_of("*/5 9-17 * * *"), "every 5 minutes, in hour 9 to 17\n");
    EXPECT_EQ(words_of("0 9,18 1,15 JAN *"),
              "at 09:00 and 18:00, on day 1 and 15 of the month, in January\n");
    EXPECT_EQ(words_of("0 0 13 * 5"), "at 00:00, on day 13 of the month, if that is Friday\n");
    EXPECT_EQ(words_of("CRON_TZ=Europe/Berlin 0 0 13 * 5"),
              "at 00:00, on day 13 of the month or on Friday, in the time zone Europe/Berlin\n");
    EXPECT_EQ(words_of("@hourly"), "at minute 0 of every hour\n");
    EXPECT_EQ(words_of("@every 90s"), "every 90s\n");
    EXPECT_EQ(words_of("@every90s"), "every 90s\n");
    EXPECT_EQ(words_of("@every\t90s"), "every 90s\n");
    EXPECT_EQ(words_of("0\t3\t*\t*\t*"), words_of("0 3 * * *"));
    EXPECT_EQ(words_of("0,30 * * * * *"), "every minute, at second 0 and 30\n");
    EXPECT_THAT(
        output_of("skein cron '0 3 * * *' --zone Asia/Tokyo -n 1"),
        MatchesRegex("at 03:00, in the time zone Asia/Tokyo\n.* 03:00:00 JST  (in .*|now)\n"));
}

TEST_F(CommandSchedules, ACommandLearnsTheOccurrenceOfItsJob)
{
    EXPECT_THAT(output_of(R"sh(
(skein schedule add s q @yearly; skein schedule fire s; skein enqueue q 1) > /dev/null
skein work q --until-empty -- sh -c 'echo "[$SKEIN_OCCURRENCE]"')sh"),
                MatchesRegex("\\[20..-..-..T..:..:..Z\\]\n\\[\\]\n"));
}

TEST_F(CommandSchedules, CronRefusesWhatAddRefusesAndCountsInWhatWasTyped)
{
    for (const auto& [expression, complaint] : {
             std::pair{"'0 0/2 * * *'", "character 3 "},
             std::pair{"'*/90 * * * *'", "use @every"},
             std::pair{"'0 25 * * *' --zone UTC", "character 3 "},
             std::pair{"' 0 9 * January, March 8' --zone Europe/Berlin", "character 23 "},
             std::pair{"'cron_tz=utc 0 25 * * Monday'", "character 15 "},
             std::pair{"'0 0 12 ? * MON'", "Quartz"},
         }) {
        const auto explained = run(std::string("skein cron ") + expression);
        EXPECT_EQ(explained.code, 2);
        EXPECT_THAT(explained.text, testing::HasSubstr(complaint));
        EXPECT_EQ(run(std::string("skein schedule add s q ") + expression).text, explained.text);
    }
    EXPECT_THAT(run("skein cron '0 0 13 * 5'").text, testing::HasSubstr("needs --both-days"));
}

TEST_F(CommandSchedules, AreAddedListedAndRemoved)
{
    EXPECT_THAT(output_of("skein schedule add night reports '0 3 * * *' '{}' --zone Europe/Berlin"),
                MatchesRegex("at 03:00, in the time zone Europe/Berlin; next (in .*|now)\n"));
    EXPECT_EQ(output_of("skein schedule pause night; skein schedule ls"),
              "NAME   QUEUE    NEXT    WHEN\n"
              "night  reports  paused  at 03:00, in the time zone Europe/Berlin\n");
    EXPECT_EQ(output_of("skein schedule resume night; skein schedule next -n 3 --json | grep -c "
                        "night; skein schedule fire night; skein schedule rm night 2> /dev/null"),
              "3\n1\n");
    EXPECT_EQ(run("skein schedule ls"), (script_end{1, ""}));
    EXPECT_EQ(run("skein schedule rm night").code, 1);
}

TEST_F(CommandSchedules, RepeatingACommandSucceeds)
{
    EXPECT_EQ(output_of("set -e; for verb in 'add s q @yearly' 'pause s' 'resume s'; do"
                        " skein schedule $verb; skein schedule $verb; done > /dev/null"),
              "");
    EXPECT_EQ(run("skein schedule pause other").code, 1);
    EXPECT_THAT(output_of("skein schedule add s q @daily"), HasSubstr("replaces the schedule"));
}

TEST_F(CommandSchedules, ListingShowsTheOptionsAsJson)
{
    output_of("skein schedule add tick q '@every 1h' 1 --missed skip --no-overlap --expires 5min;"
              "skein schedule pause tick");
    EXPECT_THAT(output_of("skein schedule ls --json"),
                ::testing::AllOf(HasSubstr(R"("is_paused":true)"),
                                 HasSubstr(R"("missed":"skip","skips_overlap":true)"),
                                 HasSubstr(R"("expires_s":300)")));
}

TEST_F(CommandSchedules, AreServedUntilAStop)
{
    output_of("skein schedule add tick q '@every 1s' 7");
    child_process server("/bin/sh", arguments_for("exec skein schedule run"));
    EXPECT_EQ(output_of("skein claim q --wait forever | tail -n 1"), "7\n");
    ::kill(server.id(), SIGTERM);
    EXPECT_EQ(server.wait(), 0);
}

class CommandLocks : public skein::support::shell {};

TEST_F(CommandLocks, AreHeldWhileACommandRuns)
{
    EXPECT_EQ(output_of("skein lock run l -- sh -c 'echo fence $SKEIN_LOCK_FENCE; skein lock run l "
                        "--wait 0 -- echo never; echo $?'; skein lock run l -- echo free"),
              "fence 1\nskein: somebody else holds the lock 'l'\n75\nfree\n");
}

TEST_F(CommandLocks, PassTheExitCodeTheInputAndTheSignalsOfTheCommand)
{
    EXPECT_EQ(run("echo in | skein lock run l -- sh -c 'cat; exit 9'"), (script_end{9, "in\n"}));
    child_process holder("/bin/sh", arguments_for("exec skein lock run l -- sh -c 'echo held; "
                                                  "exec sleep 1000'"));
    EXPECT_EQ(holder.read_line(), "held");
    ::kill(holder.id(), SIGTERM);
    EXPECT_EQ(holder.wait(), 128 + SIGTERM);
    EXPECT_EQ(output_of("skein lock run l --wait 0 -- echo free"), "free\n");
}

TEST_F(CommandLocks, EndByControlCThoughTheCommandDoesNotReadTheTerminal)
{
    skein::support::terminal holder(
        arguments_for("exec skein lock run l -- sh -c 'echo held; exec sleep 1000' < /dev/null"));
    holder.read_until("held");
    holder.type("\x03");
    EXPECT_EQ(holder.wait(), 128 + SIGINT);
    EXPECT_EQ(output_of("skein lock run l --wait 0 -- echo free"), "free\n");
}

TEST_F(CommandLocks, KillingTheHolderEndsItsDescendantsAndFreesTheLock)
{
    // `cat` ends when nobody has the pipe any longer.
    EXPECT_EQ(output_of(R"sh(
mkfifo alive up; cat alive & reader=$!
skein lock run l -- sh -c 'exec 3>alive; echo > up; sleep 1000 & wait' & holder=$!
cat up; kill $holder; wait $holder
wait $reader; skein lock run l --wait 0 -- echo free)sh"),
              "\nfree\n");
}

TEST_F(CommandLocks, AreTakenInTurnByManyProcesses)
{
    EXPECT_EQ(output_of("echo 0 > n; for i in 1 2 3 4 5 6 7 8; do skein lock run l -- sh -c "
                        "'n=$(cat n); sleep 0.01; echo $((n + 1)) > n' & done; wait; cat n"),
              "8\n");
}

} // namespace
