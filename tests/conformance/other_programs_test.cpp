// Tables of a transport that another program has made, and that skein has never written to.

#include "conformance/findings.hpp"
#include "support/manual_fixture.hpp"

#include <string>

namespace {

using namespace skein;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::Key;

class ForeignTransport : public support::manual_fixture {
protected:
    ForeignTransport()
    {
        db_.run(db_.database().queue("q").enqueue("1")); // creates the schema on a server
        if (db_.database().engine() == engine_kind::sqlite) {
            execute(
                "CREATE TABLE bus_transport_messages (seq INTEGER PRIMARY KEY AUTOINCREMENT,"
                " group_id TEXT NOT NULL, event TEXT NOT NULL, locked_by TEXT, lock_expiry REAL)");
            execute(
                "CREATE TABLE bus_transport_groups (group_id TEXT PRIMARY KEY, last_claimed_at"
                " REAL NOT NULL DEFAULT 0.0, priority INT NOT NULL DEFAULT 0, routing_key TEXT)");
        } else {
            execute("CREATE TABLE bus_transport_messages (seq BIGSERIAL PRIMARY KEY,"
                    " group_id TEXT NOT NULL, event TEXT NOT NULL)");
            execute("CREATE TABLE bus_transport_groups (group_id TEXT PRIMARY KEY, locked_by TEXT,"
                    " lock_expiry DOUBLE PRECISION, priority INT NOT NULL DEFAULT 0)");
        }
        execute("INSERT INTO bus_transport_groups (group_id) VALUES ('g')");
        execute(
            "INSERT INTO bus_transport_messages (group_id, event) VALUES ('g', '1'), ('g', '2')");
    }

    void execute(const std::string& sql)
    {
        const auto write = [&](transaction& tx) { tx.execute(sql); };
        db_.run(db_.database().transaction(write));
    }
};

TEST_F(ForeignTransport, IsInTheInventory)
{
    inventory found = db_.run(db_.database().inspect());
    EXPECT_EQ(found.transports["bus"].waiting, 2U);
    EXPECT_EQ(found.last_seqs["bus"], 2);
}

TEST_F(ForeignTransport, GetsPublishTimesOnlyForNewMessages)
{
    const transport bus = db_.database().transport({.prefix = "bus"});
    EXPECT_FALSE(db_.run(bus.peek("g")).value().published_at);
    db_.run(bus.publish("h", "3"));
    EXPECT_FALSE(db_.run(bus.peek("g")).value().published_at);
    EXPECT_EQ(db_.run(bus.peek("h")).value().published_at, support::at(100));
}

TEST_F(ForeignTransport, KeepsThePublishTimesOfANewerProgram)
{
    execute("ALTER TABLE bus_transport_messages ADD COLUMN published_at DOUBLE PRECISION");
    execute("UPDATE bus_transport_messages SET published_at = 40");
    const auto since = [this] {
        return db_.run(db_.database().inspect()).transport_vitals.at("bus").waiting_since;
    };
    EXPECT_EQ(since(), support::at(40));
    db_.run(db_.database().transport({.prefix = "bus"}).publish("h", "3"));
    EXPECT_EQ(since(), support::at(40));
}

TEST_F(ForeignTransport, IsChecked)
{
    execute("DELETE FROM bus_transport_groups");
    EXPECT_THAT(support::findings_of(db_),
                Contains(Field(&finding::what, HasSubstr("1 group of the transport \"bus\""))));
}

TEST_F(ForeignTransport, IsDistinguishedFromTablesWithSimilarNames)
{
    execute("CREATE TABLE public_transport_messages (line TEXT)");
    execute("CREATE TABLE public_transport_groups (line TEXT)");
    EXPECT_THAT(db_.run(db_.database().inspect()).transports, ElementsAre(Key("bus")));
}

} // namespace
