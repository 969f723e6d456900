// An operator reads the keys of jobs, finds the largest tenants, and pauses one of them.

#include "conformance/queue/tenant_fixture.hpp"
#include "support/refusal.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Tenants : public conformance::tenant_fixture {
protected:
    void limit(const std::string& key, std::optional<std::int64_t> slots)
    {
        db_.run(queue_.replace_settings(key, {.concurrency = slots}));
    }

    static std::string keys_of(const job& held)
    {
        return std::string(held.unique_key().value_or("-")) + ' ' +
               std::string(held.concurrency_key().value_or("-"));
    }

    std::string keys_of(std::int64_t id)
    {
        const job_info info = info_of(id);
        return info.unique_key.value_or("-") + ' ' + info.concurrency_key.value_or("-");
    }

    std::vector<reason_kind> reasons_of(std::int64_t id)
    {
        std::vector<reason_kind> kinds;
        for (const job_reason& reason : db_.run(db_.database().explain_job(id)).reasons) {
            kinds.push_back(reason.kind);
        }
        return kinds;
    }
};

TEST_F(Tenants, AJobShowsItsKeysUntilItHasFinished)
{
    db_.run(queue_.replace_settings({.keep_finished = 1h}));
    const std::int64_t id = enqueue("1", {.unique = {.key = "u"}, .concurrency = {.key = "c"}});
    EXPECT_EQ(keys_of(id), "u c");
    job first = claim();
    EXPECT_EQ(keys_of(first), "u c");
    job attached = db_.run(queue_.attach(first.detach())).value();
    EXPECT_EQ(keys_of(attached), "u c");
    db_.run(attached.fail("broken"));
    EXPECT_EQ(keys_of(id), "u c");
    db_.run(queue_.dead_letters().redrive(id));
    job second = claim();
    EXPECT_EQ(keys_of(second), "u c");
    db_.run(second.ack());
    EXPECT_EQ(keys_of(id), "- -");
}

TEST_F(Tenants, AnEmptyKeyDiffersFromNone)
{
    enqueue("1");
    enqueue("2", {.unique = {.key = ""}});
    enqueue("3", {.concurrency = {.key = ""}});
    const std::vector<job> jobs = db_.run(queue_.claim_many(3));
    ASSERT_EQ(jobs.size(), 3U);
    EXPECT_EQ(keys_of(jobs[0]), "- -");
    EXPECT_EQ(keys_of(jobs[1]), " -");
    EXPECT_EQ(keys_of(jobs[2]), "- ");
}

TEST_F(Tenants, ARetriedJobKeepsAKeyThatANewerJobHasHadMeanwhile)
{
    const std::int64_t id = enqueue("1", {.unique = {.key = "u"}});
    job earlier = claim();
    enqueue("2", {.unique = {.key = "u"}});
    job newer = claim();
    EXPECT_EQ(keys_of(newer), "u -");
    db_.run(newer.ack());
    db_.run(earlier.release());
    EXPECT_EQ(keys_of(id), "u -");
    EXPECT_EQ(keys_of(claim()), "u -");
}

TEST_F(Tenants, DeadLettersAreSelectedByKey)
{
    enqueue("1", {.unique = {.key = "u"}, .concurrency = {.key = "a"}});
    const std::int64_t other = enqueue("2", {.concurrency = {.key = "b"}});
    const std::int64_t plain = enqueue("3");
    for (job& held : db_.run(queue_.claim_many(3))) {
        db_.run(held.fail("broken"));
    }
    const dead_letters letters = queue_.dead_letters();
    EXPECT_THAT(conformance::ids_of(db_.run(letters.list({.concurrency_key = "b"}))),
                ElementsAre(other));
    EXPECT_EQ(db_.run(letters.count({.unique_key = "u", .concurrency_key = "b"})), 0U);
    EXPECT_EQ(db_.run(letters.redrive_many({.unique_key = "u"})), 1U);
    EXPECT_EQ(db_.run(letters.purge_many({.concurrency_key = "b"})), 1U);
    EXPECT_THAT(conformance::ids_of(db_.run(letters.list())), ElementsAre(plain));
}

TEST_F(Tenants, RecentJobsAreSelectedByTheirCreation)
{
    add("a", 2);
    db_.advance(10s);
    const clock::wall_time mistake = db_.now();
    add("a", 3);
    EXPECT_EQ(db_.run(queue_.count({.created_before = mistake})), 2U);
    EXPECT_EQ(db_.run(queue_.change_many({.created_since = mistake}, {.priority = 1})), 3U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.created_since = mistake})), 3U);
    EXPECT_EQ(served(), "a1 a2");
}

TEST_F(Tenants, ASearchThatIgnoresContentsIgnoresUniqueKeys)
{
    enqueue("1", {.unique = {.key = "secret"}, .concurrency = {.key = "tenant"}});
    const auto found = [&](job_search search) {
        search.ignores_contents = true;
        return db_.run(db_.database().search_jobs(search)).size();
    };
    EXPECT_EQ(found({.text = "secret"}), 0U);
    EXPECT_EQ(found({.key_contains = "secret"}), 0U);
    EXPECT_EQ(found({.key_contains = "tenant"}), 1U);
}

TEST_F(Tenants, TheLargestKeysComeFirst)
{
    EXPECT_THAT(db_.run(queue_.key_counts()), IsEmpty());
    add("b", 2);
    add("c", 5, 2);
    add("a", 2, 1, {.due = 1h});
    add("d", 1);
    add_plain(9);
    db_.run(db_.database().queue("other").enqueue("1", {.concurrency = {.key = "d"}}));
    take();
    limit("b", 0);
    EXPECT_THAT(
        db_.run(queue_.key_counts(3)),
        ElementsAre(key_count{"c", 5, 2}, key_count{"a", 2, 0}, key_count{"b", 2, 1, false, {0}}));
    support::expect_refused("limit", [&] { db_.run(queue_.key_counts(0)); });
}

TEST_F(Tenants, ALimitOfZeroHoldsOnlyTheJobsOfItsKey)
{
    add("a", 4, 2);
    add("b", 1);
    EXPECT_EQ(take(1), "a1");
    limit("a", 0);
    add("a", 1, 2);
    add("a", 1, 2, {.due = 5s});
    finish("a1");
    db_.advance(5s);
    EXPECT_EQ(served(), "b1");
    EXPECT_EQ(counts().held, 5U);
    EXPECT_EQ(db_.run(queue_.settings("a")).concurrency, 0);

    auto waiting = db_.launch(queue_.claim());
    EXPECT_FALSE(waiting.is_done());
    limit("a", std::nullopt);
    ASSERT_TRUE(waiting.is_done());
    const job first = waiting.result();
    EXPECT_EQ(take(), "a3"); // the limit of the producer applies again
}

TEST_F(Tenants, APausedKeyHoldsJobsThatComeBack)
{
    limit("b", 0);
    add("a", 3, 3);
    add("b", 1);
    EXPECT_EQ(take(), "a1 a2 a3");
    limit("a", 0);
    db_.run(taken_.at("a1").retry(0s, "again"));
    db_.run(taken_.at("a2").fail("broken"));
    db_.run(queue_.dead_letters().redrive(ids_["a2"]));
    db_.advance(1min); // the lease of a3 lapses
    EXPECT_EQ(take(), "");
    EXPECT_EQ(counts().held, 4U);
}

TEST_F(Tenants, OnlyTheStoredLimitOfAKeyMayBeZero)
{
    support::expect_refused("key_concurrency",
                            [&] { db_.run(queue_.replace_settings({.key_concurrency = 0})); });
    EXPECT_THROW(add("a", 1, 0), error);
}

TEST_F(Tenants, APausedKeyIsExplainedAndIsNoIncident)
{
    limit("a", 0);
    add("a", 1);
    add("a", 1, 1, {.due = 1h});
    db_.advance(15min);
    EXPECT_THAT(reasons_of(ids_["a1"]),
                ElementsAre(reason_kind::key_paused, reason_kind::no_worker));
    EXPECT_THAT(reasons_of(ids_["a2"]),
                ElementsAre(reason_kind::not_due, reason_kind::key_paused, reason_kind::no_worker));
    const std::vector<finding> findings = diagnose(db_.run(db_.database().inspect()));
    ASSERT_EQ(findings.size(), 1U);
    EXPECT_EQ(findings.front().level, log_level::info);
    EXPECT_THAT(findings.front().what, HasSubstr("\"a\" is paused"));
}

} // namespace
