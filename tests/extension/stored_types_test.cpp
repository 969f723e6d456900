// Rows that another program has written, with values that do not fit their columns.

#include "extension/contract_fixture.hpp"

#include <initializer_list>

namespace {

using skein::support::contract_fixture;
using ::testing::AllOf;
using ::testing::HasSubstr;

class StoredTypes : public contract_fixture {
protected:
    StoredTypes()
    {
        enqueue("q");
        call("honker_stream_publish('t', 'k', '1')");
        call("honker_stream_save_offset('c', 't', 1)");
        call("honker_result_save(1, '1', 0)");
        call("honker_scheduler_register('s', 'q', '@every 1m', '{}', 0, 60)");
    }

    /// Stores the value in each of the columns in turn, and expects the function to report it.
    void expect_refusals(const std::string& function, const std::string& table,
                         std::initializer_list<const char*> columns, const std::string& odd)
    {
        EXPECT_EQ(refusal_of(function), "");
        for (const std::string column : columns) {
            sql("SAVEPOINT s; UPDATE " + table + " SET " + column + " = " + odd);
            EXPECT_THAT(refusal_of(function),
                        AllOf(HasSubstr("Invalid column type "), HasSubstr(" of " + column)))
                << function << ' ' << odd;
            sql("ROLLBACK TO s; RELEASE s");
        }
    }
};

TEST_F(StoredTypes, WrongTypeInANumericColumnIsRefused)
{
    for (const std::string odd : {"'soon'", "x'31'", "1.5"}) {
        expect_refusals("honker_get_job(1)", "_honker_live",
                        {"priority", "run_at", "claim_expires_at", "claimed_at", "attempts",
                         "max_attempts", "created_at", "expires_at"},
                        odd);
        expect_refusals("honker_stream_read_since('t', 0, -1)", "_honker_stream", {"created_at"},
                        odd);
        expect_refusals("honker_stream_get_offset('c', 't')", "_honker_stream_consumers",
                        {"offset"}, odd);
        expect_refusals("honker_scheduler_list()", "_honker_scheduler_tasks",
                        {"priority", "expires_s", "max_attempts", "enabled", "next_fire_at"}, odd);
    }
}

TEST_F(StoredTypes, BlobInATextColumnIsRefused)
{
    const std::string odd = "x'7b7d'";
    expect_refusals("honker_get_job(1)", "_honker_live", {"queue", "payload", "state", "worker_id"},
                    odd);
    expect_refusals("honker_stream_read_since('t', 0, 1)", "_honker_stream", {"key", "payload"},
                    odd);
    expect_refusals("honker_result_get(1)", "_honker_results", {"value"}, odd);
    expect_refusals("honker_scheduler_list()", "_honker_scheduler_tasks",
                    {"name", "queue", "cron_expr", "payload"}, odd);
}

/// If the function returned that nothing is due, every worker would sleep.
TEST_F(StoredTypes, ForecastFailsIfTheOnlyTimeIsNotANumber)
{
    for (const std::string odd : {"'soon'", "x'31'"}) {
        for (const std::string state : {"pending", "scheduled", "processing"}) {
            sql("UPDATE _honker_live SET state = '" + state + "', run_at = " + odd +
                ", claim_expires_at = " + odd);
            EXPECT_THAT(refusal_of("honker_queue_next_claim_at('q')"),
                        HasSubstr("Invalid column type "))
                << state;
            EXPECT_EQ(call("honker_queue_next_claim_at('another')"), "0");
        }
        sql("UPDATE _honker_scheduler_tasks SET next_fire_at = " + odd);
        EXPECT_THAT(refusal_of("honker_scheduler_soonest()"), HasSubstr("Invalid column type "));
        call("honker_scheduler_pause('s')");
        EXPECT_EQ(call("honker_scheduler_soonest()"), "0");
        call("honker_scheduler_resume('s')");
    }
}

TEST_F(StoredTypes, MalformedTimesDoNotHideDueWork)
{
    enqueue("q");
    sql("UPDATE _honker_live SET run_at = 'soon' WHERE id = 1");
    EXPECT_EQ(call("honker_queue_next_claim_at('q')"), "1000");
    EXPECT_THAT(claim("q", 9), HasSubstr("\"id\":2"));
    call("honker_scheduler_register('good', 'q', '@every 1m', '{}', 0, NULL)");
    sql("UPDATE _honker_scheduler_tasks SET next_fire_at = 'soon' WHERE name = 's'");
    EXPECT_EQ(call("honker_scheduler_soonest()"), "1060");
    EXPECT_THAT(each(call("honker_scheduler_tick(1060)"), "name"), ::testing::ElementsAre("good"));
}

} // namespace
