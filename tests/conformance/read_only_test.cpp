#include "conformance/queue_fixture.hpp"
#include "support/asio.hpp"
#include "support/refusal.hpp"

#include <skein/worker.hpp>

#include <string_view>

namespace {

using namespace skein;

class ReadOnlyDatabase : public conformance::queue_fixture {
protected:
    support::manual_database open_reader() const
    {
        database_options options = support::manual_database::quick();
        options.read_only = true;
        return db_.beside(options);
    }
};

TEST_F(ReadOnlyDatabase, RefusesEveryLoopThatWouldRetryItsWrites)
{
    enqueue();
    support::manual_database reader = open_reader();
    const database& db = reader.database();
    const auto expect_refused = [](support::attempted_call call) {
        support::expect_refused(errc::storage_failure, "opened with read_only", call);
    };
    const auto handle = [](std::string_view /*payload*/) -> asio::awaitable<void> { co_return; };
    const auto sink = [](std::string_view /*id*/,
                         const stream_event& /*event*/) -> asio::awaitable<void> { co_return; };
    expect_refused([&] { return skein::run(db.queue("q"), handle); });
    expect_refused([&] { return skein::run(db.transport(), handle); });
    expect_refused([&] { return db.stream("t").relay("r", sink); });
    expect_refused([&] { return db.scheduler().run(); });
    expect_refused([&] { return db.maintain(); });
    expect_refused([&] { return db.maintain_once(); });
}

TEST_F(ReadOnlyDatabase, EndsEveryWaitThatHasToWrite)
{
    enqueue();
    db_.run(db_.database().transport().publish("g", "m"));
    support::manual_database reader = open_reader();
    const database& db = reader.database();
    EXPECT_EQ(reader.launch(db.queue("q").claim()).error(), errc::storage_failure);
    EXPECT_EQ(reader.launch(db.transport().claim()).error(), errc::storage_failure);
    // After several failed writes in a row, a file pauses before the next one.
    support::manual_database other = open_reader();
    EXPECT_EQ(other.launch(other.database().lock("l").acquire()).error(), errc::storage_failure);
}

} // namespace
