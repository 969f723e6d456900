#include "conformance/queue_fixture.hpp"
#include "support/platform/system.hpp"
#include "support/refusal.hpp"

#include <random>
#include <sstream>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::second_of;

class QueueEnqueue : public conformance::queue_fixture {
protected:
    /// Queue, payload, state, priority, due time, most attempts, time of creation and expiry.
    std::string row(std::int64_t id)
    {
        const job_info found = info_of(id);
        std::ostringstream text;
        text << found.queue << ' ' << found.payload << ' ' << state_of(id) << ' ' << found.priority
             << ' ' << second_of(found.run_at) << ' ' << found.max_attempts << ' '
             << second_of(found.created_at) << ' '
             << (found.expires_at ? std::to_string(second_of(*found.expires_at)) : "-");
        return text.str();
    }
};

TEST_F(QueueEnqueue, WritesTheDefaults)
{
    EXPECT_EQ(row(enqueue("{}")), "q {} pending 0 100 3 100 -");
}

TEST_F(QueueEnqueue, WritesEveryOption)
{
    EXPECT_EQ(row(enqueue("[]", {.due = 5s, .priority = -7, .expires_in = 60s, .max_attempts = 9})),
              "q [] scheduled -7 105 9 100 160");
    EXPECT_EQ(row(enqueue("[]", {.due = clock::wall_time(200s)})), "q [] scheduled 0 200 3 100 -");
}

TEST_F(QueueEnqueue, TakesTheQueuesNumberOfAttempts)
{
    const auto patient = db_.database().queue("q", {.max_attempts = 11});
    EXPECT_EQ(row(db_.run(patient.enqueue("0")).id), "q 0 pending 0 100 11 100 -");
}

TEST_F(QueueEnqueue, RoundsADueTimeUpToAMicrosecond)
{
    constexpr clock::wall_time::duration tick{1};
    const std::int64_t id = enqueue("0", {.due = clock::wall_time(100s + tick)});
    EXPECT_EQ(state_of(id), "scheduled");
    EXPECT_EQ(info_of(id).run_at, clock::wall_time(100s + 1us));
    EXPECT_EQ(row(enqueue("0", {.due = clock::wall_time(-tick)})), "q 0 pending 0 0 3 100 -");
}

TEST_F(QueueEnqueue, NeverReusesAnId)
{
    const std::int64_t first = enqueue();
    job claimed = claim();
    EXPECT_TRUE(db_.run(claimed.ack()));
    EXPECT_GT(enqueue(), first);
}

TEST_F(QueueEnqueue, RefusesInvalidJson)
{
    for (const char* text : {"", "hello", "{", "{\"a\":1,}", "nan", "\"\xff\"", "[1] 2"}) {
        expect_refused(errc::invalid_payload, "payload must be valid JSON",
                       [&] { return queue_.enqueue(std::string_view(text)); });
    }
    expect_refused(errc::invalid_payload, "payload is valid JSON but cannot be decoded",
                   [&] { return queue_.enqueue(R"("\ud800")"); });
    const std::vector<new_job> jobs{{"1"}, {"x"}};
    expect_refused(errc::invalid_payload, "payload must be valid JSON",
                   [&] { return queue_.enqueue_many(jobs); });
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(QueueEnqueue, SaysHowToStoreBinaryData)
{
    for (const std::string_view bytes : {std::string_view("1\0", 2), std::string_view("\x89PNG")}) {
        expect_refused(errc::invalid_payload, "payload_format::bytes",
                       [&] { return queue_.enqueue(bytes); });
    }
}

TEST_F(QueueEnqueue, KeepsThePayloadByteForByte)
{
    for (const char* text :
         {" { \"a\" : 1.0e0 } ", "\"\\u0000 \xc3\xbc\"", "18446744073709551616"}) {
        enqueue(text);
        job claimed = claim();
        EXPECT_EQ(claimed.payload(), text);
        EXPECT_TRUE(db_.run(claimed.ack()));
    }
}

TEST_F(QueueEnqueue, RefusesAPayloadThatIsTooLarge)
{
    const support::unbacked_text large(1'000'000'001, support::unbacked_text::on_read::zeros);
    expect_refused(errc::payload_too_large, "payload: 1000000001 bytes",
                   [&] { return queue_.enqueue(large.view()); });
    EXPECT_EQ(live_jobs(), 0U);
}

TEST_F(QueueEnqueue, RefusesAttemptsBelowOne)
{
    for (const std::int64_t attempts : {std::int64_t{0}, std::int64_t{-1}, INT64_MIN}) {
        expect_refused("max_attempts must be at least 1",
                       [&] { return queue_.enqueue("0", {.max_attempts = attempts}); });
        expect_refused("max_attempts must be at least 1",
                       [&] { return db_.database().queue("x", {.max_attempts = attempts}); });
    }
}

TEST_F(QueueEnqueue, AcceptsAnEmptyBatch)
{
    EXPECT_THAT(db_.run(queue_.enqueue_many({})), ::testing::IsEmpty());
}

TEST_F(QueueEnqueue, CommitsOrRollsBackWithItsTransaction)
{
    const auto commit = [&](transaction& tx) {
        const std::vector<new_job> more{{"2"}, {"3", {.priority = 1}}};
        EXPECT_TRUE(queue_.enqueue(tx, "1").is_created());
        EXPECT_EQ(queue_.enqueue_many(tx, more).size(), 2U);
    };
    const auto roll_back = [&](transaction& tx) {
        queue_.enqueue(tx, "4");
        throw std::runtime_error("no");
    };
    auto waiting = db_.launch(queue_.claim());
    db_.run(db_.database().transaction(commit));
    EXPECT_THROW(db_.run(db_.database().transaction(roll_back)), std::runtime_error);
    const job first = waiting.result();
    EXPECT_EQ(first.payload(), "3");
    EXPECT_THAT(serve(), ::testing::ElementsAre("1", "2"));
}

/// The same random options, once through `enqueue` and once through `enqueue_many`.
TEST_F(QueueEnqueue, BatchStoresTheSameJobsAsSingleCalls)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    const auto pick = [&](int from, int to) {
        return std::uniform_int_distribution<int>(from, to)(chance);
    };
    std::vector<new_job> jobs;
    for (int iteration = 0; iteration < 300; ++iteration) {
        enqueue_options options{.priority = pick(-3, 3)};
        if (const int time = pick(0, 2); time == 1) {
            options.due = std::chrono::seconds(pick(-5, 50));
        } else if (time == 2) {
            options.due = clock::wall_time(std::chrono::milliseconds(pick(0, 200'000)));
        }
        if (pick(0, 2) == 0) {
            options.expires_in = std::chrono::seconds(pick(-5, 50));
        }
        if (pick(0, 2) == 0) {
            options.max_attempts = pick(1, 5);
        }
        jobs.push_back({"null", options});
    }
    for (const new_job& job : jobs) {
        enqueue(job.payload(), job.options());
    }
    db_.run(queue_.enqueue_many(jobs));
    for (std::int64_t id = 1; id <= 300; ++id) {
        EXPECT_EQ(row(id), row(id + 300)) << id;
    }
}

TEST_F(QueueEnqueue, AcceptsAnyNameOfAQueue)
{
    for (const char* name : {"", " ", "tables", "queue tables", "choice", "end of 1", "q'; --"}) {
        const skein::queue named = db_.database().queue(name);
        const std::int64_t id = db_.run(named.enqueue("1")).id;
        const std::optional<job> claimed = db_.run(named.try_claim());
        ASSERT_TRUE(claimed) << name;
        EXPECT_EQ(claimed->id(), id) << name;
        EXPECT_EQ(claimed->queue(), name);
    }
}

} // namespace
