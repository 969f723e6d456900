#include "postgres/postgres_fixture.hpp"
#include "support/recording_observer.hpp"
#include "support/temporary_directory.hpp"

#include <skein/testing/manual_clock.hpp>

#include <functional>
#include <stop_token>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::recording_observer;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

/// What both databases are used for.
struct handles {
    skein::queue queue;
    skein::transport transport;
    skein::scheduler scheduler;
    skein::stream stream;
    skein::channel channel;
    std::function<void(const std::function<void(transaction&)>&)> transact;
};

/// A file and a server are observed while the same is done on each.
class PostgresObserver : public support::postgres_fixture {
protected:
    using work = std::function<void(const handles& on, skein::testing::manual_clock& time)>;

    template <class Database>
    static handles handles_of(const Database& db)
    {
        return {db.queue("q", {.visibility = 60s}),
                db.transport(),
                db.scheduler(),
                db.stream("orders"),
                db.channel("orders"),
                [&](const std::function<void(transaction&)>& work) {
                    sync_wait(db.transaction(work));
                }};
    }

    /// Returns the events of the server, after comparing them with those of a file.
    std::vector<std::string> compare(const work& done) const
    {
        const auto of_file = std::make_shared<recording_observer>();
        const auto of_server = std::make_shared<recording_observer>();
        const auto file_time = std::make_shared<skein::testing::manual_clock>();
        const auto server_time = std::make_shared<skein::testing::manual_clock>();
        const support::temporary_directory folder;
        const skein::database file((folder.path() / "app.db").string(),
                                   {.observer = of_file, .clock = file_time});
        // With two connections, a claim could be answered before the call that has made its job.
        const database server =
            open({.observer = of_server, .clock = server_time, .postgres = {.connections = 1}});
        done(handles_of(file), *file_time);
        done(handles_of(server), *server_time);
        sync_wait(file.close());
        sync_wait(server.close());
        std::vector<std::string> told = of_server->take_deeds();
        EXPECT_EQ(told, of_file->take_deeds());
        return told;
    }
};

TEST_F(PostgresObserver, ReportsJobsAsWithAFile)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock&) {
            const headers about{{"tenant", "7"}};
            sync_wait(on.queue.enqueue("1", {.headers = about}));
            std::optional<job> held = sync_wait(on.queue.try_claim({.worker = "w"}));
            EXPECT_TRUE(sync_wait(held->ack()));
            EXPECT_FALSE(sync_wait(held->ack()));
            sync_wait(on.queue.enqueue("2"));
            held = sync_wait(on.queue.try_claim({.worker = "w"}));
            sync_wait(held->retry(0s, "busy"));
            held = sync_wait(on.queue.try_claim({.worker = "w"}));
            sync_wait(held->fail("no such address"));
            sync_wait(on.queue.dead_letters().redrive_many({.all = true}));
            const enqueued_job last = sync_wait(on.queue.enqueue("3"));
            EXPECT_TRUE(sync_wait(on.queue.cancel(last.id)));
        });
    EXPECT_THAT(told, Contains(HasSubstr("tenant=7")));
}

TEST_F(PostgresObserver, ReportsLapsedLeasesAndTheirDeaths)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock& time) {
            sync_wait(on.queue.enqueue("1", {.max_attempts = 2}));
            sync_wait(on.queue.enqueue("2", {.priority = -1, .expires_in = 30s}));
            std::vector<job> lost;
            for (int attempt = 1; attempt != 3; ++attempt) {
                lost.push_back(*sync_wait(on.queue.try_claim({.worker = "w"})));
                time.advance(62s);
            }
            EXPECT_FALSE(sync_wait(on.queue.try_claim({.worker = "w"})));
            EXPECT_FALSE(sync_wait(lost.back().ack()));
        });
    EXPECT_THAT(told, Contains(HasSubstr("expired")));
    EXPECT_THAT(told, Contains(HasSubstr("abandoned")));
}

TEST_F(PostgresObserver, ReportsMessagesAsWithAFile)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock& time) {
            const headers about{{"tenant", "7"}};
            sync_wait(on.transport.publish("a", "1", {.headers = about}));
            const message lost =
                *sync_wait(on.transport.try_claim({.worker = "w", .visibility = 30s}));
            time.advance(1h);
            message held = *sync_wait(on.transport.try_claim({.worker = "w"}));
            EXPECT_TRUE(sync_wait(held.nack()));
            held = *sync_wait(on.transport.try_claim({.worker = "w"}));
            EXPECT_TRUE(sync_wait(held.fail("why", to_group{"b"})));
            held = *sync_wait(on.transport.try_claim({.worker = "w"}));
            EXPECT_TRUE(sync_wait(held.ack()));
            EXPECT_FALSE(sync_wait(held.ack()));
        });
    EXPECT_THAT(told, Contains(HasSubstr("lapsed")));
}

TEST_F(PostgresObserver, ReportsEventsAndNotificationsAsWithAFile)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock&) {
            const headers about{{"tenant", "7"}};
            const std::vector<new_event> both{{"1"}, {"2", {.headers = about}}};
            sync_wait(on.stream.publish_many(both));
            sync_wait(on.channel.notify("1", {.headers = about}));
            sync_wait(on.channel.notify("2"));
        });
    EXPECT_EQ(told.size(), 4U);
}

TEST_F(PostgresObserver, ReportsScheduledJobsAsWithAFile)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock& time) {
            const headers about{{"tenant", "7"}};
            sync_wait(on.scheduler.add("s", "q", "@every 10s", "1", {.headers = about}));
            EXPECT_TRUE(sync_wait(on.scheduler.run_now("s")));
            EXPECT_TRUE(sync_wait(sync_wait(on.queue.try_claim({.worker = "w"}))->ack()));
            std::stop_source stop;
            const std::jthread scheduler([&] { sync_wait(on.scheduler.run(stop.get_token())); });
            time.advance(10s);
            EXPECT_TRUE(sync_wait(sync_wait(on.queue.claim({.worker = "w"})).ack()));
            stop.request_stop();
        });
    EXPECT_THAT(told, Contains(AllOf(HasSubstr("schedule"), HasSubstr("tenant=7"))).Times(2));
}

TEST_F(PostgresObserver, ReportsTransactionsOnceTheyHaveCommitted)
{
    const std::vector<std::string> told =
        compare([](const handles& on, skein::testing::manual_clock&) {
            sync_wait(on.queue.enqueue("1"));
            job held = *sync_wait(on.queue.try_claim({.worker = "w"}));
            const auto hand_on = [&](transaction& tx) {
                held.ack(tx);
                on.transport.publish(tx, "g", "1");
            };
            const auto failing = [&](transaction& tx) {
                hand_on(tx);
                throw std::runtime_error("taken back");
            };
            EXPECT_THROW(on.transact(failing), std::runtime_error);
            on.transact(hand_on);
        });
    EXPECT_EQ(told.size(), 4U);
}

TEST_F(PostgresObserver, ReportsWhyABatchFailed)
{
    const auto watching = std::make_shared<recording_observer>();
    const database db =
        postgres::open("host=/nowhere", {.observer = watching, .postgres = {.timeout = 10ms}});
    EXPECT_THROW(sync_wait(db.queue("q").enqueue("1")), error);
    sync_wait(db.close());
    EXPECT_THAT(watching->take(), Contains(HasSubstr("cannot be reached")));
}

} // namespace
