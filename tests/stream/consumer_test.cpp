#include "stream/stream_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

using StreamConsumer = support::stream_fixture;

TEST_F(StreamConsumer, ThatIsNewMissesNothingWhereAnotherProgramHasRemovedFromTheMiddle)
{
    publish_many(3);
    support::plain_connection(db_.path()).sql("DELETE FROM _honker_stream WHERE offset = 2");
    consumer who = consume();
    EXPECT_THAT(drain(who), ElementsAre(1, 3));
}

TEST_F(StreamConsumer, LeavesTheSavedOffsetAloneAlsoWhereItCompletesTheTables)
{
    const support::plain_connection other(db_.path());
    for (const std::string& each : schema::create(schema::tables::streams)) {
        if (each.find("_skein_") == std::string::npos) {
            other.sql(each);
        }
    }
    other.sql("INSERT INTO _honker_stream (topic, payload) VALUES ('orders', '1'), ('orders', '2');"
              "INSERT INTO _honker_stream_consumers VALUES ('c', 'orders', 1)");
    consumer end = consume("c", {.starts_at_end = true, .ignores_saved = true});
    EXPECT_EQ(saved(), 1);
    EXPECT_FALSE(db_.run(end.try_next()));
    consumer resumed = consume();
    EXPECT_THAT(drain(resumed), ElementsAre(2));
}

TEST_F(StreamConsumer, OnlyReadsWhenItResumes)
{
    consume();
    const support::statement_counter statements(db_.handle());
    consumer who = consume();
    EXPECT_EQ(statements.count("BEGIN IMMEDIATE"), 0U);
}

} // namespace
