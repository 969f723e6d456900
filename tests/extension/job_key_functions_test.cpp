#include "extension/contract_fixture.hpp"

namespace {

using skein::support::contract_fixture;
using ::testing::HasSubstr;

class JobKeyFunctions : public contract_fixture {
protected:
    std::string add(const std::string& options, const std::string& payload = "{}")
    {
        return value("SELECT id, outcome FROM skein_enqueue_many('q', '[" + payload + "]', '" +
                     options + "')");
    }

    std::string count_held()
    {
        return value("SELECT count(*) FROM _honker_live WHERE run_at = 253402300797");
    }

    bool has_triggers_of_keys()
    {
        return value("SELECT count(*) FROM sqlite_schema WHERE type = 'trigger'"
                     " AND sql LIKE '%_skein_job_keys%'") != "0";
    }

    std::string refused(const std::string& options)
    {
        return refusal_of("skein_enqueue('q', '{}', '" + options + "')");
    }
};

TEST_F(JobKeyFunctions, EnqueueWithOptions)
{
    EXPECT_EQ(add("{}"), "1|created");
    EXPECT_EQ(add(R"({"delay_s":5,"priority":2,"max_attempts":7,"expires_s":60})"), "2|created");
    EXPECT_EQ(value("SELECT state, run_at, priority, max_attempts, expires_at FROM _honker_live"
                    " WHERE id = 2"),
              "scheduled|1005|2|7|1060");
    add(R"({"run_at":990})");
    EXPECT_EQ(value("SELECT run_at FROM _honker_live WHERE id = 3"), "990");
}

TEST_F(JobKeyFunctions, InstallTheTriggersOfKeysWithTheFirstKey)
{
    add(R"({"run_at":990,"priority":2,"max_attempts":7,"expires_s":60})");
    EXPECT_FALSE(has_triggers_of_keys());
    add(R"({"unique_key":"u"})");
    EXPECT_TRUE(has_triggers_of_keys());
}

TEST_F(JobKeyFunctions, LetOneJobHaveAKey)
{
    EXPECT_EQ(add(R"({"unique_key":"u"})"), "1|created");
    EXPECT_EQ(add(R"({"unique_key":"u"})"), "1|skipped");
    EXPECT_EQ(add(R"({"unique_key":"u","unique_replaces_payload":true,)"
                  R"("unique_moves_due_time":true,"delay_s":9})",
                  "[1]"),
              "1|changed");
    EXPECT_EQ(value("SELECT payload, run_at FROM _honker_live"), "[1]|1009");
    now_ = 1010;
    claim("q");
    EXPECT_EQ(add(R"({"unique_key":"u"})"), "2|created");
}

TEST_F(JobKeyFunctions, KeepAKeyWhileItsJobRunsAndForAPeriod)
{
    const std::string options =
        R"({"unique_key":"u","unique_holds_while_running":true,"unique_period_s":30})";
    add(options);
    claim("q");
    EXPECT_THAT(add(options), HasSubstr("skipped"));
    call("honker_ack(1, 'w', 1)");
    EXPECT_THAT(add(options), HasSubstr("skipped"));
    now_ = 1030;
    EXPECT_THAT(add(options), HasSubstr("created"));
}

TEST_F(JobKeyFunctions, ObeyStoredSettingsAndTakeTurns)
{
    call("honker_bootstrap()");
    sql("INSERT INTO _skein_queues (queue, has_features, concurrency, key_concurrency, permits,"
        " per, burst) VALUES ('q', 1, 3, 2, 1, 10000000, 4)");
    for (const std::string key : {"a", "a", "a", "b", "b"}) {
        add(R"({"concurrency_key":")" + key + "\"}");
    }
    EXPECT_THAT(each(claim("q", 10), "id"), ::testing::ElementsAre("1", "2", "4"));
    call("honker_ack(1, 'w', 1)");
    call("honker_ack(2, 'w', 1)");
    EXPECT_THAT(each(claim("q", 10), "id"), ::testing::ElementsAre("5"));
    now_ = 1010;
    EXPECT_THAT(each(claim("q", 10), "id"), ::testing::ElementsAre("3"));
}

TEST_F(JobKeyFunctions, LimitTheRunningJobsOfAKey)
{
    for (int i = 0; i < 3; ++i) {
        add(R"({"concurrency_key":"c","concurrency_limit":2})");
    }
    add(R"({"concurrency_key":"d"})");
    EXPECT_THAT(each(claim("q", 10), "id"), ::testing::ElementsAre("1", "2", "4"));
    EXPECT_EQ(count_held(), "1");
    EXPECT_EQ(call("honker_ack(2, 'w', 1)"), "1");
    EXPECT_THAT(each(claim("q", 10), "id"), ::testing::ElementsAre("3"));
}

TEST_F(JobKeyFunctions, TakeHeadersAndShowThemWhereThereAreSome)
{
    add(R"({"headers":{"tenant":"7"}})");
    add("{}");
    EXPECT_EQ(call("honker_get_job(1) ->> '$.headers.tenant'"), "7");
    EXPECT_EQ(call("honker_get_job(2) ->> 'headers' IS NULL"), "1");
    const std::string claimed = claim("q", 2);
    EXPECT_THAT(claimed, HasSubstr(R"("headers":{"tenant":"7"})"));
    EXPECT_EQ(call("honker_retry(1, 'w', 0, 'why', 1)"), "1");
    EXPECT_EQ(value("SELECT errors FROM _skein_job_contents"),
              R"([{"attempt":1,"at":1000,"text":"why"}])");
}

TEST_F(JobKeyFunctions, RefuseHeadersThatAreNotStrings)
{
    for (const std::string wrong : {"7", R"({"a":1})", R"({"":"x"})", "[]"}) {
        EXPECT_THAT(refused("{\"headers\":" + wrong + "}"),
                    HasSubstr("headers must be an object of named strings"));
    }
    EXPECT_THAT(refused("{\"headers\":{\"a\":\"" + std::string(8192, 'x') + "\"}}"),
                HasSubstr("of at most 8192 bytes"));
}

TEST_F(JobKeyFunctions, RefuseUnknownOrInvalidOptions)
{
    EXPECT_THAT(refused("[]"), HasSubstr("skein_enqueue: options must be a JSON object"));
    EXPECT_THAT(
        refused(R"({"uniq":"u"})"),
        HasSubstr("option \"uniq\" is not known (the options are run_at, delay_s, priority"));
    EXPECT_THAT(refused(R"({"run_at":1,"delay_s":1})"),
                HasSubstr("option \"run_at\" cannot be combined with \"delay_s\""));
    EXPECT_THAT(refused(R"({"unique_key":7})"),
                HasSubstr("option \"unique_key\" must be a string"));
    EXPECT_THAT(refused(R"({"unique_key":"u","unique_holds_while_running":"forever"})"),
                HasSubstr("must be true or false"));
    EXPECT_THAT(refused(R"({"unique_key":"u","unique_period_s":0})"),
                HasSubstr("\"unique_period_s\" must be more than zero"));
    EXPECT_THAT(refused(R"({"concurrency_key":"c","concurrency_limit":0})"),
                HasSubstr("\"concurrency_limit\" must be at least 1"));
    EXPECT_THAT(refused(R"({"unique_moves_due_time":true})"),
                HasSubstr("option \"unique_moves_due_time\" needs a \"unique_key\""));
    EXPECT_THAT(refused(R"({"concurrency_limit":2})"),
                HasSubstr("option \"concurrency_limit\" needs a \"concurrency_key\""));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(JobKeyFunctions, TakeNoDueTimeForAJobThatIsHeld)
{
    for (const std::string never : {"253402300797", "253402300799"}) {
        sql("DELETE FROM _honker_live");
        add(R"({"concurrency_key":"k","unique_key":"u"})", "1");
        add(R"({"concurrency_key":"k"})", "2");
        EXPECT_THAT(
            add(R"({"unique_key":"u","unique_moves_due_time":true,"run_at":)" + never + "}"),
            HasSubstr("changed"));
        EXPECT_THAT(each(claim("q", 10), "payload"), ::testing::ElementsAre("2")) << never;
        EXPECT_EQ(count_held(), "0") << never;
        EXPECT_EQ(claim("q", 10), "[]") << never;
    }
}

TEST_F(JobKeyFunctions, RollbackRemovesTheTriggersOfKeys)
{
    sql("BEGIN");
    add(R"({"unique_key":"u","concurrency_key":"c"})");
    EXPECT_TRUE(has_triggers_of_keys());
    sql("ROLLBACK");
    EXPECT_FALSE(has_triggers_of_keys());
    EXPECT_EQ(add(R"({"unique_key":"u","concurrency_key":"c"})"), "1|created");
}

} // namespace
