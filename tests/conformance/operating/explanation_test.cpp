#include "conformance/worker/handler_fixtures.hpp"
#include "support/refusal.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ExplainJob : public conformance::worker_lease_fixture {
protected:
    std::vector<job_reason> reasons(std::int64_t id)
    {
        return db_.run(db_.database().explain_job(id)).reasons;
    }

    std::string kinds(std::int64_t id)
    {
        std::string names;
        for (const job_reason& reason : reasons(id)) {
            names += (names.empty() ? "" : " ") + to_string(reason.kind);
        }
        return names;
    }
};

TEST_F(ExplainJob, CreatesNoTables)
{
    EXPECT_EQ(kinds(7), "unknown");
    EXPECT_THAT(db_.run(db_.database().workers()), IsEmpty());
    EXPECT_THAT(db_.run(queue_.dead_letters().errors()), IsEmpty());
    EXPECT_FALSE(db_.run(db_.database().transport().peek("g")));
    EXPECT_THAT(db_.run(db_.database().inspect()).additions, IsEmpty());
}

TEST_F(ExplainJob, GivesEveryReasonThatApplies)
{
    const std::int64_t id = enqueue("1", {.due = 5min});
    db_.run(queue_.pause());
    EXPECT_EQ(kinds(id), "paused not_due no_worker");
    EXPECT_EQ(reasons(id).at(1).what, "it is not due for another 5 min");
}

TEST_F(ExplainJob, CountsTheJobsAheadInTheOrderOfClaims)
{
    auto run = start_waiting(2, {.concurrency = 1, .worker = "w"});
    const std::int64_t id = enqueue();
    enqueue();
    enqueue("1", {.priority = -1});
    enqueue("1", {.due = 1h, .priority = 1});
    const std::int64_t first = enqueue("1", {.due = 1s, .priority = 1});
    db_.advance(2s);
    EXPECT_EQ(kinds(id), "queued");
    EXPECT_EQ(reasons(id).at(0).what, "2 jobs are ahead of it (1 worker, 1 of 1 slot in use)");
    EXPECT_THAT(reasons(first).at(0).what, HasSubstr("it is next"));
    EXPECT_THAT(reasons(1).at(0).what, HasSubstr("running on the worker \"w\": attempt 1 of 3"));
    gate_.open();
    stop(run);
}

TEST_F(ExplainJob, NamesTheHoldersOfAFullKey)
{
    for (int count = 0; count != 4; ++count) {
        enqueue("1", {.concurrency = {.key = "tenant", .limit = 2}});
    }
    const job holder = claim({.worker = "w"});
    EXPECT_EQ(kinds(4), "key_full no_worker");
    EXPECT_THAT(reasons(4).at(0).blocking_jobs, ElementsAre(1, 2));
    EXPECT_THAT(reasons(4).at(0).what,
                HasSubstr("\"tenant\" is full, with a limit of 2: it is held by job 1 on \"w\""));
}

TEST_F(ExplainJob, NamesTheFullKeyOfAJobThatHasJustFallenDue)
{
    enqueue("1", {.concurrency = {.key = "tenant"}});
    const std::int64_t id = enqueue("1", {.due = 1s, .concurrency = {.key = "tenant"}});
    const job holder = claim({.worker = "w"});
    db_.advance(1s);
    EXPECT_EQ(kinds(id), "key_full no_worker");
}

TEST_F(ExplainJob, KnowsThatAJobWithoutADelayIsDueAfterTheClockIsSetBack)
{
    const std::int64_t id = enqueue();
    db_.clock().set_wall(db_.now() - 1min);
    EXPECT_EQ(kinds(id), "no_worker queued");
    db_.run(queue_.pause());
    EXPECT_EQ(kinds(id), "paused no_worker");
}

TEST_F(ExplainJob, SaysWhenTheLeaseOfAKeyHolderEndsAndThatItsWorkerIsDead)
{
    for (int count = 0; count != 2; ++count) {
        enqueue("1", {.concurrency = {.key = "tenant", .limit = 1}});
    }
    auto run = start_waiting(0, {.worker = "w", .visibility = 100s});
    EXPECT_THAT(reasons(2).at(0).what, HasSubstr("job 1 on \"w\" (its lease ends in 100 s)"));
    support::manual_database observer = db_.beside(); // only this one runs from now on
    observer.advance(91s);
    EXPECT_THAT(observer.run(observer.database().explain_job(2)).reasons.at(0).what,
                HasSubstr("job 1 on \"w\" (that worker is dead, and its lease ends in 9 s)"));
    gate_.open();
    stop(run);
}

TEST_F(ExplainJob, NamesTheRateLimit)
{
    enqueue("0");
    const std::int64_t id = enqueue("0");
    const rate_limit limit = db_.database().rate_limit("mail server", paced(1, 1h));
    auto run = start(throttled(limit, conformance::act), {.concurrency = 1});
    EXPECT_EQ(kinds(id), "rate_limited");
    EXPECT_THAT(reasons(id).at(0).what, HasSubstr("of the rate limit \"mail server\""));
    stop(run);
}

TEST_F(ExplainJob, NamesTheStoredSettingsThatDelayIt)
{
    db_.run(queue_.replace_settings({.concurrency = 1, .key_concurrency = 2}));
    db_.run(queue_.replace_settings("slow", {.concurrency = 1}));
    for (const char* const key : {"slow", "slow", "other", "other", "other"}) {
        enqueue("1", {.concurrency = {.key = key}});
    }
    job first = claim();
    EXPECT_EQ(kinds(3), "no_worker queue_at_limit queued");
    EXPECT_THAT(reasons(5).at(0).what, HasSubstr("\"other\" is full, with a limit of 2"));
    EXPECT_EQ(kinds(2), "key_full no_worker");
    EXPECT_THAT(reasons(2).at(0).what, HasSubstr("\"slow\" is full, with a limit of 1"));
    db_.run(first.ack());
    EXPECT_EQ(kinds(3), "no_worker queued");
    db_.run(queue_.replace_settings({.rate = paced(1, 1h)}));
    db_.run(claim().ack());
    EXPECT_EQ(kinds(4), "no_worker rate_limited queued");
}

TEST_F(ExplainJob, FollowsAJobToItsEnd)
{
    const std::int64_t id = enqueue();
    db_.run(claim().retry(10s, "no route"));
    EXPECT_THAT(reasons(id).at(0).what, HasSubstr("attempt 1 of 3 has failed: \"no route\""));
    db_.advance(10s);
    for (const char* const expected : {"lease_lapsed crash_suspect no_worker queued", "expired"}) {
        static_cast<void>(claim({.visibility = 1s}).detach());
        db_.advance(2s);
        EXPECT_EQ(kinds(id), expected);
    }
    db_.run(queue_.sweep_expired());
    EXPECT_EQ(kinds(id), "dead");
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_EQ(kinds(id), "no_worker queued");
    db_.run(queue_.cancel(id));
    EXPECT_EQ(reasons(id).at(0).what, "it was cancelled");
}

class ParkedGroup : public conformance::queue_fixture {
protected:
    ParkedGroup()
    {
        const headers trace{{"trace", "7"}};
        db_.run(orders_.publish("g", "1", {.headers = trace}));
        db_.run(orders_.publish("g", "2"));
    }

    bool skip(std::int64_t seq) { return db_.run(orders_.skip("g", seq, to_dead_letters{"q"})); }

    const transport orders_ = db_.database().transport();
};

TEST_F(ParkedGroup, ShowsItsFirstMessageWithItsErrorAndGoesOnAfterASkip)
{
    const auto handler = [](message& received) -> asio::awaitable<void> {
        if (received.payload() == "1") {
            throw permanent_failure("no such order");
        }
        co_return;
    };
    auto run = db_.launch(skein::run(orders_, handler));
    db_.advance(2s);
    EXPECT_EQ(db_.run(db_.database().workers()).at(0).transport, "harel");
    const message_info first = db_.run(orders_.peek("g")).value();
    EXPECT_EQ(first.payload, "1");
    EXPECT_EQ(first.headers.at("trace"), "7");
    EXPECT_EQ(first.last_error, "no such order");

    EXPECT_TRUE(skip(first.seq));
    EXPECT_FALSE(db_.run(orders_.peek("g"))) << "the worker has handled the second one";
    const auto letters = db_.run(queue_.dead_letters().list());
    ASSERT_THAT(letters, SizeIs(1));
    EXPECT_EQ(letters.front().payload, "1");
    EXPECT_EQ(letters.front().last_error, "no such order");
    run.cancel();
    db_.settle();
}

TEST_F(ParkedGroup, SkipRemovesOnlyAFirstMessageWithTheGivenId)
{
    message first = db_.run(orders_.claim());
    EXPECT_FALSE(skip(1)) << "it is in flight";
    db_.run(first.nack(1h));
    EXPECT_FALSE(skip(2));
    support::expect_refused("group", [&] { return orders_.skip("g", 1, to_group{"g"}); });
    EXPECT_TRUE(skip(1));
    db_.run(db_.run(orders_.claim()).nack(1h));
    EXPECT_FALSE(skip(1));
    EXPECT_TRUE(db_.run(orders_.skip("g", 2, to_group{"aside"})));
    EXPECT_EQ(db_.run(orders_.peek("aside"))->headers.at("skein-error"), "skipped");
    EXPECT_EQ(db_.run(orders_.counts()).groups, 1U);
}

} // namespace
