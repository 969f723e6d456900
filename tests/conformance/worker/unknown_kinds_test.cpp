#include "conformance/findings.hpp"
#include "conformance/worker/worker_fixture.hpp"

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// A rolling deploy: old workers know the kind "email", and new ones also "sms".
class UnknownKind : public conformance::worker_fixture {
protected:
    static asio::awaitable<void> send(std::string_view /*payload*/) { co_return; }
    static auto old_handlers() { return handlers(on("email", send)); }
    static auto new_handlers() { return handlers(on("email", send), on("sms", send)); }

    void pass(std::chrono::seconds length) { db_.pass(length, 500ms); }

    std::vector<std::string> findings_about_kinds()
    {
        std::vector<std::string> texts;
        for (const finding& problem : support::findings_of(db_)) {
            if (problem.what.find("kind") != std::string::npos) {
                texts.push_back(problem.what);
            }
        }
        return texts;
    }

    bool is_explained_by_kind(std::int64_t id)
    {
        const job_explanation explanation = db_.run(db_.database().explain_job(id));
        return std::ranges::count(explanation.reasons, reason_kind::unknown_kind,
                                  &job_reason::kind) != 0;
    }

    const std::string sms_ = of_kind("sms", "1");
};

TEST_F(UnknownKind, UsesNoAttemptAndIsLeftToANewerWorker)
{
    for (int count = 0; count != 20; ++count) {
        enqueue(sms_, {.max_attempts = 1});
    }
    auto old_run = start(old_handlers());
    pass(3s);
    EXPECT_EQ(counts().scheduled, 20U);
    EXPECT_EQ(info_of(1).attempts, 0);
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr(
                                    R"(no handler for the kind "sms"; known kinds are "email")")));
    stop(old_run);

    auto new_run = start(new_handlers());
    pass(2s);
    EXPECT_EQ(counts().scheduled + counts().pending + counts().dead, 0U);
    stop(new_run);
}

TEST_F(UnknownKind, ReachesTheOneNewWorkerAmongOldOnes)
{
    std::vector<support::operation<void>> runs;
    for (int count = 0; count != 3; ++count) {
        runs.push_back(start(old_handlers()));
    }
    runs.push_back(start(new_handlers()));
    for (int count = 0; count != 100; ++count) {
        enqueue(sms_);
    }
    for (int second = 0; second != 60 && counts().scheduled != 0; ++second) {
        pass(1s);
    }
    EXPECT_EQ(counts().scheduled + counts().pending + counts().dead, 0U);
    for (support::operation<void>& run : runs) {
        stop(run);
    }
}

TEST_F(UnknownKind, LetsADrainEnd)
{
    enqueue(sms_, {.priority = 1});
    enqueue(of_kind("email", "1"));
    const skein::testing::drain_counts report =
        db_.run(skein::testing::drain(queue_, old_handlers()));
    EXPECT_EQ(report, (skein::testing::drain_counts{.finished = 1, .snoozed = 1}));
}

TEST_F(UnknownKind, IsReportedWhileNoLiveWorkerKnowsIt)
{
    const std::int64_t id = enqueue(sms_);
    auto old_run = start(old_handlers());
    pass(3s);
    EXPECT_THAT(findings_about_kinds(),
                ElementsAre(R"(no live worker of the queue "q" knows the kind "sms")"));
    EXPECT_TRUE(is_explained_by_kind(id));

    EXPECT_TRUE(db_.run(queue_.pause()));
    auto new_run = start(new_handlers());
    pass(3s);
    EXPECT_THAT(findings_about_kinds(), IsEmpty());
    EXPECT_FALSE(is_explained_by_kind(id));
    stop(old_run);
    stop(new_run);
}

TEST_F(UnknownKind, MessageUsesNoAttemptAndIsReported)
{
    const skein::transport texts = db_.database().transport();
    db_.run(texts.publish("g", sms_));
    message_worker_options options;
    options.failures = {.destination = to_dead_letters{"q"}, .max_attempts = 1};
    auto old_run = db_.launch(run(texts, old_handlers(), options));
    pass(3s);
    EXPECT_THAT(findings_about_kinds(),
                ElementsAre(R"(no live worker of the transport "harel" knows the kind "sms")"));
    stop(old_run);

    auto new_run = db_.launch(run(texts, new_handlers(), options));
    pass(2s);
    EXPECT_EQ(db_.run(texts.counts()).messages, 0U);
    EXPECT_EQ(counts().dead, 0U);
    stop(new_run);
}

} // namespace
