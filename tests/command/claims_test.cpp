#include "command/shell.hpp"

namespace {

using skein::support::script_end;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CommandClaims : public skein::support::shell {};

TEST_F(CommandClaims, AreFinishedByAScript)
{
    EXPECT_EQ(output_of(R"(
skein enqueue 'my queue' '{"n":1}'
claimed=$(skein claim 'my queue' --worker 'a:b')
claim=$(echo "$claimed" | head -n 1)
echo "$claimed"
skein ack $claim
skein jobs 'my queue' 2> /dev/null || echo empty)"),
              "1\nmy%20queue:1:1:a%3Ab\n{\"n\":1}\nempty\n");
}

TEST_F(CommandClaims, CanBeExtendedRetriedReleasedAndFailed)
{
    EXPECT_EQ(output_of(R"(
skein enqueue q 1 --attempts 2
skein extend $(skein claim q | head -n 1) 1h
skein retry q:1:1:shell --delay 0s --error 'not yet'
skein release $(skein claim q | head -n 1)
skein retry $(skein claim q | head -n 1)
skein dead ls q --json | wc -l
skein enqueue q 2
skein fail $(skein claim q | head -n 1) --error 'never'
skein dead ls q --newest -n 1 | grep -o never)"),
              "1\nthat was the last attempt: the job is a dead letter\n1\n2\nnever\n");
}

TEST_F(CommandClaims, ReleasedJobsKeepTheirPosition)
{
    EXPECT_EQ(output_of(R"(
skein enqueue q 1 2 > /dev/null
sqlite3 "$SKEIN_DB" 'UPDATE _honker_live SET run_at = run_at - 10'
skein release $(skein claim q | head -n 1)
skein claim q | tail -n 1)"),
              "1\n");
}

TEST_F(CommandClaims, StaleClaimsChangeNothing)
{
    EXPECT_EQ(run("skein enqueue q 1; skein release $(skein claim q | head -n 1); skein claim q; "
                  "skein ack q:1:1:shell"),
              (script_end{1, "1\nq:1:2:shell\n1\nskein: the claim is no longer valid: the job has "
                             "ended, or another worker has it. Nothing was changed\n"}));
    EXPECT_EQ(run("skein ack q:1").code, 2);
}

TEST_F(CommandClaims, EmptyQueueGivesExitCodeOneAtOnceOrAfterTheWait)
{
    EXPECT_EQ(run("skein init; skein claim q"), (script_end{1, ""}));
    EXPECT_EQ(run("skein claim q --wait 10ms"), (script_end{1, ""}));
}

TEST_F(CommandClaims, WaitForAJobOfAnotherProcess)
{
    output_of("skein init");
    skein::support::child_process waiting("/bin/sh",
                                          arguments_for("exec skein claim q --wait forever"));
    output_of("skein enqueue q 7");
    EXPECT_EQ(waiting.read_line(), "q:1:1:shell");
    EXPECT_EQ(waiting.read_line(), "7");
    EXPECT_EQ(waiting.wait(), 0);
}

TEST_F(CommandClaims, AreReleasedIfNobodyReadsTheOutput)
{
    // The only reader has ended before the claim begins.
    EXPECT_EQ(output_of("skein enqueue q 1; mkfifo pipe; (exec 3<pipe) & exec 4>pipe; wait; "
                        "skein claim q --wait 1min >&4; skein jobs q --json | grep -c pending"),
              "1\n1\n");
}

} // namespace
