#include "queue/queue_fixture.hpp"
#include "support/statement_counter.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Calls that share a batch, which does their work by few statements.
class JobsTogether : public support::queue_fixture, public ::testing::WithParamInterface<int> {
protected:
    /// Enqueues the numbers from 1, each by a call of its own.
    std::vector<support::operation<enqueued_job>> enqueue_at_once(int count,
                                                                  const skein::queue& last)
    {
        std::vector<support::operation<enqueued_job>> started;
        for (int each = 1; each <= count; ++each) {
            const std::string payload = std::to_string(each);
            started.push_back(db_.start((each == count ? last : queue_).enqueue(payload)));
        }
        db_.settle();
        return started;
    }

    /// Enqueues as many as the parameter says, and expects that each call returned its own number.
    void expect_own_numbers()
    {
        int each = 0;
        for (auto& one : enqueue_at_once(GetParam(), db_.database().queue("another"))) {
            EXPECT_EQ(std::to_string(one.result().id),
                      value("SELECT id FROM _honker_live WHERE payload = '" +
                            std::to_string(++each) + "'"));
        }
        EXPECT_EQ(each, GetParam());
        EXPECT_EQ(
            value("SELECT queue FROM _honker_live WHERE payload = '" + std::to_string(each) + "'"),
            "another");
    }

    /// Acknowledges each of these jobs by a call of its own. Returns the answers, `x` for an error.
    std::string ack_at_once(std::vector<job>& jobs)
    {
        std::vector<support::operation<bool>> started;
        started.reserve(jobs.size());
        for (job& each : jobs) {
            started.push_back(db_.start(each.ack()));
        }
        db_.settle();
        std::string answers;
        for (auto& each : started) {
            answers += each.has_failed() ? 'x' : each.result() ? '1' : '0';
        }
        return answers;
    }

    std::vector<job> claim_all()
    {
        enqueue_at_once(GetParam(), queue_);
        return db_.run(queue_.claim_many(1000));
    }

    std::string all(char answer) const
    {
        return std::string(static_cast<std::size_t>(GetParam()), answer);
    }
};

TEST_P(JobsTogether, GetTheirOwnNumbers)
{
    expect_own_numbers();
}

TEST_P(JobsTogether, GetTheirOwnNumbersWhateverATriggerInserts)
{
    other_.sql("CREATE TABLE audit (id INTEGER PRIMARY KEY, job INTEGER);"
               "CREATE TRIGGER note AFTER INSERT ON _honker_live"
               " BEGIN INSERT INTO audit (job) VALUES (new.id); END");
    expect_own_numbers();
    EXPECT_EQ(value("SELECT count(*) FROM audit"), std::to_string(GetParam()));
}

TEST_P(JobsTogether, GetTheirOwnNumbersThoughATriggerEnqueuesMore)
{
    other_.sql("CREATE TRIGGER follow AFTER INSERT ON _honker_live WHEN new.payload % 5 = 1"
               " BEGIN INSERT INTO _honker_live (queue, payload) VALUES ('more', 'null'); END");
    expect_own_numbers();
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE queue = 'more'"),
              std::to_string((GetParam() + 4) / 5));
}

TEST_P(JobsTogether, FailAlone)
{
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_live WHEN new.payload = '1'"
               " BEGIN SELECT RAISE(ABORT, 'no'); END;"
               "CREATE TRIGGER ignore BEFORE INSERT ON _honker_live WHEN new.payload = '5'"
               " BEGIN SELECT RAISE(IGNORE); END;"
               "CREATE TRIGGER fail AFTER INSERT ON _honker_live WHEN new.payload = '63'"
               " BEGIN SELECT RAISE(FAIL, 'no'); END");
    const int failing = 1 + (GetParam() >= 5 ? 1 : 0) + (GetParam() >= 63 ? 1 : 0);
    const auto started = enqueue_at_once(GetParam(), queue_);
    EXPECT_EQ(std::ranges::count_if(started, &support::operation<enqueued_job>::has_failed),
              failing);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), std::to_string(GetParam() - failing));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE payload IN ('1', '5', '63')"), "0");
}

TEST_P(JobsTogether, AreAcknowledged)
{
    std::vector<job> jobs = claim_all();
    EXPECT_EQ(ack_at_once(jobs), all('1'));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
    EXPECT_EQ(ack_at_once(jobs), all('0'));
}

TEST_P(JobsTogether, AreAcknowledgedByThoseWhoStillHaveThem)
{
    std::vector<job> jobs = claim_all();
    const std::size_t lost = jobs.size() / 2;
    other_.sql("UPDATE _honker_live SET attempts = 2 WHERE id = " +
               std::to_string(jobs[lost].id()));
    std::string expected = all('1');
    expected[lost] = '0';
    EXPECT_EQ(ack_at_once(jobs), expected);
    EXPECT_EQ(value("SELECT group_concat(id) FROM _honker_live"), std::to_string(jobs[lost].id()));
}

TEST_P(JobsTogether, AreAcknowledgedThoughOneCannotBe)
{
    std::vector<job> jobs = claim_all();
    other_.sql("CREATE TRIGGER refuse BEFORE DELETE ON _honker_live WHEN old.payload = '1'"
               " BEGIN SELECT RAISE(FAIL, 'no'); END");
    std::string expected = all('1');
    expected[0] = 'x';
    EXPECT_EQ(ack_at_once(jobs), expected);
    EXPECT_EQ(value("SELECT group_concat(payload) FROM _honker_live"), "1");
}

INSTANTIATE_TEST_SUITE_P(OfOneBatch, JobsTogether, ::testing::Values(1, 2, 7, 8, 9, 64, 65, 300));

class FewStatements : public support::queue_fixture {};

TEST_F(FewStatements, DoTheWorkOfManyCalls)
{
    const std::vector<new_job> jobs(128, {"null"});
    const support::statement_counter counter(db_.handle());
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(counter.count("INSERT INTO _honker_live"), 2U);
    const std::vector<job> claimed = db_.run(queue_.claim_many(128));
    EXPECT_EQ(counter.count("UPDATE _honker_live"), 1U);
    EXPECT_THAT(db_.run(queue_.ack_many(claimed)), ::testing::Each(true));
    EXPECT_EQ(counter.count("DELETE FROM _honker_live"), 1U);
}

TEST_F(FewStatements, AnswerOnceForAJobThatIsAcknowledgedTwice)
{
    const queue keeping = db_.database().queue("q", {.keep_finished = 1h});
    const std::vector<new_job> jobs(3, {"null"});
    for (const queue& each : {queue_, keeping}) {
        db_.run(each.enqueue_many(jobs));
        const std::vector<job> claimed = db_.run(each.claim_many(3));
        auto first = db_.start(each.ack_many(claimed));
        auto second = db_.start(each.ack_many(claimed));
        db_.settle();
        EXPECT_THAT(first.result(), ::testing::Each(true));
        EXPECT_THAT(second.result(), ::testing::Each(false));
    }
    EXPECT_EQ(value("SELECT count(*) FROM _skein_finished_jobs"), "3");
}

TEST_F(FewStatements, BringEachJobItsOwnHeaders)
{
    for (int each = 0; each < 40; ++each) {
        const headers about{{"number", std::to_string(each)}};
        enqueue(std::to_string(each), {.headers = each % 3 == 0 ? &about : nullptr});
    }
    for (const job& each : db_.run(queue_.claim_many(40))) {
        const int number = std::stoi(std::string(each.payload()));
        EXPECT_EQ(each.headers(),
                  number % 3 == 0 ? headers({{"number", std::to_string(number)}}) : headers());
    }
}

TEST_F(FewStatements, WakeTheNextJobsOfALimitedKey)
{
    const enqueue_options limited{.concurrency_key = "k", .concurrency_limit = 2};
    for (int each = 0; each < 6; ++each) {
        enqueue("null", limited);
    }
    std::vector<job> claimed = db_.run(queue_.claim_many_within(0s, 6));
    ASSERT_EQ(claimed.size(), 2U);
    auto waiting = db_.start(queue_.claim_many(6));
    db_.settle();
    EXPECT_FALSE(waiting.is_done());
    EXPECT_THAT(db_.run(queue_.ack_many(claimed)), ::testing::Each(true));
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().size(), 2U);
}

TEST_F(FewStatements, ExtendRetryAndFailManyJobs)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(128, {"null"})));
    std::vector<job> claimed = db_.run(queue_.claim_many(128));
    const support::statement_counter counter(db_.handle());
    EXPECT_THAT(db_.run(queue_.extend_many(claimed, 1h)), ::testing::Each(true));
    EXPECT_THAT(db_.run(queue_.retry_many(claimed)), ::testing::Each(retry_outcome::waiting));
    EXPECT_EQ(counter.count("UPDATE _honker_live"), 2U);
    claimed = db_.run(queue_.claim_many(128));
    EXPECT_THAT(db_.run(queue_.fail_many(claimed, "why")), ::testing::Each(true));
    EXPECT_EQ(counter.count("INSERT INTO _honker_dead"), 1U);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead WHERE last_error = 'why'"), "128");
}

TEST_F(FewStatements, GiveEachJobOfASetItsOwnAnswer)
{
    using ::testing::ElementsAre;
    enqueue("1");
    enqueue("2", {.max_attempts = 1});
    enqueue("3");
    const std::vector<job> claimed = db_.run(queue_.claim_many(3));
    db_.run(queue_.cancel(claimed[2].id()));
    EXPECT_THAT(db_.run(queue_.extend_many(claimed, 1h)), ElementsAre(true, true, false));
    EXPECT_THAT(db_.run(queue_.retry_many(claimed)),
                ElementsAre(retry_outcome::waiting, retry_outcome::dead, retry_outcome::stale));
    EXPECT_THAT(db_.run(queue_.fail_many(claimed, "late")), ::testing::Each(false));
}

} // namespace
