#include "conformance/queue_suite.hpp"

#include <skein/dead_letters.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using ::testing::ElementsAre;

template <class Engine>
class DeadLetters : public conformance::queue_suite<Engine> {
protected:
    /// A job that dies now.
    std::int64_t add(std::string_view payload, std::string_view error,
                     const enqueue_options& options = {})
    {
        const std::int64_t id = this->enqueue(payload, options);
        EXPECT_TRUE(this->run(this->claim().fail(error)));
        return id;
    }

    std::vector<std::int64_t> select(const dead_letter_filter& filter)
    {
        return ids_of(this->run(letters_.list(filter)));
    }

    dead_letters letters_ = this->queue_.dead_letters();
};

TYPED_TEST_SUITE(DeadLetters, conformance::engines, conformance::engine_names);

TYPED_TEST(DeadLetters, AreListedByTheTimeOfDeath)
{
    const std::int64_t first = this->add("1", "why");
    const std::int64_t second = this->add("2", "why");
    this->advance(5s);
    const std::int64_t third = this->add("3", "why");
    const list_page<job_info> page = this->run(this->letters_.list({}, {.limit = 2}));
    EXPECT_THAT(ids_of(page), ElementsAre(first, second));
    EXPECT_THAT(ids_of(this->run(this->letters_.list({}, {.after = page.next}))),
                ElementsAre(third));
    const auto newest = this->run(this->letters_.list({.newest_first = true}));
    EXPECT_THAT(ids_of(newest), ElementsAre(third, second, first));
}

TYPED_TEST(DeadLetters, AreSelectedByWhatTheySay)
{
    const std::int64_t first = this->add(R"("ann")", "no such address");
    this->advance(5s);
    const std::int64_t second = this->add(R"("bob")", "timeout");
    EXPECT_THAT(this->select({.died_before = this->now()}), ElementsAre(first));
    EXPECT_THAT(this->select({.died_since = this->now()}), ElementsAre(second));
    EXPECT_THAT(this->select({.last_error = "timeout"}), ElementsAre(second));
    EXPECT_THAT(this->select({.error_contains = "such"}), ElementsAre(first));
    EXPECT_THAT(this->select({.payload_contains = "bob"}), ElementsAre(second));
}

TYPED_TEST(DeadLetters, BecomeNewJobs)
{
    const headers about{{"tenant", "7"}};
    const std::int64_t id = this->add(
        "1", "why", {.priority = 5, .max_attempts = 2, .unique = {.key = "u"}, .headers = &about});
    EXPECT_EQ(this->run(this->engine().queue("other").dead_letters().redrive(id)), std::nullopt);
    const std::optional<std::int64_t> made = this->run(this->letters_.redrive(id));
    ASSERT_TRUE(made);
    EXPECT_NE(*made, id);
    EXPECT_EQ(this->run(this->letters_.find(id)), std::nullopt);
    const job_info info = this->info(*made);
    EXPECT_EQ(info.priority, 5);
    EXPECT_EQ(info.attempts, 0);
    EXPECT_EQ(info.max_attempts, 2);
    EXPECT_EQ(info.headers, about);
    ASSERT_EQ(info.errors.size(), 1U);
    EXPECT_EQ(info.errors[0].text, "why");
    EXPECT_EQ(this->run(this->queue_.enqueue("2", {.unique = {.key = "u"}})).id, *made);
}

TYPED_TEST(DeadLetters, LeaveTheirKeyToAnotherJob)
{
    const std::int64_t id = this->add("1", "why", {.unique = {.key = "u"}});
    const std::int64_t other = this->enqueue("2", {.unique = {.key = "u"}});
    EXPECT_TRUE(this->run(this->letters_.redrive(id)));
    EXPECT_EQ(this->run(this->queue_.enqueue("3", {.unique = {.key = "u"}})).id, other);
}

TYPED_TEST(DeadLetters, BecomeNewJobsTogether)
{
    const std::int64_t first = this->add("1", "timeout");
    const std::int64_t second = this->add("2", "why");
    const auto some = this->run(this->letters_.redrive_many({.last_error = "why"}));
    ASSERT_EQ(some.size(), 1U);
    EXPECT_EQ(some.begin()->first, second);
    const auto rest = this->run(this->letters_.redrive_many({.all = true}));
    ASSERT_EQ(rest.size(), 1U);
    EXPECT_EQ(rest.begin()->first, first);
    EXPECT_THAT(this->serve(), ElementsAre("2", "1"));
}

TYPED_TEST(DeadLetters, CanBeRemoved)
{
    this->add("1", "timeout");
    this->add("2", "why");
    EXPECT_EQ(this->run(this->letters_.purge_many({.error_contains = "time"})), 1U);
    EXPECT_EQ(this->run(this->letters_.purge_many({.all = true})), 1U);
    EXPECT_EQ(this->run(this->queue_.counts()).dead, 0U);
}

TYPED_TEST(DeadLetters, CanBeRemovedOneByOne)
{
    const std::int64_t first = this->add("1", "timeout");
    this->add("2", "why");
    EXPECT_TRUE(this->run(this->letters_.purge(first)));
    EXPECT_FALSE(this->run(this->letters_.purge(first)));
    EXPECT_EQ(this->run(this->queue_.counts()).dead, 1U);
}

TYPED_TEST(DeadLetters, OfAnotherQueueAreNotRemoved)
{
    const std::int64_t id = this->add("1", "timeout");
    EXPECT_FALSE(this->run(this->engine().queue("other").dead_letters().purge(id)));
    EXPECT_EQ(this->run(this->queue_.counts()).dead, 1U);
}

TYPED_TEST(DeadLetters, ArePrunedByAgeAndNumber)
{
    for (const char* payload : {"1", "2", "3", "4"}) {
        this->add(payload, "why");
        this->advance(1s);
    }
    EXPECT_EQ(this->run(this->letters_.prune({.older_than = 3s})), 1U);
    EXPECT_EQ(this->run(this->letters_.prune({.keep = 2})), 1U);
    const list_page<job_info> left = this->run(this->letters_.list());
    ASSERT_EQ(left.size(), 2U);
    EXPECT_EQ(left[0].payload, "3");
}

TYPED_TEST(DeadLetters, KeepTheScopeOfAKeyThatAnotherJobHadMeanwhile)
{
    const enqueue_options unique{.unique = {.key = "k", .holds_while_running = true}};
    const std::int64_t id = this->enqueue("1", unique);
    EXPECT_TRUE(this->run(this->claim().fail("why")));
    this->enqueue("2", unique);
    this->serve();
    EXPECT_TRUE(this->run(this->queue_.dead_letters().redrive(id)));
    const job running = this->claim();
    EXPECT_FALSE(this->run(this->queue_.enqueue("3", unique)).is_created);
}

} // namespace
