#include "conformance/queue_fixture.hpp"

#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::Field;

/// The attempts and the lapses that users see.
class JobAttempts : public conformance::queue_fixture {
protected:
    std::string attempts_of(std::int64_t id)
    {
        const job_info info = info_of(id);
        return std::to_string(info.attempts) + " of " + std::to_string(info.max_attempts);
    }

    void give_back_twice()
    {
        EXPECT_TRUE(db_.run(claim().release()));
        EXPECT_TRUE(db_.run(claim().snooze(0s)));
    }

    void let_lease_lapse()
    {
        static_cast<void>(claim({.visibility = 10s}).detach());
        db_.advance(11s);
    }
};

TEST_F(JobAttempts, ExcludeReleasesAndSnoozesInLiveJobsErrorsAndDeadLetters)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 2});
    give_back_twice();
    EXPECT_EQ(attempts_of(id), "0 of 2");
    EXPECT_EQ(db_.run(claim().retry(0s, "first")), retry_outcome::waiting);
    give_back_twice();

    job last = db_.run(queue_.attach(claim().detach())).value();
    EXPECT_EQ(last.attempt(), 2);
    EXPECT_EQ(last.max_attempts(), 2);
    EXPECT_EQ(db_.run(last.retry(0s, "second")), retry_outcome::dead);
    EXPECT_EQ(attempts_of(id), "2 of 2");
    const auto both =
        ElementsAre(Field(&attempt_error::attempt, 1), Field(&attempt_error::attempt, 2));
    EXPECT_THAT(info_of(id).errors, both);

    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_EQ(attempts_of(id), "0 of 2");
    EXPECT_THAT(info_of(id).errors, both);
}

TEST_F(JobAttempts, AreKeptWithAFinishedJob)
{
    db_.run(queue_.replace_settings({.keep_finished = 1h}));
    const std::int64_t id = enqueue();
    give_back_twice();
    let_lease_lapse();
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(attempts_of(id), "2 of 3");
    EXPECT_EQ(info_of(id).lapses, 1);
}

TEST_F(JobAttempts, MayBeTheLargestNumber)
{
    constexpr std::int64_t largest = std::numeric_limits<std::int64_t>::max();
    const std::int64_t id = enqueue("1", {.max_attempts = largest});
    give_back_twice();
    EXPECT_EQ(attempts_of(id), "0 of " + std::to_string(largest));
}

TEST_F(JobAttempts, HaveTheirLapsesCountedByWhateverEndsTheLease)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 4});
    let_lease_lapse();
    let_lease_lapse();
    EXPECT_EQ(info_of(id).lapses, 1) << "a claim";

    EXPECT_TRUE(db_.run(queue_.change(id, {.priority = 1})));
    EXPECT_EQ(info_of(id).lapses, 2) << "a change";

    let_lease_lapse();
    db_.run(queue_.pause());
    EXPECT_TRUE(is_empty());
    db_.run(queue_.resume());
    EXPECT_EQ(info_of(id).lapses, 3) << "a pause";

    let_lease_lapse();
    EXPECT_TRUE(is_empty());
    EXPECT_EQ(info_of(id).state, job_state::dead);
    EXPECT_EQ(info_of(id).lapses, 4) << "the death of the job";
}

TEST_F(JobAttempts, HaveALapseCountedWhenTheJobIsOvertakenInItsKey)
{
    const std::int64_t id = enqueue("1", {.concurrency = {.key = "k"}});
    let_lease_lapse();
    const std::int64_t urgent = enqueue("2", {.priority = 1, .concurrency = {.key = "k"}});
    const job overtaking = claim();
    EXPECT_EQ(overtaking.id(), urgent);
    EXPECT_EQ(info_of(id).lapses, 1);
}

TEST_F(JobAttempts, BeginAgainWithoutLapsesAfterANewPayloadOrARedrive)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 2});
    let_lease_lapse();
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_EQ(attempts_of(id), "0 of 2");
    EXPECT_EQ(info_of(id).lapses, 0);

    let_lease_lapse();
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(info_of(id).lapses, 1);
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_EQ(info_of(id).lapses, 0);
}

} // namespace
