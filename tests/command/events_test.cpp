#include "command/shell.hpp"

#include <csignal>

namespace {

using skein::support::child_process;
using skein::support::script_end;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

class CommandEvents : public skein::support::shell {};

TEST_F(CommandEvents, CanBeReadRepeatedly)
{
    EXPECT_EQ(
        output_of("skein stream publish t '{\"a\":1}' 2 --event-key k; skein stream publish t 3; "
                  "skein stream read t; skein stream read t --event-key k --after-offset 1"),
        "1\n2\n3\n{\"a\":1}\n2\n3\n2\n");
    EXPECT_THAT(
        output_of("skein stream read t -n 1 --json"),
        MatchesRegex(
            "\\{\"topic\":\"t\",\"offset\":1,\"key\":\"k\",\"created_at\":\".*Z\",\"payload\":"
            "\\{\"a\":1\\}\\}\n"));
}

TEST_F(CommandEvents, AreFollowedByAConsumerThatGoesOnWhereItStopped)
{
    EXPECT_EQ(output_of("seq 5 | skein stream publish t; skein stream tail t --consumer c -n 2; "
                        "skein stream tail t --consumer c -n 3"),
              "1\n2\n3\n4\n5\n");
    child_process reader("/bin/sh", arguments_for("exec skein stream tail t --consumer c"));
    output_of("skein stream publish t 6");
    EXPECT_EQ(reader.read_line(), "6");
    reader.kill();
    // What was printed may come again after a kill, and nothing is left out.
    EXPECT_THAT(output_of("skein stream publish t 7 > /dev/null; skein stream tail t --consumer c "
                          "-n 1; skein stream forget t c --yes"),
                MatchesRegex("6\n|7\n"));
}

TEST_F(CommandEvents, TailRegistersNoConsumer)
{
    output_of("skein stream publish t 1");
    child_process reader("/bin/sh", arguments_for("exec skein stream tail t --after-offset 1"));
    output_of("skein stream publish t 2");
    EXPECT_EQ(reader.read_line(), "2");
    ::kill(reader.id(), SIGTERM);
    EXPECT_EQ(reader.wait(), 0);
    EXPECT_EQ(run("skein stream consumers t"), (script_end{1, ""}));
}

TEST_F(CommandEvents, AreHandedToACommandUntilItSucceeds)
{
    EXPECT_EQ(output_of("seq 3 | skein stream publish t; skein stream tail t --consumer c -n 3 -- "
                        "sh -c 'cat >> seen; [ -e failed ] || { touch failed; exit 1; }' "
                        "2>/dev/null; cat seen; skein stream consumers t --json"),
              "1\n2\n3\n1\n2\n3\n{\"consumer\":\"c\",\"offset\":3,\"behind\":0,\"age_s\":0}\n");
    EXPECT_EQ(run("skein stream tail t -- cat").code, 2);
}

TEST_F(CommandEvents, HaveTheirSlowestConsumerListedFirst)
{
    output_of("seq 2 | skein stream publish t; skein stream tail t --consumer a -n 2;"
              "skein stream tail t --consumer c -n 1; skein stream tail t --consumer b -n 1");
    EXPECT_EQ(output_of("skein stream consumers t | cut -c 1"), "C\nb\nc\na\n");
}

TEST_F(CommandEvents, MayBeOlderThanTheRangeOfNanoseconds)
{
    output_of("seq 2 | skein stream publish t; skein stream tail t --consumer c -n 1;"
              R"(sqlite3 "$SKEIN_DB" 'UPDATE _honker_stream SET created_at = -10000000000')");
    EXPECT_THAT(output_of("skein stream consumers t"), ::testing::HasSubstr("91311 days ago"));
}

TEST_F(CommandEvents, PruneRemovesEventsThatAllConsumersHaveRead)
{
    EXPECT_EQ(output_of("seq 5 | skein stream publish t; skein stream tail t --consumer c -n 3 > "
                        "/dev/null; skein stream consumers t | cut -c -24; skein "
                        "stream prune t --passed --yes"),
              "CONSUMER  OFFSET  BEHIND\n"
              "c              3       2\n"
              "3 removed\n");
    EXPECT_EQ(output_of("skein stream prune t --keep 1 --dry-run; skein stream read t"),
              "1 to remove\n4\n5\n");
}

TEST_F(CommandEvents, ReachListenersInOtherProcesses)
{
    output_of("skein init");
    child_process listener("/bin/sh", arguments_for("exec skein listen c -n 2"));
    // Notifications are for those who listen already, so they are repeated until one arrives.
    child_process sender("/bin/sh", arguments_for("while skein notify c '\"x\"' > /dev/null; do "
                                                  "sleep 0.05; done"));
    EXPECT_EQ(listener.read_line(), "\"x\"");
    EXPECT_EQ(listener.read_line(), "\"x\"");
    EXPECT_EQ(listener.wait(), 0);
    sender.kill();
}

TEST_F(CommandEvents, PublishToATransportAcceptsAnyString)
{
    EXPECT_EQ(output_of("skein publish group 'any text' '[1'; printf 'a\\n\\nb\\n' | skein publish "
                        "group --json | wc -l"),
              "2\n");
}

} // namespace
