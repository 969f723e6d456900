#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <chrono>
#include <iterator>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;

class Changing : public conformance::queue_fixture {
protected:
    /// The payload, the priority, the second in which the job is due, and its state.
    std::string row(std::int64_t id)
    {
        const job_info found = info_of(id);
        return found.payload + ' ' + std::to_string(found.priority) + ' ' +
               std::to_string(support::second_of(found.run_at)) + ' ' + state_of(id);
    }
};

TEST_F(Changing, OmittedFieldsAreUnchanged)
{
    const std::int64_t id = enqueue("1", {.due = 10s, .priority = 3});

    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_EQ(row(id), "2 3 110 scheduled");
    EXPECT_TRUE(db_.run(queue_.change(id, {.priority = 7})));
    EXPECT_EQ(row(id), "2 7 110 scheduled");
    EXPECT_TRUE(db_.run(queue_.change(id, {.due = 20s})));
    EXPECT_EQ(row(id), "2 7 120 scheduled");
    EXPECT_TRUE(db_.run(queue_.change(id, {.due = clock::wall_time{90s}})));
    EXPECT_EQ(row(id), "2 7 90 pending");
    EXPECT_TRUE(db_.run(queue_.change(id, {})));
    EXPECT_EQ(row(id), "2 7 90 pending");
}

TEST_F(Changing, AWaitingClaimIsWoken)
{
    const std::int64_t id = enqueue("1", {.due = 1h});
    auto waiting = db_.launch(queue_.claim());
    EXPECT_FALSE(waiting.is_done());

    EXPECT_TRUE(db_.run(queue_.change(id, {.due = 0s})));
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(Changing, JobsThatAreClaimedGoneOrOfAnotherQueueStayAsTheyAre)
{
    const std::int64_t id = enqueue("1");
    const job running = claim();
    EXPECT_FALSE(db_.run(queue_.change(id, {.payload = "2"})));
    EXPECT_FALSE(db_.run(queue_.change(99, {.payload = "2"})));
    skein::queue other = db_.database().queue("other");
    const std::int64_t other_id = db_.run(other.enqueue("1")).id;
    EXPECT_FALSE(db_.run(queue_.change(other_id, {.payload = "2"})));

    EXPECT_EQ(info_of(id).payload, "1");
    EXPECT_EQ(info_of(other_id).payload, "1");
}

TEST_F(Changing, BadChangesAreRefused)
{
    const std::int64_t id = enqueue("1");
    const auto code_of = [&](const job_change& requested) {
        try {
            db_.run(queue_.change(id, requested));
        } catch (const error& refused) {
            return refused.code();
        }
        return std::error_code();
    };
    EXPECT_EQ(code_of({.payload = "{"}), errc::invalid_payload);
}

TEST_F(Changing, WorksInsideATransaction)
{
    const std::int64_t id = enqueue("1");
    const auto change_and_fail = [&](transaction& tx) {
        EXPECT_TRUE(queue_.change(tx, id, {.payload = "2"}));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(change_and_fail)), std::runtime_error);
    EXPECT_EQ(row(id), "1 0 100 pending");
}

TEST_F(Changing, AJobOfAPausedQueueIsChangedAndStaysHeld)
{
    const std::int64_t id = enqueue("1");
    EXPECT_TRUE(db_.run(queue_.pause()));

    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2", .priority = 5, .due = 10s})));
    const std::optional<job_info> info = db_.run(queue_.find(id));
    ASSERT_TRUE(info);
    EXPECT_EQ(info->state, job_state::held);
    EXPECT_EQ(info->run_at, clock::wall_time{110s});
    EXPECT_FALSE(db_.run(queue_.try_claim()));

    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_EQ(row(id), "2 5 110 scheduled");
}

TEST_F(Changing, AJobThatIsHeldByItsKeyOvertakesByItsPriority)
{
    const enqueue_options limited{.concurrency = {.key = "k", .limit = 1}};
    enqueue("1", limited);
    const std::int64_t second = enqueue("2", limited);

    EXPECT_TRUE(db_.run(queue_.change(second, {.priority = 5})));

    EXPECT_EQ(claim().payload(), "2");
}

TEST_F(Changing, ChangesAJobThatWaits)
{
    const std::int64_t id = enqueue("1");
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "2", .priority = 7, .due = 5s})));
    const job_info info = info_of(id);
    EXPECT_EQ(info.payload, "2");
    EXPECT_EQ(info.priority, 7);
    EXPECT_EQ(info.state, job_state::scheduled);
    db_.advance(5s);
    job held = claim({.visibility = 5min});
    EXPECT_FALSE(db_.run(queue_.change(id, {.priority = 8})));
    db_.advance(6min);
    EXPECT_TRUE(db_.run(queue_.change(id, {.priority = 8})));
    EXPECT_FALSE(db_.run(held.ack())) << "it was taken from its late worker";
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.priority = 9})), 1U);
}

TEST_F(Changing, DropsTheCheckpointAndTheFailuresOfAPayloadThatIsChanged)
{
    const std::int64_t id = enqueue(R"("old.csv")");
    job held = claim();
    EXPECT_TRUE(db_.run(held.save_checkpoint("9000")));
    db_.run(held.retry(0s, "broken"));

    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = R"("old.csv")", .priority = 1})));
    held = claim();
    EXPECT_EQ(held.checkpoint<int>(), 9000) << "the payload is the same";
    db_.run(held.retry(0s, "broken"));

    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = R"("new.csv")"})));
    EXPECT_EQ(info_of(id).max_attempts - info_of(id).attempts, 3);
    EXPECT_EQ(claim().checkpoint<int>(), std::nullopt);
}

} // namespace
