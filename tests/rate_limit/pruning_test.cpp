#include "rate_limit/rate_limit_fixture.hpp"

#include <asio/error.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RateLimitPruning : public support::rate_limit_fixture {
protected:
    std::size_t prune(std::chrono::seconds older_than)
    {
        return db_.run(db_.database().prune_rate_limits(older_than));
    }

    /// Windows of other programs that began at 1 s, 2 s, and so on.
    void leave_windows(int count)
    {
        other_.sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_rate_limits SELECT 'old ' || i, i % 50, 1 FROM n");
    }

    void leave_paced(int count)
    {
        other_.sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " +
                   std::to_string(count) +
                   ") INSERT INTO _skein_rate_limits SELECT 'old ' || i, i FROM n");
    }
};

TEST_F(RateLimitPruning, WorksInSlices)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    leave_windows(1200);
    leave_paced(1001);
    const statement_counter statements(db_.handle());
    EXPECT_EQ(prune(50s), 2201U);
    EXPECT_EQ(statements.count("COMMIT"), 6U) << "three for each table";
    EXPECT_THAT(window_rows(), ElementsAre("r|100|1"));
    EXPECT_THAT(paced_rows(), IsEmpty());
}

TEST_F(RateLimitPruning, CanBeCancelledBetweenSlices)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    leave_windows(1200);
    auto pruning = db_.start(db_.database().prune_rate_limits(50s));
    pruning.cancel();
    db_.settle();
    EXPECT_EQ(pruning.error(), asio::error::operation_aborted);
    EXPECT_EQ(other_.value("SELECT count(*) FROM _honker_rate_limits"), "1201");
}

} // namespace
