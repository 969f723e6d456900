#include "conformance/queue/job_fixtures.hpp"
#include "support/asio.hpp"
#include "support/statement_counter.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class WaitAll : public conformance::result_waiting_fixture {
protected:
    template <class End>
    static std::vector<std::string> describe(const std::vector<End>& ends)
    {
        std::vector<std::string> texts;
        texts.reserve(ends.size());
        for (const End& reported : ends) {
            const std::optional<job_end> end(reported);
            texts.push_back(end ? conformance::text_of(*end) : "live");
        }
        return texts;
    }

    /// The statements that a wait for so many jobs runs while another process finishes them one by
    /// one, in order or in reverse.
    std::size_t count_statements(std::size_t children, bool is_reversed)
    {
        std::vector<std::int64_t> ids = enqueue_many(children);
        auto wait = db_.launch(results_.wait_many(ids));
        if (is_reversed) {
            std::ranges::reverse(ids);
        }
        support::manual_database other = db_.beside();
        const support::statement_counter counter(db_.handle());
        for (const std::int64_t id : ids) {
            other.run(other.database().results().save(id, "1"));
            db_.advance(1ms);
        }
        db_.await_foreign_commit(wait);
        return counter.count();
    }
};

TEST_F(WaitAll, EndsWithTheLastJobHoweverEachOneEnds)
{
    const std::int64_t expiring = enqueue("1", {.priority = -1, .expires_in = 10s});
    const std::vector<std::int64_t> others = enqueue_many(4);
    const std::vector<std::int64_t> ids{others[3], others[2], expiring, others[1],
                                        others[0], others[3], 1000};
    auto wait = db_.launch(results_.wait_many(ids));
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_TRUE(db_.run(claim().fail("broken")));
    EXPECT_TRUE(db_.run(queue_.cancel(others[2])));
    save(others[3], "7");
    db_.advance(9s);
    EXPECT_FALSE(wait.is_done());
    db_.advance(1s);
    EXPECT_THAT(describe(wait.result()), ElementsAre("7", "cancelled", "dead: expired",
                                                     "dead: broken", "done", "7", "unknown"));
}

TEST_F(WaitAll, ReturnsAtOnceForAnEmptyList)
{
    EXPECT_THAT(db_.run(results_.wait_many({})), IsEmpty());
    EXPECT_THAT(db_.run(results_.wait_many_within(1h, {})), IsEmpty());
}

TEST_F(WaitAll, CopiesTheIds)
{
    std::vector<std::int64_t> ids = enqueue_many(1);
    save(ids[0], "1");
    auto wait = results_.wait_many(ids);
    ids[0] = 1000;
    EXPECT_THAT(describe(db_.run(std::move(wait))), ElementsAre("1"));
}

TEST_F(WaitAll, ZeroTimeoutReportsTheCurrentStateOfEveryJob)
{
    const std::vector<std::int64_t> ids = enqueue_many(300);
    std::vector<std::string> expected(ids.size(), "live");
    for (const std::size_t index : {1U, 127U, 128U, 299U}) {
        expected[index] = std::to_string(index);
        save(ids[index], expected[index]);
    }
    EXPECT_EQ(describe(db_.run(results_.wait_many_within(0s, ids))), expected);
}

TEST_F(WaitAll, HasOneTimeoutForAllJobsAndThenReportsTheStateOfEach)
{
    const std::vector<std::int64_t> ids = enqueue_many(4);
    auto wait = db_.launch(results_.wait_many_within(10s, ids));
    db_.advance(6s);
    save(ids[0], "1");
    save(ids[2], "3");
    db_.advance(3s);
    EXPECT_FALSE(wait.is_done());
    db_.advance(1s);
    EXPECT_THAT(describe(wait.result()), ElementsAre("1", "live", "3", "live"));
}

TEST_F(WaitAll, SeesTheEndsThatAnotherProcessCommits)
{
    const std::vector<std::int64_t> ids = enqueue_many(200);
    auto wait = db_.launch(results_.wait_many(ids));
    support::manual_database other = db_.beside();
    const queue theirs = other.database().queue("q");
    const std::vector<job> claimed = other.run(theirs.claim_many(ids.size()));
    other.run(theirs.ack_many(claimed));
    db_.await_foreign_commit(wait);
    EXPECT_EQ(describe(wait.result()), std::vector<std::string>(ids.size(), "done"));
}

TEST_F(WaitAll, EndsWhenItIsCancelledOrTheDatabaseIsClosed)
{
    const std::vector<std::int64_t> ids = enqueue_many(3);
    auto cancelled = db_.launch(results_.wait_many(ids));
    const auto closed = db_.launch(results_.wait_many(ids));
    cancelled.cancel();
    db_.settle();
    EXPECT_EQ(cancelled.error(), support::operation_aborted);
    db_.run(db_.database().close());
    EXPECT_EQ(closed.error(), errc::closed);
}

/// The loop that decides what is looked up is the same on both engines; only SQLite can count.
TEST_F(WaitAll, CostsTheSameForEachJobHoweverManyThereAre)
{
    if (db_.database().engine() == engine_kind::sqlite) {
        for (const bool is_reversed : {false, true}) {
            const std::size_t few = count_statements(20, is_reversed);
            EXPECT_LE(count_statements(200, is_reversed), 11 * few);
        }
    }
}

} // namespace
