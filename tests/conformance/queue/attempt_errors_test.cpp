#include "conformance/queue/dead_letter_fixture.hpp"
#include "support/run_together.hpp"

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class AttemptErrors : public conformance::attempt_errors_fixture {};

TEST_F(AttemptErrors, AreKnownWhileTheJobLivesAndWhenItIsDead)
{
    const std::int64_t id = enqueue("1");
    retry("no answer");
    EXPECT_THAT(errors(id), ElementsAre("1 at 100: no answer"));
    EXPECT_THAT(db_.run(queue_.list({.state = live_state::pending})).at(0).errors.at(0).text,
                "no answer");
    retry("refused");
    EXPECT_EQ(db_.run(claim().retry(0s, "gone")), retry_outcome::dead);
    EXPECT_THAT(errors(id),
                ElementsAre("1 at 100: no answer", "2 at 101: refused", "3 at 102: gone"));
    EXPECT_EQ(db_.run(letters_.list()).at(0).errors.size(), 3U);
}

TEST_F(AttemptErrors, OmitAttemptsWithoutAnErrorMessage)
{
    const std::int64_t id = enqueue("1", {.expires_in = 1min});
    retry("");
    EXPECT_THAT(errors(id), IsEmpty());
    retry("once");
    static_cast<void>(claim({.visibility = 1s}).detach());
    db_.advance(2min);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_EQ(state_of(id), "dead: expired");
    EXPECT_THAT(errors(id), ElementsAre("2 at 101: once")) << "expiring is no attempt";
}

TEST_F(AttemptErrors, AreTheLastTenCutToOneKibibyte)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 20});
    for (int attempt = 1; attempt <= 12; ++attempt) {
        retry(std::to_string(attempt));
    }
    const auto last = [&] { return db_.run(queue_.find(id))->errors; };
    ASSERT_EQ(last().size(), 10U);
    EXPECT_EQ(last().front().text, "3");
    EXPECT_EQ(last().back().attempt, 12);

    retry(std::string(1023, 'x') + "\xC3\xA9"); // the last character would be cut in two
    EXPECT_EQ(last().back().text, std::string(1023, 'x'));
    retry(std::string("\"\\\0\n\xFF", 5));
    EXPECT_EQ(last().back().text, std::string("\"\\\0\n\xEF\xBF\xBD", 7));
    EXPECT_TRUE(db_.run(claim().fail("end")));
    EXPECT_EQ(last().size(), 10U);
    EXPECT_EQ(last().back().text, "end");
}

TEST_F(AttemptErrors, RecordTheExceptionsOfHandlers)
{
    const std::int64_t id = enqueue("1");
    const auto handler = [](job& /*taken*/) -> asio::awaitable<void> {
        throw std::runtime_error("out of paper");
        co_return;
    };
    auto running = db_.launch(skein::run(queue_, handler));
    running.cancel();
    db_.settle();
    ASSERT_EQ(errors(id).size(), 1U);
    EXPECT_THAT(errors(id).at(0), ::testing::HasSubstr("1 at 100: out of paper"));
}

TEST_F(AttemptErrors, AreKeptSeparatelyForEachJob)
{
    const std::int64_t first = enqueue("1");
    const std::int64_t second = enqueue("2");
    std::vector<job> both = db_.run(queue_.claim_many_within(0s, 2));
    support::run_together(db_, both, [](job& one) { return one.retry(0s, "both"); });
    EXPECT_THAT(errors(first), ElementsAre("1 at 100: both"));
    EXPECT_THAT(errors(second), ElementsAre("1 at 100: both"));
}

TEST_F(AttemptErrors, AreUndoneWithTheRetry)
{
    const std::int64_t id = enqueue("1");
    job held = claim();
    const auto retry_and_fail = [&](transaction& tx) {
        EXPECT_EQ(held.retry(tx, {}, "why"), retry_outcome::waiting);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(retry_and_fail)), std::runtime_error);
    EXPECT_THAT(errors(id), IsEmpty());
    EXPECT_EQ(db_.run(held.retry(0s, "again")), retry_outcome::waiting);
    EXPECT_THAT(errors(id), ElementsAre("1 at 100: again"));
}

} // namespace
