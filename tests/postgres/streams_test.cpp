#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/event_lines.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"
#include "support/skein_process.hpp"

#include <skein/postgres/outbox.hpp>

#include <algorithm>
#include <random>
#include <set>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;
using ::testing::ElementsAre;

class PostgresStreams : public support::postgres_fixture {
protected:
    PostgresStreams() { sync_wait(orders_.forget_consumer("none")); } // makes the tables

    [[nodiscard]] child start(const std::string& verb, std::vector<std::string> more) const
    {
        more.insert(more.begin(), schema_);
        return support::start_process(verb, support::postgres_connection(), more);
    }

    const stream orders_ = db_.stream("orders");
    const postgres::outbox outbox_{other_.handle(), {.schema = schema_}};
};

TEST_F(PostgresStreams, DeliverEachEventOnceAndInOrderWhereverItIsPublished)
{
    constexpr int count = 700;
    constexpr int held = 50;
    const child reader = start("postgres.consume", {std::to_string(3 * count + held)});
    std::vector<std::thread> publishers;
    for (const char* key : {"a", "b", "c"}) {
        publishers.emplace_back(
            [this, key] { rest_of(*start("postgres.publish", {key, std::to_string(count)})); });
    }
    for (int index = 1; index <= held; ++index) { // transactions that end later than others begin
        other_.sql("BEGIN");
        outbox_.publish_event("orders", "0", {.key = "lost"});
        other_.sql("SELECT pg_sleep(0.002); ROLLBACK; BEGIN");
        outbox_.publish_event("orders", std::to_string(index), {.key = "held"});
        other_.sql("SELECT pg_sleep(0.002); COMMIT");
    }
    EXPECT_EQ(
        support::events_in_order(*reader),
        (std::map<std::string, int>{{"a", count}, {"b", count}, {"c", count}, {"held", held}}));
    for (std::thread& publisher : publishers) {
        publisher.join();
    }
}

TEST_F(PostgresStreams, LetNoEventOvertakeAnOpenTransactionAndHoldUpNothingElse)
{
    consumer reader = sync_wait(orders_.consumer("r"));
    other_.sql("BEGIN");
    outbox_.publish_event("orders", "1");
    std::vector<std::thread> publishing;
    for (int iteration = 0; iteration != 20; ++iteration) { // more than there are connections
        publishing.emplace_back([&] { sync_wait(orders_.publish("2")); });
    }
    for (int iteration = 0; iteration != 20; ++iteration) {
        sync_wait(db_.stream("payments").publish("1"));
        sync_wait(db_.queue("q").enqueue("1"));
    }
    EXPECT_FALSE(sync_wait(reader.try_next()));
    other_.sql("COMMIT");
    for (std::thread& worker_thread : publishing) {
        worker_thread.join();
    }
    EXPECT_EQ(sync_wait(reader.next()).payload, "1");
    EXPECT_EQ(sync_wait(reader.next_many(100)).size(), 20U);
}

TEST_F(PostgresStreams, EndAPublishThatIsCancelledWhileItWaitsForAnother)
{
    asio::io_context context;
    const database own = postgres::open(context.get_executor(), support::postgres_connection(),
                                        {.postgres = {.schema = schema_}});
    const stream orders = own.stream("orders");
    other_.sql("BEGIN");
    outbox_.publish_event("orders", "1");
    support::operation<std::int64_t> first(context, orders.publish("2"));
    support::settle(context); // the server is asked for it
    support::operation<std::int64_t> second(context, orders.publish("3"));
    support::settle(context);
    second.cancel();
    support::run_until(context, [&] { return second.is_done(); });
    EXPECT_EQ(second.error(), support::operation_aborted);
    EXPECT_FALSE(first.is_done());
    other_.sql("COMMIT");
    support::run_until(context, [&] { return first.is_done(); });
    const std::vector<stream_event> found = sync_wait(orders_.read_since(0));
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[1].offset, first.result());
}

TEST_F(PostgresStreams, KeepEveryConfirmedEventOfAKilledPublisher)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::set<std::int64_t> told;
    constexpr int victims = 15;
    for (int kill = 0; kill != victims; ++kill) {
        const child publisher = start("postgres.publish", {std::to_string(kill), "1000000"});
        for (auto left = 1 + chance() % 60; left != 0; --left) {
            told.insert(std::stoll(publisher->read_line().value()));
        }
        for (const std::string& line : last_words_of(*publisher)) {
            told.insert(std::stoll(line));
        }
    }
    sync_wait(orders_.publish("1", {.key = "last"})); // nobody holds the topic any longer
    std::map<std::string, int> numbers;
    std::size_t kept = 0;
    std::int64_t last = 0;
    for (auto page = sync_wait(orders_.read_since(0, 1000)); !page.empty();
         page = sync_wait(orders_.read_since(last, 1000))) {
        for (const stream_event& event : page) {
            ASSERT_EQ(std::stoi(event.payload), ++numbers[event.key.value()]);
            kept += told.count(event.offset);
            last = event.offset;
        }
    }
    EXPECT_EQ(kept, told.size());
    EXPECT_EQ(numbers.size(), victims + 1U);
}

TEST_F(PostgresStreams, ConsumerReportsEventsThatPlainSqlHasRemoved)
{
    sync_wait(orders_.publish_many(std::vector<new_event>(5, new_event{"1"})));
    consumer reader = sync_wait(orders_.consumer("r"));
    other_.sql("DELETE FROM \"" + schema_ + "\".skein_events WHERE id IN (2, 4)");
    EXPECT_THROW(sync_wait(reader.next()), lagged);
    std::vector<std::int64_t> left;
    for (const stream_event& event : sync_wait(reader.next_many(100))) {
        left.push_back(event.offset);
    }
    EXPECT_THAT(left, ElementsAre(1, 3, 5));
}

TEST_F(PostgresStreams, ArePrunedWhileOthersPublish)
{
    sync_wait(orders_.publish_many(std::vector<new_event>(10, new_event{"1"})));
    other_.sql("BEGIN; DELETE FROM \"" + schema_ + "\".skein_events"); // as pruning does
    EXPECT_EQ(sync_wait(orders_.publish("2")), 11);
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(orders_.first_offset()), 11);
}

} // namespace
