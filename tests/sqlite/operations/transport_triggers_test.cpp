#include "support/manual_database.hpp"
#include "support/paths.hpp"
#include "support/plain_connection.hpp"

#include <skein/error.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <string>
#include <vector>

namespace {

using namespace skein;
using support::manual_database;
using ::testing::ElementsAre;

constexpr const char* other_triggers = R"sql(
DROP TRIGGER _skein_harel_lock_changed;
DROP TRIGGER _skein_harel_lock_deleted;

CREATE TRIGGER _skein_harel_lock_changed
AFTER UPDATE OF locked_by, lock_expiry ON harel_transport_messages
WHEN last_insert_rowid() <> -495723047278
    AND (instr(NEW.locked_by, '#') AND NEW.locked_by IS NOT OLD.locked_by) IS NOT TRUE
BEGIN
    UPDATE harel_transport_groups SET blocked_until = NEW.lock_expiry
    WHERE group_id = NEW.group_id AND blocked_until IS NOT NEW.lock_expiry;
END;

CREATE TRIGGER _skein_harel_lock_deleted
AFTER DELETE ON harel_transport_messages
WHEN last_insert_rowid() <> -495723047278 AND OLD.locked_by IS NOT NULL AND EXISTS (SELECT 1
    FROM harel_transport_groups WHERE group_id = OLD.group_id AND blocked_until IS NOT NULL)
BEGIN
    UPDATE harel_transport_groups
    SET blocked_until = (SELECT lock_expiry FROM harel_transport_messages
        WHERE group_id = OLD.group_id ORDER BY seq LIMIT 1)
    WHERE group_id = OLD.group_id;
END)sql";

/// A file with the version of 1.0.0-rc.1, triggers that differ, and two messages in one group.
class OutdatedTriggers : public ::testing::Test {
protected:
    OutdatedTriggers()
    {
        db_.run(db_.database().transport().publish("g", "1"));
        db_.run(db_.database().transport().publish("g", "2"));
        current_schema_ = schema();
        other_.sql(other_triggers);
        other_.sql("UPDATE _skein_meta SET version = 2 WHERE name = 'notifications'");
        outdated_schema_ = schema();
        db_.reopen();
    }

    [[nodiscard]] std::vector<std::string> schema() const
    {
        return other_.sql(
            "SELECT name, sql FROM sqlite_schema WHERE name LIKE '%harel%' ORDER BY name");
    }

    manual_database db_;
    support::plain_connection other_{db_.path()};
    std::vector<std::string> current_schema_;
    std::vector<std::string> outdated_schema_;
};

TEST_F(OutdatedTriggers, AreReplacedByTheFirstWriteAndByNoRead)
{
    const transport messages = db_.database().transport();
    EXPECT_EQ(db_.run(messages.counts()).waiting, 2U);
    EXPECT_EQ(schema(), outdated_schema_);
    const message first = db_.run(messages.claim());
    EXPECT_EQ(first.payload(), "1");
    EXPECT_EQ(schema(), current_schema_);

    other_.sql("CREATE TABLE own (v); INSERT INTO own (rowid) VALUES (-495723047278);"
               "DELETE FROM harel_transport_messages WHERE event = '1'");
    EXPECT_THAT(other_.sql("SELECT blocked_until FROM harel_transport_groups"),
                ElementsAre("NULL"));
}

TEST_F(OutdatedTriggers, UpgradeRecordsASchemaVersionThatTheOlderReleaseRefuses)
{
    db_.run(db_.database().transport().publish("g", "3"));
    EXPECT_THAT(other_.sql("SELECT * FROM _skein_meta"), ::testing::Contains("notifications|3"));
}

TEST_F(OutdatedTriggers, AreReplacedByTheBootstrapOfTheExtension)
{
    sqlite3_enable_load_extension(other_.handle(), 1);
    ASSERT_EQ(sqlite3_load_extension(other_.handle(), support::paths::extension, nullptr, nullptr),
              SQLITE_OK);
    other_.sql("SELECT skein_transport_bootstrap()");
    EXPECT_EQ(schema(), current_schema_);
}

TEST_F(OutdatedTriggers, MakeWritesFailIfCreateSchemaIsOff)
{
    manual_database guest(db_.path(), manual_database::leaving_schema());
    const transport messages = guest.database().transport();
    auto claim = guest.start(messages.try_claim());
    guest.settle();
    EXPECT_EQ(claim.error(), make_error_code(errc::storage_failure));
    EXPECT_EQ(guest.run(messages.counts()).waiting, 2U);
    EXPECT_EQ(schema(), outdated_schema_);
}

} // namespace
