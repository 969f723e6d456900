#include "support/refusal.hpp"
#include "support/topic_fixture.hpp"

#include <skein/batch.hpp>

#include <span>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class BatchRelay : public support::topic_fixture {
protected:
    support::operation<void> start_relay(const batch_options& limits)
    {
        const auto sink = [this](std::span<const relayed_event> events) { return take(events); };
        return db_.launch(stream_.relay("r", batched(sink, limits)));
    }

    asio::awaitable<void> take(std::span<const relayed_event> events)
    {
        std::string& line = batches_.emplace_back();
        bool has_bad_event = false;
        for (const relayed_event& next : events) {
            const std::string offset = std::to_string(next.event.offset);
            EXPECT_EQ(next.id, "orders:" + offset);
            line += (line.empty() ? "" : " ") + offset;
            has_bad_event = has_bad_event || next.event.offset == bad_offset_;
        }
        if (is_broker_away_) {
            throw std::runtime_error("away");
        }
        if (has_bad_event) {
            throw permanent_failure("bad");
        }
        co_return;
    }

    std::vector<std::string> batches_; ///< such as "1 2 3"
    std::int64_t bad_offset_ = 0;
    bool is_broker_away_ = false;
};

TEST_F(BatchRelay, KeepsEachBatchWithinItsBytes)
{
    for (const char* const payload : {"10", "20", "30", "123456", "1", "2"}) {
        db_.run(stream_.publish(payload));
    }
    const auto relay = start_relay({.max_wait = 1h, .max_bytes = 5});
    EXPECT_THAT(batches_, ElementsAre("1 2", "3", "4", "5 6"));
    EXPECT_EQ(saved("r"), 6);
}

TEST_F(BatchRelay, DeliversABatchWhenItIsFullOrOverdue)
{
    publish_many(4);
    const auto relay = start_relay({.max_size = 3, .max_wait = 2s});
    db_.advance(1s);
    publish();
    EXPECT_THAT(batches_, ElementsAre("1 2 3"));
    EXPECT_EQ(saved("r"), 3);
    db_.advance(1s);
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "4 5"));
    EXPECT_EQ(saved("r"), 5);
}

TEST_F(BatchRelay, StopLeavesAnIncompleteBatchToTheNextRelay)
{
    publish_many(2);
    auto first = start_relay({.max_wait = 1h});
    first.cancel();
    db_.settle();
    EXPECT_NO_THROW(first.result());
    EXPECT_THAT(batches_, IsEmpty());
    const auto second = start_relay({});
    EXPECT_THAT(batches_, ElementsAre("1 2"));
}

TEST_F(BatchRelay, RepeatsAFailedBatchBeforeLaterEvents)
{
    publish_many(3);
    is_broker_away_ = true;
    const auto relay = start_relay({.max_size = 2});
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("events 1 to 2 was not delivered: away")));
    is_broker_away_ = false;
    db_.advance(1s);
    EXPECT_THAT(batches_, ElementsAre("1 2", "1 2", "3"));
}

TEST_F(BatchRelay, SkipsOnlyTheEventThatFailsPermanently)
{
    publish_many(5);
    bad_offset_ = 2;
    const auto relay = start_relay({.max_size = 3});
    EXPECT_THAT(batches_, ElementsAre("1 2 3", "1", "2", "3", "4 5"));
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("event 2 is skipped: bad")));
    EXPECT_EQ(saved("r"), 5);
}

TEST_F(BatchRelay, RefusesInvalidOptions)
{
    support::expect_refused("max_size: 0", [&] { start_relay({.max_size = 0}).result(); });
}

} // namespace
