#include "conformance/worker/handler_fixtures.hpp"

#include <skein/batch.hpp>
#include <skein/blocking.hpp>
#include <skein/handlers.hpp>
#include <skein/json.hpp>
#include <skein/middleware.hpp>
#include <skein/throttled.hpp>

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

struct postcard {
    static constexpr job_kind kind{.name = "postcard"};
    std::string town;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(postcard, town)

struct post_office {
    asio::awaitable<void> send(postcard card)
    {
        calls.push_back(card.town);
        co_return;
    }

    asio::awaitable<int> weigh(int wrapping, job& /*held*/, int grams, std::stop_token stop) const&
    {
        EXPECT_TRUE(stop.stop_possible());
        co_return wrapping + grams;
    }

    asio::awaitable<void> stamp(job& /*held*/, const std::function<asio::awaitable<void>()>& next)
    {
        calls.emplace_back("stamp");
        return next();
    }

    std::string route(const postcard& card)
    {
        calls.emplace_back("route");
        return card.town;
    }

    void count(batch<int>& items) { calls.push_back(std::to_string(items.size())); }

    asio::awaitable<void> pass_on(std::string_view id, const stream_event& /*event*/)
    {
        calls.emplace_back(id);
        co_return;
    }

    std::vector<std::string> calls;
};

asio::awaitable<void> drain_at_office(queue cards, std::shared_ptr<post_office> office)
{
    const auto drained =
        co_await skein::testing::drain(cards, std::bind_front(&post_office::send, office));
    EXPECT_EQ(drained.finished, 1U);
}

class MemberHandler : public conformance::drain_fixture {
protected:
    const std::shared_ptr<post_office> office_ = std::make_shared<post_office>();
    const postcard card_{"Oslo"};
};

TEST_F(MemberHandler, TemporaryReleasesItsSharedObjectExactlyOnce)
{
    db_.run(queue_.enqueue(card_));
    db_.run(drain_at_office(queue_, office_));
    db_.settle();
    EXPECT_THAT(office_->calls, ElementsAre("Oslo"));
    EXPECT_EQ(office_.use_count(), 1);
}

TEST_F(MemberHandler, GetsBoundArgumentsBeforeJobPayloadAndStopToken)
{
    const auto id = enqueue("7");
    drain(queue_, std::bind_front(&post_office::weigh, office_.get(), 3));
    EXPECT_EQ(db_.run(db_.database().results().get(id)), "10");
}

TEST_F(MemberHandler, WorksAsMiddlewareThrottleKeyAndHandlerOfAKind)
{
    db_.run(queue_.enqueue(card_));
    const auto limited = throttled(db_.database().rate_limit("towns", paced(1, 1s)),
                                   std::bind_front(&post_office::route, office_),
                                   std::bind_front(&post_office::send, office_));
    drain(queue_, around(std::bind_front(&post_office::stamp, office_), handlers(limited)));
    EXPECT_THAT(office_->calls, ElementsAre("stamp", "route", "Oslo"));
}

TEST_F(MemberHandler, HandlesMessages)
{
    const transport cards = db_.database().transport();
    db_.run(cards.publish("g", card_));
    drain(cards, std::bind_front(&post_office::send, office_));
    EXPECT_THAT(office_->calls, ElementsAre("Oslo"));
}

TEST_F(MemberHandler, HandlesBatchesAsABlockingFunction)
{
    enqueue("1");
    enqueue("2");
    drain(queue_, batched(blocking(db_.context(), std::bind_front(&post_office::count, office_))));
    EXPECT_THAT(office_->calls, ElementsAre("2"));
}

TEST_F(MemberHandler, WorksAsTheSinkOfARelay)
{
    const stream cards = db_.database().stream("cards");
    db_.run(cards.publish("1"));
    const auto relaying =
        db_.launch(cards.relay("r", std::bind_front(&post_office::pass_on, office_)));
    EXPECT_THAT(office_->calls, ElementsAre("cards:1"));
}

} // namespace
