// What becomes of the stored values that today's skein would not write; see README.md.

#include "conformance/findings.hpp"
#include "conformance/upgrade/stored_fixture.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace skein::conformance {

namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

/// A test changes the stored database before anything has upgraded it.
class Conversion : public ::testing::TestWithParam<const char*> {
protected:
    Conversion() { stored_->restore(GetParam()); }

    static bool is_on_file() { return support::tested_engine() == engine_kind::sqlite; }

    /// `change` begins with the name that the table has on a server.
    void update(const std::string& change) const
    {
        stored_->change((is_on_file() ? "UPDATE _" : "UPDATE ") + change);
    }

    void upgrade() { db_.run(database_.queue("unused").resume()); }

    std::vector<finding> errors_of_check()
    {
        std::vector<finding> findings = skein::support::findings_of(db_);
        std::erase_if(findings, [](const finding& found) {
            return found.kind != finding_kind::paused || found.level != log_level::error;
        });
        return findings;
    }

    const std::unique_ptr<stored_database> stored_ = make_empty_database();
    support::manual_database db_{
        stored_->storage(), support::manual_database::quick(),
        std::make_shared<testing::manual_clock>(support::at(1'800'000'000))};
    const database database_ = db_.database();
};

TEST_P(Conversion, LeavesTheDefinitionsOfTheApplicationAlone)
{
    stored_->change(is_on_file() ? R"(CREATE TABLE customers (x CHECK (x <> "bad"));
                                      CREATE VIEW own_view AS SELECT * FROM a_table_that_is_gone)"
                                 : "CREATE TABLE customers (x TEXT CHECK (x <> 'bad'))");
    const auto own_definitions = [&] {
        std::vector<std::string> definitions = stored_->schema();
        std::erase_if(definitions, [](const std::string& definition) {
            return !definition.contains("customers");
        });
        return definitions;
    };
    const std::vector<std::string> before = own_definitions();
    ASSERT_THAT(before, Not(IsEmpty()));
    upgrade();
    db_.run(database_.transport().publish("g", "1"));
    EXPECT_EQ(own_definitions(), before);
}

INSTANTIATE_TEST_SUITE_P(Release, Conversion, ::testing::ValuesIn(releases_since("0.1.0")),
                         support::named_by_text);

/// These releases took names of any length, and have stored a queue whose name has 1,100 bytes.
class LongName : public Conversion {};

TEST_P(LongName, IsShortenedWithAWarning)
{
    const std::string name =
        std::string(200, 'n') +
        "...sha256:5823203f75ccb6e43007bd32d1f761dcbd699a3207eb24dfe090031f0cec38da";
    upgrade();
    db_.settle();
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("a name of 1100 bytes to '" + name + "'")));
    const queue jobs = database_.queue(name);
    EXPECT_FALSE(db_.run(jobs.enqueue("1", {.unique = {.key = "k"}})).is_created());
    EXPECT_EQ(db_.run(jobs.try_claim()).value().payload(), R"("long")");
}

std::vector<const char*> releases_with_long_names()
{
    std::vector<const char*> releases = releases_since("0.1.0");
    releases.resize(releases.size() - releases_since("0.4.0").size());
    return releases;
}

INSTANTIATE_TEST_SUITE_P(Release, LongName, ::testing::ValuesIn(releases_with_long_names()),
                         support::named_by_text);

/// The key "k" of the queue "configured" has a rate.
class FormerSettings : public Conversion {};

TEST_P(FormerSettings, QueueWhoseKeyHadARateIsPausedUntilItIsResumed)
{
    const auto names_rate = HasSubstr("'k' had 9 in 1 s with a burst of 1");
    const queue jobs = database_.queue("configured");
    upgrade();
    EXPECT_FALSE(db_.run(jobs.try_claim()));
    EXPECT_THAT(errors_of_check(), ElementsAre(Field(&finding::what, names_rate)));
    const std::int64_t id = db_.run(jobs.list()).at(0).id;
    EXPECT_THAT(db_.run(database_.explain_job(id)).reasons,
                Contains(Field(&job_reason::what, names_rate)));

    EXPECT_TRUE(db_.run(jobs.resume()));
    EXPECT_THAT(errors_of_check(), IsEmpty());
    EXPECT_TRUE(db_.run(jobs.try_claim()));
    db_.run(jobs.pause());
    EXPECT_THAT(db_.run(database_.inspect()).former_key_rates, IsEmpty());
}

TEST_P(FormerSettings, KeyThatHadOnlyARateHasNoSettings)
{
    update("skein_key_settings SET concurrency = NULL");
    upgrade();
    EXPECT_THAT(db_.run(database_.queue("configured").configured_keys()), IsEmpty());
    EXPECT_TRUE(db_.run(database_.queue("configured").is_paused()));
}

TEST_P(FormerSettings, AbsurdBurstIsLowered)
{
    update("skein_queue_settings SET burst = 9223372036854775807 WHERE permits > 0");
    const queue jobs = database_.queue("configured");
    EXPECT_TRUE(db_.run(jobs.resume()));
    const queue_settings settings = db_.run(jobs.settings());
    EXPECT_EQ(settings.rate.value().burst, 876'600'000) << "one an hour for 100,000 years";
    db_.run(jobs.replace_settings(settings));
    EXPECT_TRUE(db_.run(jobs.try_claim()));
}

INSTANTIATE_TEST_SUITE_P(Release, FormerSettings, ::testing::Values("0.4.0", "1.0.0-rc.1"),
                         support::named_by_text);

class JobWithStepsAndACheckpoint : public Conversion {};

TEST_P(JobWithStepsAndACheckpoint, BecomesADeadLetterWhenItsHandlerUsesBoth)
{
    const auto paging = [](job& held) -> asio::awaitable<void> {
        co_await held.step("charge", [] { return 20; });
        co_await held.save_checkpoint("4");
    };
    upgrade();
    db_.advance(24h);
    const auto outcome = db_.run(testing::drain(database_.queue("paging"), paging));
    EXPECT_EQ(outcome.dead, 1U);
    EXPECT_THAT(outcome.failures.at(0).error, AllOf(HasSubstr("step"), HasSubstr("checkpoint")));
}

INSTANTIATE_TEST_SUITE_P(Release, JobWithStepsAndACheckpoint, ::testing::Values("1.0.0-rc.1"),
                         support::named_by_text);

class SuspendedParent : public Conversion {};

TEST_P(SuspendedParent, KeepsTheResultOfItsChildAndLosesItsExpiryAndItsFailures)
{
    const std::string results = is_on_file() ? "_honker_results" : "skein_job_results";
    stored_->change("INSERT INTO " + results + " VALUES (42, '5', 1800000000, 1800000060)");
    update((is_on_file() ? "honker_live" : "skein_jobs") +
           std::string(" SET attempts = 3, expires_at = 1800000060 WHERE id = 41"));
    update("skein_steps SET suspended_attempt = 3 WHERE kind = 'jobs'");

    job child = db_.run(database_.queue("parts").claim());
    db_.advance(2min);
    db_.run(database_.results().prune());
    EXPECT_TRUE(db_.run(child.ack()));
    job parent = db_.run(database_.queue("orders").try_claim()).value();
    EXPECT_EQ(parent.attempt(), 1);
    const std::vector<std::int64_t> children{42, 43};
    EXPECT_EQ(db_.run(parent.wait_all(children)).at(0).result, "5");
}

INSTANTIATE_TEST_SUITE_P(Release, SuspendedParent, ::testing::Values("0.4.0"),
                         support::named_by_text);

} // namespace

} // namespace skein::conformance
