// The jobs that a full queue drops, as its observer sees them.

#include "conformance/observer/observer_fixture.hpp"

#include <skein/skein.hpp>

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// The queue is full with the jobs 1 and 2.
class ObservedDrops : public conformance::observer_fixture {
protected:
    ObservedDrops()
    {
        enqueue(of_kind("mail", "1"));
        enqueue("2", {.unique = {.key = "second"}});
        limit_to(2);
        static_cast<void>(take());
    }

    void limit_to(std::int64_t jobs)
    {
        db_.run(queue_.replace_settings(
            {.max_jobs = jobs, .max_bytes = 100, .when_full = overflow_policy::drop_oldest}));
    }

    static constexpr const char* first_dropped = "dropped q#1<mail>";
};

TEST_F(ObservedDrops, FollowEveryKindOfEnqueue)
{
    enqueue();
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#3 by program", first_dropped));
    enqueue("4", {.priority = -1});
    EXPECT_THAT(take_deeds(), ElementsAre("dropped q#4"));
    db_.run(queue_.enqueue_many(std::vector<std::string>(3, "null")));
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#6 by program", "enqueued q#7 by program",
                                          "dropped q#2", "dropped q#3", "dropped q#5"));
    limit_to(1);
    enqueue("8", {.concurrency = {.key = "k"}});
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#8 by program", "dropped q#6", "dropped q#7"));
    EXPECT_EQ(db_.run(queue_.usage()).dropped_jobs, 7);
}

TEST_F(ObservedDrops, AreReportedOnlyOnceCommitted)
{
    const auto failing = [&](transaction& tx) {
        queue_.enqueue(tx, "3");
        throw std::runtime_error("mine");
    };
    EXPECT_THROW(transact(failing), std::runtime_error);
    const std::vector<std::string> refused{"3", std::string(101, '7')};
    EXPECT_THROW(db_.run(queue_.enqueue_many(refused)), error);
    EXPECT_THAT(take_deeds(), IsEmpty());
    transact([&](transaction& tx) { queue_.enqueue(tx, "3"); });
    EXPECT_THAT(take_deeds(), ElementsAre(::testing::StartsWith("enqueued"), first_dropped));
}

TEST_F(ObservedDrops, FollowALargerPayload)
{
    const std::string large(90, '7');
    EXPECT_TRUE(db_.run(queue_.change(2, {.payload = large})));
    EXPECT_THAT(take_deeds(), ElementsAre(first_dropped));
}

TEST_F(ObservedDrops, FollowChildren)
{
    job parent = claim();
    static_cast<void>(take());
    const std::vector<std::string> children{"3"};
    db_.run(parent.enqueue_children("split", queue_, children));
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#3 by program", "dropped q#2"));
}

TEST_F(ObservedDrops, FollowSchedules)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("beat", "q", "@every 10s", "null"));
    db_.run(schedules.run_now("beat"));
    EXPECT_THAT(take_deeds(),
                ElementsAre("enqueued q#3 by schedule with skein-occurrence=1970-01-01T00:01:40Z",
                            first_dropped));
    const auto running = db_.launch(schedules.run());
    db_.advance(10s);
    EXPECT_THAT(take_deeds(),
                ElementsAre("enqueued q#4 by schedule with skein-occurrence=1970-01-01T00:01:50Z",
                            "dropped q#2"));
}

} // namespace
