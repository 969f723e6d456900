#include "support/manual_database.hpp"
#include "support/older_program.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/transport.hpp>

#include <gtest/gtest.h>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// The statements that the guide gives.
constexpr const char* add_table_prefix = R"sql(
ALTER TABLE messages RENAME TO harel_transport_messages;
ALTER TABLE groups RENAME TO harel_transport_groups;
)sql";

TEST(UnprefixedTables, KeepMessagesLeasesAndDelaysWhenRenamed)
{
    const support::temporary_directory directory;
    const support::plain_connection file(directory / "test.db");
    sqlite::store::create_unprefixed(file, sqlite::store::format_version::no_keys);
    file.sql("INSERT INTO messages (group_id, event, locked_by, lock_expiry) VALUES"
             " ('leased', 'l', 'host', 110), ('parked', 'p', '__parked__', 120),"
             " ('free', 'f', NULL, NULL), ('done', 'd', NULL, NULL);"
             "DELETE FROM messages WHERE group_id = 'done';"
             "INSERT INTO groups (group_id) VALUES ('leased'), ('parked'), ('free')");
    file.sql(add_table_prefix);

    support::manual_database db(directory / "test.db");
    const skein::transport messages = db.database().transport();
    for (const std::string_view payload : {"f", "l", "p"}) {
        message claimed = db.run(messages.claim());
        EXPECT_EQ(claimed.payload(), payload);
        EXPECT_TRUE(db.run(claimed.ack()));
        EXPECT_FALSE(db.run(messages.try_claim()));
        db.advance(11s);
    }
    db.run(messages.publish("new", "n"));
    EXPECT_EQ(db.run(messages.claim()).seq(), 5) << "4 was used before";
}

} // namespace
