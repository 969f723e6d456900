#include "queue/dead_letter_fixture.hpp"
#include "support/refusal.hpp"

#include <functional>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class DeadLetterRemoval : public support::dead_letter_fixture {
protected:
};

TEST_F(DeadLetterRemoval, ArePurgedByAgeAndByTheWholeError)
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

TEST_F(DeadLetterRemoval, ArePurgedAndRedrivenByPartsOfTheirTexts)
{
    die("timeout after 5 s", "[\"ann\"]");
    const std::int64_t rejected = die("rejected", "[\"ann\"]");
    die("timeout after 9 s", "[\"bob\"]");
    EXPECT_EQ(
        db_.run(letters_.purge_many({.error_contains = "timeout", .payload_contains = "ann"})), 1U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.payload_contains = "bob"})).size(), 1U);
    EXPECT_THAT(left(), ElementsAre(rejected));
    EXPECT_EQ(db_.run(letters_.purge_many({.died_since = at(101)})), 0U);
    EXPECT_EQ(db_.run(letters_.purge_many({.died_since = at(100)})), 1U);
}

TEST_F(DeadLetterRemoval, WithoutAnErrorAreMeantByNoErrorText)
{
    write_letters(1, "NULL");
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = ""})), 0U);
    die("");
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = ""})), 1U);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1U);
}

TEST_F(DeadLetterRemoval, AreNotAllMeantByAFilterThatWasForgotten)
{
    die();
    expect_refused("{.all = true}", [&] { return letters_.purge_many({}); });
    expect_refused("{.all = true}", [&] { return letters_.redrive_many({}); });
    const dead_letter_filter both{.all = true, .last_error = "e"};
    expect_refused("all: ", [&] { return letters_.purge_many(both); });
    expect_refused("all: ", [&] { return letters_.redrive_many(both); });
    expect_refused("all: ", [&] { return letters_.list(both); });
    const dead_letter_filter backwards{.all = true, .newest_first = true};
    expect_refused("newest_first: ", [&] { return letters_.purge_many(backwards); });
    expect_refused("newest_first: ", [&] { return letters_.redrive_many(backwards); });
    EXPECT_EQ(db_.run(letters_.list(backwards)).size(), 1U);
    expect_refused("error_contains", [&] { return letters_.purge_many({.error_contains = ""}); });
    expect_refused("older_than", [&] { return letters_.prune({}); });
    expect_refused("older_than", [&] { return letters_.prune({.older_than = -1s}); });
    expect_refused("-1 s", [&] { return letters_.prune({.older_than = -1s, .keep = 1}); });
    expect_refused("limit", [&] { return letters_.list({}, {.limit = 0}); });
    EXPECT_EQ(left().size(), 1U);
}

TEST_F(DeadLetterRemoval, ArePrunedByAge)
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

TEST_F(DeadLetterRemoval, ArePrunedByNumberSoThatTheNewestStay)
{
    ids_type all;
    for (int each = 0; each < 6; ++each) {
        all.push_back(die());
        db_.advance(each % 2 == 0 ? 0s : 1s);
    }
    EXPECT_EQ(db_.run(letters_.prune({.keep = static_cast<std::size_t>(-1)})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 7})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 6})), 0U);
    EXPECT_EQ(db_.run(letters_.prune({.keep = 3})), 3U);
    EXPECT_THAT(left(), ElementsAre(all[3], all[4], all[5]));
    EXPECT_EQ(db_.run(letters_.prune({.keep = 0})), 3U);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(DeadLetterRemoval, ArePrunedByWhicheverLimitIsReached)
{
    ids_type all;
    for (int each = 0; each < 6; ++each) {
        all.push_back(die());
        db_.advance(1s);
    }
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 1h, .keep = 5})), 1U);
    EXPECT_EQ(db_.run(letters_.prune({.older_than = 3s, .keep = 5})), 2U);
    EXPECT_THAT(left(), ElementsAre(all[3], all[4], all[5]));
}

} // namespace
