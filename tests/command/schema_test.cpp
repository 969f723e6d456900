#include "command/shell.hpp"

#include <gmock/gmock.h>

namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class CommandSchema : public skein::support::empty_shell {};

TEST_F(CommandSchema, MakesAFileToWhichNoFeatureAddsATable)
{
    output_of(R"sh(set -e
(echo 'BEGIN;'; skein schema --transport a --transport b sqlite; echo 'COMMIT;') | sqlite3 -bail app.db
objects() { sqlite3 app.db .schema 'PRAGMA schema_version' 'SELECT * FROM _skein_meta'; }
objects > before
skein enqueue q 1 --unique-key u --concurrency-key k --header a=b
skein claim q && skein stop 1 && skein pause q
skein publish g 1 --transport a --header a=b
skein publish g 1 --transport b
skein stream publish t 1 --header a=b
skein notify c 1 --header a=b
skein schedule add s q @daily --header a=b && skein schedule fire s
skein lock run l -- true
objects | diff before -)sh");
}

TEST_F(CommandSchema, MatchesTheNamedDatabaseWithoutOpeningIt)
{
    EXPECT_EQ(output_of("skein schema"), output_of("skein schema sqlite"));
    EXPECT_THAT(output_of("skein schema"), HasSubstr("harel_transport_messages"));
    EXPECT_THAT(output_of("skein schema --transport a"), Not(HasSubstr("harel_transport")));
    EXPECT_THAT(output_of("skein schema --json"), StartsWith("{\"sql\":\""));
    EXPECT_EQ(output_of("ls"), "");
}

class CommandInit : public skein::support::empty_shell {
protected:
    /// Makes a file with one job, one message, and two schemas that each lack an index.
    CommandInit()
    {
        output_of(R"sh(set -e
skein enqueue q 1 && skein publish g 1
sqlite3 app.db 'DROP INDEX _skein_dead_by_time' 'DROP INDEX _skein_harel_free_groups')sh");
    }

    /// Returns which of the two indexes the file has.
    std::string indexes() const
    {
        return output_of(R"sh(sqlite3 app.db "SELECT name FROM sqlite_schema
WHERE name IN ('_skein_dead_by_time', '_skein_harel_free_groups') ORDER BY name")sh");
    }
};

TEST_F(CommandInit, UpgradesTheMainSchemaAndTheDefaultTransportAndKeepsTheJobs)
{
    output_of("skein init");
    EXPECT_EQ(indexes(), "_skein_dead_by_time\n_skein_harel_free_groups\n");
    EXPECT_EQ(output_of("skein claim q | tail -n 1"), "1\n");
}

TEST_F(CommandInit, UpgradesOrCreatesOnlyTheNamedTransports)
{
    output_of("skein init --transport b");
    EXPECT_EQ(indexes(), "_skein_dead_by_time\n");
    EXPECT_EQ(output_of("sqlite3 app.db 'SELECT count(*) FROM b_transport_messages'"), "0\n");
    output_of("skein init --transport b --transport harel");
    EXPECT_EQ(indexes(), "_skein_dead_by_time\n_skein_harel_free_groups\n");
}

TEST_F(CommandInit, FailedStatementUndoesTheUpgradeOfItsSchema)
{
    output_of("sqlite3 app.db 'CREATE VIEW b_transport_groups AS SELECT 1 AS line'");
    EXPECT_EQ(run("skein init --transport b").code, 3);
    EXPECT_THAT(output_of("sqlite3 app.db .tables"), Not(HasSubstr("b_transport_messages")));
}

TEST_F(CommandInit, RefusesAFileOfANewerSkein)
{
    output_of("sqlite3 app.db \"UPDATE _skein_meta SET version = 99 WHERE name = 'main'\"");
    EXPECT_EQ(run("skein init").code, 3);
    EXPECT_EQ(indexes(), "");
}

TEST_F(CommandInit, RefusesAnInvalidTransportBeforeAnyChange)
{
    EXPECT_EQ(run("skein init --transport 'a b'").code, 2);
    EXPECT_EQ(indexes(), "");
}

} // namespace
