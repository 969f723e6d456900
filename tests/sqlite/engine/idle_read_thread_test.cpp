#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/reads.hpp"
#include "support/asio.hpp"
#include "support/temporary_directory.hpp"

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <chrono>
#include <memory>

namespace {

using namespace skein::sqlite::engine;

/// Counts the closing of the connection on which it runs, which destroys a function of SQL.
class connected_reading final : public read_op {
public:
    explicit connected_reading(int& disconnected) : disconnected_(disconnected) {}

    void run(const read_context& context) override
    {
        const auto do_nothing = [](sqlite3_context*, int, sqlite3_value**) {};
        const auto count = [](void* counter) { ++*static_cast<int*>(counter); };
        sqlite3_create_function_v2(context.database.getHandle(), "marker", 0, SQLITE_UTF8,
                                   &disconnected_, do_nothing, nullptr, nullptr, count);
    }

private:
    int& disconnected_;
};

TEST(IdleReadingThread, ClosesItsConnectionAndRestartsOnDemand)
{
    const skein::support::temporary_directory directory;
    asio::io_context context;
    const auto owner = file_engine::open(context.get_executor(), directory / "test.db", {});
    read_thread thread(
        *owner, skein::sqlite::file_identity(owner->path()), [] {}, std::chrono::seconds{0});
    int disconnected = 0;
    for (int index = 1; index <= 2; ++index) {
        ASSERT_TRUE(thread.add(std::make_shared<connected_reading>(disconnected)));
        thread.join(); // it ends by itself
        EXPECT_EQ(disconnected, index);
        const read_list ended = thread.take_ended();
        ASSERT_EQ(ended.size(), 1U);
        EXPECT_TRUE(ended.front()->outcome);
    }
}

} // namespace
