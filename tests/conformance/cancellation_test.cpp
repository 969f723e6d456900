#include "conformance/cancellation_fixture.hpp"

#include <map>
#include <string>

namespace {

using namespace skein;

class Cancellation : public conformance::cancellation_fixture {};

TEST_P(Cancellation, OperationIsAbortedCleanlyOrCompletesAtEveryPoint)
{
    const auto [verb, type] = GetParam();
    EXPECT_TRUE(is_empty()); // creates the tables
    std::map<bool, int> outcomes;
    bool is_done_before = false;
    for (int point = 0; !is_done_before; ++point) {
        SCOPED_TRACE("after " + std::to_string(point) + " steps");
        const trial attempt = make(verb);
        auto tried = db_.start(attempt.start());
        db_.poll(point);
        is_done_before = tried.is_done();
        tried.cancel(type);
        db_.settle();
        expect_one_or_the_other(tried, attempt);
        ++outcomes[tried.has_failed()];
        clear();
    }
    EXPECT_GT(outcomes[true], 0) << "it was never in time";
    EXPECT_GT(outcomes[false], 0) << "it was never too late";
}

INSTANTIATE_TEST_SUITE_P(Every, Cancellation, conformance::every_cancelled_verb(),
                         conformance::cancelled_verb_name);

} // namespace
