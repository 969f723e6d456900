#include "support/asio.hpp"
#include "support/channel_fixture.hpp"
#include "support/pass_turns.hpp"

#include <memory>
#include <variant>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace skein;
using namespace asio::experimental::awaitable_operators;
using support::operation;
using support::pass_turns;
using ::testing::ElementsAre;
using ::testing::ElementsAreArray;

/// Does the same as `timer || next()`, with a timer that expires after this many turns.
asio::awaitable<std::string> race_behind(listener& inbox, int turns)
{
    const auto first = co_await (pass_turns(turns) || inbox.next());
    co_return first.index() == 1 ? std::get<1>(first).payload : std::string();
}

class ListenerCancellation : public support::channel_fixture {
protected:
    static std::vector<std::string> numbers(int first, int last)
    {
        std::vector<std::string> all;
        for (int index = first; index <= last; ++index) {
            all.push_back(std::to_string(index));
        }
        return all;
    }
};

TEST_F(ListenerCancellation, LosesNoBufferedNotificationInARace)
{
    listener inbox = listen();
    notify_all(0, 39); // more than enough to read some from memory
    std::vector<std::string> got;
    int lost_races = 0;
    for (int round = 0; round < 20; ++round) {
        got.push_back(db_.run(inbox.next()).payload);
        auto racing = db_.launch(race_behind(inbox, round % 4));
        const std::string payload = racing.result();
        if (payload.empty()) {
            ++lost_races;
        } else {
            got.push_back(payload);
        }
    }
    for (std::string& payload : drain(inbox)) {
        got.push_back(std::move(payload));
    }
    EXPECT_THAT(got, ElementsAreArray(numbers(0, 39)));
    EXPECT_GT(lost_races, 0);
    EXPECT_LT(lost_races, 20);
}

TEST_F(ListenerCancellation, NeverLosesALagError)
{
    listener inbox = listen();
    for (int step_count = 0; step_count < 20; ++step_count) {
        const std::string number = std::to_string(notify("null"));
        prune({.keep = 0});
        auto wait = db_.start(inbox.next());
        db_.poll(step_count);
        wait.cancel();
        db_.settle();
        std::vector<std::string> told = drain(inbox);
        if (wait.error() == errc::lagged) {
            told.push_back("lagged " + number + '-' + number);
        }
        ASSERT_THAT(told, ElementsAre("lagged " + number + '-' + number));
    }
}

/// Calls `next` again after a cancellation, as a coroutine that cleans up would.
asio::awaitable<std::string> next_after_cancellation(listener& inbox)
{
    co_await asio::this_coro::throw_if_cancelled(false);
    std::error_code first;
    try {
        const notification note = co_await inbox.next();
        co_return "not cancelled: " + note.payload;
    } catch (const skein::asio_system_error& failure) {
        first = failure.code();
    }
    const notification note = co_await inbox.next();
    co_return first.message() + ", then " + note.payload;
}

TEST_F(ListenerCancellation, DoesNotAffectTheNextWait)
{
    listener inbox = listen();
    auto work = db_.launch(next_after_cancellation(inbox));
    work.cancel();
    db_.settle();
    EXPECT_FALSE(work.is_done());
    notify("1");
    ASSERT_TRUE(work.is_done());
    EXPECT_EQ(work.result(), support::operation_aborted.message() + ", then 1");
}

TEST_F(ListenerCancellation, CancelledListenLeavesNothingBehind)
{
    auto listening = db_.start(orders_.listen());
    listening.cancel();
    db_.settle();
    EXPECT_EQ(listening.error(), support::operation_aborted);
    EXPECT_EQ(db_.clock().alarms(), 0U);
}

TEST_F(ListenerCancellation, DestroyedContextDoesNotAffectOtherListeners)
{
    listener first = listen();
    listener second = listen();
    auto caller_context = std::make_unique<asio::io_context>();
    {
        operation<notification> wait(*caller_context, first.next());
        caller_context->poll();
        db_.settle();
    }
    auto wait = db_.launch(second.next());
    caller_context.reset();
    notify("1");
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().payload, "1");
    EXPECT_THAT(drain(first), ElementsAre("1"));
}

} // namespace
