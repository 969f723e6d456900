#include "command/shell.hpp"
#include "command/terminal.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>

#include <nlohmann/json.hpp>

#include <chrono>
#include <memory>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using skein::support::script_end;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class CommandWorkflows : public skein::support::shell {
protected:
    /// Runs the jobs of the queue "orders" until all have ended or wait.
    template <class Handler>
    void drain_orders(const Handler& handler) const
    {
        skein::sync_wait(skein::testing::drain(db_.queue("orders"), handler));
    }

    /// Adds job 1 to the queue "orders".
    void add_order() const { skein::sync_wait(db_.queue("orders").enqueue("1")); }

    /// Runs orders that each wait for two children, for at most a day.
    void split_orders() const
    {
        drain_orders([&](skein::job& job) -> asio::awaitable<void> {
            const std::vector<skein::new_job> children(2, skein::new_job{"1"});
            const auto ids = co_await job.enqueue_children("split", db_.queue("pages"), children);
            co_await job.wait_all(ids, 24h);
        });
    }

    const std::shared_ptr<skein::testing::manual_clock> time_ =
        std::make_shared<skein::testing::manual_clock>(
            std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
    const skein::database db_{database_, {.clock = time_}};
};

asio::awaitable<void> await_approval(skein::job& job)
{
    co_await job.step("charge", [] { return std::string(R"({"receipt":7})"); });
    co_await job.sleep("cool off", 24h);
    co_await job.wait_for("reminder", 0s);
    co_await job.wait_for("approval", skein::forever);
    co_await job.sleep("rest", 24h);
}

TEST_F(CommandWorkflows, EnqueueHoldsAJobUntilItsDependenciesHaveFinished)
{
    EXPECT_EQ(output_of("skein enqueue a 1; skein enqueue b 2; "
                        "skein enqueue last --after 1 --after 2 3"),
              "1\n2\n3\n");
    EXPECT_THAT(output_of("skein jobs last"), HasSubstr("waits for job 2"));
    EXPECT_THAT(output_of("skein jobs last --json"),
                HasSubstr(R"("wait":{"kind":"jobs","awaited_job":2)"));
    EXPECT_THAT(output_of("skein why 3"),
                AllOf(HasSubstr("the end of 2 jobs: 1, 2."), HasSubstr(": skein why 1\n")));
    EXPECT_THAT(output_of("skein pause last; skein show 3; skein resume last"),
                AllOf(HasSubstr("held by a pause"), HasSubstr("waits for job 2")));
    EXPECT_EQ(output_of("for queue in a last b last; do "
                        "skein work $queue --until-empty -- echo $queue; done"),
              "a\nskein: nothing is due, but jobs are left: 1 suspended\nb\nlast\n");
}

TEST_F(CommandWorkflows, EnqueueRunsAJobAfterAFailureOnlyIfAskedTo)
{
    output_of("skein enqueue first 1; skein enqueue next 2 --after 1; "
              "skein enqueue next 3 --after 1 --even-if-failed; skein cancel 1 --yes");
    EXPECT_EQ(output_of("skein work next --until-empty -- sh -c 'cat; echo'"), "3\n");
    EXPECT_THAT(output_of("skein show 2"),
                AllOf(HasSubstr("dependency failed: "), HasSubstr("  1  dependency  cancelled\n")));
}

TEST_F(CommandWorkflows, EnqueueRefusesAnUnknownInvalidOrMissingDependency)
{
    EXPECT_EQ(run("skein enqueue q 1 --after 7").code, 2);
    EXPECT_EQ(run("skein enqueue q 1 --after seven").code, 2);
    EXPECT_EQ(run("skein enqueue q 1 --even-if-failed").code, 2);
    EXPECT_EQ(run("skein jobs q").code, 1);
}

TEST_F(CommandWorkflows, SignalKeepsTheFirstValue)
{
    EXPECT_EQ(run("skein signal a '[1,2]'"), (script_end{0, ""}));
    EXPECT_EQ(run("skein signal a 3"),
              (script_end{1, "skein: nothing has changed: the signal 'a' was sent before "
                             "with another value. To correct that value, give --replace\n"}));
    EXPECT_EQ(run("skein signal a '[1,2]' --json"),
              (script_end{0, "{\"name\":\"a\",\"is_new\":false}\n"}));
    EXPECT_EQ(output_of("skein signal b --json"), "{\"name\":\"b\",\"is_new\":true}\n");
    EXPECT_THAT(run("skein signal c yes").text, HasSubstr("give --text"));
    output_of("skein signal c yes --text");

    std::string values;
    add_order();
    drain_orders([&](skein::job& job) -> asio::awaitable<void> {
        for (const char* const name : {"a", "b", "c"}) {
            const std::optional<std::string> value = co_await job.wait_for(name, 0s);
            values += value.value_or("none") + ' ';
        }
    });
    EXPECT_EQ(values, "[1,2] null \"yes\" ");
}

TEST_F(CommandWorkflows, ShowPrintsTheStepsOfAJobAndWhatItWaitsFor)
{
    add_order();
    drain_orders(await_approval);
    EXPECT_THAT(output_of("skein show 1"),
                AllOf(ContainsRegex("wait +sleeps in 'cool off', ends in 24 h\n"),
                      ContainsRegex("function +charge +20[-0-9T:]+Z +<1 ms +.\"receipt\":7.\n"),
                      ContainsRegex("sleep +cool off [^\n]* waiting, ends in ")));
    time_->advance(24h);
    drain_orders(await_approval);
    EXPECT_THAT(output_of("skein show 1"),
                AllOf(ContainsRegex("wait +waits for the signal 'approval'\n"),
                      ContainsRegex("sleep +cool off [^\n]* 24 h +\n"),
                      ContainsRegex("signal +reminder [^\n]* timed out\n"),
                      ContainsRegex("signal +approval [^\n]* waiting\n")));
    EXPECT_THAT(output_of("skein why 1"),
                AllOf(HasSubstr("waits for the signal \"approval\""),
                      HasSubstr(": skein signal approval VALUE, or skein end-wait 1\n")));
    EXPECT_THAT(run("skein check").text, HasSubstr("1 job waits for a signal"));

    output_of("skein signal approval '{\"by\":\"ann\"}'");
    drain_orders(await_approval);
    const auto job = nlohmann::json::parse(output_of("skein show 1 --json"));
    EXPECT_EQ(job["wait"]["kind"], "sleep");
    ASSERT_EQ(job["steps"].size(), 5U);
    EXPECT_EQ(job["steps"][0]["value"]["receipt"], 7);
    EXPECT_EQ(job["steps"][1]["duration_s"], 86400);
    EXPECT_FALSE(job["steps"][2].contains("value"));
    EXPECT_EQ(job["steps"][3]["value"]["by"], "ann");
    EXPECT_EQ(job["steps"][4]["is_awaited"], true);
}

TEST_F(CommandWorkflows, ShowPrintsParentsChildrenAndDependents)
{
    add_order();
    drain_orders([&](skein::job& job) -> asio::awaitable<void> {
        const std::vector<skein::new_job> children(150, skein::new_job{"1"});
        const auto ids = co_await job.enqueue_children("split", db_.queue("pages"), children);
        co_await job.wait_all(ids);
    });
    output_of("skein enqueue mail 1 --after 2");
    EXPECT_THAT(output_of("skein show 2"), ContainsRegex("parent +1\ndependents +152\n"));
    EXPECT_THAT(output_of("skein show 1"),
                AllOf(ContainsRegex("wait +waits for job 151 .150 jobs in all.\n"),
                      HasSubstr("  2  child     awaited\n"),
                      HasSubstr("These are 100 of 150 jobs. Awaited: 150.\n")));

    output_of("skein cancel $(seq 3 151)");
    const auto job = nlohmann::json::parse(output_of("skein show 1 --json"));
    EXPECT_EQ(job["wait"]["kind"], "jobs");
    EXPECT_EQ(job["dependency_count"], 150);
    EXPECT_EQ(job["awaited_count"], 1);
    EXPECT_EQ(job["dependencies"][0].dump(), R"({"id":2,"is_awaited":true,"is_child":true})");
    EXPECT_EQ(job["dependencies"][1]["outcome"], "cancelled");
    EXPECT_THAT(output_of("skein show 2 --json"), HasSubstr(R"("parent":1,"dependents":[152]})"));
}

TEST_F(CommandWorkflows, SignalReplacesAValueThatHasKilledAJob)
{
    const auto handler = [](skein::job& job) -> asio::awaitable<std::string> {
        const std::optional<int> code = co_await job.wait_for<int>("zip code", skein::forever);
        co_return '0' + std::to_string(code.value());
    };
    output_of("skein enqueue orders 1 --attempts 1; skein signal 'zip code'");
    time_->advance(1h);
    drain_orders(handler);
    EXPECT_THAT(output_of("skein why 1"),
                HasSubstr("skein signal 'zip code' VALUE --replace; skein dead redrive 1\n"));
    EXPECT_EQ(run("skein signal 'zip code' --replace").code, 2);
    EXPECT_EQ(output_of("skein signal 'zip code' 2134 --replace; skein dead redrive 1"),
              "replaced; jobs that have received the earlier value keep it\n1 redriven\n");
    drain_orders(handler);
    EXPECT_EQ(output_of("skein result 1"), "02134\n");
}

TEST_F(CommandWorkflows, EndWaitEndsASleep)
{
    add_order();
    EXPECT_EQ(run("skein end-wait 1"),
              (script_end{1, "skein: job 1 is pending, not suspended. See: skein why 1\n"}));
    drain_orders(await_approval);
    EXPECT_THAT(output_of("skein why 1"), HasSubstr("end the sleep: skein end-wait 1\n"));
    for (const std::string selection : {"1", "--queue orders --all"}) {
        const script_end end = run("skein change --delay 0 " + selection);
        EXPECT_EQ(end.code, 1);
        EXPECT_THAT(end.text, HasSubstr("skein end-wait 1\n"));
    }
    EXPECT_EQ(output_of("skein end-wait 1 --json"), "{\"woken\":1}\n");
    time_->advance(1h); // past the command's own clock
    drain_orders(await_approval);
    EXPECT_THAT(output_of("skein why 1"), HasSubstr("waits for the signal"));
}

TEST_F(CommandWorkflows, AWaitForJobsShowsItsTimeLimitAndCanBeEnded)
{
    add_order();
    split_orders();
    EXPECT_THAT(output_of("skein show 1"),
                AllOf(ContainsRegex("wait +waits for job 3, times out in 24 h .2 jobs in all.\n"),
                      HasSubstr("waiting, times out in 24 h\n")));
    EXPECT_THAT(output_of("skein show 1 --json"),
                AllOf(HasSubstr(R"("wait":{"kind":"jobs")"), HasSubstr(R"("deadline_at":)")));
    EXPECT_THAT(output_of("skein why 1"), AllOf(HasSubstr("2 jobs: 2, 3; it times out in 2"),
                                                HasSubstr(": skein why 2, or skein end-wait 1\n"),
                                                Not(HasSubstr("not due"))));
    EXPECT_THAT(run("skein check").text, HasSubstr("1 job waits for other jobs"));
    output_of("skein end-wait 1");
    time_->advance(1h);
    split_orders();
    EXPECT_THAT(output_of("skein why 1"), HasSubstr("it has finished"));
}

TEST_F(CommandWorkflows, WhyIgnoresExpiryOnceAJobHasBegun)
{
    time_->set_wall(std::chrono::system_clock::now() - 24h - 10s);
    skein::sync_wait(db_.queue("orders").enqueue("1", {.expires_in = 1h}));
    drain_orders(await_approval);
    output_of("skein configure orders --rate 1/h; skein enqueue orders 2");
    EXPECT_THAT(output_of("skein why 1"), AllOf(HasSubstr("it is next"), HasSubstr("has a rate")));
    EXPECT_THAT(output_of("skein why 2"), HasSubstr("has a rate"));
    EXPECT_THAT(run("skein check").text, Not(HasSubstr("24 h"))) << "a sleep is not a backlog";
}

TEST_F(CommandWorkflows, CancelSparesChildrenAndSaysHowToCancelThem)
{
    add_order();
    split_orders();
    const std::string losses = "This also cancels 2 descendants, and discards 2 steps.";
    EXPECT_EQ(run("skein cancel 1 --with-descendants"),
              (script_end{2, "skein: Cancel 1 job? " + losses + " Continue? If so, give --yes\n"}));
    EXPECT_THAT(output_of("skein cancel 1 --with-descendants --dry-run"), HasSubstr(losses));
    EXPECT_THAT(run("skein cancel 1").text, HasSubstr("This also discards 2 steps."));
    EXPECT_EQ(output_of("skein cancel 1 --yes"),
              "1 cancelled\nskein: the children of a cancelled job continue. To cancel them: skein "
              "cancel 1 --with-descendants\n");
    EXPECT_THAT(output_of("skein show 2"), ContainsRegex("parent +1 .has ended.\n"));
    EXPECT_THAT(output_of("skein show 2 --json"), HasSubstr(R"("parent_has_ended":true)"));
    EXPECT_EQ(output_of("skein cancel 1 --with-descendants --yes"), "2 cancelled\n");

    add_order();
    split_orders();
    EXPECT_EQ(output_of("skein cancel --queue orders --all --yes --with-descendants"),
              "3 cancelled\n");
}

TEST_F(CommandWorkflows, ChangeDiscardsStepsOnlyIfAskedTo)
{
    add_order();
    add_order();
    drain_orders(await_approval);
    EXPECT_THAT(output_of("skein change 1 --set-payload 7; skein show 1"), HasSubstr("charge"));
    EXPECT_THAT(run("skein change 1 --start-over").text, ContainsRegex("discards 2 steps.*--yes"));
    EXPECT_EQ(output_of("skein change 1 --start-over --yes"), "1 changed, 2 steps discarded\n");
    EXPECT_THAT(output_of("skein show 1"), Not(HasSubstr("charge")));
    EXPECT_EQ(run("skein change --queue orders --all --start-over").code, 2);
    EXPECT_EQ(output_of("skein change --queue orders --all --start-over --yes --json"),
              "{\"changed\":2,\"discarded_steps\":2}\n");
}

TEST_F(CommandWorkflows, ChangeStartsOverFromANamedStep)
{
    add_order();
    drain_orders(await_approval);
    EXPECT_THAT(run("skein change 1 --start-over-from ship --yes").text,
                HasSubstr("job 1 has not stored a step 'ship'"));
    EXPECT_EQ(run("skein change --queue orders --all --start-over-from charge --yes").code, 2);
    EXPECT_THAT(run("skein change 1 --start-over-from 'cool off'").text,
                ContainsRegex("discards 1 step .*--yes"));
    EXPECT_EQ(output_of("skein change 1 --start-over-from 'cool off' --yes"),
              "1 changed, 1 step discarded\n");
    EXPECT_THAT(output_of("skein show 1"), AllOf(HasSubstr("charge"), Not(HasSubstr("cool off"))));
}

TEST_F(CommandWorkflows, ChangeRedrivesADeadLetterThatStartsOver)
{
    add_order();
    drain_orders([](skein::job& job) -> asio::awaitable<void> {
        co_await job.step("charge", [] {});
        co_await job.step("ship", [] {});
        throw skein::permanent_failure("lost on the way");
    });
    EXPECT_THAT(run("skein change 1 --start-over-from ship").text,
                ContainsRegex("redrives 1 dead letter.*--yes"));
    EXPECT_EQ(output_of("skein change 1 --start-over-from ship --yes"),
              "1 changed, 1 step discarded\n");
    EXPECT_THAT(output_of("skein show 1"),
                AllOf(HasSubstr("pending"), HasSubstr("charge"), Not(HasSubstr("ship"))));
}

TEST_F(CommandWorkflows, ChangeLeavesADeadLetterThatCannotStartOver)
{
    output_of("skein enqueue orders 1; skein enqueue last --after 1 2");
    drain_orders([](skein::job& job) -> asio::awaitable<void> { co_await job.fail("broken"); });
    EXPECT_FALSE(skein::sync_wait(db_.queue("last").try_claim()));
    EXPECT_THAT(run("skein change 2 --start-over --yes").text, HasSubstr("0 changed"));
    EXPECT_EQ(skein::sync_wait(db_.queue("last").counts()).dead, 1U);
}

TEST_F(CommandWorkflows, ShowPrintsTheErrorOfAStoredFailure)
{
    add_order();
    drain_orders([](skein::job& job) -> asio::awaitable<void> {
        std::string next_step = "deliver";
        try {
            co_await job.step("ship", [] { throw skein::permanent_failure("no truck"); });
        } catch (const skein::step_failure&) {
            next_step = "apologize";
        }
        co_await job.sleep(next_step, 24h);
    });
    EXPECT_THAT(output_of("skein show 1"), ContainsRegex("ship [^\n]* failed: no truck\n"));
    const auto job = nlohmann::json::parse(output_of("skein show 1 --json"));
    EXPECT_EQ(job["steps"][0]["error"], "no truck");
    EXPECT_FALSE(job["steps"][0].contains("value"));
}

TEST_F(CommandWorkflows, StepsCannotControlATerminalOrBreakJson)
{
    add_order();
    drain_orders([](skein::job& job) -> asio::awaitable<void> {
        co_await job.step("\x1b]0;name\a", [] { return std::string("1\0\x1b]0;value\a\xff", 13); });
        co_await job.wait_for("\x1b]0;signal\a", 1h);
    });
    skein::support::terminal window(
        arguments_for("skein show 1; skein why 1; skein check; echo over"));
    EXPECT_THAT(window.read_until("over"), AllOf(HasSubstr("]0;signal"), Not(HasSubstr("\x1b]"))));
    const auto job = nlohmann::json::parse(output_of("skein show 1 --json"));
    EXPECT_EQ(job["steps"][0]["value"], std::string("1\0\x1b]0;value\a\xEF\xBF\xBD", 15));
}

} // namespace
