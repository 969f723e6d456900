#include "command/shell.hpp"
#include "command/terminal.hpp"

#include <csignal>

namespace {

using skein::support::child_process;
using skein::support::script_end;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CommandLine : public skein::support::shell {};

TEST_F(CommandLine, PassesBracketsAsTheyAre)
{
    EXPECT_EQ(output_of("skein enqueue q '[1,2]' '[]' > /dev/null; skein work q --until-empty -- "
                        "sh -c 'echo \"$0\" $(cat)' '[a,b]'"),
              "[a,b] [1,2]\n[a,b] []\n");
}

TEST_F(CommandLine, ExplainsWhatIsWrong)
{
    EXPECT_EQ(run("skein"), (script_end{2, "skein: which command?\nSee: skein --help\n"}));
    EXPECT_EQ(run("skein bla"),
              (script_end{2, "skein: there is no command 'bla'\nSee: skein --help\n"}));
    EXPECT_EQ(run("skein dead bla"),
              (script_end{2, "skein: there is no command 'bla'\nSee: skein dead --help\n"}));
    EXPECT_EQ(run("skein enqueue"),
              (script_end{2, "skein: QUEUE is required\nSee: skein enqueue --help\n"}));
    EXPECT_EQ(run("skein claim q --wait 1x").code, 2);
    EXPECT_EQ(run("unset SKEIN_DB; skein jobs q"),
              (script_end{2, "skein: which database? Give --db with a file or a PostgreSQL "
                             "connection, or set SKEIN_DB\n"}));
}

TEST_F(CommandLine, AcceptsQueuesThatAreCalledLikeCommands)
{
    EXPECT_EQ(output_of("skein enqueue work 1; skein jobs work --json | wc -l; skein lock run jobs "
                        "-- echo dead"),
              "1\n1\ndead\n");
}

TEST_F(CommandLine, NamesWhatIsWrongWithAFile)
{
    EXPECT_THAT(run("seq 1000 > app.db; skein jobs q"),
                AllOf(::testing::Field(&script_end::code, 3),
                      ::testing::Field(&script_end::text, HasSubstr("This is not a SQLite file"))));
    EXPECT_THAT(run("rm app.db; seq 100000 | skein enqueue q; skein jobs q -n 1 > /dev/null; "
                    "dd if=/dev/zero of=app.db bs=4096 seek=3 count=200 conv=notrunc 2>/dev/null; "
                    "skein jobs q"),
                AllOf(::testing::Field(&script_end::code, 3),
                      ::testing::Field(&script_end::text, HasSubstr("The file is damaged"))));
}

TEST_F(CommandLine, ReportsALockedFileAsRetryable)
{
    child_process other("/bin/sh", arguments_for("sqlite3 app.db"));
    other.write_line("BEGIN IMMEDIATE; SELECT 'locked';");
    EXPECT_EQ(other.read_line(), "locked");
    EXPECT_EQ(run("skein enqueue q 1 --timeout 10ms"),
              (script_end{75, "skein: the file is locked: another program has been writing to it "
                              "for a long time. Try again, or wait longer with --timeout\n"}));
}

TEST_F(CommandLine, EndsQuietlyWhenItsOutputIsClosed)
{
    EXPECT_EQ(output_of("seq 100000 | skein stream publish t; skein stream read t | head -n 1; "
                        "skein ls --json | head -n 0"),
              "1\n");
}

TEST_F(CommandLine, SigtermEndsAWaitWithExitCode143)
{
    child_process waiting("/bin/sh", arguments_for("exec skein claim q --wait forever"));
    // Its descriptor of signals is there once it has opened the database.
    output_of("while [ ! -e app.db-wal ]; do sleep 0.01; done");
    ::kill(waiting.id(), SIGTERM);
    EXPECT_EQ(waiting.wait(), 128 + SIGTERM);
}

TEST_F(CommandLine, HelpsAndCompletes)
{
    EXPECT_THAT(output_of("skein work --help"),
                HasSubstr("Usage: skein work [OPTIONS] QUEUE -- COMMAND...\n"));
    EXPECT_EQ(output_of("skein complete -- dead r"), "redrive\tTry dead letters again\n");
    EXPECT_EQ(output_of("skein complete -- --db x schedule add --miss | cut -f 1"), "--missed\n");
    EXPECT_EQ(run("skein complete -- --db ''").code, 1);
    EXPECT_EQ(output_of("skein complete -- --json sched | cut -f 1"), "schedule\n");
    EXPECT_EQ(output_of("skein enqueue mail 1; skein enqueue news 1; skein complete -- jobs m"),
              "1\n2\nmail\n");
    EXPECT_EQ(output_of("for shell in bash zsh fish; do skein completion $shell | grep -c "
                        "'skein complete --'; done"),
              "1\n1\n1\n");
    EXPECT_EQ(output_of("bash -c 'source <(skein completion bash); COMP_WORDS=(skein sched) "
                        "COMP_CWORD=1; _skein; echo $COMPREPLY'"),
              "schedule\n");
    EXPECT_THAT(output_of("skein man"), AllOf(StartsWith(".TH SKEIN 1"), HasSubstr("dead ls")));
}

TEST_F(CommandLine, AsksOnATerminalBeforeItDestroysSomething)
{
    output_of("skein enqueue q 1 2");
    skein::support::terminal no(arguments_for("skein cancel --queue q --all"));
    no.read_until("[y/N] ");
    no.type("n\n");
    EXPECT_EQ(no.wait(), 1);
    skein::support::terminal yes(arguments_for("skein cancel --queue q --all"));
    yes.read_until("Cancel 2 jobs of 'q'? [y/N] ");
    yes.type("y\n");
    yes.read_until("2 cancelled");
    EXPECT_EQ(yes.wait(), 0);
}

TEST_F(CommandLine, ShowsProgressAndColoursOnATerminalOnly)
{
    skein::support::terminal shown(
        arguments_for("export TERM=xterm; unset NO_COLOR; seq 5000 | skein enqueue q; skein jobs q "
                      "-n 1; NO_COLOR=1 skein jobs q -n 1"));
    shown.read_until("5,000 lines, ");
    shown.read_until("\x1b[1mID\x1b[0m");
    shown.read_until("ID  STATE");
    EXPECT_EQ(shown.wait(), 0);
    EXPECT_EQ(output_of("seq 5000 | skein enqueue q"), "");
}

TEST_F(CommandLine, EndsAWaitByControlC)
{
    skein::support::terminal waiting(arguments_for("exec skein claim q --wait forever"));
    output_of("while [ ! -e app.db-wal ]; do sleep 0.01; done");
    waiting.type("\x03");
    EXPECT_EQ(waiting.wait(), 128 + SIGINT);
}

} // namespace
