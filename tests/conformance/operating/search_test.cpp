// The search through all queues and states.

#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"

#include <skein/skein.hpp>

#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class JobSearch : public conformance::finished_jobs_fixture {
protected:
    search_page step(const job_search& wanted, const list_options& options = {})
    {
        return db_.run(db_.database().search_jobs(wanted, options));
    }

    /// Searches to the end, with one match in each step.
    std::vector<std::int64_t> found(const job_search& wanted)
    {
        std::vector<std::int64_t> matches;
        std::optional<std::string> next;
        do {
            const search_page page = step(wanted, {.limit = 1, .after = next});
            EXPECT_LE(page.size(), 1U);
            if (!page.empty()) {
                matches.push_back(page.front().id);
            }
            next = page.next;
        } while (next);
        return matches;
    }
};

TEST_F(JobSearch, FindsNothingInANewDatabase)
{
    EXPECT_THAT(found({.text = "1"}), IsEmpty());
}

TEST_F(JobSearch, CoversEveryQueueAndStateNewestFirst)
{
    finish(R"("ann")");
    enqueue(R"("ann")");
    EXPECT_TRUE(db_.run(claim().fail("no")));
    enqueue(R"("ann")");
    const job running = claim();
    enqueue(R"("ann")", {.due = 1h});
    enqueue(R"("Ann")");
    db_.run(db_.database().queue("other").enqueue(R"("joanna")"));

    EXPECT_THAT(found({.text = "ann"}), ElementsAre(6, 4, 3, 2, 1));
    EXPECT_THAT(found({.queue = "q", .payload_contains = "ann"}), ElementsAre(4, 3, 2, 1));
    EXPECT_EQ(step({.error_contains = "no"}).at(0).state, job_state::dead);

    const std::vector<std::int64_t> delayed{4};
    enqueue("7", {.after = delayed});
    db_.run(db_.database().queue("other").pause());
    using enum job_state;
    std::int64_t id = 0;
    for (const job_state state :
         {finished, dead, processing, scheduled, pending, held, suspended}) {
        EXPECT_THAT(found({.state = state}), ElementsAre(++id));
    }
    EXPECT_THAT(found({.text = "4", .state = dead}), IsEmpty());
}

TEST_F(JobSearch, MatchesEachFieldAloneOrAllAtOnce)
{
    const headers tenant{{"tenant", "a\"é"}};
    enqueue();
    static_cast<void>(db_.run(claim().retry(1h, "no a\"é here")));
    enqueue("null", {.unique = {.key = "a\"é"}});
    enqueue("null", {.concurrency = {.key = "a\"é"}});
    enqueue("null", {.headers = tenant});
    enqueue(R"({"kind":"a\"\u00e9","payload":"secret"})");

    for (const bool are_dead : {false, true}) {
        SCOPED_TRACE(are_dead);
        EXPECT_THAT(found({.text = "a\"é"}), ElementsAre(5, 4, 3, 2, 1));
        EXPECT_THAT(found({.error_contains = "a\"é"}), ElementsAre(1));
        EXPECT_THAT(found({.key_contains = "é"}), ElementsAre(3, 2));
        EXPECT_THAT(found({.header_contains = "tenant=a\""}), ElementsAre(4));
        EXPECT_THAT(found({.kind = "a\"é"}), ElementsAre(5));
        EXPECT_THAT(found({.kind = "a"}), IsEmpty());
        EXPECT_THAT(found({.text = "attempt"}), IsEmpty()) << "a member of the stored errors";
        EXPECT_THAT(found({.text = "a\"é", .ignores_contents = true}), ElementsAre(5, 3, 1));
        EXPECT_THAT(found({.text = "secret", .ignores_contents = true}), IsEmpty());
        while (std::optional<job> next = db_.run(queue_.try_claim())) {
            EXPECT_TRUE(db_.run(next->fail("no")));
        }
    }
}

TEST_F(JobSearch, ReturnsAMatchByIdFirstAndOnlyOnce)
{
    for (const char* const payload : {"2", "2", "0", "12"}) {
        enqueue(payload);
    }
    EXPECT_THAT(found({.text = "2"}), ElementsAre(2, 4, 1));
    EXPECT_THAT(found({.text = "3"}), ElementsAre(3));
    EXPECT_THAT(found({.text = "3", .queue = "other"}), IsEmpty());
    EXPECT_THAT(found({.text = "12"}), ElementsAre(4));
}

TEST_F(JobSearch, PageStopsAfterAThousandJobsAndTheNextFindsANewDeadLetter)
{
    enqueue(R"("needle")");
    const std::vector<new_job> hay(1200, new_job{"null"});
    db_.run(queue_.enqueue_many(hay));
    const search_page newer = step({.text = "needle"});
    EXPECT_TRUE(newer.empty());
    EXPECT_EQ(newer.searched, 1000U);

    EXPECT_TRUE(db_.run(claim().fail("no")));
    const search_page older = step({.text = "needle"}, {.after = newer.next});
    EXPECT_THAT(ids_of(older), ElementsAre(1));
    EXPECT_EQ(older.searched, 201U);
    EXPECT_FALSE(older.next);
}

TEST_F(JobSearch, StopsAfterAMegabyteOfPayloads)
{
    const std::string payload = '"' + std::string(600'000, 'x') + '"';
    for (int count = 0; count < 3; ++count) {
        enqueue(payload);
    }
    EXPECT_EQ(step({.text = "y"}).searched, 2U);
    EXPECT_THAT(found({.text = "x"}), ElementsAre(3, 2, 1));
}

TEST_F(JobSearch, RefusesWrongArguments)
{
    support::expect_refused("text: must not be empty", [&] { step({.text = ""}); });
    support::expect_refused("limit", [&] { step({}, {.limit = 0}); });
    support::expect_refused("after", [&] { step({}, {.after = "x"}); });
    support::expect_refused("ignores_contents",
                            [&] { step({.ignores_contents = true, .payload_contains = "x"}); });
}

TEST_F(JobSearch, SearchAndFiltersMatchStoredAndDecodedPayloads)
{
    const dead_letters letters = queue_.dead_letters();
    enqueue(R"("M\u00f6ller a\\/b")", {.due = 1h});
    for (const char* part : {"Müller", R"(M\u00fc)", "a/b", R"(€ "x")", R"(€ \"x)", "😀", "Ann"}) {
        SCOPED_TRACE(part);
        const std::int64_t id = enqueue(R"("M\u00fcller a\/b \u20AC \"x\" \ud83d\ude00 \u0041nn")");
        EXPECT_THAT(found({.text = part}), ElementsAre(id));
        EXPECT_THAT(found({.payload_contains = part}), ElementsAre(id));
        EXPECT_THAT(ids_of(db_.run(queue_.list({.payload_contains = part}))), ElementsAre(id));
        EXPECT_EQ(db_.run(queue_.change_many({.payload_contains = part}, {.priority = 1})), 1U);
        EXPECT_TRUE(db_.run(claim().fail("no")));
        EXPECT_EQ(db_.run(letters.count({.payload_contains = part})), 1U);
        EXPECT_EQ(db_.run(letters.purge_many({.payload_contains = "Möller"})), 0U);
        EXPECT_EQ(db_.run(letters.redrive_many({.payload_contains = part})), 1U);
        EXPECT_EQ(db_.run(queue_.cancel_many({.payload_contains = part})), 1U);
    }
    EXPECT_EQ(db_.run(queue_.count({.payload_contains = R"(Möller a\/b)"})), 1U);
}

} // namespace
