// What counts towards the capacity of a queue, and what a full queue refuses or drops.

#include "conformance/queue/capacity_fixture.hpp"

#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Capacity : public conformance::capacity_fixture {};

TEST_F(Capacity, IsStoredChangedAndLiftedWithTheOtherSettings)
{
    const queue_settings bounded{.concurrency = 2,
                                 .max_jobs = 1,
                                 .max_bytes = 99,
                                 .when_full = refuse,
                                 .max_dead_letters = 3};
    EXPECT_EQ(usage(), queue_usage());
    EXPECT_TRUE(replace_settings(bounded));
    EXPECT_FALSE(replace_settings(bounded));
    enqueue();
    EXPECT_EQ(db_.run(queue_.settings()), bounded);
    const inventory contents = db_.run(db_.database().inspect());
    EXPECT_EQ(contents.configured_queues.at("q"), bounded);
    EXPECT_EQ(contents.bounded_queues.at("q"), (queue_usage{1, 4}));
    EXPECT_THAT(diagnose(contents).at(0).what, HasSubstr("is full, with 1 job and 4 bytes"));

    EXPECT_TRUE(replace_settings({}));
    enqueue();
    EXPECT_EQ(usage(), queue_usage());
    replace_settings(bounded);
    EXPECT_EQ(usage(), (queue_usage{2, 8}));
}

TEST_F(Capacity, RefusesInvalidSettings)
{
    support::expect_refused("max_jobs", [&] { replace_settings({.max_jobs = 0}); });
    support::expect_refused("max_bytes", [&] { replace_settings({.max_bytes = -1}); });
    support::expect_refused("max_dead_letters", [&] { replace_settings({.max_dead_letters = 0}); });
    support::expect_refused("when_full", [&] { replace_settings({.when_full = drop_oldest}); });
}

TEST_F(Capacity, CountsLiveJobsInEveryStateAndNeverRefusesARetry)
{
    replace_settings({.max_jobs = 4, .when_full = refuse, .keep_finished = 1h});
    make_dead_letter();
    enqueue("1", {.concurrency = {.key = "k"}});
    enqueue("2", {.concurrency = {.key = "k"}});
    const std::int64_t delayed = enqueue("3", {.due = 1h});
    enqueue("4", {.expires_in = 1s});
    job running = claim();
    expect_no_room();
    db_.run(db_.database().queue("other").enqueue("5"));
    EXPECT_EQ(db_.run(running.retry(0s)), retry_outcome::waiting);
    EXPECT_EQ(usage(), (queue_usage{4, 4}));

    db_.run(queue_.cancel(delayed));
    db_.advance(2s);
    db_.run(queue_.sweep_expired());
    job kept = db_.run(queue_.claim());
    db_.run(kept.ack());
    EXPECT_EQ(usage(), (queue_usage{1, 1}));
}

TEST_F(Capacity, CountsTheBacklogThatTheQueueAlreadyHas)
{
    enqueue_many(1200);
    db_.run(db_.database().queue("other").enqueue("5"));
    replace_settings({.max_jobs = 1000, .when_full = refuse});
    EXPECT_EQ(usage(), (queue_usage{1200, 4800}));
    expect_no_room();
}

TEST_F(Capacity, WritesNothingOfARefusedEnqueue)
{
    replace_settings({.max_jobs = 20, .max_bytes = 100, .when_full = refuse});
    enqueue("\"ä\"");
    expect_no_room(of_size(97), {.unique = {.key = "u"}, .concurrency = {.key = "k"}});
    support::expect_refused(errc::queue_full, "no room", [&] { enqueue_many(20); });
    EXPECT_EQ(usage(), (queue_usage{1, 4}));
    enqueue(of_size(96), {.unique = {.key = "u"}, .concurrency = {.key = "k"}});
    EXPECT_EQ(serve().size(), 2U);
}

TEST_F(Capacity, RefusesOnlyTheExcessOfEnqueuesThatArriveTogether)
{
    replace_settings({.max_jobs = 1, .when_full = refuse});
    auto first = db_.start(queue_.enqueue("1"));
    auto second = db_.start(queue_.enqueue("2"));
    auto elsewhere = db_.launch(db_.database().queue("other").enqueue("3"));
    EXPECT_TRUE(first.result().is_created());
    EXPECT_EQ(second.error(), errc::queue_full);
    EXPECT_TRUE(elsewhere.result().is_created());
}

TEST_F(Capacity, NeedsRoomForALargerPayloadButNotForADuplicate)
{
    replace_settings({.max_jobs = 1, .max_bytes = 10, .when_full = refuse});
    const enqueue_options latest{.unique = {.key = "u", .replaces_payload = true}};
    const std::int64_t id = enqueue("1", latest);
    EXPECT_EQ(enqueue(of_size(10), latest), id);
    const std::string large = of_size(11);
    expect_no_room(large, latest);
    EXPECT_EQ(db_.launch(queue_.change(id, {.payload = large})).error(), errc::queue_full);
    EXPECT_TRUE(db_.run(queue_.change(id, {.payload = "12"})));
    EXPECT_EQ(usage(), (queue_usage{1, 2}));
}

TEST_F(Capacity, RedrivesOnlyWhatFitsAndKeepsTheOtherDeadLetters)
{
    std::vector<std::int64_t> dead;
    while (dead.size() != 6) {
        dead.push_back(make_dead_letter());
    }
    const dead_letters letters = queue_.dead_letters();
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    EXPECT_EQ(db_.launch(letters.redrive_many({.all = true})).error(), errc::queue_full);
    EXPECT_EQ(db_.launch(letters.redrive(dead[5])).error(), errc::queue_full);
    EXPECT_EQ(serve().size(), 2U);
    EXPECT_EQ(db_.launch(letters.redrive_many({.ids = dead})).error(), errc::queue_full);
    EXPECT_THAT(conformance::ids_of(db_.run(letters.list())), ElementsAre(dead[4], dead[5]));
    EXPECT_EQ(usage(), (queue_usage{2, 2}));
}

TEST_F(Capacity, SkipsAndCountsAnOccurrenceWhileOtherSchedulesFire)
{
    replace_settings({.max_jobs = 1, .when_full = refuse});
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("a", "q", "@every 10s", "1", {.concurrency = {.key = "k"}}));
    db_.run(schedules.add("b", "other", "@every 10s", "2"));
    auto ticking = db_.launch(schedules.run());
    db_.pass(30s, 10s);
    EXPECT_EQ(usage(), (queue_usage{1, 1, 2}));
    EXPECT_EQ(db_.run(db_.database().queue("other").counts()).pending, 3U);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("'q' is full")));
    EXPECT_EQ(db_.launch(schedules.run_now("a")).error(), errc::queue_full);
    ticking.cancel();
    db_.settle();
}

TEST_F(Capacity, MakesAScheduleWaitWhileOthersFire)
{
    replace_settings({.max_jobs = 1});
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("a", "q", "@every 20s", "1", {.runs = 4}));
    db_.run(schedules.add("b", "q", "@every 50s", "2", {.runs = 1}));
    db_.run(schedules.add("c", "other", "@every 10s", "3"));
    auto ticking = db_.launch(schedules.run());
    db_.pass(150s, 10s);
    EXPECT_EQ(db_.run(db_.database().queue("other").counts()).pending, 15U);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("wait, because the queue 'q' is full")));

    std::string order;
    for (const auto pause : {10s, 1s, 1s, 1s, 1s}) {
        order += serve().at(0);
        db_.advance(pause);
    }
    EXPECT_EQ(order, "11211");
    EXPECT_EQ(usage(), queue_usage());
    ticking.cancel();
    db_.settle();
}

TEST_F(Capacity, LetsAWaitingScheduleCatchUpOnAtMost64Occurrences)
{
    replace_settings({.max_jobs = 40});
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("a", "q", "@every 1h", "1"));
    db_.advance(1000h);
    auto ticking = db_.launch(schedules.run());
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 40U);
    db_.advance(1s);
    EXPECT_EQ(usage(), (queue_usage{24, 24}));
    ticking.cancel();
    db_.settle();
}

TEST_F(Capacity, DropsJobsWhoseLeasesHaveLapsed)
{
    replace_settings({.max_bytes = 3, .when_full = drop_oldest});
    enqueue("1");
    enqueue("2", {.concurrency = {.key = "k"}});
    enqueue("3");
    std::vector<job> claimed = db_.run(queue_.claim_many(3, {.visibility = 5min}));
    EXPECT_TRUE(db_.run(claimed[0].extend(2h)));
    EXPECT_EQ(db_.run(queue_.enqueue("4")).outcome, enqueue_outcome::dropped);
    db_.advance(1h);
    const std::int64_t newest = enqueue("5", {.concurrency = {.key = "k"}});
    EXPECT_EQ(end_of(claimed[1].id()), "dropped");
    EXPECT_TRUE(db_.run(queue_.change(newest, {.payload = "55"})));
    EXPECT_FALSE(db_.run(claimed[2].ack()));
    EXPECT_TRUE(db_.run(claimed[0].ack()));
    EXPECT_THAT(serve(), ElementsAre("55"));
}

TEST_F(Capacity, NeverDropsTheJobThatGetsALargerPayload)
{
    replace_settings({.max_bytes = 4, .when_full = drop_oldest});
    const enqueue_options latest{.unique = {.key = "u", .replaces_payload = true}};
    const std::int64_t oldest = enqueue("1", latest);
    enqueue("2");
    enqueue("3");
    enqueue("4", {.priority = 1});
    EXPECT_EQ(db_.run(queue_.enqueue("11", latest)).outcome, enqueue_outcome::changed);
    expect_no_room("1111", latest);
    EXPECT_EQ(db_.launch(queue_.change(oldest, {.payload = "1111"})).error(), errc::queue_full);
    EXPECT_THAT(serve(), ElementsAre("4", "11", "3"));
}

TEST_F(Capacity, ReportsTheJobsThatACallHasDroppedItself)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    const enqueue_options latest{.unique = {.key = "u", .replaces_payload = true}};
    enqueue("1", latest);
    const std::vector<new_job> jobs{{"2", latest}, {"3"}, {"4"}};
    const std::vector<enqueued_job> added = db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(to_string(added[0].outcome), "dropped");
    EXPECT_EQ(added[1].outcome, enqueue_outcome::dropped);
    EXPECT_TRUE(added[2].is_created());

    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("a", "q", "@every 1d", "5", {.priority = -1}));
    EXPECT_EQ(db_.run(schedules.run_now("a"))->outcome, enqueue_outcome::dropped);
    EXPECT_EQ(db_.run(schedules.find("a"))->last_job_end.value().outcome, job_outcome::dropped);
}

TEST_F(Capacity, DropsTheOldestWaitingJobOfTheLowestPriority)
{
    replace_settings({.max_jobs = 4, .when_full = drop_oldest});
    enqueue("1");
    job running = claim();
    const std::int64_t urgent = enqueue("2", {.priority = 1});
    const std::int64_t delayed = enqueue("3", {.due = 1h});
    enqueue("4");
    auto wait_for_end = start_wait(delayed);
    enqueue("5");
    EXPECT_EQ(conformance::outcome(wait_for_end), "dropped");
    EXPECT_EQ(end_of(enqueue("6", {.priority = -1})), "dropped");
    db_.run(queue_.change(urgent, {.priority = -1}));
    enqueue("7");
    EXPECT_THAT(serve(), ElementsAre("4", "5", "7"));
    EXPECT_TRUE(db_.run(running.ack()));
    EXPECT_EQ(usage(), (queue_usage{0, 0, 3}));
    EXPECT_THAT(db_.run(db_.database().explain_job(urgent)).reasons.at(0).what,
                HasSubstr("dropped"));
}

TEST_F(Capacity, LogsDropsOnceAMinute)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    enqueue_many(3);
    enqueue();
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("the queue 'q' is full, and has dropped")));
    db_.advance(1min);
    db_.run(db_.database().transaction([&](transaction& tx) { queue_.enqueue(tx, "1"); }));
    EXPECT_EQ(db_.warnings().size(), 2U);
}

TEST_F(Capacity, DropsOnlyAsManyJobsAsTheByteLimitRequires)
{
    replace_settings({.max_bytes = 10, .when_full = drop_oldest});
    enqueue("1111", {.priority = 1});
    for (const char* const payload : {"22", "33", "44", "555"}) {
        enqueue(payload);
    }
    EXPECT_EQ(end_of(enqueue(of_size(7))), "dropped");
    expect_no_room(of_size(11));
    EXPECT_THAT(serve(), ElementsAre("1111", "44", "555"));
}

TEST_F(Capacity, KeepsTheNewestJobsOfABatchThatIsTooLarge)
{
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    const std::vector<std::int64_t> added = enqueue_many(700);
    EXPECT_THAT(conformance::ids_of(db_.run(queue_.list())), ElementsAre(added[698], added[699]));
    EXPECT_EQ(usage().dropped_jobs, 698);
}

TEST_F(Capacity, DropsAnOlderJobBeforeOneOfTheNewBatch)
{
    replace_settings({.max_bytes = 6, .when_full = drop_oldest});
    enqueue("1");
    db_.run(queue_.enqueue_many(std::vector<new_job>{{"22222"}, {"33333"}}));
    EXPECT_THAT(serve(), ElementsAre("33333"));
}

TEST_F(Capacity, RemembersHowJobsHaveEndedAfterManyDrops)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    const std::int64_t finished = enqueue();
    finish_one();
    const std::vector<std::int64_t> added = enqueue_many(11'500);
    EXPECT_EQ(end_of(finished), "done");
    EXPECT_EQ(end_of(added.front()), "dropped");
    EXPECT_EQ(end_of(63), "dropped");
}

TEST_F(Capacity, ReachesALoweredLimitInSlices)
{
    enqueue_many(700);
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    EXPECT_EQ(live_jobs(), 700U);
    enqueue("1");
    EXPECT_EQ(live_jobs(), 201U);
    enqueue("2");
    EXPECT_THAT(serve(), ElementsAre("1", "2"));
}

TEST_F(Capacity, FreesTheKeysOfADroppedJob)
{
    replace_settings({.max_jobs = 2, .when_full = drop_oldest});
    for (const char* const payload : {"1", "2", "3", "1"}) {
        enqueue(payload, {.unique = {.key = payload}, .concurrency = {.key = "k"}});
    }
    enqueue("4", {.priority = -1, .concurrency = {.key = "k"}});
    EXPECT_THAT(serve(), ElementsAre("3", "1"));
}

TEST_F(Capacity, DropsJobsOfAPausedQueue)
{
    db_.run(queue_.pause());
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    enqueue("1");
    enqueue("2");
    enqueue("3", {.priority = -1});
    EXPECT_EQ(counts().held, 1U);
    db_.run(queue_.resume());
    EXPECT_THAT(serve(), ElementsAre("2"));
}

TEST_F(Capacity, NotifiesTheDependentsOfADroppedJob)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest});
    const queue others = db_.database().queue("other");
    const std::vector<std::int64_t> first{enqueue()};
    const std::int64_t dependent = db_.run(others.enqueue("1", {.after = first})).id;
    db_.run(others.enqueue("2", {.after = first, .even_if_failed = true}));
    auto next_claim = db_.launch(others.claim());
    enqueue();
    job compensation = next_claim.result();
    EXPECT_EQ(db_.run(compensation.wait_all(first)).at(0).outcome, job_outcome::dropped);
    EXPECT_EQ(end_of(dependent), "dead: dependency failed: job 1 was dropped");
}

TEST_F(Capacity, KeepsOnlyTheNewestDeadLetters)
{
    const std::int64_t oldest = make_dead_letter();
    replace_settings({.max_dead_letters = 2});
    const std::vector<std::int64_t> newest{make_dead_letter(), make_dead_letter()};
    EXPECT_EQ(conformance::ids_of(db_.run(queue_.dead_letters().list())), newest);
    EXPECT_EQ(end_of(oldest), "dead: NULL");

    db_.run(queue_.dead_letters().purge_many({.all = true}));
    const std::vector<new_job> short_lived(5, new_job("1", {.expires_in = 1s}));
    const std::int64_t expiring = db_.run(queue_.enqueue_many(short_lived)).front().id;
    db_.advance(2s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 5U);
    EXPECT_EQ(counts().dead, 2U);
    EXPECT_EQ(end_of(expiring), "dead: NULL");
    EXPECT_EQ(usage(), (queue_usage{.dropped_dead_letters = 4}));
}

TEST_F(Capacity, LetsAFailedMessageBecomeADeadLetterOfAFullQueue)
{
    replace_settings({.max_jobs = 1, .when_full = drop_oldest, .max_dead_letters = 1});
    make_dead_letter();
    enqueue("1");
    const transport groups = db_.database().transport();
    db_.run(groups.publish("g", "2"));
    message failing = db_.run(groups.claim());
    EXPECT_TRUE(db_.run(failing.fail("broken", to_dead_letters{"q"})));
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_EQ(usage(), (queue_usage{1, 1, 0, 1}));
}

} // namespace
