// What is known afterwards of jobs and messages that did not get done.

#include "support/manual_fixture.hpp"
#include "support/recording_observer.hpp"

#include <chrono>
#include <memory>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class JobDeaths : public support::manual_fixture {
protected:
    const queue queue_ = db_.database().queue("q");
    const transport transport_ = db_.database().transport();
};

TEST_F(JobDeaths, PoisonMessageRecordsItsAttempts)
{
    db_.run(transport_.publish("g", "1"));
    for (int attempt = 0; attempt != 3; ++attempt) {
        static_cast<void>(db_.run(transport_.claim()).detach());
        db_.advance(1min);
    }
    const auto handle = [](message&) -> asio::awaitable<void> {
        ADD_FAILURE() << "it has no attempt left";
        co_return;
    };
    const auto working =
        db_.launch(run(transport_, handle,
                       {.failures = {.destination = to_dead_letters{"q"}, .max_attempts = 3}}));
    const job_info letter = db_.run(queue_.dead_letters().list()).at(0);
    EXPECT_EQ(letter.attempts, 3);
    EXPECT_EQ(letter.max_attempts, 3);
}

TEST_F(JobDeaths, MessageRecordsItsAttempts)
{
    db_.run(transport_.publish("g", "1"));
    db_.run(db_.run(transport_.claim()).nack());
    db_.run(db_.run(transport_.claim()).fail("why", to_dead_letters{"q"}));
    EXPECT_EQ(db_.run(queue_.dead_letters().list()).at(0).attempts, 2);
}

TEST_F(JobDeaths, SweepReportsAndLogsThem)
{
    db_.run(queue_.enqueue("1", {.max_attempts = 1}));
    static_cast<void>(db_.run(queue_.claim({.visibility = 5s})).detach());
    db_.run(queue_.enqueue("2", {.expires_in = 5s}));
    db_.advance(10s);
    const auto events = std::make_shared<support::recording_observer>();
    database_options options = support::manual_database::quick();
    options.observer = events;
    support::manual_database observed = db_.beside(options);
    EXPECT_EQ(observed.run(observed.database().queue("q").sweep_expired()), 2U);
    EXPECT_THAT(events->take_deeds(),
                ::testing::UnorderedElementsAre(HasSubstr("lapsed"), HasSubstr("died q#1"),
                                                HasSubstr("died q#2")));
    EXPECT_THAT(observed.warnings(), ElementsAre(HasSubstr("its worker died")));
}

TEST_F(JobDeaths, PrunedCancellationIsReportedAsGoneAndNotAsFinished)
{
    const std::vector<enqueued_job> jobs =
        db_.run(queue_.enqueue_many(std::vector<new_job>(11'500, new_job{"1"})));
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), jobs.size());
    EXPECT_EQ(db_.run(db_.database().results().wait(jobs.front().id)).outcome, job_outcome::gone);
    EXPECT_EQ(db_.run(db_.database().results().wait(jobs.back().id)).outcome,
              job_outcome::cancelled);
}

TEST_F(JobDeaths, PruningOutcomesSparesKeptJobsAndJobsWithResults)
{
    const queue kept = db_.database().queue("kept");
    db_.run(kept.replace_settings({.keep_finished = 1h}));
    const results ends = db_.database().results();
    const std::vector<std::int64_t> ids{db_.run(kept.enqueue("1")).id,
                                        db_.run(queue_.enqueue("2")).id};
    auto wait = db_.launch(ends.wait_many(ids));
    const queue other = db_.database().queue("other");
    db_.run(other.enqueue_many(std::vector<new_job>(11'500, new_job{"1"})));
    db_.run(other.cancel_many({.all = true}));
    db_.run(ends.save(ids[1], "2"));
    EXPECT_TRUE(db_.run(db_.run(queue_.claim()).ack()));
    EXPECT_TRUE(db_.run(db_.run(kept.claim()).ack()));
    db_.settle();
    EXPECT_THAT(wait.result(),
                ::testing::Each(::testing::Field(&job_end::outcome, job_outcome::finished)));
}

} // namespace
