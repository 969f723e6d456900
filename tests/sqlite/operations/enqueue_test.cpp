#include "conformance/queue/job_fixtures.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/refusal.hpp"
#include "support/run_together.hpp"
#include "support/statement_counter.hpp"

#include <skein/json.hpp>

#include <sqlite3.h>

#include <algorithm>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::expect_refused;

class QueueEnqueue : public on_file::queue_fixture {};

TEST_F(QueueEnqueue, IdsHaveSixtyFourBits)
{
    other_.sql(
        "INSERT INTO _honker_live (id, queue, payload) VALUES (4611686018427387904, 'x', '0')");
    EXPECT_EQ(enqueue(), 4611686018427387905);
    EXPECT_EQ(claim().id(), 4611686018427387905);
}

TEST_F(QueueEnqueue, PayloadTooLargeForSqliteWritesNothing)
{
    sqlite3_limit(db_.handle(), SQLITE_LIMIT_LENGTH, 10'000);
    const std::string large = '"' + std::string(20'000, 'x') + '"';
    expect_refused(errc::payload_too_large, "", [&] { enqueue(large); });
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(QueueEnqueue, BatchIsAtomic)
{
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_live WHEN new.payload = '3'"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    const std::vector<new_job> jobs{{"1"}, {"2"}, {"3"}, {"4"}};
    auto refused = db_.start(queue_.enqueue_many(jobs));
    auto beside = db_.launch(queue_.enqueue("5"));
    EXPECT_EQ(refused.error(), errc::storage_failure);
    EXPECT_TRUE(beside.result().is_created());
    EXPECT_EQ(value("SELECT group_concat(payload) FROM _honker_live"), "5");
}

TEST_F(QueueEnqueue, ReturnsItsOwnIdWhateverATriggerInserts)
{
    other_.sql("CREATE TABLE audit (id INTEGER PRIMARY KEY, job INTEGER);"
               "INSERT INTO audit VALUES (1000, 0);"
               "CREATE TRIGGER note AFTER INSERT ON _honker_live"
               " BEGIN INSERT INTO audit (job) VALUES (new.id); END");
    const std::int64_t id = enqueue();
    EXPECT_EQ(value("SELECT id FROM _honker_live"), std::to_string(id));
    EXPECT_EQ(value("SELECT job FROM audit WHERE id = 1001"), std::to_string(id));
}

TEST_F(QueueEnqueue, FailsIfATriggerIgnoresTheInsert)
{
    other_.sql("CREATE TRIGGER ignore BEFORE INSERT ON _honker_live"
               " BEGIN SELECT RAISE(IGNORE); END");
    expect_refused(errc::storage_failure, "_honker_live ignores the new row", [&] { enqueue(); });
}

TEST_F(QueueEnqueue, FailureInsideATransactionLeavesNoPartialWrite)
{
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_live WHEN new.payload = '2'"
               " BEGIN SELECT RAISE(ABORT, 'no'); END");
    const auto go_on = [&](transaction& tx) {
        queue_.enqueue(tx, "0");
        const std::vector<new_job> jobs{{"1"}, {"2"}};
        EXPECT_ANY_THROW(queue_.enqueue_many(tx, jobs));
    };
    EXPECT_THROW(db_.run(db_.database().transaction(go_on)), error);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

class QueueJson : public on_file::queue_fixture {};

TEST_F(QueueJson, APayloadThatAnotherProgramWroteAndIsNotJsonIsInvalid)
{
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', 'hello', 0)");
    job claimed = claim();
    EXPECT_EQ(claimed.payload(), "hello");
    EXPECT_EQ(code_of([&] { static_cast<void>(claimed.payload<nlohmann::json>()); }),
              errc::invalid_payload);
    EXPECT_TRUE(db_.run(claimed.ack()));
}

class JobsTogether : public on_file::with_queue_tables<conformance::together_fixture> {
protected:
    /// Enqueues as many as the parameter says, and expects that each call returned its own number.
    void expect_own_numbers()
    {
        int iteration = 0;
        for (auto& one : enqueue_at_once(GetParam(), db_.database().queue("another"))) {
            EXPECT_EQ(std::to_string(one.result().id),
                      value("SELECT id FROM _honker_live WHERE payload = '" +
                            std::to_string(++iteration) + "'"));
        }
        EXPECT_EQ(iteration, GetParam());
        EXPECT_EQ(value("SELECT queue FROM _honker_live WHERE payload = '" +
                        std::to_string(iteration) + "'"),
                  "another");
    }
};

TEST_P(JobsTogether, GetTheirOwnIdsWhateverATriggerInserts)
{
    other_.sql("CREATE TABLE audit (id INTEGER PRIMARY KEY, job INTEGER);"
               "CREATE TRIGGER note AFTER INSERT ON _honker_live"
               " BEGIN INSERT INTO audit (job) VALUES (new.id); END");
    expect_own_numbers();
    EXPECT_EQ(value("SELECT count(*) FROM audit"), std::to_string(GetParam()));
}

TEST_P(JobsTogether, GetTheirOwnIdsThoughATriggerEnqueuesMore)
{
    other_.sql("CREATE TRIGGER follow AFTER INSERT ON _honker_live WHEN new.payload % 5 = 1"
               " BEGIN INSERT INTO _honker_live (queue, payload) VALUES ('more', 'null'); END");
    expect_own_numbers();
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE queue = 'more'"),
              std::to_string((GetParam() + 4) / 5));
}

TEST_P(JobsTogether, FailedEnqueueDoesNotFailTheRestOfTheBatch)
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

TEST_P(JobsTogether, StaleAckIsRefusedWhileTheOtherAcksSucceed)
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

TEST_P(JobsTogether, FailedAckDoesNotFailTheRestOfTheBatch)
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

class FewStatements : public on_file::queue_fixture {};

TEST_F(FewStatements, EnqueueClaimAndAckManyJobs)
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

TEST_F(FewStatements, ExtendRetryAndFailManyJobs)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(128, {"null"})));
    std::vector<job> claimed = db_.run(queue_.claim_many(128));
    const support::statement_counter counter(db_.handle());
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.extend(1h); }),
                ::testing::Each(true));
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.retry(0s); }),
                ::testing::Each(retry_outcome::waiting));
    EXPECT_EQ(counter.count("UPDATE _honker_live"), 2U);
    claimed = db_.run(queue_.claim_many(128));
    EXPECT_THAT(support::run_together(db_, claimed, [](job& one) { return one.fail("why"); }),
                ::testing::Each(true));
    EXPECT_EQ(counter.count("INSERT INTO _honker_dead"), 1U);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead WHERE last_error = 'why'"), "128");
}

} // namespace
