#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"

#include <chrono>
#include <limits>
#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FinishedJobs : public conformance::finished_jobs_fixture {
protected:
    std::vector<std::int64_t> list(const list_options& options = {})
    {
        std::vector<std::int64_t> ids;
        for (const job_info& info : db_.run(queue_.list_finished(options))) {
            EXPECT_EQ(info.state, job_state::finished);
            ids.push_back(info.id);
        }
        return ids;
    }
};

TEST_F(FinishedJobs, AreFoundByIdWithTheirFieldsIntact)
{
    const std::int64_t id = enqueue("[1]", {.priority = 7, .max_attempts = 5});
    EXPECT_EQ(db_.run(claim().retry(0s)), retry_outcome::waiting);
    db_.advance(2s);
    job held = claim();
    db_.advance(3s);
    EXPECT_TRUE(db_.run(held.ack()));
    for (const auto& found : {db_.run(queue_.find(id)), db_.run(db_.database().find_job(id))}) {
        ASSERT_TRUE(found);
        EXPECT_EQ(found->id, id);
        EXPECT_EQ(found->queue, "q");
        EXPECT_EQ(found->payload, "[1]");
        EXPECT_EQ(found->state, job_state::finished);
        EXPECT_EQ(found->priority, 7);
        EXPECT_EQ(found->run_at, at(100));
        EXPECT_EQ(found->attempts, 2);
        EXPECT_EQ(found->max_attempts, 5);
        EXPECT_EQ(found->created_at, at(100));
        EXPECT_EQ(found->finished_at, at(105));
        EXPECT_EQ(found->died_at, std::nullopt);
    }
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_FALSE(db_.run(db_.database().queue("p").find(id)));
    EXPECT_FALSE(db_.run(queue_.dead_letters().find(id)));
}

TEST_F(FinishedJobs, KeepTheirHeadersAndErrors)
{
    const headers about{{"trace", "7"}};
    const std::int64_t id = enqueue("1", {.headers = about});
    EXPECT_EQ(db_.run(claim().retry(0s, "not yet")), retry_outcome::waiting);
    EXPECT_TRUE(db_.run(claim().ack()));
    const auto found = db_.run(queue_.find(id));
    ASSERT_TRUE(found);
    EXPECT_EQ(found->headers, about);
    ASSERT_EQ(found->errors.size(), 1U);
    EXPECT_EQ(found->errors.front().text, "not yet");
    EXPECT_EQ(db_.run(queue_.list_finished()).front().headers, about);
}

TEST_F(FinishedJobs, AreListedInTheOrderOfFinishing)
{
    const std::int64_t first = finish();
    const std::int64_t second = finish();
    db_.advance(1s);
    const std::int64_t third = finish();
    enqueue();
    EXPECT_THAT(list(), ElementsAre(first, second, third));
    const auto page = db_.run(queue_.list_finished({.limit = 1}));
    ASSERT_EQ(page.size(), 1U);
    EXPECT_THAT(list({.limit = 1, .after = page.front().cursor}), ElementsAre(second));
    EXPECT_THAT(list({.after = page.front().cursor}), ElementsAre(second, third));
    EXPECT_THAT(db_.run(db_.database().queue("p").list_finished()), IsEmpty());
}

TEST_F(FinishedJobs, AreCountedAlsoWhereTheQueueHasNothingElse)
{
    EXPECT_THAT(db_.run(db_.database().queues()), IsEmpty());
    finish();
    finish();
    EXPECT_EQ(count(), 2U);
    const auto queues = db_.run(db_.database().queues());
    ASSERT_EQ(queues.size(), 1U);
    EXPECT_EQ(queues.at("q").finished, 2U);
    db_.run(db_.database().queue("a").enqueue("1"));
    db_.run(db_.database().queue("z").enqueue("1"));
    std::size_t finished = 0;
    std::size_t pending = 0;
    std::string names;
    for (const auto& [name, counts] : db_.run(db_.database().queues())) {
        finished += counts.finished;
        pending += counts.pending;
        names += name;
    }
    EXPECT_EQ(names, "aqz");
    EXPECT_EQ(finished, 2U);
    EXPECT_EQ(pending, 2U);
}

TEST_F(FinishedJobs, SettingIsStoredInWholeSecondsAndOutlastsTheLimits)
{
    const queue_settings kept{.keep_finished = 60s};
    EXPECT_FALSE(db_.run(queue_.replace_settings({.keep_finished = 59'001ms})));
    EXPECT_TRUE(db_.run(queue_.replace_settings({.key_concurrency = 1, .keep_finished = 60s})));
    EXPECT_TRUE(db_.run(queue_.replace_settings(kept)));
    EXPECT_EQ(db_.run(queue_.settings()), kept);
    EXPECT_EQ(db_.run(db_.database().inspect()).configured_queues.at("q"), kept);
    EXPECT_TRUE(db_.run(queue_.replace_settings({})));
    EXPECT_EQ(db_.run(queue_.settings()), queue_settings());
}

TEST_F(FinishedJobs, FollowTheSettingAtTheTimeOfTheAck)
{
    const std::int64_t earlier = finish();
    enqueue();
    job removed = claim();
    db_.run(queue_.replace_settings({}));
    EXPECT_TRUE(db_.run(removed.ack()));

    const std::int64_t later = enqueue();
    job kept = claim();
    db_.run(queue_.replace_settings({.keep_finished = 1h}));
    EXPECT_TRUE(db_.run(kept.ack()));
    EXPECT_THAT(list(), ElementsAre(earlier, later));
}

TEST_F(FinishedJobs, FollowTheirOwnQueuesWhenAcksShareACommit)
{
    const queue plain = db_.database().queue("plain");
    const queue longer = db_.database().queue("longer");
    db_.run(longer.replace_settings({.keep_finished = 1h}));
    std::vector<job> held;
    for (const queue& source : {plain, longer, queue_}) {
        db_.run(source.enqueue("1"));
        held.push_back(db_.run(source.claim("w")));
    }
    EXPECT_THAT(db_.run(plain.ack_many(held)), ElementsAre(true, true, true));
    EXPECT_EQ(db_.run(plain.counts()).finished, 0U);
    EXPECT_EQ(count(), 1U);
    db_.advance(60s);
    db_.run(db_.database().maintain_once());
    EXPECT_EQ(count(), 0U);
    EXPECT_EQ(db_.run(longer.counts()).finished, 1U);
}

TEST_F(FinishedJobs, AreKeptWhoeverAcks)
{
    const queue other_handle = db_.database().queue("q");
    const std::int64_t attached = enqueue();
    EXPECT_TRUE(db_.run(db_.run(other_handle.attach(claim().detach())).value().ack()));
    const std::int64_t together = enqueue();
    std::vector<job> held = db_.run(other_handle.claim_many(1));
    EXPECT_THAT(db_.run(queue_.ack_many(held)), ElementsAre(true));
    const std::int64_t in_transaction = enqueue();
    job last = claim();
    const auto ack = [&](transaction& tx) { last.ack(tx); };
    db_.run(db_.database().transaction(ack));
    EXPECT_THAT(list(), ElementsAre(attached, together, in_transaction));
}

TEST_F(FinishedJobs, ExcludeRolledBackAndStaleAcks)
{
    const std::int64_t id = enqueue();
    job held = claim();
    const auto ack = [&](transaction& tx) {
        held.ack(tx);
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(ack)), std::runtime_error);
    EXPECT_EQ(db_.run(queue_.find(id))->state, job_state::processing);
    EXPECT_EQ(count(), 0U);
    EXPECT_TRUE(db_.run(queue_.cancel(id)));
    EXPECT_FALSE(db_.run(held.ack()));
    EXPECT_EQ(count(), 0U);
    EXPECT_FALSE(db_.run(queue_.find(id)));
}

TEST_F(FinishedJobs, AreRemovedByLaterAcksAfterTheirRetention)
{
    for (int iteration = 0; iteration < 5; ++iteration) {
        finish();
    }
    db_.advance(59s);
    const std::int64_t sixth = finish();
    EXPECT_EQ(count(), 6U);
    db_.advance(1s);
    EXPECT_EQ(count(), 6U) << "nobody has acknowledged anything since";
    const std::int64_t seventh = finish();
    EXPECT_EQ(count(), 5U) << "two have gone, one has come";
    finish();
    const std::int64_t ninth = finish();
    EXPECT_THAT(list(), ElementsAre(sixth, seventh, ninth - 1, ninth));
}

TEST_F(FinishedJobs, MayBeKeptForTheLongestTime)
{
    db_.run(queue_.replace_settings({.keep_finished = std::chrono::seconds::max()}));
    const std::int64_t id = finish();
    db_.advance(std::chrono::years{100});
    const std::int64_t later = finish();
    EXPECT_THAT(list(), ElementsAre(id, later));
}

TEST_F(FinishedJobs, RetentionMustBePositive)
{
    for (const duration length :
         {duration(0), duration(-1), duration(std::numeric_limits<double>::quiet_NaN())}) {
        expect_refused("keep_finished",
                       [&] { return db_.run(queue_.replace_settings({.keep_finished = length})); });
    }
}

} // namespace
