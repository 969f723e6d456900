#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

/// Jobs and messages that a worker held when it died.
class WorkerAfterACrash : public conformance::worker_fixture {
protected:
    /// As a worker that claims these jobs and dies.
    void crash_with(std::size_t count)
    {
        for (job& claimed : db_.run(queue_.claim_many(count, {.visibility = 10s}))) {
            static_cast<void>(claimed.detach());
        }
        db_.advance(11s);
    }

    void enqueue_suspects(std::size_t count)
    {
        for (std::size_t number = 1; number <= count; ++number) {
            enqueue(std::to_string(number), {.max_attempts = 2});
        }
        crash_with(count);
    }

    /// Jobs with the payload 0 end at once, and the others wait at the gate.
    auto handler()
    {
        return [this](job& held) -> asio::awaitable<void> {
            seen_.emplace_back(held.payload());
            if (held.payload() != "0") {
                co_await gate_.pass();
            }
        };
    }

    std::vector<std::string> seen_;
};

TEST_F(WorkerAfterACrash, LeasesOneSuspectAtATimeAndGoesOnWithOtherJobs)
{
    enqueue_suspects(3);
    enqueue("0");
    auto run = start(handler());
    EXPECT_THAT(seen_, ElementsAre("1", "0"));
    db_.pass(5s, 1s);
    enqueue("0", {.due = 200ms});
    db_.advance(200ms);
    EXPECT_THAT(seen_, ElementsAre("1", "0", "0"));
    EXPECT_EQ(info_of(2).attempts, 1);
    EXPECT_EQ(db_.run(db_.database().explain_job(2)).reasons.at(1).kind,
              reason_kind::crash_suspect);

    gate_.open();
    db_.settle();
    EXPECT_THAT(seen_, ElementsAre("1", "0", "0", "2", "3")) << "no time has to pass";
    EXPECT_EQ(counts().dead, 0U);
    stop(run);
}

TEST_F(WorkerAfterACrash, StartsASuspectBesideHandlersThatAreRunning)
{
    enqueue("1", {.max_attempts = 2});
    static_cast<void>(claim({.visibility = 10s}).detach());
    enqueue("2");
    auto run = start(handler());
    db_.advance(11s);
    enqueue("0");
    EXPECT_THAT(seen_, ElementsAre("2", "1", "0"));
    gate_.open();
    stop(run);
}

TEST_F(WorkerAfterACrash, KnowsASuspectAfterAPauseAChangeOrARelease)
{
    enqueue_suspects(3);
    EXPECT_TRUE(db_.run(claim().release()));
    EXPECT_TRUE(db_.run(queue_.change(2, {.priority = 1})));
    db_.run(queue_.pause());
    EXPECT_TRUE(is_empty());
    db_.run(queue_.resume());
    auto run = start(handler(), {.prefetch = 5});
    db_.pass(2s, 1s);
    EXPECT_THAT(seen_, ElementsAre("2"));
    EXPECT_EQ(counts().processing - counts().lapsed, 1U);
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(WorkerAfterACrash, KnowsASuspectThatAwaitsTheTurnOfItsKey)
{
    enqueue("1", {.max_attempts = 2});
    enqueue("2", {.max_attempts = 2, .concurrency = {.key = "k"}});
    crash_with(2);
    enqueue("0", {.priority = 1, .concurrency = {.key = "k"}});
    auto run = start(handler());
    db_.pass(2s, 1s);
    EXPECT_THAT(seen_, ElementsAre("0", "1"));
    gate_.open();
    db_.settle();
    EXPECT_THAT(seen_, ElementsAre("0", "1", "2"));
    stop(run);
}

TEST_F(WorkerAfterACrash, SharesItsOneSuspectWithTheOtherRunsOfItsDatabaseObject)
{
    const queue other = db_.database().queue("other");
    db_.run(other.enqueue("2", {.max_attempts = 2}));
    static_cast<void>(db_.run(other.claim({.visibility = 10s})).detach());
    enqueue_suspects(1);
    auto first = start(handler());
    auto second = db_.launch(skein::run(other, handler()));
    db_.pass(2s, 1s);
    EXPECT_THAT(seen_, ElementsAre("1"));
    gate_.open();
    db_.settle();
    db_.pass(3s, 1s);
    EXPECT_THAT(seen_, ElementsAre("1", "2"));
    stop(first);
    stop(second);
}

TEST_F(WorkerAfterACrash, GoesOnIfASuspectWaitsForRoomInAQueueThatIsFullOfSuspects)
{
    const queue next = db_.database().queue("next");
    db_.run(next.replace_settings({.max_jobs = 1}));
    db_.run(next.enqueue("0", {.max_attempts = 2}));
    static_cast<void>(db_.run(next.claim({.visibility = 10s})).detach());
    enqueue_suspects(3);
    auto first = start([&](job& /*held*/) -> asio::awaitable<void> { co_await next.enqueue("0"); });
    auto second = db_.launch(skein::run(next, handler()));
    db_.pass(15s, 1s);
    EXPECT_EQ(seen_.size(), 4U);
    EXPECT_EQ(live_jobs(), 0U);
    stop(first);
    stop(second);
}

TEST_F(WorkerAfterACrash, StartsTheNextSuspectOfAQueueAfterAMinute)
{
    enqueue_suspects(3);
    auto run = start(handler());
    db_.pass(55s, 5s);
    EXPECT_THAT(seen_, ElementsAre("1"));
    db_.pass(10s, 5s);
    EXPECT_THAT(seen_, ElementsAre("1", "2"));
    gate_.open();
    stop(run);
}

TEST_F(WorkerAfterACrash, DoesNotKeepClaimsWithAFixedLeaseFromTakingSuspects)
{
    enqueue_suspects(3);
    auto run = start(handler());
    EXPECT_EQ(db_.run(queue_.claim_many_within(0s, 3, {.visibility = 10s})).size(), 2U);
    gate_.open();
    stop(run);
}

TEST_F(WorkerAfterACrash, LeasesOneSuspectMessageAtATimeAndGoesOnWithOtherGroups)
{
    const transport mails = db_.database().transport();
    for (const char* group : {"a", "b", "c"}) {
        db_.run(mails.publish(group, "1"));
    }
    for (message& claimed : db_.run(mails.claim_many(3, {.visibility = 10s}))) {
        static_cast<void>(claimed.detach());
    }
    db_.advance(11s);
    const auto handle_message = [this](message& held) {
        seen_.emplace_back(held.group());
        return gate_.pass();
    };
    const message_worker_options twice{
        .failures = {.destination = to_dead_letters{"q"}, .max_attempts = 2}};
    auto run = db_.launch(skein::run(mails, handle_message, twice));
    db_.pass(2s, 1s);
    db_.run(mails.publish("d", "1"));
    EXPECT_THAT(seen_, ElementsAre("a", "d"));
    gate_.open();
    db_.pass(5s, 1s);
    EXPECT_THAT(seen_, UnorderedElementsAre("a", "b", "c", "d"));
    EXPECT_EQ(counts().dead, 0U);
    stop(run);
}

TEST_F(WorkerAfterACrash, SaysInTheDeadLetterAndInTheLogThatAWorkerHasDied)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 1});
    crash_with(1);
    auto run = start_retrying([](job& /*held*/) -> asio::awaitable<void> { co_return; });
    EXPECT_THAT(info_of(id).last_error, ::testing::Optional(HasSubstr("its worker died")));
    EXPECT_THAT(db_.warnings(), ElementsAre(AllOf(HasSubstr("of 'q' is a dead letter"),
                                                  HasSubstr("its worker died"))));
    stop(run);
}

} // namespace
