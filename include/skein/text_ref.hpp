#pragma once

#include <concepts>
#include <cstddef>
#include <ranges>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

namespace skein::detail {

/// Whether a view of this argument stays valid after the statement that passes it: the argument has
/// a name, or is itself only a view of a text.
template <class Argument>
concept outlives_statement =
    std::is_lvalue_reference_v<Argument> ||
    std::convertible_to<std::remove_cvref_t<Argument>*, const char* const*> ||
    std::derived_from<std::remove_cvref_t<Argument>, std::string_view>;

} // namespace skein::detail

namespace skein::inline v0_3 {

/// A text in options or in a filter: a `std::string_view` that cannot be made from a temporary
/// string, so that options which you keep in a variable do not dangle. Name such a string first:
///
///     const std::string tenant = "tenant-" + id;
///     const skein::enqueue_options options{.concurrency = {.key = tenant}};
///
/// The text must live until the function that takes the options returns; that call copies it.
/// Options own nothing because g++ 12 would destroy them twice inside a `co_await` expression.
class text_ref : public std::string_view {
public:
    /// Refers to an empty text.
    constexpr text_ref() noexcept = default;

    /// Refers to a literal, a named string, or the text of a view.
    template <std::convertible_to<std::string_view> Text>
        requires(!std::same_as<std::remove_cvref_t<Text>, text_ref> &&
                 !std::same_as<std::remove_cvref_t<Text>, std::nullptr_t>)
    constexpr text_ref(Text&& text) // NOLINT(google-explicit-constructor)
        : std::string_view(std::forward<Text>(text))
    {
        static_assert(detail::outlives_statement<Text>,
                      "options only refer to their texts, and this one is a temporary. Name the "
                      "text first: const std::string key = ...; and then {.key = key}");
    }
};

/// A list in options or in a filter: a `std::span` that cannot be made from a temporary container.
/// As with `text_ref`, the list and its elements must live until the function that takes it
/// returns.
template <class Element>
class list_ref : public std::span<const Element> {
public:
    /// Refers to an empty list.
    constexpr list_ref() noexcept = default;

    /// Refers to a named array or vector, or to the elements of a span.
    template <std::convertible_to<std::span<const Element>> List>
        requires(!std::same_as<std::remove_cvref_t<List>, list_ref>)
    constexpr list_ref(List&& list) // NOLINT(google-explicit-constructor)
        : std::span<const Element>(std::forward<List>(list))
    {
        static_assert(std::ranges::borrowed_range<List>,
                      "options only refer to their lists, and this one is a temporary. Name the "
                      "list first: const std::array<std::string_view, 2> keys{...};");
    }
};

/// A list of texts in options.
using text_list_ref = list_ref<std::string_view>;

} // namespace skein::inline v0_3
