#include "support/asio.hpp"
#include "support/plain_connection.hpp"
#include "support/relay_fixture.hpp"
#include "support/run_coroutine.hpp"
#include "support/skein_process.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"
#include "support/topic_fixture.hpp"

#include <skein/outbox.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <cstdint>
#include <memory>
#include <random>
#include <stop_token>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;

using ::testing::ElementsAre;

class Relay : public support::relay_fixture {};

TEST_F(Relay, WaitsForWhatIsCommittedAndSkipsWhatIsRolledBack)
{
    publish();
    const auto relay = start_relay();
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    own.exec("CREATE TABLE rows (v); BEGIN IMMEDIATE; INSERT INTO rows VALUES (1)");
    outbox(own).publish_event("orders", "\"dropped\"");
    own.exec("ROLLBACK");
    db_.advance(1ms);
    EXPECT_THAT(taken_, ElementsAre(1));
    own.exec("BEGIN IMMEDIATE; INSERT INTO rows VALUES (1)");
    outbox(own).publish_event("orders", "\"kept\"");
    db_.advance(1ms);
    EXPECT_THAT(taken_, ElementsAre(1)) << "before the commit";
    own.exec("COMMIT");
    db_.advance(1ms);
    EXPECT_THAT(taken_, ElementsAre(1, 2));
}

TEST_F(Relay, DeliversNothingUntilItRegainsALostLock)
{
    publish();
    const auto relay = start_relay();
    const support::plain_connection other(db_.path());
    other.sql("UPDATE _honker_locks SET owner = 'other', expires_at = 105");
    pass(4s); // the guard's renewal notices it at the latest
    db_.advance(10s);
    other.sql("UPDATE _honker_locks SET owner = 'other', expires_at = 200");
    publish();
    EXPECT_THAT(taken_, ElementsAre(1));
    db_.advance(100s);
    EXPECT_THAT(taken_, ElementsAre(1, 2));
}

TEST_F(Relay, RepeatsNoEventIfOnlySavingTheOffsetFails)
{
    publish_many(2);
    is_held_ = true;
    const auto relay = start_relay();
    const support::plain_connection other(db_.path());
    other.sql("CREATE TRIGGER spoiled BEFORE UPDATE ON _honker_stream_consumers"
              " BEGIN SELECT raise(ABORT, 'spoiled'); END");
    open_gate();
    pass(300ms);
    EXPECT_THAT(taken_, ElementsAre(1, 2));
    EXPECT_EQ(saved("r"), 0);
    other.sql("DROP TRIGGER spoiled");
    pass(1s);
    EXPECT_THAT(taken_, ElementsAre(1, 2));
    EXPECT_EQ(saved("r"), 2);
}

TEST_F(Relay, SavesOnceForAPage)
{
    publish_many(250);
    const support::statement_counter statements(db_.handle());
    const auto relay = start_relay();
    EXPECT_EQ(taken_.size(), 250U);
    EXPECT_EQ(saved("r"), 250);
    EXPECT_EQ(statements.count("INSERT INTO _honker_stream_consumers"), 1U + 3U)
        << "the name is entered, and three pages are saved";
}

TEST_F(Relay, CanBeStoppedWhileAPageIsBeingSaved)
{
    publish_many(2);
    std::stop_source stop;
    support::statement_counter statements(db_.handle());
    const auto take = [this](std::string_view id, const stream_event& event) {
        return take_note(id, event);
    };
    auto relay = db_.start(stream_.relay("r", take, {}, stop.get_token()));
    statements.when_finished("INSERT INTO _honker_stream_consumers", [&] {
        if (taken_.size() == 2) {
            stop.request_stop();
        }
    });
    db_.settle();
    EXPECT_TRUE(stop.stop_requested());
    EXPECT_TRUE(relay.is_done());
    EXPECT_EQ(saved("r"), 2);
}

TEST_F(Relay, SavesItsOffsetOnceAForeignWriteLockIsReleased)
{
    publish();
    is_held_ = true;
    const auto relay = start_relay();
    const support::plain_connection other(db_.path());
    other.sql("BEGIN IMMEDIATE");
    open_gate();
    pass(7s); // longer than the busy timeout
    EXPECT_THAT(taken_, ElementsAre(1));
    other.sql("COMMIT");
    pass(1s);
    EXPECT_EQ(saved("r"), 1);
    EXPECT_FALSE(relay.is_done());
    EXPECT_THAT(taken_, ElementsAre(1));
}

asio::awaitable<void> never_return(int& calls)
{
    ++calls;
    asio::steady_timer timer(co_await asio::this_coro::executor, std::chrono::hours{1});
    co_await timer.async_wait(asio::use_awaitable);
}

TEST(RelayLife, MayEndWithItsContextWhileTheSinkWorks)
{
    const support::temporary_directory directory;
    int calls = 0;
    auto context = std::make_unique<asio::io_context>();
    const skein::database db(directory / "test.db", support::manual_database::quick());
    const skein::stream topic = db.stream("t");
    support::run_coroutine(*context, topic.publish("1"));
    const auto take = [&](std::string_view, const stream_event&) { return never_return(calls); };
    const support::operation<void> relay(*context, topic.relay("r", take));
    support::run_until(*context, [&] { return calls == 1; });
    context.reset();
    EXPECT_FALSE(relay.is_done());
}

class RelayProcess : public support::topic_fixture {
protected:
    [[nodiscard]] child start(const std::string& lock_ttl = "1") const
    {
        return support::start_process("stream.relay", db_.path(), {lock_ttl});
    }

    /// The offset in a line of the sink, whose payload is the event's number.
    static std::int64_t offset_of(const std::string& line)
    {
        EXPECT_EQ(line.substr(0, 7), "orders:") << line;
        const std::size_t end = line.find(' ');
        const std::string offset = line.substr(7, end - 7);
        EXPECT_EQ(line.substr(end + 1), offset);
        return std::stoll(offset);
    }

    /// The offsets that a relay hands out until it is killed: after this many, or after the last
    /// one.
    [[nodiscard]] support::numbers offsets_until_killed(std::size_t max_count,
                                                        std::int64_t end) const
    {
        const child process = start();
        support::numbers all;
        while (all.size() < max_count && (all.empty() || all.back() != end)) {
            all.push_back(offset_of(process->read_line().value()));
        }
        for (const std::string& line : last_words_of(*process)) {
            all.push_back(offset_of(line));
        }
        // As if its lock had expired.
        support::plain_connection(db_.path()).sql("DELETE FROM _honker_locks");
        return all;
    }
};

TEST_F(RelayProcess, NothingIsLostByKillsAndNoMoreThanAPageIsRepeated)
{
    constexpr int count = 3000;
    publish_many(count);
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::int64_t last = 0;
    int kills = 0;
    for (; last < count; ++kills) {
        const support::numbers handed_out = offsets_until_killed(1 + chance() % 400, count);
        ASSERT_FALSE(handed_out.empty());
        ASSERT_LE(handed_out.front(), last + 1) << "lost";
        ASSERT_GT(handed_out.front() + 100, last) << "more than a page was repeated";
        for (std::size_t index = 1; index < handed_out.size(); ++index) {
            ASSERT_EQ(handed_out[index], handed_out[index - 1] + 1);
        }
        last = handed_out.back();
    }
    EXPECT_GT(kills, 3);
}

TEST_F(RelayProcess, StandbyRelayTakesOverWhenTheActiveRelayIsKilled)
{
    publish();
    db_.run(stream_.prune({.keep = 0})); // the tables exist, and the number 1 is used
    const std::string lock_ttl = "5";    // a process that a busy machine holds up has not lost it
    const auto first = start(lock_ttl);
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    own.setBusyTimeout(5000);
    outbox(own).publish_event("orders", "2");
    EXPECT_EQ(offset_of(first->read_line().value()), 2);
    const auto second = start(lock_ttl);
    for (int index = 3; index <= 20; ++index) {
        outbox(own).publish_event("orders", std::to_string(index));
        EXPECT_EQ(offset_of(first->read_line().value()), index);
    }
    first->kill();
    outbox(own).publish_event("orders", "21");
    std::int64_t next = offset_of(second->read_line().value());
    if (next == 20) {
        next = offset_of(second->read_line().value()); // the kill came before it was saved
    }
    EXPECT_EQ(next, 21);
    second->kill();
}

} // namespace
