// The notices that `queue_settings::on_death` asks for.

#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/death_notice.hpp>

#include <gmock/gmock.h>

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class DeathNotices : public conformance::queue_fixture {
protected:
    DeathNotices() { db_.run(queue_.replace_settings({.on_death = "deaths"})); }

    /// Acknowledges all notices.
    std::vector<death_notice> notices()
    {
        std::vector<death_notice> all;
        while (std::optional<job> next = db_.run(deaths_.try_claim())) {
            all.push_back(next->payload<death_notice>());
            db_.run(next->ack());
        }
        return all;
    }

    /// Expects that a claim which is asleep gets the one notice that `kill` causes.
    death_notice notice_of(const std::function<void()>& kill)
    {
        auto waiting = db_.launch(deaths_.claim());
        kill();
        db_.settle();
        job notice = waiting.result();
        db_.run(notice.ack());
        EXPECT_THAT(notices(), IsEmpty());
        return notice.payload<death_notice>();
    }

    const queue deaths_ = db_.database().queue("deaths");
};

TEST_F(DeathNotices, AreAStoredSetting)
{
    EXPECT_EQ(db_.run(queue_.settings()), (queue_settings{.on_death = "deaths"}));
    EXPECT_EQ(db_.run(db_.database().inspect()).configured_queues.at("q").on_death, "deaths");
    EXPECT_FALSE(db_.run(queue_.replace_settings({.on_death = "deaths"})));
    support::expect_refused(
        "on_death", [&] { return queue_.replace_settings({.on_death = std::string(1001, 'x')}); });
    EXPECT_TRUE(db_.run(queue_.replace_settings({})));
    enqueue();
    db_.run(claim().fail("no"));
    EXPECT_THAT(notices(), IsEmpty());
}

TEST_F(DeathNotices, TellOfAFailureAndOfTheNextAfterARedrive)
{
    const std::string payload = R"({"b": 1.10, "a": "\u0000"})";
    const std::string error = std::string("a \"b\" é\n") + '\0';
    const std::int64_t id = enqueue(payload, {.max_attempts = 1});
    EXPECT_EQ(notice_of([&] { db_.run(claim().fail(error)); }),
              (death_notice{id, "q", error, payload}));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    EXPECT_THAT(notices(), IsEmpty());
    EXPECT_EQ(notice_of([&] { db_.run(claim().retry({}, "a \"b\"\n\\")); }),
              (death_notice{id, "q", "a \"b\"\n\\", payload}));
}

TEST_F(DeathNotices, TellOfALastLeaseAndOfExpiryInAQueueWithoutWorkers)
{
    const auto maintain = [&] {
        db_.advance(1min);
        db_.run(db_.database().maintain_once());
    };
    const std::int64_t crashed = enqueue("1", {.max_attempts = 1});
    static_cast<void>(claim({.visibility = 5s}).detach());
    const death_notice lapsed = notice_of(maintain);
    EXPECT_EQ(lapsed.id, crashed);
    EXPECT_THAT(lapsed.error, HasSubstr("its worker died"));
    const std::int64_t late = enqueue("2", {.expires_in = 5s});
    EXPECT_EQ(notice_of(maintain), (death_notice{late, "q", "expired", "2"}));
}

TEST_F(DeathNotices, NameTheDependencyThatHasFailed)
{
    const queue others = db_.database().queue("others");
    const std::int64_t first = db_.run(others.enqueue("1")).id;
    const std::int64_t second = enqueue("2", {.after = {first}});
    const death_notice notice = notice_of([&] {
        db_.run(db_.run(others.claim()).fail("no"));
        db_.run(db_.database().maintain_once());
    });
    EXPECT_EQ(notice, (death_notice{second, "q", "dependency failed: job 1 has died", "2"}));
}

TEST_F(DeathNotices, TellOfAMessageThatIsFailedIntoTheQueue)
{
    const transport bus = db_.database().transport();
    db_.run(bus.publish("g", "[1]"));
    const death_notice notice =
        notice_of([&] { db_.run(db_.run(bus.claim()).fail("no", to_dead_letters{"q"})); });
    const job_info letter = info_of(notice.id);
    EXPECT_EQ(notice, (death_notice{letter.id, "q", "no", letter.payload}));
}

TEST_F(DeathNotices, AreOneForEachOfManyDeaths)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(600, {"1", {.expires_in = 5s}})));
    db_.advance(1min);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 600U);
    EXPECT_EQ(db_.run(deaths_.counts()).pending, 600U);
}

TEST_F(DeathNotices, AreUndoneWithTheirTransaction)
{
    enqueue();
    job held = claim();
    const auto undone = [&](transaction& tx) {
        held.fail(tx, "no");
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_THAT(notices(), IsEmpty());
    const auto failing = [&](transaction& tx) { held.fail(tx, "no"); };
    EXPECT_EQ(notice_of([&] { db_.run(db_.database().transaction(failing)); }).id, held.id());
}

TEST_F(DeathNotices, LeaveOutAPayloadOfOverFourKibibytes)
{
    for (const std::size_t size : {4096UZ, 4097UZ}) {
        const std::int64_t id = enqueue('"' + std::string(size - 2, 'x') + '"');
        const death_notice notice = notice_of([&] { db_.run(claim().fail("no")); });
        EXPECT_EQ(notice.payload.has_value(), size == 4096);
        EXPECT_EQ(info_of(id).payload.size(), size);
    }
}

TEST_F(DeathNotices, IgnoreTheCapacityOfTheirQueueAndDropNothing)
{
    db_.run(deaths_.enqueue("0"));
    std::int64_t count = 1;
    for (const auto policy : {overflow_policy::refuse, overflow_policy::drop_oldest}) {
        db_.run(deaths_.replace_settings({.max_jobs = 1, .max_bytes = 1, .when_full = policy}));
        enqueue();
        EXPECT_TRUE(db_.run(claim().fail(std::string(1, '\0'))));
        const queue_usage usage = db_.run(deaths_.usage());
        EXPECT_EQ(usage.jobs, ++count);
        EXPECT_EQ(usage.dropped_jobs, 0);
    }
    db_.run(deaths_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::refuse}));
    EXPECT_EQ(db_.launch(deaths_.enqueue("1")).error(), errc::queue_full);
}

TEST_F(DeathNotices, WaitInAPausedQueue)
{
    db_.run(deaths_.pause());
    const std::int64_t id = enqueue();
    db_.run(claim().fail("no"));
    EXPECT_THAT(notices(), IsEmpty());
    db_.run(deaths_.resume());
    EXPECT_THAT(notices(), ElementsAre(Field(&death_notice::id, id)));
}

TEST_F(DeathNotices, ThatDieMakeNoNoticeEvenAfterARedrive)
{
    db_.run(queue_.replace_settings({.on_death = "q"}));
    enqueue();
    db_.run(claim().fail("no"));
    job notice = claim();
    db_.run(notice.fail("no"));
    EXPECT_TRUE(is_empty());
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(notice.id())));
    db_.run(claim().fail("no"));
    EXPECT_TRUE(is_empty());
}

TEST_F(DeathNotices, AreNotSentForACancelARetryOrAnAck)
{
    EXPECT_TRUE(db_.run(queue_.cancel(enqueue())));
    enqueue();
    db_.run(claim().retry(0s, "not yet"));
    db_.run(claim().ack());
    EXPECT_THAT(notices(), IsEmpty());
}

TEST(DeathNotice, IsReadFromAnyOrderOfItsMembersAndFromNothingElse)
{
    const death_notice notice{7, "q", "no", "[1.0]"};
    EXPECT_EQ(decode_payload<death_notice>(payload_codec<death_notice>::encode(notice)), notice);
    EXPECT_EQ(decode_payload<death_notice>(
                  R"( {"payload": [1.0], "error": "no", "id": 7, "queue": "q"})"),
              notice);
    for (const char* const text : {"", "7", R"(["id",7])", R"({"id":7,"queue":"q","error":"no"})",
                                   R"({"id":"7","queue":"q","error":"no","payload":1})"}) {
        support::expect_refused(errc::invalid_payload, "not the notice",
                                [&] { return decode_payload<death_notice>(text); });
    }
}

} // namespace
