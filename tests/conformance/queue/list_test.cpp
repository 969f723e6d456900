#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>

#include <chrono>
#include <iterator>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using conformance::read_pages;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

using ids_type = std::vector<std::int64_t>;

class QueueList : public conformance::list_fixture {
protected:
    void expect_refused(live_state state, const list_options& options, const char* part)
    {
        support::expect_refused(part, [&] { return queue_.list({.state = state}, options); });
    }
};

TEST_F(QueueList, ListsPendingJobsInTheOrderOfTheirClaim)
{
    const std::int64_t normal = enqueue();
    const std::int64_t later = enqueue();
    const std::int64_t urgent = enqueue("null", {.priority = 9});
    const std::int64_t earlier = enqueue("null", {.due = at(50)});
    enqueue("null", {.due = 5s});
    db_.run(db_.database().queue("another").enqueue("1"));
    const auto jobs = list(live_state::pending);
    EXPECT_THAT(ids_of(jobs), ElementsAre(urgent, earlier, normal, later));
    EXPECT_EQ(jobs[1].run_at, at(50));
    EXPECT_EQ(jobs[1].state, job_state::pending);
}

TEST_F(QueueList, ListsScheduledJobsByDueTimeAndProcessingJobsByLeaseEnd)
{
    const std::int64_t last = enqueue("null", {.due = 30s});
    const std::int64_t first = enqueue("null", {.due = 10s, .priority = -9});
    EXPECT_THAT(ids_of(list(live_state::scheduled)), ElementsAre(first, last));
    const std::int64_t longer = lease(2min);
    const std::int64_t shorter = lease(1min);
    const auto jobs = list(live_state::processing);
    EXPECT_THAT(ids_of(jobs), ElementsAre(shorter, longer));
    EXPECT_EQ(jobs[0].leased_until, at(160));
    EXPECT_EQ(jobs[0].claimed_at, at(100));
    db_.advance(61s);
    EXPECT_EQ(list(live_state::processing)[0].claimed_at, std::nullopt);
    EXPECT_EQ(list(live_state::processing)[1].claimed_at, at(100));
}

constexpr live_state live_states[] = {live_state::pending, live_state::scheduled,
                                      live_state::processing};

TEST_F(QueueList, ListsPageByPage)
{
    for (int index = 0; index < 12; ++index) {
        enqueue("null", {.priority = index % 2});
        enqueue("null", {.due = std::chrono::seconds(1 + index % 3)});
    }
    for (int index = 0; index < 12; ++index) {
        lease(std::chrono::seconds(index % 3));
    }
    for (const live_state state : live_states) {
        const ids_type all = ids_of(list(state));
        EXPECT_EQ(all.size(), 12U);
        for (const std::size_t page_size : {1U, 5U, 12U, 13U}) {
            EXPECT_EQ(pages(state, page_size), all) << page_size;
        }
    }
}

TEST_F(QueueList, ListsJobsWithTheMaximumDueTimeOrLeaseOnceEach)
{
    for (int iteration = 0; iteration < 3; ++iteration) {
        enqueue("null", {.due = std::chrono::seconds::max()});
        lease(std::chrono::seconds::max());
    }
    EXPECT_EQ(pages(live_state::scheduled, 1).size(), 3U);
    EXPECT_EQ(pages(live_state::processing, 1).size(), 3U);
    EXPECT_EQ(list(live_state::scheduled)[0].run_at, clock::wall_time::max());
}

TEST_F(QueueList, CursorSurvivesCancelsAndEnqueuesBetweenPages)
{
    std::vector<std::int64_t> all;
    for (int index = 0; index < 6; ++index) {
        all.push_back(enqueue("null", {.due = std::chrono::seconds(10 * (index + 1))}));
    }
    const auto page = list(live_state::scheduled, {.limit = 2});
    const std::string after = page.back().cursor;
    EXPECT_TRUE(db_.run(queue_.cancel(all[0])));
    EXPECT_TRUE(db_.run(queue_.cancel(all[1])));
    EXPECT_TRUE(db_.run(queue_.cancel(all[3])));
    enqueue("null", {.due = 5s});
    const std::int64_t between = enqueue("null", {.due = 35s});
    EXPECT_THAT(ids_of(list(live_state::scheduled, {.after = after})),
                ElementsAre(all[2], between, all[4], all[5]));
}

TEST_F(QueueList, RefusesAnInvalidCursor)
{
    enqueue();
    for (const char* wrong :
         {"", "7", "[]", "[0,0,0,0]", "[0,0,0,0,8]", "[0,0,0,0,-1]", "[0,0,0.5,0,0]",
          R"([0,0,"0",0,0])", "[0,0,0,0,0", "[0,0,18446744073709551615,0,0]"}) {
        expect_refused(live_state::pending, {.after = wrong}, "after");
    }
}

TEST_F(QueueList, ListsTheJobsThatAFilterSelects)
{
    const std::int64_t old = enqueue("[\"ann\"]", {.priority = 1});
    db_.advance(10s);
    const std::int64_t limited = enqueue("[\"bob\"]", {.concurrency = {.key = "bob", .limit = 1}});
    const std::int64_t held = enqueue("[\"bob\"]", {.concurrency = {.key = "bob", .limit = 1}});
    const std::int64_t unique = enqueue("[\"carl\"]", {.due = 1h, .unique = {.key = "carl"}});
    const auto listed = [&](job_filter filter) { return ids_of(db_.run(queue_.list(filter))); };
    EXPECT_THAT(listed({}), ElementsAre(unique, held, old, limited));
    EXPECT_THAT(listed({.state = live_state::scheduled}), ElementsAre(unique));
    EXPECT_THAT(listed({.state = live_state::held}), ElementsAre(held));
    EXPECT_THAT(listed({.unique_key = "carl"}), ElementsAre(unique));
    EXPECT_THAT(listed({.concurrency_key = "bob"}), ElementsAre(held, limited));
    EXPECT_THAT(listed({.state = live_state::pending, .concurrency_key = "bob"}),
                ElementsAre(limited));
    EXPECT_THAT(listed({.unique_key = "bob"}), IsEmpty());
    EXPECT_THAT(listed({.min_priority = 1}), ElementsAre(old));
    EXPECT_THAT(listed({.created_before = at(110)}), ElementsAre(old));
    EXPECT_THAT(listed({.created_before = at(100)}), IsEmpty());
    EXPECT_THAT(listed({.due_before = at(111)}), ElementsAre(held, old, limited))
        << "nothing counts that only holds a job";
    EXPECT_THAT(listed({.due_before = at(101)}), ElementsAre(old));
    EXPECT_THAT(listed({.payload_contains = "\"bob"}), ElementsAre(held, limited));
    EXPECT_THAT(listed({.payload_contains = "BOB"}), IsEmpty());
}

TEST_F(QueueList, PagesThroughJobsOfAllStates)
{
    for (int index = 0; index < 4; ++index) {
        enqueue("null", {.priority = index});
        enqueue("null", {.due = 1h});
        lease(2min);
    }
    const ids_type all = ids_of(db_.run(queue_.list()));
    EXPECT_EQ(all.size(), 12U);
    for (const std::size_t page_size : {1U, 5U, 12U, 13U}) {
        EXPECT_EQ(db_.run(read_pages(queue_, {}, page_size)), all) << page_size;
    }
}

TEST_F(QueueList, FindsAJobBehindManyThatAFilterLeavesOut)
{
    std::vector<new_job> jobs(2500, {R"("often")"});
    jobs[2199] = {R"("rare")"};
    db_.run(queue_.enqueue_many(jobs));

    EXPECT_THAT(db_.run(read_pages(queue_, {.payload_contains = "rare"}, 100)), ElementsAre(2200));
}

TEST_F(QueueList, ListsAHundredUnlessAskedForMore)
{
    db_.run(queue_.enqueue_many(std::vector<new_job>(150, {"1"})));
    EXPECT_EQ(list(live_state::pending).size(), 100U);
    EXPECT_EQ(list(live_state::pending, {.limit = 1000}).size(), 150U);
    EXPECT_EQ(list(live_state::pending, {.limit = static_cast<std::size_t>(-1)}).size(), 150U);
}

TEST_F(QueueList, RefusesALimitOfZeroAndStatesThatItDoesNotList)
{
    for (const live_state state : live_states) {
        expect_refused(state, {.limit = 0}, "limit");
    }
    expect_refused(static_cast<live_state>(77), {}, "scheduled");
    EXPECT_THROW(support::throw_if_refused(queue_.list({.payload_contains = ""})), error);
}

TEST_F(QueueList, PagesListScheduledThenPendingThenProcessingJobs)
{
    const std::int64_t held = enqueue("1");
    const job claimed = claim();
    const std::int64_t low = enqueue("2");
    const std::int64_t high = enqueue("3", {.priority = 1});
    const std::int64_t later = enqueue("4", {.due = 9s});
    const std::int64_t sooner = enqueue("5", {.due = 5s});
    std::vector<std::int64_t> all;
    std::optional<std::string> next;
    do {
        const list_page<job_info> page = db_.run(queue_.list({}, {.limit = 2, .after = next}));
        for (const std::int64_t id : ids_of(page)) {
            all.push_back(id);
        }
        next = page.next;
    } while (next);
    EXPECT_THAT(all, ElementsAre(sooner, later, high, low, held));
    EXPECT_THAT(ids_of(db_.run(queue_.list({.state = live_state::pending}))),
                ElementsAre(high, low));
}

TEST_F(QueueList, EndsAPageWhoseFilterLeavesOutManyJobs)
{
    std::vector<new_job> jobs(1500, {"1"});
    jobs.back() = new_job("2");
    db_.run(queue_.enqueue_many(jobs));
    const list_page<job_info> first = db_.run(queue_.list({.payload_contains = "2"}));
    EXPECT_EQ(first.size(), 0U);
    ASSERT_TRUE(first.next);
    EXPECT_EQ(db_.run(queue_.list({.payload_contains = "2"}, {.after = first.next})).size(), 1U);
}

TEST_F(QueueList, EndsAPageOfLargeJobsEarly)
{
    const std::string large = '"' + std::string(600'000, 'x') + '"';
    for (int i = 0; i < 3; ++i) {
        enqueue(large);
    }
    const list_page<job_info> first = db_.run(queue_.list());
    EXPECT_EQ(first.size(), 2U);
    ASSERT_TRUE(first.next);
    EXPECT_EQ(db_.run(queue_.list({}, {.after = first.next})).size(), 1U);

    for (job& held : db_.run(queue_.claim_many(3))) {
        db_.run(held.fail("no"));
    }
    const dead_letters letters = queue_.dead_letters();
    const list_page<job_info> dead = db_.run(letters.list());
    EXPECT_EQ(dead.size(), 2U);
    ASSERT_TRUE(dead.next);
    EXPECT_EQ(db_.run(letters.list({}, {.after = dead.next})).size(), 1U);
}

} // namespace
