#include "conformance/worker/handler_fixtures.hpp"

#include <skein/json.hpp>

#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace {

struct unwritable {};

/// Throws something that is not a std::exception either.
void to_json(nlohmann::json& /*json*/, const unwritable& /*value*/)
{
    throw 7; // NOLINT(hicpp-exception-baseclass): as somebody might
}
[[maybe_unused]] void from_json(const nlohmann::json& /*json*/, unwritable& /*value*/) {}

/// A type whose codec produces text that is not JSON.
struct braces {};

} // namespace

template <>
struct skein::payload_codec<braces> {
    static constexpr payload_format format = payload_format::json;
    static std::string encode(const braces& /*value*/) { return "{"; }
    static braces decode(std::string_view /*text*/) { return {}; }
};

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::IsEmpty;

class HandlerResult : public conformance::handler_result_fixture {};

TEST_F(HandlerResult, StringIsKeptByteForByte)
{
    work(std::string(R"("done")"));
    EXPECT_EQ(kept(), R"("done")");
    work(std::string(R"({"a": 1.10})"));
    EXPECT_EQ(kept(), R"({"a": 1.10})");
    work(std::string_view("[]"));
    EXPECT_EQ(kept(), "[]");
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(HandlerResult, StringThatIsNotJsonIsNotKept)
{
    for (const char* text : {"done", "", "\"a\xff\""}) {
        work(std::string(text));
        expect_not_kept("return any other string as nlohmann::json");
    }
    work(nlohmann::json("done"));
    EXPECT_EQ(kept(), R"("done")");
}

TEST_F(HandlerResult, ValueIsStoredAsJson)
{
    work(nlohmann::json::parse(R"({"pages": [1, 2]})"));
    EXPECT_EQ(kept(), R"({"pages":[1,2]})");
}

TEST_F(HandlerResult, NonFiniteNumberIsNotKept)
{
    work(std::numeric_limits<double>::quiet_NaN());
    expect_not_kept("a NaN or an infinity");
}

TEST_F(HandlerResult, IsNotKeptWhenItsCodecThrows)
{
    work(unwritable());
    expect_not_kept("unknown exception");
    work(std::vector<std::string>{"\xff"});
    expect_not_kept("UTF-8");
}

TEST_F(HandlerResult, IsNotKeptWhenItsCodecMakesNoJson)
{
    work(braces());
    expect_not_kept("JSON");
}

} // namespace
