// Operations on many jobs: they fix their bound first, work in slices, and report their progress.

#include "conformance/queue_fixture.hpp"
#include "support/asio.hpp"
#include "support/run_together.hpp"

#include <skein/parameters.hpp>
#include <skein/worker.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <stdexcept>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using ::testing::ElementsAre;

class BulkOperation : public conformance::queue_fixture {
protected:
    void add_jobs(std::size_t count, const enqueue_options& options = {})
    {
        const std::vector<new_job> jobs(count, {"null", options});
        db_.run(queue_.enqueue_many(jobs));
    }

    void add_dead_letters(std::size_t count)
    {
        add_jobs(count);
        fail_all();
    }

    /// As a worker would that fails every job for good.
    void fail_all()
    {
        std::vector<job> jobs = db_.run(queue_.claim_many_within(0s, 500));
        for (; !jobs.empty(); jobs = db_.run(queue_.claim_many_within(0s, 500))) {
            support::run_together(db_, jobs, [](job& one) { return one.fail("again"); });
        }
    }

    /// Runs an operation until it has reported its first slice.
    template <class Result>
    support::operation<Result> start_first_slice(asio::awaitable<Result> bulk)
    {
        support::operation<Result> started = db_.start(std::move(bulk));
        while (reported_.empty()) {
            db_.poll(1);
        }
        return started;
    }

    std::vector<std::size_t> reported_;
    const progress_callback record_{[this](std::size_t count) { reported_.push_back(count); }};
    const dead_letters letters_ = queue_.dead_letters();
};

TEST_F(BulkOperation, CancelsNoJobThatIsEnqueuedMeanwhile)
{
    add_jobs(2200);
    auto cancelling = start_first_slice(queue_.cancel_many({.all = true}, record_));
    const std::int64_t late = enqueue();
    EXPECT_EQ(cancelling.result(), 2200U);
    EXPECT_EQ(state_of(late), "pending");
}

TEST_F(BulkOperation, ChangesNoJobThatIsEnqueuedMeanwhile)
{
    add_jobs(2200);
    auto changing = start_first_slice(queue_.change_many({.all = true}, {.priority = 7}, record_));
    const std::int64_t late = enqueue();
    EXPECT_EQ(changing.result(), 2200U);
    EXPECT_EQ(info_of(late).priority, 0);
}

TEST_F(BulkOperation, RedrivesEachDeadLetterOnceBesideAWorkerThatFailsThemAgain)
{
    add_dead_letters(1600);
    const auto fail = [](job&) -> asio::awaitable<void> {
        throw permanent_failure("again");
        co_return;
    };
    auto worker = db_.launch(run(queue_, fail, {.concurrency = 500}));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1600U);
    EXPECT_EQ(counts().dead, 1600U);
    worker.cancel();
    db_.settle();
}

TEST_F(BulkOperation, PurgesNoDeadLetterThatDiesMeanwhile)
{
    add_dead_letters(2200);
    enqueue();
    job doomed = claim();
    auto purging = start_first_slice(letters_.purge_many({.all = true}, record_));
    db_.run(doomed.fail("late"));
    EXPECT_EQ(purging.result(), 2200U);
    EXPECT_EQ(state_of(doomed.id()), "dead: late");
}

TEST_F(BulkOperation, ChangesInSlicesOf500)
{
    add_jobs(1200);
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.priority = 7}, record_)), 1200U);
    EXPECT_THAT(reported_, ElementsAre(500, 1000, 1200));
}

TEST_F(BulkOperation, CancelsInSlicesOf500)
{
    add_jobs(1200);
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true}, record_)), 1200U);
    EXPECT_THAT(reported_, ElementsAre(500, 1000, 1200));
}

TEST_F(BulkOperation, RedrivesInSlicesOf500)
{
    add_dead_letters(1200);
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true}, record_)), 1200U);
    EXPECT_THAT(reported_, ElementsAre(500, 1000, 1200));
}

TEST_F(BulkOperation, PurgesInSlicesOf500)
{
    add_dead_letters(1200);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true}, record_)), 1200U);
    EXPECT_THAT(reported_, ElementsAre(500, 1000, 1200));
}

TEST_F(BulkOperation, ChangesAllJobsOfALimitedKey)
{
    add_jobs(600, {.concurrency = {.key = "k", .limit = 3}});
    EXPECT_EQ(db_.run(queue_.change_many({.concurrency_key = "k"}, {.priority = 7})), 600U);
    EXPECT_EQ(db_.run(queue_.claim_many_within(0s, 10)).size(), 3U);
}

TEST_F(BulkOperation, GoesOnPastASliceOfJobsThatItCannotChange)
{
    add_jobs(501);
    const std::vector<job> held = db_.run(queue_.claim_many_within(0s, 500));
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.priority = 7})), 1U);
}

TEST_F(BulkOperation, HasReportedWhatWasDoneWhenItIsCancelled)
{
    add_jobs(2200);
    auto cancelling = start_first_slice(queue_.cancel_many({.all = true}, record_));
    cancelling.cancel();
    db_.settle();
    EXPECT_EQ(cancelling.error(), support::operation_aborted);
    EXPECT_EQ(live_jobs(), 2200 - reported_.back());
}

TEST_F(BulkOperation, EndsWithTheExceptionOfItsProgressCallback)
{
    add_jobs(1200);
    const auto give_up = [](std::size_t /*count*/) { throw std::range_error("enough"); };
    EXPECT_THROW(db_.run(queue_.cancel_many({.all = true}, give_up)), std::range_error);
    EXPECT_EQ(live_jobs(), 700U);
}

TEST_F(BulkOperation, IdFilterCombinesWithTheOtherConditions)
{
    add_jobs(1100);
    const std::int64_t urgent = enqueue("null", {.priority = 1});
    const std::vector<std::int64_t> ids{urgent, 1050, 2, 9999, 2};
    EXPECT_EQ(db_.run(queue_.count({.ids = ids})), 3U);
    EXPECT_EQ(db_.run(queue_.change_many({.ids = ids}, {.due = 1h})), 3U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.min_priority = 1, .ids = ids})), 1U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.ids = ids})), 2U);
    const std::vector<std::int64_t> none;
    EXPECT_EQ(db_.run(queue_.cancel_many({.ids = none})), 0U);
    EXPECT_EQ(counts().pending, 1098U);
}

TEST_F(BulkOperation, IdFilterSparesOtherDeadLettersOfTheSameSecond)
{
    add_dead_letters(600);
    const std::vector<std::int64_t> ids{590, 3};
    const std::vector<std::int64_t> others{4, 3};
    EXPECT_THAT(conformance::ids_of(db_.run(letters_.list({.ids = others}))), ElementsAre(3, 4));
    EXPECT_EQ(db_.run(letters_.purge_many({.ids = ids})), 2U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.ids = others})), 1U);
    EXPECT_EQ(counts().dead, 597U);
}

} // namespace
