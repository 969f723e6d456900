#include "support/running_queue.hpp"
#include "support/statement_counter.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace {

using namespace std::chrono_literals;
using skein::message;
using skein::support::operation;
using skein::support::statement_counter;

using claims = std::vector<operation<message>>;

std::size_t done(const claims& started)
{
    return static_cast<std::size_t>(std::count_if(started.begin(), started.end(),
                                                  [](const auto& wait) { return wait.is_done(); }));
}

class Waiting : public skein::support::running_queue {
protected:
    claims start_claims(int count)
    {
        claims started;
        for (int iteration = 0; iteration < count; ++iteration) {
            started.push_back(start_claim());
        }
        db_.settle();
        return started;
    }

    /// Another program publishes a message and leases it until `end`.
    void leave_leased_until(std::chrono::seconds end)
    {
        other_.sql("BEGIN IMMEDIATE; INSERT INTO harel_transport_groups (group_id) VALUES ('g');"
                   " INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', 'm');"
                   " UPDATE harel_transport_messages SET locked_by = 'dead#1', lock_expiry = " +
                   std::to_string(end.count()) + "; COMMIT");
    }
};

TEST_F(Waiting, OneMessageWakesOneOfTenThousandWaiters)
{
    claims waiting = start_claims(10'000);
    EXPECT_EQ(done(waiting), 0u);
    statement_counter statements(handle_);
    publish("m");
    EXPECT_EQ(done(waiting), 1u);
    EXPECT_TRUE(waiting.front().is_done());
    EXPECT_LE(statements.count(), 62u);
    EXPECT_EQ(statements.count("COMMIT"), 1u) << "the claim was not in the batch of the publish";
}

TEST_F(Waiting, IsWokenForEveryMessageOfOneForeignCommit)
{
    claims waiting = start_claims(10);
    other_.sql("BEGIN; INSERT INTO harel_transport_groups (group_id) VALUES ('a'), ('b'), ('c');"
               " INSERT INTO harel_transport_messages (group_id, event) VALUES"
               " ('a', '1'), ('b', '2'), ('c', '3'); COMMIT");
    db_.advance(1ms);
    EXPECT_EQ(done(waiting), 3u);
}

TEST_F(Waiting, EndsWhenALeaseWasCutShort)
{
    leave_leased_until(1000s);
    auto waiting = start_claim();
    db_.settle();
    other_.sql("UPDATE harel_transport_messages SET lock_expiry = 110");
    db_.advance(1ms);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(10s);
    EXPECT_TRUE(waiting.is_done());
}

std::chrono::system_clock::time_point epoch(std::chrono::seconds seconds)
{
    return std::chrono::system_clock::time_point(seconds);
}

TEST_F(Waiting, FreesNoLeaseEarlyWhenTheWallClockHasSteppedBack)
{
    leave_leased_until(130s);
    auto waiting = start_claim();
    db_.settle();
    db_.clock().set_wall(epoch(50s));
    for (int iteration = 0; iteration < 79; ++iteration) {
        db_.advance(1s);
        EXPECT_FALSE(waiting.is_done());
    }
    for (int iteration = 0; iteration < 61; ++iteration) {
        db_.advance(1s);
    }
    EXPECT_TRUE(waiting.is_done());
}

} // namespace
