#include "conformance/queue_suite.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// A database with some of everything that grows.
template <class Engine>
class Maintenance : public conformance::queue_suite<Engine> {
protected:
    maintenance_report once(const maintenance_options& options = {})
    {
        return this->run(this->engine().maintain_once(options));
    }

    void die(const queue& where, std::string_view payload)
    {
        this->run(where.enqueue(payload));
        EXPECT_TRUE(this->run(this->run(where.claim()).fail("no")));
    }

    std::vector<std::string> letters(const queue& of)
    {
        std::vector<std::string> payloads;
        for (const job_info& each : this->run(of.dead_letters().list())) {
            payloads.push_back(each.payload);
        }
        return payloads;
    }

    std::vector<std::string> events(const stream& of)
    {
        std::vector<std::string> payloads;
        for (const stream_event& each : this->run(of.read_since(0))) {
            payloads.push_back(each.payload);
        }
        return payloads;
    }
};

TYPED_TEST_SUITE(Maintenance, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(Maintenance, RemovesByDefaultWhatNobodyCanMiss)
{
    const results kept = this->engine().results();
    this->run(kept.save(1000, "1", 10s));
    this->run(kept.save(1001, "1", std::nullopt));
    const queue keeping = this->engine().queue("q", {.keep_finished = 10s});
    this->run(keeping.enqueue("1", {.unique = {.key = "u", .period = 10s}}));
    EXPECT_TRUE(this->run(this->run(keeping.claim()).ack()));
    const rate_limit limit = this->engine().rate_limit("r", {.permits = 1, .per = 60s});
    EXPECT_TRUE(this->run(limit.try_take()));
    this->run(this->engine().channel("c").notify("1"));
    this->die(this->queue_, "1");
    const stream events = this->engine().stream("s");
    this->run(events.publish("1"));
    EXPECT_EQ(this->once(), maintenance_report());

    this->advance(33 * 24h);
    EXPECT_TRUE(this->run(limit.try_take()));
    this->run(this->engine().channel("c").notify("2"));
    maintenance_report expected;
    expected.results = 1;
    expected.finished_jobs = 1;
    expected.unique_keys = 1;
    expected.notifications = 1;
    expected.rate_limits = 1;
    EXPECT_EQ(this->once(), expected);
    EXPECT_EQ(this->once(), maintenance_report());
    EXPECT_THAT(this->letters(this->queue_), ElementsAre("1")) << "they are data";
    EXPECT_THAT(this->events(events), ElementsAre("1"));
    EXPECT_FALSE(this->run(limit.try_take())) << "the window of now is still counted";
}

TYPED_TEST(Maintenance, RemovesDeadLettersOfEveryQueueAsFarAsItIsTold)
{
    const queue other = this->engine().queue("other");
    for (const char* payload : {"1", "2", "3"}) {
        this->die(this->queue_, payload);
        this->die(other, payload);
        this->advance(1s);
    }
    EXPECT_EQ(this->once({.dead_letters = {.keep = 2}}).dead_letters, 2U);
    EXPECT_THAT(this->letters(this->queue_), ElementsAre("2", "3"));
    EXPECT_THAT(this->letters(other), ElementsAre("2", "3"));
    EXPECT_EQ(this->once({.dead_letters = {.older_than = 1s}}).dead_letters, 2U);
    EXPECT_THAT(this->letters(this->queue_), ElementsAre("3"));
}

TYPED_TEST(Maintenance, RemovesEventsOfEveryTopicAsFarAsItIsTold)
{
    const stream first = this->engine().stream("a");
    const stream second = this->engine().stream("b");
    for (const char* payload : {"1", "2", "3"}) {
        this->run(first.publish(payload));
        this->run(second.publish(payload));
        this->advance(1s);
    }
    consumer reader = this->run(first.consumer("c"));
    static_cast<void>(this->run(reader.next()));
    this->run(reader.save());
    EXPECT_EQ(this->once({.events = {.passed_by_all = true}}).events, 1U);
    EXPECT_THAT(this->events(first), ElementsAre("2", "3"));
    EXPECT_THAT(this->events(second), ElementsAre("1", "2", "3"));
    EXPECT_EQ(this->once({.events = {.older_than = 2s}}).events, 1U);
    EXPECT_EQ(this->once({.events = {.keep = 1}}).events, 2U);
    EXPECT_THAT(this->events(first), ElementsAre("3"));
    EXPECT_THAT(this->events(second), ElementsAre("3"));
}

TYPED_TEST(Maintenance, RemovesNotificationsAndResultsAsFarAsItIsTold)
{
    for (int each = 0; each < 3; ++each) {
        this->run(this->engine().channel("c").notify("1"));
        this->run(this->engine().results().save(each, "1"));
    }
    EXPECT_EQ(this->once({.notifications = {}}), maintenance_report());
    const maintenance_report report =
        this->once({.results = {.keep = 1}, .notifications = {.keep = 2}});
    EXPECT_EQ(report.results, 2U);
    EXPECT_EQ(report.notifications, 1U);
}

TYPED_TEST(Maintenance, MakesAPassAtOnceAndAfterEachInterval)
{
    this->die(this->queue_, "1");
    auto maintaining =
        this->start(this->engine().maintain({.interval = 60s, .dead_letters = {.keep = 0}}));
    EXPECT_THAT(this->letters(this->queue_), IsEmpty());
    for (int pass = 0; pass < 2; ++pass) {
        this->die(this->queue_, "1");
        for (int step = 0; step < 5; ++step) { // the lock is renewed meanwhile
            this->advance(10s);
        }
        EXPECT_THAT(this->letters(this->queue_), ElementsAre("1"));
        this->advance(10s);
        EXPECT_THAT(this->letters(this->queue_), IsEmpty());
    }
    maintaining.cancel();
    this->settle();
    EXPECT_NO_THROW(maintaining.result());
}

} // namespace
