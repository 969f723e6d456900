#pragma once

#include <skein/detail/json_numbers.hpp>
#include <skein/error.hpp>
#include <skein/payload.hpp>

#include <nlohmann/json.hpp>

#include <cmath>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace skein::detail {

/// Returns the path of the first NaN or infinity in a document, such as "/readings/2".
inline std::optional<std::string> find_non_finite(const nlohmann::json& document)
{
    if (document.is_number_float() && !std::isfinite(document.get<double>())) {
        return std::string();
    }
    if (document.is_structured()) {
        for (const auto& member : document.items()) {
            if (const std::optional<std::string> path = find_non_finite(member.value())) {
                return '/' + member.key() + *path;
            }
        }
    }
    return std::nullopt;
}

/// Whether a type reads the `null` at `path` as a NaN or an infinity again.
template <class Value>
bool restores_non_finite(std::string_view text, const std::string& path)
{
    try {
        return find_non_finite(nlohmann::json(nlohmann::json::parse(text).get<Value>())) == path;
    } catch (const nlohmann::json::exception&) {
        return false;
    }
}

/// Throws `errc::invalid_payload` if `text`, which was made from `document`, has lost a number.
/// nlohmann's library writes a NaN or an infinity as `null`.
template <class Value>
void require_finite(const nlohmann::json& document, std::string_view text)
{
    // NOLINTNEXTLINE(readability-container-contains): C++20 lacks it
    if (text.find("null") == std::string_view::npos) {
        return;
    }
    const std::optional<std::string> path = find_non_finite(document);
    if (path && !restores_non_finite<Value>(text, *path)) {
        throw error(errc::invalid_payload, "payload" + *path +
                                               ": a NaN or an infinity, which JSON cannot "
                                               "express; a finite number is accepted");
    }
}

/// Adds the numbers of a document. `at` says where that document stands.
inline void find_numbers(const nlohmann::json& document, const json_place& at,
                         std::vector<json_number>& found)
{
    if (document.is_number()) {
        found.push_back({at, document.get<long double>(), document.is_number_float()});
    } else if (document.is_structured()) {
        for (auto part = document.begin(); part != document.end(); ++part) {
            find_numbers(*part, document.is_object() ? at.member(part.key()) : at.element(), found);
        }
    }
}

/// Throws `errc::invalid_payload` if reading `document` as `value` has cast a number that does not
/// fit. nlohmann's library does not check that, so this converts the value back, and compares.
template <class Value>
void require_same_numbers(const nlohmann::json& document, const Value& value)
{
    std::vector<json_number> sent;
    find_numbers(document, {}, sent);
    if (fit_every_type(sent)) {
        return;
    }
    nlohmann::json restored;
    try {
        restored = nlohmann::json(value);
    } catch (const std::exception&) {
        return; // a type that is only read need not be able to write itself
    }
    std::vector<json_number> kept;
    find_numbers(restored, {}, kept);
    require_no_cast(sent, kept);
}

/// The parser's own messages quote the text, and errors end up in logs.
inline nlohmann::json parse_payload(std::string_view text)
{
    try {
        return nlohmann::json::parse(text);
    } catch (const nlohmann::json::parse_error& failure) {
        throw error(errc::invalid_payload,
                    "payload is not JSON: syntax error at byte " + std::to_string(failure.byte));
    } catch (const nlohmann::json::out_of_range&) {
        throw error(errc::invalid_payload, "payload has a number beyond the range of a double");
    }
}

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Encodes payloads as JSON: `nlohmann::json` itself, and every type with `to_json` and `from_json`
/// (see NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE). The text is compact. `std::string` is not among them:
/// it is the stored text itself; see `payload_codec`.
///
/// `payload<T>()` throws `errc::invalid_payload` for text that does not parse, or does not fit the
/// type; the message is unaffected and can still be acknowledged. Publishing throws that error for
/// a value that cannot be written as JSON, such as a string that is not UTF-8; nothing is published
/// then. JSON has no NaN and no infinity, so these are refused too, unless the type's `from_json`
/// reads `null` as such a number.
///
/// A number that its integer type cannot hold does not fit either, such as 19.99 for an `int`, or
/// -1 for an `unsigned`. skein finds that out by writing the value again, so the check covers the
/// members that `to_json` writes where `from_json` has read them. A conversion of your own may
/// change a number, unless it has the result of a cast.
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
        // A value that is a document already need not be copied.
        using document_type = std::conditional_t<std::is_same_v<Value, nlohmann::json>,
                                                 const nlohmann::json&, const nlohmann::json>;
        try {
            document_type document(value);
            std::string text = document.dump();
            detail::require_finite<Value>(document, text);
            return text;
        } catch (const nlohmann::json::exception& failure) {
            throw error(errc::invalid_payload, failure.what());
        }
    }

    /// Returns the text as a value; throws `errc::invalid_payload` if it does not fit the type.
    static Value decode(std::string_view text)
    {
        try {
            if constexpr (std::is_same_v<Value, nlohmann::json>) {
                return detail::parse_payload(text);
            } else {
                const nlohmann::json document = detail::parse_payload(text);
                auto value = document.get<Value>();
                detail::require_same_numbers(document, value);
                return value;
            }
        } catch (const nlohmann::json::exception& failure) {
            throw error(errc::invalid_payload, failure.what());
        }
    }
};

} // namespace skein::inline v1_0
