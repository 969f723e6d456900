// The capacity of a queue in a file: beside programs that know only the shared tables, through an
// outbox, and what it costs.

#include "conformance/queue/capacity_fixture.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/paths.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"

#include <skein/outbox.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class CapacityInFile : public on_file::with_queue_tables<conformance::capacity_fixture> {
protected:
    void insert(const std::string& payload)
    {
        other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '" + payload +
                   "', 0)");
    }
};

TEST_F(CapacityInFile, RefusesAPlainInsertAndAnOutbox)
{
    replace_settings({.max_jobs = 1});
    insert("1");
    EXPECT_THROW(insert("2"), std::runtime_error);
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    SQLite::Transaction open_transaction(own);
    outbox box(own);
    support::expect_refused(errc::queue_full, "'q'",
                            [&] { box.enqueue("q", "3", {.unique = {.key = "u"}}); });
    open_transaction.commit();
    EXPECT_THROW(insert("4"), std::runtime_error);
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(CapacityInFile, TellsAnOutboxThatItsJobWasDropped)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    enqueue("1", {.priority = 1});
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    const SQLite::Transaction open_transaction(own);
    EXPECT_EQ(outbox(own).enqueue("q", "2").outcome, enqueue_outcome::dropped);
}

TEST_F(CapacityInFile, DropsNoRunningJobWhileTheClockIsBehindTheBacklog)
{
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    enqueue_many(2);
    other_.sql("UPDATE _honker_live SET run_at = run_at + 9000, created_at = created_at + 9000");
    job running = claim();
    enqueue("1");
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_THAT(serve(), ElementsAre("1"));
}

TEST_F(CapacityInFile, AppliesToTheFunctionsOfTheExtension)
{
    replace_settings({.max_jobs = 1});
    const std::int64_t first = enqueue();
    SQLite::Database host(db_.path().string(), SQLite::OPEN_READWRITE);
    host.loadExtension(support::paths::extension, nullptr);
    const auto enqueue_in_sql = [&] {
        host.exec("SELECT honker_enqueue('q', '2', NULL, NULL, 0, 3, NULL)");
    };
    EXPECT_THAT(enqueue_in_sql, ::testing::ThrowsMessage<SQLite::Exception>(
                                    ::testing::HasSubstr("'q' has no room")));
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    enqueue_in_sql();
    EXPECT_EQ(end_of(first), "dropped");
}

TEST_F(CapacityInFile, DropsForAPlainInsertWithAnySettingOfRecursiveTriggers)
{
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    auto wait_for_end = start_wait(enqueue("0", {.concurrency = {.key = "k"}}));
    for (const std::string setting : {"0", "1"}) {
        other_.sql("PRAGMA trusted_schema = 0; PRAGMA recursive_triggers = " + setting);
        insert("1" + setting);
        insert("2" + setting);
    }
    db_.await_foreign_commit(wait_for_end);
    EXPECT_EQ(conformance::outcome(wait_for_end), "dropped");
    EXPECT_EQ(usage(), (queue_usage{2, 4, 3}));
    EXPECT_THAT(serve(), ElementsAre("11", "21"));
}

TEST_F(CapacityInFile, ForgetsOldDroppedJobsWithoutReportingThemAsFinished)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    for (int round = 0; round != 6; ++round) {
        enqueue();
        other_.sql("UPDATE sqlite_sequence SET seq = seq + 2000000 WHERE name = '_honker_live'");
    }
    EXPECT_EQ(value("SELECT count(*) FROM _skein_dropped_jobs"), "2");
    EXPECT_EQ(end_of(1), "gone");
}

TEST_F(CapacityInFile, WaitsWithoutAQueryUntilAnotherProgramDeletesAJob)
{
    replace_settings({.max_jobs = 1});
    enqueue();
    auto waiting = db_.launch(queue_.enqueue("2"));
    db_.advance(10s);
    {
        const support::statement_counter counter(db_.handle());
        db_.pass(5min, 1s);
        EXPECT_EQ(counter.count("_skein_") + counter.count("BEGIN"), 0U);
    }
    other_.sql("DELETE FROM _honker_live");
    db_.advance(1s);
    EXPECT_TRUE(waiting.result().is_created());
}

TEST_F(CapacityInFile, DropsAtTheSameCostBesideAnyBacklog)
{
    const auto cost_with = [&](std::size_t backlog) {
        replace_settings(
            {.max_jobs = static_cast<std::int64_t>(backlog), .when_full = drop_oldest});
        enqueue_many(backlog + 1);
        return support::steps_of(db_.handle(), [&] { enqueue(); });
    };
    const long beside_few = cost_with(100); // more than a block of _skein_dropped_jobs
    EXPECT_EQ(cost_with(5000), beside_few);
}

TEST_F(CapacityInFile, CostsAPlainJobNothingWhileNoQueueIsBounded)
{
    replace_settings({.concurrency = 5});
    const support::statement_counter counter(db_.handle());
    enqueue();
    finish_one();
    EXPECT_EQ(counter.count("when_full"), 0U);
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE type = 'trigger' AND sql LIKE "
                    "'%when_full%'"),
              "0");
}

} // namespace
