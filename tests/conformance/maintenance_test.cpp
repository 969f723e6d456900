#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <limits>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using support::operation;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// A database with some of everything that grows.
class Maintenance : public conformance::queue_fixture {
protected:
    maintenance_report once(const maintenance_options& options = {})
    {
        return db_.run(db_.database().maintain_once(options));
    }

    void die(const queue& where, std::string_view payload)
    {
        db_.run(where.enqueue(payload));
        EXPECT_TRUE(db_.run(db_.run(where.claim()).fail("no")));
    }

    std::vector<std::string> letters(const queue& of)
    {
        std::vector<std::string> payloads;
        for (const job_info& info : db_.run(of.dead_letters().list())) {
            payloads.push_back(info.payload);
        }
        return payloads;
    }

    std::vector<std::string> events(const stream& of)
    {
        std::vector<std::string> payloads;
        for (const stream_event& event : db_.run(of.read_since(0))) {
            payloads.push_back(event.payload);
        }
        return payloads;
    }

    operation<void> start_maintaining(const maintenance_options& options = {},
                                      std::stop_token stop = {})
    {
        auto run = db_.launch(db_.database().maintain(options, std::move(stop)));
        return run;
    }
};

TEST_F(Maintenance, DefaultsRemoveExpiredRowsButNoDeadLettersOrEvents)
{
    const results kept = db_.database().results();
    db_.run(kept.save(1000, "1", 10s));
    db_.run(kept.save(1001, "1", forever));
    const queue keeping = db_.database().queue("q");
    db_.run(keeping.replace_settings({.keep_finished = 10s}));
    db_.run(keeping.enqueue("1", {.unique = {.key = "u", .period = 10s}}));
    EXPECT_TRUE(db_.run(db_.run(keeping.claim()).ack()));
    const rate_limit limit = db_.database().rate_limit("r", fixed_window(1, 60s));
    EXPECT_TRUE(db_.run(limit.try_take()));
    db_.run(db_.database().channel("c").notify("1"));
    die(queue_, "1");
    const stream topic = db_.database().stream("s");
    db_.run(topic.publish("1"));
    EXPECT_EQ(once(), maintenance_report());

    db_.advance(33 * 24h);
    db_.run(db_.database().channel("c").notify("2"));
    maintenance_report expected;
    expected.results = 1;
    expected.finished_jobs = 1;
    expected.unique_keys = 1;
    expected.notifications = 1;
    expected.rate_limits = 1;
    EXPECT_EQ(once(), expected);
    EXPECT_TRUE(db_.run(limit.try_take()));
    EXPECT_EQ(once(), maintenance_report());
    EXPECT_THAT(letters(queue_), ElementsAre("1")) << "they are data";
    EXPECT_THAT(events(topic), ElementsAre("1"));
    EXPECT_FALSE(db_.run(limit.try_take())) << "the window of now is still counted";
}

TEST_F(Maintenance, AppliesRetentionToDeadLettersOfEveryQueue)
{
    const queue other = db_.database().queue("other");
    for (const char* payload : {"1", "2", "3"}) {
        die(queue_, payload);
        die(other, payload);
        db_.advance(1s);
    }
    EXPECT_EQ(once({.dead_letters = {.keep = 2}}).dead_letters, 2U);
    EXPECT_THAT(letters(queue_), ElementsAre("2", "3"));
    EXPECT_THAT(letters(other), ElementsAre("2", "3"));
    EXPECT_EQ(once({.dead_letters = {.older_than = 1s}}).dead_letters, 2U);
    EXPECT_THAT(letters(queue_), ElementsAre("3"));
}

TEST_F(Maintenance, AppliesRetentionToEventsOfEveryTopic)
{
    const stream first = db_.database().stream("a");
    const stream second = db_.database().stream("b");
    for (const char* payload : {"1", "2", "3"}) {
        db_.run(first.publish(payload));
        db_.run(second.publish(payload));
        db_.advance(1s);
    }
    consumer reader = db_.run(first.consumer("c"));
    static_cast<void>(db_.run(reader.next()));
    db_.run(reader.save());
    EXPECT_EQ(once({.events = {.passed_by_all = true}}).events, 1U);
    EXPECT_THAT(events(first), ElementsAre("2", "3"));
    EXPECT_THAT(events(second), ElementsAre("1", "2", "3"));
    EXPECT_EQ(once({.events = {.older_than = 2s}}).events, 1U);
    EXPECT_EQ(once({.events = {.keep = 1}}).events, 2U);
    EXPECT_THAT(events(first), ElementsAre("3"));
    EXPECT_THAT(events(second), ElementsAre("3"));
}

TEST_F(Maintenance, AppliesRetentionToNotificationsAndResults)
{
    for (int index = 0; index < 3; ++index) {
        db_.run(db_.database().channel("c").notify("1"));
        db_.run(db_.database().results().save(index, "1"));
    }
    EXPECT_EQ(once({.notifications = {.older_than = forever}}), maintenance_report());
    const maintenance_report report = once({.results = {.keep = 1}, .notifications = {.keep = 2}});
    EXPECT_EQ(report.results, 2U);
    EXPECT_EQ(report.notifications, 1U);
}

TEST_F(Maintenance, EmptyBracesMeanTheDefaultRetentionAndNotForever)
{
    const rate_limit limit = db_.database().rate_limit("r", fixed_window(1, 60s));
    EXPECT_TRUE(db_.run(limit.try_take()));
    db_.run(db_.database().channel("c").notify("1"));
    db_.advance(33 * 24h);
    db_.run(db_.database().channel("c").notify("2"));
    EXPECT_EQ(once({.notifications = {.older_than = forever}, .rate_limits = forever}),
              maintenance_report());
    const maintenance_report report = once({.notifications = {}, .rate_limits = {}});
    EXPECT_EQ(report.notifications, 1U);
    EXPECT_EQ(report.rate_limits, 1U);
}

TEST_F(Maintenance, MakesAPassAtOnceAndAfterEachInterval)
{
    die(queue_, "1");
    auto maintaining =
        db_.launch(db_.database().maintain({.dead_letters = {.keep = 0}, .interval = 60s}));
    EXPECT_THAT(letters(queue_), IsEmpty());
    for (int pass = 0; pass < 2; ++pass) {
        die(queue_, "1");
        for (int step = 0; step < 5; ++step) { // the lock is renewed meanwhile
            db_.advance(10s);
        }
        EXPECT_THAT(letters(queue_), ElementsAre("1"));
        db_.advance(10s);
        EXPECT_THAT(letters(queue_), IsEmpty());
    }
    maintaining.cancel();
    db_.settle();
    EXPECT_NO_THROW(maintaining.result());
}

TEST_F(Maintenance, EndsWithTheDatabase)
{
    auto run = start_maintaining();
    db_.run(db_.database().close());
    EXPECT_EQ(run.error(), make_error_code(errc::closed));
    EXPECT_THROW(once(), error);
}

TEST_F(Maintenance, DoesNotKeepTheDatabaseOpen)
{
    manual_database dropped;
    auto run = dropped.start(dropped.database().maintain());
    dropped.settle();
    dropped.drop_database();
    EXPECT_EQ(run.error(), make_error_code(errc::closed));
}

TEST_F(Maintenance, RefusesInvalidDurations)
{
    const auto refusal = [&](const maintenance_options& options) {
        try {
            support::throw_if_refused(db_.database().maintain(options));
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), make_error_code(errc::invalid_argument));
            EXPECT_THROW(support::throw_if_refused(db_.database().maintain_once(options)), error);
            return std::string(refused.what());
        }
        return std::string("accepted");
    };
    for (const duration interval :
         {duration(0), duration(std::numeric_limits<double>::quiet_NaN())}) {
        support::expect_refused("interval: ",
                                [&] { return db_.database().maintain({.interval = interval}); });
    }
    EXPECT_THAT(refusal({.dead_letters = {.older_than = -1s}}),
                HasSubstr("dead_letters.older_than: "));
    EXPECT_THAT(refusal({.results = {.older_than = -1s}}), HasSubstr("results.older_than: "));
    EXPECT_THAT(refusal({.notifications = {.older_than = -1s}}),
                HasSubstr("notifications.older_than: "));
    EXPECT_THAT(refusal({.events = {.older_than = -1s}}), HasSubstr("events.older_than: "));
    EXPECT_THAT(refusal({.rate_limits = -1s}), HasSubstr("rate_limits: "));
}

} // namespace
