#include "core/error.hpp"
#include "core/json.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <iterator>
#include <random>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein::core;
using ::testing::HasSubstr;
using ::testing::StartsWith;

/// The error of the check, or "accepted".
std::string verdict(std::string_view text)
{
    try {
        require_json(text);
        return "accepted";
    } catch (const invalid_payload& refusal) {
        return refusal.what();
    }
}

std::string nested(int depth)
{
    return std::string(static_cast<std::size_t>(depth), '[') +
           std::string(static_cast<std::size_t>(depth), ']');
}

/// Pieces of JSON, and of what resembles it, in any order.
std::string random_text(std::minstd_rand& random)
{
    std::istringstream all(
        "{ } [ ] , , : : \" \" \"a\" \"b\": \"\" 1 0 - . e E+ 12.5 1e99 1e308 1e999 "
        "-0.0 true null fals false / \x7F \\ \\n \\/ \\x \\u00e9 \\ud83d \\ude00 "
        "\\u12 \xC3 \xC3\xA9 \xC0\x80 \xA9 \xF0\x9F\x98\x80 \xED\xA0\x80");
    const std::vector<std::string> pieces{std::istream_iterator<std::string>(all), {}};
    std::string text;
    for (std::size_t left = 1 + random() % 12; left > 0; --left) {
        text += pieces[random() % pieces.size()] + (random() % 4 == 0 ? " " : "");
    }
    return text;
}

/// A valid document in which one byte may have changed.
std::string damaged_text(std::minstd_rand& random)
{
    std::string text =
        R"({"id": 17, "tags": ["a", "\u00e9", "é"], "n": [-1.5e3, 0, {"x": null}], "t": true})";
    text[random() % text.size()] = static_cast<char>(1 + random() % 255);
    return text;
}

TEST(JsonText, MayBeAnyValue)
{
    for (const char* const sample :
         {"{}", "[]", "42", "-0.5e-3", "\"text\"", "true", "false", "null", " \n{\"a\": [1]}\t",
          "\"\\ud83d\\ude00\"", "123456789012345678901234567890", "{\"a\":1,\"a\":2}", "1e308"}) {
        EXPECT_EQ(verdict(sample), "accepted") << sample;
    }
}

TEST(JsonText, IsRefusedWhereItDoesNotFollowTheGrammar)
{
    using namespace std::string_view_literals;
    for (const std::string_view sample : {""sv,
                                          " "sv,
                                          "not json"sv,
                                          "{'a': 1}"sv,
                                          "{\"a\":}"sv,
                                          "[1,]"sv,
                                          "01"sv,
                                          "1."sv,
                                          "+1"sv,
                                          "NaN"sv,
                                          "{} {}"sv,
                                          "/* c */ 1"sv,
                                          "\"a\nb\""sv,
                                          "\"\\x\""sv,
                                          "\"open"sv,
                                          "{}\0"sv,
                                          "{}\0more"sv,
                                          "\"a\0b\""sv,
                                          "\xEF\xBB\xBF{}"sv,
                                          "\"\xFF\""sv,
                                          "\"\xC0\x80\""sv,
                                          "\"\xED\xA0\x80\""sv}) {
        EXPECT_THAT(verdict(sample), StartsWith("payload must be valid JSON: ")) << sample;
    }
}

TEST(JsonText, IsRefusedWhereNoStrictDecoderCouldReadIt)
{
    for (const std::string& sample :
         {std::string("\"\\ud800\""), std::string("\"\\udc00\""), std::string("\"\\ud800\\u0041\""),
          std::string("1e999"), std::string("[-1e999]"), nested(max_json_depth + 1)}) {
        EXPECT_THAT(verdict(sample), StartsWith("payload is valid JSON but cannot be decoded: "))
            << sample;
    }
}

TEST(JsonText, WordSurrogateInInvalidJsonGivesTheOrdinaryError)
{
    EXPECT_THAT(verdict("\"surrogate"), StartsWith("payload must be valid JSON: "));
}

TEST(JsonText, MayBeNestedUpToTheDepthLimit)
{
    EXPECT_EQ(verdict(nested(max_json_depth)), "accepted");
    EXPECT_THAT(verdict(nested(100'000)), HasSubstr("nesting deeper than 128"));
}

TEST(JsonText, ReportsWhereItIsWrong)
{
    EXPECT_THAT(verdict("{\"a\": x}"), HasSubstr("at line 1 column 7"));
    EXPECT_THAT(verdict("{\n\"a\": x}"), HasSubstr("at line 2 column 6"));
    EXPECT_THAT(verdict(""), HasSubstr("at line 1 column 1"));
    EXPECT_THAT(verdict("[1"), HasSubstr("at line 1 column 3"));
}

TEST(JsonText, FastCheckAgreesWithTheParser)
{
    std::minstd_rand random; // NOLINT(cert-msc51-cpp): the same texts each time
    int plain = 0;
    for (int round = 0; round < 30'000; ++round) {
        const std::string text = round % 2 == 0 ? random_text(random) : damaged_text(random);
        const bool is_valid = nlohmann::json::accept(text) && !text.starts_with("\xEF\xBB\xBF");
        plain += is_plain_json(text) ? 1 : 0;
        ASSERT_LE(is_plain_json(text), is_valid) << text;
        ASSERT_EQ(verdict(text) == "accepted", is_valid) << text;
    }
    EXPECT_GT(plain, 1000);
}

TEST(JsonText, HasEachByteOfALongStringChecked)
{
    for (std::size_t place = 1; place != 28; ++place) {
        for (int byte = 1; byte != 256; ++byte) {
            std::string text = '"' + std::string(27, 'x') + '"';
            text[place] = static_cast<char>(byte);
            ASSERT_EQ(is_plain_json(text), nlohmann::json::accept(text)) << place << ' ' << byte;
        }
    }
}

TEST(JsonText, FastCheckAcceptsCommonJson)
{
    for (const char* const sample : {"{}", "[ ]", "0", "-12.5e+10", "\"\"", "\"\\\"\\u00E9\\n\"",
                                     "\"é€😀\"", " null ", "{\"a\" : [1, {\"b\":true}, false] }"}) {
        EXPECT_TRUE(is_plain_json(sample)) << sample;
    }
    EXPECT_TRUE(is_plain_json(nested(max_json_depth)));
    EXPECT_FALSE(is_plain_json(nested(max_json_depth + 1)));
    EXPECT_FALSE(is_plain_json("\"\\ud83d\\ude00\"")) << "left to the parser";
}

} // namespace
