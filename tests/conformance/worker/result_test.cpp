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
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class HandlerResult : public conformance::handler_result_fixture {
protected:
    template <class Result>
    void expect_dead_letter(const Result& returned, const std::string& why)
    {
        call_once(returned);
        EXPECT_THAT(state_of(id_), AllOf(StartsWith("dead: the handler has returned, but its "
                                                    "result cannot be stored: "),
                                         HasSubstr(why)));
        EXPECT_EQ(kept(), "nothing");
    }
};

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

TEST_F(HandlerResult, AnyStringIsKeptAsJsonAndComesBackUnchanged)
{
    using namespace std::string_literals;
    for (const std::string& text :
         {"90210"s, ""s, "\"a\xff\""s, "a\0b"s, R"({"skein_text":"a"})"s, "02134"s}) {
        work(text);
        EXPECT_EQ(db_.run(db_.database().results().wait(id_)).value<std::string>(), text);
        EXPECT_TRUE(nlohmann::json::accept(kept()));
    }
    EXPECT_EQ(kept(), R"({"skein_text":"02134"})");
}

TEST_F(HandlerResult, AckThatWouldLoseItIsRefusedAndCommitsNothing)
{
    const auto handler = [&](job& held) -> asio::awaitable<int> {
        co_await db_.database().transaction([&](transaction& tx) {
            queue_.enqueue(tx, "1", {.due = 1h});
            held.ack(tx);
        });
        co_return 42;
    };
    const std::int64_t id = enqueue();
    auto run = start(handler);
    EXPECT_THAT(state_of(id),
                ::testing::HasSubstr("dead: a handler that returns a value cannot call ack"));
    EXPECT_EQ(live_jobs(), 0U);
    stop(run);
}

TEST_F(HandlerResult, ValueIsStoredAsJson)
{
    work(nlohmann::json::parse(R"({"pages": [1, 2]})"));
    EXPECT_EQ(kept(), R"({"pages":[1,2]})");
}

TEST_F(HandlerResult, NonFiniteNumberMakesADeadLetter)
{
    expect_dead_letter(std::numeric_limits<double>::quiet_NaN(), "a NaN or an infinity");
}

TEST_F(HandlerResult, MakesADeadLetterWhenItsCodecThrows)
{
    expect_dead_letter(unwritable(), "unknown exception");
    expect_dead_letter(std::vector<std::string>{"\xff"}, "UTF-8");
}

TEST_F(HandlerResult, MakesADeadLetterWhenItsCodecMakesNoJson)
{
    expect_dead_letter(braces(), "JSON");
}

} // namespace
