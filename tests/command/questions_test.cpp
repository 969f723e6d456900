#include "command/shell.hpp"
#include "command/terminal.hpp"

#include <gmock/gmock.h>

#include <string>
#include <string_view>

namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;

/// More jobs or events come to match while a command waits for its answer.
class CommandQuestion : public skein::support::shell {
protected:
    /// Returns what the command prints after the answer.
    std::string answer_after(const std::string& command, const std::string& question,
                             std::string_view meanwhile) const
    {
        skein::support::terminal window(arguments_for("NO_COLOR=1 skein " + command));
        EXPECT_THAT(window.read_until("[y/N] "), HasSubstr(question));
        output_of(meanwhile);
        window.type("y\n");
        EXPECT_EQ(window.wait(), 0);
        return window.rest();
    }

    static constexpr std::string_view two_die =
        "skein enqueue q 1 2 --attempts 1; skein work q --until-empty -- false";
};

TEST_F(CommandQuestion, LimitsAnActionToTheDeadLettersThatItCounted)
{
    // Job 1 dies last, so no bound on the ids would do.
    output_of("skein enqueue q 0 --attempts 1 --delay 1h; " + std::string(two_die));
    EXPECT_THAT(answer_after("dead purge --queue q --all", "Remove 2 dead letters",
                             "skein change 1 --delay 0; " + std::string(two_die)),
                HasSubstr("2 removed"));
    answer_after("dead redrive --queue q --all", "Redrive 3 dead letters", two_die);
    EXPECT_EQ(output_of("skein jobs q --json | wc -l; skein dead ls q --json | wc -l"), "3\n2\n");
}

TEST_F(CommandQuestion, LimitsAnActionToTheJobsThatItCountedAndThatStillMatch)
{
    output_of("skein enqueue q 1 2 3");
    EXPECT_THAT(answer_after("change --queue q --all --set-priority 1", "Change 3 jobs",
                             "skein enqueue q 4"),
                HasSubstr("3 changed"));
    EXPECT_THAT(answer_after("cancel --queue q --min-priority 1", "Cancel 3 jobs",
                             "skein change 4 --set-priority 1; skein change 1 --set-priority 0"),
                HasSubstr("2 cancelled"));
}

TEST_F(CommandQuestion, LimitsAnActionToTheEventsThatItCounted)
{
    output_of("skein stream publish t 1 2 3");
    EXPECT_THAT(
        answer_after("stream prune t --keep 1", "Remove 2 events", "skein stream publish t 4 5"),
        HasSubstr("2 removed"));
    output_of("skein stream tail t --consumer c -n 1");
    EXPECT_THAT(answer_after("prune --passed-events", "and 1 event ",
                             "skein stream tail t --consumer c -n 2"),
                ContainsRegex("events +1"));
}

TEST_F(CommandQuestion, ConfirmedPruneShrinksTheFile)
{
    output_of("skein stream publish t 1 2; sqlite3 app.db "
              "'UPDATE _honker_stream SET created_at = created_at - 7200,"
              " payload = json_quote(hex(zeroblob(500000)))'");
    EXPECT_THAT(answer_after("prune --events-older-than 1h", "and 2 events ", "true"),
                ContainsRegex("free_pages +4[0-9][0-9]"));
    EXPECT_LT(std::stoi(output_of("cat app.db* | wc -c")), 600'000);
}

TEST_F(CommandQuestion, ConfigureKeepsWhatWasChangedMeanwhile)
{
    const std::string command = "configure q --max-jobs 1 --when-full drop-oldest";
    output_of(std::string(two_die) + "; skein enqueue q 1 2 3");
    EXPECT_EQ(run("skein " + command).code, 2);
    EXPECT_THAT(answer_after(command + " --max-dead-letters 1", "Drop 2 jobs and 1 dead letter",
                             "skein configure q --concurrency 7"),
                ContainsRegex("concurrency: +7"));
}

TEST_F(CommandQuestion, ConfigureAsksAgainIfMoreWouldBeDropped)
{
    output_of("skein enqueue q 1 2 3");
    skein::support::terminal window(
        arguments_for("skein configure q --max-jobs 1 --when-full drop-oldest"));
    window.read_until("[y/N] ");
    output_of("skein enqueue q 4");
    window.type("y\n");
    window.read_until("Drop 3 jobs");
    window.type("n\n");
    EXPECT_EQ(window.wait(), 1);
    EXPECT_EQ(output_of("skein configure q --json"), "{\"queue\":\"q\"}\n");
}

TEST_F(CommandQuestion, IsAskedBeforeAFileOrAnOffsetIsLost)
{
    output_of("skein stream publish t 1 2; skein stream tail t --consumer c -n 1; skein backup b");
    answer_after("stream forget t c", "has not read 1 event", "true");
    answer_after("backup b", "Replace the file b", "true");
}

} // namespace
