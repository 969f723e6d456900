#include "command/shell.hpp"

#include <csignal>

namespace {

using skein::support::child_process;
using skein::support::script_end;
using ::testing::HasSubstr;

class CommandWork : public skein::support::shell {};

TEST_F(CommandWork, GivesEachJobToACommand)
{
    EXPECT_EQ(output_of(R"sh(
skein enqueue q '{"a":1}' 2 --header tenant=7 > /dev/null
skein work q --until-empty -- sh -c '
    echo "$SKEIN_QUEUE $SKEIN_JOB_ID $SKEIN_ATTEMPT/$SKEIN_MAX_ATTEMPTS $SKEIN_HEADER_tenant: $(cat)"'
skein jobs q || echo done)sh"),
              "q 1 1/10 7: {\"a\":1}\nq 2 1/10 7: 2\ndone\n");
}

TEST_F(CommandWork, UntilEmptyWaitsForPermitsButNotForAPause)
{
    EXPECT_EQ(output_of(R"sh(
{ skein enqueue q 1 2 3; skein configure q --rate 10/s; skein pause q; } > /dev/null
skein work q --until-empty -- cat
skein resume q > /dev/null
skein work q --until-empty -- cat; echo)sh"),
              "skein: the queue is paused, and has jobs left: 3 held\n123\n");
}

TEST_F(CommandWork, UntilEmptyDoesNotWaitForAPausedKey)
{
    EXPECT_EQ(output_of(R"sh(
seq 1200 | skein enqueue q --concurrency-key paused
skein configure q --concurrency-key paused --concurrency 0 > /dev/null
seq 2 | skein enqueue q --concurrency-key other
skein configure q --rate 5/s > /dev/null
timeout 60 skein work q --until-empty -- sh -c 'cat; echo' 2> /dev/null)sh"),
              "1\n2\n");
}

TEST_F(CommandWork, ExitCode75SnoozesTheJobWithoutUsingAnAttempt)
{
    EXPECT_EQ(output_of("skein enqueue q 1 --attempts 1; skein work q --until-empty --later 1h -- "
                        "sh -c 'exit 75'; skein jobs q --state scheduled --json | wc -l"),
              "1\nskein: nothing is due, but jobs are left: 1 scheduled\n1\n");
}

TEST_F(CommandWork, TriesAFailedJobAgainUntilItsAttemptsAreUsedUp)
{
    EXPECT_EQ(output_of("skein enqueue q 1 --attempts 2; skein work q --until-empty --backoff 0 -- "
                        "sh -c 'echo at $SKEIN_ATTEMPT >&2; exit 1' 2>/dev/null; skein dead ls q "
                        "--json | grep -o '\"exit code 1: at .\"'"),
              "1\n\"exit code 1: at 2\"\n\"exit code 1: at 1\"\n\"exit code 1: at 2\"\n");
}

TEST_F(CommandWork, EndsACommandThatTakesTooLongWithAllThatItHasStarted)
{
    // `cat` ends when nobody has the pipe any longer. On a slow machine, nobody has opened it
    // before.
    EXPECT_EQ(
        output_of(
            "mkfifo alive; cat alive & skein enqueue q 1 --attempts 1; skein work q "
            "--until-empty --time-limit 100ms -- sh -c 'exec 3>alive; sleep 1000 & "
            "wait' 2>/dev/null; : 1<>alive; wait; skein dead ls q --json | grep -o 'the time limit "
            "has passed' | head -n 1"),
        "1\nthe time limit has passed\n");
}

TEST_F(CommandWork, RunsSeveralJobsAtOnce)
{
    // Each waits for the other.
    EXPECT_EQ(output_of("mkfifo a b; skein enqueue q 1 2 > /dev/null; skein work q --until-empty "
                        "--concurrency 2 -- sh -c 'if [ $(cat) = 1 ]; then echo x > a; cat b; else "
                        "cat a; echo y > b; fi' | sort"),
              "x\ny\n");
}

TEST_F(CommandWork, EndsWhenNobodyReadsWhatItsCommandsPrint)
{
    // The only reader has ended before the worker begins.
    EXPECT_EQ(output_of("skein enqueue q 1 2 3 --attempts 1 > /dev/null; mkfifo pipe; "
                        "(exec 3<pipe) & exec 4>pipe; wait; skein work q -- sh -c 'echo x' >&4; "
                        "skein dead ls q --json || echo none"),
              "none\n");
}

TEST_F(CommandWork, KeepsTheOrderOfEachGroup)
{
    EXPECT_EQ(output_of(R"sh(
skein publish ann 'first text' second --header tenant=7
skein publish ben 1 2 3
skein publish cid 1 --routing-key other
skein group work --until-empty --concurrency 4 --routing-key other -- sh -c 'echo "$SKEIN_GROUP"'
skein group work --until-empty --concurrency 4 -- \
    sh -c 'echo "$SKEIN_GROUP $SKEIN_HEADER_tenant $(cat)"' | sort -s -k 1,1)sh"),
              "cid\nskein: nothing is due for this worker, but messages are left: "
              "5 waiting, 0 in flight, 0 parked\n"
              "ann 7 first text\nann 7 second\nben  1\nben  2\nben  3\n");
}

TEST_F(CommandWork, MovesPermanentlyFailedMessagesToAQueue)
{
    EXPECT_EQ(output_of(R"sh(
skein publish ann bad good
skein group work --until-empty --backoff 0 --dead-queue lost --attempts 2 -- \
    sh -c 'read -r text; echo "$text"; [ "$text" = good ]' 2> errors
sed "s|$SKEIN_DB: ||" errors
skein dead ls lost --json | grep -o '"last_error":"exit code 1"\|"payload":"bad"')sh"),
              "bad\nbad\ngood\n"
              "skein: warning: message 1 has failed in attempt 1: exit code 1\n"
              "skein: warning: message 1 has failed permanently, and is moved to its destination: "
              "exit code 1\n"
              "\"last_error\":\"exit code 1\"\n\"payload\":\"bad\"\n");
}

TEST_F(CommandWork, GetsARepeatedMessageOnce)
{
    EXPECT_EQ(output_of(R"sh(
skein publish ann a --unique-key k --unique-for 1h --json
skein group work --until-empty -- sh -c 'cat; echo'
skein publish ben b --unique-key k --json
skein group work --until-empty -- cat)sh"),
              "{\"group\":\"ann\",\"seq\":1,\"is_new\":true}\na\n"
              "{\"group\":\"ben\",\"seq\":1,\"is_new\":false}\n");
}

TEST_F(CommandWork, LosesItsMessageToASkipOnlyWithTheOption)
{
    EXPECT_THAT(output_of(R"sh(
skein publish ann a b
skein group work --until-empty -- sh -c '
    skein group skip ann 1 2>&1
    skein group skip ann 1 --in-flight' 2> /dev/null
skein group ls --json)sh"),
                ::testing::AllOf(HasSubstr("add --in-flight"), HasSubstr(R"("messages":1,)"),
                                 HasSubstr(R"("state":"parked")")));
}

TEST_F(CommandWork, RefusesAProgramThatIsNotThere)
{
    EXPECT_EQ(
        run("skein enqueue q 1; skein work q -- no-such-program"),
        (script_end{
            2, "1\nskein: no-such-program: there is no such program, or it is not executable\n"}));
}

TEST_F(CommandWork, FinishesTheRunningJobAfterSigterm)
{
    output_of("skein enqueue q 1 2; mkfifo go");
    child_process worker("/bin/sh",
                         arguments_for("exec skein work q -- sh -c 'echo begun; cat go'"));
    EXPECT_EQ(worker.read_line(), "begun");
    ::kill(worker.id(), SIGTERM);
    output_of("echo end > go");
    EXPECT_EQ(worker.read_line(), "end");
    EXPECT_EQ(worker.wait(), 0);
    EXPECT_EQ(output_of("skein jobs q --json | grep -c pending"), "1\n");
}

TEST_F(CommandWork, GivesBackAJobThatOutlastsTheGracePeriod)
{
    output_of("skein enqueue q 1");
    child_process worker("/bin/sh", arguments_for("exec skein work q --grace 0 -- sh -c 'echo "
                                                  "$$; exec sleep 1000'"));
    const std::string command = worker.read_line().value_or("none");
    ::kill(worker.id(), SIGTERM);
    while (worker.read_line()) {
    }
    EXPECT_EQ(worker.wait(), 0);
    EXPECT_EQ(run("kill -0 " + command + " 2>/dev/null").code, 1);
    EXPECT_EQ(output_of("skein jobs q --json | grep -c pending"), "1\n");
}

TEST_F(CommandWork, KilledWorkerLosesNothingAndLeavesNoCommandBehind)
{
    output_of("skein enqueue q 1 2 3");
    child_process killed("/bin/sh", arguments_for("exec skein work q --lease 1s -- sh -c 'echo $$; "
                                                  "exec sleep 1000'"));
    const std::string command = killed.read_line().value_or("none");
    killed.kill();
    while (killed.read_line()) { // until the command has closed it, too
    }
    child_process next("/bin/sh", arguments_for("exec skein work q -- sh -c 'cat; echo'"));
    std::vector<std::string> seen;
    for (int i = 0; i < 3; ++i) {
        seen.push_back(next.read_line().value_or("none"));
    }
    EXPECT_THAT(seen, ::testing::UnorderedElementsAre("1", "2", "3"));
    ::kill(next.id(), SIGTERM);
    EXPECT_EQ(next.wait(), 0);
    EXPECT_EQ(run("skein jobs q").code, 1);
}

TEST_F(CommandWork, TwoProcessesShareTheJobs)
{
    EXPECT_EQ(output_of("seq 200 | skein enqueue q; for i in 1 2; do skein work q --until-empty "
                        "--concurrency 4 -- cat >> done 2>> log & done; wait; "
                        "grep -v 'jobs are left: . processing$' log; grep -o . done | wc -l"),
              "492\n");
}

TEST_F(CommandWork, NeverCountsAnInterruptedCommandAsDone)
{
    output_of(R"sh(skein enqueue q 1 --attempts 1
echo 'trap "exit 0" TERM; echo begun; sleep 1000 & wait' > polite)sh");
    child_process stopped("/bin/sh", arguments_for("exec skein work q --grace 0 -- sh polite"));
    EXPECT_EQ(stopped.read_line(), "begun");
    ::kill(stopped.id(), SIGTERM);
    EXPECT_EQ(stopped.wait(), 0);
    EXPECT_EQ(output_of("skein jobs q --json | grep -c pending"), "1\n");

    output_of("skein work q --until-empty --time-limit 200ms -- sh polite");
    EXPECT_THAT(output_of("skein dead ls q --json"), HasSubstr("the time limit has passed"));
}

TEST_F(CommandWork, KillsACommandThatIgnoresAStopInTimeToReleaseItsJob)
{
    output_of(R"sh(skein enqueue q 1 --attempts 1
echo 'trap "" TERM; echo begun; sleep 1000' > stubborn)sh");
    child_process stopped("/bin/sh", arguments_for("exec skein work q --grace 0 -- sh stubborn"));
    EXPECT_EQ(stopped.read_line(), "begun");
    ::kill(stopped.id(), SIGTERM);
    EXPECT_EQ(stopped.wait(), 0);
    EXPECT_EQ(output_of("skein jobs q --json | grep -c pending"), "1\n");
}

TEST_F(CommandWork, SavesNoOffsetForACommandThatItHasInterrupted)
{
    output_of(R"sh(skein stream publish t 7
echo 'trap "exit 0" TERM; echo begun; sleep 1000 & wait' > polite)sh");
    child_process stopped("/bin/sh",
                          arguments_for("exec skein stream tail t --consumer c -- sh polite"));
    EXPECT_EQ(stopped.read_line(), "begun");
    ::kill(stopped.id(), SIGTERM);
    EXPECT_EQ(stopped.wait(), 0);
    EXPECT_EQ(
        output_of("skein stream publish t 8 > /dev/null; skein stream tail t --consumer c -n 1"),
        "7\n");
}

TEST_F(CommandWork, EndsEvenTheProcessesThatIgnoreSigtermOrLeaveTheGroup)
{
    EXPECT_EQ(output_of(R"sh(
skein enqueue q 1 > /dev/null
mkfifo ready
echo 'trap "" TERM; echo $$ > stubborn; echo > ready; exec sleep 1000' > daemon
skein work q --until-empty -- sh -c 'setsid sh daemon & read -r _ < ready'
kill -0 "$(cat stubborn)" 2> /dev/null || echo ended)sh"),
              "ended\n");
}

TEST_F(CommandWork, KilledWorkerLeavesNoGrandchildBehind)
{
    output_of("skein enqueue q 1; echo 'trap \"\" TERM; echo begun; sleep 1000' > long");
    for (const std::string_view command : {"work q", "lock run l --ttl 1h"}) {
        child_process killed("/bin/sh", arguments_for("exec skein " + std::string(command) +
                                                      " -- sh -c 'setsid sh long; true'"));
        EXPECT_EQ(killed.read_line(), "begun");
        killed.kill();
        EXPECT_EQ(killed.read_line(), std::nullopt) << "all that could still write have ended";
    }
}

TEST_F(CommandWork, KillingTheSupervisorEndsTheProcessGroup)
{
    // `cat` ends when nobody has the pipe any longer.
    EXPECT_THAT(output_of(R"sh(
skein enqueue q 1 --attempts 1
skein work q --until-empty -- sh -c 'sleep 1000 & kill -KILL $PPID; wait' 2>&1 | cat)sh"),
                HasSubstr("killed by SIGKILL"));
}

TEST_F(CommandWork, KillingWorkerAndSupervisorLeavesNoProcessGroup)
{
    child_process killed(
        "/bin/sh", arguments_for("exec skein lock run l -- sh -c 'sleep 1000 & echo $PPID; wait'"));
    const pid_t supervisor = std::stoi(killed.read_line().value_or("none"));
    ::kill(killed.id(), SIGSTOP); // so that neither can act on the other's death
    ::kill(supervisor, SIGKILL);
    killed.kill();
    EXPECT_EQ(killed.read_line(), std::nullopt) << "all that could still write have ended";
}

TEST_F(CommandWork, CommandThatEndsInTimeIsDoneWhateverItLeavesBehind)
{
    // What it leaves is killed after 3 s. If that time counted, every job would exceed its limit.
    // If the machine stalls, one job rightly exceeds it, and the next one gets its turn.
    EXPECT_EQ(output_of(R"sh(
for queue in a b c; do
    skein enqueue $queue 1 --attempts 1 > /dev/null
    skein work $queue --until-empty --time-limit 2500ms -- sh -c 'trap "" TERM; sleep 1000 &' 2> log
    skein dead ls $queue > /dev/null || { cat log; echo none; break; }
done)sh"),
              "none\n");
}

TEST_F(CommandWork, GivesBackTheJobWhenWorkerAndCommandBothGetSigterm)
{
    output_of("skein enqueue q 1 --attempts 1");
    child_process worker("/bin/sh",
                         arguments_for("exec skein work q -- sh -c 'echo $$; exec sleep 1000'"));
    const pid_t command = std::stoi(worker.read_line().value_or("none"));
    ::kill(worker.id(), SIGTERM);
    ::kill(command, SIGTERM);
    EXPECT_EQ(worker.wait(), 0);
    EXPECT_EQ(output_of("skein jobs q --json | grep -c pending"), "1\n");
}

TEST_F(CommandWork, TrustsTheExitCodeOfACommandThatOthersHaveSignalled)
{
    output_of(R"sh(skein enqueue q 1 --attempts 1
echo 'trap "exit $1" TERM; echo $$; sleep 1000 & wait' > polite)sh");
    for (const auto& [code, left] : {std::pair("143", "1\n"), std::pair("0", "0\n")}) {
        child_process worker("/bin/sh",
                             arguments_for("exec skein work q -- sh polite " + std::string(code)));
        const pid_t command = std::stoi(worker.read_line().value_or("none"));
        ::kill(worker.id(), SIGTERM);
        ::kill(command, SIGTERM);
        EXPECT_EQ(worker.wait(), 0);
        EXPECT_EQ(run("skein jobs q --json | grep -c pending").text, left);
    }
}

TEST_F(CommandWork, SaysWhyACommandHasFailed)
{
    const auto error_of = [this](const std::string& command) {
        return output_of(
            "skein enqueue q 1 --attempts 1; skein work q --until-empty -- " + command +
            " 2> /dev/null; skein dead ls q --json; skein dead purge --queue q --all --yes");
    };
    EXPECT_THAT(error_of(R"(sh -c 'printf "TypeError\n  at main\n\nNode.js v20\n" >&2; exit 1')"),
                HasSubstr(R"("last_error":"exit code 1: TypeError\n  at main\n\nNode.js v20")"));
    EXPECT_THAT(error_of("sh -c 'seq 100000 >&2; exit 1'"), HasSubstr(R"(99999\n100000","errors)"));
    EXPECT_THAT(error_of("sh -c 'kill -KILL $$'"), HasSubstr("killed by SIGKILL"));
    output_of("echo '#!/no/such/shell' > script; chmod +x script");
    EXPECT_THAT(error_of("./script"), HasSubstr("./script cannot be started: No such file"));
}

TEST_F(CommandWork, UntilEmptyRunsFollowUpJobsConcurrently)
{
    // The jobs that the first one enqueues wait for each other.
    EXPECT_EQ(output_of(R"sh(
mkfifo a b
skein enqueue q 0 > /dev/null
skein work q --until-empty -c 4 -- sh -c 'case $(cat) in
    0) skein enqueue q 1 2 > /dev/null ;;
    1) echo x > a; cat b ;;
    2) cat a; echo y > b ;;
esac' | sort)sh"),
              "x\ny\n");
}

TEST_F(CommandWork, LeavesNoneOfItsDescriptorsToACommand)
{
    EXPECT_THAT(output_of("skein enqueue q 1; skein work q --until-empty -- ls -l /proc/self/fd;"
                          "skein lock run l -- ls -l /proc/self/fd"),
                ::testing::Not(::testing::AnyOf(HasSubstr("anon_inode"), HasSubstr("app.db"))));
}

} // namespace
