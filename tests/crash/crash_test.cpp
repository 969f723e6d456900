#include "crash/scene.hpp"
#include "postgres/own_server.hpp"
#include "support/effort.hpp"

#include <future>
#include <iostream>
#include <random>
#include <sstream>

namespace {

using namespace skein;
using namespace skein::crash;
using support::effort;

constexpr long never = -1;

ending kill_at(long call, std::vector<std::string> command)
{
    const ending end = run_traced(std::move(command), [call](long next) { return next == call; });
    EXPECT_TRUE(end.is_killed || end.status == 0) << "status " << end.status;
    return end;
}

/// So that about `kills` of them are spread over all calls. With enough effort, it is 1.
long stride_for(long calls, unsigned kills)
{
    return std::max(1L, calls / effort(kills));
}

template <class Place>
class Crash : public ::testing::Test {
protected:
    ~Crash() override { std::cout << kills_ << " kills\n"; }

    /// How many system calls a service makes in that life, if nobody disturbs it.
    static long calls_in(int life)
    {
        scene<Place> calm;
        long calls = 0;
        for (int iteration = 0; iteration != life; ++iteration) {
            calls = kill_at(never, calm.service(0)).calls;
            calm.next_life();
        }
        calm.place.close();
        return calls;
    }

    int kills_ = 0;
};

struct place_names {
    template <class Place>
    static std::string GetName(int index)
    {
        return index == 0 ? "File" : "Postgres";
    }
};

using places = ::testing::Types<file_place, server_place>;
TYPED_TEST_SUITE(Crash, places, place_names);

/// The first life also makes the tables.
TYPED_TEST(Crash, KillAtAnySystemCallOfTheFirstUseBreaksNoPromise)
{
    const long calls = this->calls_in(1);
    for (long call = 0; call < calls && !this->HasFailure(); call += stride_for(calls, 6)) {
        SCOPED_TRACE(call);
        scene<TypeParam> env;
        this->kills_ += kill_at(call, env.service(0)).is_killed;
        env.expect_sound();
    }
    EXPECT_GT(this->kills_, 0);
}

TYPED_TEST(Crash, RepeatedKillsOfTwoServicesBreakNoPromise)
{
    std::uniform_int_distribution<long> any_call(0, this->calls_in(2));
    for (unsigned seed = 0; seed != effort(1) && !this->HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        scene<TypeParam> env;
        for (int life = 0; life != 12; ++life) {
            auto other = std::async(std::launch::async, kill_at, any_call(random), env.service(1));
            this->kills_ += kill_at(any_call(random), env.service(0)).is_killed;
            this->kills_ += other.get().is_killed;
            env.next_life();
        }
        env.expect_sound();
    }
    EXPECT_GT(this->kills_, 0);
}

TYPED_TEST(Crash, KilledCommandAddsAllOfItsJobsOrNone)
{
    scene<TypeParam> env;
    const std::vector<std::string> command{
        support::paths::command, "--db", env.place.address(), "enqueue", "three", "1", "2", "3"};
    const auto jobs = [&] {
        env.place.wait_for_the_dead();
        const auto db = env.place.open(0);
        return sync_wait(db.queue("three").cancel_many({.all = true}));
    };
    const long calls = kill_at(never, command).calls;
    EXPECT_EQ(jobs(), 3U);
    for (long call = 0; call < calls; call += stride_for(calls, 6)) {
        this->kills_ += kill_at(call, command).is_killed;
        EXPECT_THAT(jobs(), ::testing::AnyOf(0U, 3U)) << call;
    }
    env.expect_sound();
}

/// Its result and its end are one commit.
TYPED_TEST(Crash, KilledCommandWorkerLeavesAJobOrItsResult)
{
    scene<TypeParam> env;
    const std::vector<std::string> command{support::paths::command,
                                           "--db",
                                           env.place.address(),
                                           "work",
                                           "one",
                                           "--until-empty",
                                           "--result",
                                           "--",
                                           "cat"};
    const auto work_until = [&](long fatal) {
        // The command has the machine's clock.
        const auto db = env.place.open_now();
        const std::int64_t id = sync_wait(db.queue("one").enqueue("7")).id;
        sync_wait(db.close());
        const ending end = kill_at(fatal, command);
        env.place.wait_for_the_dead();
        const auto later = env.place.open_now();
        const bool has_result = sync_wait(later.results().get(id)).has_value();
        EXPECT_NE(sync_wait(later.queue("one").cancel(id)), has_result) << fatal;
        EXPECT_TRUE(has_result || end.is_killed) << fatal;
        return end;
    };
    const long calls = work_until(never).calls;
    for (long call = 0; call < calls; call += stride_for(calls, 6)) {
        this->kills_ += work_until(call).is_killed;
    }
    EXPECT_GT(this->kills_, 0);
    env.place.close();
}

TEST(ServerCrash, BreaksNoPromiseOfARunningService)
{
    const support::own_server server;
    for (unsigned seed = 0; seed != effort(1) && !HasFailure(); ++seed) {
        std::mt19937 random(seed);
        scene<server_place> env(server.connection());
        for (int life = 0; life != 2; ++life) {
            const auto fatal = static_cast<long>(20 + random() % 150);
            // It would wait forever for a claim whose answer was lost, since its clock stands.
            run_traced(env.service(0), [&](long call) {
                if (call == fatal) {
                    server.crash();
                }
                return call == fatal;
            });
            env.next_life();
        }
        env.expect_sound();
    }
}

TEST(Ledger, FindsEachKindOfBrokenPromise)
{
    std::istringstream lines("1 added a 1\n"
                             "1 holds b 1\n1 holds b 2\n"
                             "1 finished c 1\n2 holds c 1\n"
                             "1 in_order d 2\n2 in_order d 1\n"
                             "1 wrong e 1\n"
                             "1 added f 1\n1 holds f 1\n2 holds f 1\n2 leaves f 1\n");
    EXPECT_THAT(ledger(lines).faults,
                ::testing::ElementsAre("b 2 has a second holder beside it", "c 1 has come back",
                                       "d 1 was overtaken", "e 1 got a wrong answer",
                                       "a 1 is lost"));
}

} // namespace
