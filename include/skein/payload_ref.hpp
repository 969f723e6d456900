#pragma once

#include <skein/payload.hpp>
#include <skein/text_ref.hpp>

#include <concepts>
#include <type_traits>

namespace skein::inline v0_3 {

/// The payload in a `job_change` or a `schedule_change`: a `new_payload` that cannot be made from a
/// temporary, so that a change which you keep in a variable does not dangle. See `text_ref`.
class payload_ref : public new_payload {
public:
    /// Refers to a literal, the text of a view, or a named string or value. A `std::optional` is
    /// not a value here, even if it has a codec, because an empty one must mean no change.
    template <class Source>
        requires(!std::derived_from<std::remove_cvref_t<Source>, new_payload> &&
                 !detail::is_optional<std::remove_cvref_t<Source>> &&
                 std::constructible_from<new_payload, const std::remove_cvref_t<Source>&>)
    payload_ref(Source&& source) // NOLINT(google-explicit-constructor)
        : new_payload(source)
    {
        static_assert(detail::outlives_statement<Source>,
                      "a change only refers to its payload, and this one is a temporary. Name the "
                      "value first: const T value{...}; and then {.payload = value}");
    }
};

} // namespace skein::inline v0_3
