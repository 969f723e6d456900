// One of SQLite's allocations fails inside a function, at every place in turn, or the program
// interrupts it there. Afterwards the connection is in no transaction that it did not begin, and
// the call has happened whole or not at all.

#include "extension/host_connection.hpp"
#include "support/effort.hpp"
#include "support/sqlite_shortage.hpp"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <cstdlib>
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace {

using skein::support::host_connection;
using skein::support::sqlite_shortage;

const std::string some_of_everything =
    "SELECT honker_bootstrap();"
    "SELECT honker_enqueue('q', '1', NULL, NULL, 0, 3, NULL),"
    "       honker_enqueue('q', '2', NULL, NULL, 0, 3, 0),"
    "       honker_enqueue('q', '3', NULL, 9999, 0, 3, NULL);"
    "SELECT honker_enqueue('running', '4', NULL, NULL, 0, 1, NULL);"
    "SELECT honker_claim_batch('running', 'w', 1, 60);"
    "SELECT honker_scheduler_register('s', 'q', '@every 1s', '1', 0, NULL)";

/// Functions that write more than one row; the last ones install triggers at their first use.
constexpr std::size_t calls_without_triggers = 10;
const std::vector<std::string> broken_off_calls{
    "honker_enqueue('q', '5', NULL, 60, 0, 3, NULL)",
    "honker_claim_batch('q', 'w', 9, 60)",
    "honker_sweep_expired('q')",
    "honker_retry(4, 'w', 0, 'e')",
    "honker_fail(4, 'w', 'e')",
    "honker_scheduler_tick(2000)",
    "honker_scheduler_pause('s')",
    "honker_lock_acquire('l', 'o', 9)",
    "honker_stream_publish('t', 'k', '1')",
    "skein_cancel_job(4)",
    "skein_enqueue('q', '5', json_object('unique_key', 'u'))",
    "skein_enqueue('q', '5', json_object('concurrency_key', 'c'))",
};

/// The suite tries only some places; `SKEIN_EVERY_ALLOCATION=1` tries all, which takes minutes.
int next_after(int place)
{
    const bool is_thorough = std::getenv("SKEIN_EVERY_ALLOCATION") != nullptr;
    return place + (is_thorough ? 1 : 1 + place / static_cast<int>(skein::support::effort(4)));
}

/// Interrupts a connection after this many steps of its statements.
class interruption {
public:
    interruption(sqlite3* handle, int steps) : handle_(handle), left_(steps)
    {
        sqlite3_progress_handler(handle, 1, &interruption::count, this);
    }
    interruption(const interruption&) = delete;
    interruption& operator=(const interruption&) = delete;
    ~interruption() { sqlite3_progress_handler(handle_, 0, nullptr, nullptr); }

    [[nodiscard]] bool was_felt() const noexcept { return left_ <= 0; }

private:
    static int count(void* self)
    {
        auto& owner = *static_cast<interruption*>(self);
        if (--owner.left_ == 0) {
            sqlite3_interrupt(owner.handle_);
        }
        return 0;
    }

    sqlite3* handle_;
    int left_;
};

/// Runs a statement in which something fails at the place `first`. Returns whether the failure was
/// reached.
using failing_run = std::function<bool(host_connection&, const std::string& statement, int first)>;

bool run_interrupted(host_connection& host, const std::string& statement, int first)
{
    const interruption broken(host.handle(), first);
    host.sql(statement);
    return broken.was_felt();
}

/// `length`: how many allocations fail.
failing_run run_without_memory(int length)
{
    return [length](host_connection& host, const std::string& statement, int first) {
        const sqlite_shortage shortage(first, length);
        host.sql(statement);
        return shortage.was_felt();
    };
}

bool in_transaction(const host_connection& host)
{
    return sqlite3_get_autocommit(host.handle()) == 0;
}

/// All rows of all tables of the extension.
std::string contents(host_connection& host)
{
    std::string all;
    for (const std::string& table : host.sql("SELECT name FROM sqlite_schema WHERE type = 'table'"
                                             " AND name <> 'mine' ORDER BY name")) {
        all += table + ":\n";
        for (const std::string& row : host.sql("SELECT * FROM " + table)) {
            all += row + '\n';
        }
    }
    return all;
}

void tell_time(sqlite3_context* context, int /*count*/, sqlite3_value** /*arguments*/)
{
    sqlite3_result_int64(context, 1000);
}

/// Each time in a new file.
void expect_whole_or_nothing(const std::string& setup, const std::string& statement,
                             const failing_run& run)
{
    std::string before;
    std::vector<std::string> left;
    bool is_felt = true;
    for (int first = 1; is_felt; first = next_after(first)) {
        host_connection host(":memory:");
        sqlite3_create_function(host.handle(), "unixepoch", 0, SQLITE_UTF8, nullptr, tell_time,
                                nullptr, nullptr);
        ASSERT_EQ(host.load(), "");
        host.sql(setup);
        before = contents(host);
        is_felt = run(host, statement, first);
        EXPECT_FALSE(in_transaction(host)) << statement << ", place " << first;
        left.push_back(contents(host));
    }
    for (const std::string& call_text : left) {
        EXPECT_TRUE(call_text == before || call_text == left.back()) << statement << '\n'
                                                                     << call_text;
    }
}

void expect_whole_or_nothing(const failing_run& run,
                             std::size_t call_count = broken_off_calls.size())
{
    for (const std::string& call_text : std::span(broken_off_calls).first(call_count)) {
        expect_whole_or_nothing(some_of_everything, "SELECT " + call_text, run);
    }
}

TEST(CallThatBreaksOff, FailedAllocationLeavesNothingHalfDone)
{
    expect_whole_or_nothing(run_without_memory(1));
}

TEST(CallThatBreaksOff, LastingMemoryShortageLeavesNothingHalfDone)
{
    expect_whole_or_nothing(run_without_memory(40));
}

TEST(CallThatBreaksOff, FailureWhileCreatingTablesLeavesNone)
{
    for (const failing_run& run : {run_without_memory(1), run_without_memory(40)}) {
        expect_whole_or_nothing("", "SELECT honker_bootstrap()", run);
    }
}

TEST(CallThatBreaksOff, InterruptLeavesNothingHalfDone)
{
    expect_whole_or_nothing(run_interrupted, calls_without_triggers);
}

// If SQLite refuses to undo a part of the program's transaction, the extension ends the whole
// transaction, as SQLite does when a statement runs out of memory.
TEST(CallThatBreaksOff, FailureInTheCallersTransactionLeavesNothingHalfDone)
{
    const auto run = [](host_connection& host, const std::string& statement, int first) {
        host.sql("CREATE TABLE mine (v); BEGIN; INSERT INTO mine VALUES (1)");
        const bool is_felt = run_without_memory(1)(host, statement, first);
        if (in_transaction(host)) {
            host.sql("COMMIT");
            EXPECT_EQ(host.value("SELECT count(*) FROM mine"), "1");
        }
        return is_felt;
    };
    expect_whole_or_nothing(run);
}

} // namespace
