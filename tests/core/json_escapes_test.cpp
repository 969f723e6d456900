#include "core/json_escapes.hpp"

#include <gtest/gtest.h>

namespace {

using skein::core::decode_json_escapes;
using skein::core::is_readable;

TEST(JsonEscapes, AreDecodedForPeopleIfTheyAreNeedless)
{
    EXPECT_EQ(decode_json_escapes(R"("\u0041\u00fc\u20AC\ud83d\ude00\/")", is_readable),
              R"("Aü€😀/")");
}

TEST(JsonEscapes, StayIfTheyAreNeededInvisibleOrInvalid)
{
    for (const char* json : {R"(\"\n\u0022\u005c)", R"(\\u00fc)", R"(\u001b\u009b\u202e)",
                             R"(\ud83d)", R"(\ude00\ud83d)", R"(\u00f)", R"(\u-0fc\x)", R"(a\)"}) {
        EXPECT_EQ(decode_json_escapes(json, is_readable), json);
    }
}

} // namespace
