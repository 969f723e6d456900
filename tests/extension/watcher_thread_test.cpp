#include "extension/watcher_fixture.hpp"

#include <sqlite3.h>

#include <chrono>
#include <fstream>
#include <stop_token>
#include <thread>
#include <vector>

namespace {

using skein::support::extension_connection;
using skein::support::watcher_fixture;

class WatcherThread : public watcher_fixture {
protected:
    static int count_threads()
    {
        int count = 0;
        for (const auto& entry : std::filesystem::directory_iterator("/proc/self/task")) {
            std::string name;
            std::getline(std::ifstream(entry.path() / "comm") >> std::ws, name);
            count += name == "skein-watch" ? 1 : 0;
        }
        return count;
    }

    /// A thread that has ended is listed for a moment longer. Returns once it is gone.
    static void wait_for_the_last_to_go()
    {
        while (count_threads() > 0) {
            std::this_thread::yield();
        }
    }
};

TEST_F(WatcherThread, ServesAllWatchersOfAFileAndEndsWithTheLast)
{
    std::filesystem::create_symlink(path_, directory_ / "link.db");
    const std::string one = open(path_);
    const std::string two = open(directory_ / "link.db", "'kernel'");
    EXPECT_EQ(count_threads(), 1);
    close(one);
    EXPECT_EQ(count_threads(), 1);
    commit();
    EXPECT_EQ(wait(two), "1");
    close(two);
    wait_for_the_last_to_go();
}

TEST_F(WatcherThread, EachFileHasItsOwn)
{
    const std::string one = open(path_);
    const std::string two = open(directory_ / "later.db");
    EXPECT_EQ(count_threads(), 2);
    commit();
    EXPECT_EQ(wait(one), "1");
    EXPECT_EQ(look(two), "0");
    close(one);
    close(two);
    wait_for_the_last_to_go();
}

TEST_F(WatcherThread, IsNotStartedForARefusedCall)
{
    EXPECT_NE(
        refusal("SELECT honker_update_watcher_open('" + directory_.path().string() + "', NULL)"),
        "");
    wait_for_the_last_to_go();
}

TEST_F(WatcherThread, EndsWhenTheFileIsDeleted)
{
    const std::string id = open(path_);
    std::filesystem::remove(path_);
    EXPECT_EQ(wait(id), "-1");
    wait_for_the_last_to_go();
}

TEST_F(WatcherThread, MayBeOpenedAndClosedByManyAtOnce)
{
    std::vector<std::thread> programs;
    for (int iteration = 0; iteration < 4; ++iteration) {
        programs.emplace_back([this] {
            const extension_connection own_connection(path_);
            const std::string opening =
                "SELECT honker_update_watcher_open('" + path_.string() + "', NULL)";
            for (int round = 0; round < 20; ++round) {
                const std::string id = own_connection.value(opening);
                own_connection.sql("INSERT INTO t VALUES (1)");
                EXPECT_EQ(
                    own_connection.value("SELECT honker_update_watcher_wait(" + id + ", 60000)"),
                    "1");
                own_connection.sql("SELECT honker_update_watcher_close(" + id + ")");
            }
        });
    }
    for (std::thread& program : programs) {
        program.join();
    }
    wait_for_the_last_to_go();
}

TEST_F(WatcherThread, CloseEndsAWait)
{
    const std::string id = open(path_);
    std::string answer;
    std::thread waiting([&] {
        const extension_connection own_connection(directory_ / "other.db");
        answer = own_connection.value("SELECT honker_update_watcher_wait(" + id + ", 600000)");
    });
    EXPECT_EQ(close(id), "1");
    waiting.join();
    EXPECT_EQ(answer, "-1");
    wait_for_the_last_to_go();
}

/// Interrupts its connection from the moment at which a statement requests it.
struct interrupter {
    explicit interrupter(sqlite3* connection) : host(connection)
    {
        sqlite3_create_function_v2(host, "begin_interrupting", 0, SQLITE_UTF8, this, begin, nullptr,
                                   nullptr, nullptr);
    }

    static void begin(sqlite3_context* context, int /*count*/, sqlite3_value** /*arguments*/)
    {
        auto& self = *static_cast<interrupter*>(sqlite3_user_data(context));
        self.thread = std::jthread([host = self.host](const std::stop_token& end) {
            while (!end.stop_requested()) {
                sqlite3_interrupt(host);
                std::this_thread::sleep_for(std::chrono::milliseconds{1});
            }
        });
    }

    sqlite3* host;
    std::jthread thread;
};

TEST_F(WatcherThread, InterruptEndsAWait)
{
    const std::string id = open(path_);
    {
        const interrupter interrupting(connection_.handle());
        EXPECT_EQ(refusal("SELECT begin_interrupting(), honker_update_watcher_wait(" + id +
                          ", 86400000)"),
                  "interrupted");
        EXPECT_EQ(sqlite3_errcode(connection_.handle()), SQLITE_INTERRUPT);
    }
    commit();
    EXPECT_EQ(wait(id), "1");
}

TEST_F(WatcherThread, AnswersOneWaitAtATime)
{
    const std::string id = open(path_);
    std::string answer;
    std::thread waiting([&] {
        const extension_connection own_connection(directory_ / "other.db");
        do { // the checks below are waits, too
            answer = own_connection.value("SELECT honker_update_watcher_wait(" + id + ", 600000)");
        } while (answer == "-1");
    });
    while (look(id) != "-1") {
        std::this_thread::yield();
    }
    commit();
    waiting.join();
    EXPECT_EQ(answer, "1");
    EXPECT_EQ(look(id), "0");
}

} // namespace
