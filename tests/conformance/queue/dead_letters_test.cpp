#include "conformance/queue/dead_letter_fixture.hpp"
#include "conformance/queue_fixture.hpp"
#include "support/asio.hpp"
#include "support/refusal.hpp"
#include "support/run_together.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <limits>
#include <optional>
#include <span>
#include <type_traits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using conformance::read_letter_pages;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class DeadLetters : public conformance::dead_letter_fixture {
protected:
    /// This many jobs die, seven in each second; those with the lower ids later.
    void die_many(std::size_t count)
    {
        db_.run(queue_.enqueue_many(std::vector<new_job>(count, {"1"})));
        std::vector<job> held = db_.run(queue_.claim_many(count));
        for (std::span<job> rest = held; !rest.empty(); db_.advance(1s)) {
            const std::size_t together = std::min<std::size_t>(rest.size(), 7);
            support::run_together(db_, rest.last(together), [](job& one) { return one.fail("e"); });
            rest = rest.first(rest.size() - together);
        }
    }

    /// A job that dies now.
    std::int64_t add(std::string_view payload, std::string_view error,
                     const enqueue_options& options = {})
    {
        const std::int64_t id = enqueue(payload, options);
        EXPECT_TRUE(db_.run(claim().fail(error)));
        return id;
    }
};

TEST_F(DeadLetters, AreFoundById)
{
    const std::int64_t id = die("no such address");
    const job_info letter = db_.run(letters_.find(id)).value();
    EXPECT_EQ(letter.id, id);
    EXPECT_EQ(letter.queue, "q");
    EXPECT_EQ(letter.payload, "[1]");
    EXPECT_EQ(letter.state, job_state::dead);
    EXPECT_EQ(letter.priority, 2);
    EXPECT_EQ(letter.attempts, 1);
    EXPECT_EQ(letter.max_attempts, 5);
    EXPECT_EQ(letter.created_at, at(100));
    EXPECT_EQ(letter.last_error, "no such address");
    EXPECT_EQ(letter.died_at, at(100));
}

TEST_F(DeadLetters, FindIgnoresOtherQueuesAndLiveJobs)
{
    const std::int64_t dead = die();
    const std::int64_t live = enqueue();
    using limits = std::numeric_limits<std::int64_t>;
    for (const std::int64_t job_id : {live, live + 1, limits::min(), limits::max()}) {
        EXPECT_FALSE(db_.run(letters_.find(job_id)));
        EXPECT_FALSE(db_.run(letters_.redrive(job_id)));
    }
    const skein::dead_letters others = db_.database().queue("another").dead_letters();
    EXPECT_FALSE(db_.run(others.find(dead)));
    EXPECT_FALSE(db_.run(others.redrive(dead)));
    EXPECT_THAT(db_.run(others.list()), IsEmpty());
    EXPECT_EQ(db_.run(others.redrive_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(others.purge_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(others.prune({.older_than = 0s, .keep = 0})), 0U);
    EXPECT_THAT(left(), ElementsAre(dead));
}

TEST_F(DeadLetters, AreListedInTheOrderOfTheirDeaths)
{
    enqueue();
    job first_made = claim();
    const std::int64_t first = die();
    const std::int64_t second = die();
    db_.advance(1s);
    EXPECT_TRUE(db_.run(first_made.fail("e")));
    const auto letters = db_.run(letters_.list());
    EXPECT_THAT(ids_of(letters), ElementsAre(first, second, first_made.id()));
    EXPECT_EQ(letters[2].died_at, at(101));
    EXPECT_EQ(letters[2].state, job_state::dead);
}

TEST_F(DeadLetters, AreListedPageByPageDespiteRedrivesBetweenPages)
{
    die_many(200);
    const ids_type all = left();
    ASSERT_EQ(all.size(), 200U);
    EXPECT_EQ(db_.run(letters_.list()).size(), 100U) << "unless more are asked for";
    for (const std::size_t page_size : {1U, 7U, 200U, 201U}) {
        EXPECT_EQ(db_.run(read_letter_pages(letters_, page_size)), all);
    }
    const auto page = db_.run(letters_.list({}, {.limit = 10}));
    EXPECT_TRUE(db_.run(letters_.redrive(all[9])));
    EXPECT_TRUE(db_.run(letters_.redrive(all[11])));
    const auto next = ids_of(db_.run(letters_.list({}, {.limit = 2, .after = page.back().cursor})));
    EXPECT_THAT(next, ElementsAre(all[10], all[12]));
    EXPECT_EQ(db_.run(letters_.list({}, {.limit = static_cast<std::size_t>(-1)})).size(), 198U);
}

TEST_F(DeadLetters, CanBeListedNewestFirst)
{
    die_many(200);
    const ids_type all = left();
    const ids_type reversed(all.rbegin(), all.rend());
    for (const std::size_t page_size : {1U, 7U, 200U, 201U}) {
        EXPECT_EQ(
            db_.run(read_letter_pages(letters_, page_size, {}, dead_letter_order::newest_first)),
            reversed);
    }
}

TEST_F(DeadLetters, AreListedAsAFilterSelectsThem)
{
    const std::int64_t old_timeout = die("timeout after 5 s", "[\"ann\"]");
    const std::int64_t old_rejected = die("rejected", "[\"bob\"]");
    db_.advance(10s);
    const std::int64_t new_timeout = die("timeout after 5 s", "[\"bob\"]");
    const auto listed = [&](dead_letter_filter filter) {
        return ids_of(db_.run(letters_.list(filter, {.limit = 10})));
    };
    EXPECT_THAT(listed({.last_error = "timeout after 5 s"}), ElementsAre(old_timeout, new_timeout));
    EXPECT_THAT(listed({.last_error = "time"}), IsEmpty());
    EXPECT_THAT(listed({.last_error = ""}), IsEmpty());
    EXPECT_THAT(listed({.error_contains = "time"}), ElementsAre(old_timeout, new_timeout));
    EXPECT_THAT(listed({.payload_contains = "\"bob\""}), ElementsAre(old_rejected, new_timeout));
    EXPECT_THAT(listed({.error_contains = "time", .payload_contains = "bob"}),
                ElementsAre(new_timeout));
    EXPECT_THAT(listed({.died_before = at(110)}), ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_before = at(100)}), IsEmpty());
    EXPECT_THAT(listed({.died_before = at(100) + 1ms}), ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_since = at(110)}), ElementsAre(new_timeout));
    EXPECT_THAT(listed({.died_since = at(111)}), IsEmpty());
    EXPECT_THAT(listed({.died_before = at(110), .died_since = at(100)}),
                ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_before = clock::wall_time::min()}), IsEmpty());
    EXPECT_EQ(listed({.died_before = clock::wall_time::max()}).size(), 3U);
    EXPECT_THROW(support::throw_if_refused(letters_.list({.error_contains = ""})), error);
}

TEST_F(DeadLetters, OwnTheTextOfTheirFilter)
{
    die("timeout");
    std::string reason = "timeout";
    auto look = letters_.list({.last_error = reason});
    auto purge = letters_.purge_many({.last_error = reason});
    reason = "another";
    EXPECT_EQ(db_.run(std::move(look)).size(), 1U);
    EXPECT_EQ(db_.run(std::move(purge)), 1U);
}

TEST_F(DeadLetters, HandlesOfOneQueueAreEqual)
{
    EXPECT_EQ(letters_, db_.database().queue("q").dead_letters());
    EXPECT_NE(letters_, db_.database().queue("another").dead_letters());
}

TEST_F(DeadLetters, KeepTheirIdAndErrorAfterAStaleFail)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.fail("no route")));
    EXPECT_FALSE(db_.run(held.fail("again")));
    EXPECT_EQ(state_of(id), "dead: no route");
}

TEST_F(DeadLetters, CanBeRemovedOneByOne)
{
    const std::int64_t first = add("1", "timeout");
    add("2", "why");
    EXPECT_TRUE(db_.run(letters_.purge(first)));
    EXPECT_FALSE(db_.run(letters_.purge(first)));
    EXPECT_EQ(db_.run(queue_.counts()).dead, 1U);
}

TEST_F(DeadLetters, RemovalIgnoresOtherQueues)
{
    const std::int64_t id = add("1", "timeout");
    EXPECT_FALSE(db_.run(db_.database().queue("other").dead_letters().purge(id)));
    EXPECT_EQ(db_.run(queue_.counts()).dead, 1U);
}

TEST_F(DeadLetters, ArePurgedByAgeAndByTheWholeError)
{
    die("timeout");
    const std::int64_t rejected = die("rejected");
    db_.advance(10s);
    const std::int64_t late = die("timeout");
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = "time"})), 0U);
    EXPECT_EQ(db_.run(letters_.purge_many({.died_before = at(110), .last_error = "timeout"})), 1U);
    EXPECT_THAT(left(), ElementsAre(rejected, late));
    EXPECT_EQ(db_.run(letters_.purge_many({.died_before = at(100)})), 0U);
    EXPECT_EQ(db_.run(letters_.purge_many({.died_before = at(110)})), 1U);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1U);
    EXPECT_THAT(left(), IsEmpty());
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 0U);
}

TEST_F(DeadLetters, ArePurgedAndRedrivenBySubstring)
{
    die("timeout after 5 s", "[\"ann\"]");
    const std::int64_t rejected = die("rejected", "[\"ann\"]");
    die("timeout after 9 s", "[\"bob\"]");
    EXPECT_EQ(
        db_.run(letters_.purge_many({.error_contains = "timeout", .payload_contains = "ann"})), 1U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.payload_contains = "bob"})), 1U);
    EXPECT_THAT(left(), ElementsAre(rejected));
    EXPECT_EQ(db_.run(letters_.purge_many({.died_since = at(101)})), 0U);
    EXPECT_EQ(db_.run(letters_.purge_many({.died_since = at(100)})), 1U);
}

TEST_F(DeadLetters, EmptyFilterDoesNotSelectEverything)
{
    die();
    expect_refused("{.all = true}", [&] { return letters_.purge_many({}); });
    expect_refused("{.all = true}", [&] { return letters_.redrive_many({}); });
    const dead_letter_filter both{.all = true, .last_error = "e"};
    expect_refused("all: ", [&] { return letters_.purge_many(both); });
    expect_refused("all: ", [&] { return letters_.redrive_many(both); });
    expect_refused("all: ", [&] { return letters_.list(both); });
    expect_refused("error_contains", [&] { return letters_.purge_many({.error_contains = ""}); });
    expect_refused("older_than", [&] { return letters_.prune({}); });
    expect_refused("older_than", [&] { return letters_.prune({.older_than = -1s}); });
    expect_refused("-1 s", [&] { return letters_.prune({.older_than = -1s, .keep = 1}); });
    expect_refused("limit", [&] { return letters_.list({}, {.limit = 0}); });
    EXPECT_EQ(left().size(), 1U);
}

TEST_F(DeadLetters, ArePrunedByAge)
{
    die();
    db_.advance(10s);
    const std::int64_t late = die();
    EXPECT_EQ(db_.run(letters_.prune({.older_than = std::chrono::seconds::max()})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = std::chrono::hours(24 * 365 * 200)})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 10s})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 9s})), 1U);
    EXPECT_THAT(left(), ElementsAre(late));
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 0s})), 0U) << "it died this very second";
    db_.advance(1s);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 0s})), 1U);
}

TEST_F(DeadLetters, ArePrunedByCountSoThatTheNewestStay)
{
    ids_type all;
    for (int index = 0; index < 6; ++index) {
        all.push_back(die());
        db_.advance(index % 2 == 0 ? 0s : 1s);
    }
    EXPECT_EQ(db_.run(letters_.prune({.keep = static_cast<std::size_t>(-1)})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 7})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 6})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 3})), 3U);
    EXPECT_THAT(left(), ElementsAre(all[3], all[4], all[5]));
    EXPECT_EQ(db_.run(letters_.prune({.keep = 0})), 3U);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(DeadLetters, ArePrunedByWhicheverLimitIsReached)
{
    ids_type all;
    for (int iteration = 0; iteration < 6; ++iteration) {
        all.push_back(die());
        db_.advance(1s);
    }
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 1h, .keep = 5})), 1U);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 3s, .keep = 5})), 2U);
    EXPECT_THAT(left(), ElementsAre(all[3], all[4], all[5]));
}

TEST_F(DeadLetters, AreUntouchedByAPurgeOrRedriveCancelledBeforeItBegins)
{
    die_many(3);
    auto purging = db_.start(letters_.purge_many({.all = true}));
    auto redriving = db_.start(letters_.redrive_many({.all = true}));
    auto one = db_.start(letters_.redrive(1));
    purging.cancel();
    redriving.cancel();
    one.cancel();
    db_.settle();
    EXPECT_EQ(purging.error(), support::operation_aborted);
    EXPECT_EQ(redriving.error(), support::operation_aborted);
    EXPECT_EQ(one.error(), support::operation_aborted);
    EXPECT_EQ(left().size(), 3U);
}

} // namespace
