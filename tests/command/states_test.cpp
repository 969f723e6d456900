#include "command/shell.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <string>

namespace {

using skein::support::script_end;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

/// The queue "q" has one job in each state.
class CommandStates : public skein::support::shell {
protected:
    /// In the order of their jobs' ids.
    static constexpr std::array states{"finished", "dead",      "processing", "held",
                                       "pending",  "scheduled", "suspended"};

    void SetUp() override
    {
        shell::SetUp();
        output_of(R"sh(set -e
skein configure q --keep-finished 1h --max-jobs 10
skein enqueue q 0 0
skein ack $(skein claim q | head -n 1)
skein fail $(skein claim q | head -n 1)
skein enqueue q 0 0 --concurrency-key k
skein claim q --lease 1h
skein enqueue q 0
skein enqueue q 0 --delay 1h
skein enqueue q 0 --after 6)sh");
    }

    nlohmann::json record_of(const std::string& command) const
    {
        return nlohmann::json::parse(output_of("skein --json " + command));
    }
};

TEST_F(CommandStates, HaveTheSameNamesAndCountsInEveryView)
{
    int id = 0;
    for (const std::string state : states) {
        ++id;
        for (const std::string list :
             {"jobs q --state ", "jobs q --payload-contains 0 --state ", "search --state "}) {
            const nlohmann::json job = record_of(list + state);
            EXPECT_EQ(job.at("id"), id) << list << state;
            EXPECT_EQ(job.at("state"), state);
        }
        for (const std::string view : {"ls", "info q", "stats"}) {
            EXPECT_EQ(record_of(view).at(state), 1) << view << ' ' << state;
        }
        EXPECT_THAT(output_of("skein ls"), HasSubstr("1 " + state));
    }
    EXPECT_THAT(output_of("skein stats"),
                AllOf(HasSubstr("PENDING  SCHEDULED  HELD  SUSPENDED  PROCESSING  FINISHED  DEAD"),
                      ContainsRegex("q( +1){7} .* 50%\n")));
    EXPECT_THAT(output_of("skein jobs q"),
                AllOf(HasSubstr("held by the key k"), HasSubstr("waits for job 6")));
    EXPECT_EQ(output_of("skein result 1 --json"), "{\"id\":1,\"outcome\":\"finished\"}\n");
}

TEST_F(CommandStates, ExplainARefusalOrALossAndWriteNothing)
{
    struct refusal {
        std::string command;
        int code;
        std::string pattern;
    };
    output_of("skein enqueue r 0 --after 7; skein enqueue r 0 --after 2; skein enqueue full 1 2 3; "
              "skein configure full --max-bytes 3 --when-full drop-oldest");
    const std::string jobs = output_of("skein search --json");
    for (const auto& [command, code, pattern] : std::to_array<refusal>({
             {"cancel 5 1 2 99", 1, "1 has finished.*skein dead purge 2.*no job 99.*nothing was"},
             {"cancel 5 99 --with-descendants", 1, "no job 99"},
             {"change 5 2 3 --set-priority 1", 1, "dead redrive 2.*skein stop 3"},
             {"change 2 --set-payload '[1,2]'", 1, "dead redrive 2 --set-payload"},
             {"stop 3 4", 1, "job 4 is held.*skein cancel 4"},
             {"dead redrive 2 5", 1, "job 5 is pending, not dead"},
             {"dead purge 2 99 --yes", 1, "no job 99"},
             {"end-wait 7", 1, "--after"},
             {"dead redrive 2 --set-payload no", 2, "expected JSON"},
             {"change 5", 2, "what should change"},
             {"cancel 5 --queue q", 2, "which jobs"},
             {"cancel --all --yes", 2, "which jobs"},
             {"cancel --queue q --yes", 2, "which jobs"},
             {"dead redrive --queue q --all --set-payload 1", 2, "exactly one id"},
             {"cancel 6", 2, "keeps 2 dependent jobs from ever running.*--yes"},
             {"cancel --queue q --all", 2, "Cancel 5 jobs.*keeps 1 dependent job .*--yes"},
             {"dead purge 2", 2, "keeps 1 dependent job .*--yes"},
             {"change 5 --start-over", 2, "checkpoints.*--yes"},
             {"change 12 --set-payload 100", 2, "drops about 2 jobs.*--yes"},
         })) {
        const script_end end = run("skein " + command);
        EXPECT_EQ(end.code, code) << command;
        EXPECT_THAT(end.text, ContainsRegex(pattern)) << command;
        EXPECT_EQ(output_of("skein search --json"), jobs) << command;
    }
}

TEST_F(CommandStates, SayIfADueJobStillCannotRun)
{
    EXPECT_THAT(output_of("skein change 4 --delay 0"), HasSubstr("stays held by the key k"));
    EXPECT_THAT(output_of("skein change 7 --delay 0"), HasSubstr("stays suspended"));
    EXPECT_EQ(output_of("skein change 6 --delay 0"), "1 changed\n");
}

TEST_F(CommandStates, ActionsAreIdempotent)
{
    EXPECT_EQ(output_of("skein cancel 5 5 && skein cancel 5 && skein stop 3 && skein stop 3"),
              "1 cancelled\n0 cancelled\n1 asked to stop\n1 asked to stop\n");
}

} // namespace
