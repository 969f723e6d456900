// Claims that wait on many queues.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class ManyWaitingQueues : public ::testing::Test {
protected:
    ManyWaitingQueues()
    {
        db_.run(db_.database().queue("elsewhere").enqueue("1"));
        for (int number = 0; number != 100; ++number) {
            claims_.push_back(db_.launch(db_.database().queue(std::to_string(number)).claim()));
        }
        db_.pass(10ms, 1ms);
    }

    /// Lets another program add a job with these values of queue, state, run_at and the lease.
    void insert(const std::string& values)
    {
        support::plain_connection(db_.path())
            .sql("INSERT INTO _honker_live (payload, queue, state, run_at, claim_expires_at)"
                 " VALUES ('1', " +
                 values + ')');
        db_.pass(10ms, 1ms);
    }

    [[nodiscard]] std::string in_a_minute()
    {
        const auto now = db_.run(db_.database().queue("elsewhere").find(1)).value().created_at;
        return std::to_string((now + 1min).time_since_epoch() / 1s);
    }

    support::manual_database db_;
    std::vector<support::operation<job>> claims_;
};

TEST_F(ManyWaitingQueues, AreNotPolledUnlessTheyHaveJobs)
{
    const support::statement_counter statements(db_.handle());
    insert("'7', 'pending', 0, NULL");
    EXPECT_TRUE(claims_[7].is_done());
    EXPECT_LT(statements.count() - statements.count("PRAGMA data_version"), claims_.size());
}

TEST_F(ManyWaitingQueues, LearnOfDelaysAndLeasesOfOtherPrograms)
{
    insert("'7', 'scheduled', " + in_a_minute() + ", NULL");
    insert("'8', 'processing', 0, " + in_a_minute());
    EXPECT_FALSE(claims_[7].is_done() || claims_[8].is_done());
    db_.pass(63s, 1s);
    EXPECT_TRUE(claims_[7].is_done());
    EXPECT_TRUE(claims_[8].is_done());
}

TEST(ManyWaitingQueuesInUtf16, FindTheJobsOfOtherProcesses)
{
    const support::temporary_directory folder;
    const support::plain_connection other(folder / "app.db");
    other.sql("PRAGMA encoding = 'UTF-16le'; CREATE TABLE own (id)");
    support::manual_database db(folder / "app.db", support::manual_database::quick());
    for (const char* const name : {"a", "b", "c"}) {
        db.run(db.database().queue(name).enqueue("1"));
    }
    std::vector<support::operation<job>> claims;
    for (int number = 0; number != 10; ++number) {
        claims.push_back(db.launch(db.database().queue("а" + std::to_string(number)).claim()));
    }
    db.pass(10ms, 1ms);
    other.sql("INSERT INTO _honker_live (payload, queue, run_at) VALUES ('1', 'а7', 0)");
    db.pass(10ms, 1ms);
    EXPECT_TRUE(claims[7].is_done()) << "in UTF-16, the Cyrillic letter comes before 'a'";
}

} // namespace
