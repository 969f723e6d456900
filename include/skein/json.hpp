#pragma once

#include <skein/error.hpp>
#include <skein/payload.hpp>

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

namespace skein::inline v0_3 {

/// Encodes payloads as JSON: `nlohmann::json` itself, and every type with `to_json` and `from_json`
/// (see NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE). The text is compact. `std::string` is not among them:
/// it is the stored text itself, see `payload_codec`.
///
/// `payload<T>()` throws `errc::invalid_payload` for text that does not parse, or does not fit the
/// type; the message is unaffected and can still be acknowledged. Publishing throws it for a value
/// without JSON text, such as a string that is not UTF-8; nothing is published then.
template <class Value>
    requires(!detail::raw_text<Value>) && requires(const Value& value, const nlohmann::json& json) {
        nlohmann::json(value);
        json.get<Value>();
    }
struct payload_codec<Value> {
    static constexpr payload_format format = payload_format::json;

    /// Returns the value's JSON text; throws `errc::invalid_payload` if it has none.
    static std::string encode(const Value& value)
    {
        try {
            return nlohmann::json(value).dump();
        } catch (const nlohmann::json::exception& failure) {
            throw error(errc::invalid_payload, failure.what());
        }
    }

    /// Returns the text as a value; throws `errc::invalid_payload` if it does not fit the type.
    static Value decode(std::string_view text)
    {
        try {
            return nlohmann::json::parse(text).get<Value>();
        } catch (const nlohmann::json::exception& failure) {
            throw error(errc::invalid_payload, failure.what());
        }
    }
};

} // namespace skein::inline v0_3
