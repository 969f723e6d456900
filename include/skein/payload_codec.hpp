#pragma once

#include <skein/export.hpp>
#include <skein/job_kind.hpp>

#include <concepts>
#include <exception>
#include <string>
#include <string_view>

namespace skein::inline v1_0 {

/// The format in which a `payload_codec` encodes a value.
enum class payload_format {
    /// JSON text, which is stored as it is.
    json,

    /// Any bytes. They are stored as a JSON string in base64 (RFC 4648, with padding), so that the
    /// row is JSON like every other row. That makes the payload a third longer. Other programs read
    /// them with `base64.b64decode(json.loads(payload))` in Python, or
    /// `decode(payload::json #>> '{}', 'base64')` in PostgreSQL. What they write may contain line
    /// breaks and JSON escapes.
    bytes,
};

/// Converts a type to a payload and back; also to a result, a checkpoint, a message, an event or a
/// notification. <skein/json.hpp> provides it for `nlohmann::json` and every type that nlohmann's
/// library can convert. Specialise it for your own format:
///
///     template <> struct skein::payload_codec<reading> {
///         static constexpr auto format = skein::payload_format::bytes;
///         static std::string encode(const reading& value);
///         static reading decode(std::string_view bytes);
///     };
///
/// `decode` gets what `encode` has made, without base64 or an envelope. The view is valid only
/// during the call. Both functions may throw; skein's own codec throws `skein::error` with
/// `errc::invalid_payload`.
///
/// **Strings have no codec.** Wherever skein takes or returns a payload or a result, `std::string`
/// and `std::string_view` are the stored text itself, with the quotes of a JSON string. To store a
/// string as a JSON string, use `nlohmann::json(text)`. Handlers and steps may return any
/// string; see `job_end::value`.
template <class Value>
struct payload_codec;

/// Types that have a codec and can be published directly. Strings need no codec.
template <class Value>
concept encodable =
    !std::convertible_to<const Value&, std::string_view> && requires(const Value& value) {
        { payload_codec<Value>::encode(value) } -> std::convertible_to<std::string>;
    };

} // namespace skein::inline v1_0

namespace skein::detail {

/// Types that stand for the stored text itself.
template <class Type>
concept raw_text = std::same_as<Type, std::string> || std::same_as<Type, std::string_view>;

/// Types that a payload can be read as.
template <class Type>
concept decodable = raw_text<Type> || requires(std::string_view payload) {
    { payload_codec<Type>::decode(payload) } -> std::convertible_to<Type>;
};

/// Convert between bytes and a JSON string in base64. Reading throws `errc::invalid_payload`.
[[nodiscard]] SKEIN_EXPORT std::string to_base64_string(std::string_view bytes);
[[nodiscard]] SKEIN_EXPORT std::string from_base64_string(std::string_view text);

/// Returns the envelope. Throws as `of_kind` does.
[[nodiscard]] SKEIN_EXPORT std::string in_envelope(std::string_view kind, std::string_view text);

/// Returns the payload inside an envelope, or the whole text if it is not one. Throws
/// `errc::invalid_payload` for an envelope of another kind.
[[nodiscard]] SKEIN_EXPORT std::string_view without_envelope(std::string_view kind,
                                                             std::string_view text);

/// Whether the text is an envelope. A string that does not mention a kind is only searched.
[[nodiscard]] SKEIN_EXPORT bool is_envelope(std::string_view text);

/// Throws `errc::invalid_payload` for an envelope that a type without a kind has met. `failure` is
/// what the codec has thrown, or empty.
[[noreturn]] SKEIN_EXPORT void refuse_envelope(std::string_view text, std::string_view failure);

template <class Value>
consteval bool is_stored_in_base64()
{
    constexpr bool has_format = requires {
        { payload_codec<Value>::format } -> std::convertible_to<payload_format>;
    };
    static_assert(has_format, "a payload_codec says what it makes: add static constexpr auto "
                              "format = skein::payload_format::json; or ::bytes for any other "
                              "format");
    if constexpr (has_format) {
        return payload_codec<Value>::format == payload_format::bytes;
    }
    return false;
}

/// Returns the text that is stored for a value.
template <encodable Value>
[[nodiscard]] std::string encode_payload(const Value& value)
{
    std::string text = payload_codec<Value>::encode(value);
    if constexpr (is_stored_in_base64<Value>()) {
        text = to_base64_string(text);
    }
    if constexpr (has_kind<Value>) {
        text = in_envelope(declared_kind<Value>()->name, text);
    }
    return text;
}

/// Decodes a string whose envelope, if any, has been removed.
template <class Value>
[[nodiscard]] Value decode_bare(std::string_view text)
{
    static_assert(decodable<Value>, "a payload is read as std::string_view, as std::string, or as "
                                    "a type with a payload_codec (see <skein/json.hpp>)");
    if constexpr (raw_text<Value>) {
        return Value(text);
    } else if constexpr (is_stored_in_base64<Value>()) {
        return payload_codec<Value>::decode(from_base64_string(text));
    } else {
        return payload_codec<Value>::decode(text);
    }
}

/// Decodes a string as a type that declares no kind. A lenient codec would ignore both members of
/// an envelope and return an empty value, so an envelope is refused unless the value still contains
/// it. Opening the envelope would be no safer, since it may hold a value of any other type.
template <class Value>
[[nodiscard]] Value decode_without_kind(std::string_view text)
{
    if (!is_envelope(text)) {
        return decode_bare<Value>(text);
    }
    if constexpr (encodable<Value>) {
        try {
            auto value = decode_bare<Value>(text);
            if (is_envelope(encode_payload(value))) {
                return value;
            }
        } catch (const std::exception& failure) {
            refuse_envelope(text, failure.what());
        }
    }
    refuse_envelope(text, {});
}

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Decodes a stored payload, such as `job_info::payload`, as `job::payload` does: it opens the
/// envelope of a type that has a `job_kind`, undoes base64, and calls the codec.
///
/// A type without a `job_kind` refuses an envelope, unless it reads and writes the envelope's
/// members `kind` and `payload` as its own, as `nlohmann::json` does.
///
/// `Value`: a type with a `payload_codec`; `std::string` or `std::string_view` for the text itself,
/// including its envelope.
/// Throws: what the codec throws; `errc::invalid_payload` for a payload of a kind that the type
/// does not declare, and for bytes that are not a JSON string in base64.
template <class Value>
[[nodiscard]] Value decode_payload(std::string_view text)
{
    if constexpr (detail::has_kind<Value>) {
        return detail::decode_bare<Value>(
            detail::without_envelope(detail::declared_kind<Value>()->name, text));
    } else if constexpr (detail::raw_text<Value>) {
        return Value(text);
    } else {
        return detail::decode_without_kind<Value>(text);
    }
}

} // namespace skein::inline v1_0
