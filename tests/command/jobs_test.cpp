#include "command/shell.hpp"

namespace {

using skein::support::script_end;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;

class CommandJobs : public skein::support::shell {};

TEST_F(CommandJobs, AreEnqueuedFromArgumentsAndHaveIds)
{
    EXPECT_EQ(output_of(R"(skein enqueue mail '{"to":"ann"}' '[ 1,
 2 ]' --priority 3)"),
              "1\n2\n");
    EXPECT_EQ(output_of("skein enqueue mail --text 'no \"JSON\"' --json"),
              "{\"id\":3,\"outcome\":\"created\"}\n");
    EXPECT_THAT(output_of("skein jobs mail --json"),
                MatchesRegex("\\{\"id\":1,.*\"priority\":3,.*\"payload\":\\{\"to\":\"ann\"\\}\\}\n"
                             ".*\"payload\":\\[ 1,  2 \\]\\}\n"
                             ".*\"payload\":\"no .\"JSON.\"\"\\}\n"));
}

TEST_F(CommandJobs, AreEnqueuedFromLinesThousandsAtOnce)
{
    EXPECT_EQ(output_of("seq 20000 > lines; skein enqueue numbers < lines; seq 5 | skein enqueue "
                        "numbers --json | wc -l; skein jobs numbers -n 100000 --json | wc -l"),
              "5\n20005\n");
}

TEST_F(CommandJobs, BinaryPayloadsAreRefusedWithoutAdviceForProgrammers)
{
    EXPECT_EQ(output_of("skein enqueue q \"$(printf '\\211PNG')\" 2>&1 | tail -n 1"),
              "skein: PAYLOAD 1 is not valid JSON. To store any text, give --text\n");
}

TEST_F(CommandJobs, ReachTheQueueWhileTheInputIsStillOpen)
{
    skein::support::child_process sender("/bin/sh", arguments_for("exec skein enqueue q --json"));
    sender.write_line("1");
    EXPECT_EQ(sender.read_line(), "{\"id\":1,\"outcome\":\"created\"}");
    sender.write_line("2");
    EXPECT_EQ(sender.read_line(), "{\"id\":2,\"outcome\":\"created\"}");
    sender.close_input();
    EXPECT_EQ(sender.wait(), 0);
}

TEST_F(CommandJobs, CanBeUniqueAndCarryHeaders)
{
    EXPECT_EQ(output_of("skein enqueue q 1 --unique-key k --header tenant=7; skein enqueue q 2 "
                        "--unique-key k --json"),
              "1\n{\"id\":1,\"outcome\":\"skipped\"}\n");
    EXPECT_THAT(output_of("skein jobs q --json"), HasSubstr("\"headers\":{\"tenant\":\"7\"}"));
}

TEST_F(CommandJobs, AreShownWithTheirKindAndSelectedByIt)
{
    EXPECT_EQ(output_of(R"(
skein enqueue q '{"kind":"mail","payload":1}' '{"payload":2,"kind":"bill"}' '"bill"' --attempts 1 > /dev/null
skein jobs q --kind bill 2> /dev/null | awk '{print $1, $2}'
skein jobs q --json | grep -c ',"kind":"mail",'
skein cancel --queue q --kind mail --yes --json
skein work q --until-empty -- false 2> /dev/null
skein dead ls q --kind bill --json | wc -l
skein dead redrive --queue q --kind bill
)"),
              "ID KIND\n2 bill\n1\n{\"cancelled\":1}\n1\n1 redriven\n");
}

TEST_F(CommandJobs, AreFoundChangedAndCancelled)
{
    EXPECT_EQ(output_of(R"(
skein enqueue q '{"to":"ann"}' '{"to":"ben"}' '{"to":"cid"}' > /dev/null
skein jobs q --payload-contains ben --json | wc -l
skein change --queue q --payload-contains ben --set-priority 9
skein jobs q --min-priority 9 --json | grep -c ben
skein cancel 1 --dry-run --json | wc -l
skein cancel 1
skein cancel --queue q --payload-contains cid --dry-run --json | wc -l
skein cancel --queue q --payload-contains cid --yes
skein jobs q --json | wc -l)"),
              "1\n"
              "1 changed\n"
              "1\n"
              "1 job would be cancelled\n"
              "1\n"
              "1 cancelled\n"
              "1 job would be cancelled\n"
              "1\n"
              "1 cancelled\n"
              "1\n");
}

TEST_F(CommandJobs, RefuseOptionsThatContradictEachOther)
{
    EXPECT_EQ(run("skein enqueue q 1 --delay 1s --at 2100-01-01").code, 2);
    EXPECT_EQ(output_of("skein enqueue q 1"), "1\n");
    EXPECT_EQ(run("skein change 1 --delay 1s --at 2100-01-01").code, 2);
    EXPECT_EQ(run("skein cancel --queue q --state finished --yes").code, 2);
    EXPECT_EQ(run("skein cancel --queue q --state finished --dry-run").code, 2);
    EXPECT_EQ(run("skein jobs q --state finished --min-priority 0").code, 2);
    EXPECT_EQ(output_of("skein jobs q --state finished --json | wc -l"), "0\n");
    EXPECT_EQ(output_of("skein jobs q --state pending --json | wc -l"), "1\n");
}

TEST_F(CommandJobs, AreNotCancelledWithoutAYes)
{
    EXPECT_EQ(run("skein enqueue q 1; skein cancel --queue q --all"),
              (script_end{2, "1\nskein: Cancel 1 job of 'q'? If so, give --yes\n"}));
    EXPECT_EQ(run("skein cancel q").code, 2);
    EXPECT_EQ(output_of("skein jobs q --json | wc -l"), "1\n");
}

TEST_F(CommandJobs, WaitWhileTheirQueueIsPaused)
{
    EXPECT_EQ(run("skein enqueue q 1; skein pause q; skein pause q; echo $?; skein claim q"),
              (script_end{1, "1\n0\n"}));
    EXPECT_EQ(output_of("skein resume q && skein resume q && skein claim q"), "q:1:1:shell\n1\n");
}

TEST_F(CommandJobs, HaveResultsToWaitFor)
{
    skein::support::child_process waiting("/bin/sh",
                                          arguments_for("skein enqueue q '\"a b\"'; exec skein "
                                                        "result 1 --wait forever"));
    EXPECT_EQ(waiting.read_line(), "1");
    EXPECT_EQ(output_of("skein work q --until-empty --text --result -- tr a-z A-Z"), "");
    EXPECT_EQ(waiting.read_line(), "\"A B\"");
    EXPECT_EQ(waiting.wait(), 0);
    EXPECT_EQ(run("skein enqueue q 1; skein result 2").code, 4);
    EXPECT_EQ(run("skein fail $(skein claim q | head -n 1); skein result 2").code, 5);
    EXPECT_EQ(run("skein enqueue q 1; skein cancel 3; skein result 3").code, 5);
    EXPECT_EQ(run("skein result 4").code, 1);
}

TEST_F(CommandJobs, DeadLettersCanBeListedRedrivenAndRemoved)
{
    EXPECT_EQ(run("skein enqueue q 1 2 3 --attempts 1; skein work q --until-empty -- sh -c 'echo "
                  "broken >&2; exit 3' 2>/dev/null"),
              (script_end{0, "1\n2\n3\n"}));
    EXPECT_THAT(output_of("skein dead ls q --newest -n 1"), HasSubstr("exit code 3: broken  3\n"));
    EXPECT_THAT(output_of("skein show 2"), HasSubstr("last_error\nexit code 3: broken\n"));
    EXPECT_EQ(output_of("skein dead redrive 2 --set-payload 7"), "1 redriven\n");
    EXPECT_THAT(output_of("skein show 2 --json"), HasSubstr(R"("payload":7)"));
    EXPECT_EQ(run("skein dead redrive 2").code, 1);
    EXPECT_EQ(output_of("skein dead purge 3 --dry-run --json | wc -l; skein dead purge 3"),
              "1 dead letter would be removed\n1\n1 removed\n");
    EXPECT_EQ(run("skein dead purge 3").code, 1);
    EXPECT_EQ(output_of("skein dead purge --queue q --error-contains broken --dry-run --json | wc "
                        "-l; skein dead "
                        "purge --queue q --error-contains broken --yes"),
              "1 dead letter would be removed\n1\n1 removed\n");
    EXPECT_EQ(run("skein dead ls q"), (script_end{1, ""}));
}

TEST_F(CommandJobs, TakeADelayOfSeveralUnits)
{
    EXPECT_EQ(output_of(R"sh(
skein enqueue q 1 --delay 1h30m > /dev/null
sqlite3 app.db 'SELECT (run_at - created_at) / 60 FROM _honker_live')sh"),
              "90\n");
    EXPECT_EQ(run("skein enqueue q 1 --delay 1h30").code, 2);
}

TEST_F(CommandJobs, ShowTheirPayloadsDecodedOnlyToPeople)
{
    output_of(R"(skein enqueue q '{"to":"M\u00fcller"}')");
    for (const std::string view : {"jobs q", "search Müller", "show 1", "cancel 1 --dry-run"}) {
        EXPECT_THAT(output_of("skein " + view), HasSubstr("Müller")) << view;
        EXPECT_THAT(output_of("skein --json " + view), HasSubstr("M\\u00fcller")) << view;
    }
    EXPECT_THAT(output_of("skein claim q"), HasSubstr("M\\u00fcller"));
}

TEST_F(CommandJobs, UniqueKeyStaysTakenWhileProcessingOnlyOnRequest)
{
    EXPECT_EQ(output_of(R"sh(
skein enqueue q 1 --unique-key a --while-processing
skein enqueue q 2 --unique-key b
skein claim q > /dev/null && skein claim q > /dev/null
skein enqueue q 3 --unique-key a
skein enqueue q 4 --unique-key b)sh"),
              "1\n2\n1\n3\n");
}

TEST_F(CommandJobs, IdsOfJobsFromStandardInputArePrintedOnlyAsJson)
{
    EXPECT_EQ(output_of("echo 7 | skein enqueue q"), "");
    EXPECT_EQ(output_of("echo 7 | skein enqueue q --json"), "{\"id\":2,\"outcome\":\"created\"}\n");
    EXPECT_THAT(output_of("skein enqueue --help"), HasSubstr("prints nothing, except with --json"));
}

} // namespace
