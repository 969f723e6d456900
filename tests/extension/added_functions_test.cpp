// What the SQL interface stores in a file, and how it works with honker's functions.

#include "extension/contract_fixture.hpp"

namespace {

using skein::support::contract_fixture;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

using AddedFunctions = contract_fixture;

TEST_F(AddedFunctions, GiveJobsBackWithoutAnAttempt)
{
    enqueue("q", "0, 1, NULL");
    claim("q");
    EXPECT_EQ(call("skein_release(1, 'w', 2)"), "0");
    EXPECT_EQ(call("skein_release(1, 'w', 1)"), "1");
    EXPECT_EQ(value("SELECT state, worker_id, max_attempts - attempts FROM _honker_live"),
              "pending|NULL|1");
    claim("q");
    EXPECT_EQ(call("skein_snooze(1, 'w', 2, '{\"delay_s\":30}')"), "1");
    EXPECT_EQ(value("SELECT state, run_at, max_attempts - attempts FROM _honker_live"),
              "scheduled|1030|1");
    EXPECT_EQ(call("skein_snooze(1, 'w', 2, '{\"delay_s\":30}')"), "0");
}

TEST_F(AddedFunctions, ExtendALeaseByFiveMinutesByDefault)
{
    enqueue("q");
    claim("q");
    EXPECT_EQ(call("skein_extend(1, 'w', 1)"), "extended");
    EXPECT_EQ(value("SELECT claim_expires_at FROM _honker_live"), "1300");
}

TEST_F(AddedFunctions, AddSchedulesWithOptions)
{
    EXPECT_EQ(call("skein_scheduler_next_due('s')"), "NULL");
    EXPECT_EQ(call("skein_scheduler_add('s', 'q', '@every 10s', '{}', '{\"priority\":2,"
                   "\"expires_s\":5,\"max_attempts\":4,\"ends_at\":1025,\"runs\":9,"
                   "\"missed\":\"once\",\"grace_s\":7,\"overlap\":\"skip\"}')"),
              "1");
    EXPECT_EQ(value("SELECT priority, expires_s, max_attempts, ends_at, runs_left, missed, grace_s,"
                    " overlap, next_fire_at FROM _skein_schedules"),
              "2|5|4|1025|9|once|7|skip|1010");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_EQ(call("skein_scheduler_add('s', 'q', '@every 10s', '1')"), "1");
    EXPECT_EQ(value("SELECT payload, expires_s FROM _honker_scheduler_tasks"), "1|NULL");
    EXPECT_EQ(value("SELECT count(*) FROM _skein_schedules"), "0");
}

TEST_F(AddedFunctions, GiveKeysToScheduledJobs)
{
    EXPECT_EQ(call("skein_scheduler_add('s', 'q', '@every 10s', '{}', '{\"unique_key\":\"u\","
                   "\"unique_holds_while_running\":true,\"concurrency_key\":\"c\"}')"),
              "1");
    EXPECT_THAT(each(call("honker_scheduler_tick(1030)"), "fire_at"), ElementsAre("1010"));
    claim("q");
    EXPECT_EQ(call("honker_scheduler_tick(1040)"), "[]");
    EXPECT_EQ(value("SELECT key, slot_count FROM _skein_concurrency_keys"), "c|1");
    EXPECT_THAT(refusal_of("skein_scheduler_add('t', 'q', '@every 10s', '{}',"
                           " '{\"unique_replaces_payload\":true}')"),
                HasSubstr("needs a \"unique_key\""));
    EXPECT_THAT(refusal_of("skein_scheduler_add('t', 'q', '@every 10s', '{}',"
                           " '{\"overlap\":\"skip\",\"unique_key\":\"u\"}')"),
                HasSubstr("overlap"));
}

TEST_F(AddedFunctions, EndSchedules)
{
    call("skein_scheduler_add('s', 'q', '@every 10s', '{}', '{\"runs\":2}')");
    EXPECT_THAT(each(call("honker_scheduler_tick(1100)"), "fire_at"), ElementsAre("1010", "1020"));
    EXPECT_EQ(call("honker_scheduler_tick(1200)"), "[]");
    EXPECT_EQ(call("honker_scheduler_soonest()"), "0");
    EXPECT_EQ(call("skein_scheduler_next_due('s')"), "NULL");
    EXPECT_EQ(call("honker_scheduler_unregister('s')"), "1");
}

TEST_F(AddedFunctions, RefuseInvalidOptions)
{
    const auto refused = [&](const std::string& options) {
        return refusal_of("skein_scheduler_add('s', 'q', '@every 10s', '{}', '" + options + "')");
    };
    for (const char* const options : {"", "[]", "1", "nonsense"}) {
        EXPECT_THAT(refused(options), HasSubstr("options must be a JSON object"));
    }
    EXPECT_THAT(refused("{\"run\":1}"), HasSubstr("option \"run\" is not known"));
    for (const char* const number :
         {"1.5", "\"1\"", "9223372036854775808", "18446744073709551615", "1e30", "true"}) {
        EXPECT_THAT(refused("{\"priority\":" + std::string(number) + "}"),
                    HasSubstr("option \"priority\" must be a whole number"))
            << number;
    }
    EXPECT_THAT(refused("{\"missed\":\"never\"}"), HasSubstr("\"all\", \"once\" or \"skip\""));
    EXPECT_THAT(refused("{\"overlap\":1}"), HasSubstr("\"allow\" or \"skip\""));
    EXPECT_THAT(refused("{\"runs\":0}"), HasSubstr("runs must be at least 1"));
    EXPECT_THAT(refused("{\"runs\":1.5}"), HasSubstr("option \"runs\" must be a whole number"));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_schedules"), "0");
}

TEST_F(AddedFunctions, AcceptNullForOptionalScheduleOptions)
{
    EXPECT_EQ(call("skein_scheduler_add('s', 'q', '@every 10s', '{}',"
                   " '{\"runs\":null,\"ends_at\":null,\"expires_s\":null}')"),
              "1");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "1");
}

} // namespace
