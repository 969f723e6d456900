#include "postgres/postgres_fixture.hpp"

#include <string>

namespace {

using namespace skein;

class PostgresHistory : public support::postgres_fixture {
protected:
    static std::string report_at(const std::string& second, const std::string& queue_name)
    {
        return "SELECT _skein_record_history(" + second + ", '{queue}', '{" + queue_name +
               R"(}', ARRAY[''], ARRAY['{"finished":1}'], 100))";
    }
};

TEST_F(PostgresHistory, AddsUpReportsOfTwoQueuesThatDoNotWaitForEachOther)
{
    sync_wait(db_.queue("a").enqueue("1"));
    sync_wait(db_.queue("b").enqueue("1"));
    const std::string use_schema = "SET search_path = \"" + schema_ + '"';
    other_.sql(use_schema);
    const std::string earlier = other_.sql("SELECT _skein_now(NULL) - 7200");
    other_.sql("BEGIN; " + report_at(earlier, "a"));
    support::plain_server_connection(server_).sql(use_schema + "; " + report_at(earlier, "b"));
    other_.sql("COMMIT");
    for (const char* const stored_widths : {"{60,60}", "{900}"}) {
        EXPECT_EQ(other_.sql("SELECT array_agg(width) FROM skein_history WHERE scope = 'all'"),
                  stored_widths);
        const history_series series =
            sync_wait(db_.history({.span = history_span::day})).all_queues;
        ASSERT_EQ(series.size(), 1U);
        EXPECT_EQ(series.begin()->second.work.finished, 2);
        EXPECT_EQ(series.begin()->second.backlog, 2U);
        other_.sql("SELECT _skein_roll_up_history(_skein_now(NULL), 10)");
    }
}

} // namespace
