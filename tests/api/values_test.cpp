#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <string>

namespace shop {

struct order {
    int id = 0;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, id)

} // namespace shop

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Every verb that takes a payload takes a value.
class Values : public ::testing::Test {
protected:
    /// How many rows hold the order with this number.
    std::string count(int id)
    {
        const std::string is_it = " = '{\"id\":" + std::to_string(id) + "}'";
        return other_.value(
            "SELECT (SELECT count(*) FROM _honker_live WHERE payload" + is_it +
            ") || ' jobs, ' || (SELECT count(*) FROM harel_transport_messages WHERE event" + is_it +
            ") || ' messages, ' || (SELECT count(*) FROM _honker_stream WHERE payload" + is_it +
            ") || ' events, ' || (SELECT count(*) FROM _honker_notifications WHERE payload" +
            is_it + ") || ' notifications'");
    }

    support::manual_database db_;
    support::plain_connection other_{db_.path()};
    const queue jobs_ = db_.database().queue("q");
    const transport messages_ = db_.database().transport();
    const stream events_ = db_.database().stream("t");
    const results results_ = db_.database().results();
    const scheduler schedules_ = db_.database().scheduler();
    const shop::order first_{1};
    const shop::order second_{2};
};

TEST_F(Values, AreTakenByWhatIsAwaited)
{
    const std::int64_t job = db_.run(jobs_.enqueue(first_, {.priority = 1})).id;
    db_.run(messages_.publish("g", first_, {.priority = 1}));
    db_.run(events_.publish(first_));
    db_.run(events_.publish(first_, {.key = "key"}));
    db_.run(db_.database().channel("c").notify(first_));
    EXPECT_EQ(count(1), "1 jobs, 1 messages, 2 events, 1 notifications");

    EXPECT_TRUE(db_.run(jobs_.change(job, second_, {.priority = 2})));
    EXPECT_EQ(count(2), "1 jobs, 0 messages, 0 events, 0 notifications");

    db_.run(results_.save(job, first_, 1h));
    EXPECT_EQ(db_.run(results_.get(job)), R"({"id":1})");

    db_.run(schedules_.add("s", "q", "@daily", first_));
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":1})");
    EXPECT_TRUE(db_.run(schedules_.update("s", second_, {.priority = 2})));
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":2})");
}

TEST_F(Values, AreTakenInATransaction)
{
    const auto write = [&](transaction& tx) {
        const std::int64_t job = jobs_.enqueue(tx, shop::order{1}, {.priority = 1}).id;
        messages_.publish(tx, "g", shop::order{1}, {.priority = 1});
        events_.publish(tx, first_);
        events_.publish(tx, first_, {.key = "key"});
        db_.database().channel("c").notify(tx, first_);
        results_.save(tx, job, second_);
        schedules_.add(tx, "s", "q", "@daily", first_);
        return job;
    };
    const std::int64_t job = db_.run(db_.database().transaction(write));
    EXPECT_EQ(count(1), "1 jobs, 1 messages, 2 events, 1 notifications");
    EXPECT_EQ(db_.run(results_.get(job)), R"({"id":2})");

    const auto change = [&](transaction& tx) {
        return jobs_.change(tx, job, second_) && schedules_.update(tx, "s", second_);
    };
    EXPECT_TRUE(db_.run(db_.database().transaction(change)));
    EXPECT_EQ(count(2), "1 jobs, 0 messages, 0 events, 0 notifications");
    EXPECT_EQ(db_.run(schedules_.find("s")).value().payload, R"({"id":2})");
}

TEST_F(Values, AreTakenOnAConnectionOfTheUsersOwn)
{
    SQLite::Database own(db_.path().string(), SQLite::OPEN_READWRITE);
    outbox box(own);
    box.enqueue("q", first_, {.priority = 1});
    box.publish("g", first_, {.priority = 1});
    box.publish_event("t", first_);
    box.publish_event("t", first_, {.key = "key"});
    box.notify("c", first_);
    EXPECT_EQ(count(1), "1 jobs, 1 messages, 2 events, 1 notifications");
}

} // namespace
