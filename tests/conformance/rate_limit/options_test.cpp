#include "conformance/rate_limit/rate_limit_fixture.hpp"
#include "support/refusal.hpp"

#include <cstdint>
#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::HasSubstr;

constexpr std::int64_t largest_number = std::numeric_limits<std::int64_t>::max();

class RateLimitOptions : public conformance::each_rate_limit {
protected:
    void expect_refused(const rate_limit_options& options, const char* argument)
    {
        try {
            static_cast<void>(db_.database().rate_limit("r", options));
            ADD_FAILURE() << argument << " was accepted";
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), errc::invalid_argument);
            EXPECT_THAT(refused.what(), HasSubstr(argument));
            EXPECT_THAT(refused.what(), HasSubstr("accept"));
        }
    }

    rate_limit_options good() const { return conformance::either_algorithm(GetParam(), 1, 10s); }
};

TEST_P(RateLimitOptions, AreRefusedByTheCallUnlessTheyArePositive)
{
    for (const std::int64_t wrong : {std::int64_t{0}, std::int64_t{-1}, -largest_number}) {
        expect_refused(conformance::either_algorithm(GetParam(), wrong, 10s), "permits");
        expect_refused(conformance::either_algorithm(GetParam(), 1, std::chrono::seconds{wrong}),
                       "per");
        expect_refused(skein::paced(1, 10s, wrong), "burst");
    }
}

TEST_P(RateLimitOptions, HaveNoWindowThatPruningWouldCutShort)
{
    const std::chrono::days longest{32};
    expect_refused(fixed_window(1, longest + 1s), "paced");
    const rate_limit limit =
        db_.database().rate_limit("r", conformance::either_algorithm(GetParam(), 1, longest));
    EXPECT_TRUE(db_.run(limit.try_take()));
    db_.advance(longest - 1h);
    db_.run(db_.database().maintain_once());
    EXPECT_FALSE(db_.run(limit.try_take()));
}

TEST_P(RateLimitOptions, EqualOptionsGiveEqualHandles)
{
    const rate_limit limit = make();
    EXPECT_EQ(limit, make());
    const rate_limit copy = limit;
    EXPECT_EQ(limit, copy);
    EXPECT_NE(limit, make("another"));
    EXPECT_NE(limit, make("r", 2));
    const rate_limit_options options = conformance::either_algorithm(GetParam(), 1, 11s);
    EXPECT_NE(limit, db_.database().rate_limit("r", options));
    EXPECT_NE(windows(1, 10s), paced(1, 10s));
    EXPECT_NE(paced(1, 10s, 1), paced(1, 10s, 2));
    support::manual_database second;
    EXPECT_NE(limit, second.database().rate_limit("r", good()));
}

TEST_P(RateLimitOptions, SimilarNamesAreDifferentLimits)
{
    // These would be one limit if the keys of the waiting lines were built carelessly.
    const rate_limit first = make("1:x");
    const rate_limit second = make("x");
    EXPECT_NE(first, second);
    EXPECT_TRUE(try_take(first));
    EXPECT_TRUE(try_take(second));
    EXPECT_EQ(make(std::string_view("a\0b", 3)).name(), std::string_view("a\0b", 3));
}

TEST_P(RateLimitOptions, OwnTheName)
{
    std::string name = "mails";
    const rate_limit limit = make(name);
    name = "other";
    EXPECT_EQ(limit.name(), "mails");
}

INSTANTIATE_TEST_SUITE_P(Algorithms, RateLimitOptions, ::testing::Bool(),
                         conformance::algorithm_name);

} // namespace
