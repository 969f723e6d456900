#include "conformance/findings.hpp"
#include "conformance/worker/batch_fixture.hpp"

#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;

/// Handlers whose destination is offline at first.
class DestinationOutage : public conformance::batch_fixture {
protected:
    using job_handler = std::function<asio::awaitable<void>(job&)>;

    void connect() const
    {
        if (is_offline_) {
            throw unavailable("no uplink");
        }
    }

    /// Passes the longest pause, and forgets the calls before it.
    void go_online()
    {
        is_offline_ = false;
        calls_.clear();
        batches_.clear();
        db_.pass(30s, 10s);
    }

    bool is_offline_ = true;
    std::vector<std::int64_t> calls_;
    job_handler send_ = [this](job& held) -> asio::awaitable<void> {
        calls_.push_back(held.id());
        connect();
        if (held.payload() == "0") {
            throw std::runtime_error("refused");
        }
        if (waits_at_gate_) {
            co_await gate_.pass();
        }
    };
};

TEST_F(DestinationOutage, IsOutlastedByTheDefaultAttemptsAndBackoff)
{
    duration shortest_life{0};
    for (std::int64_t failures = 1; failures != queue_options().max_attempts; ++failures) {
        shortest_life += backoff().delay(failures, 0);
    }
    EXPECT_GE(shortest_life, 21min);

    is_offline_ = false;
    for (int count = 0; count != 10; ++count) {
        db_.run(db_.database().queue("q").enqueue("0"));
    }
    auto run = start(send_);
    db_.advance(2400ms);
    EXPECT_EQ(calls_.size(), 10U) << "no pause is shorter than half of its bound";
    db_.pass(5min, 10s);
    EXPECT_EQ(live_jobs(), 10U);
    stop(run);
}

TEST_F(DestinationOutage, IsOutlastedByAClaimLoopThatRetriesWithoutNamingADelay)
{
    add_jobs(1);
    for (const auto pause : {5s, 10s}) {
        job held = claim();
        db_.run(pause == 5s ? held.retry() : db_.database().transaction([&](transaction& tx) {
            return held.retry(tx);
        }));
        db_.advance(pause - 1ms);
        EXPECT_TRUE(is_empty());
        db_.advance(1ms);
    }
    EXPECT_EQ(claim().attempt(), 3);
}

TEST_F(DestinationOutage, CostsNoAttemptAndKeepsTheOrderOfJobs)
{
    add_jobs(5);
    auto run = start(send_, {.concurrency = 1, .prefetch = 3});
    db_.pass(2min, 4s);
    EXPECT_THAT(calls_, Each(1));
    EXPECT_THAT(calls_.size(), AllOf(::testing::Ge(10U), ::testing::Le(16U)));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("unavailable: no uplink")));
    expect_given_back(1);
    expect_given_back(2);
    go_online();
    EXPECT_THAT(calls_, ElementsAre(1, 2, 3, 4, 5));
    stop(run);
}

TEST_F(DestinationOutage, IsProbedWithOneCallUntilOneSucceeds)
{
    enqueue("0", {.max_attempts = 1});
    add_jobs(4, {.max_attempts = 1});
    auto run = start(send_);
    add_jobs(1);
    EXPECT_EQ(calls_.size(), 5U);
    waits_at_gate_ = true;
    go_online();
    EXPECT_THAT(calls_, ElementsAre(1, 2)) << "another failure is no success";
    db_.pass(50s, 10s);
    EXPECT_THAT(calls_, ElementsAre(1, 2, 3)) << "a long probe does not stop all work";
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(counts().dead, 1U);
    stop(run);
}

TEST_F(DestinationOutage, IsNamedByWhyAndCheckWhileItLasts)
{
    const auto names_outage = Contains(AllOf(Field(&job_reason::kind, reason_kind::unavailable),
                                             Field(&job_reason::what, HasSubstr("no uplink"))));
    add_jobs(1);
    const std::int64_t later = enqueue("2", {.due = 1h});
    auto run = start(send_);
    db_.pass(4s, 1s);
    EXPECT_THAT(db_.run(db_.database().explain_job(1)).reasons, names_outage);
    EXPECT_THAT(support::findings_of(db_, {.max_job_age = 1s}),
                Contains(AllOf(Field(&finding::level, log_level::warning),
                               Field(&finding::what, HasSubstr("no uplink")))));
    go_online();
    EXPECT_THAT(db_.run(db_.database().explain_job(later)).reasons, ::testing::Not(names_outage));
    stop(run);
}

TEST_F(DestinationOutage, GivesBackTheUnmarkedJobsOfABatchInTheirOrder)
{
    action_ = [this](batch<int>& jobs) {
        if (jobs[0].payload() == 1) {
            jobs[0].mark_done();
        }
        connect();
    };
    add_jobs(8);
    auto run = start_batches({.max_size = 3, .max_wait = 1h});
    db_.advance(1s);
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "2"));
    expect_given_back(3);
    go_online();
    EXPECT_THAT(batches_, ElementsAre("2", "3 4 5", "6 7 8"));
    stop(run);
}

TEST_F(DestinationOutage, PausesABatchHandlerThatHasMarkedAllItsJobs)
{
    action_ = [this](batch<int>& jobs) {
        if (batches_.size() == 1) {
            jobs[0].mark_retried("no answer");
        } else {
            jobs[0].mark_done();
        }
        connect();
    };
    add_jobs(2);
    auto run = start_batches({.max_size = 1});
    expect_given_back(1);
    db_.advance(1s);
    EXPECT_THAT(batches_, ElementsAre("1", "1"));
    EXPECT_EQ(state_of(1), "gone");
    stop(run);
}

TEST_F(DestinationOutage, OnlyPostponesTheJobIfItIsAFullDisk)
{
    send_ = [this](job& held) -> asio::awaitable<void> {
        calls_.push_back(held.id());
        throw error(errc::disk_full, "no room");
        co_return;
    };
    add_jobs(1, {.max_attempts = 1});
    auto run = start(send_);
    db_.pass(16s, 1s);
    EXPECT_EQ(calls_.size(), 3U);
    EXPECT_EQ(state_of(1), "scheduled");
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("is postponed: no room")));
    stop(run);
}

TEST_F(DestinationOutage, CostsMessagesNoAttempt)
{
    const transport mails = db_.database().transport();
    for (const char* const group : {"a", "b", "a"}) {
        db_.run(mails.publish(group, "1"));
    }
    const auto send = [this](message& held) -> asio::awaitable<void> {
        calls_.push_back(held.seq());
        connect();
        co_return;
    };
    auto run = db_.launch(skein::run(
        mails, send, {.failures = {.destination = to_dead_letters{"q"}, .max_attempts = 1}}));
    db_.pass(3s, 1s);
    EXPECT_EQ(calls_.size(), 5U);
    go_online();
    EXPECT_THAT(calls_, ::testing::UnorderedElementsAre(1, 2, 3));
    EXPECT_EQ(counts().dead, 0U);
    stop(run);
}

TEST_F(DestinationOutage, EndsADrainAndDelaysNoStop)
{
    add_jobs(3);
    EXPECT_EQ(db_.run(skein::testing::drain(queue_, send_)),
              skein::testing::drain_counts{.snoozed = 1});
    auto run = start(send_);
    stop(run);
    expect_given_back(1);
}

} // namespace
