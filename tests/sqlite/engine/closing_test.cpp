#include "support/running_queue.hpp"

#include <skein/transaction.hpp>

#include <SQLiteCpp/Database.h>

namespace {

using skein::transaction;

class Closing : public skein::support::running_queue {};

TEST_F(Closing, ReturnsWhenTheFileIsClosed)
{
    publish("m");
    const std::filesystem::path log = db_.path().string() + "-wal";
    EXPECT_TRUE(std::filesystem::exists(log));
    db_.run(db_.database().close());
    // The database holds no locks any longer, so the mode can be changed.
    EXPECT_EQ(other_.value("PRAGMA journal_mode = delete"), "delete");
    EXPECT_FALSE(std::filesystem::exists(log));
}

TEST_F(Closing, InsideACallbackLetsItsBatchFinish)
{
    auto last = std::make_shared<std::optional<skein::database>>(db_.database());
    const auto work = [last](transaction& tx) {
        tx.sqlite().exec("INSERT INTO t VALUES (1)");
        last->reset();
    };
    auto started = db_.start((*last)->transaction(work));
    auto neighbour = start_publish("m");
    db_.drop_database();
    EXPECT_FALSE(started.has_failed());
    EXPECT_TRUE(started.is_done());
    EXPECT_FALSE(neighbour.has_failed());
    EXPECT_EQ(other_.value("SELECT v FROM t"), "1");
}

TEST_F(Closing, IsLogged)
{
    std::vector<std::string> lines;
    skein::database_options options;
    options.log = [&](skein::log_level level, std::string_view text) {
        EXPECT_EQ(level, skein::log_level::info);
        lines.emplace_back(text);
    };
    {
        const skein::database database(db_.context().get_executor(), db_.path(), options);
        db_.run(database.close());
        db_.run(database.close());
    }
    db_.settle();
    ASSERT_EQ(lines.size(), 2u);
    EXPECT_NE(lines[0].find("opened"), std::string::npos);
    EXPECT_NE(lines[1].find("closed"), std::string::npos);
    EXPECT_EQ(lines[1].find(db_.path().string()), 0u);
}

TEST_F(Closing, RefusesAReadThatComesLater)
{
    db_.run(db_.database().close());
    const auto look = [](const SQLite::Database&) { return 7; };
    EXPECT_EQ(db_.launch(db_.database().read(look)).error(), skein::errc::closed);
}

} // namespace
