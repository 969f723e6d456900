#include "extension/contract_fixture.hpp"
#include "extension/function_calls.hpp"

#include <algorithm>
#include <chrono>
#include <set>

namespace {

using skein::support::contract_fixture;
using skein::support::extension_connection;
using skein::support::plain_connection;
using skein::support::reading_calls;
using skein::support::writing_calls;
using ::testing::IsSubsetOf;

using Clock = contract_fixture;

TEST_F(Clock, UsesTheTimeOfSql)
{
    now_ = 5000;
    enqueue("q", "0, 3, 10");
    EXPECT_EQ(value("SELECT run_at, created_at, expires_at FROM _honker_live"), "5000|5000|5010");
    now_ = 5001;
    claim("q");
    EXPECT_EQ(value("SELECT claimed_at, claim_expires_at FROM _honker_live"), "5001|5061");
    call("honker_fail(1, 'w', '')");
    EXPECT_EQ(value("SELECT died_at, created_at FROM _honker_dead"), "5001|5000");
    call("notify('c', '{}')");
    EXPECT_EQ(value("SELECT created_at FROM _honker_notifications"), "5001");
    call("honker_stream_publish('t', NULL, '{}')");
    EXPECT_EQ(value("SELECT created_at FROM _honker_stream"), "5001");
    call("honker_result_save(1, '{}', 9)");
    EXPECT_EQ(value("SELECT created_at, expires_at FROM _honker_results"), "5001|5010");
    call("honker_lock_acquire('l', 'o', 9)");
    EXPECT_EQ(value("SELECT expires_at FROM _honker_locks"), "5010");
    call("honker_rate_limit_try('r', 1, 1000)");
    EXPECT_EQ(value("SELECT window_start FROM _honker_rate_limits"), "5000");
    call("honker_scheduler_register('s', 'q', '@every 7s', '{}', 0, NULL)");
    EXPECT_EQ(call("honker_scheduler_soonest()"), "5008");
}

TEST_F(Clock, IsReadOnceForACall)
{
    for (int i = 0; i < 3; ++i) {
        enqueue("q", "0, 1, NULL");
    }
    enqueue("old", "0, 3, 0");
    call("honker_scheduler_register('s', 'q', '@every 1s', '{}', 0, 5)");
    for (const char* const expression :
         {"honker_enqueue('q', '{}', NULL, 5, 0, 3, 5)",
          "honker_claim_batch('q', 'w', 2, 60)",
          "honker_queue_next_claim_at('q')",
          "honker_retry(1, 'w', 0, '')",
          "honker_fail(2, 'w', '')",
          "honker_sweep_expired('old')",
          "honker_ack(3, 'w')",
          "honker_heartbeat(3, 'w', 1)",
          "honker_ack_batch('[3]', 'w')",
          "honker_scheduler_tick(2000)",
          "honker_lock_acquire('l', 'o', 1)",
          "honker_lock_renew('l', 'o', 1)",
          "honker_rate_limit_try('r', 1, 1)",
          "honker_rate_limit_sweep(1)",
          "honker_result_save(1, '1', 1)",
          "honker_result_get(1)",
          "honker_result_sweep()",
          "notify('c', '1')",
          "honker_stream_publish('t', NULL, '1')",
          "honker_scheduler_register('u', 'q', '@every 1s', '1', 0, 1)",
          "is_taken FROM skein_rate_limit_try('r', 1, 1, json_object('burst', 1))"}) {
        clock_reads_ = 0;
        call(expression);
        EXPECT_EQ(clock_reads_, 1) << expression;
    }
}

TEST_F(Clock, IsNotReadByFunctionsThatNeedNoTime)
{
    enqueue("q");
    clock_reads_ = 0;
    for (const char* const expression :
         {"honker_cancel(1)", "honker_get_job(1)", "honker_lock_release('l', 'o')",
          "honker_stream_read_since('t', 0, 1)", "honker_scheduler_list()",
          "honker_cron_next_after('@every 1s', 0)"}) {
        call(expression);
    }
    EXPECT_EQ(clock_reads_, 0);
}

TEST_F(Clock, TimesSaturateAtTheLargestInteger)
{
    now_ = 9223372036854775807;
    enqueue("q", "0, 3, 9223372036854775807");
    EXPECT_EQ(call("honker_enqueue('q', '{}', NULL, 9223372036854775807, 0, 3, NULL)"), "2");
    EXPECT_EQ(value("SELECT min(run_at), max(run_at), max(expires_at) FROM _honker_live"),
              "9223372036854775807|9223372036854775807|9223372036854775807");
    now_ = 1000;
    EXPECT_THAT(claim("q"), ::testing::HasSubstr(R"("id":1,)")) << "it has no delay";
    EXPECT_EQ(claim("q"), "[]");
    EXPECT_EQ(call("honker_enqueue('r', '{}', NULL, 9223372036854775807, 0, 3, NULL)"), "3");
    EXPECT_EQ(claim("r"), "[]");
    EXPECT_EQ(value("SELECT state, run_at FROM _honker_live WHERE id = 3"),
              "scheduled|9223372036854775807");
    EXPECT_EQ(call("honker_lock_acquire('l', 'o', 9223372036854775807)"), "1");
    EXPECT_EQ(call("honker_lock_acquire('l', 'other', 1)"), "0");
    EXPECT_EQ(call("honker_result_save(1, '1', 9223372036854775807)"), "1");
    EXPECT_EQ(call("honker_result_get(1)"), "1");
}

/// Programs may replace `unixepoch` at any time, and with any number of arguments.
TEST_F(Clock, MayBeReplacedAfterTheFirstCall)
{
    for (const int arguments : {0, -1}) {
        const extension_connection program(path_);
        const auto replace = [&](auto clock) {
            sqlite3_create_function_v2(program.handle(), "unixepoch", arguments, SQLITE_UTF8,
                                       nullptr, clock, nullptr, nullptr, nullptr);
        };
        const auto time = [&] {
            program.sql("SELECT honker_result_save(1, '1', 1)");
            return program.value("SELECT expires_at - 1 FROM _honker_results");
        };
        EXPECT_NE(time(), "7000");
        replace([](sqlite3_context* context, int, sqlite3_value**) {
            sqlite3_result_int64(context, 7000);
        });
        EXPECT_EQ(time(), "7000") << arguments;
        replace([](sqlite3_context* context, int, sqlite3_value**) {
            sqlite3_result_int64(context, 8000);
        });
        EXPECT_EQ(time(), "8000") << arguments;
    }
}

/// A connection with SQLite's own `unixepoch`, whose time must not lag behind that of the library.
/// A lag would be less than a millisecond, so each test makes many calls without a commit.
class SystemClock : public skein::support::extension_fixture {
protected:
    static constexpr int rounds = 100;

    SystemClock() { sql("SELECT honker_bootstrap(); BEGIN IMMEDIATE"); }

    /// The time of the library's default clock, in epoch microseconds.
    static std::int64_t library_time()
    {
        const auto now = std::chrono::system_clock::now();
        return std::chrono::floor<std::chrono::microseconds>(now.time_since_epoch()).count();
    }
};

TEST_F(SystemClock, APermitIsDatedWithinItsCall)
{
    for (int round = 0; round < rounds; ++round) {
        const std::int64_t before = library_time();
        sql("SELECT * FROM skein_rate_limit_try('r', 1, 1, json_object('burst', 1))");
        const std::int64_t after = library_time();
        const std::int64_t taken_at =
            std::stoll(value("DELETE FROM _skein_rate_limits RETURNING arrival - 1000000"));
        ASSERT_GE(taken_at, before);
        ASSERT_LE(taken_at, after);
    }
}

TEST_F(SystemClock, AJobThatHasJustFallenDueIsClaimed)
{
    for (int round = 0; round < rounds; ++round) {
        const std::string run_at = std::to_string(library_time() - 1) + "e-6";
        sql("SELECT skein_enqueue('q', '1', '{\"run_at\":" + run_at + "}')");
        ASSERT_EQ(value("SELECT count(*) FROM skein_claim('q', 'w')"), "1");
    }
}

/// Another connection holds the write lock until this one waits for it; by then much time has
/// passed.
class ClockUnderALock : public contract_fixture {
protected:
    static constexpr std::int64_t held_for = 100'000;

    ClockUnderALock()
    {
        call("honker_scheduler_register('present', 'q', '@every 1m', '{}', 0, NULL)");
        call("skein_transport_bootstrap()");
        sqlite3_busy_handler(
            connection_.handle(),
            [](void* self, int) { return static_cast<ClockUnderALock*>(self)->end_lock(); }, this);
    }

    /// Returns the function's result, once it has waited for the lock.
    std::string call_late(const std::string& expression)
    {
        other_.sql("BEGIN IMMEDIATE");
        const std::int64_t before = now_;
        std::string result = call(expression);
        EXPECT_EQ(now_, before + held_for) << expression;
        return result;
    }

    plain_connection other_{path_};

private:
    int end_lock()
    {
        now_ += held_for;
        other_.sql("COMMIT");
        return 1;
    }
};

/// As SQLite lists functions: the name and the number of arguments.
std::string signature_of(const std::string& expression)
{
    const std::size_t opening = expression.find('(');
    bool is_quoted = false;
    int count = expression[opening + 1] == ')' ? 0 : 1;
    for (const char character : expression.substr(opening)) {
        is_quoted = is_quoted != (character == '\'');
        count += character == ',' && !is_quoted ? 1 : 0;
    }
    return expression.substr(0, opening) + " " + std::to_string(count);
}

TEST_F(ClockUnderALock, TestTableCoversEveryFunction)
{
    std::set<std::string> tried;
    std::ranges::transform(writing_calls, std::inserter(tried, tried.end()), signature_of);
    std::ranges::transform(reading_calls, std::inserter(tried, tried.end()), signature_of);
    EXPECT_THAT(sql("SELECT DISTINCT name || ' ' || narg FROM pragma_function_list WHERE"
                    " name GLOB 'honker_*' AND name NOT GLOB 'honker_update_watcher_*'"
                    " OR name GLOB 'skein_*' OR name = 'notify'"),
                IsSubsetOf(tried));
}

TEST_F(ClockUnderALock, IsReadOnceTheLockIsHeld)
{
    for (const char* const writing_call : writing_calls) {
        clock_reads_ = 0;
        call_late(writing_call);
        EXPECT_LE(clock_reads_, 1) << writing_call;
        if (clock_reads_ > 0) {
            EXPECT_EQ(last_told_, now_) << writing_call;
        }
    }
}

TEST_F(ClockUnderALock, ReadOnlyFunctionsDoNotWaitForTheWriteLock)
{
    other_.sql("BEGIN IMMEDIATE");
    for (const char* const reading_call : reading_calls) {
        EXPECT_EQ(refusal_of(reading_call), "");
        EXPECT_EQ(now_, 1000) << reading_call << " has waited";
    }
}

TEST_F(ClockUnderALock, GivesALockToOneOwner)
{
    EXPECT_EQ(call_late("honker_lock_acquire('l', 'a', 3)"), "1");
    EXPECT_EQ(call("honker_lock_acquire('l', 'b', 3)"), "0");
    EXPECT_EQ(call_late("honker_lock_renew('l', 'a', 3)"), "1");
    EXPECT_EQ(call("honker_lock_acquire('l', 'b', 3)"), "0");
}

TEST_F(ClockUnderALock, GivesAJobToOneWorker)
{
    enqueue("q", "0, 9, NULL");
    EXPECT_NE(call_late("honker_claim_batch('q', 'w', 1, 2)"), "[]");
    EXPECT_EQ(claim("q"), "[]");
    EXPECT_EQ(call_late("honker_heartbeat(1, 'w', 3, 1)"), "1");
    EXPECT_EQ(claim("q"), "[]");
    EXPECT_EQ(call_late("skein_extend(1, 'w', 1, '{\"visibility_s\":3}')"), "extended");
    EXPECT_EQ(claim("q"), "[]");
}

TEST_F(ClockUnderALock, IsReadOnceTheTablesOfAFreshFileCanBeWritten)
{
    sql("DROP TABLE _honker_notifications; DROP TABLE _honker_dead");
    clock_reads_ = 0;
    EXPECT_EQ(call_late("honker_bootstrap()"), "1");
    EXPECT_EQ(clock_reads_, 1);
    EXPECT_EQ(last_told_, now_);
}

TEST_F(ClockUnderALock, IsReadInAWriteStatementOfAnotherFileToo)
{
    sql("CREATE TEMP TABLE mine (result)");
    other_.sql("BEGIN IMMEDIATE");
    sql("INSERT INTO mine SELECT honker_lock_acquire('l', 'a', 3)");
    EXPECT_EQ(value("SELECT result FROM mine"), "1");
    EXPECT_EQ(call("honker_lock_acquire('l', 'b', 3)"), "0");
}

} // namespace
