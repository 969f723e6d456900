#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/temporary_directory.hpp"

#include <skein/database.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;
using support::manual_database;
using support::plain_connection;

class TransportAcrossProcesses : public ::testing::Test {
protected:
    static constexpr int openers = 20;

    [[nodiscard]] child start(const std::string& verb,
                              const std::vector<std::string>& more = {}) const
    {
        return support::start_process(verb, path_, more);
    }

    /// The output of processes that open the file together, and claim.
    [[nodiscard]] std::map<std::string, int> said_by_openers() const
    {
        std::vector<child> all;
        for (int iteration = 0; iteration < openers; ++iteration) {
            all.push_back(start("transport.claim"));
        }
        support::let_go(all);
        return support::said_by(all);
    }

    std::vector<std::string> lines_of(const std::string& file) const
    {
        std::ifstream stream(directory_ / file);
        std::vector<std::string> lines;
        for (std::string line; std::getline(stream, line);) {
            lines.push_back(line);
        }
        return lines;
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
};

TEST_F(TransportAcrossProcesses, EachGroupHasOneHolderAtATime)
{
    constexpr int workers = 3;
    constexpr int groups = 4;
    {
        manual_database publisher(path_);
        const auto transport = publisher.database().transport();
        for (int index = 0; index < 20; ++index) {
            publisher.run(transport.publish("g" + std::to_string(index % groups),
                                            std::to_string(index / groups)));
        }
    }
    std::vector<child> processes;
    for (int iteration = 0; iteration < workers; ++iteration) {
        processes.push_back(
            start("transport.work", {directory_.path().string(), std::to_string(workers)}));
    }
    EXPECT_THAT(
        support::said_by(processes),
        ::testing::ElementsAre(::testing::Pair("done", 20), ::testing::Pair("stopped", workers)));
    for (int index = 0; index < groups; ++index) {
        EXPECT_THAT(lines_of("g" + std::to_string(index) + ".log"),
                    ::testing::ElementsAre("0", "1", "2", "3", "4"));
    }
    EXPECT_EQ(plain_connection(path_).value("SELECT count(*) FROM harel_transport_messages"), "0");
}

TEST_F(TransportAcrossProcesses, ALeaseOutlivesTheProcessThatWasKilledAndEnds)
{
    manual_database database(path_);
    database.clock().set_wall(std::chrono::system_clock::now());
    const auto transport = database.database().transport();
    database.run(transport.publish("g", "m"));
    const child holder = start("transport.hold");
    EXPECT_EQ(holder->read_line(), "m");
    holder->kill();
    EXPECT_FALSE(database.run(transport.try_claim()));

    auto waiting = database.start(transport.claim());
    database.settle();
    database.advance(2h);
    ASSERT_TRUE(waiting.is_done());
    EXPECT_EQ(waiting.result().payload(), "m");
}

TEST_F(TransportAcrossProcesses, ConfirmedPublishesSurviveAKill)
{
    const child publisher = start("transport.publish", {"1000000"});
    int acknowledged = -1;
    while (acknowledged < 20) {
        const auto line = publisher->read_line();
        ASSERT_TRUE(line);
        acknowledged = std::stoi(*line);
    }
    for (const std::string& line : last_words_of(*publisher)) {
        acknowledged = std::stoi(line);
    }
    const plain_connection file(path_);
    EXPECT_EQ(file.value("PRAGMA integrity_check"), "ok");
    const int stored = std::stoi(file.value("SELECT count(*) FROM harel_transport_messages"));
    EXPECT_GT(stored, acknowledged);
    EXPECT_LE(stored, acknowledged + 2) << "one more may have been committed and not yet told";
    EXPECT_EQ(file.value("SELECT count(*) FROM harel_transport_messages"
                         " WHERE event <> CAST(seq - 1 AS TEXT)"),
              "0");
}

TEST_F(TransportAcrossProcesses, ConcurrentMigrationsSucceed)
{
    plain_connection(path_).sql(
        "CREATE TABLE harel_transport_messages (seq INTEGER PRIMARY KEY AUTOINCREMENT,"
        " group_id TEXT NOT NULL, event TEXT NOT NULL, locked_by TEXT, lock_expiry REAL);"
        "CREATE TABLE harel_transport_groups (group_id TEXT PRIMARY KEY,"
        " last_claimed_at REAL NOT NULL DEFAULT 0.0, priority INT NOT NULL DEFAULT 0);"
        "CREATE INDEX harel_transport_groups_by_last_claimed"
        " ON harel_transport_groups (last_claimed_at);"
        "CREATE INDEX harel_transport_messages_by_group"
        " ON harel_transport_messages (group_id, seq);"
        "INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', 'm');"
        "INSERT INTO harel_transport_groups (group_id) VALUES ('g')");
    // Each process gives the message back when it ends, so that another can get it.
    std::map<std::string, int> said = said_by_openers();
    EXPECT_GE(said["claimed"], 1);
    EXPECT_EQ(said["claimed"] + said["none"], openers);
    EXPECT_EQ(plain_connection(path_).value(
                  "SELECT count(*) FROM pragma_table_info('harel_transport_groups')"
                  " WHERE name IN ('routing_key', 'blocked_until')"),
              "2");
}

TEST_F(TransportAcrossProcesses, ConcurrentTableCreationSucceeds)
{
    EXPECT_THAT(said_by_openers(), ::testing::ElementsAre(::testing::Pair("none", openers)));
}

} // namespace
