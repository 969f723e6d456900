#include "conformance/queue_suite.hpp"
#include "conformance/transport_suite.hpp"
#include "support/fence_text.hpp"
#include "support/refusal.hpp"

#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;

template <class Engine>
class AttachedJob : public conformance::queue_suite<Engine> {
protected:
    std::optional<job> attach(const std::string& fence)
    {
        return this->run(this->queue_.attach(fence));
    }
};

TYPED_TEST_SUITE(AttachedJob, conformance::engines, conformance::engine_names);

TYPED_TEST(AttachedJob, IsAsItWasClaimed)
{
    const headers about{{"trace", "7"}};
    this->enqueue("1", {.headers = &about});
    job first = this->claim();
    EXPECT_TRUE(this->run(first.save_checkpoint("2")));
    EXPECT_EQ(this->run(first.retry()), retry_outcome::waiting);

    const clock::wall_time claimed_at = this->now();
    const std::string fence = this->claim({.worker = "w", .visibility = 10s}).detach();
    this->advance(1s);
    const job held = this->attach(fence).value();
    EXPECT_EQ(held.queue(), "q");
    EXPECT_EQ(held.payload(), "1");
    EXPECT_EQ(held.headers(), about);
    EXPECT_EQ(held.checkpoint(), "2");
    EXPECT_EQ(held.attempt(), 2);
    EXPECT_EQ(held.max_attempts(), 3);
    EXPECT_EQ(held.claimed_at(), claimed_at);
    EXPECT_EQ(held.leased_until(), claimed_at + 10s);
}

TYPED_TEST(AttachedJob, IsNothingWhenTheClaimIsOver)
{
    const std::int64_t id = this->enqueue();
    const std::string lapsed = this->claim({.worker = "w", .visibility = 1s}).detach();
    EXPECT_FALSE(this->attach(support::fence_of_job(id, "another", 1)));
    EXPECT_FALSE(this->attach(support::fence_of_job(id, "w", 2)));
    EXPECT_FALSE(this->run(this->engine().queue("other").attach(lapsed)));
    this->advance(2s);
    const std::string acked = this->claim({.worker = "w"}).detach();
    EXPECT_FALSE(this->attach(lapsed));
    EXPECT_TRUE(this->run(this->attach(acked).value().ack()));
    EXPECT_FALSE(this->attach(acked));
    this->enqueue();
    const std::string cancelled = this->claim().detach();
    EXPECT_TRUE(this->run(this->queue_.cancel(support::fence_parts(cancelled).id())));
    EXPECT_FALSE(this->attach(cancelled));
}

TYPED_TEST(AttachedJob, HasAFenceThatEndsWithItsWorker)
{
    const std::int64_t id = this->enqueue();
    const std::string fence = this->claim({.worker = ":host:7%3A"}).detach();
    EXPECT_EQ(fence, std::to_string(id) + ":1::host:7%3A");
    EXPECT_EQ(this->attach(fence).value().id(), id);
}

TYPED_TEST(AttachedJob, NeedsAWellFormedFence)
{
    for (const std::string_view each :
         {"", "1", "1:1", ":1:w", "1::w", "9223372036854775808:1:w", "1:9223372036854775808:w",
          "+1:1:w", "1:+1:w", "-:1:w", " 1:1:w", "1x:1:w", "1:1.0:w", "w:1:1"}) {
        SCOPED_TRACE(each);
        support::expect_refused("fence: malformed; <id>:<attempt>:<worker> is accepted",
                                [&] { return this->queue_.attach(each); });
    }
    EXPECT_FALSE(this->attach("9223372036854775807:1:"));
    EXPECT_FALSE(this->attach("-1:1:w")) << "another program may give a job such an id";
}

TYPED_TEST(AttachedJob, IsGivenBackWhenItsHandleIsDropped)
{
    this->enqueue();
    const std::string fence = this->claim().detach();
    this->settle();
    EXPECT_TRUE(this->is_empty());
    static_cast<void>(this->attach(fence));
    this->settle();
    const job next = this->claim();
    EXPECT_EQ(next.attempt(), 2);
    EXPECT_EQ(next.max_attempts(), 3) << "the attempt counts";
}

TYPED_TEST(AttachedJob, CanBeDetachedAgain)
{
    this->enqueue();
    const std::string fence = this->attach(this->claim().detach()).value().detach();
    this->settle();
    EXPECT_TRUE(this->is_empty());
    EXPECT_TRUE(this->run(this->attach(fence).value().ack()));
}

TYPED_TEST(AttachedJob, CanBeFinishedAfterItsLeaseHasLapsed)
{
    const std::int64_t id = this->enqueue();
    const std::string fence = this->claim({.visibility = 1s}).detach();
    this->advance(1h);
    EXPECT_TRUE(this->run(this->attach(fence).value().ack()));
    EXPECT_EQ(this->run(this->queue_.find(id)), std::nullopt);
}

template <class Engine>
class AttachedMessage : public conformance::transport_suite<Engine> {
protected:
    std::optional<message> attach(const std::string& fence)
    {
        return this->run(this->transport_.attach(fence));
    }
};

TYPED_TEST_SUITE(AttachedMessage, conformance::engines, conformance::engine_names);

TYPED_TEST(AttachedMessage, IsAsItWasClaimed)
{
    const headers about{{"trace", "7"}};
    this->publish("a", "1", {.headers = &about});
    const clock::wall_time end = this->now() + 10s;
    const std::string fence = this->claim({.visibility = 10s, .counts_attempt = true}).detach();
    this->advance(1s);
    const message held = this->attach(fence).value();
    EXPECT_EQ(held.group(), "a");
    EXPECT_EQ(held.seq(), 1);
    EXPECT_EQ(held.payload(), "1");
    EXPECT_EQ(held.headers(), about);
    EXPECT_EQ(held.attempt(), 1);
    EXPECT_EQ(held.leased_until(), end);
    this->publish("b", "2");
    EXPECT_EQ(this->attach(this->claim().detach()).value().attempt(), std::nullopt);
}

TYPED_TEST(AttachedMessage, IsNothingWhenTheClaimIsOver)
{
    this->publish("a", "1");
    const std::string lapsed = this->claim({.visibility = 1s}).detach();
    EXPECT_FALSE(this->attach(
        support::fence_of_message(support::fence_parts(lapsed).seq(), "a", "another")));
    this->advance(2s);
    const std::string acked = this->claim().detach();
    EXPECT_FALSE(this->attach(lapsed));
    EXPECT_TRUE(this->ack(this->attach(acked).value()));
    EXPECT_FALSE(this->attach(acked));
}

TYPED_TEST(AttachedMessage, HasAFenceWithCodesInItsTokenAlone)
{
    this->publish(":a:%25", "1");
    const std::string fence = this->claim({.worker = "host:7%3A"}).detach();
    EXPECT_TRUE(fence.starts_with("1:host%3A7%253A#")) << fence;
    EXPECT_EQ(support::fence_parts(fence).group(), ":a:%25");
    EXPECT_EQ(this->attach(fence).value().group(), ":a:%25");
}

TYPED_TEST(AttachedMessage, NeedsAWellFormedFence)
{
    for (const std::string_view each : {"", "1", "1:t", ":t:g", "9223372036854775808:t:g", "+1:t:g",
                                        "-:t:g", "1x:t:g", "1:%:g", "1:t%3:g", "1:%41:g"}) {
        SCOPED_TRACE(each);
        support::expect_refused("fence: malformed; <seq>:<token>:<group> is accepted",
                                [&] { return this->transport_.attach(each); });
    }
}

TYPED_TEST(AttachedMessage, IsGivenBackWhenItsHandleIsDropped)
{
    this->publish("a", "1");
    const std::string fence = this->claim({.counts_attempt = true}).detach();
    this->settle();
    EXPECT_TRUE(this->is_empty());
    static_cast<void>(this->attach(fence));
    this->settle();
    EXPECT_EQ(this->claim({.counts_attempt = true}).attempt(), 2) << "the attempt counts";
}

TYPED_TEST(AttachedMessage, CanBeFinishedAfterItsLeaseHasLapsed)
{
    this->publish("a", "1");
    const std::string fence = this->claim().detach();
    this->advance(1h);
    EXPECT_TRUE(this->ack(this->attach(fence).value()));
    EXPECT_TRUE(this->is_empty());
}

} // namespace
