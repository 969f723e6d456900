#include "conformance/schedule/schedule_fixture.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <stdexcept>

namespace {

using namespace skein;
using support::at;
using support::refusal_of;
using ::testing::HasSubstr;

class SchedulesInATransaction : public conformance::schedule_fixture {
protected:
    template <class Work>
    void transact(const Work& work)
    {
        const auto wrapped = [&](transaction& tx) { work(tx); };
        db_.run(db_.database().transaction(wrapped));
    }
};

TEST_F(SchedulesInATransaction, AreChangedByTheCommit)
{
    transact([&](transaction& tx) {
        scheduler_.add(tx, "s", "q", "@every 10s", "null");
        EXPECT_TRUE(scheduler_.change(tx, "s", {.payload = "1"}));
        EXPECT_TRUE(scheduler_.pause(tx, "s"));
        EXPECT_TRUE(scheduler_.resume(tx, "s"));
        scheduler_.add(tx, "t", "q", "@every 1d", "null");
        EXPECT_TRUE(scheduler_.remove(tx, "t"));
    });
    EXPECT_EQ(find("s").payload, "1");
    EXPECT_FALSE(db_.run(scheduler_.find("t")));
}

TEST_F(SchedulesInATransaction, AreAsBeforeWhenItIsRolledBack)
{
    add("s", "@every 10s");
    const auto undone = [&](transaction& tx) {
        scheduler_.add(tx, "t", "q", "@every 1d", "null");
        scheduler_.remove(tx, "s");
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_EQ(db_.run(scheduler_.list()).size(), 1U);
    EXPECT_EQ(find("s").next_at, at(110));
}

TEST_F(SchedulesInATransaction, RefusedAddChangesNothing)
{
    add("s", "@every 10s");
    support::expect_refused_in(db_, "Middle/Earth",
                               {
                                   [&](transaction& tx) {
                                       scheduler_.add(tx, "s", "q", "CRON_TZ=Middle/Earth @daily",
                                                      "null");
                                   },
                               });
    EXPECT_EQ(find("s").expression, "@every 10s");
}

TEST_F(SchedulesInATransaction, WakeTheScheduler)
{
    const auto running = serve();
    transact([&](transaction& tx) { scheduler_.add(tx, "s", "q", "@every 10s", "null"); });
    db_.advance(std::chrono::seconds{10});
    EXPECT_EQ(jobs(), 1U);
}

TEST_F(SchedulesInATransaction, TransactionOfAnotherDatabaseIsRefused)
{
    support::manual_database another;
    const scheduler other_scheduler = another.database().scheduler();
    support::expect_refused_in(
        db_, "tx:",
        {
            [&](transaction& tx) { other_scheduler.remove(tx, "s"); },
            [&](transaction& tx) { other_scheduler.add(tx, "s", "q", "@every 1d", "null"); },
        });
}

} // namespace
