// Every feature goes on from what 0.1 has stored. That release had fewer of them than the tests in
// conformance/upgrade use.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/released_file.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class FileOfFirstRelease : public ::testing::Test {
protected:
    [[nodiscard]] std::filesystem::path restored() const
    {
        support::restore_released_file(support::plain_connection(directory_ / "test.db"), "0.1.0");
        return directory_ / "test.db";
    }

    void upgrade() { db_.run(database_.queue("unused").resume()); }

    /// Claims and acknowledges all that is due; returns the payloads in order.
    template <class Source>
    std::vector<std::string> drain(const Source& from)
    {
        std::vector<std::string> payloads;
        while (auto next = db_.run(from.try_claim())) {
            payloads.emplace_back(next->payload());
            EXPECT_TRUE(db_.run(next->ack()));
        }
        return payloads;
    }

    std::vector<std::string> serve(std::string_view name) { return drain(database_.queue(name)); }

    support::temporary_directory directory_;
    support::manual_database db_{
        restored(), support::manual_database::quick(),
        std::make_shared<skein::testing::manual_clock>(support::at(1'800'000'000))};
    const database database_ = db_.database();
};

TEST_F(FileOfFirstRelease, RefusesReadsWithAdviceUntilItIsUpgraded)
{
    const queue jobs = database_.queue("waiting");
    support::expect_refused(errc::storage_failure, "init`", [&] { db_.run(jobs.counts()); });
    db_.run(database_.transport().publish("g", "1"));
    EXPECT_EQ(db_.run(jobs.counts()).live(), 4U);
}

TEST_F(FileOfFirstRelease, ServesItsJobsInTheirOrder)
{
    EXPECT_THAT(serve("waiting"), ElementsAre(R"("urgent")", R"("ordinary")"));
    EXPECT_THAT(serve("leased"), IsEmpty());
    EXPECT_THAT(serve("limited"), ElementsAre("2", "3", "4"));
    EXPECT_THAT(serve("paused"), IsEmpty());
    EXPECT_TRUE(db_.run(database_.queue("paused").resume()));
    EXPECT_THAT(serve("paused"), ElementsAre("1", "2", "3"));
    db_.advance(1h);
    EXPECT_THAT(serve("waiting"), ElementsAre(R"("later")"));
    EXPECT_THAT(serve("limited"), ElementsAre("1", "5"));
    const job retried = db_.run(database_.queue("retried").claim());
    EXPECT_EQ(retried.max_attempts() - retried.attempt(), 1) << "the release did not count";
}

TEST_F(FileOfFirstRelease, KeepsKeysAndHowJobsEnded)
{
    for (const char* const key : {"daily", "busy", "next"}) {
        EXPECT_FALSE(
            db_.run(database_.queue("unique").enqueue("1", {.unique = {.key = key}})).is_created());
    }
    const auto end_of = [&](std::string_view name) {
        const auto events =
            db_.run(database_.stream("ids").read_since(0, 1, {.key = std::string(name)}));
        return db_.run(database_.results().wait(std::stoll(events.at(0).payload)));
    };
    EXPECT_EQ(end_of("finished").result, "42");
    EXPECT_EQ(end_of("cancelled").outcome, job_outcome::gone) << "0.1 has not stored why";
    EXPECT_EQ(end_of("dead").last_error, "broken");
    const queue ended = database_.queue("ended");
    EXPECT_EQ(db_.run(ended.dead_letters().redrive_many({.all = true})), 1U);
    db_.run(ended.enqueue("2", {.concurrency = {.key = "c"}}));
    const job redriven = db_.run(ended.claim());
    EXPECT_THAT(serve("ended"), IsEmpty()) << "it has kept its concurrency key";
}

TEST_F(FileOfFirstRelease, DeliversItsMessagesAndEvents)
{
    EXPECT_THAT(drain(database_.transport()), ElementsAre("f1", "r1", "f2"));
    db_.advance(10min + 1s);
    EXPECT_THAT(drain(database_.transport()), UnorderedElementsAre("p1", "p2", "l1", "l2"));
    EXPECT_THAT(drain(database_.transport({.prefix = "second"})), ElementsAre("s1"));

    consumer billing = db_.run(database_.stream("orders").consumer("billing"));
    EXPECT_EQ(db_.run(billing.next()).key, "k");
    consumer lagging = db_.run(database_.stream("orders").consumer("lagging"));
    EXPECT_THROW(db_.run(lagging.next()), lagged);
    EXPECT_EQ(db_.run(database_.channel("news").notify("3")), 3);
}

TEST_F(FileOfFirstRelease, KeepsItsSchedulesLocksAndPermits)
{
    upgrade();
    EXPECT_EQ(db_.run(database_.scheduler().find("twice")).value().runs_left, 2);
    EXPECT_TRUE(db_.run(database_.scheduler().find("paused")).value().is_paused);
    EXPECT_FALSE(db_.run(database_.lock("leader").try_acquire()));
    const rate_limit window = database_.rate_limit("window", fixed_window(3, 1h));
    EXPECT_TRUE(db_.run(window.try_take()));
    EXPECT_FALSE(db_.run(window.try_take()));
}

} // namespace
