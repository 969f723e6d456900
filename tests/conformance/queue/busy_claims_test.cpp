// A claim that follows others through a backlog does less work on PostgreSQL, but obeys the same
// rules.

#include "conformance/queue/tenant_fixture.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class BusyClaims : public conformance::tenant_fixture {
protected:
    BusyClaims()
    {
        add_plain(20);
        work(2);
    }

    /// Claims and acknowledges jobs as a plain loop does, and returns the name of the last one.
    std::string work(int count = 1)
    {
        std::string name;
        for (; count != 0; --count) {
            job held = db_.run(queue_.claim());
            name = name_in(held.payload());
            EXPECT_TRUE(db_.run(held.ack()));
        }
        return name;
    }

    support::manual_database other_ = db_.beside();
    const queue same_ = other_.database().queue("q");
};

TEST_F(BusyClaims, TakeAJobOfAHigherPriorityAtItsExactDueTime)
{
    enqueue(R"("urgent")", {.due = 300ms, .priority = 1});
    work(2);
    db_.advance(299ms);
    EXPECT_NE(work(), "urgent");
    db_.advance(1ms);
    EXPECT_EQ(work(), "urgent");
}

TEST_F(BusyClaims, TakeAJobOfAHigherPriorityThatAnotherProcessHasJustEnqueued)
{
    other_.run(same_.enqueue(R"("urgent")", {.priority = 1}));
    EXPECT_EQ(work(), "urgent");
}

TEST_F(BusyClaims, TakeAJobWhoseLeaseHasLapsedAndCountTheLapse)
{
    enqueue(R"("abandoned")", {.priority = 1});
    static_cast<void>(db_.run(queue_.claim({.visibility = 1s})).detach());
    work(2);
    db_.advance(2s);
    const job again = db_.run(queue_.claim());
    EXPECT_EQ(name_in(again.payload()), "abandoned");
    EXPECT_EQ(again.attempt(), 2);
}

TEST_F(BusyClaims, TakeAJobWhoseDependencyHasJustEnded)
{
    const std::vector<std::int64_t> child{enqueue(R"("child")", {.priority = 1})};
    enqueue(R"("parent")", {.priority = 1, .after = child});
    EXPECT_EQ(work(), "child");
    EXPECT_EQ(work(), "parent");
}

TEST_F(BusyClaims, ObeyAPauseOfAnotherProcessAtOnce)
{
    other_.run(same_.pause());
    EXPECT_FALSE(db_.launch(queue_.claim()).is_done());
}

TEST_F(BusyClaims, ObeyANewLimitOfAnotherProcessAtOnce)
{
    const job held = db_.run(queue_.claim());
    other_.run(same_.replace_settings({.concurrency = 1}));
    EXPECT_FALSE(db_.launch(queue_.claim()).is_done());
}

TEST_F(BusyClaims, GetTheirOwnWorkersAndLeasesInTheOrderOfTheJobs)
{
    for (const int priority : {1, 3, 2}) {
        enqueue(std::to_string(priority), {.priority = priority});
    }
    work();
    auto first = db_.start(queue_.claim({.worker = "a", .visibility = 10s}));
    auto second = db_.start(queue_.claim({.worker = "b", .visibility = 20s}));
    db_.settle();
    const job of_a = first.result();
    const job of_b = second.result();
    EXPECT_EQ(of_a.payload(), "2");
    EXPECT_EQ(of_b.payload(), "1");
    EXPECT_EQ(info_of(of_a.id()).worker, "a");
    EXPECT_EQ(info_of(of_b.id()).worker, "b");
    EXPECT_EQ(of_b.leased_until() - of_a.leased_until(), 10s);
}

} // namespace
