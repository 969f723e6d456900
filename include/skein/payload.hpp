#pragma once

#include <skein/job_kind.hpp>
#include <skein/payload_codec.hpp>

#include <concepts>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::inline v1_0 {

/// Short named strings that travel with a payload, such as a trace context, a tenant or an origin.
/// The publisher gives them in its options:
///
///     co_await emails.enqueue(mail, {.headers = {{"traceparent", trace}, {"tenant", "7"}}});
///
/// They are stored apart from the payload, as a JSON object.
///
/// Names are not empty; names and values are UTF-8. Their JSON is at most 8 KiB long.
using headers = std::map<std::string, std::string, std::less<>>;

} // namespace skein::inline v1_0

namespace skein::detail {

template <class Type>
inline constexpr bool is_optional = false;
template <class Type>
inline constexpr bool is_optional<std::optional<Type>> = true;

/// Types that are neither text, nor a value with a codec, nor already a `Payload`.
template <class Type, class Payload>
concept lacks_codec = !std::derived_from<Type, Payload> &&
                      !std::convertible_to<const Type&, std::string_view> && !encodable<Type>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// The payload of a new job, message or event: a string, which is stored unchanged, or a value,
/// which its `payload_codec` encodes. Functions that take a payload accept either:
/// `jobs.enqueue(tx, "[7]")`, `jobs.enqueue(tx, order)`.
///
/// It only refers to the text or the value, which must live until the function that takes the
/// payload returns. That call encodes a value, once. If the codec throws, the call rethrows, and
/// nothing was done.
class new_payload {
public:
    /// Refers to text, or to a value.
    template <class Source>
        requires std::convertible_to<const Source&, std::string_view> || encodable<Source>
    new_payload(const Source& source) // NOLINT(google-explicit-constructor)
    {
        if constexpr (std::convertible_to<const Source&, std::string_view>) {
            text_ = source;
        } else {
            value_ = std::addressof(source);
            encode_ = [](const void* value) {
                return detail::encode_payload(*static_cast<const Source*>(value));
            };
            kind_ = detail::declared_kind<Source>();
        }
    }

    /// Refuses a type without a codec. The compiler quotes this declaration with its comment; a
    /// `static_assert` would make concepts accept such a type.
    template <detail::lacks_codec<new_payload> Source>
    new_payload(const Source&) = delete; // needs <skein/json.hpp> and to_json, or a payload_codec

    /// Returns the payload's text. Text is not copied; a value is encoded into `buffer`.
    ///
    /// Returns: a view of the given text, or of `buffer`.
    /// Throws: what the codec throws.
    [[nodiscard]] std::string_view text(std::string& buffer) const
    {
        if (encode_ == nullptr) {
            return text_;
        }
        buffer = encode_(value_);
        return buffer;
    }

    /// Returns a copy of the text, or the encoded value.
    ///
    /// Throws: what the codec throws.
    [[nodiscard]] std::string text() const
    {
        return encode_ == nullptr ? std::string(text_) : encode_(value_);
    }

    /// Returns the kind that the value's type declares; null if it declares none, and for text.
    [[nodiscard]] const job_kind* kind() const noexcept { return kind_; }

private:
    std::string_view text_;
    const void* value_ = nullptr;
    std::string (*encode_)(const void*) = nullptr;
    const job_kind* kind_ = nullptr;
};

/// A payload that owns its text, for a `job_change` or a `schedule_change`. It is made from the
/// same strings and values as a `new_payload`.
class encoded_payload {
public:
    /// Copies text, or encodes a value. A `std::optional` is not a value here, even if it has a
    /// codec, because in a change an empty one must mean no change. If the codec throws, each
    /// operation that gets this payload fails with that exception.
    template <class Source>
        requires(!std::same_as<Source, encoded_payload> && !detail::is_optional<Source> &&
                 std::constructible_from<new_payload, const Source&>)
    encoded_payload(const Source& source) // NOLINT(google-explicit-constructor)
    {
        try {
            text_ = new_payload(source).text();
        } catch (...) {
            failure_ = std::current_exception();
        }
    }

    /// Returns the text as it will be stored.
    ///
    /// Throws: what the codec has thrown.
    [[nodiscard]] const std::string& text() const
    {
        if (failure_) {
            std::rethrow_exception(failure_);
        }
        return text_;
    }

private:
    std::string text_;
    std::exception_ptr failure_;
};

/// Makes a payload that names the job's kind, for a kind that is known only at run time; otherwise
/// let the type declare it; see `job_kind`. A queue can hold jobs of several kinds, and its workers
/// have a handler for each, see `handlers`:
///
///     co_await work.enqueue(skein::of_kind("email", mail));
///
/// Every function that takes a payload accepts it, including those of schedules, transports and
/// outboxes. The payload is a JSON envelope that other programs can write and read:
///
///     {"kind":"email","payload":{"to":"ann@example.org"}}
///
/// In SQL it is `json_object('kind', 'email', 'payload', json('{"to":"ann@example.org"}'))`. Both
/// members are required, in any order; handlers ignore any other members.
///
/// `kind`: any UTF-8 string that is not empty.
/// `payload`: a value (see `new_payload`), or JSON text as for `queue::enqueue`, nested at most 127
/// deep because the envelope adds a level. The text is kept byte for byte.
/// Returns: the envelope.
/// Throws: `errc::invalid_argument` for an invalid kind, `errc::invalid_payload` for an invalid
/// payload.
template <class Source>
    requires std::constructible_from<new_payload, const Source&>
[[nodiscard]] std::string of_kind(std::string_view kind, const Source& payload)
{
    static_assert(!detail::has_kind<Source>,
                  "this type declares its kind: pass the value itself, without skein::of_kind");
    std::string encoded;
    return detail::in_envelope(kind, new_payload(payload).text(encoded));
}

} // namespace skein::inline v1_0
