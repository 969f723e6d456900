// Errors are stored and logged, so none of them may quote a payload.

#include "support/manual_database.hpp"
#include "support/typed_payloads.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace skein::conformance {

namespace {

using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;

/// Sends each payload to a handler of that type, and returns all that was logged or recorded.
template <class Payload>
std::vector<std::string> errors_for(const std::vector<std::string>& payloads)
{
    support::manual_database db;
    const transport messages = db.database().transport();
    int group = 0;
    for (const std::string& payload : payloads) {
        db.run(messages.publish(std::to_string(++group), payload));
    }
    const auto handler = [](Payload /*value*/) -> asio::awaitable<void> { co_return; };
    const auto outcome = db.run(testing::drain(messages, handler));
    EXPECT_EQ(outcome.failures.size(), payloads.size());
    std::vector<std::string> errors = db.warnings();
    for (const auto& failure : outcome.failures) {
        errors.push_back(failure.error);
    }
    return errors;
}

TEST(PrivatePayloads, AreNotQuotedIfTheyCannotBeDecoded)
{
    const std::vector<std::string> payloads{
        R"({"card": "4111)", R"("4111\q")",         "4111e999",
        "4111 4111",         R"({"card": "4111"})", R"("4111")"};
    EXPECT_THAT(errors_for<int>(payloads), Each(Not(HasSubstr("4111"))));
    EXPECT_THAT(errors_for<std::vector<int>>(payloads), Each(Not(HasSubstr("4111"))));
}

} // namespace

} // namespace skein::conformance
