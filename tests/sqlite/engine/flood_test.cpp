#include "support/asio.hpp"
#include "support/running_queue.hpp"

#include <skein/queue.hpp>

namespace {

using namespace std::chrono_literals;
using skein::support::operation;
using skein::support::publish_until;
using skein::support::statement_counter;

/// There is always more to write than fits into one batch.
class Flood : public skein::support::running_queue {
protected:
    /// Starts the flood, and lets it run for a while.
    void begin()
    {
        for (int iteration = 0; iteration < 1500; ++iteration) {
            publishers_.push_back(db_.start(publish_until(queue_, stop_)));
        }
        run_batches([] { return false; });
    }

    ~Flood() override
    {
        *stop_ = true;
        db_.settle();
    }

    /// Ten of them at most, or until `is_done()`.
    void run_batches(const std::function<bool()>& is_done)
    {
        const statement_counter statements(handle_);
        db_.context().restart();
        while (!is_done() && statements.count("COMMIT") < 10 && db_.context().poll_one() != 0) {
        }
    }

    std::shared_ptr<bool> stop_ = std::make_shared<bool>(false);
    std::vector<operation<void>> publishers_;
};

TEST_F(Flood, DoesNotKeepAWaitFromEndingAtItsLimit)
{
    skein::transport_options elsewhere;
    elsewhere.prefix = "elsewhere";
    auto claim = db_.start(db_.database().transport(elsewhere).claim_within(1s));
    begin();
    EXPECT_FALSE(claim.is_done());
    db_.clock().advance(1s);
    run_batches([&] { return claim.is_done(); });
    ASSERT_TRUE(claim.is_done());
    EXPECT_FALSE(claim.result());
}

TEST_F(Flood, DoesNotKeepAJobThatFallsDueFromItsWaiter)
{
    const skein::queue jobs = db_.database().queue("q");
    db_.run(jobs.enqueue("1", {.due = 10s}));
    auto claim = db_.start(jobs.claim());
    begin();
    EXPECT_FALSE(claim.is_done());
    db_.clock().advance(10s);
    run_batches([&] { return claim.is_done(); });
    ASSERT_TRUE(claim.is_done());
    EXPECT_EQ(claim.result().payload(), "1");
}

TEST_F(Flood, ReadersDoNotStarveOtherOperations)
{
    int looks = 0;
    const auto look_slowly = [&](const SQLite::Database&) {
        ++looks;
        db_.clock().advance(1s);
    };
    auto claim = db_.start(queue_.claim_within(1s));
    db_.settle();
    std::vector<operation<void>> readers;
    for (int iteration = 0; iteration < 100; ++iteration) {
        readers.push_back(db_.start(db_.database().read(look_slowly)));
    }
    const auto publish = start_publish("m", "later");
    db_.context().restart();
    while (!(claim.is_done() && publish.is_done()) && db_.context().poll_one() != 0) {
    }
    EXPECT_LE(looks, 3);
    db_.settle();
    EXPECT_EQ(looks, 100);
}

} // namespace
