#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/platform/process.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <set>
#include <string>

#include <sys/wait.h>
#include <unistd.h>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// Parts of a text, between colons, semicolons and full stops, that occur twice.
std::set<std::string> said_twice(const std::string& text)
{
    std::set<std::string> said;
    std::set<std::string> twice;
    std::size_t begin = 0;
    while (begin < text.size()) {
        const std::size_t end = std::min(text.find_first_of(":;", begin), text.size());
        const std::string part = text.substr(begin, end - begin);
        if (!said.insert(part).second) {
            twice.insert(part);
        }
        begin = end + 1;
    }
    return twice;
}

/// Errors name the file or argument that they are about, and say each thing once.
class ErrorText : public ::testing::Test {
protected:
    ErrorText() { db_.run(queue_.enqueue("null")); }

    template <class Function>
    std::string text_of(errc code, Function&& function)
    {
        try {
            function();
            ADD_FAILURE() << "no error";
        } catch (const error& told) {
            EXPECT_EQ(told.code(), code) << told.what();
            EXPECT_THAT(said_twice(told.what()), IsEmpty()) << told.what();
            EXPECT_FALSE(told.code().message().empty());
            return told.what();
        }
        return {};
    }

    template <class Function>
    void expect_file(errc code, Function&& function)
    {
        const std::string text = text_of(code, function);
        const std::string file = db_.path().string();
        EXPECT_EQ(text.find(file), 0U) << text;
        EXPECT_EQ(text.find(file, 1), std::string::npos) << text;
        EXPECT_GT(text.size(), file.size() + 10) << text;
    }

    support::manual_database db_{{.durability = durability::off, .sqlite = {.busy_timeout = 0ms}}};
    skein::queue queue_ = db_.database().queue("q");
    support::plain_connection other_{db_.path()};
};

TEST_F(ErrorText, NamesAClosedDatabase)
{
    db_.run(db_.database().close());
    EXPECT_EQ(text_of(errc::closed, [&] { db_.run(queue_.enqueue("1")); }),
              db_.path().string() + ": the database is closed");
}

TEST_F(ErrorText, NamesAnInvalidArgument)
{
    EXPECT_EQ(text_of(errc::invalid_argument, [&] { db_.run(queue_.claim({.visibility = -1s})); }),
              "visibility: -1 s is not accepted; expected zero or more");
    EXPECT_THAT(text_of(errc::invalid_payload, [&] { db_.run(queue_.enqueue("{")); }),
                HasSubstr("payload"));
}

TEST_F(ErrorText, DescribesALockHeldByAnotherConnection)
{
    other_.sql("BEGIN IMMEDIATE");
    auto waiting = db_.start(queue_.enqueue("1"));
    db_.settle();
    db_.advance(1s);
    expect_file(errc::busy, [&] { waiting.result(); });
    other_.sql("ROLLBACK");
}

TEST_F(ErrorText, DescribesAnErrorFromSqlite)
{
    const std::string large = '"' + std::string(100'000, 'x') + '"';
    other_.sql("CREATE TRIGGER t BEFORE INSERT ON _honker_live WHEN new.payload = '1'"
               " BEGIN SELECT RAISE(FAIL, 'not that one'); END");
    expect_file(errc::storage_failure, [&] { db_.run(queue_.enqueue("1")); });
    const auto fill = [](transaction& tx) {
        tx.sqlite().exec("PRAGMA max_page_count = 1"); // as many as there are
    };
    db_.run(db_.database().transaction(fill));
    expect_file(errc::disk_full, [&] { db_.run(queue_.enqueue(large)); });
}

TEST_F(ErrorText, DescribesTablesOfANewerSkein)
{
    other_.sql("UPDATE _skein_meta SET version = 99 WHERE name = 'main'");
    db_.reopen();
    queue_ = db_.database().queue("q");
    expect_file(errc::schema_too_new, [&] { db_.run(queue_.find(1)); });
    expect_file(errc::schema_too_new, [&] { db_.run(queue_.enqueue("1")); });
    expect_file(errc::schema_too_new, [&] { db_.run(queue_.claim()); });
}

TEST_F(ErrorText, NamesAReplacedFile)
{
    std::filesystem::rename(db_.path(), db_.path().string() + ".old");
    expect_file(errc::file_replaced, [&] { db_.run(queue_.enqueue("1")); });
}

TEST_F(ErrorText, NamesTheFileAfterAFork)
{
    EXPECT_EQ(support::in_child([&] {
                  expect_file(errc::forked, [&] { return db_.database().transport(); });
                  return HasFailure() ? 1 : 0;
              }),
              0);
}

TEST_F(ErrorText, DescribesRemovedEntries)
{
    listener inbox = db_.run(db_.database().channel("orders").listen());
    db_.run(db_.database().channel("orders").notify("1"));
    db_.run(db_.database().prune_notifications({.keep = 0}));
    EXPECT_EQ(text_of(errc::lagged, [&] { db_.run(inbox.next()); }),
              "'orders': entries were removed before they were read; 1 to 1 may be missing");
}

TEST_F(ErrorText, DescribesALostLock)
{
    lock_guard guard = db_.run(db_.database().lock("l").acquire());
    other_.sql("DELETE FROM _honker_locks");
    EXPECT_FALSE(db_.run(guard.renew()));
    const auto work = []() -> asio::awaitable<void> { co_await asio::this_coro::executor; };
    expect_file(errc::lock_lost, [&] { db_.run(guard.run(work())); });
}

} // namespace
