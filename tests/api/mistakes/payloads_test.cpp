// Mistakes with payloads that do not compile. Those with a message of their own are in refusals/.

#include "support/typed_payloads.hpp"

#include <skein/detail/plain_callback.hpp>
#include <skein/job_kind.hpp>
#include <skein/json.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>

namespace payload_mistakes {

template <class Value>
concept has_codec = requires { skein::payload_codec<Value>::format; };

// A codec for text would give `std::string` a second meaning.
static_assert(has_codec<nlohmann::json> && has_codec<skein::support::resize>);
static_assert(!has_codec<std::string>);

// Concepts can tell that a type has no codec.
struct without_codec {};
static_assert(std::convertible_to<const int&, skein::new_payload> &&
              std::convertible_to<const int&, skein::encoded_payload>);
static_assert(!std::convertible_to<const without_codec&, skein::new_payload> &&
              !std::convertible_to<const without_codec&, skein::encoded_payload>);

// A transaction may return a value that is absent, but none that may be an error.
static_assert(skein::detail::carries_error<std::expected<void, std::string>> &&
              !skein::detail::carries_error<std::optional<int>>);

// In a change, an empty optional means no change, and is never encoded as null.
static_assert(!std::convertible_to<std::optional<int>, skein::encoded_payload>);

// The forms of a backoff that do not compile are in refusals/.
constexpr auto in_seconds = [](std::int64_t failures) { return std::chrono::seconds(failures); };
constexpr skein::duration named_pause(std::int64_t failures)
{
    return std::chrono::seconds(failures);
}
static_assert(skein::kind_backoff(in_seconds).function()(2) == std::chrono::seconds(2));
static_assert(skein::kind_backoff(named_pause).function()(2) == std::chrono::seconds(2));
static_assert(skein::kind_backoff(skein::backoff()).exponential().has_value());

// Other members with the name `kind` are not mistakes, and declare nothing.
struct with_data_member {
    std::string kind;
};
struct with_function {
    [[nodiscard]] std::string kind() const;
};
struct with_number {
    static constexpr int kind = 7;
};
struct with_exempt_text {
    static constexpr const char* kind = "other";
};

} // namespace payload_mistakes

template <>
inline constexpr std::nullopt_t skein::job_kind_of<payload_mistakes::with_exempt_text> =
    std::nullopt;

namespace payload_mistakes {

template <class... Values>
constexpr bool declare_no_kind =
    (std::same_as<decltype(skein::job_kind_of<Values>), const std::nullopt_t> && ...);
static_assert(declare_no_kind<with_data_member, with_function, with_number, with_exempt_text>);

} // namespace payload_mistakes
